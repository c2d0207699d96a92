/** Deals with damaged files in the state directory at the start of `kobe up`, before anything acts on them. */

import { existsSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import type { HostHandle } from '../../backends/embedded/host-process.ts'
import { damagedFiles, hasDatabase } from '../../backends/embedded/records/damaged-files.ts'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { memberNames, type StateDir } from '../../operator/start/state-dir.ts'
import { CA_FILE } from '../../operator/tls/authority/authority.ts'
import { EXIT, UserError } from '../user-error.ts'
import { hasNewLoss } from './lost-writes.ts'
import { type UpSettings, writeSettings } from './settings.ts'

export const emptyAuthorityFiles = (dir: StateDir): string[] =>
  [CA_FILE, 'ca.key']
    .map((name) => join(dir.tls, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.size === 0)

/** Returns true if an earlier `kobe up` has stored objects here. With `--host-kubeconfig`, only the members have databases. */
const hasStoredObjects = (dir: StateDir): boolean =>
  hasDatabase(dir.host) ||
  (existsSync(dir.hostKubeconfig) && memberNames(dir).some((name) => hasDatabase(join(dir.members, name))))

/**
 * Creates the settings file before any database exists, so that a first start that fails does not look like a loss.
 * @throws UserError if the settings of an earlier start are missing, as in a backup that was extracted only in part.
 */
export function ensureSettings(dir: StateDir): void {
  if (existsSync(dir.settingsFile)) return
  if (!hasStoredObjects(dir)) {
    writeSettings(dir.settingsFile, {})
    return
  }
  throw new UserError(`Kobe does not start, because ${dir.settingsFile} is missing`, {
    why: 'the file has the ports that existing kubeconfigs name',
    fix: 'restore the file from a complete backup. Or run this command to let Kobe choose new ports, and fetch the kubeconfigs again:',
    run: `echo '{}' > ${shellQuoted(dir.settingsFile)}`,
    exitCode: EXIT.unavailable,
  })
}

/**
 * Returns the file for lack of which a start would replace the CA of stored objects, unless the user has requested that.
 * A Kobe that last served with `--tls-cert` may never have had a CA.
 */
export function missingAuthorityFile(dir: StateDir, { flags = [] }: UpSettings): string | undefined {
  if (!hasStoredObjects(dir) || flags.some((flag) => flag.startsWith('--tls-cert='))) return undefined
  const { tls } = dir
  const has = (name: string): boolean => existsSync(join(tls, name))
  // A serving certificate needs no key of a CA. Users may bring their own, and Kobe's first release stored nothing else.
  if (has('rotate') || (!has('ca.key') && has('serving.crt') && has('serving.key'))) return undefined
  return [CA_FILE, 'ca.key'].map((name) => join(tls, name)).find((path) => !existsSync(path))
}

/** Throws if a file of Kobe's CA is empty or lost. The start would create a new CA, and overwrite the other file. */
export function requireIntactAuthority(dir: StateDir, settings: UpSettings, tlsCert: string | undefined): void {
  const [empty] = emptyAuthorityFiles(dir)
  const file = empty ?? (tlsCert === undefined ? missingAuthorityFile(dir, settings) : undefined)
  if (file === undefined) return
  const prepare = empty === undefined ? `mkdir -p -m 700 ${shellQuoted(dir.tls)}` : `rm ${shellQuoted(empty)}`
  throw new UserError(`Kobe does not start, because ${file} is ${empty === undefined ? 'missing' : 'empty'}`, {
    why: 'the file belongs to the CA that existing kubeconfigs and clients trust',
    fix: 'restore the file from a complete backup. Or run this command to request a new CA, start Kobe, and fetch the kubeconfigs again:',
    run: `${prepare} && echo 1s > ${shellQuoted(join(dir.tls, 'rotate'))}`,
    exitCode: EXIT.unavailable,
  })
}

async function findDamagedMembers(dir: StateDir) {
  const damaged = []
  for (const name of memberNames(dir)) {
    const folder = join(dir.members, name)
    const files = await damagedFiles(folder)
    if (files.length > 0) damaged.push({ name, folder, files })
  }
  return damaged
}

/**
 * Deletes the free members of pools that have damaged files, so that their pools replace them. Returns the lines of a
 * message for the user.
 * IMPORTANT: call it before the operator starts, which would end the lease of a damaged member and delete its files.
 * @throws UserError if a damaged member may hold somebody's data. Nothing is deleted then.
 */
export async function settleDamagedMembers(client: KubeClient, dir: StateDir, namespace: string): Promise<string[]> {
  const damaged = await findDamagedMembers(dir)
  if (damaged.length === 0) return []
  // After a loss of the host's latest writes, a member that looks free may have been leased.
  const instances = hasNewLoss(dir) ? undefined : await ignoreNotFound(client.list(CLUSTER_INSTANCES, { namespace }))
  const free = (instances?.items ?? []).filter(
    ({ spec, status }) => spec.poolRef && status?.leaseRef === undefined && status?.phase !== InstancePhase.Leased,
  )
  const inUse = damaged.filter(({ name }) => !free.some(({ metadata }) => metadata.name === name))
  if (inUse.length > 0)
    throw new UserError('Kobe does not start, because it would destroy a damaged cluster that may be in use', {
      why: `these files are empty, missing or damaged: ${inUse.flatMap(({ files }) => files).join(', ')}`,
      fix: 'restore the files from a backup. Or run this command, which gives up only the damaged clusters, and start Kobe again:',
      run: `rm -r ${inUse.map(({ folder }) => shellQuoted(folder)).join(' ')}`,
      exitCode: EXIT.unavailable,
    })
  for (const { name, folder } of damaged) {
    const { metadata } = free.find((instance) => instance.metadata.name === name) ?? {}
    // The folder goes first, because a member whose ClusterInstance is gone no longer counts as free at the next start.
    await rm(folder, { recursive: true, force: true })
    if (metadata !== undefined) await deleteExact(client, CLUSTER_INSTANCES, metadata, metadata.uid)
  }
  return damaged.map(
    ({ name, files }) => `Kobe replaces the free cluster ${name}, because of damage to ${files.join(', ')}.`,
  )
}

/** Returns the messages about the damage that the host API server has found at its start. */
export function damageNotes(
  { damaged, rewritten = [], lostWrites }: HostHandle,
  kubeconfig: string,
): (string | string[])[] {
  const repaired = `Kobe has repaired ${rewritten.join(', ')}. No object was lost, but the host API has new keys, so copies of ${kubeconfig} no longer work.`
  return [
    ...(rewritten.length > 0 ? [repaired] : []),
    ...(damaged.length > 0 ? [setAsideNote(damaged, kubeconfig)] : []),
    ...(lostWrites === undefined ? [] : [lostWrites]),
  ]
}

function setAsideNote(damaged: readonly string[], kubeconfig: string): string[] {
  return [
    'The storage of the host API is damaged. These objects were set aside:',
    ...damaged.map((object) => `  ${object}`),
    'Everything else is available, and the clusters of these objects are kept. To restore an object, create it again from a backup.',
    `To discard it and its clusters: kubectl --kubeconfig ${kubeconfig} delete <kind> <name> -n <namespace>`,
  ]
}
