/** Drains nodes under a LeaderWorkerSet, whose controller recreates a whole group when one of its pods goes. */

import { expect, test } from 'vitest'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, type Stored } from '../../explore/clusters/api-server.ts'
import { inRetireWorld, type RetireWorld } from '../../support/harness/retire-world.ts'
import { runVirtually } from '../../support/harness/virtual-run.ts'

const LWS = 'leaderworkerset.sigs.k8s.io'
const GROUPS = ['llm-0', 'llm-1']

function statefulSet(name: string, replicas: number, labels: object, readyDelay: string): Stored {
  const own = { ...labels, [`${LWS}/name`]: 'llm' }
  const annotations = { [`${LWS}/size`]: '2', [POD_ANNOTATIONS.readyDelay]: readyDelay }
  const template = {
    metadata: { labels: { ...own, app: name }, annotations },
    spec: { containers: [{ name: 'main', image: 'app' }] },
  }
  return {
    metadata: { name, namespace: 'default', labels: own },
    spec: { replicas, podManagementPolicy: 'Parallel', selector: { matchLabels: { app: name } }, template },
  }
}

/** Starts two groups of a leader and one slow worker. Returns a function that says how few groups have been whole since. */
async function startGroups({ api, clock }: RetireWorld, nodes: Readonly<Record<string, string>>) {
  const firstNodes = new Map(Object.entries(nodes))
  const { admit } = api
  api.admit = (pod) => {
    admit(pod)
    const { name, labels } = pod.metadata
    if (labels[`${LWS}/name`] === undefined) return
    const isLeader = labels.app === 'llm'
    Object.assign(labels, { [`${LWS}/group-key`]: name.slice(0, 5), [`${LWS}/worker-index`]: isLeader ? '0' : '1' })
    if (firstNodes.has(name)) pod.spec.nodeName = firstNodes.get(name)
    firstNodes.delete(name)
  }
  const podsOf = (group: string): Stored[] =>
    api.all(PODS).filter(({ metadata }) => metadata.labels[`${LWS}/group-key`] === group)
  const recreate = (name: string): void => {
    if (api.all(STATEFUL_SETS).some(({ metadata }) => metadata.name === name))
      api.delete(STATEFUL_SETS, { name, namespace: 'default' })
    for (const { metadata } of podsOf(name)) api.delete(PODS, metadata)
    clock.setTimer(10_000, () => api.create(STATEFUL_SETS, statefulSet(name, 1, { [`${LWS}/group-key`]: name }, '60s')))
  }
  GROUPS.forEach(recreate)
  api.create(STATEFUL_SETS, statefulSet('llm', 2, {}, '1s'))
  await clock.advance(200_000)
  const countWhole = (): number => GROUPS.filter((group) => podsOf(group).filter(isReady).length === 2).length
  let fewest = countWhole()
  expect(fewest).toBe(2)
  api.listeners.push(({ type, object }) => {
    if (type === 'EVICTED') queueMicrotask(() => recreate(object.metadata.labels[`${LWS}/group-key`]))
    fewest = Math.min(fewest, countWhole())
  })
  return () => [fewest, countWhole()]
}

const LEADERS = { 'llm-0': 'worker-4', 'llm-1': 'worker-5' }

test.each([
  ['workers on two nodes', { ...LEADERS, 'llm-0-0': 'worker-1', 'llm-1-0': 'worker-2' }],
  ['workers on one node', { ...LEADERS, 'llm-0-0': 'worker-1', 'llm-1-0': 'worker-1' }],
  [
    "a leader beside the other group's worker",
    { ...LEADERS, 'llm-0': 'worker-1', 'llm-0-0': 'worker-3', 'llm-1-0': 'worker-1' },
  ],
])('a retirement keeps one of two groups whole, with %s', (_, nodes) =>
  inRetireWorld([], async (world) => {
    world.addNode('new-1')
    const wholeGroups = await startGroups(world, nodes)
    const { phase, message } = await world.retire({ options: { soak: '5s' } })
    expect([phase, wholeGroups()], message).toEqual(['Succeeded', [1, 2]])
  }),
)

test('a restart of two nodes at a time keeps one of two groups whole', () =>
  inRetireWorld([], async (world) => {
    const wholeGroups = await startGroups(world, { ...LEADERS, 'llm-0-0': 'worker-1', 'llm-1-0': 'worker-2' })
    const { phase } = await runVirtually(world, { options: { soak: '5s', maxUnavailable: 2 } })
    expect([phase, wholeGroups()]).toEqual(['Succeeded', [1, 2]])
  }))
