/** Sends one AdmissionReview to a webhook and interprets the response. */
import { randomUUID } from 'node:crypto'
import { kindText, quoteGo } from '../../../../base/quote-go.ts'
import { ApiError } from '../../errors.ts'
import { asObject, isObject, type JsonObject } from '../../schema/json.ts'
import type { Criteria, Match } from '../match.ts'
import type { AdmissionRequest } from '../plugin.ts'
import { describeRequest } from '../review.ts'
import type { ClientConfig } from './access.ts'
import { CallError } from './call-error.ts'
import { parseBounded, trustOf, type WebhookClient } from './client.ts'

export interface Webhook extends Criteria {
  readonly name: string
  readonly clientConfig: ClientConfig
  readonly admissionReviewVersions?: readonly string[]
  readonly failurePolicy?: string
  readonly sideEffects?: string
  readonly timeoutSeconds?: number
  readonly reinvocationPolicy?: string
  readonly matchConditions?: ReadonlyArray<{ readonly name: string; readonly expression: string }>
}

export interface Invocation {
  readonly webhook: Webhook
  readonly match: Match
  /** The request, with its objects converted to the API version that the webhook's rule matched. */
  readonly request: AdmissionRequest
}

const GROUP = 'admission.k8s.io'

/**
 * Calls the webhook, and returns the operations of the JSON patch in its response.
 * @throws CallError if the webhook gave no usable answer, or ApiError if it denied the request
 */
export async function review(client: WebhookClient, invocation: Invocation, mayMutate: boolean): Promise<unknown[]> {
  const { webhook, match, request } = invocation
  const version = reviewVersion(webhook.admissionReviewVersions)
  // This throws if `caBundle` is invalid. It is checked before the call, so that the error message does not include the webhook's URL.
  trustOf(webhook.clientConfig)
  const uid = randomUUID()
  const objects = { object: request.object ?? null, oldObject: request.oldObject ?? null }
  const sent = {
    kind: 'AdmissionReview',
    apiVersion: `${GROUP}/${version}`,
    request: { uid, ...describeRequest(request, match), ...objects },
  }
  const answer = await client.post(webhook.clientConfig, sent, webhook.timeoutSeconds ?? 10).catch((error: unknown) => {
    throw error instanceof CallError ? new CallError(error.code, `failed to call webhook: ${error.message}`) : error
  })
  const { response } = answer
  if (!isObject(response)) throw invalidResponse('webhook response was absent')
  // Only a v1 response is checked for its UID and patch type, because v1beta1 requires neither.
  const problem = version === 'v1' ? (envelopeProblem(answer, uid) ?? patchProblem(response, mayMutate)) : undefined
  if (problem !== undefined) throw invalidResponse(problem)
  passOn(invocation, response)
  if (response['allowed'] !== true) throw denial(webhook.name, asObject(response['status']))
  return mayMutate && response['patch'] ? decodePatch(response) : []
}

/** Returns the first of a webhook's review versions that this server supports, or `v1` if there is none. */
export function reviewVersion(versions: readonly string[] = []): string {
  return versions.find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1'
}

function invalidResponse(problem: string): CallError {
  return new CallError('Failed', `received invalid webhook response: ${problem}`)
}

function envelopeProblem({ apiVersion, kind, response }: JsonObject, uid: string): string | undefined {
  const got = textOf(asObject(response)['uid'])
  if (got !== uid) return `expected response.uid=${quoteGo(uid)}, got ${quoteGo(got)}`
  if (apiVersion === `${GROUP}/v1` && kind === 'AdmissionReview') return undefined
  return `expected webhook response of ${GROUP}/v1, Kind=AdmissionReview, got ${describeKind(apiVersion, kind)}`
}

export const describeKind = (apiVersion: unknown, kind: unknown): string =>
  kindText({ apiVersion: textOf(apiVersion), kind: textOf(kind) })

function patchProblem({ patch, patchType }: JsonObject, mayMutate: boolean): string | undefined {
  const hasType = patchType !== undefined && patchType !== null
  if (!mayMutate && (patch || hasType))
    return `validating webhook may not return response.${patch ? 'patch' : 'patchType'}`
  if (patch && !hasType) return 'webhook returned response.patch but not response.patchType'
  return !patch && hasType ? 'webhook returned response.patchType but not response.patch' : undefined
}

/**
 * The maximum number of warnings taken from one response. The `Warning` headers have room for far fewer, but a webhook
 * could send millions.
 */
const MAX_WARNINGS = 100

function passOn({ webhook, request }: Invocation, { warnings, auditAnnotations }: JsonObject): void {
  for (const text of Array.isArray(warnings) ? warnings.slice(0, MAX_WARNINGS) : []) request.warn(textOf(text))
  for (const [key, value] of Object.entries(asObject(auditAnnotations)))
    request.annotate(`${webhook.name}/${key}`, textOf(value))
}

function denial(name: string, { code, reason, message, details }: JsonObject): ApiError {
  const denied = `admission webhook ${quoteGo(name)} denied the request`
  const why = textOf(message) || textOf(reason)
  const status = Number.isInteger(code) && Number(code) >= 400 && Number(code) < 600 ? Number(code) : 400
  const text = why === '' ? `${denied} without explanation` : `${denied}: ${why}`
  if (!isObject(details)) return new ApiError(status, textOf(reason), text)
  // `retryAfterSeconds` becomes the `Retry-After` header, so it is dropped unless it is an integer.
  const { retryAfterSeconds: seconds, ...rest } = details
  return new ApiError(status, textOf(reason), text, { details: Number.isInteger(seconds) ? details : rest })
}

function decodePatch({ patch, patchType }: JsonObject): unknown[] {
  const operations = parseBounded(Buffer.from(textOf(patch), 'base64').toString('utf8'))
  // A webhook written in Go sends an empty list as null.
  if (operations === null) return []
  if (!Array.isArray(operations))
    throw new CallError('Failed', 'received undecodable patch in webhook response: it is not a JSON list in base64')
  if ((patchType ?? 'JSONPatch') !== 'JSONPatch')
    throw new CallError('Failed', `unsupported patch type ${quoteGo(textOf(patchType))}`)
  return operations
}

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
