/** Requests to Kobe's HTTP API. Their URLs are relative, so the page also works below a path of a proxy. */
import { type Input, type OperationId, requestOf } from '../client/operations.ts'
import { sentence } from './sentence.ts'

export class RequestError extends Error {
  /** Undefined if there was no response. */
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

/** Longer than the server waits for a provider or for an operation to start. */
const TIMEOUT_MS = 90_000

/** Throws `RequestError` with a message for the user, unless the response is a success. */
export async function request<Id extends OperationId>(
  id: Id,
  input: Input<Id>,
  { token, signal = AbortSignal.timeout(TIMEOUT_MS) }: RequestOptions = {},
): Promise<Response> {
  const { method, path, body } = requestOf(id, input)
  const headers = new Headers(token === undefined ? {} : { authorization: `Bearer ${token}` })
  if (body !== undefined) headers.set('content-type', 'application/json')
  const init = { method, headers, signal, body: body === undefined ? null : JSON.stringify(body) }
  // Without `no-store`, a browser holds a request back while another tab has the same stream open.
  const response = await fetch(`.${path}`, { ...init, cache: 'no-store' }).catch(() => {
    throw new RequestError('Kobe does not answer. Check that it is running and that you are online.')
  })
  if (response.ok) return response
  const { error, detail, reason }: Partial<Record<string, string>> = await response.json().catch(() => ({}))
  const sentences = [error ?? `A proxy answered with status ${response.status} in place of Kobe`, detail ?? []].flat()
  throw new RequestError(sentences.map(sentence).join(' '), response.status, reason)
}
