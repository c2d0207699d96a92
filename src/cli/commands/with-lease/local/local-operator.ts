/** The host API and the operator of a `--local` run. A short command ends before this file is loaded. */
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
  /** The pool of a file, which replaces `pool`. It may have addons, so its lease waits for the operator. */
  readonly chosen: PoolFile | undefined
  readonly backend: EmbeddedBackend
  readonly tls: { readonly cert: string; readonly key: string; readonly ca: string }
  /** The address in kubeconfigs. */
  readonly publicUrl: string
  /** The administrator's token for Kobe's API. */
  readonly token: string
  readonly log: Log
}

/** Resolves when the operator serves, and has bound the early lease if there is one. */
export async function startLocalOperator(
  { namespace, pool, chosen, backend, tls, publicUrl, token, log }: LocalParts,
  early: EarlyLease | undefined,
  onStop: OnStop,
): Promise<RunningOperator> {
  // The operator opens some twenty connections, and a client certificate would make each of them dearer.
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

  // Objects that are stored before the operator's caches start are known to its first request.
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

/** Installing the CRDs through the API, which validates them, would take a fifth of the start. */
function storedCrds() {
  return customResourceDefinitions().map((crd) => ({
    resource: 'customresourcedefinitions.apiextensions.k8s.io',
    object: JSON.parse(JSON.stringify(crd)),
  }))
}
