import { omitUndefined } from '../../../base/omit-undefined.ts'
import { defineCommand, type OptionName, stringOption } from '../../define-command.ts'
import { LEFT_OUT_OPTIONS } from '../../nodes/begin-operation.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { IN_PLACE_OVERRIDE_OPTIONS, INTENDED_CHANGE_OPTIONS } from '../../nodes/override-options.ts'
import { PREVIEW_OR_RUN_OPTIONS, previewOrRun } from '../../nodes/preview-or-run.ts'
import { budgetOptions, rolloutRequest } from '../../nodes/rollout-options.ts'
import { usageError } from '../../user-error.ts'

export const upgradeCommand = defineCommand({
  details: [
    'Upgrades Kubernetes in place: control nodes one at a time, then workers. Each node is drained, upgraded, verified and',
    'uncordoned. Version skew and removed APIs are checked first. Run it again with the same version to resume.',
    '',
    'Ctrl-C and --timeout stop watching, not the upgrade. Exit codes: 0 done, 9 failed or nodes left out, 10 cancelled, 11 refused.',
  ].join('\n'),
  examples: [
    ['kobe cluster upgrade prod-1 --to 1.34.2 --dry-run', 'run the checks and list the batches'],
    ['kobe cluster upgrade prod-1 --to 1.34.2 --max-unavailable 2', 'upgrade two workers at a time'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [
    { flags: '--to <version>', description: 'the full Kubernetes version, such as 1.34.2 (required)' },
    ...budgetOptions(),
    { flags: '--allow-api-downtime', description: 'accept that a control plane of one or two nodes is interrupted' },
    { flags: '--allow-removed-apis', description: 'skip the check for APIs that the new version no longer serves' },
    { flags: '--allow-new-target', description: 'allow a version other than that of an unfinished upgrade' },
    ...IN_PLACE_OVERRIDE_OPTIONS,
    ...INTENDED_CHANGE_OPTIONS,
    ...PREVIEW_OR_RUN_OPTIONS,
    ...LEFT_OUT_OPTIONS,
  ],
  async run(context, input) {
    const version = stringOption(input, 'to')
    if (!version) throw usageError('no target version is given', 'add --to <version>')
    const flag = (name: OptionName) => input.options[name] === true || undefined
    return await previewOrRun(
      context,
      input,
      omitUndefined({
        ...rolloutRequest(input),
        type: 'Upgrade',
        version,
        allowApiDowntime: flag('allowApiDowntime'),
        allowRemovedApis: flag('allowRemovedApis'),
        allowNewTarget: flag('allowNewTarget'),
      }),
    )
  },
})
