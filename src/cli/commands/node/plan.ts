import { defineCommand } from '../../define-command.ts'
import { awaitPlan } from '../../nodes/await-plan.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { printPlan } from '../../nodes/plan-table.ts'
import { ROLLOUT_OPTIONS, rolloutRequest } from '../../nodes/rollout-options.ts'

export const planRolloutCommand = defineCommand({
  details: [
    'Lists the nodes of each batch, why each would be rolled, what would block its drain (evictions are tried as dry runs) and',
    'an estimate. Settings given as options are previewed, not stored. It changes nothing. If the rollout would be refused,',
    'it still exits with 0, whereas `kobe node rollout --dry-run` prints the same and exits with 11.',
  ].join('\n'),
  examples: [
    ['kobe node plan prod-1', 'preview the stored settings'],
    ['kobe node plan prod-1 --group workers --offering large', 'preview a new machine size'],
    ['kobe node plan prod-1 -o json', 'print the plan as JSON'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: ROLLOUT_OPTIONS,
  async run(context, input) {
    const { output } = context
    const params = { name: input.args[0] ?? '' }
    const body = rolloutRequest(input)
    const plan = await awaitPlan(context, context.call('planRolloutOfSettings', { params, body }))
    await output.result(plan, () => printPlan(context, plan))
  },
})
