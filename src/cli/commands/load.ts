import { plural } from '../../base/plural.ts'
import { openImageArchive } from '../../client/image-archive.ts'
import { accessOf } from '../../client/keep-alive.ts'
import { type GuestNode, k3sNodesOf, loadImages } from '../../client/load-images.ts'
import { targetOf } from '../../client/probe-cluster.ts'
import { type CommandContext, defineCommand } from '../define-command.ts'
import { boundLease, findLease } from '../find-lease.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'

export const loadCommand = defineCommand({
  details: [
    'Streams an archive from `docker save`, or in the OCI layout, to every node of the cluster. It may be compressed with gzip.',
    'This works for leases of your own, of the backend k3s, version 1.30 or later.',
    '',
    'A pod uses a loaded image unless its imagePullPolicy is Always, which is the default for the tag `latest`.',
  ].join('\n'),
  examples: [
    ['kobe load dev app.tar', 'into the lease named dev'],
    ['kobe load dev -', 'from stdin, as in `docker save app:dev | kobe load dev -`'],
  ],
  args: [
    { name: 'lease', description: 'lease id, alias or pool', required: true, complete: 'lease' },
    { name: 'archive', description: 'image archive; `-`: stdin', required: true, complete: 'file' },
  ],
  async run(context, { args: [target, path = '-'] }) {
    const { output, signal } = context
    if (path === '-' && process.stdin.isTTY) {
      throw usageError('stdin is a terminal', 'pipe an archive into the command, or name a file')
    }
    const id = await findLease(context, target)
    const { cluster, nodes } = await nodesOf(context, id)
    const archive = await openImageArchive(path, context.cwd, signal)
    output.progress(`${id}: loading on ${plural(nodes.length, 'node')}`)
    const images = await loadImages({ api: await context.api(), cluster, nodes, archive, signal }).finally(
      archive.close,
    )
    output.progressDone()
    await output.result({ leaseId: id, nodes: nodes.map(({ metadata }) => metadata.name), images }, () => {
      for (const image of images) output.line(`${image} loaded on ${plural(nodes.length, 'node')}`)
    })
    if (images.length === 0) output.note('No image changed: the nodes had them all.')
  },
})

async function nodesOf(context: CommandContext, id: string) {
  const { kubeconfig, member } = await boundLease(context, id, 'load into')
  const cluster = targetOf(accessOf({ kubeconfig }))
  const nodes = await k3sNodesOf(cluster, member, context.signal)
  if (nodes.length === 0) {
    throw new UserError(`${id} has no k3s nodes to load images on`, {
      why: 'only members of the backend k3s have nodes that Kobe can put an image on',
      fix: 'push the image to a registry that the cluster pulls from, or lease from a k3s pool',
      exitCode: EXIT.refused,
    })
  }
  for (const node of nodes) requireUsable(node)
  return { cluster, nodes }
}

function requireUsable({ metadata: { name }, status }: GuestNode): void {
  const version = status?.nodeInfo?.kubeletVersion ?? ''
  // Older API servers cannot pass on the end of a command's input over a WebSocket.
  if (/^v1\.[12]\d\./.test(version)) {
    const fix = 'lease from a pool of version 1.30 or later'
    throw new UserError(`node ${name} runs ${version}, which is too old to load images`, {
      fix,
      exitCode: EXIT.refused,
    })
  }
  if (status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True')) return
  const fix = 'run the command again when `kubectl get nodes` shows it Ready'
  throw new UserError(`node ${name} is not Ready, so nothing was loaded`, { fix, exitCode: EXIT.unavailable })
}
