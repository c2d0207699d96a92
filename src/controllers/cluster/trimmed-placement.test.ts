/** Predicts placements from objects as the cache stores them, so that a field which trimming drops is noticed. */

import { expect, test } from 'vitest'
import { boundVolume, placementNode, placementPod, schedulingFacts } from '../../../test/support/fixtures/placement.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { SchedulingFacts } from '../../core/placement/model.ts'
import { placePods } from '../../core/placement/place-pods.ts'
import { trimVolume } from './trim.ts'
import { createPodTrimmer } from './trim-pod.ts'

function verdictOf(pods: TrimmedPod[], { volumes = [], ...more }: Partial<SchedulingFacts> = {}) {
  const nodes = [placementNode('n1'), placementNode('n2')]
  const trimmed = { pods: pods.map(createPodTrimmer()), volumes: volumes.map(trimVolume) }
  return placePods(schedulingFacts({ nodes, ...trimmed, ...more }), { leaving: ['n1'] })[0]?.verdict
}

test.for([
  ['container', '1', '4', 'Deferred', 'DoesNotFit'],
  ['container', '1', '8', 'Infeasible', 'Fits'],
  ['pod', '4', '1', 'Deferred', 'DoesNotFit'],
  ['pod', '1', '8', 'Infeasible', 'Fits'],
] as const)(
  'beside a %s whose resize from %s to %s CPUs is %s, the verdict is %s',
  ([level, from, to, reason, expected]) => {
    const [granted, asked] = [{ resources: { requests: { cpu: from } } }, { resources: { requests: { cpu: to } } }]
    const isPod = level === 'pod'
    const spec = isPod ? { ...asked, containers: [] } : { containers: [{ name: 'main', ...asked }] }
    const status = {
      conditions: [{ type: 'PodResizePending', status: 'True', reason }],
      ...(isPod ? granted : { containerStatuses: [{ name: 'main', ...granted }] }),
    }
    const resized = { ...placementPod('b', 'n2', spec), status }
    expect(verdictOf([placementPod('a', 'n1', { cpu: '3' }), resized])).toBe(expected)
  },
)

test.each([
  ['ebs.csi.aws.com', { awsElasticBlockStore: { volumeID: 'v' } }],
  ['pd.csi.storage.gke.io', { gcePersistentDisk: { pdName: 'v' } }],
  ['disk.csi.azure.com', { azureDisk: { diskName: 'v', diskURI: 'v' } }],
])('disks of a built-in type count against the limit of %s', (driver, source) => {
  const volumes = [boundVolume('a', 'a', source), boundVolume('b', 'b', { csi: { driver, volumeHandle: 'b' } })]
  const pods = [
    placementPod('a', 'n1', { claim: 'a' }),
    placementPod('b', 'n2', { claim: 'b' }),
    placementPod('inline', 'n2', { volumes: [{ name: 'disk', ...source }] }),
  ]
  const limitedTo = (count: number) => [
    {
      metadata: { name: 'n2', uid: 'n2' },
      spec: { drivers: [{ name: driver, nodeID: 'n2', allocatable: { count } }] },
    },
  ]
  expect(verdictOf(pods, { volumes, csiNodes: limitedTo(2) })).toBe('DoesNotFit')
  expect(verdictOf(pods, { volumes, csiNodes: limitedTo(3) })).toBe('Fits')
  expect(verdictOf(pods, { volumes })).toBe('Unknown')
})
