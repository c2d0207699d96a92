/**
 * Plans the Creating phase. Each reconcile runs the first of these stages that is unfinished:
 * 1. The pool records in the member's status which template it is built from.
 * 2. The backend creates the cluster, and its objects are recorded.
 * 3. The kubeconfig is published.
 * 4. The pool's snapshot is restored, if the member starts from it.
 * 5. Addons are installed, and readiness gates and bootstraps pass.
 * 6. The member becomes Ready. A golden member is saved as the pool's snapshot instead.
 * The stages poll, and the pool's stuck-creating rule limits the total time.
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
  // The Provisioning Event is emitted only after the pool has written the member's first status.
  const arrivalNotes = arrival(observed, { reason: Reason.Provisioning, message: 'provisioning the cluster' }, now)
  return { ...step, notes: [...arrivalNotes, ...(step.notes ?? [])] }
}

function nextStage(observed: InstanceObserved, now: number): Step {
  const { instance, evidence } = observed
  const { poolRef } = instance.spec
  if (poolRef !== undefined && instance.status?.createdWith === undefined) {
    // Provisioning waits until the pool has stored `createdWith`. Otherwise a crash could leave a cluster that Kobe
    // does not know how to tear down.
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
  // The cluster's objects are recorded before addons are installed. The backend can then notice that an object was
  // lost, which may mean that the addons are gone too.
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
  // A member that may be outdated is checked even if the pool's current template has nothing to install, because the
  // member's own template may have had addons or gates.
  return golden !== undefined || mayBeOutdated(observed) || requiredGates(observed).length + installs > 0
}

function mayBeOutdated({ instance, pool, template }: InstanceObserved): boolean {
  if (pool.state !== 'found' || template !== undefined) return false
  const { status } = pool.pool
  if (status?.currentSpecHash === undefined) return false
  return hasUnobservedChange(pool.pool) || status.currentSpecHash !== instance.status?.specHash
}

function throughGates(observed: InstanceObserved, now: number): Step {
  // Ignore a result from before the readiness gates were edited. Otherwise the member could pass gates that were never checked.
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
