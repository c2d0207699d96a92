/**
 * Replaces the objects of an unused member with a copy, which is a snapshot or a fork. The member restarts on the same
 * port with the same keys.
 */
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { MemberFolder } from '../records/member-folder.ts'
import { type MemberRecord, memberFile, STORAGE_LIMIT_BYTES } from '../records/member-record.ts'
import type { LaunchState } from './launch-state.ts'
import { folderOf, inspectMember, isLaunched, type MemberControl } from './member-control.ts'

export interface Load {
  readonly name: string
  readonly uid: string
  /** The ID of the copy. A member that already has the copy with this ID is not loaded again. */
  readonly id: string
  /** Writes the copy to `path`. That file is in the member's own folder, so that it is deleted with the member. */
  write(path: string): Promise<void>
}

const stopTimeoutMs = 10_000
const stopPollMs = 5
/**
 * The factor by which a copy's file may exceed the member's storage limit. The file also contains the objects' names,
 * and the API server's own writes may exceed the limit.
 */
const sizeMargin = 1.5

/**
 * Restarts a member with a copy in place of its objects. The copy is loaded once the returned state is `Running`.
 * Returns undefined if there is no such member.
 */
export async function loadMember(control: MemberControl, load: Load): Promise<LaunchState | undefined> {
  const folder = folderOf(control, load.name)
  const record = await folder.readRecord()
  if (record?.uid !== load.uid) return undefined
  const path = join(folder.path, memberFile.copy)
  if (record.copyOf !== load.id) {
    await load.write(path)
    const limit = STORAGE_LIMIT_BYTES[record.isolation]
    if ((await stat(path)).size > limit * sizeMargin)
      throw new Error(`the copy is larger than the ${limit >> 20} MiB that this member can hold`)
    if (record.storage === 'sqlite') await folder.persist()
    // The old process must be gone first. It has the storage file open, and its answers would be mistaken for those of
    // the restarted member.
    await endProcess(control, folder, record)
    const { launch, ...stopped } = record
    await folder.writeRecord({ ...stopped, copyOf: load.id, everReady: false, crashes: 0, nextStartAt: 0 })
  }
  const state = await inspectMember(control, load.name, load.uid)
  if (state?.state === 'Running') await rm(path, { force: true })
  return state
}

async function endProcess(
  { runners, clock }: MemberControl,
  folder: MemberFolder,
  record: MemberRecord,
): Promise<void> {
  if (!isLaunched(record)) return
  const deadline = clock.monotonic() + stopTimeoutMs
  // A member's own process is killed, because its objects are not needed. A shared process is not, because it also hosts other members.
  const force = record.isolation === 'process'
  while ((await runners[record.isolation].stop(folder, record, force)).length > 0) {
    if (clock.monotonic() > deadline) throw new Error(`${record.name} did not stop within ${stopTimeoutMs / 1000} s`)
    await clock.after(stopPollMs)
  }
}
