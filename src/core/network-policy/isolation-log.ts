/**
 * Keeps the policies and the dropped packets of each isolated pod, for the diagnostics of a failed job. An entry outlives
 * its pod, because a test often deletes its objects before it ends.
 */
import type { DroppedFlow, IsolatedPod } from '../../api/node-api.ts'
import type { SeenFlow } from './flow-tables.ts'
import type { ClusterNetwork, DropCount, FilterPlan } from './plan-filter.ts'
import { closenessOf, type PodEndpoint, qualifiedName } from './policies.ts'

/** The entries by `namespace/name`, from the oldest to the newest. */
export type IsolationLog = ReadonlyMap<string, IsolatedPod>

const MAX_PODS = 1000
const MAX_FLOWS_OF_A_POD = 10
const NOTHING = { ingress: 0, dns: 0, egress: 0 }

const hasDrops = ({ dropped }: IsolatedPod): boolean => Object.values(dropped).some((packets) => packets > 0)

/** Notes the policies of a node's pods. A pod that has lost packets keeps the policies that could have dropped them. */
export function withPolicies(log: IsolationLog, { pods }: FilterPlan): IsolationLog {
  const next = new Map(log)
  for (const { pod, policies: byKind } of pods) {
    const key = qualifiedName(pod)
    const earlier = next.get(key)
    const policies = [...new Set(Object.values(byKind).flat())].sort()
    next.delete(key)
    if (earlier && hasDrops(earlier)) next.set(key, earlier)
    else if (policies.length > 0) next.set(key, { pod: key, policies, dropped: NOTHING })
  }
  return new Map([...next].slice(-MAX_PODS))
}

/** Adds the packets that the rules of `plan` have dropped. The plan says which pod had an address at that time. */
export function withDrops(log: IsolationLog, plan: FilterPlan, counts: readonly DropCount[]): IsolationLog {
  const next = new Map(log)
  for (const { address, kind, packets } of counts) {
    const owner = plan.pods.find(({ pod }) => pod.address === address)
    const entry = owner && next.get(qualifiedName(owner.pod))
    if (!entry) continue
    const policies = [...new Set([...(hasDrops(entry) ? entry.policies : []), ...owner.policies[kind]])]
    next.set(entry.pod, { ...entry, policies, dropped: { ...entry.dropped, [kind]: entry.dropped[kind] + packets } })
  }
  return next
}

interface Rules {
  readonly plan: FilterPlan
  /** The policies of the plan, and every pod that has had an address since its rules were written. */
  readonly network: ClusterNetwork
}

/** Adds the peers and ports of the packets that these rules have dropped. `now` is in epoch seconds. */
export function withFlows(log: IsolationLog, rules: Rules, seen: readonly SeenFlow[], now: number): IsolationLog {
  const next = new Map(log)
  const byAddress = Map.groupBy(seen, ({ kind, from, to }) => (kind === 'ingress' ? to : from))
  for (const owner of rules.plan.pods) {
    const entry = next.get(qualifiedName(owner.pod))
    const own = byAddress.get(owner.pod.address)
    if (!entry || !own) continue
    const latest = own.toSorted((a, b) => a.age - b.age).slice(0, MAX_FLOWS_OF_A_POD)
    const all = [...latest.map((flow) => flowOf(flow, owner, rules.network, now)), ...(entry.flows ?? [])]
    const distinct = Map.groupBy(all, ({ kind, peer, port }) => `${kind} ${peer} ${port}`).values()
    next.set(entry.pod, { ...entry, flows: [...distinct].flatMap(([last]) => last ?? []).slice(0, MAX_FLOWS_OF_A_POD) })
  }
  return next
}

function flowOf(
  { kind, protocol, from, to, port, age }: SeenFlow,
  { pod, policies }: FilterPlan['pods'][number],
  network: ClusterNetwork,
  now: number,
): DroppedFlow {
  const address = kind === 'ingress' ? from : to
  const known = kind === 'dns' ? network.dns.pod : network.pods.find((one) => one.address === address)
  // An address without a pod has no namespace, so only an `ipBlock` can match it.
  const peer: PodEndpoint = known ?? { address, namespace: '', name: '', labels: {}, namespaceLabels: {}, ports: [] }
  const [direction, ends] =
    kind === 'ingress'
      ? (['Ingress', { from: peer, to: pod }] as const)
      : (['Egress', { from: pod, to: peer }] as const)
  const closeness = (name: string): number => {
    const policy = network.policies.find(({ metadata }) => qualifiedName(metadata) === name)
    return policy ? closenessOf(policy, direction, { ...ends, protocol, port }) : 0
  }
  const outside = address === network.dns.address ? `the control node ${address}` : address
  return {
    kind,
    peer: known ? qualifiedName(known) : outside,
    port: protocol === 'TCP' ? `${port}` : `${port}/${protocol}`,
    at: now - age,
    policies: policies[kind].toSorted((a, b) => closeness(b) - closeness(a)),
  }
}
