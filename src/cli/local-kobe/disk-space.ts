/** Checks the free disk space for `kobe up`. Without this check, a full disk would show up as unrelated failures in several processes. */

import { statfsSync } from 'node:fs'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { Attention } from '../../core/attention/entry.ts'
import { EXIT, UserError } from '../user-error.ts'

const MIB = 1024 * 1024
/** The free space that `kobe up` needs to start. The write-ahead log of the host API server alone grows to 4 MiB. */
const BYTES_TO_START = 8 * MIB
/** The free space below which the disk counts as full, because the next SQLite transaction may not fit. */
const BYTES_TO_RUN = MIB / 4
const CHECK_INTERVAL_MS = 1_000

export function diskFullError(path: string, neededBytes = BYTES_TO_RUN): UserError | undefined {
  const free = freeBytes(path)
  if (free >= neededBytes) return undefined
  return new UserError(`not enough disk space in ${path}`, {
    why: `${(free / MIB).toFixed(1)} MiB is free; Kobe needs ${BYTES_TO_START / MIB} MiB to start, and more for each cluster`,
    fix: 'free some space, or choose another disk with --state-dir',
    exitCode: EXIT.unavailable,
  })
}

export function requireSpaceToStart(path: string): void {
  const error = diskFullError(path, BYTES_TO_START)
  if (error !== undefined) throw error
}

export function diskAttention(path: string): Attention[] {
  if (freeBytes(path) >= BYTES_TO_RUN) return []
  return [
    {
      name: 'operator/disk',
      severity: 'error',
      title: "The disk of Kobe's state is full",
      reason: 'DiskFull',
      cause: 'new leases and writes fail until you free some space',
      objects: [{ kind: 'Folder', name: path }],
      command: `df -h ${shellQuoted(path)}`,
    },
  ]
}

/** Reports when the disk fills up and when it has room again. Returns a function that stops watching. */
export function watchDiskSpace(path: string, report: (message: string, full: boolean) => void): () => void {
  let wasFull = false
  const timer = setInterval(() => {
    const full = freeBytes(path) < (wasFull ? MIB : BYTES_TO_RUN)
    if (full === wasFull) return
    wasFull = full
    report(
      full
        ? `kobe: the disk of ${path} is full; new leases and writes fail until you free some space`
        : `kobe: the disk of ${path} has free space again`,
      full,
    )
  }, CHECK_INTERVAL_MS)
  return () => clearInterval(timer)
}

export function freeBytes(path: string): number {
  try {
    const { blocks, bavail, bfree, bsize } = statfsSync(path)
    // ramfs and some FUSE file systems report a size of 0, which is treated as unlimited. For root, the reserved blocks count as free.
    return blocks === 0 ? Number.POSITIVE_INFINITY : (process.getuid?.() === 0 ? bfree : bavail) * bsize
  } catch {
    // The free space is unknown, for example because the directory was deleted. The next write reports the real error.
    return Number.POSITIVE_INFINITY
  }
}
