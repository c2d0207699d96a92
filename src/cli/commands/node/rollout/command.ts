import { defineCommand } from '../../../define-command.ts'
import { LEFT_OUT_OPTIONS } from '../../../nodes/begin-operation.ts'
import { CLUSTER_ARGUMENT } from '../../../nodes/cluster-argument.ts'
import { PREVIEW_OR_RUN_OPTIONS, previewOrRun } from '../../../nodes/preview-or-run.ts'
import { ROLLOUT_OPTIONS, rolloutRequest } from '../../../nodes/rollout-options.ts'
import { resumedRequest } from './resume-rollout.ts'

export const rolloutCommand = defineCommand({
  details: [
    "Applies each group's settings to its outdated nodes: Kobe cordons, drains, stops, changes, starts, verifies and uncordons each.",
    'External etcd goes first, then the control nodes one at a time, then the workers. Settings given as options are stored first.',
    '',
    'kobe prints a summary and then the progress on stdout, one line per change. A terminal is redrawn in place instead. With',
    '-o json, each line is a JSON object whose "event" is "plan", "operation", "note" or "end".',
    '',
    'Ctrl-C, SIGTERM and --timeout stop watching; the rollout continues. If the connection breaks, kobe reconnects.',
    'Exit codes: 0 done, 9 failed, 10 cancelled, 11 refused, 5 --timeout, 8 --exit-on-freeze, 130 Ctrl-C.',
    'If the rollout has to leave nodes out, such as the only control node, kobe names them and exits with 9, unless a',
    'selector or their own annotation do-not-disrupt excludes them.',
  ].join('\n'),
  examples: [
    ['kobe node rollout prod-1', 'apply the stored settings'],
    [
      'kobe node rollout prod-1 --group workers --offering large --max-unavailable 2',
      'resize the workers, two at a time',
    ],
    ['kobe node rollout prod-1 --restart', 'restart every node'],
    ['kobe node rollout prod-1 --restart --if-required', 'restart only the nodes that request it'],
    ['kobe node rollout prod-1 --resume', 'continue after a failure'],
    ['kobe node rollout prod-1 --no-wait', 'return without waiting'],
    ['kobe node rollout prod-1 -o json', 'print events as JSON lines'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [
    {
      flags: '--resume',
      description: 'continue the last rollout, with its nodes and limits; finished nodes are skipped',
    },
    ...ROLLOUT_OPTIONS,
    ...PREVIEW_OR_RUN_OPTIONS,
    ...LEFT_OUT_OPTIONS,
  ],
  async run(context, input) {
    const request = input.options.resume ? await resumedRequest(context, input) : rolloutRequest(input)
    return await previewOrRun(context, input, request)
  },
})
