/**
 * Plans the status of a ManagedCluster. It counts node groups and capacity, and changes the state of a cluster that no
 * live operation has locked:
 *
 *   in an operation's state, without a lock -> Alert (unless an operation of an older operator may still be running)
 *   locked by an operation that is gone     -> Alert
 *   Created                                 -> Running, Stopped or Alert
 *   Running, and unhealthy                  -> Alert
 *   Alert, and healthy again                -> Recovering -> Running
 *
 * It never touches nodes, and the only transitional state that it completes is its own, Recovering.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { type Condition, ConditionType } from '../../../api/v1alpha1/conditions.ts'
import type { GroupStatus, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type Finding, withFindings } from '../../findings.ts'
import type { Note, Plan } from '../../plan.ts'
import { sameStatus } from '../../status-equality.ts'
import { capacityOf, clusterProblem, halfUpgraded } from '../limits/health.ts'
import type { ClusterNode, ManagedClusterObserved } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import { OPERATION_STATES } from '../state/cluster-state.ts'
import { rotationState } from '../state/freeze.ts'
import { setCluster, stateOf } from '../state/held-cluster.ts'
import { settledLedger, withGroupImage } from '../state/ledger.ts'
import { isHeld } from '../state/node-progress.ts'
import { hasEnded } from '../state/operation.ts'
import { settingsDrift } from '../state/out-of-date.ts'
import { named, type Problem } from '../state/problem.ts'
import { isServing, isStopped } from '../state/run-facts.ts'
import { note, POLL_MS } from '../state/step.ts'
import { oldestKubelet } from '../state/version.ts'
import { unfinishedUpgrade } from '../upgrade/upgrade-record.ts'

export type ManagedClusterPlan = Plan<NodeAction, ManagedClusterStatus>

/**
 * Plans one reconcile of a ManagedCluster. `deletionWaits` is set while the object is being deleted, and says what the
 * deletion waits for.
 */
export function planManagedCluster(
  observed: ManagedClusterObserved,
  now: number,
  deletionWaits?: string,
): ManagedClusterPlan {
  const { cluster } = observed
  const problem = clusterProblem(observed) ?? halfUpgraded(cluster, observed.members)
  const move = orphaned(observed) ?? moved(observed, problem)
  const deletion =
    deletionWaits === undefined
      ? undefined
      : { reason: NodeReason.Unregistering, message: `being deleted: ${deletionWaits}` }
  const status = statusOf(observed, { move, problem: deletion ?? problem, now })
  const changed = !sameStatus(cluster.status ?? {}, status)
  return omitUndefined({
    actions: changed ? [setCluster(cluster, status)] : [],
    notes: [
      ...(move?.notes ?? []),
      ...duplicateNames(observed).map(registeredTwice),
      ...(deletion ? [note(deletion.reason, deletion.message)] : []),
    ],
    status,
    requeueAfterMs: move?.state === ClusterState.Recovering ? POLL_MS : undefined,
  })
}

const duplicateNames = ({ duplicates = [] }: ManagedClusterObserved): string[] =>
  duplicates.map(({ metadata }) => metadata.name).sort()

const firstFew = (names: readonly string[]): string[] | undefined =>
  names.length === 0 ? undefined : names.slice(0, 16)

const registeredTwice = (other: string): Note =>
  note(
    NodeReason.RegisteredTwice,
    `ManagedCluster ${other} is the same cluster: only one of the two runs an operation at a time`,
    'Warning',
  )

interface StateChange {
  readonly state: ClusterState
  readonly notes: readonly Note[]
  readonly lastError?: string
  /** Set if the lock is to be removed, because its operation does not exist any more. */
  readonly drops?: true
}

/** Returns the state change for a cluster whose lock or state was left behind by an operation that is gone. */
function orphaned({ cluster, operations, members }: ManagedClusterObserved): StateChange | undefined {
  const state = stateOf(cluster)
  const lock = cluster.status?.operation
  if (lock !== undefined) {
    if (operations.some(({ metadata }) => metadata.uid === lock.uid)) return undefined
    const lastError = `${NodeReason.OperationGone}: operation ${lock.name} was deleted before it finished${leftBehind(members)}`
    // The state changes to Alert only if the deleted operation had set it. A half-destroyed cluster stays Destroying.
    const leaves = lock.entered === state && state !== ClusterState.Destroying
    const next = leaves ? ClusterState.Alert : state
    return { state: next, lastError, drops: true, notes: [note(NodeReason.OperationGone, lastError, 'Warning')] }
  }
  if (!OPERATION_STATES.has(state) || state === ClusterState.Destroying) return undefined
  const other = operations.find((operation) => operation.status?.startedAt !== undefined && !hasEnded(operation))
  if (other !== undefined) {
    const message = `${state}, and operation ${other.metadata.name} has not ended: left alone`
    return { state, notes: [note(NodeReason.LeftAlone, message)] }
  }
  const lastError = `${NodeReason.OperationGone}: the cluster was ${state}, and no operation holds it`
  return { state: ClusterState.Alert, lastError, notes: [note(NodeReason.OperationGone, lastError, 'Warning')] }
}

/**
 * Returns the part of a message that names the nodes that the deleted operation left cordoned or marked. This planner
 * only reports them, and leaves it to the next rollout to return them to service.
 */
function leftBehind(members: readonly ClusterNode[]): string {
  const held = members.filter(({ node }) => node !== undefined && isHeld(node))
  return held.length === 0 ? '' : `; cordoned or marked by it: ${named(held)}`
}

