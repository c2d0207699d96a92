/** Defines the errors of the API. Each carries the `Status` object that kubectl and client libraries read. */
import type { FieldError } from './schema/schema.ts'

interface StatusCause {
  readonly reason?: string
  readonly message?: string
  readonly field?: string
}

interface StatusDetails {
  readonly name?: string
  readonly group?: string
  readonly kind?: string
  readonly uid?: string
  readonly causes?: readonly StatusCause[]
  readonly retryAfterSeconds?: number
}

/** Identifies a resource, such as `deployments` in the group `apps`, in error messages. */
interface Qualified {
  readonly group: string
  readonly plural: string
}

export class ApiError extends Error {
  override readonly name = 'ApiError'
  /** HTTP status code. */
  readonly code: number
  /** The machine-readable reason of the Status, such as `NotFound`. It is empty where kube-apiserver sends none. */
  readonly reason: string
  readonly details: StatusDetails | undefined
  /** The `metadata.continue` of the Status, with which a client may resume an expired list at the cost of consistency. */
  readonly continueToken: string | undefined

  constructor(code: number, reason: string, message: string, extra: ApiErrorExtra = {}) {
    super(message, extra.cause === undefined ? undefined : { cause: extra.cause })
    this.code = code
    this.reason = reason
    this.details = extra.details
    this.continueToken = extra.continueToken
  }

  /** Returns the `Status` object that is sent as the response body. */
  toStatus(): Record<string, unknown> {
    return {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: this.continueToken === undefined ? {} : { continue: this.continueToken },
      status: 'Failure',
      message: this.message,
      ...(this.reason === '' ? {} : { reason: this.reason }),
      ...(this.details === undefined ? {} : { details: this.details }),
      code: this.code,
    }
  }
}

interface ApiErrorExtra {
  readonly details?: StatusDetails
  readonly continueToken?: string
  readonly cause?: unknown
}

/** Returns a name such as `pods` or `deployments.apps`. */
function qualifiedResource(resource: Qualified): string {
  return resource.group === '' ? resource.plural : `${resource.plural}.${resource.group}`
}

function named(name: string): { name?: string } {
  return name === '' ? {} : { name }
}

function resourceDetails(resource: Qualified, name: string): StatusDetails {
  return { ...named(name), ...(resource.group === '' ? {} : { group: resource.group }), kind: resource.plural }
}

export function badRequest(message: string, cause?: unknown): ApiError {
  return new ApiError(400, 'BadRequest', message, { cause })
}

export function unauthorized(message = 'Unauthorized'): ApiError {
  return new ApiError(401, 'Unauthorized', message)
}

export function notFound(resource: Qualified, name: string): ApiError {
  return new ApiError(404, 'NotFound', `${qualifiedResource(resource)} "${name}" not found`, {
    details: resourceDetails(resource, name),
  })
}

/** A 404 that is sent as plain text, for example for a path that is not under any served group version. */
export class NoSuchPage extends ApiError {
  readonly text: string

  constructor(text = '404 page not found\n') {
    super(404, 'NotFound', 'the server could not find the requested resource', { details: {} })
    this.text = text
  }
}

/** Returns the generic 404 Status for a path at which nothing is served, such as that of an unknown resource or subresource. */
export function noSuchPath(): ApiError {
  return new ApiError(404, 'NotFound', 'the server could not find the requested resource', { details: {} })
}

/** Returns a 500, as kube-apiserver does for an unreadable stored object. A 404 would imply that it was deleted. */
export function damagedObject(resource: Qualified, name: string, reason: string): ApiError {
  const what = `${qualifiedResource(resource)} "${name}"`
  return new ApiError(
    500,
    'InternalError',
    `${what} is damaged in the storage: ${reason}. It was set aside; the log of the server says where. Create it again from a copy to put it back, or delete it to give it up`,
    { details: resourceDetails(resource, name) },
  )
}

export function alreadyExists(resource: Qualified, name: string): ApiError {
  return new ApiError(409, 'AlreadyExists', `${qualifiedResource(resource)} "${name}" already exists`, {
    details: resourceDetails(resource, name),
  })
}

