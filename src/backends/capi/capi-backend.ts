/** Implements the backend `capi`. Each member is a Cluster API Cluster, either in its pool's namespace or in a namespace of its own. */

import { SECRETS } from '../../api/builtin/core.ts'
import { type CapiCluster, CLUSTER_NAME_LABEL, type ClusterApiKinds } from '../../api/cluster-api.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { createInformer } from '../../kube/cache/informer.ts'
import { discoverClusterApi, UnknownClusterApiError } from '../../kube/discovery.ts'
import { isKubeError } from '../../kube/errors.ts'
import { type Backend, BackendError, type DestroyState, type MemberState, type MemberTarget } from '../backend.ts'
import { failed, held } from '../parts/pods/causes.ts'
import type { HostDeps } from '../parts/pods/host-namespace.ts'
import { FINGERPRINT_TARGET } from '../parts/render/manifest.ts'
import { refusalCause } from './causes.ts'
import { type CapiMember, findCluster, isOwn, type OnHost } from './member.ts'
import { prepareNamespace, removeNamespace } from './namespace.ts'
import { findLoss, observe, readKubeconfig } from './observe.ts'
import { nameTaken, provision } from './provision.ts'
import { hasOwnNamespace, instanceOfKubeconfig, renderCluster, renderProviderObjects } from './render.ts'
import { teardown } from './teardown.ts'
import { ignoredSettings, unsupportedInPool, unsupportedSettings } from './unsupported.ts'

interface MemberWatch {
  readonly kinds: ClusterApiKinds
  stop(): Promise<void>
}

const CAPABILITIES = {
  supportsVerifiedDestroy: false,
  gates: gatesFor('containers'),
  runsBootstrapJobs: true,
  // The limit is low because a cloud creates the members, and clouds limit the rate of API requests.
  maxConcurrentCreates: 8,
}

const NOT_INSTALLED = held(
  Reason.ClusterApiUnavailable,
  'the host does not serve cluster.x-k8s.io/v1beta2 or v1beta1. Install Cluster API and a provider with `clusterctl init`',
)

/**
 * Creates the `capi` backend. It sends no request until it is asked about a member, so an operator without `capi` pools
 * needs no RBAC rights for Cluster API.
 */
export function createCapiBackend(deps: HostDeps): Backend {
  const { client, clock } = deps
  const listeners = new Set<(instance: string) => void>()
  const watches = new Map<string, MemberWatch>()
  /**
   * Returns the context for working on a member, or undefined if Cluster API is not installed. API discovery is
   * repeated on each call, because Cluster API may be installed or upgraded while the operator runs.
   */
  const memberOf = async (target: MemberTarget): Promise<CapiMember | undefined> => {
    const kinds = await discoverClusterApi(client)
    return kinds && { target, client, kinds, now: clock.now() }
  }
  const watch = async ({ target: { namespace }, kinds }: CapiMember): Promise<void> => {
    const before = watches.get(namespace)
    if (before?.kinds.version === kinds.version) return
    watches.set(namespace, watchMembers(deps, { namespace, kinds }, listeners))
    await before?.stop()
  }
  return {
    type: 'capi',
    fingerprint,
    defaultGates,
    capabilities: () => CAPABILITIES,
    unsupported: unsupportedInPool,
    ignoredSettings,
    async ensure(target) {
      try {
        return await ensure(await memberOf(target), watch)
      } catch (error) {
        if (error instanceof UnknownClusterApiError) return held(Reason.ClusterApiUnavailable, error.message)
        throw error
      }
    },
    async probe(target) {
      const { state, message } = await inspectHealth(await memberOf(target))
      return state === 'Running' ? { healthy: true } : { healthy: false, message }
    },
    kubeconfig: async (target) => kubeconfig(target, await memberOf(target)),
    destroy: async (target) => destroy({ client, target }, await memberOf(target)),
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async close() {
      await Promise.all([...watches.values()].map(({ stop }) => stop()))
    },
  }
}

/**
 * Returns the objects that enter the spec hash. The Cluster is always rendered as v1beta2, so that an upgrade of
 * Cluster API does not replace any pool's members.
 */
const fingerprint: Backend['fingerprint'] = (backend, cluster) => {
  const input = { ...FINGERPRINT_TARGET, backend, cluster }
  return [...renderProviderObjects(input), renderCluster(input, 'v1beta2')]
}

