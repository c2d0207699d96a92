/**
 * Says which packets NetworkPolicies have dropped. A job may deny some on purpose, so the likely cause of its failure
 * comes first: what concerns a pod that is not ready, and then what was dropped last. The cluster may have sent any shape.
 */
import { isRecord } from '../base/is-record.ts'
import { plural } from '../base/plural.ts'
import { someOf } from '../base/some-of.ts'

const MAX_GROUPS = 5
const MAX_FLOWS_SHOWN = 2
const DROPPED = { egress: 'outgoing packet', dns: 'DNS packet', ingress: 'incoming packet' }
const DNS_ADVICE =
  'to allow DNS, add an egress rule for port 53 of the pods k8s-app=kube-dns in the namespace kube-system'

type Fields = Readonly<Record<string, unknown>>
const each = (value: unknown): Fields[] => (Array.isArray(value) ? value.filter(isRecord) : [])
const namesIn = (value: unknown): string[] => [value ?? []].flat().map(String)

interface Urgency {
  readonly isUnready: boolean
  readonly at: number
}

interface Isolated extends Urgency {
  readonly name: string
  readonly dropped: Readonly<Record<string, number>>
  readonly policies: readonly string[]
  readonly flows: readonly string[]
}

const mostUrgentFirst = (a: Urgency, b: Urgency): number => Number(b.isUnready) - Number(a.isUnready) || b.at - a.at

function describeFlow({ kind, peer, port }: Fields): string {
  if (kind === 'dns') return 'to the DNS'
  return kind === 'ingress' ? `from ${peer} to port ${port}` : `to ${peer} port ${port}`
}

function isolatedOf({ pod, policies, dropped, flows }: Fields, unready: ReadonlySet<string>): Isolated {
  const counts = Object.keys(DROPPED).map((kind) => [kind, Number(isRecord(dropped) && dropped[kind]) || 0] as const)
  const lost = counts.filter(([, packets]) => packets > 0)
  const shown = each(flows)
    .map((flow) => ({ flow, isUnready: unready.has(String(flow['peer'])), at: Number(flow['at']) || 0 }))
    .sort(mostUrgentFirst)
    .slice(0, MAX_FLOWS_SHOWN)
  return {
    name: String(pod),
    dropped: Object.fromEntries(lost),
    policies: [...new Set([...shown.flatMap(({ flow }) => namesIn(flow['policies'])), ...namesIn(policies)])],
    flows: [...new Set(shown.map(({ flow }) => describeFlow(flow)))],
    isUnready: lost.length > 0 && (unready.has(String(pod)) || shown[0]?.isUnready === true),
    at: shown[0]?.at ?? Math.min(1, lost.length) - 1,
  }
}

function describeGroup(group: readonly Isolated[]): string {
  const { policies = [], flows = [] } = group[0] ?? {}
  const drops = Object.entries(DROPPED).flatMap(([kind, noun]) => {
    const packets = group.reduce((sum, { dropped }) => sum + (dropped[kind] ?? 0), 0)
    return packets > 0 ? plural(packets, noun) : []
  })
  const last = flows.length === 0 ? '' : `, last ${flows.join(' and ')}`
  const names = someOf(group.map(({ name }) => name))
  return `pods ${names}: networkpolicies ${someOf(policies)} dropped ${drops.join(', ') || 'no packet'}${last}`
}

/** Returns a line for each group of pods that have lost the same packets to the same policies. `unready` has pods as `namespace/name`. */
export function policyLines(isolatedPods: unknown, unready: ReadonlySet<string>): string[] {
  const pods = each(isolatedPods).map((pod) => isolatedOf(pod, unready))
  const keyOf = ({ dropped, policies, flows, isUnready }: Isolated): string =>
    JSON.stringify([Object.keys(dropped), policies, flows, isUnready])
  const groups = [...Map.groupBy(pods.sort(mostUrgentFirst), keyOf).values()]
  const more = groups.slice(MAX_GROUPS).flat().length
  return [
    ...groups.slice(0, MAX_GROUPS).map(describeGroup),
    ...(more > 0 ? [plural(more, 'more pod')] : []),
    ...(pods.some(({ dropped }) => dropped['dns']) ? [DNS_ADVICE] : []),
  ].map((line) => `isolated: ${line}`)
}
