/**
 * A CRD that lacks one status field, at its worst: the field vanishes from every stored object at once, is dropped from every
 * write, and does not come back with the upgrade. The CRD is upgraded once the operator has reported the problem.
 */
import type { KubeObject } from '../../../src/api/resource.ts'

export type PrunedField = `${'clusterpools' | 'clusterinstances' | 'clusterleases'}.${string}`

export interface Pruning {
  readonly field: PrunedField
  readonly reported: boolean
}

/** Returns the same object when there is nothing to drop. */
export function pruned<T extends KubeObject & { status?: unknown }>(
  pruning: Pruning | undefined,
  plural: string,
  object: T,
): T {
  if (pruning === undefined || !pruning.field.startsWith(plural)) return object
  const { [pruning.field.slice(plural.length + 1)]: dropped, ...status } = (object.status ?? {}) as Record<
    string,
    unknown
  >
  return dropped === undefined ? object : { ...object, status }
}

export const reported = <World extends { readonly pruning?: Pruning | undefined }>(world: World): World => ({
  ...world,
  pruning: world.pruning && { ...world.pruning, reported: true },
})

export const crdProblemOf = (pruning: Pruning | undefined): string | undefined =>
  pruning?.reported ? pruning.field : undefined

export const encodePruning = (pruning: Pruning | undefined): string =>
  pruning ? `${pruning.field}${pruning.reported}` : ''
