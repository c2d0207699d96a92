/** Authorization checks in admission policies and match conditions. [k8s: CEL authorizer library] */
import type { Attributes, Authorizer, Decision, ResourceAttributes } from '../../auth/authorize.ts'
import { serviceAccountGroups, serviceAccountUser, type UserInfo } from '../../auth/user.ts'
import { checkName } from '../../registry/names.ts'
import { CelError } from '../cel-error.ts'
import { OpaqueValue } from '../cel-value.ts'
import type { FunctionTable } from './overload.ts'

export const AUTHORIZER = 'kubernetes.authorization.Authorizer'
export const RESOURCE_CHECK = 'kubernetes.authorization.ResourceCheck'
const PATH_CHECK = 'kubernetes.authorization.PathCheck'
const GROUP_CHECK = 'kubernetes.authorization.GroupCheck'
const DECISION = 'kubernetes.authorization.Decision'

/** An authorization check that an expression is building. Its verb is added last, by the call `check(verb)`. */
interface Check extends Omit<Attributes, 'verb'> {
  readonly authorize: Authorizer
}

const wrap = (type: string, check: Check): OpaqueValue => new OpaqueValue(type, check, '')
const checkOf = ({ payload }: OpaqueValue): Check => payload as Check
const decisionOf = ({ payload }: OpaqueValue): Decision => payload as Decision

export function authorizerValue(authorize: Authorizer, user: UserInfo): OpaqueValue {
  return wrap(AUTHORIZER, { authorize, user })
}

/**
 * Returns a copy of the check in `value` with the resource attributes of `part` added. An empty name, namespace or
 * subresource is left out.
 */
export function narrowCheck(value: OpaqueValue, part: Partial<ResourceAttributes>, type = RESOURCE_CHECK): OpaqueValue {
  const check = checkOf(value)
  const { group = '', plural = '', ...others } = { ...check.resource, ...part }
  const named = Object.fromEntries(Object.entries(others).filter(([, text]) => text !== ''))
  return wrap(type, { ...check, resource: { ...named, group, version: '*', plural } })
}

function required(text: string, what: string): string {
  if (text.trim() === '') throw new CelError(`${what} must not be empty`)
  return text
}

function asServiceAccount(value: OpaqueValue, namespace: string, name: string): OpaqueValue {
  if (checkName('subdomain', name).length > 0) throw new CelError('Invalid service account name')
  if (checkName('label', namespace).length > 0) throw new CelError('Invalid service account namespace')
  const user = { name: serviceAccountUser(namespace, name), groups: serviceAccountGroups(namespace) }
  return authorizerValue(checkOf(value).authorize, user)
}

function decide(value: OpaqueValue, verb: string): OpaqueValue {
  const { authorize, ...attributes } = checkOf(value)
  const decision = authorize({ ...attributes, verb })
  return new OpaqueValue(DECISION, decision, JSON.stringify(decision))
}

/** Implements `fieldSelector` and `labelSelector`. They change nothing, because RBAC ignores selectors. */
const withSelector = (value: OpaqueValue): OpaqueValue => value

export const AUTHORIZATION: FunctionTable = {
  [`${AUTHORIZER}.path(string): ${PATH_CHECK}`]: (value: OpaqueValue, path: string) =>
    wrap(PATH_CHECK, { ...checkOf(value), path: required(path, 'path') }),
  [`${AUTHORIZER}.group(string): ${GROUP_CHECK}`]: (value: OpaqueValue, group: string) =>
    narrowCheck(value, { group }, GROUP_CHECK),
  [`${AUTHORIZER}.serviceAccount(string, string): ${AUTHORIZER}`]: asServiceAccount,
  [`${GROUP_CHECK}.resource(string): ${RESOURCE_CHECK}`]: (value: OpaqueValue, plural: string) =>
    narrowCheck(value, { plural: required(plural, 'resource') }),
  ...Object.fromEntries(
    ['subresource', 'namespace', 'name'].map((part) => [
      `${RESOURCE_CHECK}.${part}(string): ${RESOURCE_CHECK}`,
      (value: OpaqueValue, text: string) => narrowCheck(value, { [part]: text }),
    ]),
  ),
  [`${RESOURCE_CHECK}.fieldSelector(string): ${RESOURCE_CHECK}`]: withSelector,
  [`${RESOURCE_CHECK}.labelSelector(string): ${RESOURCE_CHECK}`]: withSelector,
  [`${RESOURCE_CHECK}.check(string): ${DECISION}`]: decide,
  [`${PATH_CHECK}.check(string): ${DECISION}`]: decide,
  [`${DECISION}.allowed(): bool`]: (value: OpaqueValue) => decisionOf(value).allowed,
  [`${DECISION}.reason(): string`]: (value: OpaqueValue) => decisionOf(value).reason,
  // `errored()` is always false, because RBAC always reaches a decision.
  [`${DECISION}.errored(): bool`]: () => false,
  [`${DECISION}.error(): string`]: () => '',
}
