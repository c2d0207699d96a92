/**
 * Plans the Creating phase. Each pass runs the first unfinished stage: the pool stamps the member, the backend creates it, its objects are
 * recorded, its kubeconfig is published, its snapshot is restored if it has one, its addons, gates and bootstraps pass, and it becomes Ready.
 * A golden member is saved instead. Each stage polls. The pool limits the total time (rule 5).
 */

import { formatTimestamp } from '../../api/timestamp.ts'
import type { InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { hasUnobservedChange } from '../pool/revisions/history.ts'
import { type Cause, settle, statusOf } from './instance-status.ts'
import type { GateEvidence, InstanceObserved, MemberEvidence } from './observed.ts'
import { requiredGates } from './required-gates.ts'
import { installsOf, planRestore, planSave, readyAfter } from './snapshot.ts'
import { arrival, ENSURE_POLL_MS, note, poll, pollSoon, type Step, toFailed } from './step.ts'
import { awaitWorkloads, latestWorkloads } from './workloads.ts'

const GATE_POLL_MS = 2_000

export function planCreating(observed: InstanceObserved, now: number): Step {
  const step = nextStage(observed, now)
  // There is no Event until the pool has written the first status.
  const arrivalNotes = arrival(observed, { reason: Reason.Provisioning, message: 'provisioning the cluster' }, now)
  return { ...step, notes: [...arrivalNotes, ...(step.notes ?? [])] }
}

function nextStage(observed: InstanceObserved, now: number): Step {
  const { instance, evidence } = observed
  const { poolRef } = instance.spec
  if (poolRef !== undefined && instance.status?.createdWith === undefined) {
    // `createdWith` is stored before provisioning; otherwise a crash could leave a cluster that cannot be torn down.
    return {
      notes: [note({ reason: Reason.Provisioning, message: 'waiting for its pool to record the template' }, 'Debug')],
    }
  }
  const { member } = evidence
  if (member === undefined) return { actions: [{ kind: 'EnsureMember' }] }
  if (member.state === 'Failed')
    return toFailed(observed, { reason: member.reason ?? Reason.ProvisioningFailed, message: member.message }, now)
  if (member.state !== 'Running') return provisioning(observed, member, now)
  return running(observed, member, now)
}

function running(observed: InstanceObserved, { creationManifest }: MemberEvidence, now: number): Step {
  const { instance, evidence } = observed
  // Recorded before addons are installed, so that a cluster that loses them is never offered.
  if (creationManifest !== undefined && instance.status?.creationManifest === undefined) {
    return { status: { ...statusOf(instance), creationManifest: [...creationManifest] } }
  }
  if (evidence.kubeconfigPublished !== true) return { actions: [{ kind: 'PublishKubeconfig' }] }
  return planRestore(observed, now) ?? (hasGates(observed) ? throughGates(observed, now) : ready(observed, now))
}

function provisioning(observed: InstanceObserved, member: MemberEvidence, now: number): Step {
  const { instance } = observed
  const blocked = member.state === 'Unschedulable'
  const reason = blocked ? Reason.Unschedulable : Reason.Provisioning
  const before = statusOf(instance)
  const wasBlocked = findCondition(before.conditions, ConditionType.Provisioned)?.reason === Reason.Unschedulable
  // Time spent waiting for room on the host does not count towards the creation timeout.
  const stateSince = wasBlocked && !blocked ? formatTimestamp(now) : before.stateSince
  const status = { ...before, ...(stateSince === undefined ? {} : { stateSince }) }
  const notice = problemOf(member)
  const { validForMs = ENSURE_POLL_MS } = member

  return {
    ...poll({ kind: 'EnsureMember' }, member.at + validForMs, validForMs, now),
    notes: notice === undefined ? [] : [note({ reason: notice, message: member.message }, 'Warning')],
    status: settle(instance, status, { reason, message: member.message, notice }, now),
  }
}

const problemOf = ({ state, reason }: MemberEvidence): Reason | undefined =>
  reason ?? (state === 'Unschedulable' ? Reason.Unschedulable : undefined)

function hasGates(observed: InstanceObserved): boolean {
  const { addons, bootstraps } = installsOf(observed)
  const { golden } = statusOf(observed.instance)
  const installs = addons.length + bootstraps.length
  // The check also makes sure that the member was set up from its own template, even if the pool's is empty now.
  return golden !== undefined || mayBeOutdated(observed) || requiredGates(observed).length + installs > 0
}

function mayBeOutdated({ instance, pool, template }: InstanceObserved): boolean {
  if (pool.state !== 'found' || template !== undefined) return false
  const { status } = pool.pool
  if (status?.currentSpecHash === undefined) return false
  return hasUnobservedChange(pool.pool) || status.currentSpecHash !== instance.status?.specHash
}

function throughGates(observed: InstanceObserved, now: number): Step {
  // A result from before an edit of the gates would prove gates that nobody has checked.
  const gates = observed.evidence.gates?.gates === observed.gates ? observed.evidence.gates : undefined
  if (gates?.passed === true) return awaitWorkloads(observed, now) ?? ready(observed, now)
  if (gates?.failed === true) {
    return toFailed(observed, { reason: Reason.BootstrapFailed, message: gates.message ?? 'a bootstrap failed' }, now)
  }

  return {
    ...pollSoon({ kind: 'CheckGates' }, gates, GATE_POLL_MS, now),
    status: waitingForGates(observed, gates, now),
    notes: gates?.message === undefined ? [] : [note({ reason: gateReason(gates), message: gates.message })],
  }
}

function waitingForGates({ instance }: InstanceObserved, gates: GateEvidence | undefined, now: number): InstanceStatus {
  const { activeBootstrap: _before, ...before } = statusOf(instance)
  const active = gates?.activeBootstrap
  const status = { ...before, provisioned: true, ...(active === undefined ? {} : { activeBootstrap: active }) }
  const reason = gateReason(gates)
  const message = gates?.message ?? 'waiting for the readiness gates'
  return settle(instance, status, { reason, message, notice: gates && reason }, now)
}

const gateReason = (gates: GateEvidence | undefined): Reason =>
  gates?.activeBootstrap === undefined ? Reason.GateNotReady : Reason.Bootstrapping

function ready(observed: InstanceObserved, now: number): Step {
  const { instance } = observed
  const golden = instance.status?.golden
  if (golden !== undefined) return planSave(observed, golden, now)
  const { activeBootstrap: _done, ...before } = statusOf(instance)
  const at = formatTimestamp(now)
  const cause: Cause = { reason: Reason.Ready, message: 'ready' }
  const workloads = latestWorkloads(observed)
  const status = {
    ...before,
    ...(workloads && { workloads }),
    ...(observed.gates && { gates: observed.gates }),
    phase: InstancePhase.Ready,
    provisioned: true,
    bootstrapped: true,
    idleSince: at,
    stateSince: at,
    readySince: before.readySince ?? at,
    healthFailures: 0,
    ...readyAfter(observed, now),
  }
  return { status: settle(instance, status, cause, now), notes: [note(cause)] }
}
