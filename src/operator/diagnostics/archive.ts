/** Adds ownership and retention to the diagnostics bundles of leases, independently of where they are stored. */

import { hash } from 'node:crypto'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import type { DiagnosticsStore } from '../../controllers/lease/diagnostics/store.ts'
import type { DiagnosticsReader, StoredDiagnostics } from '../../http/deps.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'

const PRUNE_EVERY_MS = 600_000

export interface BundleMeta extends Omit<StoredDiagnostics, 'open'> {
  readonly lease: string
}

export interface BundleEntry extends Pick<BundleMeta, 'capturedAt' | 'keptUntil'> {
  /** The size that counts against `maxBytes`. */
  readonly storedBytes: number
  /** Deletes the bundle. It also succeeds if another replica has already deleted it. */
  remove(): Promise<void>
}

export interface BundleStorage {
  /** The limit on the total size of all bundles. */
  readonly maxBytes: number
  put(id: string, meta: BundleMeta, json: string): Promise<void>
  get(id: string): Promise<StoredDiagnostics | undefined>
  list(): Promise<BundleEntry[]>
  /** Removes partial writes left by a crash. */
  sweep?(): Promise<void>
}

export interface DiagnosticsArchive extends DiagnosticsStore, DiagnosticsReader {
  /** Removes expired bundles, and then the oldest ones until the rest fit in the storage's `maxBytes`. */
  prune(): Promise<void>
  close(): void
}

export function openArchive(storage: BundleStorage, { clock, log }: { clock: Clock; log: Log }): DiagnosticsArchive {
  // Pruning runs one call at a time, because concurrent calls would race to delete the same bundles.
  const queue = createKeyedQueue()
  const warn = (err: unknown): void => log.warn({ err }, 'diagnostics could not be pruned')
  const prune = (): Promise<void> => queue.run('prune', () => pruneAll(storage, clock.now())).catch(warn)
  let cancel = clock.setTimer(0, tick)
  function tick(): void {
    prune().catch(warn)
    cancel = clock.setTimer(PRUNE_EVERY_MS, tick)
  }
  return {
    prune,
    close: () => cancel(),
    async write({ owner, json, ...meta }) {
      await storage.put(bundleId(meta.lease, owner), { ...meta, bytes: Buffer.byteLength(json) }, json)
      if (Number.isFinite(storage.maxBytes)) await prune()
    },
    async find(lease, owner) {
      const bundle = await storage.get(bundleId(lease, owner))
      return bundle !== undefined && bundle.keptUntil > clock.now() ? bundle : undefined
    },
  }
}

/**
 * Returns a bundle's storage ID. It includes the owner, so that other users cannot find the bundle, and is a hash to
 * prevent path traversal.
 */
function bundleId(lease: string, owner: string): string {
  return hash('sha256', `${lease}\n${owner}`).slice(0, 40)
}

async function pruneAll(storage: BundleStorage, now: number): Promise<void> {
  let bytes = 0
  for (const entry of (await storage.list()).sort((a, b) => b.capturedAt - a.capturedAt)) {
    if (entry.keptUntil > now) bytes += entry.storedBytes
    if (entry.keptUntil <= now || bytes > storage.maxBytes) await entry.remove()
  }
  await storage.sweep?.()
}
