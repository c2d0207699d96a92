import { describe, expect, test } from 'vitest'
import { guestPod, hostCopyMeta, translate } from '../../../test/support/fixtures/sync.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import { planChanges } from './pod-changes.ts'

const SAFE = 'cluster-autoscaler.kubernetes.io/safe-to-evict'
const DAEMON = 'cluster-autoscaler.kubernetes.io/daemonset-pod'

const of = (kind: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name: 'a', uid: 'a', controller: true }],
})
const scratch = (emptyDir: object = {}) => ({ volumes: [{ name: 'scratch', emptyDir }] })

describe("the host's autoscaler", () => {
  test.each<[string, Pod, object]>([
    ['may evict the pod of a Deployment', guestPod({}, of('ReplicaSet')), { [SAFE]: 'true' }],
    ['needs no other node for the pod of a DaemonSet', guestPod(scratch(), of('DaemonSet')), { [DAEMON]: 'true' }],
    ['spares a pod without a controller', guestPod(), {}],
    ['spares a pod with local data', guestPod(scratch(), of('ReplicaSet')), {}],
    ['does not count memory as local data', guestPod(scratch({ medium: 'Memory' }), of('Job')), { [SAFE]: 'true' }],
    [
      'does not count a volume that the pod gives up',
      guestPod(scratch(), { ...of('Job'), annotations: { [`${SAFE}-local-volumes`]: 'other,scratch' } }),
      { [SAFE]: 'true' },
    ],
    ["follows a guest's no", guestPod({}, { ...of('Job'), annotations: { [SAFE]: 'false' } }), { [SAFE]: 'false' }],
    ["follows a guest's yes", guestPod({}, { annotations: { [SAFE]: 'true' } }), { [SAFE]: 'true' }],
  ])('%s', (_what, guest, expected) => {
    const annotations = Object.entries(translate(guest).pod.metadata.annotations ?? {})
    expect(Object.fromEntries(annotations.filter(([key]) => key.startsWith('cluster-autoscaler')))).toEqual(expected)
  })

  test('learns that a pod has lost its controller, and a webhook of the host keeps its own value', () => {
    const guest = guestPod({}, of('ReplicaSet'))
    const { labels = {}, annotations } = translate(guest).pod.metadata
    const host = {
      ...guest,
      metadata: hostCopyMeta(guest, { labels, annotations: { ...annotations, [SAFE]: 'false' } }),
    }
    expect(planChanges(guest, host)).toEqual([])
    expect(planChanges(guestPod(), host)).toMatchObject([{ metadata: { annotations: { [SAFE]: null } } }])
  })
})
