import { expect, it } from 'vitest'
import type { StoredObject } from '../registry/resource-definition.ts'
import { createMemoryPersistence } from '../store/persistence.ts'
import { Store } from '../store/store.ts'
import { endpointAddress, podAddress, serviceAddress } from './addresses.ts'

const WEB = { namespace: 'default', name: 'web' }

function storeWith(ip: string, endpoint: object = {}): Store {
  const store = new Store({ persistence: createMemoryPersistence(), watchHistory: 1, onError: () => undefined })
  const put = (resource: string, fields: object): void => {
    const labels = { 'kubernetes.io/service-name': 'web' }
    const metadata = { ...WEB, uid: resource, resourceVersion: '', creationTimestamp: '', labels }
    store.put(
      resource,
      'default/web',
      { apiVersion: 'v1', kind: 'Any', metadata, ...fields } as StoredObject,
      undefined,
    )
  }
  put('pods', { spec: { containers: [{}, { ports: [{ containerPort: 8080 }] }] }, status: { podIP: ip } })
  put('services', { spec: { clusterIP: ip, ports: [{ name: 'http', port: 80 }] } })
  put('endpointslices.discovery.k8s.io', {
    ports: [{ name: 'http', port: 8081 }],
    endpoints: [{ addresses: ['192.0.2.99'], targetRef: { kind: 'Pod', name: 'web' }, ...endpoint }],
  })
  return store
}

it("finds a pod's first port, and the pod behind a Service's port", () => {
  const store = storeWith('192.0.2.1')
  expect(podAddress(store, WEB, '')).toEqual({ host: '192.0.2.1', port: 8080 })
  for (const port of ['http', '80'])
    expect(endpointAddress(store, WEB, port)).toEqual({ host: '192.0.2.1', port: 8081 })
  expect(() => podAddress(store, WEB, 'http')).toThrow('invalid port "http"')
})

it.each([
  ['is not ready', { conditions: { ready: false } }],
  ['is no pod', { targetRef: undefined }],
])('leaves out an endpoint that %s', (_why, endpoint) => {
  expect(() => endpointAddress(storeWith('192.0.2.1', endpoint), WEB, 'http')).toThrow('no endpoints available')
})

it.each(['127.0.0.1', '0.0.0.0', '169.254.0.1', '224.0.0.1', '::1', '::ffff:127.0.0.1', 'fe80::1', 'localhost'])(
  'gives no address for %s',
  (ip) => {
    const store = storeWith(ip)
    expect(() => podAddress(store, WEB, '80')).toThrow('address not allowed')
    expect(() => endpointAddress(store, WEB, 'http')).toThrow('address not allowed')
    expect(() => serviceAddress(store, { ...WEB, port: 443 })).toThrow('address not allowed')
  },
)
