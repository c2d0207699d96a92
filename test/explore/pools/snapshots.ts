/**
 * Snapshots in the explored world. What a cluster holds is the version of the template that it was set up from, so a snapshot of
 * the wrong template shows in every member that is restored from it.
 */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { CopyState, Snapshots } from '../../../src/backends/backend.ts'
import type { MemberSetup } from '../../../src/controllers/instance/setup/member-setup.ts'
import { digestOfGates } from '../../../src/controllers/pool/spec-inputs.ts'
import type { Step } from '../engine/model.ts'
import { workloadsOf } from './broken-templates.ts'
import { ageOf, momentOf } from './encode-status.ts'
import type { Session } from './session.ts'
import { blame, hasBadGate, hashOf, setCluster, TICK_MS, viewed, type World } from './world.ts'

export const isGolden = ({ status }: ClusterInstance): boolean => status?.golden !== undefined

/** Whether it has no cluster any more, and so takes no place under the ceiling. */
export const isShelved = ({ status }: ClusterInstance): boolean =>
  Boolean(status?.golden?.savedAt) && !status?.provisioned

export const withoutGoldens = (world: World): World =>
  world.instances.some(isGolden) ? { ...world, instances: world.instances.filter((one) => !isGolden(one)) } : world

function hold(world: World, uid: string, holds: string): World {
  const cluster = world.clusters.get(uid)
  return setCluster(world, uid, cluster && { ...cluster, holds })
}

/** A member holds the manifest of its addon. Without addons it holds the version of the current spec, which the operator would use. */
export const worldSetup = (session: Session): MemberSetup => ({
  workloads: async (uid) => workloadsOf(session.world, uid),
  async check({ uid, addons: [addon], readinessGates }) {
    session.world = hold(session.world, uid, addon?.manifest ?? viewed(session.world).pool?.spec.cluster.version ?? '')
    const { specHash, gates } = session.world.instances.find(({ metadata }) => metadata.uid === uid)?.status ?? {}
    const { status } = viewed(session.world).pool ?? {}
    const served = status?.revisions?.find(({ number }) => number === status.fallback?.revision)
    const isOfFallback = served !== undefined && served.specHash === specHash && served.gates === gates
    const isOwnGate = !isOfFallback || gates === digestOfGates({ readinessGates: [...readinessGates] })
    session.world = blame(session.world, isOwnGate, 'Fallback: its member has to pass the edited gate')
    return { passed: !hasBadGate({ readinessGates }), at: session.world.now }
  },
  forget: () => undefined,
  close: () => undefined,
})

export function worldSnapshots(session: Session): Snapshots {
  const copy = (uid: string, content: string | undefined, write: (content: string) => World): CopyState => {
    const state = session.world.clusters.get(uid)?.copyFault ?? (content === undefined ? 'Failed' : 'Done')
    if (state === 'Done' && content !== undefined) session.world = write(content)
    return { state, message: state }
  }
  return {
    save: async ({ uid }) =>
      copy(uid, session.world.clusters.get(uid)?.holds, (content) => ({
        ...session.world,
        snapshots: { ...session.world.snapshots, [uid]: content },
      })),
    restore: async ({ uid }, snapshot) =>
      copy(uid, session.world.snapshots?.[snapshot.uid], (content) => hold(session.world, uid, content)),
    async remove({ uid }) {
      const { [uid]: _removed, ...snapshots } = session.world.snapshots ?? {}
      session.world = { ...session.world, snapshots }
      return { gone: true, remaining: [] }
    },
  }
}

/** The save or the restore of a booting member is going to fail, or to hang. */
export function* copyFaults(world: World): Generator<Omit<Step<World>, 'fair'>> {
  for (const { metadata, status } of world.instances) {
    const cluster = world.clusters.get(metadata.uid)
    if (cluster?.state !== 'booting' || cluster.copyFault || !(status?.golden ?? status?.restore)) continue
    for (const copyFault of ['Failed', 'Copying'] as const) {
      const label = `the copy of ${metadata.name} ${copyFault === 'Failed' ? 'fails' : 'hangs'}`
      yield { label, next: setCluster(world, metadata.uid, { ...cluster, copyFault }) }
    }
  }
}

