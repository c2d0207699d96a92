import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type CommandContext, type CommandInput, defineCommand, stringOption } from '../../define-command.ts'
import { aboutCluster, CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { type FreezeView, freezeOrigin } from '../../nodes/cluster-table.ts'
import { UserError, usageError } from '../../user-error.ts'
import { RUN_TARGET_OPTIONS, requireName, targetsRun } from './kubeconfig-options.ts'

export const freezeCommand = defineCommand({
  details: [
    'Nodes in progress finish, or return to service unchanged. Nothing new starts until `kobe node unfreeze`.',
    'It applies to every operation on the cluster except a scale-up, and holds the later waves of its fleet.',
    'With --context, it holds the runs of `kobe node maintain` and `retire` instead, and needs no running Kobe.',
    'There, freezes with different reasons stand side by side, even those of one user.',
  ].join('\n'),
  examples: [
    ['kobe node freeze prod-1 --reason "latency is up"', 'pause, and tell others why'],
    ['kobe node freeze --context prod', 'pause the run of a pipeline or a colleague'],
  ],
  args: [{ ...CLUSTER_ARGUMENT, required: false }],
  options: [
    { flags: '--reason <text>', description: 'shown in the status (default: who requested it)' },
    ...RUN_TARGET_OPTIONS,
  ],
  async run(context, input) {
    // The import is lazy because the module pulls in a Kubernetes client, which most commands do not need.
    if (targetsRun(input) && input.options.file)
      return await (await import('./run/every-cluster.ts')).freezeFile(context, input)
    if (targetsRun(input)) return await (await import('./run/steer-run.ts')).freezeRun(context, input)
    const name = requireName(input)
    const body = omitUndefined<{ reason?: string }>({ reason: stringOption(input, 'reason') })
    const cluster = await aboutCluster(name, context.call('freezeCluster', { params: { name }, body }))
    const pausing = cluster.operation ? `; ${cluster.operation.name} pauses after the nodes in progress` : ''
    return await context.output.result(cluster, () =>
      context.output.line(`${name} is frozen (${cluster.frozen})${pausing}`),
    )
  },
})

const describe = (freeze: FreezeView): string => `${freeze.reason} (${freezeOrigin(freeze)})`

function requireUsableId(input: CommandInput): void {
  if (input.options.id === undefined) return
  if (input.options.all) throw usageError('--id cannot be combined with --all', 'remove one of them')
  if (!targetsRun(input)) throw usageError('--id names a freeze of runs', 'add --context, or remove --id')
}

const unfreezeRuns = async (context: CommandContext, input: CommandInput): Promise<undefined> =>
  input.options.file
    ? await (await import('./run/every-cluster.ts')).unfreezeFile(context, input)
    : await (await import('./run/steer-run.ts')).unfreezeRun(context, input)

export const unfreezeCommand = defineCommand({
  details: [
    'Lifts your own freeze and any that Kobe set after a failure. Other freezes are listed, and stay unless you add --all. A',
    'frozen operation continues once no freeze is left. To lift spec.policy.freeze, you must remove that field from the',
    'ManagedCluster.',
    '',
    'With --context, it lifts the freeze of the runs if that is yours and the only one. If there are several, it lists',
    'them, and lifts only the one that --id names. With --file, it lifts only what `kobe node freeze --file` has set.',
  ].join('\n'),
  examples: [
    ['kobe node unfreeze prod-1', 'resume'],
    ['kobe node unfreeze --context prod', 'let runs go on'],
  ],
  args: [{ ...CLUSTER_ARGUMENT, required: false }],
  options: [
    { flags: '--all', description: 'also lift the freezes of other people and programs' },
    { flags: '--id <id>', description: 'with --context or --kubeconfig: lift only the freeze with this ID' },
    ...RUN_TARGET_OPTIONS,
  ],
  async run(context, input) {
    requireUsableId(input)
    if (targetsRun(input)) return await unfreezeRuns(context, input)
    const name = requireName(input)
    const all = input.options.all === true
    const query = all ? ({ all: 'true' } as const) : {}
    const cluster = await aboutCluster(name, context.call('unfreezeCluster', { params: { name }, query }))
    const lifted = (cluster.lifted ?? []).map((freeze) => `lifted: ${describe(freeze)}`)
    if (cluster.frozen !== undefined) {
      const holding = cluster.freezes?.map((freeze) => `holds: ${describe(freeze)}`) ?? [cluster.frozen]
      const fix = all
        ? 'it was frozen again, or a finalizer keeps a freeze ConfigMap'
        : `ask whoever froze it, or lift every freeze with \`kobe node unfreeze ${name} --all\``
      throw new UserError(`${name} is still frozen`, { why: [...lifted, ...holding].join('; '), fix })
    }
    const continues = cluster.operation ? `; ${cluster.operation.name} continues` : ''
    return await context.output.result(cluster, () => {
      for (const line of [...lifted, `${name} is not frozen${continues}`]) context.output.line(line)
    })
  },
})
