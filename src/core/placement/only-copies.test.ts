import { expect, test } from 'vitest'
import {
  boundVolume,
  localVolume,
  placementNode,
  placementPod,
  requiring,
  schedulingFacts,
} from '../../../test/support/fixtures/placement.ts'
import type { NodeSelectorTerm } from '../../api/builtin/pod.ts'
import type { PersistentVolume } from '../../api/builtin/storage.ts'
import type { SchedulingFacts } from './model.ts'
import { describeOnlyCopies, onlyCopiesOn, SELECTED_NODE } from './only-copies.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const nodes = ['n1', 'n2'].map((name) =>
  placementNode(name, { labels: { zone: `zone-${name}`, os: 'linux', 'openebs.io/nodeid': `id-${name}`, lvm: name } }),
)
const factsOf = (volume: PersistentVolume, more: Partial<SchedulingFacts> = {}) =>
  schedulingFacts({ nodes, volumes: [volume], ...more })
const holders = (facts: SchedulingFacts) => ['n1', 'n2'].filter((name) => onlyCopiesOn(facts, name)?.length)
const csi = (required: { nodeSelectorTerms: readonly NodeSelectorTerm[] }) =>
  boundVolume('pv', 'data', { csi: { driver: 'd', volumeHandle: 'h' }, nodeAffinity: { required } })
const local = localVolume('pv', 'n1', 'data')
const hostPath = boundVolume('pv', 'data', { hostPath: { path: '/data' } })
const user = placementPod('db-0', 'n1', { claim: 'data' })
const claim = (metadata: object) => ({ metadata: { name: 'data', namespace: 'default', uid: 'c', ...metadata } })
const byField = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }] }
const anywhere = boundVolume('pv', 'data', {
  local: { path: '/data' },
  nodeAffinity: { required: requiring('os', 'linux') },
})
const retained = {
  ...local,
  spec: { ...local.spec, persistentVolumeReclaimPolicy: 'Retain' },
  status: { phase: 'Released' },
}
const orphaned = boundVolume('pv', 'data', {
  local: { path: '/data' },
  nodeAffinity: { required: requiring('lvm', 'gone') },
})

test.each<[string, SchedulingFacts, string[]]>([
  ['a local volume that no pod uses', factsOf(local), ['n1']],
  ['a local volume whose phase is not written yet', factsOf({ ...local, status: { phase: 'Available' } }), ['n1']],
  ['a local volume whose Node was deleted', factsOf(local, { nodes: [] }), ['n1']],
  ['a released volume', factsOf({ ...local, status: { phase: 'Released' } }), []],
  ['a retained volume', factsOf(retained), ['n1']],
  ['a hostPath volume without a pod', factsOf(hostPath), ['n1', 'n2']],
  ['a local volume whose label no node has any more', factsOf(orphaned), []],
  ['a local volume that any node may hold', factsOf(anywhere), ['n1', 'n2']],
  ['such a volume with its pod', factsOf(anywhere, { pods: [user] }), ['n1']],
  ['a CSI volume tied to a hostname', factsOf(csi(requiring(HOSTNAME, 'n1'))), ['n1']],
  ["a CSI volume tied to a driver's node ID", factsOf(csi(requiring('openebs.io/nodeid', 'id-n1'))), ['n1']],
  ["a CSI volume tied to any label with the node's name", factsOf(csi(requiring('lvm', 'n1'))), ['n1']],
  ["a CSI volume tied to the node's name", factsOf(csi(byField)), ['n1']],
  ['a network disk in a zone of one node', factsOf(csi(requiring('zone', 'zone-n1'))), []],
  ['a volume with two replicas', factsOf(csi(requiring(HOSTNAME, 'n1', 'n2'))), []],
  ['the last of two replicas', factsOf(csi(requiring(HOSTNAME, 'n1', 'gone'))), ['n1']],
  ['a hostPath volume with its pod', factsOf(hostPath, { pods: [user] }), ['n1']],
  [
    'a hostPath volume provisioned for a node',
    factsOf(hostPath, { claims: [claim({ annotations: { [SELECTED_NODE]: 'n2' } })] }),
    ['n2'],
  ],
  [
    "a pod's ephemeral volume",
    factsOf(localVolume('pv', 'n1', 'web-tmp'), {
      pods: [placementPod('web', 'n1', { volumes: [{ name: 'tmp', ephemeral: {} }] })],
    }),
    [],
  ],
  [
    'the ephemeral volume of a deleted pod',
    factsOf(local, { claims: [claim({ ownerReferences: [{ kind: 'Pod', controller: true }] })] }),
    [],
  ],
])('the nodes with the only copy of %s', (_what, facts, expected) => {
  expect(holders(facts)).toEqual(expected)
})

test('replicas are lost if their nodes go together', () => {
  expect(onlyCopiesOn(factsOf(csi(requiring(HOSTNAME, 'n1', 'n2'))), 'n1', ['n1', 'n2'])).toHaveLength(1)
})

test('volume, claim and pod are named without a list of claims', () => {
  expect(describeOnlyCopies(onlyCopiesOn(factsOf(local, { pods: [user] }), 'n1') ?? [])).toBe(
    'n1 holds the only copy of volume pv (claim default/data, pod default/db-0)',
  )
})

test('volumes that cannot be listed or located are not taken for none', () => {
  expect(onlyCopiesOn(schedulingFacts({ nodes, volumes: undefined }), 'n1')).toBeUndefined()
  expect(describeOnlyCopies(onlyCopiesOn(factsOf(hostPath), 'n2') ?? [])).toBe(
    'n2 may hold the only copy of volume pv (claim default/data)',
  )
})
