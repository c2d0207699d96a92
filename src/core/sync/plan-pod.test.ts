import { describe, expect, test } from 'vitest'
import {
  actionLines,
  guestPod,
  hostCopyMeta,
  NO_REFERENCES,
  PLACE,
  SETTINGS,
  translate,
} from '../../../test/support/fixtures/sync.ts'
import { at, meta, NOW } from '../../../test/support/fixtures/workloads.ts'
import type { Pod, PodStatus } from '../../api/builtin/pod.ts'
import { hostName } from './names.ts'
import type { Plan } from './plan.ts'
import { type ObservedPod, planPod } from './plan-pod.ts'
import { RENEW_AT, renewAfterMs } from './tokens.ts'

const READY = { type: 'Ready', status: 'True', lastTransitionTime: at(-5_000) }
const RUNNING: PodStatus = { phase: 'Running', startTime: at(-9_000), conditions: [READY] }
const TOKEN = { volumes: [{ name: 't', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }] }

const fresh = guestPod()
const started = (spec: Partial<Pod['spec']> = {}): Pod => ({
  ...guestPod({ nodeName: 'n1', ...spec }),
  status: RUNNING,
})
const done: Pod = { ...started(), status: { phase: 'Succeeded' } }
const ending = (pod: Pod, deletionGracePeriodSeconds: number): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, deletionTimestamp: at(1_000), deletionGracePeriodSeconds },
})
function hostCopyOf(guest: Pod, status: PodStatus = RUNNING): Pod {
  const { metadata, spec } = translate(guest).pod
  return { metadata: { ...hostCopyMeta(guest), ...metadata }, spec: { ...spec, nodeName: 'n1' }, status }
}
const hostCopy = hostCopyOf(started())
const predecessor = hostCopyOf(guestPod({}, { uid: 'earlier' }))

const plan = (guest: Pod | undefined, host: Pod | undefined, more: Partial<ObservedPod> = {}): Plan =>
  planPod(
    { guest, host, place: PLACE, settings: SETTINGS, tokenSecret: undefined, referred: () => NO_REFERENCES, ...more },
    NOW,
  )
const statusOf = ({ actions }: Plan): PodStatus | undefined => actions.find((one) => one.kind === 'PatchStatus')?.status
const STATUS = 'PatchStatus guest Pod'

describe('the life of a pod', () => {
  test.each<[string, Pod | undefined, Pod | undefined, string[]]>([
    ['a new pod is created', fresh, undefined, ['Create host Pod']],
    [
      'a node name that the user set is no proof of a start',
      guestPod({ nodeName: 'n1' }),
      undefined,
      ['Create host Pod'],
    ],
    ['a gated pod waits', guestPod({ schedulingGates: [{ name: 'later' }] }), undefined, []],
    ['a scheduled pod is bound, and its spec is never written', fresh, hostCopy, ['Bind']],
    ['a running pod gets its status', started(), hostCopy, [STATUS]],
    ['a deleted pod keeps its grace period', ending(started(), 45), hostCopy, ['Delete host Pod 45', STATUS]],
    ['a second delete shortens it', ending(started(), 5), ending(hostCopy, 45), ['Delete host Pod 5', STATUS]],
    ['the host is not asked twice', ending(started(), 45), ending(hostCopy, 45), [STATUS]],
    ['a forced delete leaves the host pod its name until it has stopped', undefined, hostCopy, ['Delete host Pod 1']],
    ['a pod of the same name waits for its predecessor', fresh, predecessor, ['Delete host Pod 1', STATUS]],
    ['a pod that the host evicts is deleted', started(), ending(hostCopy, 20), ['Delete guest Pod 20']],
    ['a pod that the host lost does not stay Running', started(), undefined, ['Delete guest Pod 1']],
    ['the last delete follows the final phase', ending(started(), 1), undefined, [STATUS, 'Delete guest Pod 0']],
    ['a pod that only finalizers hold is left alone', ending(done, 0), undefined, []],
    ['a finished pod outlives its host pod', done, undefined, []],
    ["a pod that is not the syncer's is never deleted", undefined, { ...hostCopy, metadata: meta('other') }, []],
    ['a pod that was bound to another node ends', started({ nodeName: 'n2' }), hostCopy, ['Delete host Pod 1']],
  ])('%s', (_, guest, host, expected) => {
    expect(actionLines(plan(guest, host))).toEqual(expected)
  })

  test('a deletion looks up nothing in the guest, so a namespace can end', () => {
    const referred = () => expect.unreachable()
    expect(actionLines(plan(ending(started(), 3), hostCopy, { referred }))).toContain('Delete host Pod 3')
    expect(statusOf(plan(ending(started(), 3), undefined, { referred }))).toMatchObject({ phase: 'Failed' })
  })

  test('references and tokens exist before the pod', () => {
    const pair = (name: string) => new Map([[name, { guest: { metadata: meta(name) }, host: undefined }]])
    const referred = () => ({ ...NO_REFERENCES, configMaps: pair('a'), secrets: pair('b') })
    expect(actionLines(plan(guestPod(TOKEN), undefined, { referred }))).toEqual([
      'Create host ConfigMap',
      'Create host Secret',
      'WriteTokens',
      'Create host Pod',
    ])
  })

  test('a pod never mounts the data of an earlier claim of the same name', () => {
    const guest = { metadata: meta('data'), spec: {} }
    const withHostCopyOf = (uid: string) => {
      const host = { metadata: hostCopyMeta({ metadata: meta('data', { uid }) }), spec: {} }
      return plan(fresh, undefined, {
        referred: () => ({ ...NO_REFERENCES, claims: new Map([['data', { guest, host }]]) }),
      })
    }
    expect(withHostCopyOf('earlier').notes).toMatchObject([{ reason: 'WaitingForClaim' }])
    expect(actionLines(withHostCopyOf(guest.metadata.uid))).toEqual(['Create host Pod'])
  })

  test('a refusal is reported once', () => {
    const guest = guestPod({ hostNetwork: true })
    const first = plan(guest, undefined)
    expect(first.notes).toMatchObject([{ type: 'Warning', reason: 'Refused' }])
    expect(plan({ ...guest, status: statusOf(first)! }, undefined)).toEqual({ actions: [] })
  })

  test('a token is renewed after 80% of its life or after a day, and once its pod has a node', () => {
    const guest = started(TOKEN)
    const due = (ms: number, node = guest.spec.nodeName ?? '', status = RUNNING) => {
      const metadata = hostCopyMeta(guest)
      const tokenSecret = {
        metadata: {
          ...metadata,
          annotations: { ...metadata.annotations, [RENEW_AT]: at(ms), 'vkobe.kobe.kunobi.ninja/node': node },
        },
      }
      return plan(guest, hostCopyOf(guest, status), { tokenSecret })
    }
    expect([actionLines(due(60_000)), due(60_000).requeueAfterMs]).toEqual([[STATUS], 60_000])
    expect(actionLines(due(0))).toEqual([STATUS, 'WriteTokens'])
    expect(actionLines(due(60_000, '', { phase: 'Pending' }))).toEqual([STATUS, 'WriteTokens'])
    // A running pod has mounted the first token, and its kubelet must look again.
    expect(actionLines(due(60_000, ''))).toEqual([STATUS, 'WriteTokens', 'StrategicPatch host Pod'])
    expect([600, 31_536_000].map(renewAfterMs)).toEqual([480_000, 86_400_000])
  })
})