export function snapshotViolations(world: World): string[] {
  const wrong = Object.entries(world.snapshots ?? {}).flatMap(([uid, holds]) => {
    const golden = world.instances.find(({ metadata }) => metadata.uid === uid && metadata.finalizers?.length)
    if (golden === undefined) return ['Snapshot: one exists without a guarded object']
    const version = golden.status?.createdWith?.cluster?.version
    return holds === version ? [] : [`Snapshot: that of ${version} holds ${holds}`]
  })
  return [...wrong, ...offeredWrongly(world)]
}

function offeredWrongly({ instances, clusters }: World): string[] {
  const wrong: string[] = []
  for (const { metadata, status } of instances) {
    if (status?.phase !== 'Ready' && status?.phase !== 'Leased') continue
    if (status.golden) wrong.push(`Snapshot: golden member ${metadata.name} is offered`)
    const { holds, version } = clusters.get(metadata.uid) ?? {}
    if (status.restore && holds !== version)
      wrong.push(`Snapshot: ${metadata.name} of ${version} is offered with ${holds}`)
  }
  return wrong
}

/** In the end there is one snapshot, of the current template. There may be none if the pool has no spare room. */
export function snapshotsWrong(
  { instances, snapshots = {} }: World,
  pool: ClusterPool | undefined,
): string | undefined {
  const goldens = instances.filter(isGolden)
  if (pool?.spec.snapshot?.enabled !== true || pool.metadata.deletionTimestamp !== undefined)
    return goldens.length > 0 ? 'a golden member is left' : undefined
  const [golden, second] = goldens
  if (golden === undefined) {
    const isFull = instances.length >= (pool.spec.scaling?.maxClusters ?? Number.POSITIVE_INFINITY)
    return isFull && pool.status?.snapshot?.message.includes('members are made from scratch')
      ? undefined
      : 'there is no snapshot'
  }
  const isSound = golden.status?.phase === 'Snapshot' && isShelved(golden) && golden.status.specHash === hashOf(pool)
  const isUsed = pool.status?.goldenBackup === golden.metadata.name && golden.metadata.uid in snapshots
  return second === undefined && isSound && isUsed ? undefined : 'the snapshot is not settled'
}

const ticks = (ms: number | undefined): string => (ms === undefined ? '-' : String(Math.floor(ms / TICK_MS)))

export function encodePoolSnapshot({ status }: ClusterPool, now: number): string {
  if (status?.snapshot === undefined) return ''
  const { consecutiveFailures, nextAttemptAt, freshMillis, restoredMillis, message } = status.snapshot
  const figures = ticks(freshMillis) + ticks(restoredMillis)
  return [consecutiveFailures, ageOf(nextAttemptAt, now, 0), figures, message.replaceAll(/\d+/g, '')].join('/')
}

export function encodeMemberSnapshot(world: World, { metadata: { uid }, status }: ClusterInstance): string {
  const { pool, instances, clusters, snapshots, memory, now } = world
  if (world.config.spec.snapshot === undefined) return ''
  const { golden, restore, provisioned, readyAfterMillis } = status ?? {}
  const { copy, shutdown, gates } = memory.evidence.get(uid) ?? {}
  const { failed, nextAttemptAt } = pool?.status?.snapshot ?? {}
  return [
    golden && `g${golden.savedAt && (momentOf(golden.savedAt) ?? 0) >= (momentOf(nextAttemptAt) ?? 0)}${provisioned}`,
    restore &&
      `r${instances.findIndex(({ metadata }) => metadata.uid === restore.from.uid)}${Boolean(restore.restoredAt)}`,
    ticks(readyAfterMillis),
    failed?.includes(uid) ?? false,
    clusters.get(uid)?.holds,
    clusters.get(uid)?.copyFault,
    snapshots?.[uid],
    copy && (copy.state === 'Copying' ? now - copy.at < TICK_MS : copy.state),
    shutdown && `${shutdown.gone}${now - shutdown.at < TICK_MS}`,
    gates?.passed === false && now - gates.at < TICK_MS,
  ].join('/')
}
