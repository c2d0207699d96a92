import { expect, test } from 'vitest'
import { lossOf } from './losses.ts'

const loss = (resource: string, fields: object = {}, metadata: object = {}, hasSyncer = false) => {
  const [plural = '', ...group] = resource.split('.')
  const object = { metadata: { name: 'a', namespace: 'kube-system', ...metadata }, ...fields }
  return lossOf({ plural, group: group.join('.') } as never, object, { hasSyncer })
}

test.each([
  ['a declared EndpointSlice', loss('endpointslices.discovery.k8s.io')],
  ['a bare pod', loss('pods')],
  ['a Lease', loss('leases.coordination.k8s.io')],
  ['an object that k3s manages', loss('configmaps', {}, { labels: { 'objectset.rio.cattle.io/hash': 'x' } })],
  ['the Service kube-dns', loss('services', {}, { name: 'kube-dns' })],
  ['a PersistentVolume beside a syncer', loss('persistentvolumes', {}, {}, true)],
])('%s is reported as left out', (_title, message) => {
  expect(message).toMatch(/leave this object out.*everyMember/)
})

test('a pinned cluster IP is reported', () => {
  expect(loss('services', { spec: { clusterIP: '10.43.0.9' } })).toContain('another address than 10.43.0.9')
})

test('what a restore brings along is not reported', () => {
  const kept = [
    loss('secrets'),
    loss('deployments.apps'),
    loss('persistentvolumes'),
    loss('services'),
    loss('services', { spec: { clusterIP: 'None' } }),
    loss('pods.example.com'),
  ]
  expect(kept.filter(Boolean)).toEqual([])
})
