/**
 * Creates and observes the Jobs that run `spec.hooks` for one operation. They are listed on each reconcile, but only
 * for a cluster that has hooks. A refused creation is remembered only in memory, so a new leader tries it once more.
 */

import { JOBS, type Job } from '../../api/builtin/batch.ts'
import { jobProgress } from '../../core/node-jobs/job-progress.ts'
import { NODE_ANNOTATION, podsOf } from '../../core/node-jobs/node-pod.ts'
import type { HookFacts, HookJob } from '../../core/nodes/hook-facts.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { BATCHES_LABEL, HOOK_COMPONENT, hookNamespaces, OPERATION_LABEL } from '../../core/nodes/state/hooks.ts'
import { momentOf, PROVIDER_PATIENCE_MS } from '../../core/nodes/state/run-facts.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError, type KubeError } from '../../kube/errors.ts'
import { createJob } from '../../kube/jobs.ts'
import type { ClusterSession } from '../cluster/sessions.ts'

const LIST = 'list'

export class HookJobs {
  readonly #clock: Clock
  /** The monotonic time since which a request has been failing, by the name of the Job to create, or by `LIST` for the list of Jobs. */
  readonly #failingSince = new Map<string, number>()
  readonly #refused = new Map<string, HookJob>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async observe(
    observed: Pick<NodesObserved, 'cluster' | 'operation' | 'capabilities'>,
    session: ClusterSession | undefined,
  ): Promise<HookFacts> {
    const lock = lockOf(observed.cluster)
    if (session === undefined || lock?.uid !== observed.operation.metadata.uid) return {}
    const { uid, batches = 0 } = lock
    const labelSelector = `${OPERATION_LABEL}=${uid},${BATCHES_LABEL} in (${Math.max(0, batches - 1)},${batches})`
    const namespaces = hookNamespaces({ observed, lock })
    if (namespaces.length === 0) return { hookJobs: new Map() }
    try {
      const lists = await Promise.all(
        namespaces.map((namespace) => session.client.list(JOBS, { namespace, labelSelector })),
      )
      this.#failingSince.delete(LIST)
      const pods = podsOf(session, HOOK_COMPONENT)
      const hookJobs = new Map(this.#refused)
      for (const job of lists.flatMap(({ items }) => items)) {
        const { metadata } = job
        const node = metadata.annotations?.[NODE_ANNOTATION] ?? ''
        hookJobs.set(metadata.name, {
          ...jobProgress(job, pods, this.#clock.now()),
          node,
          metadata,
          timesOutAt: deadlineOf(job),
        })
      }
      return { hookJobs }
    } catch (error) {
      if (!isKubeError(error)) throw error
      return this.#isFinal(LIST, error) ? { hookJobsError: explain(error) } : {}
    }
  }

  async create({ client }: ClusterSession, { job, node }: Extract<NodeAction, { kind: 'CreateJob' }>): Promise<void> {
    const { name = '' } = job.metadata
    try {
      await createJob(client, job)
    } catch (error) {
      if (!isKubeError(error) || !this.#isFinal(name, error)) throw error
      this.#refused.set(name, { state: 'Failed', message: `could not be created: ${explain(error)}`, node })
    }
  }

  #isFinal(key: string, error: KubeError): boolean {
    const now = this.#clock.monotonic()
    const since = this.#failingSince.getOrInsert(key, now)
    return isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound') || now - since >= PROVIDER_PATIENCE_MS
  }
}

const deadlineOf = ({ metadata, spec }: Job): number =>
  momentOf(metadata.creationTimestamp, 0) + (spec?.activeDeadlineSeconds ?? 0) * 1000

const explain = ({ code, message }: KubeError): string =>
  code === 'Forbidden'
    ? `${message} (the namespace needs the role of deploy/rbac/reboot.yaml, and must admit privileged pods)`
    : message
