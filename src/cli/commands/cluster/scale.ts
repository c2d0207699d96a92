import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type CommandInput, defineCommand, listOption, stringOption } from '../../define-command.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { OVERRIDE_OPTIONS, overridesOf } from '../../nodes/override-options.ts'
import { PREVIEW_OR_RUN_OPTIONS, previewOrRun } from '../../nodes/preview-or-run.ts'
import { usageError } from '../../user-error.ts'

export const scaleCommand = defineCommand({
  details: [
    'New workers get the stored settings of their group. Workers that leave are all cordoned and drained before any machine is',
    'terminated; if one cannot be drained, all are uncordoned and none is removed.',
    '',
    'Ctrl-C and --timeout stop watching, not the operation. Exit codes: 0 done, 9 failed, 10 cancelled, 11 refused.',
  ].join('\n'),
  examples: [
    ['kobe cluster scale prod-1 --size 8', 'grow or shrink to eight workers'],
    ['kobe cluster scale prod-1 --group gpu --size 2 --dry-run', 'show which nodes would be removed'],
    ['kobe cluster scale prod-1 --remove worker-3', 'remove this worker'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [
    { flags: '--size <count>', description: 'the desired number of workers in the group' },
    { flags: '--remove <node>', description: 'remove this worker; may be repeated', repeatable: true },
    { flags: '--group <name>', description: 'the worker group (default: the only one, or that of the named nodes)' },
    ...OVERRIDE_OPTIONS,
    ...PREVIEW_OR_RUN_OPTIONS,
  ],
  run: (context, input) =>
    previewOrRun(
      context,
      input,
      omitUndefined({
        type: 'Scale',
        group: stringOption(input, 'group'),
        overrides: overridesOf(input),
        ...targetOf(input),
      }),
    ),
})

function targetOf(input: CommandInput): { size?: number; nodes?: string[] } {
  const size = stringOption(input, 'size')
  const nodes = [...listOption(input, 'remove')]
  if ((size === undefined) === (nodes.length === 0))
    throw usageError('scale needs either --size or --remove', 'give exactly one of them')
  if (size === undefined) return { nodes }
  if (/^[1-9]\d{0,4}$/.test(size)) return { size: Number(size) }
  throw usageError(
    `--size ${size} is not a whole number from 1 to 99999`,
    'write it like --size 3; to empty a group, name its nodes with --remove',
  )
}
