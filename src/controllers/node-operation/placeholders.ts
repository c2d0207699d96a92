/**
 * Observes and writes the Jobs with which one operation asks an autoscaler for room. They are listed on each reconcile,
 * but only for a cluster with `drain.makeRoom`.
 */

import { JOBS, type Job } from '../../api/builtin/batch.ts'
import { EVENTS, type KubeEvent } from '../../api/builtin/core.ts'
import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import { isDeleting } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import type { MakeRoom } from '../../api/v1alpha1/make-room.ts'
import { COMPONENT_LABEL, podsOf } from '../../core/node-jobs/node-pod.ts'
import { CREATED_AT, PLACEHOLDER_COMPONENT, renderPlaceholder } from '../../core/node-jobs/placeholder-job.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import type { Placeholder, PlaceholderJob, RoomFacts } from '../../core/nodes/room-facts.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { ignoreLostRace, isKubeError } from '../../kube/errors.ts'
import { createIfMissing } from '../../kube/get-if-present.ts'
import { createJob, deleteJob } from '../../kube/jobs.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import { isRefusal } from '../cluster/write-node.ts'

type Write = Extract<NodeAction, { kind: 'WritePlaceholder' }>

/** How long Kobe waits after a refusal before it tries again. */
const RETRY_MS = 15_000

/** The most pods whose Events are read in one reconcile. */
const MAX_ASKED = 3

/** The pod for which a placeholder is created as a dry run, to learn of a missing right or an admission rule before the first cordon. */
const SAMPLE: TrimmedPod = { metadata: { name: 'sample', uid: 'sample' }, spec: {} }

export class Placeholders {
  readonly #clock: Clock
  #isAllowed = false
  #refusal: { readonly message: string; readonly at: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async observe(
    { cluster, operation }: Pick<NodesObserved, 'cluster' | 'operation'>,
    session: ClusterSession | undefined,
  ): Promise<RoomFacts> {
    const { makeRoom } = cluster.spec.drain
    if (!session || !makeRoom || lockOf(cluster)?.uid !== operation.metadata.uid) return {}
    if (this.#refusal && this.#clock.monotonic() >= this.#refusal.at + RETRY_MS) this.#refusal = undefined
    try {
      await this.#tryOnce(session.client, makeRoom)
      const jobs = await listJobs(session.client, makeRoom)
      const pods = podsOf(session, PLACEHOLDER_COMPONENT).filter((pod) => pod.metadata.namespace === makeRoom.namespace)
      return { placeholders: pair(jobs, pods), placeholderError: this.#error() }
    } catch (error) {
      if (!isKubeError(error)) throw error
      const message = `the placeholders could not be read: ${truncate(error.message)}`
      return { placeholderError: this.#error() ?? { message, isRefusal: isRefusal(error) } }
    }
  }

  async write(client: KubeClient, write: Write): Promise<void> {
    await this.#noteRefusal(async () => {
      if (write.change === 'Create') await createIfMissing(client, JOBS, write.job)
      else if (write.change === 'Delete') await deleteJob(client, write.job)
      else await extend(client, write.job, write.deadlineSeconds)
    })
  }

  #error(): RoomFacts['placeholderError'] {
    return this.#refusal && { message: this.#refusal.message, isRefusal: true }
  }

  async #tryOnce(client: KubeClient, makeRoom: MakeRoom): Promise<void> {
    if (this.#isAllowed || this.#refusal) return
    await this.#noteRefusal(async () => {
      await tryPlaceholder(client, makeRoom, this.#clock.now())
      this.#isAllowed = true
    })
  }

  async #noteRefusal(request: () => Promise<void>): Promise<void> {
    await request().catch((error: unknown) => {
      this.#refusal = { message: describeRefusal(error), at: this.#clock.monotonic() }
    })
  }
}

/** Makes each kind of write of a placeholder without any effect. @throws KubeError if the cluster refuses one. */
export async function tryPlaceholder(client: KubeClient, makeRoom: MakeRoom, now: number): Promise<void> {
  const job = renderPlaceholder(makeRoom, SAMPLE, {}, now)
  const absent = { metadata: { namespace: makeRoom.namespace, name: job.metadata.name ?? '', uid: 'sample' } }
  await createJob(client, job, { dryRun: true })
  await extend(client, absent, 1)
  await deleteJob(client, absent)
}

