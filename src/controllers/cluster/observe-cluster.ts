/**
 * Observes the machines, nodes, etcd and API servers of a managed cluster. A source that does not answer is reported as
 * unknown, with the cause.
 */

import { NODES, type Node } from '../../api/builtin/node.ts'
import { unavailableMessage } from '../../api/v1alpha1/availability.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ClusterFacts, EtcdFacts } from '../../core/nodes/model.ts'
import type { Capabilities, MachineFacts, ObstacleFacts } from '../../core/nodes/provider-facts.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { withDevices } from '../../core/nodes/state/offer.ts'
import { isThroughCloudStack } from '../../core/nodes/state/operation.ts'
import { profileOf } from '../../core/nodes/state/profile.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { SchedulingFacts } from '../../core/placement/model.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { listInPages } from '../../kube/list-in-pages.ts'
import { objectKey, splitKey } from '../../kube/object-key.ts'
import type { ClusterTarget, WantedGroup } from '../../providers/provider.ts'
import type { ControllerDeps } from '../deps.ts'
import { groupMembers } from './members.ts'
import { withWorkloads } from './node-workloads.ts'
import { requestScope } from './provider/machine-requests.ts'
import type { CallResult } from './provider/provider-calls.ts'
import { CALL_TIMEOUT_MS } from './provider/provider-calls.ts'
import type { ProviderLink } from './provider/provider-link.ts'
import type { ClusterSession } from './sessions.ts'
import { ifComplete } from './sessions.ts'
import { trimNode } from './trim.ts'

export interface ObservedCluster {
  readonly facts: ClusterFacts
  /** The client and caches of the cluster. Undefined while its API server is unreachable or the caches are not in sync. */
  readonly session: ClusterSession | undefined
  readonly link: ProviderLink | undefined
  readonly target: ClusterTarget
}

const NO_CAPABILITIES: Capabilities = { restart: false, replace: false, changes: new Set<never>() }

export const capabilitiesOf = ({ link, target }: Pick<ObservedCluster, 'link' | 'target'>): Capabilities =>
  link?.provider.capabilities(target.config) ?? NO_CAPABILITIES

/** The options of an observation. Each `fresh` option reads from the source instead of a cache. */
export interface ObserveOptions {
  /** Whether to take the provider's last answer if it gives none now. That is only for display, never for a decision. */
  readonly orLastMachines?: boolean
  readonly freshNodes?: boolean
  readonly freshMachines?: boolean
  /** Bypasses the cache for the health of etcd and the API servers. While an operation terminates machines, it also does so for volumes. */
  readonly freshControlPlane?: boolean
  readonly freshVolumes?: boolean
  readonly freshOwners?: boolean
  /** How long to wait for each fresh read from the provider. */
  readonly timeoutMs?: number
  /** Skips the data that predicts where evicted pods can be scheduled. Callers that move no pods do not need it. */
  readonly withoutScheduling?: boolean
}

export async function observeCluster(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  options: ObserveOptions = {},
): Promise<ObservedCluster> {
  const seen = await observeMembers(deps, cluster, options)
  const freshWithinMs = options.freshControlPlane ? (options.timeoutMs ?? CALL_TIMEOUT_MS) : undefined
  const [etcd, serving, scheduling] = await Promise.all([
    readEtcd(seen, freshWithinMs),
    readServing(seen, freshWithinMs),
    readScheduling(deps, cluster, seen, options),
  ])
  const facts = {
    ...seen.facts,
    members: withWorkloads(cluster, seen.session, { members: seen.facts.members, scheduling }, deps.clock.now()),
    etcd: etcd?.value,
    etcdError: etcd?.error?.message,
    serving,
    scheduling,
    duplicates: duplicatesOf(deps, cluster),
  }
  const health = deps.health.results({ cluster, facts, session: ifComplete(seen.session) })
  return { ...seen, facts: { ...facts, health } }
}

interface ObservedNodes extends Omit<ObservedCluster, 'facts'> {
  readonly facts: Omit<ClusterFacts, 'etcd' | 'serving' | 'health'>
  readonly machines: readonly MachineFacts[]
  readonly nodes: readonly Node[] | undefined
}

