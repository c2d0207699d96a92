/** Answers the HTTP API's read-only queries about managed clusters, such as the list of nodes and the preview of a rollout. */

import { LEASES } from '../../api/builtin/coordination.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { createKeyedQueue, type KeyedQueue } from '../../base/keyed-queue.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Predicting } from '../../core/nodes/preview/predict-batches.ts'
import { factsOf, planRollout, type RolloutObserved, withFindings } from '../../core/nodes/preview/rollout-plan.ts'
import type { ObstacleFacts, ProviderProblems, Settings } from '../../core/nodes/provider-facts.ts'
import { rotationRefusal, targetGroups } from '../../core/nodes/rotation/check-rotation.ts'
import type {
  ClusterInsight,
  Refusal,
  RolloutPlan,
  RolloutRequest,
  RotateRequest,
  RotationCheck,
  SettingsChanges,
  SettingsCheck,
  ValidatedSettings,
} from '../../core/nodes/state/cluster-insight.ts'
import { freezesFor } from '../../core/nodes/state/freeze.ts'
import { missingData } from '../../core/nodes/state/problem.ts'
import type { RunFacts } from '../../core/nodes/state/run-facts.ts'
import { imageChanges } from '../../core/nodes/targets/rotate-request.ts'
import { groupsToStore, settingsProblems as problemsWith } from '../../core/nodes/targets/store-settings.ts'
import type { Clock } from '../../kube/clock.ts'
import { parseReplicaIdentity } from '../../kube/election/replica-pod.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ControllerDeps } from '../deps.ts'
import { createSharedTrials, type TryEvictions } from '../node-operation/drain/try-evictions.ts'
import { observeUpgrade } from '../node-operation/observe-upgrade.ts'
import { previewDrains, previewRestarts } from '../node-operation/preview.ts'
import { readTriggers } from '../rotation/read-triggers.ts'
import { nodeRows } from './node-rows.ts'
import { capabilitiesOf, type ObservedCluster, observeCluster, observeObstacles } from './observe-cluster.ts'
import { operationsOf } from './operations-of.ts'
import { planInSlices } from './plan-progress.ts'
import { type ClusterSession, ifComplete } from './sessions.ts'
import { settingsProblems } from './settings-problems.ts'

/** How long queries wait for the caches of a newly connected cluster to sync. */
const CACHE_SYNC_MS = 5_000
/** The timeout of provider calls. It is short because an HTTP request is waiting for the answer. */
const PROVIDER_TIMEOUT_MS = 10_000

/** How a run wants its plan. */
interface PlanOptions extends Pick<Predicting, 'isUnattended'> {
  readonly say?: (text: string) => void
}

export function createClusterInsight(deps: ControllerDeps, options: PlanOptions = {}): ClusterInsight {
  const deadlines: Deadlines = new WeakMap()
  const tryAll = createSharedTrials(deps.clock)
  const queue = createKeyedQueue()
  return {
    nodes: async (cluster, options) => {
      await waitForCacheSync(deps, deadlines, cluster)
      return await nodeRows(deps, cluster, { freshMachines: options?.fresh === true, timeoutMs: PROVIDER_TIMEOUT_MS })
    },
    validateSettings: (cluster, asked) => validateSettings(deps, cluster, asked),
    checkRotation: async (cluster, request) => {
      await waitForCacheSync(deps, deadlines, cluster)
      return await checkRotation(deps, cluster, request)
    },
    plan: async (cluster, request) => {
      await waitForCacheSync(deps, deadlines, cluster)
      return await plan({ deps, tryAll, queue, ...options }, cluster, request)
    },
  }
}

/**
 * The monotonic time until which queries wait for each session's caches. The deadline is set once per session, so that
 * an unreachable cluster does not delay every request.
 */
type Deadlines = WeakMap<ClusterSession, number>

