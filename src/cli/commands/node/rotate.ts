import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Input } from '../../../client/api.ts'
import { type CommandInput, defineCommand, durationOption, durationText, stringOption } from '../../define-command.ts'
import { awaitPlan } from '../../nodes/await-plan.ts'
import { createAndFollow, followingOf, LEFT_OUT_OPTIONS } from '../../nodes/begin-operation.ts'
import { aboutCluster, CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { OVERRIDE_OPTIONS } from '../../nodes/override-options.ts'
import type { RolloutPlan } from '../../nodes/plan-table.ts'
import { announcePlan, askBeforeForcing, PREVIEW_OR_RUN_OPTIONS, printDryRun } from '../../nodes/preview-or-run.ts'
import { SCOPE_OPTIONS, scopeOf } from '../../nodes/rollout-options.ts'

type RotateBody = Input<'rotateCluster'>['body']

export const rotateCommand = defineCommand({
  details: [
    'Replaces every node whose image or settings are outdated with a new machine. A running rotation is superseded once',
    'its nodes in progress finish; to roll back, rotate to the former image. A hard failure freezes the rotation until',
    '`kobe node unfreeze`; in a script, add --exit-on-freeze. Output and exit codes are those of `kobe node rollout`.',
    'On a terminal, it asks before it replaces control nodes that --group or --node does not name.',
  ].join('\n'),
  examples: [
    ['kobe node rotate prod-1 --image v2 --dry-run', 'show the order and what would block'],
    ['kobe node rotate prod-1 --image v2', 'replace all nodes, and watch'],
    [
      'kobe node rotate prod-1 --image v2 --group workers --zone a --max-surge 2',
      'the workers of one zone, two at a time',
    ],
    ['kobe node rotate prod-1 --older-than 30d', 'replace machines older than 30 days'],
    ['kobe node rotate prod-1 --node worker-4', 'replace this worker if it is outdated or not Ready'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [
    { flags: '--image <image>', description: 'the target image (default: the one that is stored)' },
    {
      flags: '--group <group>',
      description: 'only this group or node type; may be repeated (default: all with a selected node)',
      repeatable: true,
      complete: 'group',
    },
    { flags: '--older-than <duration>', description: 'also replace up-to-date machines that are older than this' },
    {
      flags: '--max-surge <amount>',
      description:
        'new nodes per group that join before old ones are drained; 0 terminates first (default: as --max-unavailable)',
    },
    ...SCOPE_OPTIONS,
    { flags: '--cordon-all-old', description: 'cordon every outdated node from the start' },
    {
      flags: '--force-drain-after <duration>',
      description: 'delete the pods that a drain has not moved after this long, despite their disruption budgets',
    },
    ...OVERRIDE_OPTIONS,
    ...PREVIEW_OR_RUN_OPTIONS,
    ...LEFT_OUT_OPTIONS,
  ],
  async run(context, input) {
    const following = followingOf(input)
    const params = { name: input.args[0] ?? '' }
    const body = rotateBody(input)
    const plan = await aboutCluster(params.name, awaitPlan(context, context.call('planRotation', { params, body })))
    if (input.options.dryRun === true) return await printDryRun(context, plan)
    const forecast = announcePlan(context, plan, 'Rollout')
    const approved = await askBeforeForcing(context, input, plan, describeControlNodes(input, plan))
    return await createAndFollow(context, params.name, { ...following, forecast }, (idempotencyKey, options) =>
      context.call('rotateCluster', { params, body: { ...body, ...approved, idempotencyKey } }, options),
    )
  },
})

/** Says which control nodes the plan replaces, unless the user has chosen nodes or groups by name. */
function describeControlNodes(
  { options }: CommandInput,
  { cluster, groups, batches, refused }: RolloutPlan,
): string | undefined {
  const isControl = (name: string): boolean => groups.some((group) => group.name === name && group.type !== 'worker')
  const names = batches.flatMap(({ group, nodes }) => (isControl(group) ? nodes.map(({ name }) => name) : []))
  if (names.length === 0 || refused || options.group || options.node) return undefined
  return `This replaces ${plural(names.length, 'node')} of the control plane of ${cluster}: ${someOf(names)}. To replace fewer nodes, add --group.`
}

function rotateBody(input: CommandInput): RotateBody {
  const ageMs = durationOption(input, 'olderThan')
  return omitUndefined<RotateBody>({
    ...scopeOf(input),
    image: stringOption(input, 'image'),
    maxSurge: stringOption(input, 'maxSurge'),
    drainTimeout: durationText(input, 'forceDrainAfter'),
    createdBefore: ageMs === undefined ? undefined : new Date(Date.now() - ageMs).toISOString(),
    cordonAllOld: input.options.cordonAllOld === true || undefined,
  })
}
