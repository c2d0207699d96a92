/** A stand-in for both API servers over values: preconditions, merge patches, binding, and the graceful deletion of pods. */
import { isFinished, type Pod } from '../../../src/api/builtin/pod.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { isRecord } from '../../../src/base/is-record.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { put, type World, type Write } from './world.ts'

type Fence = { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined }

/** @throws KubeError as an API server would */
export function apply(world: World, write: Write): World {
  const { at } = write
  const held = world.objects[at]
  if (write.verb === 'create') {
    if (held !== undefined) throw new KubeError('AlreadyExists', at)
    // The name of a stand-in volume has its claim's UID in it, so UIDs in the guest must not be renumbered.
    const uid = at.startsWith('host/') ? `#${world.counter}#` : `uid-${at}`
    return put(world, at, merged({ metadata: { uid } }, write.body) as KubeObject)
  }
  if (held === undefined) throw new KubeError('NotFound', at)
  const fence: Fence = write.verb === 'delete' ? write.options : write.verb === 'bind' ? write : write.body.metadata
  const { uid = held.metadata.uid, resourceVersion = held.metadata.resourceVersion } = fence
  if (uid !== held.metadata.uid || resourceVersion !== held.metadata.resourceVersion)
    throw new KubeError('Conflict', at)
  if (write.verb === 'delete') {
    return at.includes('/pods/') ? deletePod(world, at, write.options.gracePeriodSeconds) : put(world, at, undefined)
  }
  if (write.verb === 'bind') return bind(world, at, write.node)
  return put(world, at, merged(write.verb === 'patch' ? held : {}, write.body) as KubeObject)
}

function merged(held: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch
  const result = { ...(isRecord(held) ? held : {}) }
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else if (value !== undefined) result[key] = merged(result[key], value)
  }
  return result
}

export const change = (world: World, at: string, patch: object): World =>
  put(world, at, merged(world.objects[at], patch) as KubeObject)

export function bind(world: World, at: string, nodeName: string): World {
  const { spec, metadata } = world.objects[at] as Pod
  if (spec.nodeName || metadata.deletionTimestamp) throw new KubeError('Conflict', at)
  return change(world, at, { spec: { nodeName }, status: { conditions: [{ type: 'PodScheduled', status: 'True' }] } })
}

/** A pod without a node, or one that has finished, gets no grace period. A second delete can only shorten it. */
export function deletePod(world: World, at: string, seconds = 30): World {
  const pod = world.objects[at] as Pod
  const grace = pod.spec.nodeName && !isFinished(pod) ? seconds : 0
  if (grace === 0 && !pod.metadata.finalizers?.length) return put(world, at, undefined)
  if (grace >= (pod.metadata.deletionGracePeriodSeconds ?? Number.POSITIVE_INFINITY)) return world
  return change(world, at, {
    metadata: { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: grace },
  })
}
