/**
 * Implements the scheduler's filters for a pod's bound volumes: their node affinity, their zone labels, and the attach
 * limits of CSI drivers.
 */

import type { NodeSelectorTerm, TrimmedPod } from '../../api/builtin/pod.ts'
import type { PersistentVolume } from '../../api/builtin/storage.ts'
import { claimsOf, lastingClaimsOf, podName } from '../drain/pod.ts'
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

/** The CSI drivers to which Kubernetes hands the disks of the older, built-in types. Such disks count against their limits. */
export const MIGRATED_DISKS: Readonly<Record<string, string>> = {
  awsElasticBlockStore: 'ebs.csi.aws.com',
  azureDisk: 'disk.csi.azure.com',
  cinder: 'cinder.csi.openstack.org',
  gcePersistentDisk: 'pd.csi.storage.gke.io',
  portworxVolume: 'pxd.portworx.com',
}

const migratedDriverOf = (source: object = {}): string | undefined =>
  Object.entries(MIGRATED_DISKS).find(([type]) => type in source)?.[1]

/** Returns the disks that the pod needs attached, each with its CSI driver. Pods that share a claim have the same `key`. */
export function disksOf(pod: TrimmedPod, snapshot: Snapshot): { key: string; driver: string }[] {
  const claimed = claimsOf(pod).map((key) => {
    const { spec } = snapshot.volumes?.get(key) ?? {}
    return { key, driver: spec?.csi?.driver ?? migratedDriverOf(spec) }
  })
  const inline = (pod.spec?.volumes ?? []).map((volume) => ({
    key: `${podName(pod)}/${volume.name}`,
    driver: migratedDriverOf(volume),
  }))
  return [...claimed, ...inline].flatMap(({ key, driver }) => (driver === undefined ? [] : { key, driver }))
}

export const volumeLimits: Filter = (pod, snapshot) => {
  const wanted = disksOf(pod, snapshot)
  if (wanted.length === 0) return undefined
  const passes = ({ node, residents }: Host): boolean => {
    const drivers = snapshot.csiNodes?.get(node.predecessor ?? node.metadata.name)?.spec?.drivers ?? []
    return drivers.every(({ name, allocatable: { count } = {} }) => {
      const keysOf = (disks: typeof wanted): string[] =>
        disks.flatMap(({ key, driver }) => (driver === name ? key : []))
      if (count === undefined || keysOf(wanted).length === 0) return true
      const attached = new Set(keysOf(residents.flatMap((resident) => disksOf(resident.pod, snapshot))))
      const added = new Set(keysOf(wanted).filter((key) => !attached.has(key)))
      return added.size === 0 || attached.size + added.size <= count
    })
  }
  return rejectUnless(passes, 'node(s) exceed max volume count')
}
