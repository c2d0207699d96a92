/** Defines the types and helpers that all health checks share. A health check inspects a cluster and returns what is wrong with it. */
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterFacts, ClusterNode } from '../../../core/nodes/model.ts'
import { isInLedger } from '../../../core/nodes/state/ledger.ts'
import { isOrphan } from '../../../core/nodes/state/run-facts.ts'
import type { ObjectRef } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { ClusterSession } from '../sessions.ts'

export interface CheckInput {
  readonly cluster: ManagedCluster
  readonly facts: Omit<ClusterFacts, 'health'>
  /** The client and caches of the cluster. Undefined if its API server is unreachable or the caches are stale. */
  readonly session: ClusterSession | undefined
}

/** A sentence that describes the failure, or undefined if the check passes. */
export type CheckFailure = string | undefined

/** A health check that sends no requests and evaluates only what the reconcile has already observed. */
export type SyncCheck = (check: NodeHealthCheck, input: CheckInput) => CheckFailure

export interface Attempt {
  readonly clock: Clock
  /** Aborts when the check times out or the operator stops. */
  readonly signal: AbortSignal
  readonly timeoutMs: number
  /** The name of the node to check, if the check applies to one node at a time. */
  readonly node: string | undefined
  /**
   * Reads one key of a Secret that the ManagedCluster refers to.
   * @throws KubeError if the request fails, or UnusableSecret if the Secret cannot be used
   */
  secret(cluster: ObjectRef, ref: { readonly name: string; readonly key: string }): Promise<string>
  /**
   * Returns the number of problems of each workload at the start of the operation. The first call records `now` as that
   * baseline.
   * @throws KubeError if the operation cannot be read or annotated
   */
  recordedBefore(input: CheckInput, now: ReadonlyMap<string, number>): Promise<ReadonlyMap<string, number>>
  warn(fields: object, message: string): void
}

/** A health check that sends requests. If it throws, the check has failed. */
export type AsyncCheck = (check: NodeHealthCheck, input: CheckInput, attempt: Attempt) => Promise<CheckFailure>

/** Maximum number of names in a message. */
const NAMED = 3

/** Returns a failure message with the number of names and the first few of them, or undefined if there are no names. */
export function listed(names: readonly string[], what: string): CheckFailure {
  if (names.length === 0) return undefined
  return `${names.length} ${what}: ${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ' and more' : ''}`
}

/**
 * Reports whether the running operation is expected to deal with this node, so that health checks can excuse its being
 * down. That covers the current batch, replacement nodes, and nodes that an earlier operation left stopped, marked or
 * without a machine.
 */
export function isWorkOfRun({ cluster }: CheckInput, member: ClusterNode): boolean {
  const lock = cluster.status?.operation
  if (lock === undefined) return false
  const { name, machine, node } = member
  const isInBatch = lock.batch?.nodes.some((entry) => entry.name === name) ?? false
  return (
    isInBatch ||
    machine?.state === 'Stopped' ||
    node?.mark !== undefined ||
    isOrphan(member) ||
    isInLedger({ cluster }, member)
  )
}
