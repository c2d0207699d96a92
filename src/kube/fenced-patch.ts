/**
 * Builds "fenced" patches, which apply only to the version of an object that was observed. They carry its UID and
 * resourceVersion, so the server answers 409 (`Conflict`) after a concurrent write or if the object was recreated. The
 * functions return no patch if nothing differs.
 */
import type { KubeObject } from '../api/resource.ts'
import type { Patch } from './client/client.ts'
import { mergeDiff } from './merge-diff.ts'

/** The preconditions of a write: the UID and resourceVersion that the object had when it was observed. */
export interface Fence {
  readonly uid: string
  readonly resourceVersion: string
}

/**
 * Returns the UID and resourceVersion of an observed object, for use as preconditions of a write.
 * @throws TypeError if the object lacks either, because a write without preconditions would be a bug.
 */
export function fenceOf(observed: KubeObject): Fence {
  const { uid, resourceVersion, name } = observed.metadata
  if (uid === undefined || resourceVersion === undefined) {
    throw new TypeError(`${observed.kind ?? 'object'} ${name} has no uid or resourceVersion to fence a write with`)
  }
  return { uid, resourceVersion }
}

/**
 * Returns a merge patch that changes the observed status to `nextStatus`, or undefined if they are equal. Send it with
 * `{ subresource: 'status' }`.
 */
export function fencedStatusPatch<Status extends object>(
  observed: KubeObject & { readonly status?: Status | undefined },
  nextStatus: Status,
): Patch | undefined {
  const status = mergeDiff(observed.status ?? {}, nextStatus)
  if (status === undefined) return undefined
  return { type: 'merge', body: { metadata: fenceOf(observed), status } }
}

/** The parts of the metadata that a controller may change. */
export type DesiredMetadata = Pick<KubeObject['metadata'], 'labels' | 'annotations' | 'finalizers' | 'ownerReferences'>

/**
 * Returns a merge patch for an object's metadata or spec, or undefined if nothing differs. Only the fields in `changes`
 * are compared and written. Each replaces the observed value as a whole, so a label that `changes` lacks is removed if
 * `labels` is given.
 */
export function fencedPatch<T extends KubeObject & { spec?: unknown }>(
  observed: T,
  changes: { readonly metadata?: DesiredMetadata; readonly spec?: NonNullable<T['spec']> & object },
): Patch | undefined {
  const metadata = mergeDiff(pick(observed.metadata, changes.metadata ?? {}), changes.metadata ?? {})
  const spec = changes.spec === undefined ? undefined : mergeDiff({ ...(observed.spec ?? {}) }, changes.spec)
  if (metadata === undefined && spec === undefined) return undefined
  return {
    type: 'merge',
    body: { metadata: { ...metadata, ...fenceOf(observed) }, ...(spec === undefined ? {} : { spec }) },
  }
}

function pick(from: object, like: object): object {
  const names = new Set(Object.keys(like))
  return Object.fromEntries(Object.entries(from).filter(([name]) => names.has(name)))
}
