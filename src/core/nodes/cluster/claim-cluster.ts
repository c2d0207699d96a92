/** Plans how a NodeOperation takes the lock on its ManagedCluster (`status.operation`), or why it has to wait or is refused. */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedCluster, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { type OperationOutcome, OperationPhase, type OperationType } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { NodesObserved } from '../model.ts'
import type { Settings } from '../provider-facts.ts'
import { obstacleRefusal } from '../replace/obstacles.ts'
import { cancellation, isCancelled } from '../state/cancellation.ts'
import { entryOf, OPERATION_STATES } from '../state/cluster-state.ts'
import { lockOf, setCluster, stateOf } from '../state/held-cluster.ts'
import { hasFinalizer } from '../state/operation.ts'
import { RESTART_SETTINGS } from '../state/out-of-date.ts'
import { fitStatus } from '../state/outcome.ts'
import { overrideNotes, overrideRefusal } from '../state/overrides.ts'
import { missingData, type Problem } from '../state/problem.ts'
import { profileOf } from '../state/profile.ts'
import { nodeDeadline, runFacts } from '../state/run-facts.ts'
import { holding, note, POLL_MS, report, type Step } from '../state/step.ts'
import { describeNodeTimeout } from '../state/timeouts.ts'
import { isBehind, parseVersion } from '../state/version.ts'
import { storedRequest } from '../targets/rotate-request.ts'
import { scaleRefusal, scaleTarget } from '../targets/scale-target.ts'
import { settingsProblems } from '../targets/store-settings.ts'
import { skippedMinorNotes } from '../upgrade/skipped-minors.ts'
import { upgradeRecord } from '../upgrade/upgrade-record.ts'
import { upgradeRefusal } from '../upgrade/upgrade-refusal.ts'
import { selectionRefusal } from './selection.ts'

/**
 * Returns one problem that lists the reasons why the node groups' settings cannot be rolled out. Nothing is checked
 * while the client that requested the operation is still storing the settings.
 */
export function settingsRefusal(observed: NodesObserved): Problem | undefined {
  const { type, settingsStored } = observed.operation.spec
  const { problems: known = new Map() } = observed
  if (type !== 'Rollout' || !settingsStored || known === 'unknown') return undefined
  const { nodeGroups } = observed.cluster.spec
  const rollout = !profileOf(observed).launchesMachines
  const problems = settingsProblems(observed, { rollout, nodeGroups, problems: known })
  if (problems.length === 0) return undefined
  return { reason: NodeReason.SettingsRefused, message: fitStatus(problems.map(({ message }) => message).join('; ')) }
}

/** The operation types that have their own check for refusal. These checks need the nodes and machines to have been read. */
const OWN_RULES: Partial<Record<OperationType, (observed: NodesObserved) => Problem | undefined>> = {
  Scale: scaleRefusal,
  Upgrade: upgradeRefusal,
}

export function planClaim(observed: NodesObserved, now: number): Step {
  const { operation, cluster } = observed
  const { lastOperation, lastRefused } = cluster.status ?? {}
  // The final status of the operation was lost, but the cluster has recorded its outcome.
  if (lastOperation?.uid === operation.metadata.uid)
    return over(lastOperation.phase, NodeReason.Released, 'it has ended')
  if (lastRefused?.uid === operation.metadata.uid)
    return over(lastRefused.phase, NodeReason.StoringSettings, 'it has ended before it touched a node')
  const stopped = cancellation(observed, 'before it took the cluster')
  if (isCancelled(observed)) return over(stopped.phase, stopped.reason, stopped.message)
  const passing = passingState(observed)
  if (passing !== undefined) return waitForData(passing, now)
  const refused = refusal(observed) ?? settingsRefusal(observed)
  if (refused !== undefined) return refuse(observed, refused)
  const held = waitOrRefuse(observed, now)
  if (held !== undefined) return held
  if (!hasFinalizer(operation)) {
    const message = 'claiming the cluster'
    return { actions: [{ kind: 'AddFinalizer' }], phase: OperationPhase.Pending, reason: NodeReason.Entered, message }
  }
  return take(observed, now)
}

/**
 * Returns a description if the cluster is in a transient state, which `planManagedCluster` is about to change to
 * Running or Alert. The operation then waits instead of being refused.
 */
function passingState(observed: NodesObserved): string | undefined {
  const { operation, cluster } = observed
  const state = stateOf(cluster)
  // A cluster is typically Recovering just when a user retries an operation after a repair.
  if (state === 'Recovering') return missingData(observed) === undefined ? 'the cluster is recovering' : undefined
  // With an outdated CRD, the API server stores the new state of a claim but prunes its lock. `planManagedCluster`
  // resets that state only while no operation has started, so an operation that has started must not wait for the
  // reset.
  const hasTried = hasFinalizer(operation) && operation.status?.startedAt === undefined
  const isOrphaned = lockOf(cluster) === undefined && OPERATION_STATES.has(state) && state !== 'Destroying'
  return hasTried && isOrphaned ? `the cluster is ${state}, but no operation holds it` : undefined
}

