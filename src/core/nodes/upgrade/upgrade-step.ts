/**
 * Plans the next step of one node of an upgrade:
 *
 *   mark -> cordon -> drain -> cluster-wide step (first control node only) -> upgrade -> verify -> uncordon
 *
 * An upgrade need not change the machine's state or boot ID, so nothing observable shows that one is in progress. The
 * stage is therefore stored in the batch before the provider is called.
 */

import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { preflight } from '../batches/preflight.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { excludeForDaemons } from '../neighbours/guards.ts'
import { drainStep, giveBack } from '../run/drain-step.ts'
import { beforeCordon } from '../run/hook-steps.ts'
import { isPermanent, refusedStep, request } from '../run/machine-step.ts'
import { awaitDaemons, awaitHealth, markAndCordon, stepOf, uncordon } from '../run/node-step.ts'
import { releaseNode } from '../state/action.ts'
import { isHeld } from '../state/node-progress.ts'
import { missingData } from '../state/problem.ts'
import { isServing, type RunFacts } from '../state/run-facts.ts'
import { describeHold } from '../state/step.ts'
import { type NextStep, type NodeWithMachine, type StepView, withoutSkipping } from '../state/step-view.ts'
import { isAtVersion, withLeadingV } from '../state/version.ts'

interface UpgradingNode extends NodeWithMachine {
  readonly node: NodeFacts
  readonly version: string
}

export function upgradeStepOf(facts: RunFacts, entry: BatchNode): StepView {
  const member = facts.byName.get(entry.name)
  if (member?.machine === undefined) return stepOf(facts, entry)
  const { machine, node } = member
  const version = withLeadingV(facts.observed.operation.spec.version ?? '')
  if (entry.failed !== undefined || entry.skipped !== undefined)
    return (
      (excludeForDaemons(facts, entry, node) ? undefined : releaseAfterFailure(entry, member, version)) ??
      stepOf(facts, entry)
    )
  if (node === undefined || machine.state !== 'Running') return { entry, member, ...whileAbsent(facts, entry, member) }
  return { entry, member, ...nextStep(facts, entry, { member, machine, node, version }) }
}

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
function releaseAfterFailure(entry: BatchNode, member: ClusterNode, version: string): StepView | undefined {
  const { node } = member
  const isOver = entry.failed?.reason === NodeReason.ProviderRefused || isAtVersion(member, version)
  if (!isOver || node === undefined || !isHeld(node) || !isServing(member)) return undefined
  return { entry, member, step: 'Failed', action: releaseNode(node) }
}

function nextStep(facts: RunFacts, entry: BatchNode, on: UpgradingNode): NextStep {
  const { member, machine, node, version } = on
  const { failure } = machine
  if (failure?.afterAccepting) return refusedStep(failure)
  if (entry.upgrade !== 'Cluster' && isAtVersion(member, version)) return verify(facts, member)
  if (entry.upgrade === 'Cluster' && machine.clusterStepDone) return { step: 'Upgrading', change: { upgrade: 'Node' } }
  if (failure !== undefined && isPermanent(failure)) return refusedStep(failure)
  const preparation = beforeCordon(facts, member) ?? markAndCordon(facts, entry, node) ?? drainStep(facts, member)
  if (entry.upgrade === undefined) return begin(facts, entry, on, preparation)
  return preparation === undefined ? callProvider(facts, entry, on) : afterBeginning(preparation)
}

function begin(
  facts: RunFacts,
  entry: BatchNode,
  { member, version }: UpgradingNode,
  preparation: NextStep | undefined,
): NextStep {
  const kept = giveBack(facts, entry, member)
  if (kept !== undefined) return kept
  const pending = preparation ?? paused(facts)
  if (pending !== undefined) return { ...pending, beforeStop: true }
  const isFirstControlNode =
    member.type === 'control' &&
    !facts.observed.members.some((other) => other.type === 'control' && isAtVersion(other, version))
  return { step: 'Upgrading', change: { upgrade: isFirstControlNode ? 'Cluster' : 'Node' } }
}

/**
 * Adapts a cordon or drain step for a node whose upgrade has begun. The provider may be working on the node, so it can
 * be neither skipped nor aborted with its batch.
 */
const afterBeginning = ({ beforeStop: _tooLate, ...preparation }: NextStep): NextStep => withoutSkipping(preparation)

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
  const isSilent = member.type === 'control' && !facts.observed.serving.has(member.name)
  return (
    awaitHealth(facts, member, () => false) ??
    (isSilent
      ? { step: 'Verifying', waits: 'its API server does not answer yet' }
      : (awaitDaemons(facts, member) ?? uncordon(member)))
  )
}