/** Returns a gate that waits for the topology's workers. Only workers are counted, because a control plane may have no nodes. */
const defaultGates: Backend['defaultGates'] = (_cluster, backend) => {
  const count = (backend?.capi?.topology?.workers ?? []).reduce((sum, { replicas }) => sum + replicas, 0)
  return count === 0 ? [] : [{ type: 'WorkersReady', count }]
}

async function ensure(
  member: CapiMember | undefined,
  watch: (member: CapiMember) => Promise<void>,
): Promise<MemberState> {
  if (member === undefined) return NOT_INSTALLED
  // A pool with unsupported settings creates no members, but a ClusterInstance without a pool still has to be checked here.
  const [setting] = unsupportedSettings(member.target)
  if (setting !== undefined) return failed(Reason.Unsupported, `capi cannot provide ${setting.what} (${setting.path})`)
  try {
    if (hasOwnNamespace(member.target))
      return (await prepareNamespace(member)) ?? (await advance(member, await findCluster(member)))
    const cluster = await findCluster(member)
    // Informers retry forever, so they start only after `findCluster` has shown that the operator may read Clusters.
    await watch(member)
    return await advance(member, cluster)
  } catch (error) {
    const cause = isKubeError(error) ? refusalCause(error) : undefined
    if (cause === undefined) throw error
    return cause
  }
}

async function advance(member: CapiMember, cluster: CapiCluster | undefined): Promise<MemberState> {
  const loss = findLoss(member, cluster)
  if (loss !== undefined) return loss
  if (cluster === undefined) return await provision(member)
  return isOwn(member, cluster) ? await observe(member, cluster) : nameTaken(cluster)
}

/**
 * Returns the member's state for a health probe. It throws if the host cannot be read, so that an outage of the host
 * does not count against a healthy member.
 */
async function inspectHealth(member: CapiMember | undefined): Promise<MemberState> {
  if (member === undefined) return NOT_INSTALLED
  const cluster = await findCluster(member)
  if (cluster === undefined || !isOwn(member, cluster)) return failed(Reason.DataLost, 'its Cluster does not exist')
  return findLoss(member, cluster) ?? (await observe(member, cluster))
}

async function kubeconfig({ name }: MemberTarget, member: CapiMember | undefined): Promise<string> {
  const cluster = member && (await findCluster(member))
  if (!member || !cluster || !isOwn(member, cluster)) throw new BackendError('NotFound', `${name} does not exist`)
  const found = await readKubeconfig(member)
  if (typeof found === 'string') return found
  throw new BackendError('NotReady', found?.message ?? `${name} has no kubeconfig yet`)
}

/**
 * Deletes the member and reports what remains. If the operator lacks RBAC rights, this throws rather than assuming that
 * nothing was created, because a forgotten cluster keeps costing money.
 */
async function destroy(onHost: OnHost, member: CapiMember | undefined): Promise<DestroyState> {
  if (unsupportedSettings(onHost.target).length > 0) return { gone: true, remaining: [] }
  const empty = async () => (member === undefined ? [] : await teardown(member))
  try {
    const remaining = await (hasOwnNamespace(onHost.target) ? removeNamespace(onHost, empty) : empty())
    return { gone: remaining.length === 0, remaining }
  } catch (error) {
    const cause = isKubeError(error) ? refusalCause(error) : undefined
    throw cause === undefined ? error : new BackendError('NotReady', cause.message, error)
  }
}

/**
 * Watches the members' Clusters and kubeconfig Secrets, and notifies the backend's listeners of changes. No state is
 * read from the informers' caches.
 */
function watchMembers(
  { client, clock, log }: HostDeps,
  { namespace, kinds }: { readonly namespace: string; readonly kinds: ClusterApiKinds },
  listeners: ReadonlySet<(instance: string) => void>,
): MemberWatch {
  const notify = (instance: string | undefined): void => {
    if (instance !== undefined) for (const listener of listeners) listener(instance)
  }
  const clusters = createInformer(client, kinds.clusters, { namespace, labelSelector: Label.instanceUid, clock, log })
  const secrets = createInformer(client, SECRETS, { namespace, labelSelector: CLUSTER_NAME_LABEL, clock, log })
  clusters.on(({ object }) => notify(object.metadata.labels?.[Label.cluster]))
  secrets.on(({ object }) => notify(instanceOfKubeconfig(object.metadata.name)))
  const stopping = new AbortController()
  const started = Promise.all([clusters.start(stopping.signal), secrets.start(stopping.signal)])
  return {
    kinds,
    async stop() {
      stopping.abort()
      await Promise.all([started, clusters.stopped(), secrets.stopped()])
    },
  }
}