/**
 * Returns a step that waits until the provider has answered, or refuses the operation if the provider reports an
 * obstacle. Returns undefined if the operation may proceed.
 */
function waitOrRefuse(observed: NodesObserved, now: number): Step | undefined {
  const unchecked = cannotCheckYet(observed)
  if (unchecked !== undefined) return waitOrFail(observed, unchecked, now)
  const obstacle = obstacleRefusal(runFacts(observed, newLock(observed, now), now))
  if (obstacle === undefined) return undefined
  return obstacle.reason === NodeReason.NoData
    ? waitOrFail(observed, obstacle.message, now)
    : refuse(observed, obstacle)
}

const refuse = (observed: NodesObserved, { reason, message }: Problem): Step =>
  awaitPredecessor(observed) ?? over('Failed', reason, message)

function waitOrFail({ operation, cluster }: NodesObserved, why: string, now: number): Step {
  if (now < nodeDeadline({ spec: cluster.spec, now }, operation.metadata.creationTimestamp))
    return waitForData(why, now)
  return over('Failed', NodeReason.NoData, `could not start within ${describeNodeTimeout(cluster.spec)}: ${why}`)
}

/** Returns the reason why the settings or the selector cannot be validated yet, or undefined if they can. */
export function cannotCheckYet(observed: NodesObserved): string | undefined {
  const unreadable = missingData(observed)?.message
  if (observed.operation.spec.type in OWN_RULES) return unreadable ?? observed.upgradeError
  if (observed.problems !== 'unknown') return observed.operation.spec.selector === undefined ? undefined : unreadable
  return unreadable ?? `the provider could not validate the settings: ${observed.problemsError ?? 'no answer'}`
}

export const waitForData = (why: string, now: number): Step => ({
  ...holding('Waiting', { reason: NodeReason.NoData, message: why }, 'Warning'),
  wakeAt: [now + POLL_MS],
})

const over = (phase: OperationOutcome, reason: NodeReason, message: string): Step => ({
  ...report(reason, message, phase === 'Failed' ? 'Warning' : 'Info'),
  phase,
})

/** Returns the reason why the operation may not take the cluster now, or undefined if it may. */
export function refusal(observed: NodesObserved): Problem | undefined {
  const { operation, cluster } = observed
  const { type } = operation.spec
  const lock = lockOf(cluster)
  if (lock !== undefined) return { reason: NodeReason.ClusterBusy, message: busyMessage(cluster, lock) }
  if (cluster.metadata.deletionTimestamp !== undefined)
    return { reason: NodeReason.StateRefused, message: 'the ManagedCluster is being deleted' }
  if (observed.providerMissing !== undefined) return missingData(observed)
  const entry = entryOf(type, stateOf(cluster))
  if (!entry.allowed) return { reason: NodeReason.StateRefused, message: entry.message }
  return overrideRefusal(observed) ?? refusalOfType(observed)
}

/**
 * Returns the message for a cluster that another operation has locked. If that operation is frozen, the message advises
 * cancelling it in place of the advice in `otherwise`, because a frozen operation may wait indefinitely.
 */
export function busyMessage({ metadata, spec, status }: ManagedCluster, lock: OperationLock, otherwise = ''): string {
  const isFrozen = (lock.freeze ?? spec.policy.freeze ?? status?.freezes?.[0]) !== undefined
  const advice = isFrozen ? `: it is frozen, so cancel it first with \`kobe node cancel ${metadata.name}\`` : otherwise
  return describeHolder(lock) + advice
}

export const describeHolder = ({ name, type, startedAt }: OperationLock): string =>
  `operation ${name} (${type}) holds the cluster since ${startedAt}`

function refusalOfType(observed: NodesObserved): Problem | undefined {
  const { type } = observed.operation.spec
  if (type in OWN_RULES) return reasonToYield(observed) ?? OWN_RULES[type]?.(observed)
  const missing = unsupported(observed)
  if (missing !== undefined) return { reason: NodeReason.Unsupported, message: missing }
  return reasonToYield(observed) ?? selectionRefusal(observed)
}

