/**
 * Checks that the syncer can use the host's API and DNS. A problem is reported in an annotation in the guest, because
 * the host may be accepting no writes.
 */
import { NAMESPACES, type Namespace } from '../../../api/builtin/core.ts'
import { HOST_PROBLEM } from '../../../core/sync/names.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { ReconcileLoop } from '../../../kube/controller/reconcile-loop.ts'
import { isKubeError, type KubeError } from '../../../kube/errors.ts'
import { askUpstream, type HostDns, readHostDns } from '../../cluster-dns/upstream.ts'
import type { Frame, Part } from './frame.ts'

const INTERVAL_MS = 15_000
/** How often each resolver is tried. A network plugin may drop the first packets of a new pod. */
const DNS_TRIES = 3
const SYSTEM = { name: 'kube-system' }
const SETTING = 'spec.backend.vkobe.allowControlPlaneEgress'

/**
 * Creates the part that checks access to the host. The DNS check is skipped if the syncer has a kubeconfig for the
 * host, because it then runs outside the host's pods and has no host resolver to ask.
 */
export function createHostAccessPart(
  frame: Frame,
  dns: HostDns | undefined = frame.settings.hostKubeconfig === undefined ? readHostDns() : undefined,
): Part {
  const { guest, clock, log } = frame
  const namespaces = guest.cache(NAMESPACES)
  let failures = 0
  let dnsProblem: string | undefined

  async function report(problem: string | undefined): Promise<void> {
    if (problem === namespaces.get(undefined, SYSTEM.name)?.metadata.annotations?.[HOST_PROBLEM]) return
    namespaces.record(await reportHostProblem(guest.client, frame.storeUid, problem))
  }

  // DNS is checked only until it has answered once, so that a later DNS outage does not get every idle member recycled.
  async function askDns(): Promise<void> {
    dnsProblem = await whyNoDns(dns)
    if (dnsProblem === undefined) return
    await report(dnsProblem).catch((err: unknown) => log.warn({ err }, 'cannot report that DNS does not answer yet'))
  }
  // The syncer becomes Ready only after it has checked DNS and tried to report a problem. That keeps a member without
  // DNS from being leased.
  let firstAnswer: Promise<void> | undefined
  const start = (): Promise<void> => (firstAnswer ??= askDns())

  async function reconcile() {
    await start()
    const refusal = await whyRefused(frame)
    failures = refusal === undefined ? 0 : failures + 1
    dnsProblem &&= await whyNoDns(dns)
    // The first failure in a row is not reported, because the host's API server may only be restarting.
    if (failures !== 1) await report(refusal ?? dnsProblem)
    return { requeueAfterMs: INTERVAL_MS }
  }

  const loop = new ReconcileLoop({ name: 'host-access', clock, log, reconcile })
  loop.enqueue(SYSTEM.name)
  return { controllers: [loop], start }
}

export function reportHostProblem(guest: KubeClient, uid: string, problem: string | undefined): Promise<Namespace> {
  const body = { metadata: { uid, annotations: { [HOST_PROBLEM]: problem ?? null } } }
  return guest.patch(NAMESPACES, SYSTEM, { type: 'merge', body })
}

export const whyUnusable = (
  { server }: Pick<Frame['hostConnection'], 'server'>,
  { code, details }: KubeError,
): string =>
  details.status === undefined
    ? `its syncer gets no answer from the host's API server at ${server}. Allow the addresses of that server in ${SETTING}, and in the host's own network policies`
    : `its syncer cannot use the host's API server (${code}). Check the member's ServiceAccount and RoleBinding`

async function whyRefused({ host, hostConnection, place: { namespace } }: Frame): Promise<string | undefined> {
  const spec = { resourceAttributes: { namespace, verb: 'create', resource: 'pods' } }
  try {
    const review = await host.client.raw('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { spec })
    if ((review as { status: { allowed: boolean } }).status.allowed) return undefined
    return `its syncer may not create pods in the host's namespace ${namespace}. Restore the RoleBinding kobe-syncer there`
  } catch (error) {
    if (!isKubeError(error)) throw error
    return whyUnusable(hostConnection, error)
  }
}

/** Returns a message if the host's DNS does not respond. Any response counts as success, even NXDOMAIN. */
async function whyNoDns(dns: HostDns | undefined): Promise<string | undefined> {
  if (dns === undefined || dns.resolvers.length === 0) return undefined
  const tries = Array.from({ length: DNS_TRIES }, () => dns.resolvers).flat()
  const addresses = dns.resolvers.map(({ address }) => address).join(', ')
  return await askUpstream(tries, { type: 'A', name: `kubernetes.default.svc.${dns.domain}` }).then(
    () => undefined,
    () =>
      `its syncer gets no answer from the host's DNS at ${addresses}. Allow port 53 of that address in ${SETTING}, and in the host's own network policies`,
  )
}
