import { expect, test } from 'vitest'
import { guestPod, PLACE, translate } from '../../../test/support/fixtures/sync.ts'
import type { Pod, PodStatus } from '../../api/builtin/pod.ts'
import { guestStatus } from './pod-status.ts'

const requesting = (cpu: string, generation: number): Pod => ({
  ...guestPod({ containers: [{ name: 'main', image: 'app:1', resources: { requests: { cpu } } }] }, { generation }),
  status: { observedGeneration: 4 },
})

function hostOf(guest: Pod, status: PodStatus): Pod {
  const { metadata, spec } = translate(guest).pod
  return { metadata: { ...metadata, name: 'copy', uid: 'copy', generation: 2 }, spec, status }
}

test.each([
  ['was not sent yet', '20m', 2, 4],
  ['was sent, and the kubelet has not seen it', '30m', 1, 4],
  ['was seen by the kubelet', '30m', 2, 5],
])('the observed generation after a resize that %s', (_, sent, observedGeneration, expected) => {
  const host = hostOf(requesting(sent, 1), { observedGeneration })
  expect(guestStatus(requesting('30m', 5), host, PLACE, 0).observedGeneration).toBe(expected)
})

test("a container's status does not show the host's default resources", () => {
  const [guest, requests] = [requesting('20m', 1), { cpu: '20m', memory: '16Mi' }]
  const main = { name: 'main', image: '', imageID: '', ready: true, restartCount: 0 }
  const containerStatuses = [{ ...main, allocatedResources: requests, resources: { requests, limits: { cpu: '1' } } }]
  expect(guestStatus(guest, hostOf(guest, { containerStatuses }), PLACE, 0).containerStatuses).toEqual([
    { ...main, allocatedResources: { cpu: '20m' }, resources: { requests: { cpu: '20m' } } },
  ])
})
