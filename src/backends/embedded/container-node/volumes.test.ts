import { expect, test } from 'vitest'
import { meta } from '../../../../test/support/fixtures/workloads.ts'
import { planRealClaim, planRealVolume, STORAGE_CLASS } from './volumes.ts'

function plan(storageClass: object, spec: object = {}) {
  const classes = [{ metadata: meta('fast'), provisioner: STORAGE_CLASS.provisioner, ...storageClass }]
  const claim = { metadata: meta('data'), spec: { storageClassName: 'fast', ...spec } }
  return planRealClaim({ claim, classes, volumes: [], pods: [] }, 'first')
}

test("Kobe's provisioner creates a folder, with the reclaim policy of the class", () => {
  const spec = { local: { path: expect.stringContaining('/volumes/pvc-') }, persistentVolumeReclaimPolicy: 'Retain' }
  expect(plan({ reclaimPolicy: 'Retain' }).actions).toMatchObject([{ kind: 'Create', object: { spec } }])
  expect(plan({}, { volumeMode: 'Block' })).toMatchObject({ actions: [], notes: [{ reason: 'ProvisioningFailed' }] })
})

test('another provisioner creates and deletes its own volumes', () => {
  const annotations = { 'volume.kubernetes.io/storage-provisioner': 'example.com/disk' }
  expect(plan({ provisioner: 'example.com/disk' }).actions).toMatchObject([
    { kind: 'Patch', metadata: { annotations } },
  ])
  const spec = { claimRef: { uid: 'gone' }, persistentVolumeReclaimPolicy: 'Delete' } as const
  const released = planRealVolume({ volume: { metadata: meta('disk'), spec }, claim: undefined })
  expect(released).toMatchObject({ actions: [], status: { phase: 'Released' } })
})
