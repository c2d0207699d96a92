/**
 * A diff assumes `kubectl apply`, which keeps a field that no earlier manifest had, such as one from `kubectl create` or `kubectl patch`.
 * `kubectl replace` removes such a field, so the diff names those whose removal would roll the pool.
 */
import { isDeepStrictEqual } from 'node:util'
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'

const MAX_NAMED_FIELDS = 10

/**
 * Returns the paths at which the two specs differ in a way that changes the spec hash. Each difference is tried alone, so that neither
 * the size nor a default that is spelled out is named beside a field that rolls.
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
  /** The whole earlier value, with only the field at `path` changed. */
  readonly value: unknown
}

function singleChanges(before: unknown, after: unknown, path: string): SingleChange[] {
  if (isDeepStrictEqual(before, after)) return []
  // The other fields of a backend are valid only with its type, so they change together.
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
