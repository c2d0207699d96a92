/** Loads image archives into a leased cluster, for `kobe load` and `kobe with-lease --load`. */
import { MACHINE_LABEL } from '../../api/node-api.ts'
import { plural } from '../../base/plural.ts'
import type { KobeApi } from '../../client/api.ts'
import { accessOf } from '../../client/keep-alive.ts'
import { type Load, loadableNodesOf, loadImages } from '../../client/load-images.ts'
import type { GuestNode } from '../../client/loader-pod.ts'
import { targetOf } from '../../client/probe-cluster.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'

interface Loader {
  readonly nodes: readonly string[]
  /** Loads the archives onto the nodes, and returns the names of the images that are new or changed. */
  load(archives: readonly Load['archive'][]): Promise<string[]>
}

/**
 * Returns a loader for the nodes of a leased cluster.
 * @throws UserError if the cluster has no nodes that can load images, or if one of them is too old or not Ready.
 */
export async function openLoader(
  { output, signal }: CommandContext,
  api: KobeApi,
  { id, kubeconfig, member }: Readonly<Record<'id' | 'kubeconfig' | 'member', string>>,
): Promise<Loader> {
  const cluster = targetOf(accessOf({ kubeconfig }))
  const nodes = await loadableNodesOf(cluster, member, signal)
  if (nodes.length === 0) {
    throw new UserError(`${id} has no nodes to load images on`, {
      why: 'only members of the backend k3s, and those of --containers, have nodes that Kobe can put an image on',
      fix: 'push the image to a registry that the cluster pulls from, or lease from such a pool',
      exitCode: EXIT.refused,
    })
  }
  for (const node of nodes) requireUsable(node)
  return {
    nodes: nodes.map(({ metadata }) => metadata.name),
    async load(archives) {
      const images: string[] = []
      output.progress(`${id}: loading on ${plural(nodes.length, 'node')}`)
      for (const archive of archives) {
        const loaded = await loadImages({ api, cluster, nodes, archive, signal }).catch((error: unknown) => {
          if (archives.length > 1 && archive.name !== undefined) output.note(describeStop(archive.name, images))
          throw error
        })
        images.push(...loaded)
      }
      output.progressDone()
      return [...new Set(images)]
    },
  }
}

const describeStop = (archive: string, loaded: readonly string[]): string =>
  `${archive} has failed, and no later archive was loaded${loaded.length > 0 ? `; loaded before it: ${loaded.join(', ')}` : ''}`

function requireUsable({ metadata: { name, labels }, status }: GuestNode): void {
  const version = status?.nodeInfo?.kubeletVersion ?? ''
  // Versions before 1.30 are refused, because their API server cannot signal the end of stdin to an exec over
  // WebSocket. Kobe's own container nodes, which have `MACHINE_LABEL`, are exempt.
  if (!labels?.[MACHINE_LABEL] && /^v1\.[12]\d\./.test(version)) {
    const fix = 'lease from a pool of version 1.30 or later'
    throw new UserError(`node ${name} runs ${version}, which is too old to load images`, {
      fix,
      exitCode: EXIT.refused,
    })
  }
  if (status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True')) return
  const start =
    labels?.[MACHINE_LABEL] && name.startsWith('worker-') ? `if it is off, run \`kobe node power start ${name}\`; ` : ''
  const fix = `${start}run the command again when \`kubectl get nodes\` shows it Ready`
  throw new UserError(`node ${name} is not Ready, so nothing was loaded`, { fix, exitCode: EXIT.unavailable })
}
