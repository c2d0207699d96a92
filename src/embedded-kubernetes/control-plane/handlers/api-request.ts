/** The request and response types of resource handlers. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AdmissionChain } from '../admission/chain.ts'
import type { Authenticator } from '../auth/authenticate.ts'
import type { UserInfo } from '../auth/user.ts'
import { badRequest, damagedObject, invalidOptions, notFound } from '../errors.ts'
import type { Rbac } from '../rbac/rbac.ts'
import type { Core } from '../registry/core.ts'
import { FieldFindings, type FieldValidation } from '../registry/field-findings.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { notSupportedError } from '../schema/field-error.ts'
import { type Entry, keyOf } from '../store/entry.ts'
import type { TokenService } from '../tokens/token-service.ts'
import type { MediaChoice } from './negotiate.ts'

export interface ApiRequest {
  readonly core: Core
  readonly definition: ResourceDefinition
  /** The namespace in the URL path. It is absent for cluster-scoped kinds and for lists across all namespaces. */
  readonly namespace?: string
  readonly name?: string
  readonly subresource?: string
  readonly query: URLSearchParams
  readonly user: UserInfo
  /** The authenticator with which a TokenReview checks its token. */
  readonly authenticator: Authenticator
  readonly rbac: Rbac
  readonly admission: AdmissionChain
  readonly tokens: TokenService
  readonly http: IncomingMessage
  /**
   * The HTTP response. Most handlers return an `Answer` instead. Only those that stream, such as a watch or a proxy,
   * write the body themselves.
   */
  readonly response: ServerResponse
  readonly media: MediaChoice
}

export interface Answer {
  readonly status: number
  readonly contentType: string
  /** The response body. A generator is consumed only as fast as the client reads. */
  readonly body: string | Buffer | Generator<string> | AsyncGenerator<string>
  /** The value of the `Cache-Control` header. The default is `no-cache, private`. */
  readonly cacheControl?: string
  /** The time, in epoch milliseconds, until which a client may use its cached copy. */
  readonly expiresAt?: number
  /** The `ETag`, with its quotes. A request that names it in `If-None-Match` gets 304. */
  readonly etag?: string
  /** The path to which a redirect leads. */
  readonly location?: string
  /** How long a rejected client should wait before it retries. */
  readonly retryAfterSeconds?: number
  /** Texts of `Warning` headers. */
  readonly warnings?: readonly string[]
}

/** Handles a request for a resource. Resolves to undefined if the handler has written the response itself. */
export type Handler = (request: ApiRequest) => Promise<Answer | undefined>

export const JSON_TYPE = 'application/json'

export function jsonAnswer(status: number, value: unknown): Answer {
  return { status, contentType: JSON_TYPE, body: JSON.stringify(value) }
}

/** The kind that represents the query parameters of a write. */
export type OptionsKind = 'CreateOptions' | 'UpdateOptions' | 'PatchOptions' | 'DeleteOptions'

/**
 * Returns a collector for unknown and duplicate fields, in the mode that the query parameter `fieldValidation` selects.
 * By default, the server warns about fields that it drops.
 * @throws ApiError 422 if the mode is unknown.
 */
export function findingsOf(query: URLSearchParams, options: OptionsKind, isOnePass = false): FieldFindings {
  const mode = query.get('fieldValidation') || 'Warn'
  if (mode !== 'Strict' && mode !== 'Warn' && mode !== 'Ignore') {
    throw invalidOptions(options, [notSupportedError('fieldValidation', mode, ['', 'Ignore', 'Strict', 'Warn'])])
  }
  return new FieldFindings(mode satisfies FieldValidation, isOnePass)
}

/** @throws ApiError 422 if the query parameter `dryRun` has a non-empty value other than `All`. */
export function isDryRun(query: URLSearchParams, options: OptionsKind): boolean {
  return isDryRunList(
    query.getAll('dryRun').filter((value) => value !== ''),
    options,
  )
}

/** @throws ApiError 422 if the list has a value other than `All`. */
export function isDryRunList(values: readonly unknown[], options: OptionsKind): boolean {
  if (values.some((value) => value !== 'All')) {
    throw invalidOptions(options, [notSupportedError('dryRun', values, ['All'])])
  }
  return values.length > 0
}

/** Parses a boolean query parameter. Case is ignored, because Python clients send `True` and `False`. */
export function isTrue(value: string | null): boolean {
  return value !== null && value !== '0' && value.toLowerCase() !== 'false'
}

/**
 * Returns the value of a numeric query parameter, or undefined if it is absent or empty.
 * @throws ApiError 400 if it is not a whole number.
 */
export function wholeNumber(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name)
  if (text === null || text === '') return undefined
  if (!/^\d{1,15}$/.test(text)) throw badRequest(`${name}: Invalid value: "${text}": must be a whole number`)
  return Number(text)
}

/**
 * Returns the stored object that the request names.
 * @throws ApiError 404 if it does not exist, and 500 if it is corrupt in the store.
 */
export function currentEntry(request: ApiRequest): Entry {
  const { core, definition, namespace, name = '' } = request
  const resource = storageName(definition)
  const key = keyOf(namespace, name)
  const entry = core.store.get(resource, key)
  if (entry !== undefined) return entry
  const damaged = core.store.damaged.find(resource, key)
  throw damaged === undefined ? notFound(definition, name) : damagedObject(definition, name, damaged.reason)
}
