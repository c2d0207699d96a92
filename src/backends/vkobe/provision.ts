/**
 * Creates the missing objects of a vkobe member. The StatefulSet is created last, so its existence shows that the guest
 * namespace is completely set up.
 */
import { isIPv6 } from 'node:net'
import { STATEFUL_SETS } from '../../api/builtin/apps.ts'
import type { Service } from '../../api/builtin/core.ts'
import { SERVICE_CIDRS } from '../../api/builtin/networking.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { hostHas } from '../../kube/host-traits.ts'
import { held } from '../parts/pods/causes.ts'
import { typeOf } from '../parts/pods/kinds.ts'
import { findOwn, type HostMember, MemberProblemError } from '../parts/pods/member.ts'
import {
  applyIfMissing,
  applyPolicies,
  ensureAnchor,
  ensureSecret,
  requireOwnClaims,
  updateBudget,
} from '../parts/pods/provision.ts'
import { claimNames } from '../parts/render/claim.ts'
import { newAuthorities } from './credentials.ts'
import { createGuestNamespace, sweepGuestNamespaces } from './guest-namespace.ts'
import type { ReadHostNetwork } from './host-network.ts'
import {
  guestNamespaceOf,
  isEmbedded,
  PLACEHOLDER_FACTS,
  settingsOf,
  usesStore,
  type VkobeInput,
} from './render/input.ts'
import { networkPolicies } from './render/isolation.ts'
import { memberWorkload, minAvailable, services } from './render/manifests.ts'
import { joinStore } from './store.ts'

/** The settings that are the same for all members of one operator. */
interface Installation extends Pick<VkobeInput, 'syncImage' | 'syncArch'> {
  readonly veleroNamespace: string | undefined
  readonly readNetwork: ReadHostNetwork
}

/** How long the addresses of the host's API server are cached when the network policies of an existing member are updated. */
const NETWORK_MAX_AGE_MS = 60_000

export async function provision(member: HostMember, installation: Installation): Promise<void> {
  const { syncImage, syncArch, veleroNamespace, readNetwork } = installation
  const { host, target } = member
  const anchored = {
    ...(await ensureAnchor(member)),
    helperNamespaces: [target.namespace, veleroNamespace ?? []].flat(),
  }
  const known: VkobeInput = {
    ...PLACEHOLDER_FACTS,
    ...anchored,
    syncImage,
    syncArch,
    guestNamespace: guestNamespaceOf(target),
  }
  const exists = (kind: string, name: string): boolean =>
    host.cached(typeOf({ kind }), target.uid).some(({ metadata }) => metadata.name === name)
  const isComplete = memberWorkload(known).every(({ kind, metadata }) => exists(kind, metadata.name))
  if (!isComplete) await create(member, { ...known, ...(await readNetwork(0)) })
  await updateBudget(member, minAvailable(known))
  if (!isComplete || !settingsOf(known).networkPolicy) return
  const store = usesStore(known) && (await joinStore(member, known))
  await confine(member, { ...known, ...store, ...(await readNetwork(NETWORK_MAX_AGE_MS)) })
}

async function confine(member: HostMember, input: VkobeInput): Promise<void> {
  const [own, ...others] = networkPolicies(input)
  if (own !== undefined) await applyPolicies(member, own, others)
}

async function create(member: HostMember, known: VkobeInput): Promise<void> {
  const { api, dns } = services(known)
  const addressOf = (service: KubeObject): string => (service as Service).spec?.clusterIP ?? ''
  const serviceCidrs = await serviceCidrsOf(member, known)
  const input: VkobeInput = {
    ...known,
    serviceCidrs,
    serviceCidr: serviceCidrs?.join(',') ?? '',
    hostsImage: known.syncImage,
    isOpenShift: await hostHas(member.host.client, 'openShift'),
    ...(usesStore(known) && (await joinStore(member, known))),
    apiIp: addressOf(await applyIfMissing(member, api)),
    dnsIp: addressOf(await applyIfMissing(member, dns)),
  }
  if (isEmbedded(input) && isIPv6(input.apiIp)) {
    const message = 'the Services of the host have IPv6 addresses. Set spec.backend.vkobe.controlPlane to upstream'
    throw new MemberProblemError(held(Reason.HostRefused, message))
  }
  await ensureSecret(member, input, 'authorities', () => newAuthorities(input))
  if ((await findOwn(member, STATEFUL_SETS, 'server')) === undefined) {
    await requireOwnClaims(member, claimNames(input))
    await sweepGuestNamespaces(member.host.client, member.host.name)
    await createGuestNamespace(member, input)
  }
  await confine(member, input)
  for (const manifest of memberWorkload(input)) await applyIfMissing(member, manifest)
}

/**
 * Returns the guest's Service ranges, from the pool's settings or else from the host. They must cover the host's range,
 * because each guest Service gets the address of its copy on the host. The embedded control plane also works without
 * them.
 */
async function serviceCidrsOf({ host }: HostMember, input: VkobeInput): Promise<readonly string[] | undefined> {
  const { serviceCidr } = settingsOf(input)
  if (serviceCidr !== undefined) return serviceCidr.split(',')
  const found = await getIfPresent(host.client, SERVICE_CIDRS, { name: 'kubernetes' })
  if (found?.spec?.cidrs !== undefined || isEmbedded(input)) return found?.spec?.cidrs
  const message =
    'the host does not publish its Service range, as Kubernetes does from 1.33 on. Set spec.backend.vkobe.serviceCidr'
  throw new MemberProblemError(held(Reason.HostRefused, message))
}
