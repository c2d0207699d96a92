import { expect, it } from 'vitest'
import { at, meta, pod } from '../../../test/support/fixtures/workloads.ts'
import {
  DEFAULT_CLASS_ANNOTATION,
  type PersistentVolume,
  type PersistentVolumeClaim,
} from '../../api/builtin/storage.ts'
import { planVolume } from '../workload-controllers/volumes/plan-volumes.ts'
import { planSimulatedClaim as planClaim } from './volumes.ts'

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
  const plan = planClaim({ claim: { metadata, spec }, volumes: [volume(existing)], classes: [], pods: [] })
  expect(plan.actions.map(({ kind }) => kind)).toEqual(actions)
})

it("a bound claim reports its volume's attributes class", () => {
  const bound = volume({ claimRef: { ...ref, uid: metadata.uid }, volumeAttributesClassName: 'gold' })
  const { status } = planClaim({ claim: { metadata, spec: {} }, volumes: [bound], classes: [], pods: [] })
  expect(status).toMatchObject({ phase: 'Bound', currentVolumeAttributesClassName: 'gold' })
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

it('a claim without a class gets the newest default class before its volume', () => {
  const annotations = { [DEFAULT_CLASS_ANNOTATION]: 'true' }
  const classes = [
    { metadata: meta('old', { annotations, creationTimestamp: at(0) }) },
    { metadata: meta('new', { annotations, creationTimestamp: at(1000) }) },
    { metadata: meta('other', { creationTimestamp: at(2000) }) },
  ].map((one) => ({ ...one, provisioner: 'example.com/disks' }))
  expect(planClaim({ claim: { metadata, spec: {} }, volumes: [], classes, pods: [] }).actions).toMatchObject([
    { kind: 'Patch', spec: { storageClassName: 'new' } },
  ])
})

it('a deleted claim loses its protection, and no other finalizer, once no pod uses it', () => {
  const finalizers = ['kubernetes.io/pvc-protection', 'example.com/own']
  const claim = { metadata: { ...metadata, finalizers, deletionTimestamp: at(0) }, spec: {} }
  const spec = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }
  const plan = (phase: string) => planClaim({ claim, volumes: [], classes: [], pods: [pod('p', { spec, phase })] })
  expect(plan('Running').actions).toEqual([])
  expect(plan('Succeeded').actions).toMatchObject([{ metadata: { finalizers: ['example.com/own'] } }])
})

it('a deleted volume loses its protection once its claim is gone', () => {
  const deleted = {
    metadata: meta('disk', { finalizers: ['kubernetes.io/pv-protection'], deletionTimestamp: at(0) }),
    spec: { claimRef: { ...ref, uid: metadata.uid } },
  }
  expect(planVolume({ volume: deleted, claim: { metadata, spec: {} } }).actions).toEqual([])
  expect(planVolume({ volume: deleted, claim: undefined }).actions).toMatchObject([{ metadata: { finalizers: [] } }])
})
