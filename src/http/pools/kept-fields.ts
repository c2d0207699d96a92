/**
 * Warns about fields that a stored pool has but a manifest lacks. A pool diff assumes `kubectl apply`, which keeps a
 * field that no earlier manifest had, such as one set with `kubectl create` or `kubectl patch`. `kubectl replace` would
 * remove it, so the diff names the fields whose removal would replace the pool's members.
 */
import { isDeepStrictEqual } from 'node:util'
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'

const MAX_NAMED_FIELDS = 10

/**
 * Returns the paths at which the two specs differ in a way that changes the spec hash. Each difference is hashed on its
 * own, so that a harmless one, such as the pool's size or an explicit default, is not listed with those that matter.
 */
export function rollingFields(
  applied: PoolSpec,
  replaced: PoolSpec,
  hashOf: (spec: PoolSpec) => string | undefined,
): string[] {
  const hash = hashOf(applied)
  if (hashOf(replaced) === hash) return []
  return singleChanges(applied, replaced, 'spec')
    .filter(({ value }) => hashOf(value as PoolSpec) !== hash)
    .map(({ path }) => path)
}

interface SingleChange {
  readonly path: string
  /** A copy of the whole earlier value in which only the field at `path` is changed. */
  readonly value: unknown
}

function singleChanges(before: unknown, after: unknown, path: string): SingleChange[] {
  if (isDeepStrictEqual(before, after)) return []
  // An object whose `type` changes counts as one change, because the other fields of a backend are valid only with their own type.
  if (!isRecord(before) || !isRecord(after) || before['type'] !== after['type']) return [{ path, value: after }]
  return Object.keys(before).flatMap((key) =>
    singleChanges(before[key], after[key], `${path}.${key}`).map((change) => ({
      path: change.path,
      value: omitUndefined<Record<string, unknown>>({ ...before, [key]: change.value }),
    })),
  )
}

export function keptFieldsNotes(paths: readonly string[]): string[] {
  if (paths.length === 0) return []
  const them = paths.length === 1 ? 'it' : 'them'
  return [
    `the file lacks ${someOf(paths, MAX_NAMED_FIELDS)}; \`kubectl apply\` and this diff keep ${them}, but \`kubectl replace\` would remove ${them} and roll the pool`,
  ]
}
