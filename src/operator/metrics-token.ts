/** Decides which scrapes of `/metrics` need a token, and creates the Secret that holds it. */
import { randomBytes } from 'node:crypto'
import { isIPv6 } from 'node:net'
import { SECRETS } from '../api/builtin/core.ts'
import { POLICY_TOKEN_KEY } from '../api/v1alpha1/labels.ts'
import { METRICS_SECRET } from '../api/v1alpha1/reserved-secrets.ts'
import type { ControllerDeps } from '../controllers/deps.ts'
import { createIfMissing } from '../kube/get-if-present.ts'
import { encodeSecretData } from '../kube/secret-data.ts'
import { isLoopback } from '../net/proxy.ts'

const RETRY_MS = 30_000

interface Exposure {
  readonly listen: { readonly host: string }
  readonly publicUrl?: string
  readonly metricsAuth?: boolean
}

/**
 * Reports whether a scrape of the HTTPS listener needs the token. The peer's address cannot decide that, because a
 * proxy on the same machine, or a sidecar, brings everybody's requests over loopback.
 */
export function closesMetrics({ listen: { host }, publicUrl, metricsAuth }: Exposure): boolean {
  const urls = [`https://${isIPv6(host) ? `[${host}]` : host}`, publicUrl ?? []].flat().map((text) => URL.parse(text))
  return metricsAuth ?? urls.some((url) => url === null || !isLoopback(url))
}

/** Creates the Secret whenever it is missing, until the signal aborts. A Secret that exists is never changed. */
export async function keepMetricsToken(
  { caches, client, clock, log }: Pick<ControllerDeps, 'caches' | 'client' | 'clock' | 'log'>,
  namespace: string,
  signal: AbortSignal,
): Promise<void> {
  let deleted = new AbortController()
  const unsubscribe = caches.secrets.on(({ type, object }) => {
    if (type === 'DELETED' && object.metadata.name === METRICS_SECRET) deleted.abort()
  })
  while (!signal.aborted) {
    deleted = new AbortController()
    if (caches.secrets.get(namespace, METRICS_SECRET) === undefined) {
      const data = encodeSecretData({ [POLICY_TOKEN_KEY]: randomBytes(32).toString('hex') })
      await createIfMissing(client, SECRETS, {
        metadata: { name: METRICS_SECRET, namespace },
        type: 'Opaque',
        data,
      }).catch((err: unknown) =>
        log.warn({ err }, `cannot create the Secret ${METRICS_SECRET}, so /metrics refuses every scrape`),
      )
    }
    await clock.after(RETRY_MS, AbortSignal.any([signal, deleted.signal]))
  }
  unsubscribe()
}
