/** The options of `kobe node maintain`. */

import { ASK_TIMEOUT, RUN_DEFAULTS } from '../../../../api/run-defaults.ts'
import { DEFAULT_NODE_CHECK_TIMEOUT, DEFAULT_RECOVERY_TIMEOUT } from '../../../../api/v1alpha1/check-timeouts.ts'
import { DEFAULT_ROOM } from '../../../../api/v1alpha1/make-room.ts'
import { DEFAULT_JOB_TIMEOUT } from '../../../../api/v1alpha1/managed-cluster.ts'
import type { OptionDefinition } from '../../../define-command.ts'
import { INTENDED_CHANGE_OPTIONS, OVERRIDE_OPTIONS } from '../../../nodes/override-options.ts'
import { budgetOptions, SELECTOR_OPTIONS } from '../../../nodes/rollout-options.ts'

/** The options of `kobe node rollout` that `kobe node maintain` refuses, each with the reason. */
export const REFUSED_OPTIONS: Readonly<Record<string, string>> = {
  '--if-required':
    "only Kobe's pods can see a node's marker file; --only-if, --if-condition and --if-annotation work without them",
  '--ignore-locks': "only Kobe's pods can see package locks, so none are checked",
  '--skip-check': 'a run has only the checks that you give it; to resume without them, add --without-checks',
}

function adapted(option: OptionDefinition): OptionDefinition {
  const why = REFUSED_OPTIONS[option.flags.split(' ')[0] ?? '']
  return {
    ...option,
    hidden: why !== undefined,
    description: why ? `refused: ${why}` : option.description,
  }
}

const repeated = (flags: string, what: string): OptionDefinition => ({
  flags,
  description: `${what}; may be repeated`,
  repeatable: true,
})

