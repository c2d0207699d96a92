/**
 * Finds what is left of a member on the host. Objects in its creation manifest are looked up by UID, and others are
 * found by their label or through a volume claim.
 */

import { PERSISTENT_VOLUMES, type PersistentVolumeClaim, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { KubeObject } from '../../../api/resource.ts'
import type { ManifestEntry } from '../../../api/v1alpha1/cluster-instance.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { type Inspection, isRecorded, lookupFailed, type SubjectState } from '../../../core/cleanup/inspection.ts'
import { entryOf, objectState } from '../../../core/cleanup/object-state.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { typeOf } from './kinds.ts'
import { GUEST_KIND, type HostMember, recorded } from './member.ts'

export async function inspect(member: HostMember): Promise<Inspection> {
  const { host, target } = member
  const manifest = target.creationManifest ?? []
  const [database] = recorded(member, 'Database')
  if (database)
    return [{ subject: 'database', entry: database, state: 'retained', how: 'it is in an external datastore' }]
  const known = await Promise.all(
    manifest.filter(({ kind }) => kind !== GUEST_KIND).map((entry) => lookUp(member, entry)),
  )
  // The search by label runs after the lookups by UID, so that a pod which is replaced meanwhile is seen by one of the two.
  const labelled = await host.listAll(target.uid)
  const found = [...labelled, ...(await volumesOf(member, labelled))].map(entryOf)
  const unrecorded = [...found, ...(await member.driver.findOutside(member))].filter(
    ({ uid }) => !isRecorded(manifest, uid),
  )
  const parts = [...known, ...(await Promise.all(unrecorded.map((entry) => lookUp(member, entry))))]
  const how = `no other object in namespace ${host.name} has the label ${Label.instanceUid}=${target.uid}`
  const search: Inspection = unrecorded.length === 0 ? [{ subject: 'survivors', state: 'absent', how }] : []
  return [...parts, ...recorded(member, GUEST_KIND).map((entry) => guestState(entry, parts)), ...search]
}

async function lookUp({ host, target }: HostMember, entry: ManifestEntry): Promise<SubjectState> {
  const { name } = entry
  const subject = subjectOf(entry, target.name)
  try {
    if (entry.kind !== PERSISTENT_VOLUMES.kind) {
      const type = typeOf(entry)
      const ref = type.namespaced ? { namespace: host.name, name } : { name }
      return objectState(subject, entry, await getIfPresent(host.client, type, ref))
    }
    const volume = await getIfPresent(host.client, PERSISTENT_VOLUMES, { name })
    const policy = volume?.spec.persistentVolumeReclaimPolicy
    if (volume?.metadata.uid !== entry.uid || policy === 'Delete') return objectState(subject, entry, volume)
    return { subject, entry, state: 'retained', how: `its reclaim policy is ${policy}, not Delete` }
  } catch (error) {
    return lookupFailed(subject, error, entry)
  }
}

async function volumesOf(member: HostMember, objects: readonly KubeObject[]): Promise<KubeObject[]> {
  const claims = objects.filter((object): object is PersistentVolumeClaim => object.kind === VOLUME_CLAIMS.kind)
  const names = claims.flatMap(({ spec }) => spec.volumeName || [])
  const volumes = await Promise.all(names.map((name) => getIfPresent(member.host.client, PERSISTENT_VOLUMES, { name })))
  return volumes.filter((volume) => volume !== undefined)
}

/**
 * Reports whether the guest's API server may still run, judging by the member's pods. Its address is not probed,
 * because that may already belong to another cluster.
 */
function guestState(entry: ManifestEntry, parts: Inspection): SubjectState {
  const mayRun = parts.some((part) => part.entry?.kind === 'Pod' && part.state !== 'absent')
  const how = mayRun ? 'not all of its pods are proven gone' : 'all of its pods are gone'
  return { subject: 'apiServer', entry, state: mayRun ? 'present' : 'absent', how }
}

/**
 * The name under which each object appears in an inspection. A key is a kind followed by the object's suffix after the
 * member's name, or a kind alone.
 */
const SUBJECTS: Readonly<Record<string, string>> = {
  'StatefulSet server': 'serverStatefulSet',
  'StatefulSet agent': 'agentStatefulSet',
  'Pod server': 'serverPods',
  'Pod agent': 'agentPods',
  'Secret token': 'tokenSecret',
  'Secret authorities': 'authoritiesSecret',
  'ConfigMap member': 'memberConfigMap',
  'ConfigMap registries': 'registriesConfigMap',
  'ConfigMap config': 'syncerConfigMap',
  Service: 'service',
  ServiceAccount: 'serviceAccount',
  Namespace: 'guestNamespace',
  ClusterRoleBinding: 'clusterRoleBinding',
  PodDisruptionBudget: 'podDisruptionBudget',
  NetworkPolicy: 'networkPolicy',
  PersistentVolumeClaim: 'serverDataPvcs',
  PersistentVolume: 'serverDataVolumes',
}

function subjectOf({ kind, name }: ManifestEntry, member: string): string {
  const role = name.startsWith(`${member}-`) ? name.slice(member.length + 1).split('-')[0] : undefined
  return SUBJECTS[`${kind} ${role}`] ?? SUBJECTS[kind] ?? 'labelledObject'
}
