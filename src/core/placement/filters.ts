/**
 * Decides whether a pod can run on a node, and why not. The filters, their order and their messages are modelled on the
 * default kube-scheduler, and the first filter that rejects a node gives the reason. Node operations, their preview and
 * the simulated scheduler all use them.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { memoize } from '../../base/memoize.ts'
import { nodeMatches } from './node-affinity.ts'
import { existingAntiAffinity, podAffinity, podAntiAffinity } from './pod-affinity.ts'
import { type FixedAmounts, hostPortsOf, requestsOf, shareHostPort } from './requests.ts'
import { type Filter, freeOn, type NodeCheck, rejectUnless, type Snapshot, tally } from './snapshot.ts'
import { CORDON_TAINT, isTolerated, NO_SCHEDULE, NOT_READY_TAINT, untolerated } from './taints.ts'
import { topologySpread } from './topology-spread.ts'
import { volumeAffinity, volumeLimits, volumeZone } from './volume-filters.ts'

export const DEFAULT_SCHEDULER = 'default-scheduler'
export const UNSCHEDULABLE = 'node(s) were unschedulable'
export const NOT_READY = 'node(s) were not ready'

/**
 * Rejects nodes that are cordoned, not Ready, or have a taint that the pod does not tolerate. It reads the Ready
 * condition directly, because the not-ready taint that the real scheduler uses follows it only a moment later.
 */
const taints: Filter = ({ spec }) => {
  const tolerations = spec?.tolerations
  const ignoresCordon = isTolerated(CORDON_TAINT, tolerations)
  const ignoresReadiness = isTolerated({ key: NOT_READY_TAINT, effect: NO_SCHEDULE }, tolerations)
  return ({ node, isOpen }) => {
    if (isOpen) return undefined
    if (node.spec?.unschedulable && !ignoresCordon) return [UNSCHEDULABLE]
    if (!hasReadyCondition(node) && !ignoresReadiness) return [NOT_READY]
    const taint = untolerated(node.spec?.taints, tolerations)
    return taint && [`node(s) had untolerated taint {${taint.key}: ${taint.value ?? ''}}`]
  }
}

const nodeAffinity: Filter = ({ spec }) =>
  spec?.nodeSelector === undefined && spec?.affinity?.nodeAffinity === undefined
    ? undefined
    : rejectUnless(({ node }) => nodeMatches(spec, node), "node(s) didn't match Pod's node affinity/selector")

export const hostPorts: Filter = (pod) => {
  if (hostPortsOf(pod).length === 0) return undefined
  return rejectUnless(
    ({ residents }) => !residents.some((resident) => shareHostPort(pod, resident.pod)),
    "node(s) didn't have free ports for the requested pod ports",
  )
}

/**
 * Rejects nodes that lack the resources that the pod requests. Unlike the other filters, it gives a reason for each
 * resource that is missing.
 */
export const resources: Filter = (pod) => roomFor(requestsOf(pod))

const roomFor = memoize((requests: FixedAmounts): NodeCheck => {
  const wanted = [...requests]
    .filter(([, amount]) => amount > 0)
    .map(([resource, amount]) => ({ resource, amount, reasons: [shortageOf(resource)] }))
  return (host) => {
    const free = freeOn(host)
    let missing: readonly string[] | undefined
    for (const { resource, amount, reasons } of wanted)
      if (amount > (free.get(resource) ?? 0)) missing = missing === undefined ? reasons : [...missing, ...reasons]
    return missing
  }
})

export const shortageOf = (resource: string): string =>
  resource === 'pods' ? 'Too many pods' : `Insufficient ${resource}`

const FILTERS: readonly Filter[] = [
  taints,
  nodeAffinity,
  hostPorts,
  resources,
  volumeLimits,
  volumeAffinity,
  volumeZone,
  topologySpread,
  podAffinity,
  podAntiAffinity,
  existingAntiAffinity,
]

/** Returns a function that runs all filters for this pod on a node. It is valid only until the snapshot changes. */
export function checkFor(pod: TrimmedPod, snapshot: Snapshot): NodeCheck {
  const checks = FILTERS.map((filter) => filter(pod, snapshot)).filter((check) => check !== undefined)
  return (host) => {
    for (const check of checks) {
      const reasons = check(host)
      if (reasons !== undefined) return reasons
    }
    return undefined
  }
}

/** Summarizes rejections as the scheduler does, for example `0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu`. */
export function describeRejections(byNode: ReadonlyArray<readonly string[]>): string {
  if (byNode.length === 0) return 'no nodes available to schedule pods'
  const counts = new Map<string, number>()
  // Thousands of nodes in a row often share the same array of reasons, so each such run is counted in one step.
  for (let from = 0, to = 1; from < byNode.length; to++) {
    if (byNode[to] === byNode[from]) continue
    for (const reason of byNode[from] ?? []) tally(counts, reason, to - from)
    from = to
  }
  const texts = [...counts].map(([reason, count]) => `${count} ${reason}`)
  return `0/${byNode.length} nodes are available: ${texts.toSorted().join(', ')}`
}
