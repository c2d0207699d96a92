/** Waits for a pool to come to rest. The counts in its status lag, and look the same before an upgrade and between two of its steps. */
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { eventually } from '../run.ts'

interface Counts {
  readonly ready: number
  /** By default, any number. */
  readonly leased?: number
}

/** Resolves when every member is leased, or Ready with the current template, and the pool's status says so. */
export async function poolSettled(
  { hostKubeconfig }: { readonly hostKubeconfig: string },
  name: string,
  wanted: Counts,
): Promise<void> {
  const namespace = 'kobe-system'
  await using cleanup = new AsyncDisposableStack()
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath: hostKubeconfig }), (it) => it.close())
  await eventually(`pool ${name} is at rest with ${JSON.stringify(wanted)}`, 90_000, async () => {
    const { metadata, status } = await client.get(CLUSTER_POOLS, { namespace, name })
    const { items } = await client.list(CLUSTER_INSTANCES, { namespace })
    const members = items.filter(({ spec }) => spec.poolRef?.name === name).map((member) => member.status)
    const leased = members.filter((member) => member?.phase === 'Leased').length
    const ready = members.filter((it) => it?.phase === 'Ready' && it.specHash === status?.currentSpecHash).length
    const isWanted = ready === wanted.ready && leased === (wanted.leased ?? leased) && members.length === ready + leased
    const isShown = status?.ready === ready && status.leased === leased && status.creating + status.recycling === 0
    return isWanted && isShown && status.observedGeneration === metadata.generation && status.phase === 'Healthy'
  })
}
