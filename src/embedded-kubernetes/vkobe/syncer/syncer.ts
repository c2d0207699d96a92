/** Runs the syncer: it waits for the guest, claims the host namespace, fills all caches, and only then starts its parts. */
import { randomUUID } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap, NAMESPACES } from '../../../api/builtin/core.ts'
import { ownerReference } from '../../../api/resource.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { isNewer } from '../../../kube/cache/resource-version.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Connection } from '../../../kube/client/connection.ts'
import type { Clock } from '../../../kube/clock.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { createEventRecorder } from '../../../kube/events/event-recorder.ts'
import type { Log } from '../../../kube/log.ts'
import { claimNamespace, lostClaim } from './claim-namespace.ts'
import { type CreatePart, createSide, dataLost, type Frame } from './frame.ts'
import { reportHostProblem, whyUnusable } from './host-access.ts'

export interface SyncerOptions extends Pick<Frame, 'controllerMetrics'> {
  readonly settings: SyncerSettings
  readonly guest: KubeClient
  readonly host: KubeClient
  readonly hostConnection: Connection
  readonly parts: readonly CreatePart[]
  readonly clock: Clock
  readonly log: Log
  /** Called with what the syncer waits for, and with undefined once it is ready. */
  readonly onWaiting?: (reason: string | undefined) => void
}

const RETRY_MS = 250
/** How long requests to the host may fail at startup before the problem is reported to the operator. */
const PATIENCE_MS = 20_000

/**
 * Runs the syncer until the signal aborts. Stopping it deletes nothing.
 * @throws SyncerError if another syncer has taken over, the owner ConfigMap was deleted, or the guest has lost its
 * data.
 */
export async function runSyncer(options: SyncerOptions, signal: AbortSignal): Promise<void> {
  const { settings, clock, log, onWaiting } = options
  const claimed = await claim(options, signal)
  if (claimed === undefined) return
  const failed = new AbortController()
  const running = AbortSignal.any([signal, failed.signal])
  const guest = createSide(options.guest, options)
  const host = createSide(options.host, options, settings.hostNamespace)
  const events = createEventRecorder({ client: guest.client, component: 'kobe-syncer', instance: 'syncer', clock, log })
  const owner = { ...ownerReference(CONFIG_MAPS, claimed.metadata), controller: true }
  const place = { namespace: settings.hostNamespace, owner }
  const storeUid = claimed.data?.['storeUid'] ?? ''
  const frame: Frame = { ...options, guest, host, place, storeUid, events }
  stopWhenUnsafe(frame, claimed, failed)
  const parts = options.parts.map((create) => create(frame))
  const caches = [...guest.caches(), ...host.caches()]
  const fail = (error: unknown): void => failed.abort(error)
  const unfilled = (): string => caches.flatMap((cache) => (cache.hasSynced() ? [] : [cache.type.plural])).join(', ')
  await Promise.all(caches.map((cache) => cache.start(running).then(() => onWaiting?.(`Listing ${unfilled()}.`))))
  const loops = parts.flatMap(({ controllers = [] }) => controllers).map((one) => one.run(running).catch(fail))
  onWaiting?.('Starting to serve.')
  if (!running.aborted) await Promise.all(parts.map((part) => part.start?.(running).catch(fail)))
  if (!running.aborted) {
    onWaiting?.(undefined)
    log.info({ namespace: place.namespace }, 'the syncer is ready')
    await new Promise((resolve) => running.addEventListener('abort', resolve))
  }
  await Promise.all([...loops, ...parts.map((part) => part.stop?.()), ...caches.map((cache) => cache.stopped())])
  events.close()
  if (failed.signal.aborted && !signal.aborted) throw failed.signal.reason
}

/**
 * Claims the host namespace, and retries until that succeeds or the signal aborts. The guest's API server may still be
 * starting, and the syncer's roles on the host may take a moment to apply.
 */
async function claim(options: SyncerOptions, signal: AbortSignal): Promise<ConfigMap | undefined> {
  const { settings, guest, host, clock, log, onWaiting } = options
  const own = { namespace: settings.hostNamespace, name: settings.owner, leader: randomUUID() }
  let reported = ''
  let dueAt: number | undefined
  async function claimFor(storeUid: string): Promise<ConfigMap> {
    dueAt ??= clock.monotonic() + PATIENCE_MS
    try {
      return await claimNamespace(host, { ...own, storeUid })
    } catch (error) {
      if (isKubeError(error) && clock.monotonic() >= dueAt) {
        await reportHostProblem(guest, storeUid, whyUnusable(options.hostConnection, error))
        dueAt = undefined
      }
      throw error
    }
  }
  while (!signal.aborted) {
    try {
      return await claimFor((await guest.get(NAMESPACES, { name: 'kube-system' })).metadata.uid)
    } catch (error) {
      if (!isKubeError(error)) throw error
      if (error.message !== reported) log.info({ reason: error.message }, 'waiting for the guest and the host')
      reported = error.message
      onWaiting?.(reported)
      await clock.after(RETRY_MS, signal)
    }
  }
  return undefined
}

function stopWhenUnsafe({ guest, host, storeUid }: Frame, claimed: ConfigMap, failed: AbortController): void {
  host.cache(CONFIG_MAPS).on(({ type, object }) => {
    const { name, resourceVersion } = object.metadata
    // Versions older than this syncer's own write are ignored, because the first list may come from an API server that lags behind.
    if (name !== claimed.metadata.name || isNewer(claimed.metadata.resourceVersion, resourceVersion)) return
    const error = lostClaim(claimed, type === 'DELETED' ? undefined : object)
    if (error !== undefined) failed.abort(error)
  })
  guest.cache(NAMESPACES).on(({ type, object: { metadata } }) => {
    const found = type === 'DELETED' ? undefined : metadata.uid
    if (metadata.name === 'kube-system' && found !== storeUid) failed.abort(dataLost(storeUid, found))
  })
}
