import { expect, test } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import type { ResourceType } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { createStartWatch } from './workloads.ts'

const metadata = { namespace: 'shop', name: 'web', annotations: { 'meta.helm.sh/release-name': 'shop' } }

/** Each look comes three seconds after the one before, and finds these objects by kind. */
async function looks(...states: Record<string, object[]>[]) {
  const clock = new FakeClock()
  const watch = createStartWatch(clock)
  const results = []
  for (const state of states) {
    const client = { list: async ({ kind }: ResourceType) => ({ items: state[kind] ?? [] }) } as unknown as KubeClient
    results.push((await watch(client))?.notStarted)
    await clock.advance(3_000)
  }
  return results
}

test('a member without workloads has started at the first look', async () => {
  expect(await looks({})).toEqual([[]])
})

test('a container that is ready only between its crashes has not started', async () => {
  const ready = (readyReplicas: number) => ({ Deployment: [{ metadata, status: { readyReplicas } }] })
  const results = await looks(ready(1), ready(0), ready(1), ready(1))
  expect(results.map((result) => result?.length)).toEqual([undefined, 1, 1, 0])
})

test.each<[string, string, object, number]>([
  ['scaled to zero', 'Deployment', { spec: { replicas: 0 } }, 0],
  ['with one of three pods', 'StatefulSet', { spec: { replicas: 3 }, status: { readyReplicas: 1 } }, 0],
  ['that its controller has not seen', 'DaemonSet', { status: { desiredNumberScheduled: 0 } }, 1],
  ['that no node matches', 'DaemonSet', { status: { observedGeneration: 1, desiredNumberScheduled: 0 } }, 0],
  ['that has succeeded', 'Job', { status: { succeeded: 1 } }, 0],
  ['that has failed', 'Job', { status: { failed: 1 } }, 1],
  ['of a controller', 'Pod', { metadata: { ...metadata, ownerReferences: [{ controller: true }] } }, 0],
])('a workload %s (%s)', async (_what, kind, object, notStarted) => {
  const state = { [kind]: [{ metadata, ...object }] }
  expect((await looks(state, state))[1]).toHaveLength(notStarted)
})

test('names the addon, the pod and the reason', async () => {
  const waiting = { reason: 'CreateContainerConfigError', message: 'secret "db" not found' }
  const pod = {
    metadata: { name: 'web-1', ownerReferences: [{ controller: true }] },
    status: { containerStatuses: [{ name: 'main', ready: false, state: { waiting } }] },
  }
  const state = { Deployment: [{ metadata, spec: { selector: { matchLabels: { app: 'web' } } } }], Pod: [pod] }
  expect((await looks(state, state))[1]).toEqual([
    {
      workload: 'Deployment shop/web',
      addon: 'shop',
      pod: 'web-1',
      reason: waiting.reason,
      message: 'CreateContainerConfigError: secret "db" not found',
    },
  ])
})

test('stops reading a list that never ends', async () => {
  const client = { list: async () => ({ items: [], continue: 'more' }) } as unknown as KubeClient
  await expect(createStartWatch(new FakeClock())(client)).rejects.toThrow('more than 1000 deployments')
})
