/** The authorization attributes of a request `[k8s requestinfo]`. */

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
      // A single object is watched through a list with a field selector. `watch` on its own path is ignored.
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
  /** Undefined for a non-resource path. */
  readonly address: ResourcePath | undefined
}

/** @throws ApiError 405 */
export function attributesOf({ user, method, path, query, address }: RequestFacts): Attributes {
  if (address === undefined) return { user, verb: method.toLowerCase(), path }
  // A proxy also passes on OPTIONS. It has no verb, so only a rule with `*` allows it.
  const verb = method === 'OPTIONS' && /^proxy(\/|$)/.test(address.subresource) ? '' : verbOf(method, address, query)
  return { user, verb, resource: resourceOf(address, verb, query) }
}

function resourceOf(address: ResourcePath, verb: string, query: URLSearchParams): ResourceAttributes {
  const { group, version, plural } = address
  // `pods/NAME/proxy/any/path` is the subresource proxy.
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

/** A Namespace counts as being in itself, so a Role in it can grant read access to it. */
function isNamespace({ group, plural }: ResourcePath): boolean {
  return group === '' && plural === 'namespaces'
}

/** A list that selects one object by name is authorized for that name, so a rule with resourceNames can allow it. */
function selectedName(verb: string, query: URLSearchParams): string | undefined {
  if (verb !== 'list' && verb !== 'watch' && verb !== 'deletecollection') return undefined
  const selector = query.get('fieldSelector')
  if (selector === null) return undefined
  return /(?:^|,)metadata\.name==?([^=!,/%][^,/%]*)(?:,|$)/.exec(selector)?.[1]
}
