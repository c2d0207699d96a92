import { expect, it } from 'vitest'
import { meta } from '../../../test/support/objects/workloads.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { planClaim, planVolume } from './plan-volumes.ts'

const metadata = { ...meta('data'), namespace: 'default' }
const ref = { name: 'data', namespace: 'default' }
const volume = (spec: PersistentVolume['spec']): PersistentVolume => ({ metadata: meta('disk'), spec })

it.each<[string, NonNullable<PersistentVolumeClaim['spec']>, PersistentVolume['spec'], string[]]>([
  ['takes a free volume of its class', { storageClassName: 'a' }, { storageClassName: 'a' }, ['Patch']],
  ['takes a volume reserved for its name', {}, { storageClassName: 'a', claimRef: ref }, ['Patch']],
  ['gets a new volume otherwise', { storageClassName: 'b' }, { storageClassName: 'a' }, ['Create']],
  ['leaves the volume of an earlier claim of its name', {}, { claimRef: { ...ref, uid: 'earlier' } }, ['Create']],
  ['waits for the volume that it names', { volumeName: 'other' }, {}, []],
  ['waits when it opts out of provisioning', { storageClassName: '' }, { storageClassName: 'a' }, []],
])('a claim %s', (_rule, spec, existing, actions) => {
  const plan = planClaim({ claim: { metadata, spec }, volumes: [volume(existing)] })
  expect(plan.actions.map(({ kind }) => kind)).toEqual(actions)
})

it('a volume whose claim is gone follows its reclaim policy', () => {
  const plan = (persistentVolumeReclaimPolicy: string) =>
    planVolume({
      volume: volume({ claimRef: { ...ref, uid: 'earlier' }, persistentVolumeReclaimPolicy }),
      claim: { metadata, spec: {} },
    })
  expect(plan('Delete').actions).toMatchObject([{ kind: 'Delete' }])
  expect(plan('Retain')).toMatchObject({ actions: [], status: { phase: 'Released' } })
})
