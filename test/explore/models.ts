/** What can be explored: a list of worlds for each subject. */
import { type Bounds, explore } from './engine/explore.ts'
import type { Exploration } from './engine/model.ts'
import { leaseModel } from './leases/lease-model.ts'
import { LEASE_WORLDS } from './leases/worlds.ts'
import { nodesModel } from './nodes/nodes-model.ts'
import { NODE_WORLDS } from './nodes/worlds.ts'
import { poolModel } from './pools/pool-model.ts'
import { WORLDS } from './pools/worlds.ts'
import { rotationModel } from './rotation/rotation-model.ts'
import { ROTATION_WORLDS } from './rotation/worlds.ts'
import { SCALE_UPGRADE_WORLDS, scaleUpgradeModel } from './scale-upgrade/scale-upgrade-model.ts'
import { SYNCER_WORLDS, syncerModel } from './syncer/syncer-model.ts'

/** The worlds of each subject, by name. */
export const SUBJECTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['pools', WORLDS.map(({ name }) => name)],
  ['leases', LEASE_WORLDS.map(({ name }) => name)],
  ['nodes', NODE_WORLDS.map(({ name }) => name)],
  ['rotation', ROTATION_WORLDS.map(({ name }) => name)],
  ['scale-upgrade', SCALE_UPGRADE_WORLDS.map(({ name }) => name)],
  ['syncer', SYNCER_WORLDS.map(({ name }) => name)],
])

/** Explores the world of that name, of whatever subject. */
export async function exploreNamed(name: string, bounds: Bounds): Promise<Exploration> {
  const pool = WORLDS.find((world) => world.name === name)
  const leases = LEASE_WORLDS.find((world) => world.name === name)
  if (pool !== undefined) return await explore(poolModel(pool), bounds)
  if (leases !== undefined) return await explore(leaseModel(leases), bounds)
  const nodes = NODE_WORLDS.find((world) => world.name === name)
  if (nodes !== undefined) return await explore(nodesModel(nodes), bounds)
  const rotation = ROTATION_WORLDS.find((world) => world.name === name)
  if (rotation !== undefined) return await explore(rotationModel(rotation), bounds)
  const scaleUpgrade = SCALE_UPGRADE_WORLDS.find((world) => world.name === name)
  if (scaleUpgrade !== undefined) return await explore(scaleUpgradeModel(scaleUpgrade), bounds)
  const syncer = SYNCER_WORLDS.find((world) => world.name === name)
  if (syncer !== undefined) return await explore(syncerModel(syncer), bounds)
  if (name.includes(' under ')) return await (await import('../support/safeguards/as-world.ts')).exploreCell(name)
  if (name.startsWith('cluster ')) return await (await import('./clusters/as-world.ts')).exploreCluster(name)
  throw new RangeError(`there is no world ${name}`)
}
