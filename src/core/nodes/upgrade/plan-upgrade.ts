/**
 * Plans one reconcile of an upgrade. An upgrade is a rollout over the nodes that are behind the target version, with
 * additional checks between batches. A node's turn has these steps:
 *
 *   mark -> cordon -> drain -> cluster-wide step (first control node only) -> upgrade -> verify -> uncordon
 *
 * An upgrade need not change the machine's state or boot ID, so its stage is stored before the provider is called.
 */

import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { clusterProblem } from '../limits/health.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { excludeForDaemons } from '../neighbours/guards.ts'
import type { Course } from '../run/course.ts'
import { drainStep } from '../run/drain-step.ts'
import { isPermanent, refusedStep, request } from '../run/machine-step.ts'
import { awaitDaemons, awaitHealth, cordon, RESTART, uncordon } from '../run/node-step.ts'
import { planBatch } from '../run/plan-batch.ts'
import { healthyLeftovers, planNext } from '../run/plan-next.ts'
import { wait } from '../run/wait.ts'
import { releaseNode } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { isHeld } from '../state/node-progress.ts'
import { fail } from '../state/outcome.ts'
import { missingData, named } from '../state/problem.ts'
import { differs, isServing, type RunFacts } from '../state/run-facts.ts'
import { describeHold, type Step } from '../state/step.ts'
import { type NextStep, type NodeWithMachine, withoutSkipping } from '../state/step-view.ts'
import { isSuspect } from '../state/suspect.ts'
import { isAtVersion, withLeadingV } from '../state/version.ts'

export function planUpgrade(facts: RunFacts): Step {
  if (facts.batch !== undefined) return planBatch(facts, facts.batch, UPGRADE)
  if (isCancelled(facts.observed) || healthyLeftovers(facts).length > 0) return planNext(facts)
  const { queue, leftOut } = workOf(facts)
  const control = leftOut.find(({ name }) => facts.byName.get(name)?.type === 'control')
  if (control !== undefined) {
    const message = `control node ${control.name} cannot be upgraded, and no kubelet may be newer than its API server`
    return fail(facts, { reason: NodeReason.VersionSkew, message })
  }
  const suspects = facts.observed.members.filter((member) => isSuspect(member) && !differs(facts, member))
  if (suspects.length > 0) {
    const message = `an earlier attempt has probably broken ${named(suspects)}, which this upgrade would not change again: repair that, run \`kubectl uncordon\`, and repeat the upgrade`
    return fail(facts, { reason: NodeReason.NodeSuspect, message })
  }
  // The cluster's health is checked before the upgrade ends, because a node at the target version counts as done only if it is Ready.
  const problem = queue.length === 0 ? clusterProblem(facts.observed) : undefined
  return problem === undefined ? planNext(facts) : wait(facts, [problem])
}

interface UpgradingNode extends NodeWithMachine {
  readonly node: NodeFacts
  readonly version: string
}

const UPGRADE: Course = {
  column: 'Returns',
  before: [cordon, drainStep],
  commit(facts, member) {
    const isUpgraded = (other: ClusterNode): boolean => other.type === 'control' && isAtVersion(other, versionOf(facts))
    const isFirstControlNode = member?.type === 'control' && !facts.observed.members.some(isUpgraded)
    return { step: 'Upgrading', change: { upgrade: isFirstControlNode ? 'Cluster' : 'Node' } }
  },
  after(facts, member, entry) {
    if (member?.machine === undefined) return RESTART.after(facts, member, entry)
    const { machine, node } = member
    if (node === undefined || machine.state !== 'Running') return whileAbsent(facts, entry, member)
    return onceBegun(facts, entry, { member, machine, node, version: versionOf(facts) })
  },
  cleanUp: (facts, member, entry) =>
    (member && releaseAfterFailure(facts, entry, member)) ?? RESTART.cleanUp(facts, member, entry),
}

const versionOf = ({ observed }: RunFacts): string => withLeadingV(observed.operation.spec.version ?? '')

function whileAbsent({ observed }: RunFacts, entry: BatchNode, { node, machine }: ClusterNode): NextStep {
  const absence = node === undefined ? 'its Node is not registered' : `its machine is ${machine?.state}`
  return {
    step: entry.upgrade === undefined ? 'Claimed' : 'Upgrading',
    waits: missingData(observed)?.message ?? absence,
  }
}

/**
 * Returns the step that uncordons a failed or skipped node if it is Ready, and the provider has either refused or
 * completed its upgrade.
 */
function releaseAfterFailure(facts: RunFacts, entry: BatchNode, member: ClusterNode): NextStep | undefined {
  const { node } = member
  const isOver = entry.failed?.reason === NodeReason.ProviderRefused || isAtVersion(member, versionOf(facts))
  if (!isOver || node === undefined || !isHeld(node) || !isServing(member)) return undefined
  return excludeForDaemons(facts, entry, node) ? undefined : { step: 'Failed', action: releaseNode(node) }
}

function onceBegun(facts: RunFacts, entry: BatchNode, on: UpgradingNode): NextStep | undefined {
  const { member, machine, version } = on
  const { failure } = machine
  if (failure?.afterAccepting) return refusedStep(failure)
  if (entry.upgrade !== 'Cluster' && isAtVersion(member, version)) return verify(facts, member)
  if (entry.upgrade === 'Cluster' && machine.clusterStepDone) return { step: 'Upgrading', change: { upgrade: 'Node' } }
  if (failure !== undefined && isPermanent(failure)) return refusedStep(failure)
  if (entry.upgrade === undefined) return undefined
  // Somebody may have uncordoned the node. The provider may already be working on it, so it cannot be skipped any more.
  const preparation = cordon(facts, member, entry) ?? drainStep(facts, member)
  return preparation === undefined ? callProvider(facts, entry, on) : withoutSkipping(preparation)
}

/**
 * Returns a waiting step if the preflight checks fail for the batch. `maxUnavailable` needs no check of its own here:
 * the batch was sized to it, so it is respected while every other node is in service.
 */
function paused(facts: RunFacts): NextStep | undefined {
  const batch = [...facts.entries.keys()].flatMap((name) => facts.byName.get(name) ?? [])
  const [problem] = preflight(facts, batch)
  return problem && { step: 'Upgrading', waits: describeHold('Paused', problem.message) }
}

function callProvider(facts: RunFacts, entry: BatchNode, { machine, node, version }: UpgradingNode): NextStep {
  const isClusterStep = entry.upgrade === 'Cluster'
  const kind = isClusterStep ? 'UpgradeCluster' : 'UpgradeMachine'
  const recorded = machine.kubernetesVersion === undefined ? '' : ` and the provider ${machine.kubernetesVersion}`
  const waits = isClusterStep
    ? 'the cluster-wide step has not finished'
    : `it is not at ${version} yet; its kubelet reports ${node.kubeletVersion}${recorded}`
  const action = { kind, node: entry.name, machineId: machine.id, version } as const
  return paused(facts) ?? { waits: machine.activity ?? waits, ...request('Upgrading', machine, action) }
}

function verify(facts: RunFacts, member: ClusterNode): NextStep {
  const waiting = awaitHealth(facts, member, () => false)
  if (waiting !== undefined) return waiting
  if (member.type === 'control' && !facts.observed.serving.has(member.name))
    return { step: 'Verifying', waits: 'its API server does not answer yet' }
  return awaitDaemons(facts, member) ?? uncordon(member)
}
