/** The rule for data in an `emptyDir`, on objects that have passed through the caches. */

import { expect, test } from 'vitest'
import { type PodInput, placementPod, schedulingFacts } from '../../../test/support/fixtures/placement.ts'
import type { StatefulSet } from '../../api/builtin/apps.ts'
import { emptyDirsOn } from '../../core/placement/only-copies.ts'
import { trimWorkload } from './trim.ts'
import { createPodTrimmer } from './trim-pod.ts'

const SAFE = 'cluster-autoscaler.kubernetes.io/safe-to-evict'

const mounting = (paths: Readonly<Record<string, string>>, emptyDir = {}): PodInput => ({
  volumes: Object.keys(paths).map((name) => ({ name, emptyDir })),
  containers: [{ volumeMounts: Object.entries(paths).map(([name, mountPath]) => ({ name, mountPath })) }],
})
const DATA = mounting({ files: '/data' })

function atRisk(input: PodInput, { metadata = {}, endsMachine = false } = {}): string[] {
  const pod = createPodTrimmer()(placementPod('redis-0', 'n1', { owner: 'redis', ownerKind: 'StatefulSet', ...input }))
  const set = trimWorkload({ metadata: { name: 'redis', uid: 'redis', ...metadata }, spec: {} } as StatefulSet)
  return emptyDirsOn(schedulingFacts({ pods: [pod], statefulSets: [set] }), 'n1', endsMachine).map(({ title }) => title)
}

test.each([
  ['files', '/data', true],
  ['redis-data', '/bitnami', true],
  ['files', '/srv/DB/0', true],
  ['storage', '/alertmanager', true],
  ['files', '/var/lib/etcd', true],
  ['pgdata', '/pgdata', true],
  ['datadir', '/zookeeper', true],
  ['metadata', '/etc/database', false],
  ['dbus', '/var/library', false],
  ['argocd-home', '/home/argocd', false],
  ['argocd-application-controller-tmp', '/tmp', false],
  ['istio-data', '/var/lib/istio/data', false],
])('the emptyDir %s at %s holds data: %s', (name, path, expected) => {
  expect(atRisk(mounting({ [name]: path }))).toEqual(expected ? [`the emptyDir ${path} of pod default/redis-0`] : [])
})

test.each<[string, PodInput]>([
  ['is in memory', mounting({ files: '/data' }, { medium: 'Memory' })],
  ['belongs to a Deployment', { ...DATA, ownerKind: 'ReplicaSet' }],
  [
    'lies beside a claim',
    { ...DATA, volumes: [...DATA.volumes!, { name: 'pv', persistentVolumeClaim: { claimName: 'pv' } }] },
  ],
  ['is safe to evict', { ...DATA, annotations: { [SAFE]: 'true' } }],
])('a volume that %s keeps no node', (_, input) => {
  expect(atRisk(input)).toEqual([])
})

test('an annotation that lists volumes accepts the loss of only those', () => {
  const annotations = { [`${SAFE}-local-volumes`]: 'tmp, cache' }
  expect(atRisk({ ...mounting({ cache: '/var/lib/cache', files: '/data' }), annotations })).toEqual([
    'the emptyDir /data of pod default/redis-0',
  ])
})

test('the StatefulSet of an operator keeps no node', () => {
  expect(atRisk(DATA, { metadata: { ownerReferences: [{ kind: 'Prometheus', controller: true }] } })).toEqual([])
})

test('a pod that the drain skips loses its data only with its machine', () => {
  const skipped = { ...DATA, labels: { 'kobe.kunobi.ninja/drain': 'skip' } }
  expect([atRisk(skipped).length, atRisk(skipped, { endsMachine: true }).length]).toEqual([0, 1])
})
