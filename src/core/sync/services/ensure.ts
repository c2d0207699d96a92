/** Plans the one write that an object needs, if any. */
import type { DraftObject, KubeObject, ResourceType } from '../../../api/resource.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import type { Action } from '../plan.ts'

/**
 * Returns the action that creates the object, or patches in the wanted labels, annotations and top-level fields.
 * Returns no action if the stored object already has them.
 */
export function ensure<T extends DraftObject>(
  place: { readonly side: 'guest' | 'host'; readonly type: ResourceType },
  wanted: T,
  stored: KubeObject | undefined,
  staleAnnotations: readonly string[] = [],
): Action[] {
  if (stored === undefined) return [{ ...place, kind: 'Create', object: wanted }]
  const { metadata: marks, ...fields } = wanted
  const merged = (field: 'labels' | 'annotations', stale: readonly string[] = []) => {
    const kept = Object.entries(stored.metadata[field] ?? {}).filter(([key]) => !stale.includes(key))
    return marks[field] && { [field]: { ...Object.fromEntries(kept), ...marks[field] } }
  }
  const metadata = { ...stored.metadata, ...merged('labels'), ...merged('annotations', staleAnnotations) }
  const isSame = canonicalJson({ ...stored, ...fields, metadata }) === canonicalJson(stored)
  return isSame ? [] : [{ ...place, kind: 'Patch', object: stored, metadata, fields }]
}
