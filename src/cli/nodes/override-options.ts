/** The command-line options that turn off a safety rule for one node operation. */

import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Input } from '../../client/api.ts'
import { type CommandInput, givenList, type OptionDefinition } from '../define-command.ts'

type Overrides = NonNullable<Input<'createOperation'>['body']['overrides']>

/** The overrides that `kobe cluster upgrade` shares with the rollout commands. */
export const IN_PLACE_OVERRIDE_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--accept-damage',
    description: 'continue although an earlier operation left workloads short of Ready pods, or a hook failed',
  },
  { flags: '--allow-no-room', description: 'evict pods even if they fit on no node' },
  { flags: '--allow-pending-pods', description: 'continue while evicted pods or DaemonSets are not Ready again' },
  { flags: '--skip-check <name>', description: 'do not wait for this health check; may be repeated', repeatable: true },
  {
    flags: '--discard-volume <name>',
    description:
      'accept losing the data of this PersistentVolume, or the hostPath and emptyDir volumes of the StatefulSet NAMESPACE/NAME; may be repeated',
    repeatable: true,
  },
]

/** The options that name what a change is meant to do to a node, and that would otherwise count as a fault. */
export const INTENDED_CHANGE_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--allow-taint <key>',
    description:
      'accept a new taint with this key on a changed node, instead of waiting for its removal; may be repeated',
    repeatable: true,
  },
  {
    flags: '--allow-lost-resource <name>',
    description:
      'accept that a changed or new node offers less of this resource, such as a GPU, or fewer devices of this driver; may be repeated',
    repeatable: true,
  },
]

export const OVERRIDE_OPTIONS: readonly OptionDefinition[] = [
  ...IN_PLACE_OVERRIDE_OPTIONS,
  {
    flags: '--ignore-locks',
    description: 'restart a node even while it is installing packages or a program blocks its shutdown',
  },
]

/** Returns the overrides that the options request, or undefined if there are none. */
export function overridesOf(input: CommandInput): Overrides | undefined {
  const overrides = omitUndefined<Overrides>({
    acceptDamage: input.options.acceptDamage === true || undefined,
    allowLostResources: givenList(input, 'allowLostResource'),
    allowNoRoom: input.options.allowNoRoom === true || undefined,
    allowPendingPods: input.options.allowPendingPods === true || undefined,
    allowTaints: givenList(input, 'allowTaint'),
    discardVolumes: givenList(input, 'discardVolume'),
    ignoreLocks: input.options.ignoreLocks === true || undefined,
    skipHealthChecks: givenList(input, 'skipCheck'),
  })
  return Object.keys(overrides).length === 0 ? undefined : overrides
}