/** Says why the cluster has refused a placeholder. @throws the error if it is no refusal. */
export function describeRefusal(error: unknown): string {
  // NotFound is about the namespace here, because the requests about a single Job ignore it.
  if (!isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound')) throw error
  const role = error.code === 'Forbidden' ? ', which need the Role kobe-make-room' : ''
  return `the cluster refuses the placeholders${role}: ${truncate(error.details.message ?? error.message)}`
}

const listJobs = async (client: KubeClient, { namespace }: MakeRoom): Promise<Job[]> =>
  (
    await client.list(JOBS, {
      namespace,
      labelSelector: `${COMPONENT_LABEL}=${PLACEHOLDER_COMPONENT},${Label.placeholderFor}`,
    })
  ).items

/** Deletes the placeholders that a killed process has left, for which an autoscaler would otherwise still add machines. */
export async function deletePlaceholders(client: KubeClient, makeRoom: MakeRoom): Promise<void> {
  for (const job of await listJobs(client, makeRoom)) await deleteJob(client, job)
}

async function extend(
  client: KubeClient,
  { metadata }: Pick<PlaceholderJob, 'metadata'>,
  seconds: number,
): Promise<void> {
  const body = { metadata: { uid: metadata.uid }, spec: { activeDeadlineSeconds: seconds } }
  await ignoreLostRace(() => client.patch(JOBS, metadata, { type: 'merge', body }))
}

function jobFacts({ metadata, spec }: Job): PlaceholderJob {
  const createdAt = momentOf(metadata.annotations?.[CREATED_AT] ?? metadata.creationTimestamp, 0)
  return { metadata, createdAt, endsAt: createdAt + (spec?.activeDeadlineSeconds ?? 0) * 1000 }
}

function pair(jobs: readonly Job[], pods: readonly TrimmedPod[]): Map<string, Placeholder> {
  const subjectOf = ({ metadata }: KubeObject): string => metadata.labels?.[Label.placeholderFor] ?? ''
  const placeholders = new Map<string, Placeholder>(
    pods.flatMap((pod) => (isFinished(pod) ? [] : [[subjectOf(pod), { pod }]])),
  )
  for (const job of jobs.filter((one) => !isDeleting(one)))
    placeholders.set(subjectOf(job), { ...placeholders.get(subjectOf(job)), job: jobFacts(job) })
  return placeholders
}

const sourceOf = ({ source, reportingComponent }: KubeEvent): string => source?.component || reportingComponent || ''

const timeOf = ({ lastTimestamp, eventTime }: KubeEvent): number => momentOf(lastTimestamp ?? eventTime ?? undefined, 0)

/** Returns true for an Event that the status of its object does not repeat. A Job reports only so that its pod was refused. */
const isNews = (event: KubeEvent): boolean =>
  event.involvedObject.kind === 'Job' ? event.type === 'Warning' : !/scheduler/.test(sourceOf(event))

/**
 * Returns the latest Event about the first few of these objects, which wait for a node. An autoscaler
 * says only in Events why it adds no node. They are a help and no condition, so a failed list counts as none.
 */
export async function autoscalerEventOf(
  client: KubeClient,
  waiting: readonly Pick<PlaceholderJob, 'metadata'>[],
): Promise<string | undefined> {
  const lists = await Promise.all(
    waiting.slice(0, MAX_ASKED).map(({ metadata: { namespace = '', uid } }) =>
      client.list(EVENTS, { namespace, fieldSelector: `involvedObject.uid=${uid}` }).catch((error: unknown) => {
        if (!isKubeError(error)) throw error
        return { items: [] }
      }),
    ),
  )
  const isWarning = ({ type, reason }: KubeEvent): number =>
    Number(type === 'Warning' || reason === 'NotTriggerScaleUp')
  const [event] = lists
    .flatMap(({ items }) => items.filter(isNews))
    .sort((a, b) => timeOf(b) - timeOf(a) || isWarning(b) - isWarning(a))
  return event && truncate(`${sourceOf(event) || 'an Event'} reports ${event.reason}: ${event.message}`)
}
