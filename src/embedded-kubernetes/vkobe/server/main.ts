/** Runs a vkobe member with the embedded control plane. The API server, its controllers and the syncer share one process. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  FRONT_PROXY_USER,
  METRICS_SERVICE,
  type SERVER_FILES,
  type ServerSettings,
} from '../../../core/sync/server-settings.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import type { Log } from '../../../kube/log.ts'
import { reachService, serviceRanges } from '../../../kube/routed-services.ts'
import { type ControlPlaneOptions, StoreError, startControlPlane } from '../../control-plane/index.ts'
import { createManager, WORKLOAD_CONTROLLERS } from '../../workload-controllers/manager.ts'
import { runSigner } from '../../workload-controllers/signer.ts'
import { SyncerError } from '../syncer/frame.ts'
import { isExplained as isExplainedBySyncer, runSyncCommand, type SyncCommand } from '../syncer/main.ts'
import { readSettings, readSyncerSettings } from '../syncer/read-settings.ts'

interface ServerCommand extends SyncCommand {
  readonly serverSettingsPath: string
}

type ReadFile = (name: (typeof SERVER_FILES)[number]) => string

const REQUIRED = { host: 'string', port: 'number', version: 'string', store: 'object', pkiDir: 'string' }
/** The most pods that the controllers create. All objects are kept in memory, and the host's quota allows far fewer pods anyway. */
const MAX_PODS = 5000

/** Reports whether the error is an expected one with a message for the user, as opposed to a bug. */
export const isExplained = (error: unknown): error is Error => isExplainedBySyncer(error) || error instanceof StoreError

/**
 * Runs the API server, the controllers and the syncer until the signal aborts. If one of them fails, all stop, and the
 * kubelet restarts the process. The exception is a lost store; see `sync`.
 */
export async function runGuestServer(command: ServerCommand, signal: AbortSignal): Promise<void> {
  const { log } = command
  const settings = readSettings<ServerSettings>(command.serverSettingsPath, REQUIRED)
  const syncer = readSyncerSettings(command.settingsPath)
  const read: ReadFile = (name) => readFileSync(join(settings.pkiDir, name), 'utf8')
  const onError = (err: unknown, context: string): void => log.error({ err }, context)
  const server = await startControlPlane({ ...serverOptions(settings, syncer, read), onError })
  for (const damaged of server.damaged)
    log.error({ ...damaged }, 'an object is damaged in the store, and was set aside')
  const ended = new AbortController()
  const running = AbortSignal.any([signal, ended.signal])
  // The controllers start only after the syncer is ready, because their connections would delay the syncer's start.
  const ready = Promise.withResolvers<void>()
  const parts = [
    sync({ ...command, onReady: ready.resolve }, running).finally(() => ended.abort()),
    Promise.race([ready.promise, once(ended.signal, 'abort')]).then(() => runControllers(syncer, read, log, running)),
  ]
  try {
    await Promise.all(parts)
  } finally {
    ended.abort()
    await Promise.allSettled(parts)
    await server.close()
  }
}

function serverOptions(settings: ServerSettings, syncer: SyncerSettings, read: ReadFile): ControlPlaneOptions {
  const { host, port, version, store } = settings
  const pair = (name: 'apiserver' | 'kubelet-client' | 'front-proxy-client') => ({
    cert: read(`${name}.crt`),
    key: read(`${name}.key`),
  })
  const clientCa = read('server-ca.crt')
  return {
    host,
    port,
    version,
    clientCa,
    storage: { type: 'sqlite', path: store.path, durable: store.durable },
    storageLimitBytes: store.limitBytes,
    tls: pair('apiserver'),
    serviceAccountKey: read('sa.key'),
    initialObjects: () => [...runtimeClasses(syncer), ...serviceRanges(settings.serviceCidrs)],
    // Webhook calls may go to any address. As with the upstream API server, the member's NetworkPolicy restricts them.
    // Loopback is listed for the syncer's own webhook.
    webhooks: { allow: ['0.0.0.0/0', '127.0.0.1/32'], unserved: 'fail', reachService },
    containers: {
      kubelet: { host: syncer.syncerHost, port: syncer.ports.kubelet, ca: clientCa, ...pair('kubelet-client') },
      frontProxy: { user: FRONT_PROXY_USER, ca: read('front-proxy-ca.crt'), ...pair('front-proxy-client') },
      localApis: syncer.metricsApi && {
        [`${METRICS_SERVICE.namespace}/${METRICS_SERVICE.name}`]: {
          host: syncer.syncerHost,
          port: syncer.metricsApi.port,
        },
      },
    },
  }
}

/**
 * Returns the pool's RuntimeClass as an initial object, so that a guest's pod can name it without creating it. The
 * handler is a placeholder, because pods run with the handler of the host's class of that name.
 */
function runtimeClasses({ policy: { runtimeClassName: name } }: SyncerSettings) {
  if (name === undefined) return []
  const object = { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name }, handler: 'host' }
  return [{ resource: 'runtimeclasses.node.k8s.io', object }]
}

/**
 * Runs the syncer. If it finds that the guest's store was lost, the process stays up and the API server keeps
 * answering, because that is how the operator detects the loss and ends the lease.
 */
async function sync(command: SyncCommand, signal: AbortSignal): Promise<void> {
  try {
    await runSyncCommand(command, signal)
  } catch (error) {
    if (!(error instanceof SyncerError) || error.code !== 'DataLost') throw error
    command.log.error({}, error.message)
    if (!signal.aborted) await once(signal, 'abort')
  }
}

async function runControllers(syncer: SyncerSettings, read: ReadFile, log: Log, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  const client = createKubeClient({ kubeconfigPath: syncer.guestKubeconfig, userAgent: 'kobe-controllers' })
  const run = { client, log, signal }
  try {
    const manager = createManager({ ...run, maxPods: MAX_PODS })
    await manager.start(Object.values(WORKLOAD_CONTROLLERS).map((create) => create(manager.deps)))
    const authority = () => ({ caCert: read('server-ca.crt'), caKey: read('server-ca.key') })
    await runSigner(run, authority).finally(() => manager.stop())
  } finally {
    client.close()
  }
}
