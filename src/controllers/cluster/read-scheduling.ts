/**
 * Reads the objects other than pods and nodes that decide where pods can run and how many should run. None of these
 * kinds is required. A kind that cannot be watched, for example because the role may only list it, is listed on demand.
 * A failed list is reported in `unreadable`, except that of the Events about pod sandboxes.
 */

import type { StatefulSet } from '../../api/builtin/apps.ts'
import { DEPLOYMENTS, REPLICA_SETS, STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../api/builtin/batch.ts'
import {
  EVENTS,
  LIMIT_RANGES,
  NAMESPACES,
  RESOURCE_QUOTAS,
  SERVICE_ACCOUNTS,
  SERVICES,
} from '../../api/builtin/core.ts'
import { MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS } from '../../api/builtin/extensions.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { PRIORITY_CLASSES, RUNTIME_CLASSES } from '../../api/builtin/pod.ts'
import { RESOURCE_SLICES, type ResourceSlice } from '../../api/builtin/resource-slice.ts'
import { CSI_NODES, PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../api/builtin/storage.ts'
import { controllerOf, type KubeObject } from '../../api/resource.ts'
import { podFilter } from '../../core/drain/pod.ts'
import { kindKey, type OwnerKind, servingKinds } from '../../core/nodes/availability/other-owners.ts'
import type { SchedulingFacts, Unreadable } from '../../core/placement/model.ts'
import { selectsNamespaces } from '../../core/placement/pod-affinity.ts'
import { discoverKind } from '../../kube/discovery.ts'
import { listIfServed } from '../../kube/list-in-pages.ts'
import { createReader, problemOf, type Reading, type Sources } from './read-kind.ts'
import {
  trimClaim,
  trimCronJob,
  trimCsiNode,
  trimEvent,
  trimJob,
  trimLimitRange,
  trimNamespace,
  trimOwner,
  trimPriorityClass,
  trimQuota,
  trimService,
  trimSlice,
  trimToName,
  trimVolume,
  trimWebhooks,
  trimWorkload,
} from './trim.ts'

export type ListedFacts = Omit<SchedulingFacts, 'nodes' | 'pods' | 'budgets' | 'daemonSets'>

export interface SchedulingOptions {
  /** Whether to read the volumes and their claims from the API server instead of the cache. */
  readonly fresh: boolean
  /**
   * Whether an operation is running on the cluster. If so, changes to pods that it may wait for trigger a reconcile,
   * until a later call passes false.
   */
  readonly isHeld: boolean
  /** The kinds of the pod owners that operations have recorded. They are passed in because such an owner may have no pod at the moment. */
  readonly ownerKinds?: readonly OwnerKind[]
  /** Whether pods are about to be evicted, so that their owners are listed again sooner. */
  readonly freshOwners?: boolean
  /** Whether Kobe may create placeholders, whose priority depends on the PriorityClasses. */
  readonly usesPlaceholders?: boolean
  /** Whether no node will be changed or removed, so that CronJobs and ResourceSlices decide nothing. */
  readonly onlyChecks?: boolean
}

export interface SchedulingReader {
  all(pods: readonly TrimmedPod[], options: SchedulingOptions): Promise<ListedFacts>
  workloads(): Promise<Pick<ListedFacts, 'deployments' | 'statefulSets' | 'unreadable'>>
  /** Without `isNeeded`, the ResourceSlices are returned only if they are cached. */
  slices(isNeeded: boolean): Promise<Reading<ResourceSlice>>
}

const problemsOf = (readings: readonly Reading<unknown>[]): Unreadable[] =>
  readings.flatMap(({ problem }) => problem ?? [])

const hasBareReplicaSet = (pod: TrimmedPod): boolean =>
  pod.metadata.labels?.['pod-template-hash'] === undefined && controllerOf(pod)?.kind === 'ReplicaSet'

const startingPods = podFilter(({ spec, status }) => spec?.nodeName && status?.phase === 'Pending')

const lacksPods = ({ spec, status }: StatefulSet): boolean => (status?.replicas ?? 0) < (spec.replicas ?? 1)

export function createSchedulingReader(sources: Sources): SchedulingReader {
  const read = {
    volumes: createReader(sources, PERSISTENT_VOLUMES, trimVolume),
    claims: createReader(sources, VOLUME_CLAIMS, trimClaim),
    csiNodes: createReader(sources, CSI_NODES, trimCsiNode),
    namespaces: createReader(sources, NAMESPACES, trimNamespace),
    services: createReader(sources, SERVICES, trimService),
    quotas: createReader(sources, RESOURCE_QUOTAS, trimQuota),
    limitRanges: createReader(sources, LIMIT_RANGES, trimLimitRange),
    accounts: createReader(sources, SERVICE_ACCOUNTS, trimToName),
    priorityClasses: createReader(sources, PRIORITY_CLASSES, trimPriorityClass),
    runtimeClasses: createReader(sources, RUNTIME_CLASSES, trimToName),
    deployments: createReader(sources, DEPLOYMENTS, trimWorkload),
    statefulSets: createReader(sources, STATEFUL_SETS, trimWorkload),
    replicaSets: createReader(sources, REPLICA_SETS, trimWorkload, { labelSelector: '!pod-template-hash' }),
    jobs: createReader(sources, JOBS, trimJob),
    cronJobs: createReader(sources, CRON_JOBS, trimCronJob),
    slices: createReader(sources, RESOURCE_SLICES, trimSlice),
    events: createReader(sources, EVENTS, trimEvent, {
      fieldSelector: 'reason=FailedCreate,involvedObject.kind=StatefulSet',
    }),
    sandboxes: createReader(sources, EVENTS, trimEvent, { fieldSelector: 'reason=FailedCreatePodSandBox' }),
  }
  const readWebhooks = [MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS].map((type) => createReader(sources, type, trimWebhooks))
  const readOwners = createOwnersReader(sources)
  const workloads: SchedulingReader['workloads'] = async () => {
    const [deployments, statefulSets] = await Promise.all([read.deployments({}), read.statefulSets({})])
    return {
      deployments: deployments.objects,
      statefulSets: statefulSets.objects,
      unreadable: problemsOf([deployments, statefulSets]),
    }
  }
  const all: SchedulingReader['all'] = async (
    pods,
    { fresh, isHeld, ownerKinds = [], freshOwners, usesPlaceholders, onlyChecks },
  ) => {
    // Admission rules and pod owners are listed only for an operation or its preview. Otherwise, a role without
    // access to them would get Forbidden errors all day.
    const isNeeded = (): boolean => isHeld || fresh
    const changesNodes = (): boolean => isNeeded() && !onlyChecks
    const [volumes, apps, quotas, accounts, jobs, cronJobs, slices, ...hooks] = await Promise.all([
      read.volumes({ fresh }),
      workloads(),
      read.quotas({ isNeeded }),
      read.accounts({ isNeeded }),
      read.jobs({ isNeeded }),
      read.cronJobs({ isNeeded: changesNodes }),
      read.slices({ isNeeded: changesNodes }),
      ...readWebhooks.map((list) => list({ isNeeded })),
    ])
    const webhooks = hooks.flatMap(({ objects = [] }) => objects)
    const { objects: known = [] } = volumes
    const [claims, csiNodes, namespaces, services, replicaSets, events, limitRanges, sandboxes] = await Promise.all([
      read.claims({ fresh, isNeeded: () => known.length > 0 }),
      read.csiNodes({ isNeeded: () => known.some(({ spec }) => spec?.csi) }),
      read.namespaces({ isNeeded: () => isNeeded() || pods.some(selectsNamespaces) }),
      read.services({}),
      read.replicaSets({ isNeeded: () => pods.some(hasBareReplicaSet) }),
      read.events({ isNeeded: () => apps.statefulSets?.some(lacksPods) === true }),
      read.limitRanges({ isNeeded }),
      read.sandboxes({ isNeeded: () => isHeld && startingPods(pods).length > 0 }),
    ])
    const isUsed = (field: 'priorityClassName' | 'runtimeClassName') => (): boolean =>
      isNeeded() &&
      [apps.deployments, apps.statefulSets, replicaSets.objects].some((list) =>
        list?.some(({ spec }) => spec.template?.spec?.[field]),
      )
    const [priorityClasses, runtimeClasses] = await Promise.all([
      read.priorityClasses({ isNeeded: usesPlaceholders ? isNeeded : isUsed('priorityClassName') }),
      read.runtimeClasses({ isNeeded: isUsed('runtimeClassName') }),
    ])
    const owners = await readOwners(
      () => [...ownerKinds, ...(isNeeded() ? servingKinds(pods, services.objects) : [])],
      freshOwners ? MAX_FRESH_OWNERS_AGE_MS : MAX_OWNERS_AGE_MS,
    )
    return {
      ...apps,
      webhooks,
      quotas: quotas.objects,
      limitRanges: limitRanges.objects,
      serviceAccounts: accounts.objects,
      priorityClasses: priorityClasses.objects,
      runtimeClasses: runtimeClasses.objects,
      owners: owners.objects,
      replicaSets: replicaSets.objects,
      jobs: jobs.objects,
      cronJobs: cronJobs.objects,
      failedCreations: events.objects,
      failedSandboxes: sandboxes.objects,
      volumes: volumes.objects,
      claims: claims.objects,
      csiNodes: csiNodes.objects,
      namespaces: namespaces.objects,
      services: services.objects,
      unreadable: [
        ...problemsOf([volumes, claims, csiNodes, namespaces, services, replicaSets, events, ...hooks]),
        ...problemsOf([quotas, limitRanges, accounts, priorityClasses, runtimeClasses, jobs, cronJobs, slices]),
        ...apps.unreadable,
        ...owners.unreadable,
      ],
    }
  }
  return { all, workloads, slices: (isNeeded) => read.slices({ isNeeded: () => isNeeded }) }
}

/**
 * How long a list of pod owners is reused. Owners can be of any kind, so they are listed, not watched. The time is
 * short because an operation stops waiting for an owner's missing pods once that owner has a new generation.
 */
const MAX_OWNERS_AGE_MS = 5_000

/**
 * How long that list is reused before an eviction. An earlier generation that Kobe sees only afterwards would end its
 * wait for the evicted pod's successor.
 */
const MAX_FRESH_OWNERS_AGE_MS = 1_000

function createOwnersReader({ client, clock }: Sources) {
  const list = async (kinds: readonly OwnerKind[]) => {
    const objects = new Map<string, Map<string, KubeObject>>()
    const unreadable: Unreadable[] = []
    for (const [key, { apiVersion, kind }] of new Map(kinds.map((one) => [kindKey(one), one]))) {
      let resource = kind
      try {
        const type = await discoverKind(client, apiVersion, kind)
        if (type === undefined) continue
        resource = [type.plural, type.group].filter(Boolean).join('.')
        const owners = await listIfServed(client, type, trimOwner)
        objects.set(key, new Map(owners.map((owner) => [owner.metadata.uid, owner])))
      } catch (error) {
        unreadable.push(problemOf(resource, error))
      }
    }
    return { objects, unreadable }
  }
  let last: { readonly at: number; readonly reading: ReturnType<typeof list> } | undefined
  return (kindsOf: () => readonly OwnerKind[], maxAgeMs: number) => {
    const now = clock.monotonic()
    if (last !== undefined && now - last.at < maxAgeMs) return last.reading
    const kinds = kindsOf()
    const reading = list(kinds)
    last = kinds.length === 0 ? undefined : { at: now, reading }
    return reading
  }
}
