/** What a drain and a power cut of the host do to a guest's workloads. The syncer acts the same under both control planes. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../../src/api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../../../src/api/builtin/storage.ts'
import type { KubeObject } from '../../../../src/api/resource.ts'
import { NAMESPACE_LABEL } from '../../../../src/core/sync/names.ts'
import { workerNodes } from '../../../support/harness/given-cluster.ts'
import { requireRestartGuard, SAFE_REBOOT, superviseMachines } from '../../../support/harness/real-nodes/machines.ts'
import { type GuestNamespace, POLL } from '../../../support/harness/vkobe/guest-namespace.ts'
import { installShop, removeShop, servingNodes, webPods } from '../../../support/harness/vkobe/shop.ts'
import { STEP_MS, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { NODE, ok, ROOT } from '../../../support/run.ts'

const WORKERS = workerNodes().slice(1)

export function hostNodeTests(world: () => VkobeWorld, ownsNodes: boolean): void {
  describe.runIf(ownsNodes)("the host's nodes", { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    beforeAll(async () => {
      space = await installShop(world(), 'upstream')
    }, TEST_MS)
    afterAll(() => space && removeShop(world(), space), TEST_MS)

    it('kobe node rollout drains a node with guest pods, and the Deployment runs elsewhere', async () => {
      const { cluster, client, kobe } = world()
      await expect.poll(async () => (await space.hostCopy(DISRUPTION_BUDGETS, 'web'))?.spec.minAvailable, POLL).toBe(1)
      const node = (await servingNodes(space))[0] as string
      const other = WORKERS.find((name) => name !== node)
      await requireRestartGuard(client)
      const machines = superviseMachines(cluster, [node])
      onTestFinished(() => machines.stop())
      const cli = (...args: string[]) =>
        ok(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { env: kobe.env, timeoutMs: STEP_MS })
      const reboot = [
        '--provider=reboot',
        `--reboot-command=${SAFE_REBOOT.command}`,
        `--reboot-image=${SAFE_REBOOT.image}`,
      ]
      await cli('cluster', 'create', 'host', `--kubeconfig=${await kubeconfigForPods(world())}`, ...reboot)
      onTestFinished(async () => {
        await world().host('delete', 'managedcluster/host')
      }, STEP_MS)
      const fast = { spec: { drain: { retryInterval: '1s' }, pace: { canary: 'Off' } } }
      await world().host('patch', 'managedcluster/host', '--type=merge', `-p=${JSON.stringify(fast)}`)
      await world().host('wait', 'managedcluster/host', '--for=jsonpath={.status.state}=Running', '--timeout=5m')
      const [boots, before] = [machines.boots(node).length, await webPods(space)]
      await cli('node', 'rollout', 'host', '--restart', `--node=${node}`)
      expect(machines.boots(node)).toHaveLength(boots + 1)
      await expect.poll(() => servingNodes(space), POLL).toEqual([other, other])
      await space.untilEvent(before.find(({ spec }) => spec.nodeName === node)!.metadata.name, /EvictedByHost/)
    })

    it('the Deployment leaves a node that is switched off', async () => {
      const { cluster, client } = world()
      const node = (await servingNodes(space))[0] as string
      const other = WORKERS.find((name) => name !== node)
      await cluster.stopNode(node)
      try {
        await expect.poll(() => servingNodes(space), POLL).toEqual([other, other])
        expect(await space.kubectl(['get', `node/${node}`])).toContain('NotReady')
      } finally {
        await cluster.startNode(node)
      }
      // Only the node's kubelet can confirm that the old pods have ended.
      await expect.poll(() => webPods(space), POLL).toHaveLength(2)
      await space.kubectl(['delete', 'namespace', space.name])
      const hostCopies = { namespace: space.lease.hostNamespace, labelSelector: `${NAMESPACE_LABEL}=${space.name}` }
      for (const type of [PODS, VOLUME_CLAIMS, DISRUPTION_BUDGETS]) {
        await expect.poll(async () => (await client.list<KubeObject>(type, hostCopies)).items, POLL).toEqual([])
      }
    })
  })
}

/** The cluster's own kubeconfig names the loopback interface, which is another one in the operator's pod. */
async function kubeconfigForPods({ cluster, kobe }: VkobeWorld): Promise<string> {
  const ip = await cluster.kubectl(['get', 'service/kubernetes', '-n=default', '-o=jsonpath={.spec.clusterIP}'])
  const path = join(kobe.dir, 'host.yaml')
  writeFileSync(path, readFileSync(cluster.kubeconfigPath, 'utf8').replace(/server: .*/, `server: https://${ip}`))
  return path
}
