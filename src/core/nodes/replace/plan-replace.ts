/**
 * Plans one reconcile of a rotation (strategy Replace). Between batches, it does the first of these that applies:
 *
 * 1. Stay frozen.
 * 2. Create machines that an earlier batch left missing.
 * 3. Update the launch settings of scaling groups.
 * 4. Pick the next batch, as any rollout does.
 * 5. At the end, retry the skipped nodes and check the cluster's health.
 */

import type { Batch } from '../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { awaitJobs } from '../availability/long-jobs.ts'
import { pendingProblem } from '../availability/recovery.ts'
import { type BatchSelection, workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { hasDisrupted } from '../limits/repair.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import { labelling, liftAdvanceCordons, markOldNodes } from '../neighbours/node-labels.ts'
import { planAutoFreeze } from '../run/auto-freeze.ts'
import { planBatch } from '../run/plan-batch.ts'
import { planNext } from '../run/plan-next.ts'
import { releaseHeldNodes } from '../run/release.ts'
import { freezesOf, frozen, giveUp, wait } from '../run/wait.ts'
import { cancellation, isCancelled } from '../state/cancellation.ts'
import { setLock } from '../state/held-cluster.ts'
import { aliveIn, isMissing, replacementsOf } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import { settingsDrift } from '../state/out-of-date.ts'
import { end, fail } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { coversGroup, deadlineOf, isProviderLost, isSelected, type RunFacts } from '../state/run-facts.ts'
import { holding, POLL_MS, type Step } from '../state/step.ts'
import { claimReplacements, pickReplacements } from './claim-replacements.ts'
import { belowSize, cancelFailedLaunches, requestSupply } from './new-machines.ts'
import { obstacleProblem } from './obstacles.ts'
import { REPLACEMENT } from './old-node-step.ts'

export function planReplace(facts: RunFacts): Step {
  const { batch, freeze } = facts.lock
  const current = batch === undefined ? afterBatch(facts) : (makeRoom(facts) ?? duringBatch(facts, batch))
  if (isCancelled(facts.observed)) return current ?? planNext(facts)
  if (freeze !== undefined) return planAutoFreeze(facts, freeze, current ?? uncordonOld(facts))
  if (current !== undefined) return current
  const first = freezesOf(facts).length > 0 ? uncordonOld(facts) : (prepare(facts) ?? makeRoom(facts))
  return first ?? planNext(facts, { pick: pickReplacements, start, beforeSuccess })
}

function duringBatch(facts: RunFacts, batch: Batch): Step {
  const { observed, lock, now } = facts
  const problem = missingData(observed)
  if (problem === undefined) return planBatch(facts, batch, REPLACEMENT)
  const step = { ...holding('Paused', problem), wakeAt: [now + POLL_MS] }
  if (isCancelled(observed) && isProviderLost(facts))
    return end(facts, cancellation(observed, `while ${problem.message}`))
  if (lock.freeze === undefined) return now < deadlineOf(facts) ? step : { ...giveUp(facts, problem), ...step }
  return isProviderLost(facts) ? { ...step, actions: releaseHeldNodes(facts) } : step
}

function afterBatch(facts: RunFacts): Step | undefined {
  const actions = cancelFailedLaunches(facts)
  return actions.length === 0
    ? undefined
    : { actions, reason: NodeReason.Terminating, message: 'cleaning up failed launches' }
}

const uncordonOld = (facts: RunFacts): Step | undefined =>
  labelling(liftAdvanceCordons(facts), 'uncordoning the outdated nodes')

/**
 * Returns a step that uncordons the nodes that `cordonAllOld` has cordoned in advance, if evicted pods are Pending.
 * Those nodes were counted as room for the pods. The next batch cordons them again.
 */
function makeRoom(facts: RunFacts): Step | undefined {
  const uncordon = uncordonOld(facts)
  if (uncordon === undefined || !facts.requires.readyPods || !pendingProblem(facts)) return undefined
  return facts.batch === undefined || displacedPods(facts).some(schedulingFailureOf) ? uncordon : undefined
}

/**
 * Returns a step that creates a missing replacement or updates a scaling group's launch settings. Neither takes
 * capacity away, so neither waits for the cluster to be healthy: a missing machine may be the very reason why it is
 * not.
 */
function prepare(facts: RunFacts): Step | undefined {
  const { observed } = facts
  if ((missingData(observed) ?? reasonToYield(observed)) !== undefined) return undefined
  const missing = replacementsOf(observed).find((replacement) => isMissing(observed, replacement))
  const group = facts.groups.get(missing?.group ?? '')
  if (group === undefined) return updateLaunchSettings(facts)
  return claimReplacements(facts, { group, members: [], message: `${missing?.replaces} still lacks its replacement` })
}

function updateLaunchSettings(facts: RunFacts): Step | undefined {
  const { observed, wanted, byGroup } = facts
  const isCovered = (name: string): boolean =>
    (observed.operation.spec.selector === undefined && coversGroup(observed, name)) ||
    (byGroup.get(name) ?? []).some((member) => isSelected(observed, member))
  const group = observed.scalingGroups?.find(
    ({ name, settings }) => isCovered(name) && settingsDrift(settings, wanted.get(name) ?? {}).length > 0,
  )?.name
  if (group === undefined) return undefined
  const action = { kind: 'UpdateGroup', group, update: { settings: wanted.get(group) ?? {} } } as const
  const { actions, waits = '', failure } = requestSupply(facts, action, `update the launch settings of group ${group}`)
  if (failure !== undefined) return giveUp(facts, failure)
  return { actions, ...wait(facts, [{ reason: NodeReason.Provisioning, message: waits }]), notes: [] }
}

function start(facts: RunFacts, pick: BatchSelection): Step {
  const { name } = pick.group
  const short = belowSize(facts, name, facts.byGroup.get(name)?.length ?? 0)
  if (short.length > 0) return wait(facts, short)
  const obstacle = obstacleProblem(facts, pick.members)
  if (obstacle !== undefined) return wait(facts, [obstacle])
  return (
    labelling(markOldNodes(facts), 'labelling and tainting the outdated nodes') ??
    awaitJobs(facts, pick) ??
    claimReplacements(facts, pick)
  )
}

function beforeSuccess(facts: RunFacts): Step | undefined {
  const { observed, lock } = facts
  // A replacement can still be missing here only because a freeze has kept `prepare` from creating it.
  if (replacementsOf(observed).some((one) => facts.groups.has(one.group) && isMissing(observed, one)))
    return frozen(facts, freezesOf(facts), [])
  const { skipped, ...rest } = lock
  if (skipped !== undefined && !lock.retriedSkipped) {
    const message = `trying the skipped nodes once more: ${named(skipped)}`
    return {
      actions: [setLock(observed.cluster, { ...rest, retriedSkipped: true })],
      reason: NodeReason.DrainSkipped,
      message,
    }
  }
  if (lock.batches === undefined && workOf(facts).leftOut.length === 0) return undefined
  const short = [...facts.groups.keys()].flatMap((name) => belowSize(facts, name, aliveIn(observed, name).length))
  const unhealthy = hasDisrupted(facts) ? preflight(facts, []) : []
  const problems = [...short, ...unhealthy, ...(lock.batches === undefined ? [] : learners(facts))]
  return problems.length === 0 ? allLeftOut(facts) : wait(facts, problems)
}

/**
 * Returns a problem for each etcd member that is still a learner. The end of a rotation checks this, because a scaling
 * group may launch the last replacement after its batch has ended in a freeze.
 */
function learners({ observed }: RunFacts): Problem[] {
  const joining = observed.etcd?.members.filter(({ voter, machineId }) => !voter && machineId !== undefined) ?? []
  return joining.map(({ name }) => ({
    reason: NodeReason.QuorumAtRisk,
    message: `etcd member ${name} does not vote yet`,
  }))
}

/**
 * Fails the rotation if every outdated node was left out. An automatic operation is not failed, because automatic mode
 * retries such nodes periodically, and each failure would raise an alert.
 */
function allLeftOut(facts: RunFacts): Step | undefined {
  const [first] = workOf(facts).leftOut
  if (first === undefined || facts.lock.done || isAutomatic(facts.observed.operation)) return undefined
  return fail(facts, { reason: first.reason, message: 'none of the outdated nodes can be replaced' })
}
