/** Derives the authorization attributes of a request, such as its verb and resource `[k8s requestinfo]`. */

import type { Attributes, ResourceAttributes } from '../auth/authorize.ts'
import type { UserInfo } from '../auth/user.ts'
import { methodNotAllowed } from '../errors.ts'
import { isTrue } from '../handlers/api-request.ts'
import type { ResourcePath } from './request-path.ts'

/** @throws ApiError 405 if the method maps to no verb */
function verbOf(method: string, { name, watch }: ResourcePath, query: URLSearchParams): string {
  switch (method) {
    case 'GET':
    case 'HEAD':
      if (watch) return 'watch'
      // The `watch` parameter is ignored on the path of a single object. Clients watch one object through a list with a field selector.
      if (name !== undefined) return 'get'
      return isTrue(query.get('watch')) ? 'watch' : 'list'
    case 'POST':
      return 'create'
    case 'PUT':
      return 'update'
    case 'PATCH':
      return 'patch'
    case 'DELETE':
      return name === undefined ? 'deletecollection' : 'delete'
    default:
      throw methodNotAllowed()
  }
}

interface RequestFacts {
  readonly user: UserInfo
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  /** The resource that the path addresses, or undefined for a non-resource path. */
  readonly address: ResourcePath | undefined
}

/** @throws ApiError 405 if the HTTP method maps to no verb. */
export function attributesOf({ user, method, path, query, address }: RequestFacts): Attributes {
  if (address === undefined) return { user, verb: method.toLowerCase(), path }
  // A proxy also forwards OPTIONS requests. That method maps to no verb, so only an RBAC rule with the verb `*` allows it.
  const verb = method === 'OPTIONS' && /^proxy(\/|$)/.test(address.subresource) ? '' : verbOf(method, address, query)
  return { user, verb, resource: resourceOf(address, verb, query) }
}

function resourceOf(address: ResourcePath, verb: string, query: URLSearchParams): ResourceAttributes {
  const { group, version, plural } = address
  // Only the first segment counts, so the subresource of `pods/NAME/proxy/any/path` is `proxy`.
  const subresource = address.subresource.split('/', 1)[0] ?? ''
  const name = address.name ?? selectedName(verb, query)
  const namespace = address.namespace ?? (isNamespace(address) ? address.name : undefined)
  return {
    group,
    version,
    plural,
    ...(subresource === '' ? {} : { subresource }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
  }
}

/**
 * Returns true if the path addresses Namespaces. For authorization, a Namespace counts as being in itself, so a Role in
 * it can grant read access to it.
 */
function isNamespace({ group, plural }: ResourcePath): boolean {
  return group === '' && plural === 'namespaces'
}

/**
 * Returns the name that a list, watch or deletecollection selects with `metadata.name=`. The request is authorized for
 * that name, so that a rule with `resourceNames` can allow it.
 */
function selectedName(verb: string, query: URLSearchParams): string | undefined {
  if (verb !== 'list' && verb !== 'watch' && verb !== 'deletecollection') return undefined
  const selector = query.get('fieldSelector')
  if (selector === null) return undefined
  return /(?:^|,)metadata\.name==?([^=!,/%][^,/%]*)(?:,|$)/.exec(selector)?.[1]
}
