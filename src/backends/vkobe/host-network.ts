/** Reads what the network policies of vkobe members need to know about the host, and removes the extra policy that only Cilium needs. */
import { SERVICES } from '../../api/builtin/core.ts'
import { CILIUM_POLICIES, ENDPOINT_SLICES } from '../../api/builtin/networking.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { isKubeError } from '../../kube/errors.ts'
import { hostHas } from '../../kube/host-traits.ts'
import { type HostDeps, instanceUidOf } from '../parts/pods/host-namespace.ts'
import type { HostMember } from '../parts/pods/member.ts'
import type { HostFacts } from './render/input.ts'

type HostNetwork = Pick<HostFacts, 'hostApi' | 'hostApiService' | 'hasCilium'>

/** Returns the host's network facts. One cached result serves all members, and is read again once it is `maxAgeMs` old. */
export type ReadHostNetwork = (maxAgeMs: number) => Promise<HostNetwork>

const API = { namespace: 'default', name: 'kubernetes' }
/**
 * How long an address of the host's API server stays allowed after it has left the endpoints. An API server leaves them
 * while it restarts, and must be reachable as soon as it is back.
 */
const RESTART_MS = 600_000

export function hostNetworkReader({ client, clock }: HostDeps): ReadHostNetwork {
  let last: { readonly at: number; readonly network: Promise<HostNetwork> } | undefined
  const seenAt = new Map<string, number>()
  async function withRecent(at: number): Promise<HostNetwork> {
    const network = await read(client)
    for (const address of network.hostApi.addresses) seenAt.set(address, at)
    for (const [address, seen] of seenAt) if (at - seen > RESTART_MS) seenAt.delete(address)
    return { ...network, hostApi: { ...network.hostApi, addresses: [...seenAt.keys()].sort() } }
  }
  return async (maxAgeMs) => {
    const at = clock.monotonic()
    if (last === undefined || at - last.at >= maxAgeMs) last = { at, network: withRecent(at) }
    return await last.network.catch((error: unknown) => {
      last = undefined
      throw error
    })
  }
}

async function read(client: KubeClient): Promise<HostNetwork> {
  const [{ endpoints, ports }, service, hasCilium] = await Promise.all([
    client.get(ENDPOINT_SLICES, API),
    client.get(SERVICES, API),
    hostHas(client, 'cilium'),
  ])
  const addresses = (endpoints ?? []).flatMap((endpoint) => endpoint.addresses)
  return {
    hostApi: { addresses, port: ports?.[0]?.port ?? 443 },
    hostApiService: {
      addresses: [service.spec?.clusterIP ?? []].flat(),
      port: service.spec?.ports?.[0]?.port ?? 443,
    },
    hasCilium,
  }
}

/** Deletes the member's CiliumNetworkPolicy if it has one, and describes what remains. */
export async function removeCiliumPolicy({ host, target }: HostMember): Promise<string[]> {
  const ref = { namespace: host.name, name: `${target.name}-isolation` }
  const policy = await host.client.get(CILIUM_POLICIES, ref).catch((error: unknown) => {
    // Forbidden is ignored, because an operator without rights for Cilium's policies has not created one.
    if (!isKubeError(error, 'NotFound', 'Forbidden')) throw error
  })
  if (policy === undefined || instanceUidOf(policy) !== target.uid) return []
  await deleteExact(host.client, CILIUM_POLICIES, ref, policy.metadata.uid)
  return [`${CILIUM_POLICIES.kind} ${ref.name}`]
}
