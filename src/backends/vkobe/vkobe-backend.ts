/**
 * Implements the backend `vkobe`. Each member is one unprivileged pod with a control plane (upstream or embedded) and
 * the syncer, which runs the guest cluster's pods on the host.
 */

import { SERVICE_ACCOUNTS } from '../../api/builtin/core.ts'
import { NODES } from '../../api/builtin/node.ts'
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { entryOf } from '../../core/cleanup/object-state.ts'
import { HOST_PROBLEM } from '../../core/sync/names.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { Backend, MemberProblem, UnsupportedSetting } from '../backend.ts'
import { failed, retrying } from '../parts/pods/causes.ts'
import { createHostBackend, type HostBackendOptions } from '../parts/pods/host-backend.ts'
import { MEMBER_KINDS } from '../parts/pods/kinds.ts'
import type { HostDriver, HostMember } from '../parts/pods/member.ts'
import { FINGERPRINT_TARGET } from '../parts/render/manifest.ts'
import { checkIsolation } from './check-isolation.ts'
import { findGuestObjects, guestNamespaceLoss, removeGuestNamespace, removeIngresses } from './guest-namespace.ts'
import { hostNetworkReader, removeCiliumPolicy } from './host-network.ts'
import { provision } from './provision.ts'
import { isEphemeral, PLACEHOLDER_FACTS, usesStore } from './render/input.ts'
import { allManifests } from './render/manifests.ts'
import { leaveStore, reportStoreHealth } from './store.ts'
import { ignoredSettings, unsupportedSettings } from './unsupported.ts'

/**
 * The maximum length of a problem that a member reports in an annotation. It is limited because the guest's
 * administrator can write that annotation too.
 */
const MAX_REPORT_LENGTH = 300

interface VkobeBackendOptions extends HostBackendOptions {
  /** The syncer's image, from `KOBE_SYNC_IMAGE`. Without it, existing members are still checked and deleted, but none is created. */
  readonly syncImage?: string | undefined
  /** The CPU architecture of the syncer's image, from `KOBE_SYNC_ARCH`. */
  readonly syncArch?: string | undefined
  /** Whether all pools lease on a host that does not enforce NetworkPolicies, from `KOBE_ALLOW_UNISOLATED`. */
  readonly allowsUnisolated?: boolean | undefined
  readonly velero?: { readonly namespace: string } | undefined
}

const NOT_ENABLED: UnsupportedSetting = {
  path: 'spec.backend.type',
  what: "members until the chart's value vkobe.enabled is true, or the operator has KOBE_SYNC_IMAGE",
}

const DRIVER: Omit<HostDriver, 'provision' | 'unsupported'> = {
  type: 'vkobe',
  fingerprint: (backend, cluster) => allManifests({ ...FINGERPRINT_TARGET, ...PLACEHOLDER_FACTS, backend, cluster }),
  defaultGates: () => [{ type: 'DNSHealthy' }, { type: 'InClusterToken' }, { type: 'SchedulingProbe' }],
  capabilities: () => ({
    supportsVerifiedDestroy: true,
    gates: gatesFor('containers'),
    runsBootstrapJobs: true,
    // The limit is low because each starting control plane keeps a CPU core busy.
    maxConcurrentCreates: 4,
  }),
  ignoredSettings,
  kinds: [...MEMBER_KINDS, SERVICE_ACCOUNTS],
  apiService: 'api',
  rightsHint: "that the chart's value vkobe.enabled is true or deploy/rbac/vkobe.yaml is applied",
  namespaceOf: ({ namespace }) => namespace,
  isEphemeral,
  async checkOutside(member) {
    if (usesStore(member.target) && member.target.creationManifest !== undefined) await reportStoreHealth(member)
    return (await lostWhileStarting(member)) ?? (await guestNamespaceLoss(member))
  },
  reportedProblem,
  checkIsolation,
  findOutside: async (member) => (await findGuestObjects(member)).map(entryOf),
  removeOutside: async (member) => [
    ...(await removeCiliumPolicy(member)),
    ...(await removeGuestNamespace(member)),
    ...(usesStore(member.target) ? await leaveStore(member) : []),
  ],
}

export function createVkobeBackend(options: VkobeBackendOptions): Backend {
  const { syncImage = '', syncArch, velero, allowsUnisolated = false } = options
  const installation = {
    syncImage,
    syncArch,
    veleroNamespace: velero?.namespace,
    readNetwork: hostNetworkReader(options),
  }
  const driver: HostDriver = {
    ...DRIVER,
    capabilities: (spec) => ({ ...DRIVER.capabilities(spec), allowsUnisolated }),
    unsupported: (template) => [...(syncImage === '' ? [NOT_ENABLED] : []), ...unsupportedSettings(template)],
    provision: (member) => provision(member, installation),
  }
  const backend = createHostBackend(driver, options)
  return {
    ...backend,
    async destroy(target) {
      const state = await backend.destroy(target)
      if (!state.gone) await removeIngresses(options.client, target)
      return state
    },
  }
}

/** @internal Returns the problem that a member reports about itself, which the status of its pod does not show. */
export function reportedProblem({ metadata }: KubeObject): MemberProblem | undefined {
  const why = metadata.annotations?.[HOST_PROBLEM]?.slice(0, MAX_REPORT_LENGTH)
  return why === undefined ? undefined : retrying(Reason.HostRefused, `the member reports that ${why}`)
}

/**
 * Returns a failure if the host node of a starting member has stopped answering. The Node is checked because a pod that
 * was never Ready keeps its status when its node fails. Such a member has no data yet, so it is safe to replace.
 * @internal
 */
export async function lostWhileStarting({ host, target }: HostMember): Promise<MemberProblem | undefined> {
  const name = host.cached(PODS, target.uid)[0]?.spec.nodeName
  if (name === undefined || target.creationManifest !== undefined) return undefined
  const node = await getIfPresent(host.client, NODES, { name })
  if (findCondition(node?.status?.conditions, 'Ready')?.status !== 'Unknown') return undefined
  return failed(Reason.MemberUnreachable, `host node ${name} stopped answering while the member was starting`)
}
