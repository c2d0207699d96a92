/** Collects the input of `planNodeOperation` for one operation. It makes no decisions. */

import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { waitingForNodes } from '../../core/nodes/availability/kept-for-room.ts'
import { optedInWorkloads } from '../../core/nodes/availability/start-first.ts'
import { lastingGaps } from '../../core/nodes/gaps/lasting-gaps.ts'
import type { ClusterFacts, NodesObserved } from '../../core/nodes/model.ts'
import type { RoomFacts } from '../../core/nodes/room-facts.ts'
import { Freshness } from '../../core/nodes/run/freshness.ts'
import { fleetFacts } from '../../core/nodes/schedule/waves.ts'
import { freezesFor } from '../../core/nodes/state/freeze.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { profileOf } from '../../core/nodes/state/profile.ts'
import { runFacts } from '../../core/nodes/state/run-facts.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { WantedGroup } from '../../providers/provider.ts'
import { capabilitiesOf, type ObservedCluster, observeCluster, observeObstacles } from '../cluster/observe-cluster.ts'
import { operationsOf } from '../cluster/operations-of.ts'
import { CALL_TIMEOUT_MS } from '../cluster/provider/provider-calls.ts'
import { ifComplete } from '../cluster/sessions.ts'
import { settingsProblems } from '../cluster/settings-problems.ts'
import type { ControllerDeps } from '../deps.ts'
import { readTriggers } from '../rotation/read-triggers.ts'
import type { Drains } from './drains.ts'
import type { HookJobs } from './hook-jobs.ts'
import type { NodeLeases } from './node-leases.ts'
import type { NodeRefusals } from './node-refusals.ts'
import { observeUpgrade } from './observe-upgrade.ts'
import { autoscalerEventOf, type Placeholders } from './placeholders.ts'
import type { PodWatch } from './pod-watch.ts'
import type { ReconcilePace } from './reconcile-pace.ts'
import { tryRestarts } from './restart-deployment.ts'

export interface OperationView extends ObservedCluster {
  readonly observed: NodesObserved
}

/** What this replica remembers of one operation. */
export interface RunMemory {
  readonly drains: Drains
  readonly hookJobs: HookJobs
  readonly pace: ReconcilePace
  readonly placeholders: Placeholders
  readonly pods: PodWatch
  readonly leases: NodeLeases
  readonly refusals: NodeRefusals
}

export interface OperationSubject {
  readonly operation: NodeOperation
  readonly cluster: ManagedCluster
}

/**
 * Reads an operation and its ManagedCluster from the API server, as is done before a guarded action. Returns undefined
 * if either is gone or was recreated.
 */
export async function freshSubject(
  { client, caches }: ControllerDeps,
  { operation, cluster }: OperationSubject,
): Promise<OperationSubject | undefined> {
  const [freshOperation, freshCluster] = await Promise.all([
    getIfPresent(client, NODE_OPERATIONS, refOf(operation)),
    getIfPresent(client, MANAGED_CLUSTERS, refOf(cluster)),
  ])
  if (freshOperation?.metadata.uid !== operation.metadata.uid) return undefined
  if (freshCluster?.metadata.uid !== cluster.metadata.uid) return undefined
  caches.operations.record(freshOperation)
  caches.clusters.record(freshCluster)
  return { operation: freshOperation, cluster: freshCluster }
}

/** The data that an observation reads from its source instead of the caches. */
export interface Reread {
  readonly freshness: Freshness
  /** The names of the nodes that are about to go down. Their pods and volumes are read from the API server. */
  readonly goingDown: ReadonlySet<string>
  /** Whether pods are about to be evicted. */
  readonly evicts?: boolean
}

const FROM_CACHES: Reread = { freshness: Freshness.Cached, goingDown: new Set() }

