/** Lists the kinds of object that make up a member on its host cluster. */
import { STATEFUL_SETS } from '../../../api/builtin/apps.ts'
import { CONFIG_MAPS, NAMESPACES, SECRETS, SERVICE_ACCOUNTS, SERVICES } from '../../../api/builtin/core.ts'
import { CILIUM_POLICIES, NETWORK_POLICIES } from '../../../api/builtin/networking.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS } from '../../../api/builtin/rbac.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import { kindsOf, type ResourceType } from '../../../api/resource.ts'

export const MEMBER_KINDS: readonly ResourceType[] = [
  STATEFUL_SETS,
  PODS,
  SERVICES,
  VOLUME_CLAIMS,
  DISRUPTION_BUDGETS,
  NETWORK_POLICIES,
  SECRETS,
  CONFIG_MAPS,
]

/** The further kinds that only vkobe members have. */
const FURTHER_KINDS: readonly ResourceType[] = [
  SERVICE_ACCOUNTS,
  NAMESPACES,
  ROLE_BINDINGS,
  CLUSTER_ROLE_BINDINGS,
  CILIUM_POLICIES,
  kindsOf('')('ResourceQuota', 'resourcequotas'),
  kindsOf('')('LimitRange', 'limitranges'),
]

export function typeOf({ kind }: { readonly kind?: string }): ResourceType {
  const type = [...MEMBER_KINDS, ...FURTHER_KINDS].find((known) => known.kind === kind)
  if (type === undefined) throw new TypeError(`${kind} is not a kind that members consist of`)
  return type
}