/** Resolves when the cluster's caches have synced, or when the session's deadline has passed. */
async function waitForCacheSync(
  { sessions, clock, log }: ControllerDeps,
  deadlines: Deadlines,
  cluster: ManagedCluster,
): Promise<void> {
  try {
    const session = await sessions.of(cluster)
    const until = deadlines.getOrInsertComputed(session, () => clock.monotonic() + CACHE_SYNC_MS)
    const left = until - clock.monotonic()
    if (!session.isCurrent() && left > 0)
      await currentWithin(left, { sessions, clock, session, key: objectKey(cluster) })
  } catch (error) {
    log.debug({ ManagedCluster: cluster.metadata.name, err: error }, 'the API of the cluster cannot be reached')
  }
}

interface SyncWait {
  readonly sessions: Pick<ControllerDeps['sessions'], 'on'>
  readonly clock: Clock
  readonly session: ClusterSession
  readonly key: string
}

/** Resolves as soon as the session's caches are in sync, or after `ms` at the latest. */
function currentWithin(ms: number, { sessions, clock, session, key }: SyncWait): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      stop()
      cancel()
      resolve()
    }
    const stop = sessions.on((cluster) => {
      if (cluster === key && session.isCurrent()) finish()
    })
    const cancel = clock.setTimer(ms, finish)
  })
}

interface Planner extends PlanOptions {
  readonly deps: ControllerDeps
  readonly tryAll: TryEvictions
  readonly queue: KeyedQueue
}

async function plan(planner: Planner, cluster: ManagedCluster, request: RolloutRequest): Promise<RolloutPlan> {
  const { deps } = planner
  const seen = await observeCluster(await asLeader(deps, cluster.metadata.namespace ?? ''), cluster, {
    freshMachines: true,
    freshControlPlane: true,
    freshVolumes: true,
    timeoutMs: PROVIDER_TIMEOUT_MS,
  })
  const verdict = await askProvider(seen, cluster, request.settings)
  const observed: RolloutObserved = omitUndefined({
    ...seen.facts,
    ...(await observeUpgrade(seen, request)),
    health: await deps.health.forPreview(cluster, seen.facts.health),
    cluster,
    operations: operationsOf(deps, cluster.metadata),
    capabilities: capabilitiesOf(seen),
    freezes: freezesFor(cluster, await readTriggers(deps, cluster)),
    problems: verdict.problems,
    ...(await observeObstacles(seen, verdict.nodeGroups, PROVIDER_TIMEOUT_MS)),
    clusterWide: verdict.clusterWide,
  })
  // Plans for one cluster are computed one at a time. Each works on a copy of the cluster's objects, so many at once
  // would exhaust the heap.
  const found = await planner.queue.run(objectKey(cluster), () =>
    predict(planner, observed, request, ifComplete(seen.session)),
  )
  return verdict.refusal === undefined ? found : { ...found, refused: found.refused ?? verdict.refusal }
}

async function predict(
  planner: Planner,
  observed: RolloutObserved,
  request: RolloutRequest,
  session: ClusterSession | undefined,
): Promise<RolloutPlan> {
  const { deps, isUnattended, say } = planner
  const now = deps.clock.now()
  const refusedRestarts = session && (await previewRestarts(factsOf(observed, request, now).facts, session))
  const tried = { ...observed, refusedRestarts }
  const found = await planInSlices(
    deps.clock,
    (progress) => planRollout(tried, request, now, { isUnattended, progress }),
    say,
  )
  return await withDrains(planner, factsOf(tried, request, now).facts, session, found)
}

export async function checkRotation(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  request: RotateRequest,
): Promise<RotationCheck> {
  const seen = await observeCluster(deps, cluster)
  const groups = targetGroups(cluster, seen.facts.members, request)
  const observed = {
    ...seen.facts,
    cluster,
    operations: operationsOf(deps, cluster.metadata),
    capabilities: capabilitiesOf(seen),
    freezes: [],
  }
  const check = (problems: ProviderProblems, obstacles: ObstacleFacts = {}) =>
    rotationRefusal({ ...observed, ...obstacles, problems }, request, deps.clock.now())
  // The checks that need no provider call come first, because a rotation request that has to wait is checked again and again.
  const refusal = check(new Map())
  if (refusal !== undefined) return { groups, refusal }
  const verdict = await askProvider(seen, cluster, imageChanges({ image: request.image, groups }))
  if (verdict.refusal !== undefined) return { groups, refusal: verdict.refusal }
  const obstacles = await observeObstacles(seen, verdict.nodeGroups, PROVIDER_TIMEOUT_MS)
  return { groups, refusal: check(verdict.problems, obstacles) }
}

