/**
 * Implements the scheduler's filters for a pod's bound volumes: their node affinity, their zone labels, and the attach
 * limits of CSI drivers.
 */

import type { NodeSelectorTerm, TrimmedPod } from '../../api/builtin/pod.ts'
import type { PersistentVolume } from '../../api/builtin/storage.ts'
import { claimsOf, lastingClaimsOf } from '../drain/pod.ts'
import type { PlacementNode } from './model.ts'
import { termMatches } from './node-affinity.ts'
import { type Filter, type Host, rejectUnless, type Snapshot } from './snapshot.ts'

export const volumesOf = (pod: TrimmedPod, { volumes }: Snapshot): PersistentVolume[] =>
  lastingClaimsOf(pod).flatMap((claim) => volumes?.get(claim) ?? [])

/**
 * Returns true if the node matches a term of a volume's node affinity. For volumes the scheduler compares only labels,
 * and ignores `matchFields`.
 */
function allows({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm, node: PlacementNode): boolean {
  return matchExpressions.length === 0 ? matchFields.length > 0 : termMatches({ matchExpressions }, node)
}

export const volumeAffinity: Filter = (pod, snapshot) => {
  const required = volumesOf(pod, snapshot).flatMap(({ spec }) => spec?.nodeAffinity?.required ?? [])
  if (required.length === 0) return undefined
  return rejectUnless(
    ({ node }) => required.every(({ nodeSelectorTerms }) => nodeSelectorTerms.some((term) => allows(term, node))),
    "node(s) didn't match PersistentVolume's node affinity",
  )
}

/** The zone and region labels of a volume, each with the label that is checked instead if a node lacks it. */
export const ZONE_LABELS: Readonly<Record<string, string>> = {
  'topology.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region': 'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
}

/**
 * Rejects nodes outside the zones of the pod's volumes. A node without any zone or region label passes, because its
 * cluster is assumed to have a single zone.
 */
export const volumeZone: Filter = (pod, snapshot) => {
  const wanted = volumesOf(pod, snapshot).flatMap(({ metadata }) =>
    Object.entries(ZONE_LABELS).flatMap(([key, successor]) => {
      const values = metadata.labels?.[key]?.split('__')
      return values === undefined ? [] : { key, successor, values }
    }),
  )
  if (wanted.length === 0) return undefined
  const passes = ({ node }: Host): boolean => {
    const { labels = {} } = node.metadata
    return (
      wanted.every(({ key, successor, values }) => values.includes(labels[key] ?? labels[successor] ?? '')) ||
      Object.keys(ZONE_LABELS).every((key) => labels[key] === undefined)
    )
  }
  return rejectUnless(passes, 'node(s) had no available volume zone')
}

export const volumeLimits: Filter = (pod, snapshot) => {
  const wanted = volumesOf(pod, snapshot).filter(({ spec }) => spec?.csi !== undefined)
  if (wanted.length === 0) return undefined
  const passes = ({ node, residents }: Host): boolean => {
    const drivers = snapshot.csiNodes?.get(node.predecessor ?? node.metadata.name)?.spec?.drivers ?? []
    return drivers.every(({ name, allocatable: { count } = {} }) => {
      const isOfDriver = (volume: PersistentVolume | undefined): boolean => volume?.spec?.csi?.driver === name
      if (count === undefined || !wanted.some(isOfDriver)) return true
      const claims = residents.flatMap((resident) => claimsOf(resident.pod))
      const attached = new Set(claims.map((claim) => snapshot.volumes?.get(claim)).filter(isOfDriver))
      const added = new Set(wanted.filter((volume) => isOfDriver(volume) && !attached.has(volume)))
      return added.size === 0 || attached.size + added.size <= count
    })
  }
  return rejectUnless(passes, 'node(s) exceed max volume count')
}
