/** Says how long each field of `status.operation` lasts. A new field does not compile until it has a row. */

import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'

/**
 * - `Wait` ends with the wait that the field times: when a batch begins, at a freeze, and at any resume.
 * - `Failure` ends at any resume.
 * - `Proof` ends when the change may differ from the one that was tested.
 * - `Targets` ends with the proof, once the nodes that were in doubt are to be changed again.
 * - `Attempt` ends when a command-line run is resumed, which gives every node a new chance.
 * - `Operation` ends with the operation, and so survives when a command-line run is killed.
 * - `Run` also survives when a command-line run fails or is cancelled.
 */
type Lifetime = 'Wait' | 'Failure' | 'Proof' | 'Targets' | 'Attempt' | 'Operation' | 'Run'

/** Returns the function that gives fields of a `T` their rows in a table of lifetimes. */
export const lastingIn =
  <T>() =>
  <L extends string, Field extends keyof T>(lifetime: L, ...fields: Field[]) =>
    Object.fromEntries(fields.map((field) => [field, lifetime])) as Record<Field, L>

const lasting = lastingIn<OperationLock>()

const LIFETIMES = {
  ...lasting('Wait', 'holdSince', 'recoveryWaitSince'),
  ...lasting('Failure', 'outcome', 'freeze'),
  ...lasting('Proof', 'proven', 'soakingPod', 'soakUntil', 'soakCovers', 'trialSince', 'triedUntil', 'isUnchecked'),
  ...lasting('Proof', 'serviceSoak', 'serviceFailures', 'serviceProven', 'lenders'),
  ...lasting('Targets', 'changed', 'failingSince', 'failingDaemons', 'suspicion'),
  ...lasting('Attempt', 'skipped', 'retriedSkipped', 'withdrawn', 'failures'),
  ...lasting('Operation', 'name', 'uid', 'type', 'startedAt', 'from', 'entered', 'wanted', 'scale', 'batch'),
  ...lasting('Operation', 'resumes', 'lastBatchAt', 'batches', 'repairs', 'done', 'restarted', 'gone', 'afterNode'),
  ...lasting('Operation', 'watched', 'recoveriesAt', 'noNodeCame', 'openBudgets', 'neededLabels', 'preempted'),
  ...lasting(
    'Operation',
    'gaps',
    'interrupted',
    'emptyDirs',
    'hostFolders',
    'forcedPods',
    'unstoppedDaemons',
    'lostCordons',
  ),
  ...lasting('Operation', 'finished', 'turns'),
  ...lasting('Run', 'daemons', 'workloads', 'evicted'),
} satisfies Record<keyof OperationLock, Lifetime>

type FieldsOf<L> = {
  [Field in keyof OperationLock]-?: (typeof LIFETIMES)[Field] extends L ? Field : never
}[keyof OperationLock]

const select = (lock: object, keeps: (lifetime: Lifetime) => boolean): object =>
  Object.fromEntries(Object.entries(lock).filter(([field]) => keeps(LIFETIMES[field as keyof OperationLock])))

/** Returns the lock without the fields whose lifetime is over. */
export const after = (lock: OperationLock, ...over: Exclude<Lifetime, 'Operation' | 'Run'>[]): OperationLock =>
  select(lock, (lifetime) => !over.some((one) => one === lifetime)) as OperationLock

export type RunMemory = Pick<OperationLock, FieldsOf<'Run'>>

/** Returns the fields that a command-line run keeps once its operation has ended. */
export const runMemoryOf = (lock: RunMemory): RunMemory => select(lock, (lifetime) => lifetime === 'Run')
