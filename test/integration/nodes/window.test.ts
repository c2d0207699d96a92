/** When the next worker begins beside a slow one, and when it waits for the whole batch. The table of safeguards has the hazards. */

import { expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { requesting } from '../../explore/clusters/full-nodes.ts'
import { CLUSTER, inWorld, type MessyWorld } from '../../explore/clusters/run-scenario.ts'
import { type Ingredient, restartOf } from '../../explore/clusters/scenario.ts'

const SLOW = 'worker-2'
const web = { name: 'web', kind: 'Deployment', replicas: 6 } as const

const fleet = (more: Omit<Ingredient, 'name'> = {}) =>
  restartOf({ apps: [web], slowWorker: 2, soakTime: '5s', ...more }, { workers: 6, maxUnavailable: 2 })

/** Returns the names of the nodes in the order in which they are uncordoned. */
function watchReturns({ api }: MessyWorld): string[] {
  const returned: string[] = []
  api.listeners.push(({ object, old }) => {
    if (object.kind === 'Node' && old?.spec.unschedulable && !object.spec.unschedulable)
      returned.push(object.metadata.name)
  })
  return returned
}

test.for([
  ['by default, the slow node returns last', {}, true],
  ['with a bake time, the others wait for it', { pace: { bakeTime: '1s' } }, false],
  [
    'with a recovery check, the others wait for it',
    { healthChecks: [{ name: 'up', type: 'nodesReady', role: 'Recovery' }] },
    false,
  ],
] as const)('%s', async ([, spec, slides]) => {
  await inWorld(fleet(), async (world) => {
    const returned = watchReturns(world)
    world.api.patch(MANAGED_CLUSTERS, CLUSTER, { spec })
    expect(await world.operate()).toMatchObject({ phase: 'Succeeded', undone: [] })
    expect([returned.at(-1) === SLOW, world.verdicts]).toEqual([slides, []])
  })
})

test('the hook of each node runs once, and the next node does not wait for the slow one', async () => {
  await inWorld(fleet({ hook: 'passes' }), async (world) => {
    const returned = watchReturns(world)
    await world.operate()
    const hooks = world.api.all(JOBS).filter(({ metadata }) => metadata.name.includes('hook'))
    expect([hooks.length, returned.at(-1), world.verdicts]).toEqual([6, SLOW, []])
  })
})

test('no node begins after a hook has failed beside the slow one', async () => {
  await inWorld(fleet({ hook: 'passes' }), async (world) => {
    const { api } = world
    const returned = watchReturns(world)
    const { admit } = api
    api.admit = (pod) => {
      admit(pod)
      if (returned.length > 1 && pod.metadata.name.includes('hook'))
        pod.metadata.annotations = { ...pod.metadata.annotations, 'sim.kobe.kunobi.ninja/exit-code': '1' }
    }
    expect(await world.operate()).toMatchObject({ phase: 'Failed', message: expect.stringContaining('hook check') })
    expect(returned).toHaveLength(3)
  })
})

test('nodes that turn out to have no room together go on with fewer', async () => {
  const large = { ...web, replicas: 4, pod: requesting('3'), budget: { name: 'web', spec: { maxUnavailable: 1 } } }
  const scenario = restartOf(
    { apps: [{ ...large, script: { 'ready-delay': '20s' } }], soakTime: '5s' },
    { workers: 6, maxUnavailable: 2 },
  )
  await inWorld(scenario, async ({ api, operate }) => {
    const messages = new Set<string>()
    const isFree = ({ metadata, spec }: Stored): boolean =>
      !spec.unschedulable && !api.all(PODS).some((pod) => pod.spec.nodeName === metadata.name)
    let hasClosed = false
    api.listeners.push(({ object }) => {
      for (const { message } of object.kind === 'NodeOperation' ? (object.status?.nodes ?? []) : [])
        messages.add(message)
      if (hasClosed || api.all(NODES).filter(({ spec }) => spec.unschedulable).length < 2) return
      hasClosed = true
      // Somebody takes the free nodes away, right after two nodes have been cordoned.
      for (const { metadata } of api.all(NODES).filter(isFree))
        queueMicrotask(() =>
          api.create(PODS, {
            metadata: {
              name: metadata.name,
              namespace: 'default',
              ownerReferences: [
                { apiVersion: 'v1', kind: 'Node', name: metadata.name, uid: metadata.uid, controller: true },
              ],
              annotations: { 'kubernetes.io/config.mirror': 'x' },
            },
            spec: { ...requesting('3'), nodeName: metadata.name },
          }),
        )
    })
    expect(await operate()).toMatchObject({ phase: 'Succeeded', undone: [] })
    expect([...messages]).toContainEqual(expect.stringContaining('no room together'))
  })
})

test('the estimate counts how many nodes go at a time, and a freeze keeps what is left', async () => {
  await inWorld(
    restartOf({ apps: [web], soakTime: '0s' }, { workers: 13, maxUnavailable: 4 }),
    async ({ api, clock, operate }) => {
      let estimate: { eta: number; at: number } | undefined
      let secondsLeft: number | undefined
      const freeze = (value: object | null) =>
        api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { policy: { freeze: value } } })
      api.listeners.push(({ object: { kind, status } }) => {
        if (kind !== 'NodeOperation') return
        if (status?.eta && estimate === undefined) {
          estimate = { eta: Date.parse(status.eta), at: clock.now() }
          clock.setTimer(5_000, () => freeze({ reason: 'sale' }))
          clock.setTimer(3_600_000, () => freeze(null))
        }
        secondsLeft ??= status?.secondsLeft
      })
      const began = clock.now()
      await operate()
      const turnMs = estimate!.at - began
      // Twelve nodes are left after the first, and eight at the freeze.
      expect(Math.round((estimate!.eta - estimate!.at) / turnMs)).toBe(3)
      expect(Math.round((secondsLeft! * 1000) / turnMs)).toBe(2)
    },
  )
})

test('the status says why a free place stays empty', async () => {
  await inWorld(fleet(), async (world) => {
    const { api, clock } = world
    const causes = new Set<string>()
    const freeze = (value: object | null) =>
      api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { policy: { freeze: value } } })
    api.listeners.push(({ object, old }) => {
      if (object.kind === 'NodeOperation') causes.add(object.status?.hold?.cause)
      if (
        object.metadata.name !== SLOW ||
        object.kind !== 'Node' ||
        !object.spec.unschedulable ||
        old.spec.unschedulable
      )
        return
      queueMicrotask(() => freeze({ reason: 'sale' }))
      clock.setTimer(300_000, () => freeze(null))
    })
    await world.operate()
    expect([...causes]).toContain(`no further node begins beside ${SLOW}, because the cluster is frozen`)
  })
})

test('a frozen rotation names the extra machines that it keeps', async () => {
  const scenario = restartOf({ apps: [web], soakTime: '5s' }, { operation: 'rotation', maxUnavailable: 2 })
  await inWorld(scenario, async ({ api, operate }) => {
    api.listeners.push(({ object: { kind, status } }) => {
      const isDue = kind === 'ManagedCluster' && status?.operation?.batch?.nodes.length === 2
      if (isDue && !api.get(MANAGED_CLUSTERS, CLUSTER).spec.policy.freeze)
        queueMicrotask(() => api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { policy: { freeze: { reason: 'sale' } } } }))
    })
    const messages = new Set<string>()
    api.listeners.push(({ object: { kind, status } }) => kind === 'NodeOperation' && messages.add(status?.message))
    await operate()
    expect([...messages]).toContainEqual(expect.stringMatching(/^frozen: sale; 2 extra machines are kept for worker-/))
  })
})
