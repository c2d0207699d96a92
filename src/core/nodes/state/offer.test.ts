import { expect, test } from 'vitest'
import type { Node } from '../../../api/builtin/node.ts'
import { lostResources, offerOf } from './offer.ts'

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
