/**
 * Executes the plan for a ClusterInstance. It first runs the actions and keeps their results in memory as evidence for
 * the next plan. It then writes the status once, unless the instance has changed since it was observed.
 */

import type { ClusterInstance, InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import type { DestroyState, MemberState } from '../../backends/backend.ts'
import { assertNever } from '../../base/assert-never.ts'
import { errorMessage } from '../../base/error-message.ts'
import { requestsOf } from '../../core/cleanup/quarantine.ts'
import { withReceipt } from '../../core/cleanup/receipt.ts'
import type { InstanceAction } from '../../core/instance/action.ts'
import { instanceStatusChanged } from '../../core/instance/instance-status.ts'
import type { DestroyEvidence } from '../../core/instance/observed.ts'
import { foldProbe } from '../../core/instance/probe-schedule.ts'
import { installsOf } from '../../core/instance/snapshot.ts'
import { bindingToProve } from '../../core/instance/verified-teardown.ts'
import type { Plan } from '../../core/plan.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { addFinalizer, removeFinalizer } from '../../kube/finalizers.ts'
import { getIfPresent, ignoreNotFound } from '../../kube/get-if-present.ts'
import { patchStatus, writeStatus } from '../../kube/write-status.ts'
import { auditReceipt, countReceipt } from '../lease/lease-audit.ts'
import { checkGates, checkWorkloads } from './check-gates.ts'
import { type CopyAction, copyMember, destroyWithSnapshot } from './copy-member.ts'
import { deleteOperatorObjects, inspectMember } from './inspect-member.ts'
import type { InstanceMemory } from './instance-memory.ts'
import { memberOf, type ServedMember } from './member-target.ts'
import type { InstancePass } from './observe.ts'
import { publishedKubeconfig, publishKubeconfig } from './publish-kubeconfig.ts'

/**
 * What to do after a pass.
 * - `gone`: nothing, because the instance was deleted.
 * - `again`: plan again at once, because an action ran or the status changed.
 * - `done`: wait for an event or the requeue.
 */
type PassResult = 'gone' | 'again' | 'done'

export async function executeInstance(
  pass: InstancePass,
  plan: Plan<InstanceAction, InstanceStatus>,
): Promise<PassResult> {
  for (const action of plan.actions) await act(pass, action)
  if (plan.actions.some(({ kind }) => kind === 'RemoveFinalizer')) {
    pass.memory.released = true
    return 'gone'
  }
  // IMPORTANT: the write uses the resourceVersion of the instance that was planned from, never a newer one. A lease may
  // have taken the member while it was being probed, and overwriting that with this status would hand the member out a
  // second time.
  const {
    deps,
    observed: { instance },
  } = pass
  const stored = instanceStatusChanged(instance, plan.status)
    ? await writeStatus(deps.client, deps.caches.instances, instance, plan.status)
    : instance
  if (stored === undefined) return 'gone'
  return stored !== instance || plan.actions.length > 0 ? 'again' : 'done'
}

async function act(pass: InstancePass, action: InstanceAction): Promise<void> {
  switch (action.kind) {
    case 'AddFinalizer':
      pass.deps.caches.instances.record(
        await addFinalizer(pass.deps.client, CLUSTER_INSTANCES, pass.observed.instance, Finalizer.instanceCleanup),
      )
      return
    case 'RemoveFinalizer':
      return removeFinalizer(pass.deps.client, CLUSTER_INSTANCES, pass.observed.instance, Finalizer.instanceCleanup)
    case 'DeleteInstance':
      return deleteInstance(pass, action)
    case 'EnsureMember':
      return ensureMember(pass)
    case 'PublishKubeconfig':
      return publish(pass)
    case 'CheckGates':
      return gates(pass)
    case 'CheckWorkloads':
      return workloads(pass)
    case 'SaveSnapshot':
    case 'RestoreSnapshot':
    case 'ForkMember':
      return copy(pass, action)
    case 'ShutDownGolden':
      return shutDown(pass)
    case 'ProbeMember':
      return probe(pass)
    case 'DestroyMember':
      return destroy(pass)
    case 'DeleteOperatorObjects':
      return deleteOwnObjects(pass)
    case 'InspectMember':
      return inspect(pass)
    case 'IssueReceipt':
      return issueReceipt(pass, action)
    default:
      return assertNever(action)
  }
}

async function deleteInstance(
  { deps, observed }: InstancePass,
  { uid, resourceVersion }: { uid: string; resourceVersion: string },
): Promise<void> {
  const ref = refOf(observed.instance)
  const answer = await ignoreNotFound(deps.client.delete(CLUSTER_INSTANCES, ref, { uid, resourceVersion }))
  // Kobe's finalizer keeps the instance after the delete call, so the cache is given the version with the deletionTimestamp.
  const held = isHeld(answer, uid) ? answer : await getIfPresent(deps.client, CLUSTER_INSTANCES, ref)
  if (held !== undefined) deps.caches.instances.record(held)
}

function isHeld(answer: unknown, uid: string): answer is ClusterInstance {
  if (typeof answer !== 'object' || answer === null || !('metadata' in answer)) return false
  const { metadata } = answer
  if (typeof metadata !== 'object' || metadata === null) return false
  return 'uid' in metadata && metadata.uid === uid && 'deletionTimestamp' in metadata
}

function note(pass: InstancePass, evidence: Partial<InstanceMemory['evidence']>): void {
  pass.memory.evidence = { ...pass.memory.evidence, ...evidence }
}

/** Returns the member and its backend, or a message that says which of them is missing. */
function withBackend(pass: InstancePass): ServedMember | { readonly missing: string } {
  const member = memberOf(pass.deps, pass.observed.instance)
  if (member === undefined) return { missing: 'status.createdWith is missing' }
  if (member.backend === undefined) return { missing: `this operator has no backend ${member.target.backend.type}` }
  return { target: member.target, backend: member.backend }
}

async function ensureMember(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  const at = pass.deps.clock.now()
  if ('missing' in member) return note(pass, { member: { state: 'Failed', message: member.missing, at } })
  const before = pass.memory.changes
  const state = await tryEnsure(pass, member)
  // The backend reported a change during the call, so the result may be stale. It is dropped, because no further
  // notification would correct it.
  if (pass.memory.changes !== before) return
  note(pass, { member: { ...state, at: pass.deps.clock.now() } })
  if (state.state === 'Running' && state.kubeconfigChanged) note(pass, { kubeconfigPublished: false })
}

/**
 * Calls the backend's `ensure`. An error is returned as a state with a message, so that it is shown on the instance and
 * its pool instead of only in the log.
 */
async function tryEnsure({ deps, observed }: InstancePass, { backend, target }: ServedMember): Promise<MemberState> {
  const { instance } = observed
  const { addons, bootstraps } = installsOf(observed)
  const awaitsAddons = instance.status?.golden === undefined && addons.length + bootstraps.length > 0
  const provisioned = instance.status?.provisioned
    ? { kubeconfig: publishedKubeconfig(deps.caches.secrets, target) }
    : undefined
  try {
    return await backend.ensure({ ...target, provisioned, awaitsAddons })
  } catch (error) {
    deps.log.error({ instance: target.name, err: error }, 'the backend failed; retrying')
    const message = `backend ${backend.type} failed: ${errorMessage(error)}`
    return { state: 'Provisioning', reason: Reason.BackendError, message }
  }
}

async function publish(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  if ('missing' in member) return
  await publishKubeconfig(pass.deps.client, pass.observed.instance, await member.backend.kubeconfig(member.target))
  note(pass, { kubeconfigPublished: true })
}

async function gates(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  if ('missing' in member) return
  const checked = await checkGates(pass, member)
  note(pass, {
    gates: { ...checked, gates: pass.observed.gates, since: pass.memory.evidence.gates?.since ?? checked.at },
  })
}

async function workloads(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  if ('missing' in member) return
  const checked = await checkWorkloads(pass, member)
  note(pass, { workloads: { ...checked, since: pass.memory.evidence.workloads?.since ?? checked.at } })
}

async function copy(pass: InstancePass, action: CopyAction): Promise<void> {
  const member = withBackend(pass)
  if ('missing' in member) return
  const before = pass.memory.changes
  const state = await copyMember(pass, member, action)
  if (state.state === 'Copying' && pass.memory.changes !== before) return
  const field = action.kind === 'ForkMember' ? 'fork' : 'copy'
  const last = pass.memory.evidence[field]
  const at = pass.deps.clock.now()
  // A new message means that the copy has reached its next step. `since` is then reset, so that the new step is polled quickly at first.
  const since = last?.message === state.message ? (last.since ?? at) : at
  note(pass, { [field]: { ...state, at, since } })
}

async function shutDown(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  if ('missing' in member) return
  pass.setup.forget(member.target.uid)
  const before = pass.memory.changes
  const state = await tryDestroy(() => member.backend.destroy(member.target))
  if (pass.memory.changes === before) note(pass, { shutdown: { ...state, at: pass.deps.clock.now() } })
}

async function probe(pass: InstancePass): Promise<void> {
  const member = withBackend(pass)
  const result =
    'missing' in member ? { healthy: false, message: member.missing } : await member.backend.probe(member.target)
  const before = pass.memory.evidence.probe?.failuresInARow ?? pass.observed.instance.status?.healthFailures ?? 0
  const at = pass.deps.clock.now()
  pass.deps.probes.set(pass.observed.instance.metadata.uid, { healthy: result.healthy, at })
  note(pass, { probe: foldProbe(before, result, at) })
}

async function destroy(pass: InstancePass): Promise<void> {
  const member = memberOf(pass.deps, pass.observed.instance)
  const at = pass.deps.clock.now()
  // No backend was ever recorded for this instance, so nothing was created that needs destroying.
  if (member === undefined) return note(pass, { destroy: { gone: true, remaining: [], at } })
  if (member.backend === undefined) {
    const error = `this operator has no backend ${member.target.backend.type}: it cannot destroy the cluster`
    return note(pass, { destroy: { gone: false, remaining: ['the cluster'], error, at } })
  }
  pass.setup.forget(member.target.uid)
  const before = pass.memory.changes
  const served = { target: member.target, backend: member.backend }
  const state = await tryDestroy(() => destroyWithSnapshot(pass.observed.instance, served))
  if (pass.memory.changes !== before) return
  note(pass, { destroy: { ...state, at: pass.deps.clock.now() } })
}

/** Runs a destroy call and returns an error as a result, so that it is shown on the instance and the call is retried indefinitely. */
async function tryDestroy(attempt: () => Promise<DestroyState>): Promise<Omit<DestroyEvidence, 'at'>> {
  try {
    return await attempt()
  } catch (error) {
    const message = errorMessage(error)
    return { gone: false, remaining: ['the cluster'], error: message }
  }
}

async function deleteOwnObjects(pass: InstancePass): Promise<void> {
  try {
    await deleteOperatorObjects(pass.deps.client, pass.memory.evidence.inspection?.subjects ?? [])
  } catch (error) {
    if (!isKubeError(error)) throw error
    note(pass, { destroy: { gone: false, remaining: [], error: error.message, at: pass.deps.clock.now() } })
  }
}

async function inspect(pass: InstancePass): Promise<void> {
  const { deps, observed } = pass
  const binding = bindingToProve(observed)
  if (binding === undefined) throw new TypeError('the plan inspects a member that has no verified cleanup')
  const subjects = await inspectMember(deps, observed.instance, binding)
  note(pass, { inspection: { subjects, requests: requestsOf(observed.instance), at: deps.clock.now() } })
}

/**
 * Records the receipt that proves a member's cleanup, in the audit log and on the lease. The audit line is written
 * first, so a crash may repeat it but cannot lose it.
 */
async function issueReceipt(
  { deps }: InstancePass,
  { receipt, lease }: Extract<InstanceAction, { kind: 'IssueReceipt' }>,
): Promise<void> {
  auditReceipt(deps.log, receipt, lease)
  if (lease !== undefined)
    await patchStatus(deps.client, deps.caches.leases, lease, withReceipt(lease, receipt, deps.clock.now()))
  countReceipt(deps, receipt, lease)
}
