/**
 * Decides the next step of a backup or restore from the observed objects alone, so that a restarted operator can
 * continue it. First Velero's pod starts, then Velero checks the storage location, and then it works on the Backup or
 * Restore until that ends. The functions are pure.
 */
import type { ContainerState, Pod } from '../../../api/builtin/pod.ts'
import { causesOf, isFailure } from '../../../api/pod-causes.ts'
import { lastLogLine } from '../../../core/instance/last-log-line.ts'
import type { StorageLocation, VeleroRequest } from './model.ts'

export interface ObservedRun {
  readonly pod: Pod | undefined
  /** The BackupStorageLocation in the member. The Backup or Restore in `request` is also in the member, not on the host. */
  readonly location: StorageLocation | undefined
  readonly request: VeleroRequest | undefined
}

export type RunStep =
  | { readonly kind: 'StartPod' | 'CreateLocation' | 'CreateRequest' | 'Finish' | 'ReadErrors' }
  | { readonly kind: 'Wait' | 'Fail'; readonly message: string }

const FAILED_PHASES = new Set(['Failed', 'FailedValidation', 'PartiallyFailed'])

export function nextStep({ pod, location, request }: ObservedRun): RunStep {
  const { phase = 'New', failureReason, validationErrors = [] } = request?.status ?? {}
  if (phase === 'Completed') return { kind: 'Finish' }
  if (FAILED_PHASES.has(phase)) {
    const errors = failureReason ? [failureReason] : validationErrors
    return errors.length === 0 ? { kind: 'ReadErrors' } : { kind: 'Fail', message: veleroFailure(phase, errors) }
  }
  if (pod === undefined) return { kind: 'StartPod' }
  if (pod.status?.phase !== 'Running') return podStep(pod)
  return request === undefined ? locationStep(location) : { kind: 'Wait', message: `Velero reports ${phase}` }
}

function locationStep(location: StorageLocation | undefined): RunStep {
  if (location === undefined) return { kind: 'CreateLocation' }
  const { phase, message = '' } = location.status ?? {}
  if (phase === 'Unavailable') return { kind: 'Fail', message: veleroFailure(phase, [message]) }
  return phase === 'Available' ? { kind: 'CreateRequest' } : { kind: 'Wait', message: 'Velero checks the bucket' }
}

const MAX_ERRORS = 3
const MAX_ERROR_LENGTH = 500

export function veleroFailure(phase: string, errors: readonly string[]): string {
  const shown = errors.slice(0, MAX_ERRORS).map((error) => error.trim().slice(0, MAX_ERROR_LENGTH))
  const more = errors.length > MAX_ERRORS ? [`and ${errors.length - MAX_ERRORS} more`] : []
  return `Velero reports ${phase}: ${[...shown, ...more].join('; ')}`
}

function podStep({ metadata, status = {} }: Pod): RunStep {
  const subject = `Velero's pod ${metadata.namespace}/${metadata.name}`
  const causes = causesOf({ status })
  if (status.phase === 'Failed' || status.phase === 'Succeeded') {
    const exit = causes.find(isFailure)?.exit
    return { kind: 'Fail', message: `${subject} ended: ${status.message ?? describeExit(exit)}` }
  }
  const cause = causes.find(({ message }) => message)?.message
  return { kind: 'Wait', message: cause ? `${subject} cannot start: ${cause}` : `${subject} is starting` }
}

function describeExit(exit: NonNullable<ContainerState['terminated']> | undefined): string {
  if (exit === undefined) return 'it was stopped'
  // The error of a Velero command may span several lines, so they are joined into one.
  const error = exit.message?.match(/^An error occurred: .*/ms)?.[0].replace(/\s+/g, ' ')
  return `${exit.reason}, exit code ${exit.exitCode}: ${lastLogLine(error ?? exit.message) ?? 'its log is empty'}`
}
