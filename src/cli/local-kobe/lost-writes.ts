/**
 * Handles a loss of writes in `kobe up`: after a crash, an API server's write-ahead log can be damaged, so that its
 * latest writes are gone.
 */

import { existsSync, globSync, statSync, unwatchFile, watchFile } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { formatTimestamp } from '../../api/timestamp.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { backUpMember } from '../../backends/embedded/records/back-up-member.ts'
import { memberFile } from '../../backends/embedded/records/member-record.ts'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { Attention } from '../../core/attention/entry.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { moveIntoPlace, writeWhole } from '../../net/write-file.ts'
import { memberNames, type StateDir } from '../../operator/start/state-dir.ts'
import { EXIT, UserError } from '../user-error.ts'
import type { OnStop } from './with-stops.ts'

/**
 * Returns the time at which a damaged write-ahead log was found in `folder`. Returns undefined if there was none, or
 * once the user has deleted it.
 */
const lostAt = (folder: string): Date | undefined =>
  statSync(join(folder, memberFile.damagedLog), { throwIfNoEntry: false })?.mtime

const COPIES_PREFIX = 'members-at-loss-'
/**
 * The name prefix of an empty file which records that a start has handled a loss of writes. The folder with the
 * members' copies cannot serve as that record, because it holds Secrets and users delete it.
 */
const HANDLED_PREFIX = 'handled-loss-'

/**
 * Returns a path in the host's folder that is named after the time of the loss. The time is in whole seconds, because a
 * backup does not preserve finer modification times.
 */
const pathForLoss = (dir: StateDir, prefix: string): string =>
  join(dir.host, `${prefix}${Math.floor(Number(lostAt(dir.host)) / 1000)}`)

const copiesFolder = (dir: StateDir): string => pathForLoss(dir, COPIES_PREFIX)

/**
 * Returns true if the host has lost writes and no start has handled that yet. The loss also counts as handled if the
 * folder with the members' copies exists, because a start may have been killed before it wrote the marker file.
 */
export const hasNewLoss = (dir: StateDir): boolean =>
  lostAt(dir.host) !== undefined && ![copiesFolder(dir), pathForLoss(dir, HANDLED_PREFIX)].some(existsSync)

/** Returns the names of the copy folders and marker files that earlier losses of writes have left in the host's folder. */
export const entriesOfLosses = (dir: StateDir): string[] =>
  globSync([`${COPIES_PREFIX}*[0-9]`, `${HANDLED_PREFIX}*`], { cwd: dir.host })

/**
 * Backs up the pool members that have no lease and deletes their ClusterInstances, once after each loss of writes. The
 * host may have forgotten a lease, so a member that looks free or orphaned can hold somebody's data. Returns the lines
 * of a message for the user.
 * IMPORTANT: call it before the operator starts, which would lease the free members and destroy the orphans.
 */
export async function retireUnleasedMembers(client: KubeClient, dir: StateDir, namespace: string): Promise<string[]> {
  if (!hasNewLoss(dir)) return []
  const copies = copiesFolder(dir)
  // A 404 counts as an empty list, because the CRDs themselves can be among the lost writes.
  const instances = (await ignoreNotFound(client.list(CLUSTER_INSTANCES, { namespace })))?.items ?? []
  const leases = (await ignoreNotFound(client.list(CLUSTER_LEASES, { namespace })))?.items ?? []
  const kept = new Set([
    ...leases.flatMap(({ status }) => (status?.phase === 'Bound' ? status.clusterName : [])),
    ...instances.flatMap(({ metadata, spec }) => (spec.poolRef === undefined ? metadata.name : [])),
  ])
  const names = memberNames(dir).filter((name) => !kept.has(name))
  const unfinished = `${copies}.tmp`
  await mkdir(unfinished, { recursive: true, mode: 0o700 })
  for (const name of names) await backUpMember(join(dir.members, name), join(unfinished, name))
  for (const { metadata } of instances.filter((one) => !kept.has(one.metadata.name)))
    await deleteExact(client, CLUSTER_INSTANCES, metadata, metadata.uid)
  await moveIntoPlace(unfinished, copies, await readdir(unfinished, { recursive: true }))
  await writeWhole(pathForLoss(dir, HANDLED_PREFIX), '')
  if (names.length === 0) return []
  return [
    `Leases may be among the lost writes, so Kobe replaces every cluster that has no lease now: ${names.join(', ')}.`,
    `Their files are copied to ${copies}. The crash may have cost them writes too, and what was in memory or in containers is lost.`,
    `The entries lease.bound in ${dir.operatorLog} say who held which cluster.`,
  ]
}

const WATCH_INTERVAL_MS = 100

/**
 * Returns a signal that aborts if the host API server loses writes while Kobe runs, which can happen when it crashes
 * and is restarted. The abort reason is the error that ends `kobe up`, because the affected members cannot be replaced
 * safely while the operator is leasing them out.
 */
export function watchForLostWrites(dir: StateDir, onStop: OnStop): AbortSignal {
  const loss = new AbortController()
  const path = join(dir.host, memberFile.damagedLog)
  watchFile(path, { interval: WATCH_INTERVAL_MS }, (now, before) => {
    if (now.mtimeMs <= before.mtimeMs) return
    loss.abort(
      new UserError('Kobe has stopped, because the host API has crashed and lost its latest writes', {
        why: 'leases may be among those writes, so a used cluster could be leased again',
        fix: 'check the disk, and start Kobe again. The clusters are still running, and the start copies and replaces those without a lease',
        exitCode: EXIT.unavailable,
      }),
    )
  })
  onStop(() => unwatchFile(path))
  return loss.signal
}

export function lostWritesAttention(dir: StateDir): Attention[] {
  return [dir.host, ...memberNames(dir).map((name) => join(dir.members, name))].flatMap((folder): Attention | [] => {
    const since = lostAt(folder)
    if (since === undefined) return []
    const copies =
      folder === dir.host && existsSync(copiesFolder(dir))
        ? `; leases may be lost, and copies of their clusters are in ${copiesFolder(dir)}`
        : ''
    return {
      name: `operator/lost-writes/${basename(folder)}`,
      severity: 'error',
      title: `${folder === dir.host ? 'The host API' : `Cluster ${basename(folder)}`} has lost its latest writes`,
      reason: 'LostWrites',
      cause: `its write-ahead log was damaged or incomplete after a crash${copies}`,
      objects: [{ kind: 'Folder', name: folder }],
      since: formatTimestamp(since.getTime()),
      advice: 'repeat the changes from before the crash, or restore a backup',
      command: `rm ${shellQuoted(join(folder, memberFile.damagedLog))}`,
    }
  })
}
