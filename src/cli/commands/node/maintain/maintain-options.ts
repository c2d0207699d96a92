/** The options of `kobe node maintain` and `kobe node retire`. */

import { ASK_TIMEOUT, RUN_DEFAULTS } from '../../../../api/run-defaults.ts'
import { DEFAULT_NODE_CHECK_TIMEOUT, DEFAULT_RECOVERY_TIMEOUT } from '../../../../api/v1alpha1/check-timeouts.ts'
import { DEFAULT_ROOM } from '../../../../api/v1alpha1/make-room.ts'
import { DEFAULT_JOB_TIMEOUT } from '../../../../api/v1alpha1/managed-cluster.ts'
import type { OptionDefinition } from '../../../define-command.ts'
import type { Section } from '../../../help/option-groups.ts'
import { INTENDED_CHANGE_OPTIONS, OVERRIDE_OPTIONS } from '../../../nodes/override-options.ts'
import { budgetOptions, SELECTOR_OPTIONS } from '../../../nodes/rollout-options.ts'

/** The options of `kobe node rollout` that `kobe node maintain` refuses, each with the reason. */
export const REFUSED_OPTIONS: Readonly<Record<string, string>> = {
  '--if-required':
    "only Kobe's pods can see a node's marker file; --only-if, --if-condition and --if-annotation work without them",
  '--ignore-locks': "only Kobe's pods can see package locks, so none are checked",
  '--skip-check': 'a run has only the checks that you give it; to resume without them, add --without-checks',
}

const refused = (name: string): string => `refused: ${REFUSED_OPTIONS[name]}`

function asInRollout(name: string): string {
  const shared = [...budgetOptions('1'), ...SELECTOR_OPTIONS, ...OVERRIDE_OPTIONS, ...INTENDED_CHANGE_OPTIONS]
  const option = shared.find(({ flags }) => flags.split(' ')[0] === name)
  if (option === undefined) throw new Error(`kobe node rollout has no option ${name}`)
  return option.description
}

/** A command has an option only if the row describes it for that command, or for `both`. */
type RunOption = Omit<OptionDefinition, 'flags' | 'description'> & { maintain?: string; retire?: string; both?: string }

