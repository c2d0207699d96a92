import { setTimeout as pause } from 'node:timers/promises'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { aboutCluster, CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'

const PATIENCE_MS = 10_000
const POLL_MS = 500

/**
 * Waits up to `PATIENCE_MS` for a cluster's registration to be deleted. Returns undefined once it is gone, and
 * otherwise a message that says what the deletion waits for.
 */
async function awaitDeletion({ call, signal }: CommandContext, name: string): Promise<string | undefined> {
  for (const until = Date.now() + PATIENCE_MS; ; await pause(POLL_MS, undefined, { signal })) {
    const { clusters } = await call('listClusters', {})
    const cluster = clusters.find((one) => one.name === name)
    if (cluster === undefined) return undefined
    if (Date.now() >= until)
      return cluster.conditions?.find(({ type }) => type === 'Ready')?.message ?? 'it is being deleted'
  }
}

export const deleteClusterCommand = defineCommand({
  details: [
    'Deletes the registration, with its settings and the credentials uploaded with it. Kobe first takes its cordons',
    'and labels off the nodes and removes the DaemonSet that watches a marker file. The cluster keeps running;',
    '`kobe cluster destroy` terminates its machines. Refused while an operation holds the cluster.',
  ].join('\n'),
  examples: [['kobe cluster delete prod-1', 'stop managing it']],
  args: [CLUSTER_ARGUMENT],
  async run(context, { args: [name = ''] }) {
    const { output } = context
    const cluster = await aboutCluster(name, context.call('deleteCluster', { params: { name } }))
    const waitsFor = await awaitDeletion(context, name)
    await output.result(cluster, () => {
      if (waitsFor === undefined) output.line(`${name} is unregistered; its machines were not touched`)
      else output.line(`${name} is not unregistered yet (${waitsFor}); \`kobe cluster show ${name}\` tells when it is`)
    })
  },
})
