/**
 * Plans the steps of a node that call its provider, and what follows when the provider refuses or fails:
 *
 *   stop or reboot refused                   -> the node fails; it never went down
 *   change or start refused, or no capacity  -> the previous settings are restored and the machine is started, once
 *   throttled, no answer, most other errors  -> retried; the status quotes the provider
 */

import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { sameStatus } from '../../status-equality.ts'
import type { NodeFacts } from '../model.ts'
import type { MachineFacts, MachineFailure, MachineRequestKind, Settings } from '../provider-facts.ts'
import { lastFailure, type MachineAction, nodeFence, type ProviderAction } from '../state/action.ts'
import { changesOf, hasSettings, outOfDate } from '../state/out-of-date.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import { deadlineOf, nodeTimeoutMs, type RunFacts, wantedOf } from '../state/run-facts.ts'
import { failStep, type NextStep, type NodeWithMachine, truncate } from '../state/step-view.ts'

const VERBS: Readonly<Record<MachineRequestKind, string>> = {
  UpgradeCluster: 'upgrade the cluster from',
  UpgradeMachine: 'upgrade',
  StopMachine: 'stop',
  RebootMachine: 'restart',
  ApplySettings: 'change',
  StartMachine: 'start',
  TerminateMachine: 'terminate',
  CreateMachine: 'create',
  UpdateGroup: 'update the scaling group of',
  RemoveEtcdMember: 'remove the etcd member of',
}

export const describeFailure = ({ request = 'StartMachine', code, message }: MachineFailure): string =>
  `the provider could not ${VERBS[request]} the machine (${code}): ${message}`

export const isPermanent = ({ code }: MachineFailure): boolean => code === 'Refused' || code === 'InsufficientCapacity'

export function request(step: NodeStep, { failure, awaitingAnswer }: MachineFacts, action: MachineAction): NextStep {
  if (failure?.request === action.kind) return { step, action, waits: `retrying: ${describeFailure(failure)}` }
  return awaitingAnswer ? { step, action, waits: 'the provider has not answered yet' } : { step, action }
}

export const refusedStep = (failure: MachineFailure): NextStep =>
  failStep(NodeReason.ProviderRefused, describeFailure(failure))

const refusalOf = (failure: MachineFailure): Problem => ({
  reason: NodeReason.ProviderRefused,
  message: describeFailure(failure),
})

/**
 * Returns how the last attempt at this request ended. If the result has a `refusal`, the request must not be sent
 * again. `waits` says why it is being retried.
 */
export function askProvider(
  { observed }: RunFacts,
  action: ProviderAction,
  explain = refusalOf,
): { readonly refusal?: Problem; readonly waits?: string } {
  const failure = lastFailure(observed, action)
  if (failure === undefined) return {}
  const problem = explain(failure)
  return isPermanent(failure) ? { refusal: problem } : { waits: `retrying: ${problem.message}` }
}

const targetOf = ({ member, machine }: NodeWithMachine) => ({ node: member.name, machineId: machine.id })

export const restartsInPlace = ({ observed: { capabilities } }: RunFacts): boolean =>
  capabilities.reboot === true && !capabilities.restart

export function takeDown(facts: RunFacts, { bootId }: BatchNode, on: NodeWithMachine): NextStep {
  const { failure } = on.machine
  const inPlace = restartsInPlace(facts)
  if (failure !== undefined && (isPermanent(failure) || (inPlace && failure.afterAccepting)))
    return refusedStep(failure)
  if (!inPlace) return request('Stopping', on.machine, { kind: 'StopMachine', ...targetOf(on) })
  if (bootId === undefined)
    return failStep(NodeReason.Unsupported, 'it reports no boot ID, so a restart could not be verified')
  const { ignoreLocks } = overridesOf(facts.observed)
  const action = { kind: 'RebootMachine', ...targetOf(on), bootId, ...(ignoreLocks && { ignoreLocks }) } as const
  return request(on.machine.command ? 'Changing' : 'Restarting', on.machine, action)
}

