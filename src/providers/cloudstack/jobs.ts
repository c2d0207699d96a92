/**
 * The last async job of each VM. CloudStack lists a pending job on its VM or volume, so a new process resumes it by ID instead of
 * submitting it again. A job only tells that a VM is busy or why a request failed: success is read from the VM.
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
  /** Absent while it is pending. */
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

/** A VM keeps its old state while the job waits in CloudStack's queue. */
export const stateDuring = ({ command }: Job): MachineState | undefined =>
  STATES.find(([pattern]) => pattern.test(command))?.[1]

export const pendingJobId = (object?: { readonly jobid?: string; readonly jobstatus?: number }): string | undefined =>
  object?.jobstatus === PENDING ? object.jobid : undefined

export class Jobs {
  /** IDs of the VMs that this process is destroying, until they have left their cluster. */
  readonly terminating = new Set<string>()
  /** By cluster ID. CloudStack fails a request to unlink or expunge a VM that a concurrent call has expunged. */
  readonly removals = createKeyedQueue()
  readonly #byVm = new Map<string, Job>()
  readonly #submitting = new Map<string, Promise<Job>>()

  async submit(cloud: CloudStackClient, vmId: string, command: string, params: Params): Promise<Job> {
    this.forget(vmId)
    return this.track(vmId, { id: parseSubmitted(await cloud.call(command, params)).jobid, command })
  }

  /** For a job on a whole cluster, which the calls for all of its VMs ask for at the same time. */
  submitOnce(cloud: CloudStackClient, command: string, id: string): Promise<Job> {
    const job =
      this.#submitting.get(id) ?? this.submit(cloud, id, command, { id }).finally(() => this.#submitting.delete(id))
    this.#submitting.set(id, job)
    return job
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

  /** The VM's job if it is pending or has failed. One that CloudStack has lost counts as over. */
  async poll(cloud: CloudStackClient, vmId: string): Promise<Job | undefined> {
    const job = this.#byVm.get(vmId)
    if (job === undefined || job.failure !== undefined) return job
    const result = await query(cloud, job.id)
    if (result?.jobstatus === PENDING || this.#byVm.get(vmId) !== job) return this.#byVm.get(vmId)
    this.forget(vmId)
    if (result?.jobstatus !== FAILED) return undefined
    // The VM stays in service, and whoever destroys it later may want to recover it.
    this.terminating.delete(vmId)
    // Most failed jobs report 530, also for lack of capacity. Retrying a change or a start would keep the VM down until the
    // deadline, whereas a refusal restores its settings. A stop may have half happened, so it is retried.
    const fallback = stateDuring(job) === 'Stopping' ? 'Transient' : 'Refused'
    const failure = new CloudStackError(job.command, result.jobresultcode ?? INTERNAL_ERROR, result.body, fallback)
    return this.track(vmId, { ...job, failure })
  }

  /** Whether the VM's job ended by `deadline` (monotonic). @throws its failure */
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

/** How long a provider call waits for jobs. Slower ones are picked up by the next call. */
export const jobDeadline = ({ deps }: CloudStackClient): number => deps.clock.monotonic() + 10_000

async function query(cloud: CloudStackClient, jobid: string) {
  const response = await cloud
    .call('queryAsyncJobResult', { jobid })
    .catch(absentOn(PARAM_ERROR, INTERNAL_ERROR, ACCOUNT_ERROR))
  return response && { ...parseJob(response), body: response['jobresult'] }
}
