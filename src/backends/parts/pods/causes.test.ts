import { describe, expect, it } from 'vitest'
import type { KubeEvent } from '../../../api/builtin/core.ts'
import type { ContainerStatus, Pod } from '../../../api/builtin/pod.ts'
import { admissionCause, claimCause, podCause, removalCause, sandboxCause } from './causes.ts'

const metadata = { name: 'm-0', uid: 'u' }
const pod = (container: Partial<ContainerStatus>): Pod => ({
  metadata,
  spec: { containers: [{ name: 'k3s', image: 'k3s:v1' }] },
  status: { containerStatuses: [{ name: 'k3s', ready: false, restartCount: 0, ...container }] },
})
const event = (type: string, reason: string, message = 'why'): KubeEvent => ({
  metadata,
  involvedObject: {},
  type,
  reason,
  message,
})
const crashed = (message: string) => podCause(pod({ restartCount: 1, state: { terminated: { exitCode: 1, message } } }))

describe('the cause in the status of a pod', () => {
  it('stays the same while the kubelet alternates between pulling and backing off', () => {
    const error = 'failed to pull and unpack image "k3s:v1": failed to resolve reference "k3s:v1": not found'
    const waiting = (reason: string, message: string) => podCause(pod({ state: { waiting: { reason, message } } }))
    expect(waiting('ErrImagePull', error)?.message).toContain('cannot pull image k3s:v1: not found.')
    expect(waiting('ImagePullBackOff', `Back-off pulling image "k3s:v1": ErrImagePull: ${error}`)).toEqual(
      waiting('ErrImagePull', error),
    )
  })

  it('names an image whose short name the runtime refuses', () => {
    const waiting = { reason: 'ImageInspectError', message: 'short name mode is enforcing' }
    expect(podCause(pod({ state: { waiting } }))?.message).toContain('cannot pull image k3s:v1: short name mode')
  })

  it('is no crash loop after one restart, nor once the container is ready again', () => {
    const restarted = { state: { running: {} }, lastState: { terminated: { exitCode: 1 } } }
    expect(podCause(pod({ ...restarted, restartCount: 1 }))).toBeUndefined()
    expect(podCause(pod({ ...restarted, restartCount: 2 }))?.reason).toBe('CrashLooping')
    expect(podCause(pod({ ...restarted, restartCount: 2, ready: true }))).toBeUndefined()
  })

  it.each([
    ['first\nlast\n\n', 'last'],
    ['time="12:00" level=fatal msg="no cgroup"\nshutting down', 'level=fatal msg="no cgroup"'],
    ['cannot reach postgres://k3s:p@ss@db/k3s', 'cannot reach postgres://k3s:***@db/k3s'],
    [`bad token ${'a1'.repeat(32)}`, 'bad token ***'],
    ['x'.repeat(1000), 'x'.repeat(240)],
  ])('quotes one short log line without secrets (%#)', (log, line) => {
    expect(crashed(log)?.message).toBe(`pod m-0 keeps crashing with exit code 1; last log line: ${line}`)
  })

  it('does not call a log empty that Kubernetes did not copy', () => {
    const cause = podCause(pod({ restartCount: 1, state: { terminated: { exitCode: 0 } } }))
    expect(cause?.message).toContain('logs m-0 --previous shows why')
  })

  it('suspects no kill behind the exit code 255 if the log has a fatal line', () => {
    const ended = pod({ restartCount: 1, state: { terminated: { exitCode: 255, message: 'F0101 no etcd\nbye' } } })
    const spec = { containers: [{ name: 'k3s', resources: { limits: { memory: '1Gi' } } }] }
    expect(podCause({ ...ended, spec })?.message).toContain('exit code 255; last log line: F0101 no etcd')
  })

  it('blames the node when a container without a limit is killed for memory', () => {
    const cause = podCause(pod({ state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }))
    expect(cause?.message).toContain('its node ran out of memory')
  })
})