async function withDrains(
  { deps, tryAll }: Planner,
  facts: RunFacts,
  session: ClusterSession | undefined,
  found: RolloutPlan,
): Promise<RolloutPlan> {
  if (session === undefined) return found
  const members = found.batches.flatMap(({ nodes }) => nodes.flatMap(({ name }) => facts.byName.get(name) ?? []))
  const { findings, notes } = await previewDrains(deps, { facts, session, members }, tryAll)
  return withFindings(found, findings, notes)
}

async function validateSettings(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  { settings, rollout }: SettingsCheck,
): Promise<ValidatedSettings> {
  const seen = await observeCluster(deps, cluster, {
    freshMachines: true,
    withoutScheduling: true,
    timeoutMs: PROVIDER_TIMEOUT_MS,
  })
  const { refusal, problems, unknown, nodeGroups } = await askProvider(seen, cluster, settings)
  if (unknown.length > 0) return { nodeGroups, refusals: unknown }
  if (refusal !== undefined) return { nodeGroups, refusals: [refusal] }
  return { nodeGroups, refusals: problemsWith({ ...seen.facts, cluster }, { rollout, nodeGroups, problems }) }
}

interface ProviderVerdict {
  /** The node groups as they would be stored with the requested settings. */
  readonly nodeGroups: ManagedCluster['spec']['nodeGroups']
  readonly problems: ProviderProblems
  readonly clusterWide?: Settings
  /** The refusals for keys that name neither a group nor a node type. */
  readonly unknown: readonly Refusal[]
  /** A temporary refusal, which is set if the provider did not answer. */
  readonly refusal?: Refusal
}

async function askProvider(
  { link, target, facts }: ObservedCluster,
  { spec }: ManagedCluster,
  asked: SettingsChanges | undefined,
): Promise<ProviderVerdict> {
  const { nodeGroups } = spec
  const unsure = (message: string): ProviderVerdict => {
    const refusal = { reason: NodeReason.NoData, temporary: true, message }
    return { nodeGroups, problems: new Map(), unknown: [], refusal }
  }
  if (link === undefined || !facts.machinesKnown) return unsure(`${missingData(facts)?.message}`)
  const { provider } = link
  const validate = async (): Promise<ProviderVerdict> => {
    const clusterWide = asked === undefined ? undefined : await provider?.clusterSettings?.(target)
    const from: Parameters<typeof groupsToStore>[2] = omitUndefined({ members: facts.members, clusterWide })
    const stored = asked === undefined ? { nodeGroups, problems: [] } : groupsToStore(nodeGroups, asked, from)
    const problems = await settingsProblems(provider, target, stored.nodeGroups)
    return omitUndefined({ nodeGroups: stored.nodeGroups, problems, unknown: stored.problems, clusterWide })
  }
  const { value, error } = await link.calls.run('validateSettings', validate, PROVIDER_TIMEOUT_MS)
  return error === undefined ? value : unsure(`the provider could not validate the settings: ${error.message}`)
}

/**
 * Returns `deps` with `ownNode` set to the leader's node. If there is no leader, this replica's own node stays, because
 * it is as likely as any to lead next. A rollout changes the leader's node last, so every replica needs it to preview the same order.
 */
async function asLeader(deps: ControllerDeps, namespace: string): Promise<ControllerDeps> {
  if (deps.ownNode === undefined) return deps
  const lease = await getIfPresent(deps.client, LEASES, { namespace, name: OPERATOR_NAME })
  const leader = parseReplicaIdentity(lease?.spec?.holderIdentity ?? '')
  if (leader === undefined) return deps
  const { items } = await deps.client.list(PODS, { namespace, fieldSelector: `metadata.name=${leader.pod}` })
  return omitUndefined<ControllerDeps>({ ...deps, ownNode: items[0]?.spec?.nodeName ?? deps.ownNode })
}
