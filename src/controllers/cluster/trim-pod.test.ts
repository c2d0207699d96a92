import { expect, test } from 'vitest'
import { type PodInput, placementPod, requiring } from '../../../test/support/fixtures/placement.ts'
import { isProtected } from '../../core/drain/do-not-disrupt.ts'
import { schedulingFailureOf } from '../../core/placement/pending-pods.ts'
import { createPodTrimmer } from './trim-pod.ts'

const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: requiring('zone', 'a') } }

test('a pod keeps what makes its place unknown or protects it, and loses the defaults', () => {
  const trim = createPodTrimmer()
  const special: PodInput = {
    schedulerName: 'volcano',
    resourceClaims: [{ name: 'gpu' }],
    volumes: [{ name: 'disk', rbd: { image: 'i', monitors: [] } }],
  }
  const kept = trim(placementPod('a', 'n1', { ...special, annotations: { 'karpenter.sh/do-not-disrupt': 'true' } }))
  expect(kept.spec).toMatchObject({ ...special, resourceClaims: [{}], volumes: [{ name: 'disk', rbd: {} }] })
  expect(isProtected(kept, 0)).toBe(true)
  const usual = { schedulerName: 'default-scheduler', preemptionPolicy: 'PreemptLowerPriority' }
  expect(Object.keys(trim(placementPod('b', 'n1', usual)).spec ?? {})).toEqual(['nodeName', 'containers'])
})

test("a pod without a node keeps the scheduler's reason", () => {
  expect(schedulingFailureOf(createPodTrimmer()(placementPod('a', undefined)))).toBe('no room')
})

test('replicas share their constraints, and a daemon loses the affinity to its own node', () => {
  const trim = createPodTrimmer()
  const [a, b] = ['n1', 'n2'].map((node) => trim(placementPod('web', node, structuredClone({ affinity }))))
  expect(a?.spec?.affinity).toEqual(affinity)
  expect(a?.spec?.affinity).toBe(b?.spec?.affinity)
  expect(trim(placementPod('agent', 'n1', { ownerKind: 'DaemonSet', affinity })).spec?.affinity).toEqual({})
})

test('only a container that has been restarted keeps its start time', () => {
  const state = { running: { startedAt: '2026-01-01T00:00:00Z' } }
  const trimmed = (container: object) =>
    createPodTrimmer()({ ...placementPod('a', 'n1'), status: { containerStatuses: [container] } }).status
  const restarted = { state, lastState: { terminated: { exitCode: 1 } } }
  expect(trimmed(restarted)).toEqual({ containerStatuses: [restarted] })
  expect(trimmed({ state, lastState: {} })).toEqual({ containerStatuses: [{ state: {}, lastState: {} }] })
})

test.each([
  ['30m', 29, true],
  ['30m', 31, false],
  ['true', 31, true],
])("a cached pod with Karpenter's annotation %s, %i minutes after its start", (value, minutes, expected) => {
  const startTime = '2026-01-01T00:00:00Z'
  const metadata = { name: 'a', uid: 'a', annotations: { 'karpenter.sh/do-not-disrupt': value } }
  const cached = createPodTrimmer()({ metadata, spec: { nodeName: 'n1' }, status: { startTime } })
  expect(isProtected(cached, Date.parse(startTime) + minutes * 60_000)).toBe(expected)
})

test('only a pod that is being resized keeps the requests in its status', () => {
  const containers = [{ name: 'main', resources: { requests: { cpu: '1' } } }]
  const statusOf = (cpu: string) => ({ containerStatuses: [{ name: 'main', resources: { requests: { cpu } } }] })
  const trimmed = (cpu: string) =>
    createPodTrimmer()({ ...placementPod('a', 'n1'), spec: { nodeName: 'n1', containers }, status: statusOf(cpu) })
      .status
  expect(trimmed('4')).toEqual(statusOf('4'))
  expect(trimmed('1')).toEqual({ containerStatuses: [{}] })
})