/** Observes only the nodes and machines. */
export async function observeMembers(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  options: ObserveOptions = {},
): Promise<ObservedNodes> {
  const link = deps.providerLinks.of(cluster)
  const { session, error } = await sessionOf(deps, cluster)
  const target = omitUndefined<ClusterTarget>({ ...targetOf(cluster), api: session })
  const freshWithinMs = options.freshMachines ? (options.timeoutMs ?? CALL_TIMEOUT_MS) : undefined
  // The provider may be slow, so the Nodes are read after its answer. Otherwise they could be stale by then.
  const listed = await link?.machines(target, requestScope(cluster), freshWithinMs)
  const scalingGroups = link?.scalingGroups
  const slices = await readSlices(deps, cluster, session)
  const { nodes, error: nodesError = error } = await readNodes(session, options)
  const machines = listed?.value ?? lastMachines(link, options)
  const runsEtcd = (node: string): boolean =>
    session?.pods.get('kube-system', `etcd-${node}`)?.metadata.labels?.['component'] === 'etcd'
  const facts = omitUndefined<ObservedNodes['facts']>({
    ...groupMembers(
      cluster,
      omitUndefined({
        machines,
        scalingGroups,
        nodes: withDevices(nodes ?? [], slices),
        ownNode: deps.ownNode,
        runsEtcd,
        sharesCluster: listed?.value !== undefined && capabilitiesOf({ link, target }).sharesCluster,
        now: deps.clock.now(),
      }),
    ),
    scalingGroups,
    requestFailures: link?.requests.failures(requestScope(cluster)),
    acceptedTerminations: link?.requests.acceptedTerminations(),
    nodesKnown: nodes !== undefined,
    nodesError,
    tooLarge: session?.tooLarge?.(),
    machinesKnown: listed?.value !== undefined,
    machinesError: listed?.error && truncate(listed.error.message),
    providerDownMs: link === undefined ? Number.POSITIVE_INFINITY : link.downMs,
    providerMissing:
      link === undefined ? unavailableMessage('provider', target.config.type, [...deps.providers.keys()]) : undefined,
  })
  return { facts, machines, nodes, link, target, session }
}

const lastMachines = (link: ObservedNodes['link'], { orLastMachines }: ObserveOptions) =>
  (orLastMachines && link?.lastListed?.machines) || []

function targetOf({ metadata, spec, status }: ManagedCluster): ClusterTarget {
  const { namespace = '', name, uid } = metadata
  const groupTypes = Object.fromEntries(spec.nodeGroups.map((group) => [group.name, group.type]))
  return {
    namespace,
    name,
    uid,
    config: spec.provider,
    groupTypes,
    operationUid: status?.operation?.uid,
    isDeleted: metadata.deletionTimestamp !== undefined,
  }
}

/** Asks the provider what would prevent it from replacing the machines of these groups. */
export async function observeObstacles(
  { link, target, facts }: ObservedCluster,
  groups: readonly WantedGroup[],
  freshWithinMs?: number,
): Promise<ObstacleFacts> {
  if (link?.provider.obstacles === undefined || !facts.machinesKnown) return {}
  const { value, error } = await link.obstacles(target, groups, freshWithinMs)
  return error === undefined ? { obstacles: value } : { obstaclesError: truncate(error.message) }
}

function duplicatesOf({ sessions, caches }: ControllerDeps, cluster: ManagedCluster): ManagedCluster[] {
  return sessions.sameClusterAs(objectKey(cluster)).flatMap((key) => {
    const { namespace, name } = splitKey(key)
    return caches.clusters.get(namespace, name) ?? []
  })
}

async function sessionOf(
  deps: ControllerDeps,
  cluster: ManagedCluster,
): Promise<{ session?: ClusterSession; error?: string | undefined }> {
  try {
    const session = await deps.sessions.of(cluster)
    if (session.isCurrent()) return { session }
    const listing = session.listedSoFar() > 0 ? 'the objects of the cluster are still being listed' : undefined
    return { error: session.lastError() ?? listing }
  } catch (error) {
    deps.log.warn({ ManagedCluster: cluster.metadata.name, err: error }, 'the API of the cluster cannot be reached')
    // Only a KubeError's message is passed on. A parser's message may quote the kubeconfig, which must not appear in a status.
    return { error: isKubeError(error) ? error.message : "its kubeconfig is unusable; the operator's log says why" }
  }
}

