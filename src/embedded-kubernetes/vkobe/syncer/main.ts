/** Runs `kobe sync`. It reads the settings, creates the clients for the guest and the host, and serves the health endpoints. */

import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { KubeconfigError } from '../../../kube/client/connection.ts'
import { connectionOf, createKubeClient, type KubeClientOptions } from '../../../kube/client/kube-client.ts'
import { systemClock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { nodeHttp } from '../../../net/node-http.ts'
import { createDnsPart } from './dns.ts'
import { type CreatePart, SyncerError } from './frame.ts'
import { createHostAccessPart } from './host-access.ts'
import { createKubeletPart } from './kubelet/kubelet.ts'
import { createSyncerMetrics } from './metrics.ts'
import { readSyncerSettings } from './read-settings.ts'
import { createServicesPart } from './services/services.ts'
import { runSyncer } from './syncer.ts'
import { createWorkloads } from './workloads.ts'

const PARTS: readonly CreatePart[] = [
  createWorkloads,
  createServicesPart,
  createDnsPart,
  createKubeletPart,
  createHostAccessPart,
]

export interface SyncCommand {
  readonly settingsPath: string
  readonly env: NonNullable<KubeClientOptions['env']>
  readonly log: Log
  readonly onReady?: () => void
}

/**
 * How long /readyz waits for the syncer to become ready before it answers 503. The kubelet probes once a second, so a
 * waiting probe lets the pod become Ready at once instead of at the next probe.
 */
const HOLD_PROBE_MS = 900

/** Reports whether the error is an expected one with a message for the user, as opposed to a bug. */
export const isExplained = (error: unknown): error is Error =>
  error instanceof SyncerError || error instanceof KubeconfigError

export async function runSyncCommand(command: SyncCommand, signal: AbortSignal): Promise<void> {
  const { settingsPath, env, log, onReady } = command
  const settings = readSyncerSettings(settingsPath)
  const { hostKubeconfig, guestKubeconfig } = settings
  const toHost = hostKubeconfig === undefined ? { inCluster: true, env } : { kubeconfigPath: hostKubeconfig }
  const host = createKubeClient({ ...toHost, userAgent: 'kobe-syncer' })
  const guest = createKubeClient({ kubeconfigPath: guestKubeconfig, userAgent: 'kobe-syncer' })
  const { controllerMetrics, render } = createSyncerMetrics()
  let waiting: string | undefined = 'Starting.'
  const ready = Promise.withResolvers<void>()
  async function answerProbe(response: ServerResponse): Promise<void> {
    if (waiting !== undefined) await Promise.race([ready.promise, systemClock.after(HOLD_PROBE_MS)])
    response.writeHead(waiting === undefined ? 200 : 503).end(waiting ?? 'ok')
  }
  const health = nodeHttp.createServer(({ url }, response) => {
    if (url === '/metrics') response.setHeader('content-type', 'text/plain; version=0.0.4').end(render())
    else if (url === '/readyz') answerProbe(response).catch(() => response.destroy())
    else if (url === '/healthz') response.end('ok')
    else response.writeHead(404).end()
  })
  const onWaiting = (reason: string | undefined): void => {
    waiting = reason
    if (reason !== undefined) return
    ready.resolve()
    onReady?.()
  }
  try {
    await once(health.listen(settings.ports.health), 'listening')
    const clients = { guest, host, hostConnection: connectionOf(toHost) }
    await runSyncer(
      { settings, ...clients, parts: await partsFor(settings), clock: systemClock, log, onWaiting, controllerMetrics },
      signal,
    )
  } finally {
    health.close()
    guest.close()
    host.close()
  }
}

/** Returns the parts to run. The Ingress and metrics parts are imported only if the pool turns them on. */
async function partsFor({ ingress, metricsApi }: SyncerSettings): Promise<CreatePart[]> {
  const parts = [...PARTS]
  if (ingress !== undefined) {
    const { createIngressPart } = await import('./ingresses.ts')
    parts.push((frame) => createIngressPart(frame, ingress))
  }
  if (metricsApi !== undefined) {
    const { createMetricsApiPart } = await import('./metrics-api.ts')
    parts.push((frame) => createMetricsApiPart(frame, metricsApi))
  }
  return parts
}
