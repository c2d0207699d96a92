import { expect, it } from 'vitest'
import { meta } from '../../../../test/support/fixtures/workloads.ts'
import type { Endpoints } from '../../../api/builtin/core.ts'
import type { EndpointSlice } from '../../../api/builtin/networking.ts'
import { type ObservedMirror, planMirror } from './plan-mirror.ts'

const ports = [{ port: 80, protocol: 'TCP' }]
const endpointsOf = (...ips: string[]): Endpoints => ({
  metadata: meta('db'),
  subsets: [{ addresses: ips.map((ip) => ({ ip })), notReadyAddresses: [{ ip: '192.0.2.9' }], ports }],
})
const service = { metadata: meta('db'), spec: {} }
const endpoints = endpointsOf('192.0.2.1', '2001:db8::1')
const slices = planMirror({ endpoints, service, slices: [] }).actions.flatMap((action, at) =>
  action.kind === 'Create'
    ? { ...(action.object as EndpointSlice), metadata: { ...action.object.metadata, ...meta(`db-${at}`) } }
    : [],
)

it('Endpoints get one slice for each address family', () => {
  const metadata = { labels: { 'kubernetes.io/service-name': 'db' }, ownerReferences: [{ kind: 'Endpoints' }] }
  const listed = (ip: string, ready: boolean) => ({ addresses: [ip], conditions: { ready } })
  expect(slices).toMatchObject([
    { metadata, addressType: 'IPv4', endpoints: [listed('192.0.2.1', true), listed('192.0.2.9', false)] },
    { metadata, addressType: 'IPv6', endpoints: [listed('2001:db8::1', true)], ports: [{ name: '', port: 80 }] },
  ])
})

const skipped = meta('db', { labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } })

it.each<[string, Partial<ObservedMirror>, string[]]>([
  ['stay while nothing changes', {}, []],
  ['follow the addresses', { endpoints: endpointsOf('192.0.2.2') }, ['Replace', 'Delete']],
  ['go when the Service gets a selector', { service: { ...service, spec: { selector: {} } } }, ['Delete', 'Delete']],
  ['go with the Service', { service: undefined }, ['Delete', 'Delete']],
  ['go when the Endpoints opt out', { endpoints: { ...endpoints, metadata: skipped } }, ['Delete', 'Delete']],
])('mirrored slices %s', (_rule, change, actions) => {
  expect(planMirror({ endpoints, service, slices, ...change }).actions.map(({ kind }) => kind)).toEqual(actions)
})
