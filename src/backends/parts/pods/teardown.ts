/**
 * Deletes a member in stages, each object by its UID: first the StatefulSets, then remaining pods, then the parts
 * outside their namespace, then everything else. The NetworkPolicy therefore outlives the pods, and a datastore's
 * Secret outlives its database.
 */

import { STATEFUL_SETS } from '../../../api/builtin/apps.ts'
import type { Namespace } from '../../../api/builtin/core.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, type PersistentVolume } from '../../../api/builtin/storage.ts'
import { isDeleting, type KubeObject } from '../../../api/resource.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { deleteExact } from '../../../kube/delete-exact.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { DestroyState } from '../../backend.ts'
import { isOnLostNode } from './causes.ts'
import { typeOf } from './kinds.ts'
import { type HostMember, recorded } from './member.ts'

export async function teardown(member: HostMember): Promise<DestroyState> {
  const { host, target, driver } = member
  const cached = driver.kinds.flatMap((type) => host.cached(type, target.uid))
  // The cache is used only to decide to keep waiting. Deleting objects or reporting the member as gone needs a fresh list.
  if (cached.length > 0 && nextStage(cached).every(isDeleting)) return remains(member, cached)
  const objects = await host.listAll(target.uid)
  const outside = objects.some(isWorkload) ? [] : await driver.removeOutside(member, objects)
  if (outside.length > 0) return { gone: false, remaining: outside }
  const due = nextStage(objects).filter((object) => !isDeleting(object))
  await Promise.all(due.map((object) => deleteExact(host.client, typeOf(object), refOf(object), object.metadata.uid)))
  if (objects.length > 0) return remains(member, objects)
  const remaining = await remainingVolumes(member)
  return { gone: remaining.length === 0, remaining }
}

const isWorkload = ({ kind }: KubeObject): boolean => kind === STATEFUL_SETS.kind || kind === PODS.kind

function nextStage(objects: readonly KubeObject[]): readonly KubeObject[] {
  const stages = [objects.filter(({ kind }) => kind === STATEFUL_SETS.kind), objects.filter(isWorkload)]
  return stages.find((stage) => stage.length > 0) ?? objects
}

/**
 * Describes the member's PersistentVolumes that are still to be deleted. A volume with the reclaim policy Retain is
 * meant to stay, and is not listed.
 */
async function remainingVolumes(member: HostMember): Promise<string[]> {
  const remaining: string[] = []
  for (const { name, uid } of recorded(member, PERSISTENT_VOLUMES.kind)) {
    const volume = await getIfPresent(member.host.client, PERSISTENT_VOLUMES, { name })
    if (volume?.metadata.uid !== uid || volume.spec.persistentVolumeReclaimPolicy !== 'Delete') continue
    remaining.push(describeVolume(volume))
  }
  return remaining
}

export const describeVolume = ({ metadata, status }: PersistentVolume): string =>
  `${PERSISTENT_VOLUMES.kind} ${metadata.name} (${status?.message ?? 'its provisioner has not deleted it yet'})`

export function describeNamespace({ kind, metadata, status }: Namespace): string {
  const obstacles = status?.conditions?.filter((condition) => condition.status === 'True') ?? []
  const why = obstacles.map(({ message }) => message).join('; ')
  return `${kind} ${metadata.name}${why && ` (${why})`}`
}

function remains({ clock }: HostMember, objects: readonly KubeObject[]): DestroyState {
  const stage = nextStage(objects)
  const isLost = stage.every((object) => object.kind === PODS.kind && isOnLostNode(object as Pod, clock.now()))
  const lostNode = isLost ? (stage[0] as Pod).spec.nodeName : undefined
  return omitUndefined<DestroyState>({ gone: false, remaining: stage.map(describe), lostNode })
}

function describe(object: KubeObject): string {
  const { name, finalizers = [] } = object.metadata
  const subject = `${object.kind} ${name}`
  if (!isDeleting(object)) return subject
  if (finalizers.length > 0) return `${subject} (held by finalizer ${finalizers.join(', ')})`
  const node = (object as Pod).spec?.nodeName
  return node === undefined ? subject : `${subject} (node ${node} has not confirmed that it stopped)`
}
