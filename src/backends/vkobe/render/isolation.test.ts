import { describe, expect, it } from 'vitest'
import { wrongFlows } from '../../../../test/contract/vkobe-flows.ts'
import { isAllowed, type Party } from '../../../../test/support/checks/network-flows.ts'
import { VKOBE_DEFAULTS, type VkobeSettings } from '../../../api/v1alpha1/backend-vkobe.ts'
import { selectorOf } from '../../../backend-parts/render/manifest.ts'
import { PLACEHOLDER_FACTS, type VkobeInput } from './input.ts'
import { guestIsolation, memberPolicy, serviceTypesOf } from './isolation.ts'

const inputOf = (vkobe: Partial<VkobeSettings> = {}, more: Partial<VkobeInput> = {}): VkobeInput => ({
  ...PLACEHOLDER_FACTS,
  name: 'm',
  namespace: 'kobe',
  guestNamespace: 'vkobe-m',
  helperNamespaces: ['kobe'],
  hostApi: { addresses: ['10.0.0.1'], port: 6443 },
  backend: { type: 'vkobe', vkobe: { ...VKOBE_DEFAULTS, ...vkobe } },
  cluster: { version: 'v1.34', servers: 1, serverArgs: [] },
  ...more,
})
const rendered = (input: VkobeInput) => [...guestIsolation(input), ...memberPolicy(input)]
const guest: Party = { address: '10.200.0.2', namespace: 'vkobe-m' }
const member: Party = { address: '10.200.0.3', namespace: 'kobe', labels: selectorOf(inputOf(), 'server') }
const operator: Party = { address: '10.200.0.4', namespace: 'kobe', labels: { 'app.kubernetes.io/name': 'kobe' } }
const parties = { guest, member, operator, hostApi: { address: '10.0.0.1' }, hostApiPort: 6443 }

describe('the isolation of a vkobe member', () => {
  it('allows the flows of the table and blocks the others', () => {
    expect(wrongFlows(rendered(inputOf()), parties)).toEqual([])
  })

  it("admits Velero's pod only where the operator runs Velero", () => {
    expect(wrongFlows(rendered(inputOf({}, { helperNamespaces: ['kobe', 'velero'] })), parties)).toEqual([
      'velero to member on 8443/TCP must be blocked',
    ])
  })

  it('blocks nothing if the pool turns the policies off', () => {
    expect(wrongFlows(rendered(inputOf({ networkPolicy: false })), parties)).toContain(
      'guest to hostApi on 6443/TCP must be blocked',
    )
  })

  it.each([
    ['allowEgress', inputOf({ allowEgress: [{ cidr: '10.1.2.3/32', ports: [2379] }] }), [true, false]],
    ['allowControlPlaneEgress', inputOf({ allowControlPlaneEgress: [{ cidr: '10.1.0.0/16' }] }), [false, true]],
    ['a store', inputOf({}, { storeEndpoints: ['https://10.1.2.3:2379'] }), [false, true]],
  ])('opens %s for either the guest or the member', (_what, input, expected) => {
    const reaches = (from: Party) => isAllowed(rendered(input), from, { address: '10.1.2.3' }, '2379/TCP')
    expect([guest, member].map(reaches)).toEqual(expected)
  })

  it('admits outside clients to what the pool exposes', () => {
    const cluster = { ...inputOf().cluster, expose: { exposeType: 'NodePort' } }
    const policies = rendered(inputOf({ quota: { 'services.loadbalancers': '1' } }, { cluster }))
    const admits = (to: Party) => isAllowed(policies, { address: '203.0.113.1' }, to, '8443/TCP')
    expect([guest, member].map(admits)).toEqual([true, true])
  })

  it('allows the types of Service that have a quota, and keeps the other defaults', () => {
    const input = inputOf({ quota: { 'services.nodeports': 2 } })
    expect([serviceTypesOf(inputOf()), serviceTypesOf(input)]).toEqual([[], ['NodePort']])
    expect(guestIsolation(input)[0]?.spec).toMatchObject({ hard: { 'services.nodeports': 2, pods: 250 } })
  })
})
