/** Three control nodes with real stacked etcd, from kubeadm's own static pods. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { PODS, type Pod } from '../../../src/api/builtin/pod.ts'
import { createInformer, type Informer } from '../../../src/kube/cache/informer.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import type { ClusterApi, ClusterTarget } from '../../../src/providers/provider.ts'
import { createRebootProvider } from '../../../src/providers/reboot/reboot-provider.ts'
import { providerContract } from '../../contract/provider-contract.ts'
import { createMaintainer } from '../../support/harness/maintain-world.ts'
import { repeat, SAFE_REBOOT } from '../../support/harness/real-nodes/machines.ts'
import { startStackedControlPlane } from '../../support/harness/real-nodes/stacked-control-plane.ts'
import {
  DRIVER,
  driverEnv,
  PATIENCE_MS,
  PROVIDERS,
  type RealNodes,
  startRealNodes,
} from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const CONTROL = ['node1', 'node2', 'node3']
const WORKER = 'node4'
const POLL = { timeout: 180_000, interval: 1_000 }

describe.runIf(needs('kubectl', 'cluster'))(`real control nodes`, { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  const open = () => createRebootProvider({ clock: systemClock })
  let world: RealNodes
  let pods: Informer<Pod>
  let controlPlane: Awaited<ReturnType<typeof startStackedControlPlane>>

  const target = (name: string, api: Partial<ClusterApi> = {}): ClusterTarget => ({
    namespace: 'n',
    name,
    uid: name,
    config: { type: 'reboot', reboot: SAFE_REBOOT },
    api: { client: world.client, nodes: world.nodes, pods, ...api },
  })
  const sickMembers = async () => (await open().etcdHealth(target('all'))).members.filter(({ healthy }) => !healthy)

  beforeAll(async () => {
    world = await startRealNodes(cleanup, [...CONTROL, WORKER])
    controlPlane = await startStackedControlPlane(world, CONTROL)
    pods = createInformer(world.client, PODS)
    await pods.start(world.signal)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())
  beforeEach(async () => {
    await expect.poll(sickMembers, POLL).toEqual([])
  }, PATIENCE_MS)
  afterEach(() => world.unregister())

  test('kobe node maintain restarts them one at a time, and etcd keeps its quorum', async () => {
    await using user = createMaintainer(`${ROOT}/bin/kobe.js`, readFileSync(world.cluster.kubeconfigPath, 'utf8'))
    for (const node of CONTROL) user.script(node, `'${DRIVER}' stop ${node} && '${DRIVER}' start ${node}`)
    const boots = world.countBoots()
    let writes = ''
    const stopWriting = repeat(500, async () => {
      writes += (await controlPlane.hasQuorum()) ? '.' : 'x'
    })
    const run = user.maintain('--group control --reboots --max-unavailable 3', driverEnv(world))
    const { code, output } = await run.ended.finally(stopWriting)
    say(output)
    expect([code, boots(), world.cordoned()]).toEqual([0, [1, 1, 1, 0], []])
    expect(writes).not.toContain('xx')
  })

  test.each(PROVIDERS)(
    '%s: nothing goes down while a member is missing; then all restart and etcd keeps its quorum',
    async (provider) => {
      await world.register(provider)
      const boots = world.countBoots()
      const etcd = controlPlane.manifest('node3', 'etcd')
      const manifest = readFileSync(etcd)
      rmSync(etcd)
      await expect.poll(sickMembers, POLL).toMatchObject([{ name: 'node3' }])
      const rollout = world.cli('node rollout lab --restart --node node1 --node node2 --node node3')
      await expect
        .poll(async () => (await world.kobe.cli('node', 'status', 'lab', '-o', 'wide')).stdout, POLL)
        .toContain('1 of the 2 other etcd members')
      expect(boots()).toEqual([0, 0, 0, 0])
      writeFileSync(etcd, manifest)

      let writes = ''
      const stopWriting = repeat(500, async () => {
        writes += (await controlPlane.hasQuorum()) ? '.' : 'x'
      })
      const { code } = await rollout.finally(stopWriting)
      say(`writes to etcd (x: failed): ${writes}`)
      expect(code).toBe(0)
      expect(boots()).toEqual([1, 1, 1, 0])
      // A write may be lost to the election after the leader went down.
      expect(writes).not.toContain('xx')
      expect(world.cordoned()).toEqual([])
    },
  )

  // Each "cluster" of the suite is a view of the real one that shows only the nodes added to it.
  providerContract('reboot, with real kubelets', async () => {
    const added = new Map<string, { node: string; earlierBoots: number }>()
    let isThrottled = false
    const create: ClusterApi['client']['create'] = (...args) =>
      isThrottled ? Promise.reject(new KubeError('TooManyRequests', 'slow down')) : world.client.create(...args)
    return {
      open,
      cluster: async (name) =>
        target(name, {
          client: { ...world.client, create },
          nodes: { list: () => world.nodes.list().filter(({ metadata }) => metadata.name === added.get(name)?.node) },
        }),
      async addMachine({ name }, { type }) {
        const node = type === 'control' ? 'node1' : WORKER
        added.set(name, { node, earlierBoots: world.machines.boots(node).length - 1 })
        return node
      },
      boots: async ({ name }, node) => world.machines.boots(node).slice(added.get(name)!.earlierBoots),
      async inhibit(_cluster, node, message) {
        const file = world.machines.runFile(node, 'inhibit-restart')
        if (message === undefined) rmSync(file)
        else writeFileSync(file, message)
      },
      full: () => Promise.reject(new Error('a restart in place needs no room')),
      async throttle(_cluster, value) {
        isThrottled = value
      },
      close: async () => added.clear(),
    }
  }, ['reboot'])
})
