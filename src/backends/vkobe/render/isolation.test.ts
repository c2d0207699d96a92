import { describe, expect, it } from 'vitest'
import { wrongFlows } from '../../../../test/contract/vkobe-flows.ts'
import { isAllowed, isAllowedBy, type Party, PLUGINS } from '../../../../test/support/checks/network-flows.ts'
import { VKOBE_DEFAULTS, type VkobeSettings } from '../../../api/v1alpha1/backend-vkobe.ts'
import { selectorOf } from '../../parts/render/manifest.ts'
import { PLACEHOLDER_FACTS, type VkobeInput } from './input.ts'
import { guestIsolation, networkPolicies, servicePolicyOf } from './isolation.ts'

const inputOf = (vkobe: Partial<VkobeSettings> = {}, more: Partial<VkobeInput> = {}): VkobeInput => ({
  ...PLACEHOLDER_FACTS,
  name: 'm',
  namespace: 'kobe',
  guestNamespace: 'vkobe-m',
  helperNamespaces: ['kobe'],
  hostApi: { addresses: ['10.0.0.1'], port: 6443 },
  hostApiService: { addresses: ['172.20.0.1'], port: 443 },
  backend: { type: 'vkobe', vkobe: { ...VKOBE_DEFAULTS, ...vkobe } },
  cluster: { version: 'v1.34', servers: 1, serverArgs: [] },
  ...more,
})
const rendered = (input: VkobeInput) => networkPolicies(input)
const guest: Party = { address: '10.200.0.2', namespace: 'vkobe-m' }
const member: Party = { address: '10.200.0.3', namespace: 'kobe', labels: selectorOf(inputOf(), 'server') }
const operator: Party = { address: '10.200.0.4', namespace: 'kobe', labels: { 'app.kubernetes.io/name': 'kobe' } }
const hostApi: Party = { address: '10.0.0.1', service: { address: '172.20.0.1', port: '443/TCP' } }
const parties = { guest, member, operator, hostApi, hostApiPort: 6443 }

describe('the isolation of a vkobe member', () => {
  it.each(PLUGINS)('allows the flows of the table and blocks the others, with the network plugin %s', (plugin) => {
    expect(wrongFlows(rendered(inputOf({}, { hasCilium: plugin === 'cilium' })), parties, plugin)).toEqual([])
  })

  it.each([
    ['standard', []],
    ['amazon', ['member to hostApi on 6443/TCP', 'member to hostDns on 53/UDP']],
    ['cilium', ['member to hostApi on 6443/TCP']],
  ] as const)(
    'would not do with the rules that the spec hash contains, with the network plugin %s',
    (plugin, blocked) => {
      const { hostApiService: _, ...input } = inputOf({}, { forFingerprint: true })
      const wrong = wrongFlows(rendered(input), parties, plugin)
      const missing = [...blocked, 'member to openShiftDns on 5353/UDP'].map((flow) => `${flow} must be allowed`)
      expect(wrong.filter((flow) => flow.endsWith('allowed'))).toEqual(missing)
      expect(wrong).toContain('guest to 198.19.0.1 on 80/TCP must be blocked')
    },
  )

  it.each(PLUGINS)('lets the member ask a resolver that is no pod, with the network plugin %s', (plugin) => {
    const inputs = [
      inputOf({}, { resolvers: ['169.254.20.10'] }),
      inputOf({ allowControlPlaneEgress: [{ cidr: '169.254.20.10/32', ports: [53] }] }),
    ]
    const reaches = (port: string) =>
      inputs.map((input) =>
        isAllowedBy(plugin, rendered(input), { own: member, other: { address: '169.254.20.10' }, port }),
      )
    expect([...reaches('53/UDP'), ...reaches('80/TCP')]).toEqual([true, true, false, false])
  })

  it('blocks the ranges that the pool lists, for the guest and the member', () => {
    const policies = rendered(inputOf({ blockEgress: ['2001:db8:1::/56', '203.0.113.0/25', 'fd00::/8'] }))
    const reaches = (address: string) => [guest, member].map((from) => isAllowed(policies, from, { address }, '80/TCP'))
    expect(['2001:db8:1::5', '203.0.113.5'].flatMap(reaches)).not.toContain(true)
    expect(['2001:db8:2::5', '203.0.113.200'].flatMap(reaches)).not.toContain(false)
    // An API server refuses an exception that lies outside its range.
    expect(JSON.stringify(policies)).not.toContain('fd00::')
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

  it("admits the pool's ingress controller to the guest, and opens nothing else", () => {
    const allowFrom = [{ namespace: 'edge' }, { cidr: '10.9.0.0/24' }]
    const policies = rendered(
      inputOf({ ingress: { domain: 'example.test', className: 'c', scheme: 'https', allowFrom } }),
    )
    for (const controller of [{ address: '10.200.0.9', namespace: 'edge' }, { address: '10.9.0.1' }]) {
      const reaches = (to: Party) => isAllowed(policies, controller, to, '8443/TCP')
      expect([guest, member].map(reaches)).toEqual([true, false])
      expect(isAllowed(rendered(inputOf()), controller, guest, '8443/TCP')).toBe(false)
    }
    expect(wrongFlows(policies, parties)).toEqual([])
  })

  it('allows the types of Service that have a quota, and keeps the other defaults', () => {
    const input = inputOf({ quota: { 'services.nodeports': 2 } })
    expect([inputOf(), input].map(servicePolicyOf)).toEqual([{ serviceTypes: [] }, { serviceTypes: ['NodePort'] }])
    expect(guestIsolation(input)[0]?.spec).toMatchObject({ hard: { 'services.nodeports': 2, pods: 250 } })
  })

  it('gives load balancers node ports, unless the pool allows none', () => {
    const inputs = [{}, { 'services.nodeports': 0 }].map((more) =>
      inputOf({ quota: { 'services.loadbalancers': 2, ...more } }),
    )
    const serviceTypes = ['LoadBalancer']
    expect(inputs.map(servicePolicyOf)).toEqual([{ serviceTypes, loadBalancerNodePorts: true }, { serviceTypes }])
    expect(inputs.map((input) => guestIsolation(input)[0]?.spec)).toMatchObject([
      { hard: { 'services.nodeports': 20 } },
      { hard: { 'services.nodeports': 0 } },
    ])
  })
})
