/** Asks the host whether the syncer may still run pods. The answer goes into the guest, because the host may take no write. */
import { NAMESPACES } from '../../api/builtin/core.ts'
import { HOST_PROBLEM } from '../../core/sync/names.ts'
import { ReconcileLoop } from '../../kube/controller/reconcile-loop.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Frame, Part } from './frame.ts'

const INTERVAL_MS = 15_000
const SYSTEM = { name: 'kube-system' }

export function createHostAccessPart(frame: Frame): Part {
  const { guest, clock, log } = frame
  const namespaces = guest.cache(NAMESPACES)
  let failures = 0

  async function reconcile() {
    const found = await whyRefused(frame)
    failures = found === undefined ? 0 : failures + 1
    const reported = namespaces.get(undefined, SYSTEM.name)?.metadata.annotations?.[HOST_PROBLEM]
    // One failure may be a restart of the host's API server.
    if (failures !== 1 && found !== reported) {
      const body = { metadata: { uid: frame.storeUid, annotations: { [HOST_PROBLEM]: found ?? null } } }
      namespaces.record(await guest.client.patch(NAMESPACES, SYSTEM, { type: 'merge', body }))
    }
    return { requeueAfterMs: INTERVAL_MS }
  }

  const loop = new ReconcileLoop({ name: 'host-access', clock, log, reconcile })
  loop.enqueue(SYSTEM.name)
  return { controllers: [loop] }
}

async function whyRefused({ host, place: { namespace } }: Frame): Promise<string | undefined> {
  const spec = { resourceAttributes: { namespace, verb: 'create', resource: 'pods' } }
  try {
    const review = await host.client.raw('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { spec })
    if ((review as { status: { allowed: boolean } }).status.allowed) return undefined
    return `its syncer may not create pods in the host's namespace ${namespace}. Restore the RoleBinding kobe-syncer there`
  } catch (error) {
    if (!isKubeError(error)) throw error
    return `its syncer cannot use the host's API server (${error.code}). Check the member's ServiceAccount and network policy`
  }
}
