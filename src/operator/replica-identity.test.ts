import { expect, test } from 'vitest'
import { createMemoryKube } from '../../test/support/fakes/memory-kube.ts'
import { type ContainerStatus, PODS } from '../api/builtin/pod.ts'
import { hasReplicaExited, replicaIdentity } from './replica-identity.ts'

const IDENTITY = replicaIdentity('kobe-6484-12345', 1, Date.parse('2026-01-01T12:00:00.500Z'))
const exit = (time: string, reason = 'OOMKilled') => ({
  terminated: { exitCode: 137, reason, finishedAt: `2026-01-01T${time}Z` },
})

test.each<[string, Partial<ContainerStatus>, boolean]>([
  ['it runs', { state: { running: {} } }, false],
  ['it was killed', { state: exit('12:05:00') }, true],
  ['it was killed and restarted', { state: { running: {} }, lastState: exit('12:05:00') }, true],
  ['its predecessor exited in the second it started', { lastState: exit('12:00:00') }, false],
  ['a sidecar exited', { name: 'proxy', state: exit('12:05:00') }, false],
  ['the kubelet lost track of it', { state: exit('12:05:00', 'ContainerStatusUnknown') }, false],
])('whether a replica has exited when %s', async (_case, status, expected) => {
  const kube = createMemoryKube()
  const metadata = { namespace: 'kobe-system', name: 'kobe-6484-12345' }
  await kube.create(PODS, { metadata, spec: { containers: [] } })
  const body = { status: { containerStatuses: [{ name: 'operator', ...status }] } }
  await kube.patch(PODS, metadata, { type: 'merge', body }, { subresource: 'status' })
  expect(await hasReplicaExited(kube, 'kobe-system', IDENTITY)).toBe(expected)
})

test('a replica without a pod may still be running', async () => {
  expect(await hasReplicaExited(createMemoryKube(), 'kobe-system', IDENTITY)).toBe(false)
})
