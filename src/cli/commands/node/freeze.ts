import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { aboutCluster } from '../../nodes/about-cluster.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { type ClusterView, type FreezeView, freezeOrigin } from '../../nodes/cluster-table.ts'
import { EXIT, UserError } from '../../user-error.ts'

export const freezeCommand = defineCommand({
  details: [
    'Nodes in progress finish; nothing new starts until `kobe node unfreeze`. It applies to every operation on the',
    'cluster, and holds the later waves of its fleet.',
  ].join('\n'),
  examples: [['kobe node freeze prod-1 --reason "latency is up"', 'pause, and tell others why']],
  args: [CLUSTER_ARGUMENT],
  options: [{ flags: '--reason <text>', description: 'shown in the status (default: who requested it)' }],
  async run(context, input) {
    const [name = ''] = input.args
    const api = await context.api()
    const body = omitUndefined<{ reason?: string }>({ reason: stringOption(input, 'reason') })
    const cluster = await aboutCluster(
      name,
      api.call('freezeCluster', { params: { name }, body }, { signal: context.signal }),
    )
    const pausing = cluster.operation ? `; ${cluster.operation.name} pauses after the nodes in progress` : ''
    return await report(context, cluster, `${name} is frozen (${cluster.frozen})${pausing}`)
  },
})

const describe = (freeze: FreezeView): string => `${freeze.reason} (${freezeOrigin(freeze)})`

export const unfreezeCommand = defineCommand({
  details: [
    'Lifts your own freeze and the one that Kobe set after a failure, and lists those of others, which stay unless you',
    'add --all. A frozen operation continues where it stopped once none is left. spec.policy.freeze must be removed',
    'from the ManagedCluster instead.',
  ].join('\n'),
  examples: [['kobe node unfreeze prod-1', 'resume']],
  args: [CLUSTER_ARGUMENT],
  options: [{ flags: '--all', description: 'also lift the freezes of other people and programs' }],
  async run(context, input) {
    const [name = ''] = input.args
    const all = input.options['all'] === true
    const api = await context.api()
    const cluster = await aboutCluster(
      name,
      api.call(
        'unfreezeCluster',
        { params: { name }, ...(all && { query: { all: 'true' } }) },
        { signal: context.signal },
      ),
    )
    const lifted = (cluster.lifted ?? []).map((freeze) => `lifted: ${describe(freeze)}`)
    if (cluster.frozen !== undefined) {
      const holding = cluster.freezes?.map((freeze) => `holds: ${describe(freeze)}`) ?? [cluster.frozen]
      const fix = all
        ? 'it was frozen again, or a finalizer keeps a freeze ConfigMap'
        : `ask whoever froze it, or lift every freeze with \`kobe node unfreeze ${name} --all\``
      throw new UserError(`${name} is still frozen`, { why: [...lifted, ...holding].join('; '), fix })
    }
    const continues = cluster.operation ? `; ${cluster.operation.name} continues` : ''
    return await report(context, cluster, ...lifted, `${name} is not frozen${continues}`)
  },
})

async function report({ output, format }: CommandContext, cluster: ClusterView, ...lines: string[]): Promise<number> {
  if (format === 'json' || format === 'yaml') await output.data(cluster, format)
  else for (const line of lines) output.line(line)
  return EXIT.ok
}
