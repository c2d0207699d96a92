/**
 * Tracks the last asynchronous job of each VM. CloudStack lists a pending job on its VM or volume, so a new process
 * resumes the job instead of submitting it again. A job shows only that a VM is busy or why a request failed. Success
 * is read from the VM's state.
 */
import { backoffMs } from '../../base/backoff.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import type { MachineState, ProviderError } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { ACCOUNT_ERROR, absentOn, CloudStackError, INTERNAL_ERROR, PARAM_ERROR } from './errors.ts'
import { parseJob, parseSubmitted } from './responses.ts'

export interface Job {
  readonly id: string
  /** The API command, or for a resumed job the name of its Java class, such as `StopVMCmd`. */
  readonly command: string
  /** Why the job failed. It is absent while the job is pending. */
  readonly failure?: ProviderError
}

const PENDING = 0
const FAILED = 2

const STATES: readonly (readonly [RegExp, MachineState])[] = [
  [/^stop/i, 'Stopping'],
  [/^start/i, 'Starting'],
  [/^deploy/i, 'Creating'],
  [/^(destroy|expunge)/i, 'Terminating'],
]

/**
 * Returns the machine state that a job implies, such as Stopping. CloudStack keeps reporting the VM's old state while
 * the job is queued.
 */
export const stateDuring = ({ command }: Job): MachineState | undefined =>
  STATES.find(([pattern]) => pattern.test(command))?.[1]

export const pendingJobId = (object?: { readonly jobid?: string; readonly jobstatus?: number }): string | undefined =>
  object?.jobstatus === PENDING ? object.jobid : undefined

export class Jobs {
  /**
   * The IDs of the VMs that this process is destroying. An ID is dropped if the destruction fails, or when the VM's
   * removal from its cluster begins.
   */
  readonly terminating = new Set<string>()
  /**
   * Runs one removal of VMs at a time for each cluster ID. CloudStack fails to unlink or expunge a VM that a concurrent
   * call has expunged.
   */
  readonly removals = createKeyedQueue()
  readonly #byVm = new Map<string, Job>()
  readonly #submitting = new Map<string, Promise<Job>>()

  async submit(cloud: CloudStackClient, vmId: string, command: string, params: Params): Promise<Job> {
    this.forget(vmId)
    return this.track(vmId, { id: parseSubmitted(await cloud.call(command, params)).jobid, command })
  }

  /** Submits a job for a whole cluster. The calls for all of its VMs may ask for it at the same time, and then share one submission. */
  submitOnce(cloud: CloudStackClient, command: string, id: string): Promise<Job> {
    return this.#submitting.getOrInsertComputed(id, () =>
      this.submit(cloud, id, command, { id }).finally(() => this.#submitting.delete(id)),
    )
  }

  track(vmId: string, job: Job): Job {
    this.#byVm.set(vmId, job)
    return job
  }

  forget(vmId: string): void {
    this.#byVm.delete(vmId)
  }

  /** Follows a job that somebody else, or an earlier process, submitted. */
  async resume(cloud: CloudStackClient, vmId: string, id: string): Promise<Job> {
    const known = this.#byVm.get(vmId)
    if (known?.id === id) return known
    return this.track(vmId, { id, command: (await query(cloud, id))?.cmd?.split('.').at(-1) ?? 'unknown' })
  }

  /** Returns the VM's job if it is pending or has failed. A job that CloudStack no longer knows counts as finished. */
  async poll(cloud: CloudStackClient, vmId: string): Promise<Job | undefined> {
    const job = this.#byVm.get(vmId)
    if (job === undefined || job.failure !== undefined) return job
    const result = await query(cloud, job.id)
    if (result?.jobstatus === PENDING || this.#byVm.get(vmId) !== job) return this.#byVm.get(vmId)
    this.forget(vmId)
    if (result?.jobstatus !== FAILED) return undefined
    // If a destroy job failed, the VM stays in service. Kobe must not expunge it later, as whoever destroys it then may
    // want to recover it.
    this.terminating.delete(vmId)
    // Most failed jobs report the generic code 530, even for lack of capacity. Such a failure counts as Refused, so
    // that the rollout restores the VM's settings. Retries would keep the VM down until the deadline. A failed stop is
    // the exception: it may be half done, so it is retried.
    const fallback = stateDuring(job) === 'Stopping' ? 'Transient' : 'Refused'
    const failure = new CloudStackError(job.command, result.jobresultcode ?? INTERNAL_ERROR, result.body, fallback)
    return this.track(vmId, { ...job, failure })
  }

  /**
   * Waits for the VM's job, and returns whether it ended before `deadline`, a time of the monotonic clock.
   * @throws ProviderError if the job has failed
   */
  async finish(cloud: CloudStackClient, vmId: string, deadline: number): Promise<boolean> {
    const { clock } = cloud.deps
    for (let polls = 1; ; polls += 1) {
      const job = await this.poll(cloud, vmId)
      if (job?.failure !== undefined) throw job.failure
      if (job === undefined || clock.monotonic() >= deadline) return job === undefined
      await clock.after(backoffMs(polls, { baseMs: 100, maxMs: 2_000 }))
    }
  }
}

/** Returns the monotonic time until which a provider call waits for jobs. The next call picks up a job that takes longer. */
export const jobDeadline = ({ deps }: CloudStackClient): number => deps.clock.monotonic() + 10_000

async function query(cloud: CloudStackClient, jobid: string) {
  const response = await cloud
    .call('queryAsyncJobResult', { jobid })
    .catch(absentOn(PARAM_ERROR, INTERNAL_ERROR, ACCOUNT_ERROR))
  return response && { ...parseJob(response), body: response['jobresult'] }
}
