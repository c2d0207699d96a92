/**
 * Defines the freezes and cancellations of a run. They are stored in an annotation of its Lease, which everybody with
 * the run's rights may write, and which the run reads with every renewal.
 */

import type { CoordinationLease } from '../../../api/builtin/coordination.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { parseJson } from '../../../base/parse-json.ts'

export interface Intervention {
  /** A random ID, by which the run acknowledges the request. */
  readonly id: string
  readonly requestedBy: string
  readonly since: string
  readonly reason?: string
  /** The change of the file with which `freeze --file` has set it. */
  readonly change?: string
}

export interface Interventions {
  /** There is one freeze for each user and reason, because several people may share a user name. */
  readonly freezes: readonly Intervention[]
  /** `holder` is the process that is meant, so that the request does not cancel a later resume. */
  readonly cancel?: Intervention & { readonly holder: string }
  /** The changes that have sent `Blocked`, and no `Unblocked` since. A blocked run may have no record to keep that. */
  readonly blocked?: readonly string[]
}

/** A typo in the annotation must not lift an emergency stop. */
const UNREADABLE: Intervention = {
  id: 'unreadable',
  requestedBy: 'an unknown user',
  since: '',
  reason: `the annotation ${Annotation.runRequests} of the Lease cannot be read`,
}

const isIntervention = (value: Partial<Intervention> | null): boolean =>
  [value?.id, value?.requestedBy, value?.since, value?.reason ?? ''].every((field) => typeof field === 'string')

export function interventionsOf(lease: Pick<CoordinationLease, 'metadata'> | undefined): Interventions {
  const text = lease?.metadata.annotations?.[Annotation.runRequests]
  if (text === undefined) return { freezes: [] }
  const requests = parseJson(text) as Interventions | null | undefined
  const isValid =
    Array.isArray(requests?.freezes) &&
    requests.freezes.every(isIntervention) &&
    Array.isArray(requests.blocked ?? []) &&
    (requests.cancel === undefined || isIntervention(requests.cancel))
  return isValid ? requests : { freezes: [UNREADABLE] }
}

/** Returns who has made the request, and why. */
export const describeIntervention = ({ requestedBy, reason }: Intervention): string =>
  reason === undefined ? `by ${requestedBy}` : `by ${requestedBy}: ${reason}`

/** Returns the words for a freeze, with the ID by which `unfreeze` is told to lift it. */
export const describeFreeze = (freeze: Intervention): string =>
  `the freeze ${freeze.id} ${describeIntervention(freeze)}`

/** Returns the freezes with `added`, which replaces only one of the same user and reason. */
export const withFreeze = (freezes: readonly Intervention[], added: Intervention): Intervention[] => [
  ...freezes.filter(
    ({ requestedBy, reason, change }) =>
      requestedBy !== added.requestedBy || reason !== added.reason || change !== added.change,
  ),
  added,
]

interface Unfreezing {
  readonly user: string
  readonly id?: string | undefined
  readonly all?: boolean | undefined
}

/** Returns the freezes that `unfreeze` lifts. Among several, a user name does not say which one is meant. */
export function freezesToLift(
  freezes: readonly Intervention[],
  { user, id, all }: Unfreezing,
): readonly Intervention[] {
  if (all) return freezes
  if (id !== undefined) return freezes.filter((freeze) => freeze.id === id)
  return freezes.length === 1 ? freezes.filter(({ requestedBy }) => requestedBy === user) : []
}
