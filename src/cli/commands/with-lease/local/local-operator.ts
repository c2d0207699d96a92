/**
 * Starts the host API server and the operator of `kobe with-lease --local`. This file is loaded lazily, because a short
 * command may finish without needing the operator.
 */
import { randomBytes } from 'node:crypto'
import type { Draft } from '../../../../api/resource.ts'
import type { ClusterPool } from '../../../../api/v1alpha1/cluster-pool.ts'
import { customResourceDefinitions } from '../../../../api/v1alpha1/crds.ts'
import { CLUSTER_POOLS } from '../../../../api/v1alpha1/resources.ts'
import type { EmbeddedBackend } from '../../../../backends/embedded/embedded-backend.ts'
import { createApi } from '../../../../client/api.ts'
import { processEnv, readChartSettings } from '../../../../config.ts'
import { renderKubeconfig, startControlPlane } from '../../../../embedded-kubernetes/control-plane/index.ts'
import { createKubeClient } from '../../../../kube/client/kube-client.ts'
import { systemClock as clock } from '../../../../kube/clock.ts'
import type { Log } from '../../../../kube/log.ts'
import { type RunningOperator, startOperator } from '../../../../operator/operator.ts'
import { KOBE_VERSION } from '../../../../version.ts'
import type { PoolFile } from '../../../local-kobe/pool-file.ts'
import { ensureLocalAdmin, ensureNamespace } from '../../../local-kobe/seed.ts'
import { EMBEDDED_VERSION } from '../../../local-kobe/up-options.ts'
import type { OnStop } from '../../../local-kobe/with-stops.ts'
import type { EarlyLease } from './early-lease.ts'
import { LOOPBACK } from './local-front.ts'

export interface LocalParts {
  readonly namespace: string
  readonly pool: Draft<ClusterPool>
  /**
   * The pool of `--pool-file`, which is used instead of `pool`. Its lease always waits for the operator, because the
   * pool may have addons to install.
   */
  readonly chosen: PoolFile | undefined
  readonly backend: EmbeddedBackend
  readonly tls: { readonly cert: string; readonly key: string; readonly ca: string }
  /** The base URL that is written into the kubeconfigs of leases. */
  readonly publicUrl: string
  /** The administrator's token for Kobe's API. */
  readonly token: string
  readonly log: Log
}

/**
 * Starts the host API server and the operator. Resolves once the operator serves requests, and has bound `early`, the
 * lease that was handed out before its start.
 */
export async function startLocalOperator(
  { namespace, pool, chosen, backend, tls, publicUrl, token, log }: LocalParts,
  early: EarlyLease | undefined,
  onStop: OnStop,
): Promise<RunningOperator> {
  // The operator authenticates with a token, because it opens about twenty connections, and a client certificate would
  // make each TLS handshake slower.
  const admin = { token: randomBytes(32).toString('hex'), user: 'kobe-admin', groups: ['system:masters'] }
  const host = await startControlPlane({
    storage: { type: 'memory' },
    version: EMBEDDED_VERSION,
    tls,
    clientCa: tls.ca,
    tokens: [admin],
    initialObjects: storedCrds,
    onError: (err, message) => log.error({ err }, message),
  })
  onStop(() => host.close())
  const kubeconfig = renderKubeconfig({ name: 'host', server: host.url, caCert: tls.ca, token: admin.token })
  const client = createKubeClient({ kubeconfig, userAgent: `kobe/${KOBE_VERSION}` })
  onStop(() => client.close())

  // These objects are created before the operator starts, so that its caches already have them when its first request arrives.
  await ensureNamespace(client, namespace)
  await ensureLocalAdmin(client, namespace, undefined, token)
  await (chosen?.apply(client) ?? client.create(CLUSTER_POOLS, pool))
  const operator = await startOperator({
    client,
    backends: [early?.handOver(client) ?? backend],
    namespace,
    identity: 'kobe-local',
    listen: { host: LOOPBACK, httpsPort: 0, httpPort: 0 },
    publicUrl,
    tls,
    installCrds: false,
    charts: chosen && readChartSettings(processEnv(), true),
    cacheTimeoutMs: 60_000,
    clock,
    log,
  })
  onStop(() => operator.stop())
  await early?.admit(createApi({ endpoint: operator.httpUrl, token, source: '--local' }), client, operator.caches)
  return operator
}

/**
 * Returns Kobe's CRDs as initial objects for the API server's storage. Installing them through the API, which validates
 * them, would take a fifth of the startup time.
 */
function storedCrds() {
  return customResourceDefinitions().map((crd) => ({
    resource: 'customresourcedefinitions.apiextensions.k8s.io',
    object: JSON.parse(JSON.stringify(crd)),
  }))
}