export async function observeOperation(
  deps: ControllerDeps,
  { drains, hookJobs, placeholders, pods, leases, refusals }: RunMemory,
  { operation, cluster }: OperationSubject,
  { freshness, goingDown, evicts = false }: Reread = FROM_CACHES,
): Promise<OperationView> {
  const freshControlPlane = freshness >= Freshness.ControlPlane
  const seen = await observeCluster(deps, cluster, {
    freshMachines: freshness >= Freshness.Machines,
    freshNodes: freshness === Freshness.Everything,
    freshControlPlane,
    freshOwners: evicts,
  })
  const hooks = await hookJobs.observe({ cluster, operation, capabilities: capabilitiesOf(seen) }, seen.session)
  const room = await placeholders.observe({ cluster, operation }, ifComplete(seen.session))
  const basis = { ...seen.facts, cluster, operation, capabilities: capabilitiesOf(seen), freezes: [] }
  const liveness = { leases: await leases.observe(basis, seen.session) }
  const earlierGaps = operationsOf(deps, cluster.metadata).flatMap(lastingGaps)
  const watched = pods.observe({ ...basis, ...liveness }, ifComplete(seen.session), earlierGaps)
  const facts = await withDrains(
    deps,
    drains,
    { ...seen, facts: { ...seen.facts, ...hooks, ...room, ...liveness, ...watched }, operation, cluster },
    goingDown,
  )
  const validation = await validateSettings(seen, { operation, cluster })
  const groups = groupsToCheck(seen, { operation, cluster })
  const obstacles = groups && (await observeObstacles(seen, groups, freshControlPlane ? CALL_TIMEOUT_MS : undefined))
  const mayClaim = cluster.status?.operation === undefined && !hasEnded(operation)
  const upgrade = mayClaim ? await observeUpgrade(seen, operation.spec) : {}
  // Freezes are read last, and from the API server whenever other data is read afresh. A lagging watch must not let
  // another node go down after a freeze was created.
  const triggers = await readTriggers(deps, cluster, { fresh: freshness !== Freshness.Cached })
  const freezes = freezesFor(cluster, triggers)
  return {
    ...seen,
    observed: {
      ...facts,
      toGo: deps.timelines.toGo(operation),
      ...validation,
      ...obstacles,
      ...upgrade,
      cluster,
      operation,
      capabilities: capabilitiesOf(seen),
      ...fleetFacts(cluster, deps.caches.clusters.list(), triggers),
      freezes,
      refusedWrites: refusals.list(),
      refusedEvictions: drains.refusedEvictions(),
    },
  }
}

/** Adds the state of the batch's drains, and what they wait for, to the facts. */
async function withDrains(
  { clock }: ControllerDeps,
  drains: Drains,
  seen: ObservedCluster & OperationSubject,
  goingDown: ReadonlySet<string>,
): Promise<ClusterFacts & RoomFacts> {
  const { session, facts, cluster, operation } = seen
  const lock = lockOf(cluster)
  if (session === undefined || session.tooLarge || lock?.uid !== operation.metadata.uid) return facts
  const observed = { ...facts, cluster, operation, capabilities: capabilitiesOf(seen), freezes: [] }
  const run = runFacts(observed, lock, clock.now())
  const refusedRestarts = await tryRestarts(session.client, optedInWorkloads(run), clock.now())
  return {
    ...facts,
    refusedRestarts,
    autoscalerEvent: await autoscalerEventOf(session.client, waitingForNodes(run)),
    members: await drains.observe({ ...observed, refusedRestarts, session }, goingDown),
  }
}

/**
 * Returns the node groups, with the operation's settings, for which the provider must be asked about obstacles. That is
 * needed only before an operation that replaces or removes machines starts, and between the batches of a replacement.
 * At other times it returns undefined.
 */
function groupsToCheck(seen: ObservedCluster, { operation, cluster }: OperationSubject): WantedGroup[] | undefined {
  const lock = cluster.status?.operation
  const { nodeGroups } = cluster.spec
  if (hasEnded(operation) || !operation.spec.settingsStored) return undefined
  const { endedBy, launchesMachines } = profileOf({ operation, capabilities: capabilitiesOf(seen) })
  if (lock === undefined) return endedBy === 'Provider' ? nodeGroups : undefined
  if (!launchesMachines || lock.uid !== operation.metadata.uid || (lock.batch ?? lock.outcome ?? lock.freeze))
    return undefined
  return nodeGroups.map((group) => ({ ...group, ...lock.wanted?.find(({ name }) => name === group.name) }))
}

/**
 * Asks the provider to validate the node groups' settings for a rollout. It stops asking once the rollout has copied
 * the settings into the cluster's status.
 */
async function validateSettings(
  { link, target, facts }: ObservedCluster,
  { operation, cluster }: OperationSubject,
): Promise<Pick<NodesObserved, 'problems' | 'problemsError'>> {
  const lock = cluster.status?.operation
  const { type, settingsStored } = operation.spec
  if (type !== 'Rollout' || !settingsStored || hasEnded(operation)) return {}
  const isPinned = lock !== undefined && (lock.uid !== operation.metadata.uid || lock.wanted !== undefined)
  if (isPinned) return {}
  if (link === undefined || !facts.machinesKnown) return { problems: 'unknown' }
  const { value, error } = await link.calls.run('validateSettings', () =>
    settingsProblems(link.provider, target, cluster.spec.nodeGroups),
  )
  return error === undefined ? { problems: value } : { problems: 'unknown', problemsError: error.message }
}
