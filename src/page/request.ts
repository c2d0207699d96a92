/** Sends requests to Kobe's HTTP API. The URLs are relative, so the page also works behind a proxy that adds a path prefix. */
import { type Input, type OperationId, requestOf } from '../client/operations.ts'
import { sentence } from './sentence.ts'

export class RequestError extends Error {
  /** The HTTP status, or undefined if there was no response. */
  readonly status: number | undefined
  readonly reason: string | undefined

  constructor(message: string, status?: number, reason?: string) {
    super(message)
    this.status = status
    this.reason = reason
  }
}

export interface RequestOptions {
  readonly token?: string | undefined
  readonly signal?: AbortSignal
}

/** The timeout of a request. It is longer than the server itself waits for a provider, or for an operation to start. */
const TIMEOUT_MS = 90_000

/**
 * Sends a request and returns the successful response.
 * @throws RequestError with a message for the user if there is no response, or its status is an error.
 */
export async function request<Id extends OperationId>(
  id: Id,
  input: Input<Id>,
  { token, signal = AbortSignal.timeout(TIMEOUT_MS) }: RequestOptions = {},
): Promise<Response> {
  const { method, path, body } = requestOf(id, input)
  const headers = new Headers(token === undefined ? {} : { authorization: `Bearer ${token}` })
  if (body !== undefined) headers.set('content-type', 'application/json')
  const init = { method, headers, signal, body: body === undefined ? null : JSON.stringify(body) }
  // Without `no-store`, the browser's cache delays a request while another tab has the same stream open.
  const response = await fetch(`.${path}`, { ...init, cache: 'no-store' }).catch(() => {
    throw new RequestError('Kobe does not answer. Check that it is running and that you are online.')
  })
  if (response.ok) return response
  const { error, detail, reason }: Partial<Record<string, string>> = await response.json().catch(() => ({}))
  const sentences = [error ?? `A proxy answered with status ${response.status} in place of Kobe`, detail ?? []].flat()
  throw new RequestError(sentences.map(sentence).join(' '), response.status, reason)
}