/** The options by their section of the help, and then by their flags. */
const RUN_OPTIONS: { readonly [Title in Section]?: Readonly<Record<string, RunOption>> } = {
  Options: {
    '-f, --file <file>': {
      maintain: 'read the options, the command and the waves of clusters from this YAML file; flags win',
      complete: 'file',
      once: true,
    },
    '--replace': { retire: "after each node's command, wait for a new node to join, such as one from a scaling group" },
    '-y, --yes': { both: 'do not ask; required without a terminal' },
    '--dry-run': { both: 'print the plan and change nothing; exits with 11 if it would be refused' },
    '--reboots': { maintain: 'the command reboots every node: wait for a new boot ID' },
    '--recreates': { maintain: 'the command makes each Node register anew, as a reinstallation does' },
    '--healthy-if <command>': {
      both: 'a check of your service, which must exit with 0 throughout the run; may be repeated',
      repeatable: true,
    },
    '--change <name>': {
      maintain:
        'what the command brings, such as CVE-2027-0001; each node gets it once, unless an option such as --older-than makes it recur',
    },
    '--resume': { both: 'continue the unfinished run; a command that failed runs again' },
    '--abort': {
      maintain:
        'give up the unfinished run, and remove its annotations, taints and records; --change says which of two',
      retire:
        'give up the unfinished run, and return its nodes to service; with --label, --zone or --node, also return nodes that are already retired',
    },
  },
  Checks: {
    '--next-if <command>': {
      maintain:
        'a check that must exit with 0 before the next node is drained; with {node} or {address}, it runs for each node after its uncordon; may be repeated',
      retire: 'a check that must exit with 0 before the next node is drained; may be repeated',
      repeatable: true,
    },
    '--recovery-timeout <duration>': {
      maintain: `how long to wait for --next-if (default: ${DEFAULT_RECOVERY_TIMEOUT}, or ${DEFAULT_NODE_CHECK_TIMEOUT} if it checks each node)`,
      retire: `how long to wait for --next-if (default: ${DEFAULT_RECOVERY_TIMEOUT})`,
    },
    '--without-checks': { both: "with --resume: continue without the run's --healthy-if and --next-if checks" },
  },
  'Room for pods': {
    '--make-room': {
      both: 'if pods fit on no other node, have an autoscaler add nodes for placeholder pods before any is evicted',
    },
    '--no-make-room': { both: "with --resume: turn off the run's --make-room" },
    '--room-namespace <name>': {
      both: `with --make-room: the namespace of the placeholders (default: ${DEFAULT_ROOM.namespace})`,
    },
    '--room-image <image>': {
      both: `with --make-room: the image of the placeholders (default: ${DEFAULT_ROOM.image})`,
    },
    '--room-window <nodes>': {
      retire:
        'with --make-room: for how many nodes room is made at a time (default: 10% of the chosen nodes, and at least 2)',
    },
  },
  'Without anybody watching': {
    '--scheduled': {
      maintain:
        'for a schedule: continue the unfinished run that this option began, or else start one; the node that Kobe runs on may be left out',
    },
    '--window <times>': {
      both: "begin no drain or command outside of these times, such as 'Mon-Fri 03:00-06:00 Europe/Berlin'; may be repeated",
      repeatable: true,
    },
    '--until <time>': {
      both: 'start no command after this time or duration, such as 05:30 or 2h; --resume does the rest',
    },
    '--notify <receiver>': {
      both: 'send notifications to webhook=SOURCE, slack=SOURCE, pagerduty=SOURCE or heartbeat=SOURCE, where env:NAME or file:PATH has the address or key; may be repeated',
      repeatable: true,
    },
    '--cluster-name <name>': { both: 'what notifications call the cluster (default: its context)' },
    '--reason <text>': { both: 'why you start the run, such as a ticket; shown in the status, Events and report' },
    '--report <file>': {
      both: 'write the timeline to this file, also after a failure: JSON if it ends with .json, otherwise Markdown',
      complete: 'file',
    },
  },
  'Which nodes': {
    '--only-if <command>': {
      maintain:
        'run this command first for each node: exit code 0 includes the node, and 1 without output on stderr skips it',
    },
    '--skip <node>': {
      both: 'leave this worker out, whatever its state; also with --resume; may be repeated',
      repeatable: true,
    },
    '--group <name>': {
      maintain: 'workers (the default) or control; control nodes go first, one at a time; may be repeated',
      repeatable: true,
    },
    '--node <name>': { both: asInRollout('--node'), repeatable: true },
    '--zone <name>': { both: asInRollout('--zone'), repeatable: true },
    '--label <key=value>': { both: asInRollout('--label'), repeatable: true },
    '--older-than <duration>': {
      maintain: 'only nodes on which the same change has not succeeded for this long, such as 30d',
    },
    '--if-condition <type>': {
      maintain: 'only nodes where this condition is True, or that request a restart; may be repeated',
      repeatable: true,
    },
    '--if-annotation <key>': {
      maintain: 'only nodes with this annotation, or that request a restart; may be repeated',
      repeatable: true,
    },
    '--if-required': { maintain: refused('--if-required'), hidden: true },
  },
  Pace: {
    '--order-by <label>': { both: asInRollout('--order-by') },
    '--job-timeout <duration>': {
      both: `how long a node waits for Jobs that have no retry left, and for pods with the label kobe.kunobi.ninja/drain=wait-completed, before they are evicted (default: ${DEFAULT_JOB_TIMEOUT})`,
    },
    '--no-settle-every-node': {
      maintain: 'wait for --settle-time on the first node, and on later ones only after a node has rebooted',
    },
    '--settle-time <duration>': {
      maintain: `without --reboots: how long each node stays cordoned in case it reboots late, or 0s (default: ${RUN_DEFAULTS.settleTime})`,
    },
    '--settle-every-node': {
      maintain: 'wait for --settle-time on every node, because a command may reboot only some (the default)',
    },
    '--ask-timeout <duration>': {
      maintain: `time for each call of --only-if, --healthy-if and --next-if, and of the check of a playbook's hosts (default: ${ASK_TIMEOUT})`,
      retire: `time for each call of --healthy-if and --next-if, and of the check of a playbook's hosts (default: ${ASK_TIMEOUT})`,
    },
    '--soak <duration>': {
      maintain:
        'how long a moved pod must stay Ready on a patched node before more pods move (default: 1m with --healthy-if, and otherwise 30s)',
      retire:
        'how long the first moved pod must stay Ready before more pods move (default: 1m with --healthy-if, and otherwise 30s)',
    },
    '--command-timeout <duration>': {
      both: `end the command after this long (default: ${RUN_DEFAULTS.commandTimeout})`,
    },
    '--node-timeout <duration>': {
      maintain: `time for a node to be drained and to come back, not counting the time of its command (default: ${RUN_DEFAULTS.nodeTimeout})`,
      retire: `time for a node's pods to be Ready elsewhere, and for its replacement to join (default: ${RUN_DEFAULTS.nodeTimeout})`,
    },
    '--drain-timeout <duration>': {
      both: 'fail a drain after this long (default: 5m, and longer while it makes progress)',
    },
    '--load-balancer-delay <duration>': {
      both: 'how long a node is out of the load balancers before its command runs',
    },
    '--max-unavailable <amount>': { both: asInRollout('--max-unavailable') },
  },
  'After a failure': {
    '--retry-changed': {
      maintain: 'with --resume or --change: run the command again for every node that has had it',
    },
    '--no-reboots': { maintain: "with --resume: turn off the run's --reboots" },
    '--no-recreates': { maintain: "with --resume: turn off the run's --recreates" },
    '--retry <node>': {
      maintain:
        'with --resume: run the command again for this node, even if it is finished or suspected to be broken; may be repeated',
      retire:
        'with --resume: drain this unfinished or finished node again, and run the command for it; may be repeated',
      repeatable: true,
    },
    '--assume-done <node>': {
      maintain: "with --resume, or for a suspect node: count this node's command as a success; may be repeated",
      retire:
        "with --resume: count this node's command as a success, or this unreachable node as empty because its machine is off; may be repeated",
      repeatable: true,
    },
    '--max-failed <nodes>': {
      maintain:
        'go on without this many workers that fail or are down; a failure before the change is proven still stops the run (default: 0)',
    },
  },
  'Setting a safety rule aside': {
    '--skip-gate': {
      maintain: 'with --file and --context: change this cluster although the earlier waves have not passed',
    },
    '--allow-pool-growth': {
      retire: 'let pods move to nodes that join during the run and match --label, instead of stopping',
    },
    '--skip-host-check': { both: 'do not check that a play of ansible-playbook reaches each node' },
    '--allow-last-worker': { both: asInRollout('--allow-last-worker') },
    '--force': {
      maintain: 'also evict pods without a controller, which nothing recreates',
      retire:
        'also evict pods without a controller, and retire a node although pods that tolerate its cordon come back to it',
    },
    '--allow-unready-workers': {
      both: 'continue although workers are NotReady, and count them against --max-unavailable',
    },
    '--accept-damage': { both: asInRollout('--accept-damage') },
    '--allow-no-room': {
      maintain: asInRollout('--allow-no-room'),
      retire:
        'evict pods that fit on no node yet, and wait for an autoscaler to add nodes; --make-room avoids that outage',
    },
    '--allow-pending-pods': { both: asInRollout('--allow-pending-pods') },
    '--skip-check <name>': { both: refused('--skip-check'), repeatable: true, hidden: true },
    '--discard-volume <name>': {
      maintain: asInRollout('--discard-volume'),
      retire:
        'accept losing the data of this PersistentVolume, or the hostPath and emptyDir volumes of the StatefulSet NAMESPACE/NAME, with its node; may be repeated',
      repeatable: true,
    },
    '--ignore-locks': { maintain: refused('--ignore-locks'), hidden: true },
    '--allow-taint <key>': {
      maintain: asInRollout('--allow-taint'),
      retire: 'with --replace: new nodes may have a taint with this key; may be repeated',
      repeatable: true,
    },
    '--allow-lost-resource <name>': {
      maintain: asInRollout('--allow-lost-resource'),
      retire:
        'new or staying nodes may offer less of this resource, such as a GPU, or fewer devices of this driver; may be repeated',
      repeatable: true,
    },
  },
}

export const optionsOf = (command: 'maintain' | 'retire'): OptionDefinition[] =>
  Object.entries(RUN_OPTIONS).flatMap(([section, options]) =>
    Object.entries(options).flatMap(([flags, { maintain, retire, both, ...option }]) => {
      const description = { maintain, retire }[command] ?? both
      return description === undefined ? [] : { ...option, flags, description, section: section as Section }
    }),
  )