async function readNodes(
  session: ClusterSession | undefined,
  { freshNodes }: ObserveOptions,
): Promise<{ nodes?: readonly Node[]; error?: string }> {
  if (session === undefined) return {}
  if (!freshNodes) return { nodes: session.nodes.list() }
  try {
    return { nodes: await listInPages(session.client, NODES, trimNode) }
  } catch (error) {
    if (isKubeError(error)) return { error: error.message }
    throw error
  }
}

function runningOperation({ caches }: ControllerDeps, cluster: ManagedCluster): NodeOperation | undefined {
  const lock = lockOf(cluster)
  return lock && caches.operations.get(cluster.metadata.namespace, lock.name)
}

/** CloudStack's callers expect its own rules, which compare no devices. */
async function readSlices(deps: ControllerDeps, cluster: ManagedCluster, session: ClusterSession | undefined) {
  const operation = runningOperation(deps, cluster)
  if (session === undefined || session.tooLarge || (operation && isThroughCloudStack(operation))) return undefined
  return (await session.slices(lockOf(cluster) !== undefined)).objects
}

async function readScheduling(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  seen: ObservedNodes,
  { freshControlPlane, freshVolumes, freshOwners = false, withoutScheduling }: ObserveOptions,
): Promise<SchedulingFacts | undefined> {
  const { session, nodes } = seen
  if (session === undefined || session.tooLarge || nodes === undefined || withoutScheduling) return undefined
  const lock = lockOf(cluster)
  const operation = runningOperation(deps, cluster)
  const profile = operation && profileOf({ operation, capabilities: capabilitiesOf(seen) })
  const keepsMachines = profile?.fate === 'Returns'
  // Before machines are terminated, volumes are listed afresh, because a lagging watch could hide a volume whose data
  // would be lost. A restart loses no data, so it uses the cache.
  const fresh = freshVolumes ?? (freshControlPlane === true && lock !== undefined && !keepsMachines)
  const ownerKinds = [...(lock?.workloads ?? []), ...(cluster.status?.damage ?? [])].flatMap(({ owner }) => owner ?? [])
  const usesPlaceholders = cluster.spec.drain.makeRoom !== undefined
  const listed = await session.scheduling({
    fresh,
    isHeld: lock !== undefined,
    ownerKinds,
    freshOwners,
    usesPlaceholders,
  })
  // CloudStack and `kubectl drain` evict the pod of a Job without asking whether the Job has a retry left.
  const endsJobs = profile?.drainsPlainly || (operation && isThroughCloudStack(operation))
  return { ...listed, nodes, usesPlaceholders, ...(endsJobs && { jobs: undefined }) }
}

async function readEtcd(
  { link, target, session, facts }: ObservedNodes,
  freshWithinMs?: number,
): Promise<CallResult<EtcdFacts> | undefined> {
  if (link === undefined || session === undefined || !facts.machinesKnown) return undefined
  return await link.etcd(target, () => isEtcdReady(session.client), freshWithinMs)
}

/**
 * Reports whether the API server considers its etcd ready. An API server without `/readyz/etcd` has no etcd, so its
 * `/readyz` is used instead.
 */
async function isEtcdReady(client: KubeClient, path = '/readyz/etcd'): Promise<boolean> {
  try {
    await client.raw('GET', path)
    return true
  } catch (error) {
    if (!isKubeError(error)) throw error
    return error.code === 'NotFound' && path !== '/readyz' && (await isEtcdReady(client, '/readyz'))
  }
}

async function readServing(
  { link, target, machines, facts }: ObservedNodes,
  freshWithinMs?: number,
): Promise<ReadonlySet<string>> {
  const controls = machines.filter(({ type, state }) => type === 'control' && state === 'Running')
  if (link === undefined || controls.length === 0) return new Set()
  const ids = await link.serving(
    target,
    controls.map(({ id }) => id),
    freshWithinMs,
  )
  const memberName = ({ id, name }: MachineFacts): string =>
    facts.members.find(({ machine }) => machine?.id === id)?.name ?? name
  return new Set(controls.filter(({ id }) => ids.has(id)).map(memberName))
}
