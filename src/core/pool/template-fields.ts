/**
 * Defines how an edit of each field of a pool's spec affects its members. The spec hash, the stored templates, `kobe
 * pool diff` and `kobe pool undo` all follow the `EFFECTS` table. A new spec field does not compile until it has an
 * entry there.
 */

import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'

/**
 * The effect of editing a field:
 * - `rolls`: the field is part of the spec hash, so an edit replaces the members. It is stored with a revision, and an
 *   undo restores it.
 * - `shapesNew`: an edit applies only to new members. The field is also stored with a revision, and an undo restores
 *   it.
 * - `neither`: the field configures the pool and not its members, so an undo leaves it unchanged.
 */
type Effect = 'rolls' | 'shapesNew' | 'neither'

/**
 * IMPORTANT: a new field with the effect `rolls` must have no default, because a default would change the hash of every
 * existing pool and so replace all their members.
 */
const EFFECTS = {
  backend: 'rolls',
  cluster: 'rolls',
  resources: 'rolls',
  addons: 'rolls',
  bootstraps: 'rolls',
  readinessGates: 'shapesNew',
  size: 'neither',
  maxClusters: 'neither',
  scaling: 'neither',
  schedule: 'neither',
  forecast: 'neither',
  idleTimeout: 'neither',
  maxConcurrentCreates: 'neither',
  ttl: 'neither',
  maxTtl: 'neither',
  maxLeasedPerTeam: 'neither',
  allowUnisolated: 'neither',
  queueTimeout: 'neither',
  creatingTimeout: 'neither',
  cleanupTimeout: 'neither',
  healthCheck: 'neither',
  upgradePolicy: 'neither',
  diagnostics: 'neither',
  snapshot: 'neither',
} as const satisfies Record<keyof PoolSpec, Effect>

type FieldWith<E extends Effect> = {
  [F in keyof PoolSpec]-?: (typeof EFFECTS)[F] extends E ? F : never
}[keyof PoolSpec]

export type RollingSpec = Pick<PoolSpec, FieldWith<'rolls'>>
export type ShapingSpec = Pick<PoolSpec, FieldWith<'shapesNew'>>

/** The fields that a member is made from, and that a revision stores. */
export type TemplateSpec = RollingSpec & ShapingSpec

/** Returns the effect of editing a spec field. A field that is not in `EFFECTS` comes from a newer CRD, and this release ignores it. */
const effectOf = (field: string): Effect => (EFFECTS as Readonly<Record<string, Effect>>)[field] ?? 'neither'

function fieldsWith<E extends Effect>(spec: Partial<PoolSpec>, effect: E): Pick<PoolSpec, FieldWith<E>> {
  const entries = Object.entries(spec).filter(([field]) => effectOf(field) === effect)
  return Object.fromEntries(entries) as Pick<PoolSpec, FieldWith<E>>
}

export const rollingFields = (spec: RollingSpec): RollingSpec => fieldsWith(spec, 'rolls')
export const shapingFields = (spec: ShapingSpec): ShapingSpec => fieldsWith(spec, 'shapesNew')

export const templateFields = (spec: TemplateSpec): TemplateSpec => ({ ...rollingFields(spec), ...shapingFields(spec) })

/** Returns the spec with another template. An optional field that this template lacks is removed. */
export const withTemplateFields = (spec: PoolSpec, template: TemplateSpec): PoolSpec => ({
  ...fieldsWith(spec, 'neither'),
  ...templateFields(template),
})
