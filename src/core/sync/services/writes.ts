/** What the planners of Services answer. A replacement is fenced by the UID and resourceVersion of the object in it. */
import type { DraftObject, KubeObject, ResourceType } from '../../../api/resource.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import type { Note as PlanNote } from '../../plan.ts'

/** Becomes a Warning Event of the guest's Service. */
export type Note = Pick<PlanNote, 'reason' | 'message'>

export type Write = { readonly side: 'guest' | 'host'; readonly type: ResourceType } & (
  | { readonly kind: 'Create'; readonly object: DraftObject }
  | { readonly kind: 'Replace' | 'ReplaceStatus' | 'Delete'; readonly object: KubeObject }
)

export interface Writes {
  readonly actions: readonly Write[]
  readonly notes?: readonly Note[]
  readonly requeueAfterMs?: number
}

/** Creates the object, or gives it the wanted labels, annotations and top-level fields if it differs in them. */
export function ensure<T extends DraftObject>(
  place: Pick<Write, 'side' | 'type'>,
  wanted: T,
  stored: KubeObject | undefined,
): Write[] {
  if (stored === undefined) return [{ ...place, kind: 'Create', object: wanted }]
  const merged = (field: 'labels' | 'annotations') =>
    wanted.metadata[field] && { [field]: { ...stored.metadata[field], ...wanted.metadata[field] } }
  const metadata = { ...stored.metadata, ...merged('labels'), ...merged('annotations') }
  const object = { ...stored, ...wanted, metadata }
  return canonicalJson(object) === canonicalJson(stored) ? [] : [{ ...place, kind: 'Replace', object }]
}
