/** Loads, reloads and publishes the certificates of `kobe operator --stateless`. */
import { SECRETS } from '../../../api/builtin/core.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { Log } from '../../../kube/log.ts'
import type { TlsSource } from '../tls-refresh.ts'
import { type Exposure, readExposure, type StatelessContext } from './exposure.ts'
import { publishAdmin, publishClientConfig, publishIngressCertificate } from './publish.ts'

const SECRET_POLL_MS = 2000
const ADDRESS_POLL_MS = 1000
/** The delay before a load balancer's new address is published. It gives the other replicas time to issue a certificate for the address. */
const ADDRESS_SETTLE_MS = 3000

/**
 * Loads the certificates and publishes the client settings before the replica is Ready, so that clients can connect as
 * soon as `helm install --wait` returns.
 */
export async function openStatelessTls(context: StatelessContext, log: Log, signal: AbortSignal): Promise<TlsSource> {
  await waitForCertificate(context, log, signal)
  let exposure = await readExposure(context)
  await publish(context, exposure, log)
  let wasPending = false
  return {
    initial: exposure.tls,
    async reload() {
      wasPending = exposure.addressPending
      exposure = await readExposure(context, exposure)
      return exposure.tls
    },
    nextReloadMs() {
      if (exposure.addressPending) return ADDRESS_POLL_MS
      return wasPending ? ADDRESS_SETTLE_MS : undefined
    },
    publish: () => publish(context, wasPending ? { ...exposure, addressPending: true } : exposure, log),
  }
}

/** Waits for the Secret of `--tls-secret`, which cert-manager may still be issuing. */
async function waitForCertificate(context: StatelessContext, log: Log, signal: AbortSignal): Promise<void> {
  const { client, namespace, tlsSecret: name, clock } = context
  while (name !== undefined && (await getIfPresent(client, SECRETS, { namespace, name })) === undefined) {
    log.warn({ secret: name }, 'waiting for the Secret of --tls-secret; create it, or check its Certificate')
    await clock.after(SECRET_POLL_MS, signal)
    signal.throwIfAborted()
  }
}

async function publish(context: StatelessContext, exposure: Exposure, log: Log): Promise<void> {
  await publishIngressCertificate(context, exposure)
  for (const namespace of new Set([context.namespace, ...context.clientNamespaces])) {
    // A failure is only logged, because a client's namespace may have been deleted, and that must not keep the operator from starting.
    await publishClientConfig(context.client, namespace, exposure).catch((error: unknown) =>
      log.warn({ namespace, err: error }, 'cannot publish the address and CA'),
    )
  }
  await publishAdmin(context, exposure)
}
