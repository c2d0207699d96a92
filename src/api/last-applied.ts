/** Predicts the spec that an object would have after a manifest is applied to it. */

import { isRecord } from '../base/is-record.ts'
import type { KubeObject } from './resource.ts'

/** The annotation in which `kubectl apply` keeps the manifest. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

/**
 * Returns the spec that `live` would have after `spec` is applied. As with `kubectl apply` and Helm, a field that
 * `spec` lacks is removed only if an earlier manifest had it. Lists are replaced as a whole.
 */
export function appliedSpec(live: KubeObject & { readonly spec: unknown }, spec: unknown): unknown {
  return apply(live.spec, earlierSpecs(live), spec ?? {})
}

function apply(live: unknown, earlier: readonly unknown[], wanted: unknown): unknown {
  if (!isRecord(wanted)) return wanted
  const present = isRecord(live) ? live : {}
  // An earlier spec may come from `managedFields`, where each field name has the prefix `f:`.
  const earlierAt = (key: string): unknown[] =>
    earlier
      .filter(isRecord)
      .map((one) => one[key] ?? one[`f:${key}`])
      .filter((value) => value !== undefined)
  return Object.fromEntries([
    ...Object.entries(present).filter(([key]) => !Object.hasOwn(wanted, key) && earlierAt(key).length === 0),
    ...Object.entries(wanted).flatMap(([key, value]) =>
      value === null ? [] : [[key, apply(present[key], earlierAt(key), value)]],
    ),
  ])
}

function earlierSpecs({ metadata: { annotations, managedFields = [] } }: KubeObject): unknown[] {
  const applied = managedFields
    .filter(isRecord)
    .filter(({ operation, manager }) => operation === 'Apply' || String(manager).startsWith('helm'))
  const owned = applied.map(({ fieldsV1 }) => (isRecord(fieldsV1) ? fieldsV1['f:spec'] : undefined))
  try {
    return [JSON.parse(annotations?.[LAST_APPLIED] ?? '{}').spec, ...owned]
  } catch {
    // The last-applied annotation is not valid JSON, so only `managedFields` can tell which fields earlier manifests had.
    return owned
  }
}
