/** A health check inspects a cluster and returns what is wrong with it. */
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterFacts, Member } from '../../../core/nodes/model.ts'
import { isInLedger } from '../../../core/nodes/replace/ledger.ts'
import { isOrphan } from '../../../core/nodes/run/run-facts.ts'
import type { ObjectRef } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { ClusterSession } from '../sessions.ts'

/** What a check may see. */
export interface CheckInput {
  readonly cluster: ManagedCluster
  readonly facts: Omit<ClusterFacts, 'health'>
  /** Absent: the API of the cluster cannot be reached, or what is known of it is old. */
  readonly session: ClusterSession | undefined
}

/** What is wrong, in a sentence; undefined when nothing is. */
export type CheckFailure = string | undefined

/** Judges what has been gathered already. */
export type SyncCheck = (check: NodeHealthCheck, sight: CheckInput) => CheckFailure

export interface Attempt {
  readonly clock: Clock
  /** Aborts when the time of the check is over, and when the operator stops. */
  readonly signal: AbortSignal
  readonly timeoutMs: number
  /** A value of a Secret that the cluster names. @throws KubeError, UnusableSecret */
  secret(cluster: ObjectRef, ref: { readonly name: string; readonly key: string }): Promise<string>
  /** What was wrong with the workloads when the run began, by workload; recorded now when nothing is. @throws KubeError */
  recordedBefore(sight: CheckInput, now: ReadonlyMap<string, number>): Promise<ReadonlyMap<string, number>>
  warn(fields: object, message: string): void
}

/** Queries an external source. A thrown error also counts as unhealthy. */
export type AsyncCheck = (check: NodeHealthCheck, sight: CheckInput, attempt: Attempt) => Promise<CheckFailure>

/** Maximum number of names in a message. */
const NAMED = 3

/** Undefined for nothing. */
export function listed(names: readonly string[], what: string): CheckFailure {
  if (names.length === 0) return undefined
  return `${names.length} ${what}: ${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ' and more' : ''}`
}

/** A run takes down the nodes of its batch, and brings back what an earlier one left behind: neither is a fault. */
export function isWorkOfRun({ cluster }: CheckInput, member: Member): boolean {
  const holder = cluster.status?.operation
  if (holder === undefined) return false
  const { name, machine, node } = member
  const isInBatch = holder.batch?.nodes.some((entry) => entry.name === name) ?? false
  return (
    isInBatch ||
    machine?.state === 'Stopped' ||
    node?.mark !== undefined ||
    isOrphan(member) ||
    isInLedger({ cluster }, member)
  )
}
