import { BlockList } from 'node:net'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { NetworkPolicy } from '../../api/builtin/networking.ts'
import { rangesOf } from './address-ranges.ts'
import { flowsIn } from './flow-tables.ts'
import { withDrops, withFlows, withPolicies } from './isolation-log.ts'
import { type ClusterNetwork, dropCountsIn, planFilter, renderRestore } from './plan-filter.ts'
import { blockersOf, type PodEndpoint } from './policies.ts'

type Spec = NonNullable<NetworkPolicy['spec']>
type Packet = Readonly<Record<'-s' | '-d' | '-p', string> & { port: number }>

const podAt = (address: string, namespace: string, app: string, web = 80): PodEndpoint => ({
  namespace,
  name: app,
  address,
  labels: { app },
  namespaceLabels: { name: namespace },
  ports: [{ name: 'web', containerPort: web }],
})
const WEB = podAt('10.244.1.2', 'shop', 'web')
const DB = podAt('10.244.1.3', 'shop', 'db', 81)
const PODS = [WEB, DB, podAt('10.244.2.2', 'shop', 'job'), podAt('10.244.2.3', 'other', 'web', 81)]
const NODES = ['10.244.1.0/24', '10.244.2.0/24'] as const
const DNS = {
  address: '172.17.0.2',
  pod: { ...podAt('10.244.0.1', 'kube-system', 'dns'), ports: [{ name: 'dns', protocol: 'UDP', containerPort: 53 }] },
}

const policyOf = (spec: Spec, namespace = 'shop', name = 'a'): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { namespace, name, uid: name },
  spec,
})
const networkOf = (...policies: NetworkPolicy[]): ClusterNetwork => ({
  policies,
  pods: PODS,
  dns: DNS,
  exempt: '10.245.0.1',
})
const DENY_ALL = policyOf({ policyTypes: ['Ingress', 'Egress'] })

function isIn(address: string, range: string): boolean {
  const [network = '', bits = '32'] = range.split('/')
  const list = new BlockList()
  list.addSubnet(network, Number(bits))
  return list.check(address)
}

/** Walks through the rules as the kernel does with the first packet of a connection that the node has not sent itself. */
function verdictOf(rules: readonly string[], packet: Packet, chain = 'KOBE-POLICIES'): string | undefined {
  const matches = (rule: string): boolean =>
    !/conntrack|addrtype/.test(rule) &&
    [...rule.matchAll(/ (-s|-d|-p|--dport) (\S+)/g)].every(([, flag, value = '']) => {
      if (flag === '-s' || flag === '-d') return isIn(packet[flag], value)
      const [first = 0, last = first] = value.split(':').map(Number)
      return flag === '-p' ? packet['-p'] === value : packet.port >= first && packet.port <= last
    })
  for (const rule of rules.filter((one) => one.startsWith(`-A ${chain} `) && matches(one))) {
    const target = rule.split(' ').at(-1) ?? ''
    if (target === 'RETURN') return undefined
    const verdict = target.startsWith('KOBE-') ? verdictOf(rules, packet, target) : target
    if (verdict !== undefined) return verdict
  }
  return undefined
}

function passes(network: ClusterNetwork, from: string, to: string, at: string): boolean {
  const [port, protocol = 'TCP'] = at.split('/')
  const packet = { '-s': from, '-d': to, '-p': protocol.toLowerCase(), port: Number(port) }
  return NODES.every((node) => verdictOf(planFilter(network, node).rules, packet) !== 'DROP')
}

