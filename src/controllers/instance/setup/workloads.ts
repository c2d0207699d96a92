/**
 * Finds the workloads of a member that have not started, and the addon that each belongs to. Both are read from the member, so the
 * result is the same after a restart of the operator and in a member that was restored from a snapshot.
 */
import { DAEMON_SETS, DEPLOYMENTS, STATEFUL_SETS } from '../../../api/builtin/apps.ts'
import { JOBS } from '../../../api/builtin/batch.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import type { DraftObject, KubeObject, ResourceType } from '../../../api/resource.ts'
import type { UnstartedWorkload, Workloads } from '../../../api/v1alpha1/cluster-instance.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import { KubeError } from '../../../kube/errors.ts'
import { findPodTrouble, findTrouble, type Trouble } from './workload-trouble.ts'

/**
 * The limits on reading one member's workloads: the size and number of list pages, how many workloads are diagnosed and
 * recorded, and the total time. The client also limits the size and time of each response.
 */
const MAX = { perPage: 100, pages: 10, explained: 5, recorded: 100, ms: 15_000 }
/** How long a workload must stay ready to count as started. A container that crashes at once is ready for a moment after each restart. */
const STEADY_MS = 3_000
const HELM_RELEASE = 'meta.helm.sh/release-name'

export interface Workload {
  /** The kind, namespace and name, such as `Deployment shop/web`. */
  readonly name: string
  readonly kind: string
  readonly addon: string | undefined
  /** Whether the workload is a Helm hook. */
  readonly isHook: boolean
  /** The number of pods that are ready or have succeeded. */
  readonly ready: number
  readonly wanted: number
  readonly trouble: () => Promise<Trouble>
}

type Progress = readonly [ready: number | undefined, wanted: number | undefined]

function kind<T extends KubeObject>(
  type: ResourceType<T>,
  progress: (object: T) => Progress,
  trouble: (client: KubeClient, object: T) => Promise<Trouble>,
) {
  const toWorkload = (client: KubeClient, object: T): Workload => {
    const { namespace, name, annotations } = object.metadata
    const [ready = 0, wanted = 1] = progress(object)
    const addon = annotations?.[Annotation.addon] ?? annotations?.[HELM_RELEASE]
    const subject = {
      name: `${type.kind} ${namespace}/${name}`,
      kind: type.kind,
      addon,
      isHook: annotations?.['helm.sh/hook'] !== undefined,
    }
    return { ...subject, ready, wanted, trouble: () => trouble(client, object) }
  }
  async function list(client: KubeClient, signal: AbortSignal): Promise<Workload[]> {
    const found: Workload[] = []
    let next: string | undefined
    for (let page = 0; page < MAX.pages; page += 1) {
      const result = await client.list(type, omitUndefined({ limit: MAX.perPage, continue: next, signal }))
      const own = result.items.filter(({ metadata }) => !metadata.ownerReferences?.some((owner) => owner.controller))
      found.push(...own.map((object) => toWorkload(client, object)))
      next = result.continue
      if (!next) return found
    }
    throw new KubeError('BadRequest', `it has more than ${MAX.pages * MAX.perPage} ${type.plural}`)
  }
  return { type, list }
}

const KINDS = [
  kind(
    DEPLOYMENTS,
    ({ spec, status }) => [status?.readyReplicas, spec?.replicas],
    async (client, deployment) => {
      const { reason, message } = deployment.status?.conditions?.find(({ type }) => type === 'ReplicaFailure') ?? {}
      return reason ? { reason, message } : await findTrouble(client, deployment)
    },
  ),
  kind(STATEFUL_SETS, ({ spec, status }) => [status?.readyReplicas, spec?.replicas], findTrouble),
  // A DaemonSet's counts are 0 until its controller has seen it, so until then it is assumed to want one pod.
  kind(
    DAEMON_SETS,
    ({ status }) => [status?.numberReady, status?.observedGeneration ? status.desiredNumberScheduled : 1],
    findTrouble,
  ),
  kind(JOBS, ({ spec, status }) => [status?.succeeded || status?.ready, spec?.suspend ? 0 : 1], findTrouble),
  kind(
    PODS,
    ({ status }) => {
      const isReady = status?.conditions?.some(({ type, status: holds }) => type === 'Ready' && holds === 'True')
      return [isReady || status?.phase === 'Succeeded' ? 1 : 0, 1]
    },
    findPodTrouble,
  ),
]

/** Annotates a workload with the name of its addon, as Helm annotates objects with their release. Other objects are returned unchanged. */
export function attributed(object: DraftObject, type: ResourceType, addon: string | undefined): DraftObject {
  const isWorkload = KINDS.some(({ type: { group, kind } }) => group === type.group && kind === type.kind)
  if (addon === undefined || !isWorkload) return object
  const annotations = { ...object.metadata.annotations, [Annotation.addon]: addon }
  return { ...object, metadata: { ...object.metadata, annotations } }
}

/**
 * Lists a member's workloads and bare pods, leaving out objects that a controller owns.
 * @throws KubeError if a list fails, is too long or takes too long
 */
export async function listWorkloads(client: KubeClient): Promise<Workload[]> {
  const signal = AbortSignal.timeout(MAX.ms)
  try {
    return (await Promise.all(KINDS.map(({ list }) => list(client, signal)))).flat()
  } catch (error) {
    throw signal.aborted ? new KubeError('Timeout', `listing them took over ${MAX.ms / 1000} s`) : error
  }
}

/**
 * Looks up why the first few of these workloads do not start. Returns up to `MAX.recorded` of the workloads, with those
 * that have a known cause first.
 * @throws KubeError if their pods or Events cannot be listed
 */
export async function explain(workloads: readonly Workload[]): Promise<UnstartedWorkload[]> {
  const explained = await Promise.all(
    workloads.slice(0, MAX.recorded).map(async ({ name, addon, trouble }, place) => {
      const { pod, reason, message } = place < MAX.explained ? await trouble() : ({} as Trouble)
      return omitUndefined<UnstartedWorkload>({ workload: name, addon, pod, reason: reason || undefined, message })
    }),
  )
  return explained.sort((left, right) => Number(!left.reason) - Number(!right.reason))
}

/**
 * Returns a member's workloads that have not started, or undefined while it is too early to tell.
 * @throws KubeError if the member cannot be read
 */
export type StartWatch = (client: KubeClient) => Promise<Workloads | undefined>

/** Returns a function that polls one member's workloads. A workload has started once every poll for a few seconds has found a ready pod. */
export function createStartWatch(clock: Clock): StartWatch {
  let firstLook: number | undefined
  let readySince = new Map<string, number>()
  return async (client) => {
    const workloads = (await listWorkloads(client)).filter(({ wanted }) => wanted > 0)
    const now = clock.monotonic()
    firstLook ??= now
    const running = workloads.filter(({ ready }) => ready > 0)
    readySince = new Map(running.map(({ name }) => [name, readySince.get(name) ?? now]))
    if (workloads.length > 0 && now - firstLook < STEADY_MS) return undefined
    const pending = workloads.filter(({ name }) => now - (readySince.get(name) ?? now) < STEADY_MS)
    return { notStarted: await explain(pending.sort((left, right) => Number(!left.addon) - Number(!right.addon))) }
  }
}
