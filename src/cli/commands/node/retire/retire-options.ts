/**
 * The options of `kobe node retire`. They are those of `kobe node maintain`, without the ones that do not apply to a
 * node that never returns, such as `--reboots`.
 */

import { ASK_TIMEOUT, RUN_DEFAULTS } from '../../../../api/run-defaults.ts'
import { DEFAULT_RECOVERY_TIMEOUT } from '../../../../api/v1alpha1/check-timeouts.ts'
import type { OptionDefinition } from '../../../define-command.ts'
import { MAINTAIN_OPTIONS } from '../maintain/maintain-options.ts'

const ONLY_FOR_MAINTAIN: ReadonlySet<string> = new Set([
  ...['--reboots', '--no-reboots', '--settle-time', '--settle-every-node', '--no-settle-every-node'],
  ...['--retry-changed', '--scheduled', '--max-failed', '--recreates', '--no-recreates'],
  ...['--only-if', '--older-than', '--group', '--if-condition', '--if-annotation', '--if-required', '--ignore-locks'],
])

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  '--next-if': 'a check that must exit with 0 before the next node is drained; may be repeated',
  '--recovery-timeout': `how long to wait for --next-if (default: ${DEFAULT_RECOVERY_TIMEOUT})`,
  '--ask-timeout': `time for each call of --healthy-if and --next-if, and of the check of a playbook's hosts (default: ${ASK_TIMEOUT})`,
  '--soak':
    'how long the first moved pod must stay Ready before more pods move (default: 1m with --healthy-if, and otherwise 30s)',
  '--node-timeout': `time for a node's pods to be Ready elsewhere, and for its replacement to join (default: ${RUN_DEFAULTS.nodeTimeout})`,
  '--retry': 'with --resume: drain this unfinished or finished node again, and run the command for it; may be repeated',
  '--assume-done':
    "with --resume: count this node's command as a success, or this unreachable node as empty because its machine is off; may be repeated",
  '--abort':
    'give up the unfinished run, and return its nodes to service; with --label, --zone or --node, also return nodes that are already retired',
  '--force':
    'also evict pods without a controller, and retire a node although pods that tolerate its cordon come back to it',
  '--allow-no-room':
    'evict pods that fit on no node yet, and wait for an autoscaler to add nodes; --make-room avoids that outage',
  '--allow-taint': 'with --replace: new nodes may have a taint with this key; may be repeated',
  '--allow-lost-resource': 'new or staying nodes may offer less of this resource, such as a GPU; may be repeated',
  '--discard-volume':
    'accept losing the data of this PersistentVolume, or the hostPath folders of the StatefulSet NAMESPACE/NAME, with its node; may be repeated',
}

const nameOf = ({ flags }: OptionDefinition): string => flags.split(' ')[0] ?? ''

function adapted(option: OptionDefinition): OptionDefinition {
  const description = DESCRIPTIONS[nameOf(option)]
  return description === undefined ? option : { ...option, description, hidden: false }
}

export const RETIRE_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--replace',
    description: "after each node's command, wait for a new node to join, such as one from a scaling group",
  },
  {
    flags: '--room-window <nodes>',
    description:
      'with --make-room: for how many nodes room is made at a time (default: 10% of the chosen nodes, and at least 2)',
  },
  {
    flags: '--allow-pool-growth',
    description: 'let pods move to nodes that join during the run and match --label, instead of stopping',
  },
  ...MAINTAIN_OPTIONS.filter((option) => !ONLY_FOR_MAINTAIN.has(nameOf(option))).map(adapted),
]