describe('the rules of the nodes', () => {
  it('are empty on a node none of whose pods a policy affects', () => {
    const network = networkOf(policyOf({ podSelector: { matchLabels: { app: 'db' } }, policyTypes: ['Ingress'] }))
    expect(NODES.map((node) => planFilter(network, node).rules.length > 0)).toEqual([true, false])
  })

  const app = (name: string) => ({ matchLabels: { app: name } })
  const other = { matchLabels: { name: 'other' } }
  it.each<[string, NonNullable<Spec['ingress']>, string[]]>([
    ['no rule', [], []],
    ['an empty rule', [{}], ['shop/web', 'shop/job', 'other/web']],
    ['a pod selector', [{ from: [{ podSelector: app('web') }] }], ['shop/web']],
    ['both selectors in one peer', [{ from: [{ podSelector: app('job'), namespaceSelector: other }] }], []],
    ['two peers', [{ from: [{ podSelector: app('job') }, { namespaceSelector: other }] }], ['shop/job', 'other/web']],
    ['an ipBlock', [{ from: [{ ipBlock: { cidr: '10.244.2.0/24', except: ['10.244.2.3/32'] } }] }], ['shop/job']],
    ['an IPv6 block', [{ from: [{ ipBlock: { cidr: '::/0' } }] }], []],
    ["the receiver's named port", [{ from: [{ podSelector: app('web') }], ports: [{ port: 'web' }] }], ['shop/web']],
    ['a name that no port has', [{ ports: [{ port: 'metrics' }] }], []],
    ['another protocol', [{ ports: [{ protocol: 'UDP' }] }], []],
    ['a range of ports', [{ from: [{ namespaceSelector: other }], ports: [{ port: 70, endPort: 81 }] }], ['other/web']],
  ])('with %s, let the right pods in', (_, ingress, expected) => {
    const network = networkOf(policyOf({ podSelector: app('db'), policyTypes: ['Ingress'], ingress }))
    const admitted = PODS.filter((pod) => pod !== DB && passes(network, pod.address, DB.address, '81'))
    expect(admitted.map(({ namespace, name }) => `${namespace}/${name}`)).toEqual(expected)
  })

  const kubeSystem = { namespaceSelector: { matchLabels: { name: 'kube-system' } } }
  it.each<[string, NonNullable<Spec['egress']>, boolean]>([
    ['no rule', [], false],
    ['port 53 anywhere', [{ ports: [{ protocol: 'UDP', port: 53 }] }], true],
    ['only TCP', [{ ports: [{ port: 53 }] }], false],
    ['the named port', [{ to: [kubeSystem], ports: [{ protocol: 'UDP', port: 'dns' }] }], true],
    ['all of kube-system', [{ to: [kubeSystem] }], true],
    ['other pods of kube-system', [{ to: [{ ...kubeSystem, podSelector: app('proxy') }] }], false],
    ["the pods' range", [{ to: [{ ipBlock: { cidr: '10.244.0.0/16' } }] }], true],
    ['only public addresses', [{ to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] }], false],
  ])('with egress to %s, treat DNS as a pod of kube-system', (_, egress, isAllowed) => {
    const network = networkOf(policyOf({ policyTypes: ['Egress'], egress }))
    expect(passes(network, WEB.address, DNS.address, '53/UDP')).toBe(isAllowed)
  })

  it("do not open the API server's port to a pod that may call kube-system", () => {
    const network = networkOf(policyOf({ policyTypes: ['Egress'], egress: [{ to: [kubeSystem] }] }))
    expect(passes(network, WEB.address, DNS.address, '6443')).toBe(false)
  })

  it('block DNS under a denial in kube-system, and name that policy', () => {
    const network = networkOf(policyOf({ policyTypes: ['Ingress'] }, 'kube-system'))
    expect(passes(network, WEB.address, DNS.address, '53/UDP')).toBe(false)
    expect(planFilter(network, NODES[0]).pods[0]?.policies).toEqual({ dns: ['kube-system/a'], ingress: [], egress: [] })
  })

  it('let only the exempt address through a denial', () => {
    const results = ['10.245.0.1', DNS.address].map((from) => passes(networkOf(DENY_ALL), from, WEB.address, '80'))
    expect(results).toEqual([true, false])
  })

  it('block exactly the connections that the policies forbid', async () => {
    const few = <T>(...values: T[]) => fc.array(fc.constantFrom(...values), { maxLength: 2 })
    const block = { ipBlock: { cidr: '10.244.0.0/16', except: ['10.244.1.3/32'] } }
    const peers = few<object>({ podSelector: app('web') }, { podSelector: {} }, { namespaceSelector: other }, block)
    const ports = few<object>({ port: 80 }, { port: 'web' }, { protocol: 'UDP' }, { port: 81, endPort: 90 })
    const spec = fc.record({
      podSelector: fc.constantFrom({}, app('web'), app('db')),
      policyTypes: few('Ingress', 'Egress'),
      ingress: fc.array(fc.record({ from: peers, ports }), { maxLength: 2 }),
      egress: fc.array(fc.record({ to: peers, ports }), { maxLength: 2 }),
    })
    const policies = fc.array(fc.tuple(spec, fc.constantFrom('shop', 'other')), { minLength: 1, maxLength: 3 })
    const pod = fc.constantFrom(...PODS)
    const call = fc.record({
      from: pod,
      to: pod,
      protocol: fc.constantFrom('TCP', 'UDP'),
      port: fc.constantFrom(80, 81, 99),
    })
    const agrees = fc.property(policies, call, (specs, connection) => {
      const network = networkOf(...specs.map(([one, namespace]) => policyOf(one, namespace)))
      const { from, to, port, protocol } = connection
      return (
        passes(network, from.address, to.address, `${port}/${protocol}`) ===
        (blockersOf(network.policies, connection).length === 0)
      )
    })
    await fc.assert(agrees, { numRuns: 1000 })
  })
})

