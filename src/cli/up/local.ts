/**
 * The Kobe of `kobe with-lease --local`. The host API, the operator and the members all run in this process, which is the
 * fastest way to start them, and leaves no process behind however this one ends.
 */

import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { customResourceDefinitions } from '../../api/v1alpha1/crds.ts'
import { createEmbeddedBackend } from '../../backends/embedded/embedded-backend.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { LeasedCluster } from '../../client/lease-cluster.ts'
import { processEnv, readWebhookAllow } from '../../config.ts'
import { createPki, renderKubeconfig, startControlPlane } from '../../control-plane/index.ts'
import { createKubeClient } from '../../kube/client/kube-client.ts'
import { systemClock as clock } from '../../kube/clock.ts'
import { type Log, silentLog } from '../../kube/log.ts'
import { startOperator } from '../../operator/operator.ts'
import { KOBE_VERSION } from '../../version.ts'
import type { CommandContext } from '../define-command.ts'
import { cleanUpAfterKobe } from '../lease-files.ts'
import type { Output } from '../output.ts'
import { makeLocalFolder, noteKubeconfig } from './local-folder.ts'
import { ensureFirstPool, ensureLocalAdmin, ensureNamespace, FIRST_POOL } from './seed.ts'
import { EMBEDDED_VERSION } from './up-options.ts'
import { type OnStop, withStops } from './with-stops.ts'

interface LocalKobe {
  readonly endpoint: string
  readonly token: string
  readonly pool: string
  onLeased(cluster: LeasedCluster): void
}

const LOOPBACK = '127.0.0.1'
const namespace = 'kobe-system'
/** A member is created when a lease asks for one, so no time is spent on a replacement that nobody will use. */
const ON_DEMAND = { size: 0, maxClusters: 10, queueTimeout: '5m' }

/** Starts a Kobe, calls `use`, and then stops it and removes its files. */
export function withLocalKobe<T>(context: CommandContext, use: (kobe: LocalKobe) => Promise<T>): Promise<T> {
  return withStops(async (onStop) => await use(await startLocalKobe(context, onStop)))
}

async function startLocalKobe(context: CommandContext, onStop: OnStop): Promise<LocalKobe> {
  const { output, signal } = context
  const stateDir = makeLocalFolder((error) =>
    output.note(`kobe: the folder of an earlier run stays: ${errorMessage(error)}`),
  )
  const removeFiles = () => rmSync(stateDir, { recursive: true, force: true })
  // Repeated signals and a closed stdout end the process without running the stops.
  process.once('exit', removeFiles)
  onStop(removeFiles)
  const log = errorsTo(output)

  const pki = await createPki({ hosts: [LOOPBACK] })
  onStop(() => cleanUpAfterKobe(context, pki.caCert))
  const tls = { cert: pki.servingCert, key: pki.servingKey, ca: pki.caCert }
  // The operator opens some twenty connections, and a client certificate would make each of them dearer.
  const admin = { token: randomBytes(32).toString('hex'), user: 'kobe-admin', groups: ['system:masters'] }
  const host = await startControlPlane({
    storage: { type: 'memory' },
    version: EMBEDDED_VERSION,
    tls,
    clientCa: pki.caCert,
    tokens: [admin],
    initialObjects: storedCrds,
    onError: (err, message) => log.error({ err }, message),
  })
  onStop(() => host.close())
  const kubeconfig = renderKubeconfig({ name: 'host', server: host.url, caCert: pki.caCert, token: admin.token })
  const client = createKubeClient({ kubeconfig, userAgent: `kobe/${KOBE_VERSION}` })
  onStop(() => client.close())
  const webhookAllow = readWebhookAllow(processEnv(), true)
  const backend = createEmbeddedBackend({
    stateDir,
    inProcess: true,
    simulateWorkloads: true,
    webhookAllow,
    clock,
    log,
  })
  onStop(() => backend.close())

  // Objects that are stored before the operator's caches start are known to its first request.
  await ensureNamespace(client, namespace)
  const token = await ensureLocalAdmin(client, namespace)
  await ensureFirstPool(client, { namespace, storage: 'memory', version: EMBEDDED_VERSION, sizing: ON_DEMAND })
  const operator = await startOperator({
    client,
    backends: [backend],
    namespace,
    identity: 'kobe-local',
    listen: { host: LOOPBACK, httpsPort: 0, httpPort: 0 },
    tls,
    installCrds: false,
    signal,
    cacheTimeoutMs: 60_000,
    clock,
    log,
  })
  onStop(() => operator.stop())
  return {
    endpoint: operator.httpUrl,
    token,
    pool: FIRST_POOL,
    onLeased: (cluster) => noteKubeconfig(stateDir, cluster),
  }
}

/** Installing the CRDs through the API, which validates them, would take a fifth of the start. */
function storedCrds() {
  return customResourceDefinitions().map((crd) => ({
    resource: 'customresourcedefinitions.apiextensions.k8s.io',
    object: JSON.parse(JSON.stringify(crd)),
  }))
}

/** A log file would be removed with everything else, so errors go to the terminal. */
function errorsTo(output: Output): Log {
  const log: Log = {
    ...silentLog,
    error: (fields, message) =>
      output.note(`kobe: ${message}${'err' in fields ? `: ${errorMessage(fields.err)}` : ''}`),
    child: () => log,
  }
  return log
}