describe('the cause in Events', () => {
  it('is not a claim that only waits for its pod to be scheduled', () => {
    expect(claimCause({ metadata, spec: {} }, [event('Normal', 'WaitForFirstConsumer')], 0)).toBeUndefined()
  })

  it("is the provisioner's error, although routine Events came after it", () => {
    const events = [event('Normal', 'ExternalProvisioning'), event('Warning', 'ProvisioningFailed', 'out of disks')]
    expect(claimCause({ metadata, spec: {} }, events, 0)).toMatchObject({
      state: 'Unschedulable',
      message: expect.stringContaining('out of disks'),
    })
  })

  it('is a silent provisioner only after a minute', () => {
    const claim = { metadata: { ...metadata, creationTimestamp: new Date(0).toISOString() }, spec: {} }
    const reasonAt = (now: number) => claimCause(claim, [event('Normal', 'ExternalProvisioning')], now)?.reason
    expect([reasonAt(59_000), reasonAt(60_000)]).toEqual([undefined, 'VolumePending'])
  })

  it('is over once the host has got past it', () => {
    const [refused, unmounted] = [event('Warning', 'FailedCreate'), event('Warning', 'FailedMount')]
    expect(admissionCause([refused], 'ns')?.reason).toBe('HostRefused')
    expect(admissionCause([event('Normal', 'SuccessfulCreate'), refused], 'ns')).toBeUndefined()
    expect(sandboxCause(pod({}), [unmounted])?.reason).toBe('VolumePending')
    expect(sandboxCause(pod({}), [event('Normal', 'Pulling'), unmounted])).toBeUndefined()
  })

  it('names the constraint that OpenShift must grant to a privileged pod', () => {
    const why =
      'unable to validate against any security context constraint: [.containers[0].privileged: Invalid value: true]'
    expect(admissionCause([event('Warning', 'FailedCreate', why)], 'ns')?.message).toMatch(
      /namespace ns use .* privileged$/,
    )
  })

  it('is not the failing probe of a sidecar that is still starting', () => {
    expect(sandboxCause(pod({}), [event('Warning', 'Unhealthy')])).toBeUndefined()
  })
})

describe('an unready pod whose containers are ready', () => {
  const unready = (details = {}) => ({
    metadata: { name: 'p', uid: 'u' },
    spec: { nodeName: 'node7', containers: [] },
    status: {
      conditions: [
        { type: 'ContainersReady', status: 'True' as const },
        { type: 'Ready', status: 'False' as const, ...details },
      ],
    },
  })

  it('has lost its node, unless it waits for a readiness gate', () => {
    expect(podCause(unready())?.message).toContain('host node node7 of pod p is not ready')
    expect(podCause(unready({ reason: 'ReadinessGatesNotReady' }))).toBeUndefined()
  })
})

describe('why the host removed a pod', () => {
  const having = (status: NonNullable<Pod['status']>): Pod => ({
    metadata,
    spec: { nodeName: 'n1', containers: [] },
    status,
  })
  const disruption = { type: 'DisruptionTarget', status: 'True', message: 'Eviction API: evicting' }
  const nodeDown = [
    { type: 'Ready', status: 'False' },
    { type: 'ContainersReady', status: 'True' },
  ]
  const killing = event('Normal', 'Killing')
  const notReady = event('Warning', 'NodeNotReady')

  it.each<[string | undefined, Pod | undefined, KubeEvent[]]>([
    ['over the limit', having({ phase: 'Failed', reason: 'Evicted', message: 'over the limit. ' }), []],
    ['Eviction API: evicting', having({ conditions: [disruption] }), []],
    ['host node n1 is not ready', having({ conditions: [...nodeDown, disruption] }), []],
    ['low on memory', undefined, [killing, event('Warning', 'Evicted', 'low on memory.')]],
    ['Preempted by pod x', undefined, [killing, event('Normal', 'Preempted', 'Preempted by pod x')]],
    ['its host node is not ready', undefined, [event('Normal', 'TaintManagerEviction'), notReady]],
    [undefined, undefined, [killing, notReady]],
  ])('is %s', (cause, pod, events) => {
    expect(removalCause(pod, events)).toBe(cause)
  })
})
