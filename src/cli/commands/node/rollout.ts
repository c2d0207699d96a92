import { defineCommand } from '../../define-command.ts'
import { FOLLOW_OPTIONS } from '../../nodes/begin-operation.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { previewOrRun } from '../../nodes/preview-or-run.ts'
import { ROLLOUT_OPTIONS, rolloutRequest } from '../../nodes/rollout-options.ts'

export const rolloutCommand = defineCommand({
  details: [
    'Brings every node that differs to the settings of its group: mark, cordon, drain, stop, change, start, verify, uncordon.',
    'External etcd goes first, then the control nodes one at a time, then the workers. Settings that are given are stored first, in',
    'the same operation. Prints a summary, then the progress: drawn in place on a terminal; elsewhere a line per change; with',
    '-o json one JSON value per line, {"event": "plan" | "operation" | "note" | "end", ...}, all of it on stdout.',
    '',
    'Ctrl-C, SIGTERM and --timeout stop watching and not the rollout. A connection that breaks is opened again.',
    'Codes: 0 done, 9 failed, 10 cancelled, 11 refused, 5 --timeout, 8 --exit-on-freeze, 130 Ctrl-C.',
  ].join('\n'),
  examples: [
    ['kobe node rollout prod-1', 'to the settings that are stored'],
    [
      'kobe node rollout prod-1 --group workers --offering large --max-unavailable 2',
      'to these, two workers at a time',
    ],
    ['kobe node rollout prod-1 --restart', 'restart every node'],
    ['kobe node rollout prod-1 --restart --if-required', 'restart only the nodes that request it'],
    ['kobe node rollout prod-1 --no-wait', 'return without waiting'],
    ['kobe node rollout prod-1 -o json', 'for a program: events until the end'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [...ROLLOUT_OPTIONS, ...FOLLOW_OPTIONS],
  run: (context, input) => previewOrRun(context, input, rolloutRequest(input)),
})
