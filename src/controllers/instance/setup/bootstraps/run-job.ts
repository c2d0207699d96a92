/** The seam to where bootstrap jobs run: on the host cluster, which a member's setup does not see. */
import { hash } from 'node:crypto'
import type { BootstrapJob } from '../../../../api/v1alpha1/bootstrap-config.ts'
import type { StepResult } from '../step-result.ts'

export interface BootstrapJobRun {
  /** UID of the ClusterInstance: owner of the Job. */
  readonly uid: string
  readonly namespace: string
  readonly instance: string
  readonly bootstrap: string
  /** Name of the Job, the same at every call. */
  readonly jobName: string
  /** With the parameters put in. */
  readonly job: BootstrapJob
}

/**
 * Starts the Job unless there is one of this name, and returns its progress; called again until it is done. `waiting` while it
 * runs, `failed` when it ended badly: it is never tried twice.
 */
export type RunBootstrapJob = (run: BootstrapJobRun) => Promise<StepResult>

/** Names of Jobs become label values of their pods. */
const LONGEST_NAME = 63
const HASH_LENGTH = 8

/** `<instance>-bootstrap-<bootstrap>` */
export function bootstrapJobName(instance: string, bootstrap: string): string {
  return fitLabel(`${instance}-bootstrap-${bootstrap}`)
}

/** A name that is too long for a label value is cut, and told apart by a hash. */
export function fitLabel(name: string): string {
  if (name.length <= LONGEST_NAME) return name
  const head = name.slice(0, LONGEST_NAME - HASH_LENGTH - 1).replace(/[-.]+$/, '')
  return `${head}-${hash('sha256', name).slice(0, HASH_LENGTH)}`
}
