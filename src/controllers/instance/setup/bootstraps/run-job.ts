/** The interface for running bootstrap jobs. They run on the host cluster, which a member's setup has no access to. */
import { hash } from 'node:crypto'
import type { BootstrapJob } from '../../../../api/v1alpha1/bootstrap-config.ts'
import type { StepResult } from '../step-result.ts'

export interface BootstrapJobRun {
  /** The UID of the ClusterInstance, which owns the Job. */
  readonly uid: string
  readonly namespace: string
  readonly instance: string
  readonly bootstrap: string
  /** Name of the Job, the same at every call. */
  readonly jobName: string
  /** The job, with its parameters substituted. */
  readonly job: BootstrapJob
}

/**
 * Starts the Job unless one of this name exists, and returns its progress. It is called until the Job is done. The result is `waiting`
 * while the Job runs and `failed` if it fails; a failed Job is never retried.
 */
export type RunBootstrapJob = (run: BootstrapJobRun) => Promise<StepResult>

/** The maximum length of a label value. It also limits a Job's name, which becomes a label of its pods. */
const MAX_NAME_LENGTH = 63
const HASH_LENGTH = 8

/** Returns `<instance>-bootstrap-<bootstrap>`, shortened if necessary to fit in a label value. */
export function bootstrapJobName(instance: string, bootstrap: string): string {
  return fitLabel(`${instance}-bootstrap-${bootstrap}`)
}

/** Truncates a name that is too long for a label value, and adds a hash to keep it unique. */
export function fitLabel(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name
  const head = name.slice(0, MAX_NAME_LENGTH - HASH_LENGTH - 1).replace(/[-.]+$/, '')
  return `${head}-${hash('sha256', name).slice(0, HASH_LENGTH)}`
}
