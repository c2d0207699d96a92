/** Defines authorization requests and decisions, and the 403 error for a denial. The decision itself is made in `rbac/`. */
import { ApiError, forbidden } from '../errors.ts'
import type { UserInfo } from './user.ts'

export interface ResourceAttributes {
  readonly group: string
  readonly version: string
  readonly plural: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
}

export interface Attributes {
  readonly user: UserInfo
  /**
   * The verb to authorize, such as get, list, watch, create, update, patch, delete or deletecollection. For a
   * non-resource path, it is the HTTP method in lower case.
   */
  readonly verb: string
  readonly resource?: ResourceAttributes
  /** The path of a non-resource request. */
  readonly path?: string
}

export interface Decision {
  readonly allowed: boolean
  /** The reason for the decision. It can be empty, as it is for members of `system:masters` and for most denials. */
  readonly reason: string
}

export type Authorizer = (attributes: Attributes) => Decision

/** Returns the message of a 403 response. */
function explainDenial(attributes: Attributes): string {
  const { user, verb, resource, path } = attributes
  const who = `User "${user.name}" cannot ${verb}`
  if (resource === undefined) return `${who} path "${path ?? '/'}"`
  const plural = resource.subresource === undefined ? resource.plural : `${resource.plural}/${resource.subresource}`
  const where = resource.namespace === undefined ? 'at the cluster scope' : `in the namespace "${resource.namespace}"`
  return `${who} resource "${plural}" in API group "${resource.group}" ${where}`
}

/** Builds the 403 error for a denied request. `reason` is appended to the message unless it is empty. */
export function denied(attributes: Attributes, reason: string): ApiError {
  const why = reason === '' ? explainDenial(attributes) : `${explainDenial(attributes)}: ${reason}`
  const { resource } = attributes
  if (resource === undefined) return new ApiError(403, 'Forbidden', `forbidden: ${why}`, { details: {} })
  return forbidden(resource, resource.name ?? '', why)
}

/** @throws ApiError 403 if the authorizer denies the request. */
export function requireAllowed(authorize: Authorizer, attributes: Attributes): void {
  const { allowed, reason } = authorize(attributes)
  if (!allowed) throw denied(attributes, reason)
}
