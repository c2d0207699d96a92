import { expect, test } from 'vitest'
import type { Node } from '../../../api/builtin/node.ts'
import type { ResourceSlice } from '../../../api/builtin/resource-slice.ts'
import { describeLoss, lostResources, offerOf, withDevices } from './offer.ts'

const GPU = 'nvidia.com/gpu'

const offer = (allocatable: Record<string, string>, type = 'p4', cpu = '8') =>
  offerOf({
    metadata: { name: 'node', uid: 'uid', labels: { 'node.kubernetes.io/instance-type': type } },
    status: { capacity: { cpu }, allocatable },
  } as Node)

const lost = (...args: Parameters<typeof lostResources>): string[] => lostResources(...args).map(({ name }) => name)

test('only devices and huge pages that a node really has are recorded', () => {
  const all = { cpu: '8', memory: '32Gi', [GPU]: '4', 'example.com/fpga': '0', 'hugepages-2Mi': '1Gi' }
  expect(offer(all).resources).toEqual({ [GPU]: '4', 'hugepages-2Mi': '1Gi' })
})

test('amounts are compared by their value', () => {
  const before = offer({ [GPU]: '4', 'hugepages-2Mi': '1Gi' })
  expect(lost(before, offer({ [GPU]: '8', 'hugepages-2Mi': '1024Mi' }), {})).toEqual([])
  expect(lost(before, offer({ [GPU]: '3', 'hugepages-2Mi': '512Mi' }), {})).toEqual([GPU, 'hugepages-2Mi'])
  expect(lost(before, offer({}), { allowLostResources: [GPU] })).toEqual(['hugepages-2Mi'])
})

test.each([
  ['instance type', 'p5', '8'],
  ['number of CPUs', 'p4', '4'],
])('with another %s, only the complete loss of a requested resource counts', (_, type, cpu) => {
  const idle = offer({ [GPU]: '4' })
  const used = { ...idle, requested: [GPU] }
  expect(lost(used, offer({ [GPU]: '1' }, type, cpu), {})).toEqual([])
  expect(lost(idle, offer({}, type, cpu), {})).toEqual([])
  expect(lost(used, offer({}, type, cpu), {})).toEqual([GPU])
})

test('a resource under kubernetes.io may change, even if an earlier release has recorded it', () => {
  const batchCpu = 'kubernetes.io/batch-cpu'
  const before = offer({ [batchCpu]: '2400' })
  expect(before.resources).toEqual({})
  expect(lost({ ...before, resources: { [batchCpu]: '2400' } }, offer({ [batchCpu]: '2390' }), {})).toEqual([])
})

const NODE = { metadata: { name: 'node', uid: 'uid' } } as Node

const slice = (driver: string, count: number, generation = 1, nodeName = 'node'): ResourceSlice => ({
  metadata: { name: 'slice', uid: 'slice' },
  spec: { driver, nodeName, pool: { name: nodeName, generation }, devices: Array.from({ length: count }, () => ({})) },
})

const offerWith = (slices: ResourceSlice[] | undefined) => offerOf(withDevices([NODE], slices)[0]!)

test('devices are counted for each driver, in the newest generation of each pool', () => {
  const slices = [slice('gpu', 8), slice('gpu', 2, 2), slice('gpu', 1, 2), slice('nic', 1), slice('nic', 4, 1, 'other')]
  expect(offerWith(slices).devices).toEqual({ gpu: '3', nic: '1' })
})

test('one driver does not make up for another, and the advice names each', () => {
  const before = offerWith([slice('gpu', 4), slice('nic', 2)])
  const after = offerWith([slice('gpu', 1), slice('fpga', 9)])
  expect(describeLoss(lostResources(before, after, {}))).toBe(
    'offers 1 device of gpu instead of 4, 0 devices of nic instead of 2 (if that is intended, add --allow-lost-resource gpu --allow-lost-resource nic)',
  )
  expect(lost(before, after, { allowLostResources: ['gpu'] })).toEqual(['nic'])
})

test('slices that were not read, before or after the change, are no loss', () => {
  const read = offerWith([slice('gpu', 4)])
  expect(lost(read, offerWith([]), {})).toEqual(['gpu'])
  expect([lost(read, offerWith(undefined), {}), lost(offerWith(undefined), offerWith([]), {})]).toEqual([[], []])
})

test('a node stays the same object when only the slices of other nodes change', () => {
  const [first] = withDevices([NODE], [slice('gpu', 4)])
  expect(withDevices([NODE], [slice('gpu', 4), slice('gpu', 1, 1, 'other')])[0]).toBe(first)
})
