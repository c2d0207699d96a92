/** A member's data on a claim: what survives its pod, and how the lease ends when something is lost. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { CLUSTER_LEASES } from '../../../../src/api/v1alpha1/resources.ts'
import { ownName } from '../../../support/harness/given-cluster.ts'
import {
  CONTROL_NODE,
  type ControlPlane,
  lightWith,
  NAMESPACE,
  ON_DEMAND,
  STEP_MS,
  TEST_MS,
  type VkobeLease,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { eventually } from '../../../support/run.ts'

const REMOVE_STORE = 'rm /var/lib/kobe/store.db*'

export function dataTests(world: () => VkobeWorld, controlPlane: ControlPlane): void {
  async function leaseWithClaim(pool: string): Promise<VkobeLease> {
    const name = ownName(pool)
    const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [CONTROL_NODE] }
    await world().apply({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: {
        storageClassName: name,
        capacity: { storage: '10Gi' },
        accessModes: ['ReadWriteOnce'],
        local: { path: '/var/tmp' },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
      },
    })
    onTestFinished(async () => {
      await world().removePool(pool)
      await world().host('delete', `persistentvolume/${name}`)
    }, TEST_MS)
    const cluster = { persistence: { storageClassName: name } }
    const vkobe = lightWith(controlPlane)
    await world().makePool(pool, { ...ON_DEMAND, vkobe, cluster, diagnostics: { enabled: true } })
    return await world().lease(pool)
  }

  const endsWith = ({ id }: VkobeLease, cause: string): Promise<void> =>
    world().until(`the lease has ended, because ${cause}`, async () => {
      const { status } = await world().client.get(CLUSTER_LEASES, { namespace: NAMESPACE, name: id })
      return status?.phase !== 'Bound' && JSON.stringify(status).includes(cause)
    })

  describe("a member's data", () => {
    test('survives its pod on a claim, and the lease ends with DataLost when the host deletes its guest namespace', async () => {
      const lease = await leaseWithClaim(`kept-${controlPlane}`)
      const pod = `pod/${lease.cluster_name}-server-0`
      await lease.kubectl(['run', 'work', '--image=registry.k8s.io/pause:3.10'])
      await lease.kubectl(['wait', 'pod/work', '--for=condition=Ready', '--timeout=5m'])
      const hostPods = () => world().host('get', 'pods', `-n=${lease.hostNamespace}`, '-o=jsonpath={..containerID}')
      await world().until("the gate's pod is gone", async () => !(await hostPods()).includes(' '))
      const before = await hostPods()
      await world().host('delete', pod)
      await eventually('the pod is back', STEP_MS, () => world().host('wait', pod, '--for=condition=Ready'))
      const listed = await eventually('the guest answers', STEP_MS, () => lease.kubectl(['get', 'pod/work']))
      expect(listed).toContain('Running')
      expect(await hostPods()).toBe(before)
      // The volume is a folder of the node, which a later member may get too.
      if (controlPlane === 'embedded') await world().host('exec', pod, '--', 'sh', '-c', REMOVE_STORE)
      await world().host('delete', 'namespace', lease.hostNamespace, '--wait=false')
      await endsWith(lease, `namespace ${lease.hostNamespace} was deleted`)
    })

    // For upstream's control plane, the test of a KobeStore shows this.
    if (controlPlane !== 'embedded') return

    test('that is lost ends the lease', async () => {
      await world().makePool('lost', { ...ON_DEMAND, vkobe: { controlPlane } })
      onTestFinished(() => world().removePool('lost'), TEST_MS)
      const lease = await world().lease('lost')
      // The process ends a moment after the command, which would otherwise be cut off with it.
      const restart = '(sleep 1; kill 1) >/dev/null 2>&1 &'
      await world().host('exec', `${lease.cluster_name}-server-0`, '--', 'sh', '-c', `${REMOVE_STORE}; ${restart}`)
      await endsWith(lease, 'came back as an empty cluster')
    })
  })
}
