/** Says what becomes of a drained node under each command. The observer reads a way's profile, and never its name. */

import type { Scenario } from './scenario.ts'

/** A node is replaced either after its successor has joined, or before that. */
export type Fate = 'returns' | 'replaced after' | 'replaced before' | 'removed'

export interface Profile {
  readonly fate: Fate
  /** A run has no operator. It is started from a terminal, and calls the user's command. */
  readonly driver: 'operator' | 'run'
  /** A dead worker is replaced, uses up one place of `maxUnavailable`, or holds the whole operation. */
  readonly deadNode: 'is replaced' | 'takes a place' | 'holds'
  /** A repeat changes or replaces a suspect node. Otherwise a person has to uncordon it. */
  readonly retakesSuspects?: true
  /** Every node is drained and checked before the first machine goes, and the rest is then not cut short. */
  readonly isAllOrNothing?: true
}

export const WAYS = {
  restart: { fate: 'returns', driver: 'operator', deadNode: 'takes a place', retakesSuspects: true },
  upgrade: { fate: 'returns', driver: 'operator', deadNode: 'holds' },
  maintain: { fate: 'returns', driver: 'run', deadNode: 'takes a place' },
  rotation: { fate: 'replaced after', driver: 'operator', deadNode: 'is replaced', retakesSuspects: true },
  'rotation-without-surge': {
    fate: 'replaced before',
    driver: 'operator',
    deadNode: 'is replaced',
    retakesSuspects: true,
  },
  'retirement-with-replace': { fate: 'replaced before', driver: 'run', deadNode: 'takes a place' },
  retirement: { fate: 'removed', driver: 'run', deadNode: 'takes a place' },
  'scale-down': { fate: 'removed', driver: 'operator', deadNode: 'holds', isAllOrNothing: true },
} as const satisfies Record<string, Profile>

export type Way = keyof typeof WAYS

export const wayOf = ({ operation, retirement }: Scenario): Way =>
  retirement?.command === 'replaces' ? 'retirement-with-replace' : operation

export const profileOf = (scenario: Scenario): Profile => WAYS[wayOf(scenario)]

/** Returns true if an evicted pod may stay without a node until its own node is back, or has been replaced. */
export const letsPodsWait = (fate: Fate): boolean => fate === 'returns' || fate === 'replaced before'

export const isReplaced = (fate: Fate): boolean => fate === 'replaced after' || fate === 'replaced before'

/** Returns true if Kobe or the user's command ends the machine of a drained node. */
export const endsMachines = (scenario: Scenario): boolean =>
  profileOf(scenario).fate !== 'returns' && scenario.retirement?.command !== 'none'

/** Returns the workers that get a turn. */
export function chosenWorkers({ operation, workers, retirement }: Scenario): string[] {
  const all = Array.from({ length: workers }, (_, index) => index + 1)
  return (retirement?.chosen ?? (operation === 'scale-down' ? [1, 2] : all)).map((number) => `worker-${number}`)
}