it('an ipBlock is split around its exceptions', () => {
  expect(rangesOf({ cidr: '0.0.0.0/0', except: ['192.0.0.0/2', '0.0.0.0/2'] })).toEqual(['64.0.0.0/2', '128.0.0.0/2'])
  expect(rangesOf({ cidr: '10.0.0.7/24' })).toEqual(['10.0.0.0/24'])
})

it('a restore deletes the chains that are no longer needed, and hooks in only once', () => {
  const saved = ':KOBE-POLICIES - [0:0]\n:KOBE-EGRESS-0 - [0:0]\n:OTHER - [0:0]\n[5:300] -A INPUT -j KOBE-POLICIES\n'
  expect(renderRestore([], saved).trim().split('\n')).toEqual([
    '*mangle',
    ':KOBE-POLICIES - [0:0]',
    ':KOBE-EGRESS-0 - [0:0]',
    '-X KOBE-EGRESS-0',
    '-A POSTROUTING -j KOBE-POLICIES',
    'COMMIT',
  ])
})

it('dropped packets add up, and stay with their policy after it is deleted', () => {
  const [denied, open] = [planFilter(networkOf(DENY_ALL), NODES[0]), planFilter(networkOf(), NODES[0])]
  const counts = dropCountsIn(`[3:180] -A KOBE-EGRESS -s 10.244.1.2/32 -m comment --comment "egress:10.244.1.2" -j DROP
[0:0] -A KOBE-INGRESS -d 10.244.1.3/32 -m comment --comment "ingress:10.244.1.3" -j DROP`)
  const log = withDrops(withDrops(withPolicies(new Map(), denied), denied, counts), denied, counts)
  expect([...log.keys()]).toEqual(['shop/web', 'shop/db'])
  expect([...withPolicies(log, open).values()]).toEqual([
    { pod: 'shop/web', policies: ['shop/a'], dropped: { ingress: 0, dns: 0, egress: 6 } },
  ])
})

it('a drop names its flow, and only the policies that could have caused it, the closest first', () => {
  const egress = (name: string, ...rules: object[]) =>
    policyOf({ policyTypes: ['Egress'], egress: rules }, 'shop', name)
  const toDb = { to: [{ podSelector: { matchLabels: { app: 'db' } } }], ports: [{ port: 80 }] }
  const network = networkOf(
    policyOf({ policyTypes: ['Ingress'] }, 'shop', 'a-in'),
    egress('b-deny'),
    egress('c-db', toDb),
  )
  const plan = planFilter(network, NODES[0])
  const tables = `/proc/net/ipt_hashlimit/egress-tcp-7:86390 10.244.1.2:0->10.244.1.3:81 32000 160000 32000
/proc/net/ipt_hashlimit/egress-tcp-7:86398 10.244.1.2:0->172.17.0.2:6443 32000 160000 32000
/proc/net/ipt_hashlimit/egress-udp-6:86399 10.244.1.2:0->10.244.1.3:99 32000 160000 32000`
  const counted = withDrops(withPolicies(new Map(), plan), plan, [{ address: WEB.address, kind: 'egress', packets: 4 }])
  const later = planFilter(networkOf(...network.policies, egress('d-later')), NODES[0])
  expect(
    withPolicies(withFlows(counted, { plan, network }, flowsIn(tables, 7), 1000), later).get('shop/web'),
  ).toMatchObject({
    policies: ['shop/b-deny', 'shop/c-db'],
    flows: [
      { peer: 'the control node 172.17.0.2', port: '6443', at: 998 },
      { peer: 'shop/db', port: '81', at: 990, policies: ['shop/c-db', 'shop/b-deny'] },
    ],
  })
})