describe('the status of a pod', () => {
  test("it is worked out anew from the host's, so Ready returns after a restart", () => {
    const guest = { ...started(), status: { ...RUNNING, conditions: [] } }
    expect(statusOf(plan(guest, hostCopy))).toEqual(RUNNING)
  })

  test("the host's QoS class, generation, sidecars and own conditions stay on the host", () => {
    const container = { name: 'main', ready: true, restartCount: 0 }
    const seen = {
      ...RUNNING,
      qosClass: 'Burstable',
      observedGeneration: 2,
      conditions: [
        { ...READY, observedGeneration: 2 },
        { type: 'mesh', status: 'True' },
      ],
      containerStatuses: [container, { ...container, name: 'proxy' }],
    }
    const status = { ...RUNNING, qosClass: 'BestEffort' }
    expect(statusOf(plan({ ...started(), status }, hostCopyOf(started(), seen)))).toEqual({
      ...status,
      containerStatuses: [container],
    })
  })

  test("a pod is Ready only once the guest's readiness gates are", () => {
    const guest = started({ readinessGates: [{ conditionType: 'balancer' }] })
    const gate = { type: 'balancer', status: 'True' }
    expect(statusOf(plan(guest, hostCopy))?.conditions).toMatchObject([
      { status: 'False', reason: 'ReadinessGatesNotReady' },
    ])
    expect(
      statusOf(plan({ ...guest, status: { ...RUNNING, conditions: [gate, READY] } }, hostCopy))?.conditions,
    ).toEqual([gate, READY])
  })

  test("messages use the guest's names", () => {
    const guest = started({ imagePullSecrets: [{ name: 'pull' }] })
    const waiting = { message: `secret "${hostName('default', 'pull')}" not found in ${PLACE.namespace}` }
    const containerStatuses = [{ name: 'main', ready: false, restartCount: 0, state: { waiting } }]
    const [seen] = statusOf(plan(guest, hostCopyOf(guest, { containerStatuses })))?.containerStatuses ?? []
    expect(seen?.state?.waiting?.message).toBe('secret "pull" not found in default')
  })

  test('a final phase is not taken back', () => {
    expect(statusOf(plan(done, hostCopy))?.phase).toBe('Succeeded')
  })
})

describe('changes of a running pod', () => {
  test('what a webhook or a LimitRange of the host has changed is not undone', () => {
    const containers = [{ name: 'main', image: 'mirror/app:1', resources: { limits: { cpu: '1' } } }]
    const metadata = { ...hostCopy.metadata, labels: { ...hostCopy.metadata.labels, mesh: 'on' } }
    expect(actionLines(plan(started(), { ...hostCopy, metadata, spec: { ...hostCopy.spec, containers } }))).toEqual([
      STATUS,
    ])
  })

  test('a resize is recorded only after the host has accepted it', () => {
    const guest = started({ containers: [{ name: 'main', image: 'app:1', resources: { requests: { cpu: '2' } } }] })
    expect(actionLines(plan(guest, hostCopy))).toEqual([
      STATUS,
      'StrategicPatch host Pod resize',
      'StrategicPatch host Pod',
    ])
  })

  test('an ephemeral container passes the same allow-list, and its status says why it waits', () => {
    const guest = started({ ephemeralContainers: [{ name: 'debug', securityContext: { privileged: true } }] })
    expect(actionLines(plan(guest, hostCopy))).toEqual([STATUS])
    expect(statusOf(plan(guest, hostCopy))?.ephemeralContainerStatuses).toMatchObject([
      {
        state: { waiting: { reason: 'Refused', message: expect.stringContaining('debug.securityContext.privileged') } },
      },
    ])
  })
})
