/** A cancelled operation waits for a node that never comes, and is cancelled again. The clock is virtual. */

import { expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { isReady } from '../../explore/clusters/api-server.ts'
import { CLUSTER, inWorld, MACHINES, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { restartOf, type Scenario } from '../../explore/clusters/scenario.ts'

const FIRST = { name: 'attempt-1', namespace: CLUSTER.namespace }

const inCluster = (operation: Scenario['operation'], act: (world: MessyWorld) => Promise<void>) =>
  inWorld(restartOf({ apps: [{ name: 'web', kind: 'Deployment', replicas: 5 }] }, { operation }), act)

const scriptCloud = ({ api }: MessyWorld, annotations: Record<string, string>) =>
  api.patch(CONFIG_MAPS, MACHINES, { metadata: { annotations } })

const cordoned = ({ api }: MessyWorld): string[] =>
  api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []))

function configure({ api }: MessyWorld, settings: object): void {
  const [workers] = api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups
  api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { nodeGroups: [{ ...workers, settings }] } })
}

/** Cancels after 4 and 8 minutes, and expects that only the second cancel ends the operation, and does so at once. */
async function cancelTwice({ api, clock, operate }: MessyWorld, spec: object = {}) {
  const start = clock.now()
  clock.setTimer(4 * MINUTE_MS, () => api.patch(NODE_OPERATIONS, FIRST, { spec: { cancel: true } }))
  clock.setTimer(8 * MINUTE_MS, () => api.patch(NODE_OPERATIONS, FIRST, { spec: { stopWaiting: true } }))
  const result = await operate(spec)
  expect(Math.floor((clock.now() - start) / MINUTE_MS), result.message).toBe(8)
  expect(result.message).toContain('a second cancel ended the wait')
  return result
}

test('a node that does not boot with a mistyped offering stays cordoned, and the corrected rollout takes it first', () =>
  inCluster('restart', async (world) => {
    scriptCloud(world, { [CLOUD_ANNOTATIONS.neverReturns]: 'medium' })
    configure(world, { offering: 'medium' })
    const { phase, message } = await cancelTwice(world, { restart: undefined })
    expect([phase, cordoned(world)]).toEqual(['Failed', ['worker-1']])
    expect(message).toMatch(/worker-1 is running, but its Node is not Ready, and the node stays cordoned/)
    const cordons: string[][] = []
    world.api.listeners.push(() => cordons.push(cordoned(world)))
    configure(world, { offering: 'large' })
    expect((await world.operate({ restart: undefined })).phase).toBe('Succeeded')
    expect(cordons.find((names) => names.join() !== 'worker-1')).toEqual([])
    expect(cordoned(world)).toEqual([])
  }))

test.for(['rotation', 'rotation-without-surge'] as const)(
  'a %s leaves a replacement that does not join to the next one',
  (operation) =>
    inCluster(operation, async (world) => {
      scriptCloud(world, { [CLOUD_ANNOTATIONS.neverReturns]: 'v2' })
      const { phase, message } = await cancelTwice(world)
      expect([phase, cordoned(world)]).toEqual(['Cancelled', []])
      expect(message).toMatch(/left for the next rotation: .*messy-workers-/)
      configure(world, { image: 'v3' })
      expect((await world.operate()).phase).toBe('Succeeded')
      expect(world.api.all(NODES).map(isReady)).toEqual(Array(5).fill(true))
    }),
)

test('a node that is not Ready after its upgrade stays cordoned', () =>
  inCluster('upgrade', async (world) => {
    const { api, clock } = world
    api.listeners.push(({ object: { kind, metadata, spec }, old }) => {
      if (kind !== 'Node' || !spec.unschedulable || old?.spec.unschedulable) return
      const annotations = { [NODE_ANNOTATIONS.neverReady]: 'true' }
      clock.setTimer(0, () => api.patch(NODES, { name: metadata.name }, { metadata: { annotations } }))
    })
    scriptCloud(world, { [CLOUD_ANNOTATIONS.neverReturns]: 'control-1' })
    const { phase, message } = await cancelTwice(world)
    expect([phase, cordoned(world)]).toEqual(['Failed', ['control-1']])
    expect(message).toContain('the node stays cordoned')
  }))

test('a machine that is still stopping is started again', () =>
  inCluster('restart', async (world) => {
    scriptCloud(world, { [CLOUD_ANNOTATIONS.stopTime]: '8m' })
    await cancelTwice(world)
    await world.clock.advance(MINUTE_MS)
    expect(world.api.all(NODES).map(isReady)).toEqual(Array(5).fill(true))
  }))