function moved(observed: ManagedClusterObserved, problem: Problem | undefined): StateChange | undefined {
  const { cluster } = observed
  // Missing data changes no state: a brief API outage must not raise an alert, but a machine that is down does.
  if (cluster.status?.operation !== undefined || !observed.machinesKnown || problem?.reason === NodeReason.NoData)
    return undefined
  const state = nextState(observed, problem === undefined)
  if (state === undefined) return undefined
  const message = `the state has changed from ${stateOf(cluster)} to ${state}`
  const why =
    problem === undefined
      ? note(NodeReason.Healthy, message)
      : note(problem.reason, `${message}: ${problem.message}`, 'Warning')
  return { state, notes: [why] }
}

function nextState({ cluster, members }: ManagedClusterObserved, well: boolean): ClusterState | undefined {
  const sound = well ? ClusterState.Running : ClusterState.Alert
  switch (stateOf(cluster)) {
    case ClusterState.Created:
      if (members.length === 0) return undefined
      return members.every(isStopped) ? ClusterState.Stopped : sound
    case ClusterState.Running:
      return well ? undefined : ClusterState.Alert
    case ClusterState.Alert:
      return well ? ClusterState.Recovering : undefined
    case ClusterState.Recovering:
      return sound
    default:
      return undefined
  }
}

interface Findings {
  readonly move: StateChange | undefined
  readonly problem: Problem | undefined
  readonly now: number
}

function statusOf(observed: ManagedClusterObserved, { move, problem, now }: Findings): ManagedClusterStatus {
  const { cluster, ungrouped, healthReports = [] } = observed
  const { operation: lock, sameClusterAs, ungrouped: _recounted, ...before } = cluster.status ?? {}

  const operation = move?.drops ? undefined : lock
  const state = move?.state ?? stateOf(cluster)
  return omitUndefined({
    ...before,
    ...counted(observed),
    ...(lock === undefined && settledLedger(observed)),
    upgrade: unfinishedUpgrade(observed),
    healthChecks: healthReports.length === 0 ? undefined : [...healthReports],
    sameClusterAs: observed.nodesKnown ? firstFew(duplicateNames(observed)) : sameClusterAs,
    operation,
    observedGeneration: cluster.metadata.generation ?? before.observedGeneration,
    state,
    rotation: rotationState(cluster, omitUndefined({ ...before, operation })),
    lastError: move?.lastError ?? before.lastError,
    ungrouped: firstFew(ungrouped),
    ...(move?.drops && lock !== undefined ? { lastOperation: goneOperation(lock, now) } : {}),
    conditions: conditionsOf(observed, { state, problem, now }),
  })
}

const goneOperation = ({ name, uid }: OperationLock, now: number) => ({
  name,
  uid,
  phase: 'Failed' as const,
  finishedAt: formatTimestamp(now),
})

/** Returns the counted fields of the status. Values that could not be read are omitted, so that the stored ones are kept. */
const counted = (observed: ManagedClusterObserved): Pick<ManagedClusterStatus, 'groups' | 'capacity' | 'version'> =>
  omitUndefined({
    version: oldestKubelet(observed.members),
    groups: observed.machinesKnown && observed.nodesKnown ? groupsOf(observed) : undefined,
    capacity: observed.machinesKnown ? capacityOf(observed.members) : undefined,
  })

function groupsOf(observed: ManagedClusterObserved): GroupStatus[] {
  const { cluster, members } = observed
  return cluster.spec.nodeGroups.map(({ name, type, settings }) => {
    const own = members.filter(({ group }) => group === name)
    const ready = own.filter(isServing).length
    const wanted = withGroupImage(observed, name, settings)
    const differing = own.filter(
      (member: ClusterNode) => settingsDrift(member.machine?.settings, wanted).length > 0,
    ).length
    return { name, type, nodes: own.length, ready, outOfDate: differing, unavailable: own.length - ready }
  })
}

function conditionsOf(
  { cluster }: ManagedClusterObserved,
  { state, problem, now }: { state: ClusterState; problem: Problem | undefined; now: number },
): Condition[] {
  const lock = cluster.status?.operation
  const operating = lock !== undefined && OPERATION_STATES.has(state)
  const cause = causeOf(state, problem)
  const isSupported = problem?.reason !== NodeReason.Unsupported
  const ready = isSupported && (state === ClusterState.Running || state === ClusterState.Stopped)
  const moving = isSupported && (operating || state === ClusterState.Recovering || state === ClusterState.Created)
  const doing = {
    reason: NodeReason.Operating,
    message: lock === undefined ? state : `operation ${lock.name}: ${state}`,
  }
  const stalled = !moving && !ready
  return withFindings(
    cluster.status?.conditions,
    [
      [ConditionType.Ready, { status: readyStatus(ready || operating, state, problem), ...cause }],
      [ConditionType.Reconciling, moving ? { status: 'True', ...doing } : undefined],
      [ConditionType.Stalled, stalled ? { status: 'True', ...cause } : undefined],
    ],
    { generation: cluster.metadata.generation, now },
  )
}

function readyStatus(may: boolean, state: ClusterState, problem: Problem | undefined): Finding['status'] {
  if (!may) return 'False'
  if (state === ClusterState.Stopped || problem === undefined) return 'True'
  return problem.reason === NodeReason.NoData ? 'Unknown' : 'False'
}

function causeOf(state: ClusterState, problem: Problem | undefined): Problem {
  if (state === ClusterState.Stopped && problem?.reason !== NodeReason.Unregistering)
    return { reason: NodeReason.Stopped, message: 'stopped on purpose' }
  return problem ?? { reason: NodeReason.Healthy, message: 'every machine runs and every node is Ready' }
}
