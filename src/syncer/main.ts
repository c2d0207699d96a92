/** The process of `kobe sync`: its settings, its two clients and its health endpoints. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'
import type { SyncerSettings } from '../core/sync/settings.ts'
import { KubeconfigError } from '../kube/client/connection.ts'
import { connectionOf, createKubeClient, type KubeClientOptions } from '../kube/client/kube-client.ts'
import { systemClock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import { SyncerError } from './frame.ts'
import { createSyncerMetrics } from './metrics.ts'
import { PARTS } from './parts.ts'
import { runSyncer } from './syncer.ts'

interface SyncCommand {
  readonly settingsPath: string
  readonly env: NonNullable<KubeClientOptions['env']>
  readonly log: Log
}

const REQUIRED = {
  ...{ guestKubeconfig: 'string', hostNamespace: 'string', owner: 'string', syncerHost: 'string' },
  ...{ apiIp: 'string', dnsIp: 'string', ports: 'object', tls: 'object', policy: 'object' },
}

/** Whether the error has a message for the user, as opposed to a bug. */
export const isExplained = (error: unknown): error is Error =>
  error instanceof SyncerError || error instanceof KubeconfigError

export async function runSyncCommand({ settingsPath, env, log }: SyncCommand, signal: AbortSignal): Promise<void> {
  const settings = readSettings(settingsPath)
  const { hostKubeconfig, guestKubeconfig } = settings
  const toHost = hostKubeconfig === undefined ? { inCluster: true, env } : { kubeconfigPath: hostKubeconfig }
  const host = createKubeClient({ ...toHost, userAgent: 'kobe-syncer' })
  const guest = createKubeClient({ kubeconfigPath: guestKubeconfig, userAgent: 'kobe-syncer' })
  const { controllerMetrics, render } = createSyncerMetrics()
  let waiting: string | undefined = 'Starting.'
  const health = createServer(({ url }, response) => {
    if (url === '/metrics') response.setHeader('content-type', 'text/plain; version=0.0.4').end(render())
    else if (url !== '/healthz' && url !== '/readyz') response.writeHead(404).end()
    else if (url === '/readyz' && waiting !== undefined) response.writeHead(503).end(waiting)
    else response.end('ok')
  })
  const onWaiting = (reason: string | undefined): void => {
    waiting = reason
  }
  try {
    await once(health.listen(settings.ports.health), 'listening')
    const clients = { guest, host, hostConnection: connectionOf(toHost) }
    await runSyncer(
      { settings, ...clients, parts: PARTS, clock: systemClock, log, onWaiting, controllerMetrics },
      signal,
    )
  } finally {
    health.close()
    guest.close()
    host.close()
  }
}

function readSettings(path: string): SyncerSettings {
  let settings: unknown
  try {
    settings = JSON.parse(readFileSync(path, 'utf8'))
  } catch (error) {
    throw new SyncerError('InvalidSettings', `cannot read the settings in ${path}: ${errorMessage(error)}`)
  }
  const fields = isRecord(settings) ? settings : {}
  const missing = Object.entries(REQUIRED).filter(([name, type]) => !fields[name] || typeof fields[name] !== type)
  if (missing.length === 0) return settings as SyncerSettings
  const names = missing.map(([name]) => name).join(', ')
  throw new SyncerError(
    'InvalidSettings',
    `the settings in ${path} lack ${names}; use the image of the operator's release`,
  )
}
