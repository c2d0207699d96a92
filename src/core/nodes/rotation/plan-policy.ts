/**
 * Plans automatic mode, and the part of a cluster's status that the rest of its fleet reads. These are the main reasons
 * not to start an operation, in the order in which they are checked:
 *
 * 1. The policy is invalid, the cluster is frozen, an operation is running, or the cluster cannot be read.
 * 2. No node differs from its desired state.
 * 3. The policy does not allow the operation to start by itself.
 * 4. A pending trigger, an earlier wave, a backoff or a closed maintenance window delays the operation.
 * 5. The operation would be refused or would wait for the cluster's health.
 * 6. The fleet has reached its limit of clusters that change at the same time.
 */
import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { PolicyStatus } from '../../../api/v1alpha1/rotation-policy.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { fnv1a64 } from '../../../base/fnv.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { awaitTurn } from '../schedule/fleet-limit.ts'
import { healthProblem } from '../schedule/health-problem.ts'
import { fleetOf, restartHold, waveHold } from '../schedule/waves.ts'
import { type Hold, windowHold } from '../schedule/windows.ts'
import { freezeReason } from '../state/freeze.ts'
import { runningOperation, stateOf } from '../state/held-cluster.ts'
import { isAutomatic } from '../state/operation.ts'
import { describeUnreported } from '../state/out-of-date.ts'
import { missingData, type Problem } from '../state/problem.ts'
import { describeHold, note } from '../state/step.ts'
import { type OperationOptions, renderOperation } from '../targets/rotate-request.ts'
import { type Attempts, attemptName, backoffHold, futileHold, trackAttempt } from './attempts.ts'
import { type Drift, describeDrift, findDrift, obstacle } from './drift.ts'
import type { RotationAction, RotationObserved, RotationStep } from './model.ts'
import { isActive, isSupersedable } from './plan-requests.ts'
import { restartRemarks, restartsAutomatically } from './requested-restarts.ts'
import { failedRestart, fleetState, restartProgress, settledSince } from './settled.ts'
import { trackWaiting } from './waiting.ts'

export interface PolicyStep extends RotationStep {
  readonly status?: PolicyStatus
  readonly wakeAt?: number | undefined
}

interface PolicyFacts {
  readonly observed: RotationObserved
  readonly attempts: Attempts
  readonly drifts: readonly Drift[]
  /** The drifts whose operation the policy lets start by itself. */
  readonly due: readonly Drift[]
  readonly window: Hold | undefined
  readonly now: number
}

interface Decision extends Hold {
  readonly start?: OperationOptions
  /** Whether the cluster takes, or keeps, one of the fleet's slots for clusters that change at the same time. */
  readonly isStarting?: boolean
}

const isAutomaticMode = ({ spec }: ManagedCluster): boolean => spec.policy.mode === 'Automatic'

const isUnattended = (cluster: ManagedCluster): boolean => isAutomaticMode(cluster) || restartsAutomatically(cluster)

export const hasPolicy = (cluster: ManagedCluster): boolean => isUnattended(cluster) || fleetOf(cluster) !== undefined

/**
 * Returns true if the policy lets this operation start by itself. Restarts that nodes request are enabled by
 * `policy.restarts`, and everything else by `policy.mode`.
 */
const mayStart = (cluster: ManagedCluster, { restart }: OperationOptions): boolean =>
  restart === undefined ? isAutomaticMode(cluster) : restartsAutomatically(cluster)

const ROUTINE: ReadonlySet<NodeReason> = new Set([
  'UpToDate',
  'Drifted',
  'Operating',
  'WindowClosed',
  'WaveWaiting',
  'FleetLimit',
])

export function planPolicy(observed: RotationObserved, now: number): PolicyStep {
  const { cluster } = observed
  const attempts = attemptsOf(observed, now)
  const actions = stopOutdated(observed, attempts)
  if (!hasPolicy(cluster)) return { actions, notes: [] }
  const window = windowHold(cluster, now)
  const drifts = findDrift(observed, now)
  const due = drifts.filter(({ remedy }) => mayStart(cluster, remedy))
  const { reason, message, start, until, isStarting = false } = decide({ observed, attempts, drifts, due, window, now })
  const status = omitUndefined<PolicyStatus>({
    ...attempts,
    observedGeneration: cluster.metadata.generation ?? 0,
    reason,
    message: message.slice(0, 2048),
    settledSince: settledSince(observed, drifts, now),
    nextWindow: window?.until === undefined ? undefined : formatTimestamp(window.until),
    ...(fleetOf(cluster) !== undefined && {
      fleetState: fleetState(observed, isStarting),
      ...restartProgress(observed, drifts, now),
    }),
  })
  const expectsWork = isUnattended(cluster) && stateOf(cluster) !== 'Stopped'
  const waiting = expectsWork ? trackWaiting(observed, due, status, now) : undefined
  return {
    actions: start === undefined ? actions : [...actions, create(cluster, attempts, start)],
    notes: [note(reason, status.message, ROUTINE.has(reason) ? 'Info' : 'Warning')],
    status: omitUndefined<PolicyStatus>({ ...status, waiting }),
    wakeAt: until,
  }
}

