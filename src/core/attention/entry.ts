/** Defines an attention entry: one problem that needs a person. `kobe status`, `kobe doctor` and the web page show such entries. */

import type { AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isAdministrator, mayOnCluster, mayUsePool } from '../access/rule.ts'

/** The severities, most urgent first. A `note` reports a state that a person has chosen, or that is harmless. */
export const SEVERITIES = ['error', 'warning', 'note'] as const

export interface Attention {
  /** A name that identifies the entry and stays the same for as long as the problem lasts. */
  readonly name: string
  readonly severity: (typeof SEVERITIES)[number]
  /** A short statement of the problem, such as `Cluster prod is frozen`. */
  readonly title: string
  readonly reason: string
  readonly cause: string
  readonly objects: { readonly kind: string; readonly name: string }[]
  readonly since?: string
  /** What the user should do before running `command`. */
  readonly advice?: string
  readonly command: string
  /** The pool that the entry is about. An entry with neither `pool` nor `cluster` is about the operator itself. */
  readonly pool?: string
  readonly cluster?: string
}

export const MAX_OBJECTS = 50

export function maySeeAttention(rule: AccessRule, { pool, cluster, reason }: Attention): boolean {
  if (cluster !== undefined) return mayOnCluster(rule, 'view', cluster)
  if (pool === undefined) return isAdministrator(rule)
  return mayUsePool(rule, pool) && (reason !== Reason.Quarantined || rule.quarantine?.includes('view') === true)
}