export const MAINTAIN_OPTIONS: readonly OptionDefinition[] = [
  { flags: '-y, --yes', description: 'do not ask; required without a terminal' },
  { flags: '--dry-run', description: 'print the plan and change nothing; exits with 11 if it would be refused' },
  {
    flags: '--reboots',
    description: 'the command reboots every node: wait for a new boot ID',
  },
  { flags: '--no-reboots', description: "with --resume: turn off the run's --reboots" },
  { flags: '--recreates', description: 'the command makes each Node register anew, as a reinstallation does' },
  { flags: '--no-recreates', description: "with --resume: turn off the run's --recreates" },
  {
    flags: '--settle-time <duration>',
    description: `without --reboots: how long each node stays cordoned in case it reboots late, or 0s (default: ${RUN_DEFAULTS.settleTime})`,
  },
  {
    flags: '--settle-every-node',
    description: 'wait for --settle-time on every node, because a command may reboot only some (the default)',
  },
  {
    flags: '--no-settle-every-node',
    description: 'wait for --settle-time on the first node, and on later ones only after a node has rebooted',
  },
  {
    flags: '--only-if <command>',
    description: 'run this command first for each node: exit code 0 includes the node, and 1 skips it',
  },
  repeated('--healthy-if <command>', 'a check of your service, which must exit with 0 throughout the run'),
  repeated(
    '--next-if <command>',
    'a check that must exit with 0 before the next node is drained; with {node} or {address}, it runs for each node after its uncordon',
  ),
  {
    flags: '--recovery-timeout <duration>',
    description: `how long to wait for --next-if (default: ${DEFAULT_RECOVERY_TIMEOUT}, or ${DEFAULT_NODE_CHECK_TIMEOUT} if it checks each node)`,
  },
  {
    flags: '--without-checks',
    description: "with --resume: continue without the run's --healthy-if and --next-if checks",
  },
  {
    flags: '--ask-timeout <duration>',
    description: `time for each call of --only-if, --healthy-if and --next-if, and of the check of a playbook's hosts (default: ${ASK_TIMEOUT})`,
  },
  { flags: '--skip-host-check', description: 'do not check that a play of ansible-playbook reaches each node' },
  {
    flags: '--soak <duration>',
    description:
      'how long a moved pod must stay Ready on a patched node before more pods move (default: 1m with --healthy-if, and otherwise 30s)',
  },
  {
    flags: '--until <time>',
    description: 'start no command after this time or duration, such as 05:30 or 2h; --resume does the rest',
  },
  {
    flags: '--command-timeout <duration>',
    description: `end the command after this long (default: ${RUN_DEFAULTS.commandTimeout})`,
  },
  {
    flags: '--node-timeout <duration>',
    description: `time for a node to be drained and to come back, not counting the time of its command (default: ${RUN_DEFAULTS.nodeTimeout})`,
  },
  {
    flags: '--drain-timeout <duration>',
    description: 'fail a drain after this long (default: 5m, and longer while it makes progress)',
  },
  {
    flags: '--job-timeout <duration>',
    description: `how long a node waits for its pods with the label kobe.kunobi.ninja/drain=wait-completed, before they are evicted (default: ${DEFAULT_JOB_TIMEOUT})`,
  },
  {
    flags: '--load-balancer-delay <duration>',
    description: 'how long a node is out of the load balancers before its command runs, as in drain.loadBalancerDelay',
  },
  {
    flags: '--make-room',
    description:
      'if pods fit on no other node, have an autoscaler add nodes for placeholder pods before any is evicted',
  },
  { flags: '--no-make-room', description: "with --resume: turn off the run's --make-room" },
  {
    flags: '--room-namespace <name>',
    description: `with --make-room: the namespace of the placeholders (default: ${DEFAULT_ROOM.namespace})`,
  },
  {
    flags: '--room-image <image>',
    description: `with --make-room: the image of the placeholders (default: ${DEFAULT_ROOM.image})`,
  },
  {
    flags: '--report <file>',
    description:
      'write the timeline to this file, also after a failure: JSON if it ends with .json, otherwise Markdown',
    complete: 'file',
  },
  {
    flags: '--reason <text>',
    description: 'why you start the run, such as a ticket; shown in the status, Events and report',
  },
  repeated(
    '--notify <receiver>',
    'send notifications to webhook=SOURCE, slack=SOURCE or pagerduty=SOURCE, where env:NAME or file:PATH has the address or key',
  ),
  {
    flags: '--scheduled',
    description:
      'for a schedule: continue the unfinished run that this option began, or else start one; the node that Kobe runs on may be left out',
  },
  { flags: '--resume', description: 'continue the unfinished run; a command that failed runs again' },
  repeated(
    '--retry <node>',
    'with --resume: run the command again for this node, even if it is finished or suspected to be broken',
  ),
  {
    flags: '--retry-changed',
    description: 'with --resume: run the command again for every node that has had it, before the remaining nodes',
  },
  repeated('--assume-done <node>', "with --resume, or for a suspect node: count this node's command as a success"),
  repeated('--skip <node>', 'leave this worker out, whatever its state; also with --resume'),
  {
    flags: '--max-failed <nodes>',
    description:
      'go on without this many workers that fail or are down; a failure before the change is proven still stops the run (default: 0)',
  },
  { flags: '--abort', description: 'give up the unfinished run, and remove its annotations, taints and records' },
  repeated('--group <name>', 'workers (the default) or control; control nodes go first, one at a time'),
  ...budgetOptions('1'),
  ...SELECTOR_OPTIONS,
  {
    flags: '--older-than <duration>',
    description: 'only nodes that no run has maintained successfully for this long, such as 30d',
  },
  repeated('--if-condition <type>', 'only nodes where this condition is True, or that request a restart'),
  repeated('--if-annotation <key>', 'only nodes with this annotation, or that request a restart'),
  { flags: '--force', description: 'also evict pods without a controller, as in drain.force' },
  {
    flags: '--allow-unready-workers',
    description:
      'continue although workers are NotReady, and count them against --max-unavailable, as in repair.unreadyWorkers: CountInGroup',
  },
  ...[...OVERRIDE_OPTIONS, ...INTENDED_CHANGE_OPTIONS, { flags: '--if-required', description: '' }].map(adapted),
]
