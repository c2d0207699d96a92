/** The kinds that make up a member on its host cluster. */
import { STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { CONFIG_MAPS, SECRETS, SERVICES } from '../../api/builtin/core.ts'
import { NETWORK_POLICIES } from '../../api/builtin/networking.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../api/builtin/storage.ts'
import type { ResourceType } from '../../api/resource.ts'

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

export function typeOf({ kind }: { readonly kind?: string }): ResourceType {
  const type = MEMBER_KINDS.find((known) => known.kind === kind)
  if (type === undefined) throw new TypeError(`${kind} is missing from MEMBER_KINDS`)
  return type
}
