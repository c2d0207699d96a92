/**
 * Plans how a simulated machine and its kubelet update their Node. The machine has three states:
 *
 * - A new Node becomes `running` at once, and gets a boot ID and a full status.
 * - After a power-off it is `stopped`. Nothing more is written, so its Lease expires.
 * - After a power-on it is `booting` for the boot delay. It then becomes `running` with a new boot ID, and is Ready
 *   after the ready delay.
 *
 * With a status delay, the machine stays `booting` for that much longer, and only renews its Lease meanwhile. A running
 * machine renews its Lease, updates its status, and keeps a mirror pod for each static pod.
 */

import { type CoordinationLease, LEASES, NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import { NODES, type Node } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { apiVersionOf, type Draft, isDeleting } from '../../../api/resource.ts'
import { earliest } from '../../../base/earliest.ts'
import { durationMs } from '../../../base/go-duration.ts'
import type { Action, Note, Plan } from '../../workload-controllers/engine/plan.ts'
import { conditionOf } from '../../workload-controllers/objects/pods.ts'
import { annotationOf, NODE_ANNOTATIONS } from '../annotations.ts'
import type { Timings } from '../timings.ts'
import { renderMirrorPod, staticPodNames } from './mirror-pods.ts'
import { type Boot, renderNodeStatus } from './node-status.ts'

const LEASE_SECONDS = 40

export interface ObservedMachine {
  readonly node: Node
  readonly lease: CoordinationLease | undefined
  /** The pods that are bound to the node. */
  readonly pods: readonly Pod[]
  /** The boot ID to use if the machine boots during this reconcile. */
  readonly freshBootId: string
  readonly timings: Timings
}

export const MACHINE_STATES = { running: 'running', stopped: 'stopped', booting: 'booting' } as const
export type MachineState = keyof typeof MACHINE_STATES

/** Returns the machine's state and when it began, or undefined for a Node that the simulation has not handled yet. */
export function machineOf(node: Node): { readonly state: MachineState; readonly since: number } | undefined {
  const state = annotationOf(node, NODE_ANNOTATIONS.machine)
  const since = Date.parse(annotationOf(node, NODE_ANNOTATIONS.machineSince) ?? '')
  if (state === undefined || !Object.hasOwn(MACHINE_STATES, state)) return undefined
  return { state: state as MachineState, since: Number.isNaN(since) ? 0 : since }
}

export function isSimulated(node: Node): boolean {
  return annotationOf(node, NODE_ANNOTATIONS.kubelet) === 'simulated'
}

/** Reports whether the simulated kubelet runs pods on the node, which requires that the node is powered on, booted and Ready. */
export function isWorking(node: Node): boolean {
  const ready = conditionOf(node.status?.conditions, 'Ready')?.status === 'True'
  return isSimulated(node) && !isDeleting(node) && machineOf(node)?.state === 'running' && isPoweredOn(node) && ready
}

function isPoweredOn(node: Node): boolean {
  return annotationOf(node, NODE_ANNOTATIONS.power) !== 'off'
}

export function planNode(observed: ObservedMachine, now: number): Plan<'Lease' | 'Pod'> {
  const { node } = observed
  if (isDeleting(node)) return { actions: [], notes: [] }
  const machine = machineOf(node)
  if (!isPoweredOn(node)) {
    return { actions: machine?.state === 'stopped' ? [] : [setMachine(node, 'stopped', now)], notes: [] }
  }
  if (machine === undefined) return boot(observed, 'Starting', now)
  if (machine.state === 'running') return keepRunning(observed, machine.since, now)
  if (machine.state === 'stopped') return startBooting(observed, now)
  const left = machine.since + bootDelay(observed) - now
  return left > 0 ? { actions: [], notes: [], requeueAfterMs: left } : afterReboot(observed, now + left, now)
}

/**
 * Completes a reboot once the status delay is over, and only renews the Lease until then. A real kubelet renews its
 * Lease and posts its status in separate loops, so a node can have a fresh Lease and still show its old boot ID.
 */
function afterReboot(observed: ObservedMachine, startedAt: number, now: number): Plan<'Lease'> {
  const left = startedAt + (durationMs(annotationOf(observed.node, NODE_ANNOTATIONS.statusDelay)) ?? 0) - now
  if (left <= 0) return boot(observed, 'Rebooted', now)
  const { actions, nextInMs } = renewLease(observed, now)
  return { actions, notes: [], requeueAfterMs: Math.min(left, nextInMs) }
}

function bootDelay({ node, timings }: ObservedMachine): number {
  return durationMs(annotationOf(node, NODE_ANNOTATIONS.bootDelay)) ?? timings.bootDelayMs
}

function startBooting(observed: ObservedMachine, now: number): Plan {
  const actions = [setMachine(observed.node, 'booting', now)]
  return { actions, notes: [], requeueAfterMs: bootDelay(observed) }
}

/**
 * Plans a boot. The new boot ID is written before the machine is marked `running`, so a crash between the two writes
 * causes another boot, and never a running machine with the old ID.
 */
function boot(observed: ObservedMachine, reason: string, now: number): Plan<'Lease'> {
  const { node, freshBootId, timings } = observed
  const status = renderNodeStatus(node, { bootId: freshBootId, ready: readyAfterBoot(observed) }, now)
  const message =
    reason === 'Rebooted'
      ? `Node ${node.metadata.name} has been rebooted, boot id: ${freshBootId}`
      : 'Starting kubelet.'
  // The Lease is renewed first. If it had expired, the node would be marked Unknown between the next two writes, and
  // each resulting conflict would start another boot.
  const renewal = observed.lease === undefined ? [] : renewLease(observed, now).actions
  return {
    actions: [...renewal, { kind: 'PatchStatus', type: NODES, object: node, status }, setMachine(node, 'running', now)],
    notes: [{ type: reason === 'Rebooted' ? 'Warning' : 'Normal', reason, message }],
    requeueAfterMs: timings.nodeReadyDelayMs,
  }
}

function readyAfterBoot(observed: ObservedMachine): Boot['ready'] {
  return readyDelay(observed) === 0 ? readiness(observed) : 'starting'
}

function readyDelay({ node, timings }: ObservedMachine): number {
  return durationMs(annotationOf(node, NODE_ANNOTATIONS.readyDelay)) ?? timings.nodeReadyDelayMs
}

function readiness({ node }: ObservedMachine): Boot['ready'] {
  return annotationOf(node, NODE_ANNOTATIONS.neverReady) === 'true' ? 'never' : 'ready'
}

function keepRunning(observed: ObservedMachine, since: number, now: number): Plan<'Lease' | 'Pod'> {
  const { node, timings, freshBootId } = observed
  const left = since + readyDelay(observed) - now
  const bootId = node.status?.nodeInfo?.['bootID'] || freshBootId
  const ready = left > 0 ? 'starting' : readiness(observed)
  const status = renderNodeStatus(node, { bootId, ready }, now)
  const lease = renewLease(observed, now)
  return {
    actions: [
      ...lease.actions,
      { kind: 'PatchStatus', type: NODES, object: node, status },
      ...(ready === 'ready' ? missingMirrors(observed) : []),
    ],
    notes: readyNote(node, ready),
    requeueAfterMs: earliest(left > 0 ? left : undefined, lease.nextInMs, timings.leaseRenewMs),
  }
}

function readyNote(node: Node, ready: Boot['ready']): Note[] {
  const before = conditionOf(node.status?.conditions, 'Ready')?.status
  if (ready !== 'ready' || before === 'True') return []
  return [{ type: 'Normal', reason: 'NodeReady', message: `Node ${node.metadata.name} status is now: NodeReady` }]
}

function setMachine(node: Node, state: MachineState, now: number): Action {
  const annotations = {
    ...node.metadata.annotations,
    [NODE_ANNOTATIONS.machine]: state,
    [NODE_ANNOTATIONS.machineSince]: new Date(now).toISOString(),
  }
  return { kind: 'Patch', type: NODES, object: node, metadata: { annotations } }
}

function renewLease(
  { node, lease, timings }: ObservedMachine,
  now: number,
): { actions: Action<'Lease'>[]; nextInMs: number } {
  if (lease === undefined) {
    return {
      actions: [{ kind: 'Create', type: LEASES, object: renderLease(node, now) }],
      nextInMs: timings.leaseRenewMs,
    }
  }
  const renewedAt = Date.parse(lease.spec?.renewTime ?? '') || 0
  const left = renewedAt + timings.leaseRenewMs - now
  // A `renewTime` in the future means that the clock went back or that someone else wrote it. The Lease is then renewed
  // at once, because that time could be very far off.
  if (left > 0 && renewedAt <= now) return { actions: [], nextInMs: left }
  const action: Action<'Lease'> = { kind: 'Patch', type: LEASES, object: lease, spec: renewedSpec(lease, node, now) }
  return { actions: [action], nextInMs: timings.leaseRenewMs }
}

function missingMirrors({ node, pods }: ObservedMachine): Action<'Pod'>[] {
  const present = new Set<string | undefined>(pods.map(({ metadata }) => metadata.name))
  const mirrors = staticPodNames(node).map((name) => renderMirrorPod(node, name))
  const missing = mirrors.filter(({ metadata }) => !present.has(metadata.name))
  return missing.map((object) => ({ kind: 'Create', type: PODS, object }))
}

/** Formats a time with microseconds, as a Lease's `renewTime` requires. */
function microTime(now: number): string {
  return new Date(now).toISOString().replace('Z', '000Z')
}

/** Builds the Lease that a simulated kubelet uses as its heartbeat. */
function renderLease(node: Node, now: number): Draft<CoordinationLease> {
  const { name, uid } = node.metadata
  return {
    metadata: {
      name,
      namespace: NODE_LEASE_NAMESPACE,
      ownerReferences: [{ apiVersion: apiVersionOf(NODES), kind: 'Node', name, uid }],
    },
    spec: { holderIdentity: name, leaseDurationSeconds: LEASE_SECONDS, renewTime: microTime(now) },
  }
}

function renewedSpec(
  lease: CoordinationLease,
  { metadata }: Node,
  now: number,
): NonNullable<CoordinationLease['spec']> {
  const { name } = metadata
  return { ...lease.spec, holderIdentity: name, leaseDurationSeconds: LEASE_SECONDS, renewTime: microTime(now) }
}
