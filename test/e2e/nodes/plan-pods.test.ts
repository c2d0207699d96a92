/** Plans of replicas that do not lead: with fewer permissions, and on another node than the leader. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { ResourceType } from '../../../src/api/resource.ts'
import { OPERATOR_NAME } from '../../../src/api/v1alpha1/labels.ts'
import type { RolloutRequest } from '../../../src/core/nodes/state/cluster-insight.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { replicaIdentity } from '../../../src/operator/replica-identity.ts'
import { localVolume } from '../../support/fixtures/placement.ts'
import {
  NAMESPACE,
  type NodesWorld,
  type OperatorFacts,
  startNodesOperator,
  startNodesWorld,
} from '../../support/harness/nodes-world.ts'

const ROTATION: RolloutRequest = { strategy: 'Replace', settings: { workers: { image: 'v2' } }, groups: ['workers'] }

let world: NodesWorld

beforeAll(async () => {
  world = await startNodesWorld({ size: { control: 3, workers: 3, etcd: 0 } })
  await world.startOperator()
  await world.settled()
  const { spec } = localVolume('ledger', 'worker-2', 'ledger')
  const storage = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, local: { path: '/data' } }
  await world.client.raw('POST', '/api/v1/persistentvolumes', {
    metadata: { name: 'ledger' },
    spec: { ...spec, ...storage },
  })
})
afterAll(() => world[Symbol.asyncDispose]())

async function planOf(client: KubeClient, request: RolloutRequest, facts: OperatorFacts = {}) {
  const follower = await startNodesOperator(client, silentLog, facts, { leads: false })
  try {
    return await world.until('the follower has read the cluster', async () => {
      const plan = await follower.insight.plan(await world.cluster(), request)
      return plan.totalNodes > 0 && plan
    })
  } finally {
    await follower.stop()
  }
}

function refusing(refused: { readonly list: readonly string[]; readonly watch: readonly string[] }): KubeClient {
  const { client } = world
  const allow = (verb: keyof typeof refused, { plural }: ResourceType): void => {
    if (refused[verb].includes(plural)) throw new KubeError('Forbidden', `cannot ${verb} ${plural}`)
  }
  return {
    ...client,
    async list(type, options) {
      allow('list', type)
      return await client.list(type, options)
    },
    async *watch(type, options) {
      allow('watch', type)
      yield* client.watch(type, options)
    },
  }
}

const missingIn = (notes: readonly { readonly message: string }[]) =>
  notes.flatMap(({ message }) => /lacks the permission to list (\w+)/.exec(message)?.[1] ?? [])

test('a role that may only list volumes still protects their data, and the plan names what it lacks', async () => {
  const list = ['persistentvolumeclaims', 'csinodes', 'namespaces', 'services']
  const plan = await planOf(refusing({ list, watch: [...list, 'persistentvolumes'] }), ROTATION)
  expect(plan.leftOut).toMatchObject([
    { node: 'worker-2', reason: 'LocalData', message: expect.stringContaining('volume ledger (claim default/ledger)') },
  ])
  expect(missingIn(plan.notes)).toEqual(['persistentvolumeclaims', 'namespaces', 'services'])
  expect(missingIn((await planOf(world.client, ROTATION)).notes)).toEqual([])
})

test('without the list of volumes, every batch of a rotation waits', async () => {
  const plan = await planOf(refusing({ list: ['persistentvolumes'], watch: [] }), ROTATION)
  expect(missingIn(plan.notes)).toEqual(['persistentvolumes'])
  for (const { waitsFor } of plan.batches) expect(waitsFor.join()).toContain('PersistentVolumes cannot be listed')
})

test("every replica puts the leader's node last", async () => {
  const pod = { nodeName: 'worker-1', containers: [{ name: 'operator', image: 'kobe' }] }
  await world.client.create(PODS, { metadata: { name: 'kobe-abc', namespace: NAMESPACE }, spec: pod })
  const spec = { holderIdentity: replicaIdentity('kobe-abc', 1, 1_700_000_000_000) }
  await world.client.create(LEASES, { metadata: { name: OPERATOR_NAME, namespace: NAMESPACE }, spec })
  for (const ownNode of ['worker-1', 'worker-2']) {
    const { batches } = await planOf(world.client, { restart: { when: 'Always' }, groups: ['workers'] }, { ownNode })
    expect(batches.flatMap(({ nodes }) => nodes.map(({ name }) => name))).toEqual(['worker-2', 'worker-3', 'worker-1'])
  }
})

test('a pod that would block a drain does not block a dead node', async () => {
  const bare = { nodeName: 'worker-3', containers: [{ name: 'main', image: 'bare' }] }
  await world.client.create(PODS, { metadata: { name: 'bare', namespace: 'default' }, spec: bare })
  const blocks = async () => {
    const { batches } = await planOf(world.client, { ...ROTATION, selector: { names: ['worker-3'] } })
    return batches[0]?.nodes[0]?.findings.find(({ kind }) => kind === 'Unmanaged')?.blocks
  }
  expect(await blocks()).toBe(true)
  const body = { metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } } }
  await world.client.patch(NODES, { name: 'worker-3' }, { type: 'merge', body })
  await world.until('the node is dead, and nothing blocks it', async () => (await blocks()) === false)
})
