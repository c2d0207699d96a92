/**
 * Implements snapshots and forks of embedded members. A snapshot is one file beside the members' folders, named after
 * the golden member that it was saved from. A fork is written directly into the folder of its new member, so that it
 * leaves no copy of a lease's data elsewhere.
 */
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { copyFile, readdir, rm } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { codeOf } from '../../base/error-code.ts'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { moveIntoPlace } from '../../net/write-file.ts'
import type { Backend, CopyState, MemberTarget, SnapshotRef } from '../backend.ts'
import type { Launcher } from './launcher.ts'
import type { Load } from './lifecycle/member-load.ts'

const DOWNLOAD_TIMEOUT_MS = 60_000
const SNAPSHOT_FILE = /^(?<name>[^_]+)_(?<uid>[^_]+)\.snapshot(?:\.tmp)?$/

type Named = Pick<SnapshotRef, 'name' | 'uid'>

/**
 * Returns the path of a snapshot's file. The name is URL-encoded, because it comes from a member's status and must not
 * be able to point to any other file.
 */
export const snapshotPath = (membersDir: string, { name, uid }: Named): string =>
  join(membersDir, `${encodeURIComponent(`${name}_${uid}`)}.snapshot`)

export function createCopies(launcher: Launcher, membersDir: string): Required<Pick<Backend, 'snapshots' | 'fork'>> {
  const load = ({ name, uid }: MemberTarget, id: string, write: Load['write']): Promise<CopyState> =>
    orFailure(async () => {
      const loaded = await launcher.load({ name, uid, id, write })
      if (loaded === undefined) return { state: 'Failed', message: `there is no member ${name}` }
      const { state, message } = loaded
      return { state: state === 'Running' ? 'Done' : state === 'Failed' ? state : 'Copying', message }
    })
  return {
    snapshots: {
      save: (golden, snapshot, secrets) =>
        orFailure(async () => {
          const path = snapshotPath(membersDir, snapshot)
          await download(launcher, golden, { path: `${path}.tmp`, secrets })
          await moveIntoPlace(`${path}.tmp`, path)
          return { state: 'Done', message: `saved in ${path}` }
        }),
      restore: (member, snapshot) =>
        load(member, snapshot.uid, (path) => copyFile(snapshotPath(membersDir, snapshot), path)),
      async remove(snapshot) {
        await removeSnapshot(membersDir, snapshot)
        return { gone: true, remaining: [] }
      },
    },
    fork: (member, source) => load(member, source.uid, (path) => download(launcher, source, { path })),
  }
}

/** Turns an error into the final state Failed. A retry is unlikely to help, because the whole copy happens on this machine. */
const orFailure = (work: () => Promise<CopyState>): Promise<CopyState> =>
  work().catch((error: unknown) => ({ state: 'Failed', message: errorMessage(error) }))

async function download(
  launcher: Launcher,
  { name, uid }: Named,
  { path, secrets }: { readonly path: string; readonly secrets?: readonly string[] },
): Promise<void> {
  const credentials = await launcher.credentials(name, uid)
  if (credentials === undefined) throw new Error(`there is no running member ${name}`)
  const { caCert: ca, adminCert: cert, adminKey: key } = credentials.pki
  const signal = AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS)
  const sent = request(new URL('/copy', credentials.url), { method: 'POST', agent: false, ca, cert, key, signal })
  sent.end(JSON.stringify({ secrets }))
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  // A later error of the request is passed to the response stream, so that the code that reads the response reports it.
  sent.on('error', (error) => response.destroy(error))
  if (response.statusCode !== 200) throw new Error(`${name} cannot be copied: ${await refusalOf(response)}`)
  await pipeline(response, createWriteStream(path, { mode: 0o600 }))
}

async function refusalOf(response: IncomingMessage): Promise<string> {
  const status = parseJson(await text(response))
  return isRecord(status) ? String(status['message']) : `it answers ${response.statusCode}`
}

export async function removeSnapshot(membersDir: string, snapshot: Named): Promise<void> {
  const path = snapshotPath(membersDir, snapshot)
  await Promise.all([path, `${path}.tmp`].map((file) => rm(file, { force: true })))
}

/** Returns the name and UID of each golden member that has a complete or partial snapshot file. */
export async function listSnapshots(membersDir: string): Promise<Named[]> {
  const files = await readdir(membersDir).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return []
    throw error
  })
  return files.flatMap((file) => {
    const { name, uid } = SNAPSHOT_FILE.exec(file)?.groups ?? {}
    return name === undefined || uid === undefined ? [] : [{ name, uid }]
  })
}
