/** Finds what is left of an embedded member on this machine: its process, its files and its port. */

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from 'node:tls'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { codeOf } from '../../base/error-code.ts'
import { unbracketed } from '../../base/unbracketed.ts'
import { type Inspection, isRecorded, lookupFailed, type SubjectState } from '../../core/cleanup/inspection.ts'
import type { MemberTarget } from '../backend.ts'
import { folderNames } from './launcher.ts'
import { memberUrl } from './lifecycle/launch-state.ts'
import { isAlive } from './processes/process-identity.ts'
import { openMemberFolder } from './records/member-folder.ts'
import { CorruptRecordError, type MemberRecord } from './records/member-record.ts'

type Presence = Pick<SubjectState, 'state' | 'how'>

const HANDSHAKE_TIMEOUT_MS = 3_000

export async function inspect(membersDir: string, target: MemberTarget): Promise<Inspection> {
  const manifest = target.creationManifest ?? []
  const { ino } = await stat(membersDir, { bigint: true })
  // The member must have been created in this very state folder. Seen from another machine or folder, all of its parts
  // would wrongly appear to be gone.
  const foreign = manifest.find(
    ({ kind, uid }) => kind === 'Directory' && !(uid.startsWith(membersDir) && uid.endsWith(`@${ino}`)),
  )
  if (foreign)
    throw new Error(
      `${foreign.name} was created in another state folder, or this one was moved or restored from a backup, so a copy may exist. Run the operator on the original folder, or remove all copies and release the quarantine`,
    )
  const folders = await foldersOf(membersDir, target.uid)
  const home = join(membersDir, target.name)
  const record = folders.get(home)
  if (record === undefined && manifest.length === 0) throw new Error(`${home} does not hold this member`)
  if (record?.isolation === 'shared')
    return [{ subject: 'process', state: 'retained', how: 'it is shared with other members' }]
  const unrecorded = [
    ...(record === undefined ? [] : await runningParts(home, record)),
    ...[...folders.keys()].map((path) => ({ kind: 'Directory', name: path, uid: `${path}@${ino}` })),
  ].filter(({ uid }) => !isRecorded(manifest, uid))
  const parts = await Promise.all([...manifest, ...unrecorded].map((entry) => lookUp(entry, target.uid)))
  const how = `no other directory in ${membersDir} belongs to UID ${target.uid}`
  return unrecorded.length > 0 ? parts : [...parts, { subject: 'survivors', state: 'absent', how }]
}

/** Returns the records of all folders that belong to the member with this UID, keyed by path. They include copied and renamed folders. */
async function foldersOf(membersDir: string, uid: string): Promise<Map<string, MemberRecord>> {
  const folders = new Map<string, MemberRecord>()
  for (const name of await folderNames(membersDir)) {
    const folder = openMemberFolder(join(membersDir, name))
    const record = await folder.readRecord().catch((error: unknown) => {
      // A corrupt record is skipped, so that another member's folder cannot block this inspection. The member's own
      // folder is still checked through its creation manifest.
      if (!(error instanceof CorruptRecordError)) throw error
    })
    if (record?.uid === uid) folders.set(folder.path, record)
  }
  return folders
}

async function runningParts(path: string, record: MemberRecord): Promise<ManifestEntry[]> {
  // The certificate of a member that is being destroyed cannot be read reliably, because its key files may already be deleted.
  if (record.desired === 'Destroyed') return []
  const { fingerprint256 } = new X509Certificate((await openMemberFolder(path).readPki()).servingCert)
  const port = { kind: 'Port', name: new URL(memberUrl(record)).host, uid: fingerprint256.replaceAll(':', '') }
  const identity = record.launch?.process
  if (identity === undefined) return [port]
  return [{ kind: 'Process', name: String(identity.pid), uid: `${identity.pid}@${identity.startTime}` }, port]
}

const LOOKUPS: Readonly<
  Record<string, readonly [string, (entry: ManifestEntry, member: string) => Promise<Presence>]>
> = {
  Process: ['process', processPresence],
  Directory: ['files', directoryPresence],
  Port: ['port', portPresence],
}

async function lookUp(entry: ManifestEntry, member: string): Promise<SubjectState> {
  const [subject = entry.kind, presenceOf] = LOOKUPS[entry.kind] ?? []
  if (presenceOf === undefined) return lookupFailed(subject, 'not a part of an embedded member', entry)
  try {
    return { subject, entry, ...(await presenceOf(entry, member)) }
  } catch (error) {
    return lookupFailed(subject, error, entry)
  }
}

async function processPresence({ name, uid }: ManifestEntry): Promise<Presence> {
  return (await isAlive({ pid: Number(name), startTime: uid.slice(name.length + 1) }))
    ? { state: 'present', how: 'still running' }
    : { state: 'absent', how: 'no process has this PID and start time' }
}

async function directoryPresence({ name }: ManifestEntry, member: string): Promise<Presence> {
  const folder = openMemberFolder(name)
  if ((await folder.list()) === undefined) return { state: 'absent', how: 'the directory does not exist' }
  const owner = (await folder.readRecord())?.uid ?? member
  return owner === member
    ? { state: 'present', how: 'still exists' }
    : { state: 'absent', how: `the name now belongs to UID ${owner}` }
}

/**
 * Reports whether the member still listens on its port. Ports are reused, so the listener is identified by its
 * certificate. Nothing is sent after the TLS handshake.
 */
async function portPresence({ name, uid }: ManifestEntry): Promise<Presence> {
  const gone: Presence = { state: 'absent', how: "nothing on this port presents the cluster's certificate" }
  const { hostname, port } = new URL(`https://${name}`)
  const socket = connect({ host: unbracketed(hostname), port: Number(port), rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS) })
    const fingerprint = socket.getPeerX509Certificate()?.fingerprint256.replaceAll(':', '')
    return fingerprint === uid ? { state: 'present', how: 'still listening' } : gone
  } catch (error) {
    // An ERR_SSL error means that the listener speaks another protocol, so it is not the member.
    if (/^(ECONNREFUSED|ERR_SSL_)/.test(codeOf(error))) return gone
    throw error
  } finally {
    socket.destroy()
  }
}