function unsupported(observed: NodesObserved): string | undefined {
  const { type } = observed.operation.spec
  const own = observed.members.find(({ node }) => node?.holdsOperator === true)
  if (own !== undefined && (type === 'Destroy' || type === 'Stop'))
    return `this operator runs on ${own.name}: it would shut itself down before finishing`
  if (profileOf(observed).launchesMachines) return replaceRefusal(observed)
  return beyondProvider(observed) ?? (type === 'Rollout' ? unchangeable(observed) : undefined)
}

function beyondProvider({ operation: { spec }, cluster, capabilities }: NodesObserved): string | undefined {
  if (spec.type === 'Destroy' && capabilities.ownedBy !== undefined)
    return `${capabilities.ownedBy} owns this cluster: unregister it, and delete it there`
  if (spec.type === 'Destroy') return capabilities.replace ? undefined : 'the provider cannot terminate machines'
  if (capabilities.restart) return undefined
  if (!capabilities.reboot) return 'the provider cannot stop and start machines'
  if (spec.restart !== undefined) return undefined
  return `provider ${cluster.spec.provider.type} cannot stop, start or change machines, only restart them in place: use \`kobe node rollout ${cluster.metadata.name} --restart\``
}

function unchangeable({ cluster, capabilities }: NodesObserved): string | undefined {
  const fixed = RESTART_SETTINGS.filter((field) => !capabilities.changes.has(field))
  for (const { name, settings } of cluster.spec.nodeGroups) {
    const asked = fixed.find((field) => settings[field] !== undefined)
    if (asked !== undefined) return `the provider cannot change ${asked} of a machine, which group ${name} asks for`
  }
  return undefined
}

function newLock(observed: NodesObserved, now: number): OperationLock {
  const { operation, cluster } = observed
  const { type, settingsStored } = operation.spec
  const state = stateOf(cluster)
  const entry = entryOf(type, state)
  return omitUndefined({
    name: operation.metadata.name,
    uid: operation.metadata.uid,
    type,
    startedAt: formatTimestamp(now),
    from: state,
    entered: entry.allowed ? entry.entered : undefined,
    scale: scaleTarget(observed),
    wanted: settingsStored && type === 'Rollout' ? wantedNow(observed) : undefined,
  })
}

/** Claims the cluster in a single write, which decides between competing operations. */
function take(observed: NodesObserved, now: number): Step {
  const { operation, cluster } = observed
  const lock = newLock(observed, now)
  const { type, entered } = lock
  const state = stateOf(cluster)
  const status = {
    ...cluster.status,
    operation: lock,
    ...(type === 'Upgrade' ? { upgrade: upgradeRecord(cluster, operation.spec.version ?? '') } : {}),
    ...(entered === undefined ? {} : { state: entered }),
    ...(type === 'Rollout' ? { rotation: 'Rotate' as const } : {}),
  }
  const message = `takes the cluster: ${state} -> ${entered ?? state}`
  return {
    actions: [setCluster(cluster, status)],
    phase: OperationPhase.Pending,
    reason: NodeReason.Entered,
    message,
    notes: [note(NodeReason.Entered, message), ...overrideNotes(observed), ...skippedMinorNotes(observed)],
  }
}

/**
 * Returns the current settings of each node group, which the lock stores for the whole run. Later changes to the spec
 * apply to the next run.
 */
export function wantedNow({ cluster }: NodesObserved): NonNullable<OperationLock['wanted']> {
  return cluster.spec.nodeGroups.map(({ name, settings }) => ({ name, settings: settings satisfies Settings }))
}

/**
 * Returns a waiting step if the operation comes from a rotate request (a trigger or the HTTP API) and the cluster is
 * locked, because such a request may supersede the running operation. Returns undefined otherwise, so that the caller
 * refuses the operation.
 */
function awaitPredecessor({ cluster, operation }: NodesObserved): Step | undefined {
  const lock = lockOf(cluster)
  if (lock === undefined || storedRequest(operation) === undefined) return undefined
  return {
    phase: 'Pending',
    reason: NodeReason.ClusterBusy,
    message: `waiting for operation ${lock.name} to release the cluster`,
  }
}

/** Returns why the provider or the operation's spec does not allow a rotation, if so. */
function replaceRefusal({ operation: { spec }, cluster, capabilities, members }: NodesObserved): string | undefined {
  if (!capabilities.replace)
    return `provider ${cluster.spec.provider.type} cannot create and terminate machines, which strategy Replace needs`
  if (spec.restart !== undefined)
    return 'restart cannot be combined with strategy Replace: use createdBefore to replace every node'
  const { version } = spec
  if (version === undefined) return undefined
  if (parseVersion(version) === undefined)
    return `${JSON.stringify(version)} is not a Kubernetes version such as v1.31.2`
  const control = members.find((member) => member.type === 'control' && isBehind(member, version))
  return control && `control node ${control.name} runs a version older than ${version}: upgrade the control plane first`
}
