/** One thing that needs a person. `kobe status`, `kobe doctor` and the web page all show the same entries. */

import type { AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isAdministrator, mayOnCluster, mayUsePool } from '../access/rule.ts'

/** Most urgent first. A `note` is a state that a person has chosen, or that harms nothing. */
export const SEVERITIES = ['error', 'warning', 'note'] as const

export interface Attention {
  /** Identifies the entry for as long as it lasts. */
  readonly name: string
  readonly severity: (typeof SEVERITIES)[number]
  /** What is the matter, such as `Cluster prod is frozen`. */
  readonly title: string
  readonly reason: string
  readonly cause: string
  readonly objects: { readonly kind: string; readonly name: string }[]
  readonly since?: string
  /** What to do before the command. */
  readonly advice?: string
  readonly command: string
  /** An entry with neither is about the operator itself. */
  readonly pool?: string
  readonly cluster?: string
}

export const MAX_OBJECTS = 50

export function maySeeAttention(rule: AccessRule, { pool, cluster, reason }: Attention): boolean {
  if (cluster !== undefined) return mayOnCluster(rule, 'view', cluster)
  if (pool === undefined) return isAdministrator(rule)
  return mayUsePool(rule, pool) && (reason !== Reason.Quarantined || rule.quarantine?.includes('view') === true)
}
