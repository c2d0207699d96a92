/** Implements the scheduler's filters for required affinity and anti-affinity between pods. */

import type { PodAffinityTerm, TrimmedPod } from '../../api/builtin/pod.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { antiAffinityOf } from './pod-index.ts'
import { type Filter, type Host, type Resident, rejectUnless, type Snapshot } from './snapshot.ts'

export const affinityOf = ({ spec }: TrimmedPod): readonly PodAffinityTerm[] =>
  spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []

/** Returns the namespaces that the term applies to, or undefined if a namespace selector chooses them. */
function listedNamespaces(term: PodAffinityTerm, owner: TrimmedPod): readonly string[] | undefined {
  if (term.namespaceSelector !== undefined) return undefined
  return term.namespaces?.length ? term.namespaces : [owner.metadata.namespace ?? '']
}

/** Returns true if this affinity term of the pod `owner` selects the pod `other`. */
export function refersTo(snapshot: Snapshot, term: PodAffinityTerm, owner: TrimmedPod, other: TrimmedPod): boolean {
  const { namespace = '', labels } = other.metadata
  const isInScope =
    (listedNamespaces(term, owner) ?? term.namespaces)?.includes(namespace) ||
    selectorMatches(term.namespaceSelector, snapshot.namespaces?.get(namespace)?.metadata.labels)
  return isInScope && selectorMatches(term.labelSelector, labels)
}

function podsOf(snapshot: Snapshot, term: PodAffinityTerm, owner: TrimmedPod): Resident[] {
  return snapshot.index
    .candidates(term.labelSelector, listedNamespaces(term, owner))
    .filter(({ pod, host }) => host !== undefined && refersTo(snapshot, term, owner, pod))
}

const domainOf = (host: Host | undefined, key: string): string | undefined => host?.node.metadata.labels?.[key]

/** The topology domains, such as zone names, for each topology key. */
type Domains = Map<string, Set<string | undefined>>

function addDomain(domains: Domains, key: string, { host }: Resident): void {
  const domain = domainOf(host, key)
  if (domain !== undefined) domains.set(key, (domains.get(key) ?? new Set()).add(domain))
}

/** Rejects nodes that do not meet the pod's required pod affinity. Another pod counts for a term only if it matches all of the terms. */
export const podAffinity: Filter = (pod, snapshot) => {
  const terms = affinityOf(pod)
  if (terms[0] === undefined) return undefined
  const matchesAll = (other: TrimmedPod): boolean => terms.every((term) => refersTo(snapshot, term, pod, other))
  const domains: Domains = new Map()
  for (const other of podsOf(snapshot, terms[0], pod).filter((one) => matchesAll(one.pod)))
    for (const { topologyKey } of terms) addDomain(domains, topologyKey, other)
  // The first of a group of pods with affinity to each other may go to any domain.
  const isFirst = domains.size === 0 && matchesAll(pod)
  const isMet = (host: Host, { topologyKey }: PodAffinityTerm): boolean => {
    const domain = domainOf(host, topologyKey)
    return domain !== undefined && (isFirst || domains.get(topologyKey)?.has(domain) === true)
  }
  return rejectUnless((host) => terms.every((term) => isMet(host, term)), "node(s) didn't match pod affinity rules")
}

function keepOutOf(domains: Domains, reason: string): ReturnType<Filter> {
  const taken = [...domains]
  if (taken.length === 0) return undefined
  return rejectUnless((host) => !taken.some(([key, values]) => values.has(domainOf(host, key))), reason)
}

export const podAntiAffinity: Filter = (pod, snapshot) => {
  const domains: Domains = new Map()
  for (const term of antiAffinityOf(pod))
    for (const other of podsOf(snapshot, term, pod)) addDomain(domains, term.topologyKey, other)
  return keepOutOf(domains, "node(s) didn't match pod anti-affinity rules")
}

export const existingAntiAffinity: Filter = (pod, snapshot) => {
  const domains: Domains = new Map()
  for (const { owner, term } of snapshot.index.repelling(pod))
    if (refersTo(snapshot, term, owner.pod, pod)) addDomain(domains, term.topologyKey, owner)
  return keepOutOf(domains, "node(s) didn't satisfy existing pods anti-affinity rules")
}

/** Returns true if the term depends on the labels of namespaces. An empty selector does not, because it matches every namespace. */
function readsNamespaceLabels({ namespaceSelector }: PodAffinityTerm): boolean {
  return (
    namespaceSelector !== undefined && Object.values(namespaceSelector).some((part) => Object.keys(part).length > 0)
  )
}

export const selectsNamespaces = (pod: TrimmedPod): boolean =>
  affinityOf(pod).some(readsNamespaceLabels) || antiAffinityOf(pod).some(readsNamespaceLabels)

/** Returns true if the pod's placement depends on the labels of namespaces, through its own terms or the anti-affinity of other pods. */
export function dependsOnNamespaces(pod: TrimmedPod, { index }: Snapshot): boolean {
  return (
    selectsNamespaces(pod) ||
    index
      .repelling(pod)
      .some(({ term }) => readsNamespaceLabels(term) && selectorMatches(term.labelSelector, pod.metadata.labels))
  )
}