/** Returns the next step for a stopped machine. */
export function bringUp(facts: RunFacts, entry: BatchNode, on: NodeWithMachine): NextStep {
  if (entry.restoring) return restore(entry, on)
  const { member, machine } = on
  const { failure } = machine
  if (failure !== undefined && shouldFallBack(facts, member.name, failure)) return fallBack(entry, machine, failure)
  const settings = changesOf(machine, wantedOf(facts, member))
  if (Object.keys(settings).length > 0) {
    if (!isRespelled(entry, machine, settings))
      return request('Changing', machine, { kind: 'ApplySettings', ...targetOf(on), settings })
    // The provider will still report the machine as outdated once it runs, so the stop is recorded before the start.
    // The machine would otherwise look as if it had never been restarted.
    if (!entry.stopped) return { step: 'Starting', change: { stopped: true } }
  }
  return request('Starting', machine, { kind: 'StartMachine', ...targetOf(on) })
}

/**
 * Returns true if the provider accepted the change but reports an offering that is neither the old nor the wanted one,
 * such as another spelling. Repeating the request would only keep the machine powered off.
 */
function isRespelled({ before }: BatchNode, machine: MachineFacts, wanted: Settings): boolean {
  const { offering } = machine.settings
  if (offering === undefined || before?.offering === undefined || offering === before.offering) return false
  return outOfDate(machine, { ...wanted, offering }).length === 0
}

const MIN_ATTEMPTS = 3

/**
 * Returns true if Kobe should give up on the new settings and restore the previous ones. A change that keeps failing is
 * given up half of `nodeTimeout` before the deadline, because the machine would otherwise be left powered off.
 */
function shouldFallBack(facts: RunFacts, node: string, failure: MachineFailure): boolean {
  if (failure.request === 'StopMachine') return false
  if (isPermanent(failure)) return true
  const isLate = facts.now >= deadlineOf(facts, node) - nodeTimeoutMs(facts) / 2
  return failure.request === 'ApplySettings' && isLate && (failure.attempts ?? 0) >= MIN_ATTEMPTS
}

function fallBack({ before = {} }: BatchNode, machine: MachineFacts, failure: MachineFailure): NextStep {
  const canRestore = failure.request === 'ApplySettings' || !hasSettings(machine, before)
  if (!canRestore) return failStep(NodeReason.StartFailed, describeFailure(failure))
  return { step: 'Restoring', change: { restoring: true, restoreCause: truncate(describeFailure(failure)) } }
}

function restore({ before = {}, restoreCause }: BatchNode, on: NodeWithMachine): NextStep {
  const { machine } = on
  const { failure } = machine
  const isRestored = hasSettings(machine, before)
  // Until the next request is sent, `failure` is still the one that caused the restore, so it must not count as a
  // failure of the restore itself.
  const failedAgain = isRestored ? failure?.request !== 'ApplySettings' : sameStatus(failure?.settings, before)
  if (failure !== undefined && isPermanent(failure) && failedAgain) {
    const first = restoreCause === undefined ? '' : `; with the new ones, ${restoreCause}`
    return failStep(NodeReason.StartFailed, `with the previous settings, ${describeFailure(failure)}${first}`)
  }
  if (isRestored) return request('Restoring', machine, { kind: 'StartMachine', ...targetOf(on) })
  return request('Restoring', machine, { kind: 'ApplySettings', ...targetOf(on), settings: before })
}

export const terminateMachine = (node: string, machineId: string, shrinkTo?: number): MachineAction =>
  omitUndefined({ kind: 'TerminateMachine', node, machineId, shrinkTo })

/**
 * Returns the step that deletes the Node of a machine that the provider does not list, or the result of `ifRunning`
 * while that machine may still run. A provider's list can be incomplete, and a running kubelet does not register again
 * once its Node is deleted.
 */
export function deleteNode(
  { observed }: RunFacts,
  node: NodeFacts,
  machineId: string | undefined,
  ifRunning: (machineId: string) => NextStep,
): NextStep {
  if (machineId !== undefined && node.ready && observed.acceptedTerminations?.has(machineId) === false)
    return ifRunning(machineId)
  return { step: 'Terminating', action: { kind: 'DeleteNode', ...nodeFence(node) } }
}
