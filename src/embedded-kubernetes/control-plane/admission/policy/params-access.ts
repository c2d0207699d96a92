/**
 * Returns a plugin that refuses an admission policy or binding unless its author may read the parameter objects. A
 * policy could otherwise reveal those objects in its messages.
 */
import { MASTERS_GROUP, type UserInfo } from '../../auth/user.ts'
import { invalid } from '../../errors.ts'
import { storageName } from '../../registry/kind-traits.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import { forbiddenError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import type { AdmissionHost, AdmissionRequest, Plugin } from '../plugin.ts'
import { type BindingSpec, MUTATING, type PolicySpec, VALIDATING } from './kinds.ts'

export function paramsAccess(host: AdmissionHost): Plugin {
  return {
    async validate(request) {
      if (request.user.groups.includes(MASTERS_GROUP)) return
      await host.rbac.load()
      const bound = [VALIDATING, MUTATING].find(({ bindings }) => bindings === storageName(request.definition))
      const error = bound === undefined ? checkPolicy(host, request) : checkBinding(host, request, bound.policies)
      if (error !== undefined) throw invalid(request.kind, request.name, [error])
    },
  }
}

const specOf = (object: StoredObject | undefined): PolicySpec & BindingSpec => object?.['spec'] ?? {}

function checkPolicy(host: AdmissionHost, { user, object, oldObject }: AdmissionRequest): FieldError | undefined {
  const { paramKind } = specOf(object)
  if (paramKind === undefined || equalJson(paramKind, specOf(oldObject).paramKind)) return undefined
  const resource = { ...resourceOf(host, paramKind), namespace: '*', name: '*' }
  if (host.rbac.authorize({ user, verb: 'get', resource }).allowed) return undefined
  const what = `the referenced paramKind (kind=${paramKind.kind}, apiVersion=${paramKind.apiVersion})`
  return forbiddenError(
    'spec.paramKind',
    `user ${printUser(user)} must have "get" permission on all objects of ${what}`,
  )
}

function checkBinding(
  host: AdmissionHost,
  { user, object, oldObject }: AdmissionRequest,
  policies: string,
): FieldError | undefined {
  const { paramRef, policyName = '' } = specOf(object)
  const old = specOf(oldObject)
  if (paramRef === undefined || (equalJson(paramRef, old.paramRef) && policyName === old.policyName)) return undefined
  const { name, namespace } = paramRef
  const policy = host.core.store.get(policies, policyName)?.object
  const { paramKind } = specOf(policy)
  const resource = { ...resourceOf(host, paramKind), ...(name && { name }), ...(namespace && { namespace }) }
  const verb = name === undefined ? 'list' : 'get'
  if (host.rbac.authorize({ user, verb, resource }).allowed) return undefined
  const lacks = `user ${printUser(user)} does not have "${verb}" permission`
  if (resource.plural !== '*') return forbiddenError('spec.paramRef', `${lacks} on the object referenced by paramRef`)
  return forbiddenError(
    'spec.paramRef',
    `unable to ${unknownPart(policyName, paramKind)} to determine minimum required permissions and ${lacks} for all groups, versions and resources`,
  )
}

function unknownPart(policyName: string, paramKind: PolicySpec['paramKind']): string {
  if (paramKind === undefined) return `get policy ${policyName}`
  return `resolve paramKind &{${paramKind.apiVersion} ${paramKind.kind}}`
}

/**
 * Returns the resource of `paramKind` for an access check. A part that is not known yet is `*`, because it could later
 * turn out to be anything.
 */
function resourceOf(
  { core }: AdmissionHost,
  paramKind: PolicySpec['paramKind'],
): { group: string; version: string; plural: string } {
  if (paramKind === undefined) return { group: '*', version: '*', plural: '*' }
  const [version = '', group = ''] = paramKind.apiVersion.split('/').reverse()
  return { group, version, plural: core.registry.findKind(paramKind)?.plural ?? '*' }
}

function printUser({ name, uid = '', groups, extra = {} }: UserInfo): string {
  const extras = Object.entries(extra).map(([key, values]) => `${key}:[${values.join(' ')}]`)
  return `&{${name} ${uid} [${groups.join(' ')}] map[${extras.sort().join(' ')}]}`
}