function attemptsOf(observed: RotationObserved, now: number): Attempts {
  const { metadata, spec, status } = observed.cluster
  const { mode, version, maxNodeAge } = spec.policy
  const settings = Object.fromEntries(spec.nodeGroups.map((group) => [group.name, group.settings]))
  const restarts = restartsAutomatically(observed.cluster) && { restarts: true }
  const target = fnv1a64(canonicalJson({ uid: metadata.uid, mode, version, maxNodeAge, settings, ...restarts }))
  const before = status?.policy
  if (before?.target !== target) return { target, targetSince: formatTimestamp(now) }
  return omitUndefined<Attempts>({
    target,
    targetSince: before.targetSince,
    attempt: trackAttempt(observed, before, now),
  })
}

/**
 * Cancels an automatic operation if its automation was turned off, and supersedes one whose target has changed, so that
 * reverting the spec stops the spread of a bad image. An operation of type Upgrade cannot be reverted, so it is not
 * superseded.
 */
function stopOutdated({ cluster, operations }: RotationObserved, attempts: Attempts): RotationAction[] {
  const running = operations.filter((operation) => isAutomatic(operation) && isActive(operation))
  const unwanted = running.find(({ spec }) => !mayStart(cluster, spec))
  if (unwanted !== undefined) {
    const reason = `${unwanted.spec.restart === undefined ? 'automatic mode' : 'policy.restarts'} was turned off`
    return [{ kind: 'CancelOperation', operation: unwanted, reason }]
  }
  return running
    .filter((operation) => isSupersedable(operation) && operation.metadata.name !== attemptName(attempts, 0))
    .map((operation) => ({ kind: 'SupersedeOperation', operation, by: attemptName(attempts, 1) }))
}

function create(cluster: ManagedCluster, attempts: Attempts, options: OperationOptions): RotationAction {
  const metadata = {
    name: attemptName(attempts, 1),
    labels: { [Label.automatic]: 'true' },
    annotations: { [Annotation.requestedBy]: 'automatic mode' },
  }
  return { kind: 'CreateOperation', operation: renderOperation(cluster, metadata, options) }
}

function decide(facts: PolicyFacts): Decision {
  const { observed, drifts } = facts
  const blocked = invalidPolicy(facts) ?? occupied(observed) ?? missingData(observed)
  if (blocked !== undefined) return blocked
  if (drifts.length === 0) return healthProblem(observed) ?? failedRestart(observed) ?? withoutDrift(observed)
  const decision = decideOnDrift(facts)
  return { ...decision, message: `${describeDrift(drifts)}: ${decision.message}` }
}

function withoutDrift(observed: RotationObserved): Problem {
  const unknown = describeUnreported(observed.members, observed.cluster.spec.nodeGroups)
  const message = [unknown ?? 'every node is up to date', ...restartRemarks(observed)].join('; ')
  return { reason: unknown === undefined ? NodeReason.UpToDate : NodeReason.NoData, message }
}

/**
 * Returns a problem if the policy is invalid. It is reported even without any drift, so that the user sees it right
 * after editing the policy.
 */
function invalidPolicy({ observed, window }: PolicyFacts): Problem | undefined {
  const { policy } = observed.cluster.spec
  const field = (['maxNodeAge', 'bakeTime', 'blockedAfter'] as const).find(
    (key) => parseDuration(policy[key] ?? '1s') === undefined,
  )
  if (field !== undefined) return { reason: NodeReason.PolicyInvalid, message: `policy.${field} may be 8760h at most` }
  return window?.until === undefined ? window : undefined
}

function occupied(observed: RotationObserved): Problem | undefined {
  const frozen = freezeReason(observed.cluster, observed.freezes)
  if (frozen !== undefined) return { reason: NodeReason.Frozen, message: describeHold('Frozen', frozen) }
  const running = runningOperation(observed)
  return running === undefined
    ? undefined
    : { reason: NodeReason.Operating, message: `operation ${running} is running` }
}

function decideOnDrift(facts: PolicyFacts): Decision {
  const { observed, attempts, due, window, now } = facts
  const { cluster, earlierWaves, triggers } = observed
  if (due.length === 0) return drifted('policy.mode is Manual, so an operation must be requested')
  // No operation starts until the current target and attempt are stored in the status, because the operation's name,
  // the backoff and the bake time all depend on that record.
  const stored = cluster.status?.policy
  if (stored?.target !== attempts.target) return drifted('the desired settings are new')
  if (stored.attempt?.number !== attempts.attempt?.number) return drifted('an operation has just ended')
  if (triggers.length > 0) return drifted('a rotate trigger goes first')
  const hold =
    waveHold(cluster, earlierWaves, now) ??
    futileHold(observed, attempts) ??
    longer(backoffHold(observed, attempts, now), window)
  return hold ?? startFirst(facts)
}

/** Decides to start the operation for the first drift that has no obstacle, if the fleet has a free slot. */
function startFirst({ observed, attempts, due, now }: PolicyFacts): Decision {
  const { cluster, earlierWaves } = observed
  const obstacles = due.map(
    (drift) => (drift.remedy.restart && restartHold(cluster, earlierWaves, now)) ?? obstacle(observed, drift, now),
  )
  const start = due[obstacles.indexOf(undefined)]?.remedy
  if (start === undefined) return obstacles[0] ?? drifted('nothing can start')
  return (
    awaitTurn(observed) ?? { ...drifted(`starting operation ${attemptName(attempts, 1)}`), start, isStarting: true }
  )
}

const drifted = (message: string): Decision => ({ reason: NodeReason.Drifted, message })

const longer = (a: Hold | undefined, b: Hold | undefined): Hold | undefined =>
  (a?.until ?? 0) > (b?.until ?? 0) ? a : b
