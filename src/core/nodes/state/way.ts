/**
 * Determines the kind of an operation. Only `profile.ts` and the code that chooses a planner may ask for it. The shared
 * rules read the profile instead.
 */

import type { NodesObserved } from '../model.ts'
import type { CommandLineWay } from '../provider-facts.ts'

/** The kinds of operation. `Power` stands for Start, Stop and Destroy, which drain no node. */
export type Way = 'Update' | 'Restart' | 'Upgrade' | 'Rotate' | 'Scale' | 'Power' | CommandLineWay

/** A rollout that names no strategy replaces nodes only if the provider cannot restart them. */
export function wayOf({ operation: { spec }, capabilities }: Pick<NodesObserved, 'operation' | 'capabilities'>): Way {
  if (capabilities.commandLine !== undefined) return capabilities.commandLine
  if (spec.type === 'Upgrade' || spec.type === 'Scale') return spec.type
  if (spec.type !== 'Rollout') return 'Power'
  if (spec.strategy === 'Replace') return 'Rotate'
  if (spec.restart !== undefined) return 'Restart'
  const canOnlyReplace = capabilities.replace && !capabilities.restart && !capabilities.reboot
  return spec.strategy === undefined && canOnlyReplace ? 'Rotate' : 'Update'
}