export function conflict(resource: Qualified, name: string, why: string): ApiError {
  return new ApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${qualifiedResource(resource)} "${name}": ${why}`,
    { details: resourceDetails(resource, name) },
  )
}

export const MODIFIED = 'the object has been modified; please apply your changes to the latest version and try again'

export function forbidden(resource: Qualified, name: string, why: string, causes?: readonly StatusCause[]): ApiError {
  const subject =
    name === ''
      ? `${qualifiedResource(resource)} is forbidden`
      : `${qualifiedResource(resource)} "${name}" is forbidden`
  return new ApiError(403, 'Forbidden', `${subject}: ${why}`, {
    details: { ...resourceDetails(resource, name), ...(causes === undefined ? {} : { causes }) },
  })
}

interface QualifiedKind {
  readonly group: string
  readonly kind: string
}

/** Limits on the number and total length of causes, because a body can contain a hundred thousand errors. */
export const MAX_CAUSES = 1000
const MAX_CAUSES_LENGTH = 256 * 1024

/** Returns the 422 error for an invalid object, with one cause for each field error that fits in the response. */
export function invalid(kind: QualifiedKind, name: string, found: readonly FieldError[]): ApiError {
  const findings = firstOf(found)
  const subject = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`
  const sentences = [...new Set(findings.map((finding) => `${finding.field}: ${finding.message}`))]
  const summary = sentences.length === 1 ? sentences[0] : `[${sentences.join(', ')}]`
  return new ApiError(422, 'Invalid', `${subject} "${name}" is invalid: ${summary}`, {
    details: {
      ...named(name),
      ...(kind.group === '' ? {} : { group: kind.group }),
      ...(kind.kind === '' ? {} : { kind: kind.kind }),
      causes: findings.map(({ reason, message, field }) => ({ reason, message, field })),
    },
  })
}

/** Returns the errors that fit in a response. If some are dropped, a final entry says so. */
function firstOf(findings: readonly FieldError[]): readonly FieldError[] {
  let length = 0
  const past = findings.findIndex(({ field, message }, index) => {
    length += field.length + message.length
    // Always keep the first error, however long it is.
    return index > 0 && (index >= MAX_CAUSES || length > MAX_CAUSES_LENGTH)
  })
  const next = findings[past]
  if (next === undefined) return findings
  return [...findings.slice(0, past), { ...next, message: 'more findings are left out' }]
}

export function methodNotAllowed(): ApiError {
  const message = 'the server does not allow this method on the requested resource'
  return new ApiError(405, 'MethodNotAllowed', message, { details: {} })
}

/** Returns a 422 for a request parameter. `options` is the kind of the options, such as `CreateOptions`. */
export function invalidOptions(options: string, findings: readonly FieldError[]): ApiError {
  return invalid({ group: 'meta.k8s.io', kind: options }, '', findings)
}

export function notAcceptable(offered: readonly string[]): ApiError {
  return new ApiError(406, 'NotAcceptable', `only the following media types are accepted: ${offered.join(', ')}`)
}

export function unsupportedMediaType(accepted: readonly string[]): ApiError {
  return new ApiError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
  )
}

export function tooLarge(limitBytes: number): ApiError {
  return new ApiError(413, 'RequestEntityTooLarge', `Request entity too large: limit is ${limitBytes}`)
}

/** Returns the 410 error for a resourceVersion that is too old to be served. */
export function expired(message: string, continueToken?: string): ApiError {
  return new ApiError(410, 'Expired', message, continueToken === undefined ? {} : { continueToken })
}

/** Returns the 504 error for a resourceVersion that the store has not reached yet. */
export function revisionTooLarge(asked: number, current: number): ApiError {
  return new ApiError(504, 'Timeout', `Timeout: Too large resource version: ${asked}, current: ${current}`, {
    details: {
      causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
      retryAfterSeconds: 1,
    },
  })
}

/** Returns the 507 error for a write that the store could not save. Nothing was changed. */
export function storageFailed(message: string, cause: unknown): ApiError {
  return new ApiError(507, 'InsufficientStorage', message, { cause })
}

export function internalError(message: string, cause?: unknown): ApiError {
  return new ApiError(500, 'InternalError', `Internal error occurred: ${message}`, {
    details: { causes: [{ message }] },
    cause,
  })
}
