/**
 * Stops and destroys embedded members, first gracefully and then by force. `destroy` reports a member as gone only
 * after that has been observed.
 */

import type { MemberFolder } from '../records/member-folder.ts'
import { CorruptRecordError, type MemberRecord } from '../records/member-record.ts'
import { type RemovalState, removed } from './launch-state.ts'
import { folderOf, isLaunched, type MemberControl } from './member-control.ts'

/** The grace period before a member is killed. */
const killAfterMs = 5000

export interface Removals {
  /**
   * The members whose stop could not be recorded, for example because the disk is full. They must not be restarted as
   * if they had crashed.
   */
  readonly unrecordedStops: Set<string>
  stop(name: string, uid: string): Promise<RemovalState>
  /** Stops a member and deletes its folder. An undefined `uid` matches any member with this name. */
  destroy(name: string, uid: string | undefined): Promise<RemovalState>
}

export function createRemovals(control: MemberControl): Removals {
  /** The time at which each member was first asked to stop, in monotonic milliseconds. */
  const askedAt = new Map<string, number>()
  const endProcess = async (folder: MemberFolder, record: MemberRecord): Promise<readonly string[]> => {
    if (!isLaunched(record)) return []
    const now = control.clock.monotonic()
    const asked = askedAt.getOrInsert(record.name, now)
    const left = await control.runners[record.isolation].stop(folder, record, now - asked >= killAfterMs)
    if (left.length === 0) askedAt.delete(record.name)
    else control.wakeups.after(record.name, Math.max(asked + killAfterMs - now, lookAgainMs))
    return left
  }
  const unrecordedStops = new Set<string>()
  return {
    unrecordedStops,
    stop: (name, uid) => stop(control, { name, uid, endProcess }, unrecordedStops),
    destroy: (name, uid) => destroy(control, { name, uid, endProcess }),
  }
}

/** The minimum delay before a stopping member is checked again. Even after SIGKILL, a process takes a moment to disappear. */
const lookAgainMs = 100

interface Removal {
  readonly name: string
  readonly uid: string | undefined
  readonly endProcess: (folder: MemberFolder, record: MemberRecord) => Promise<readonly string[]>
}

async function stop(
  control: MemberControl,
  { name, uid, endProcess }: Removal,
  unrecordedStops: Set<string>,
): Promise<RemovalState> {
  const folder = folderOf(control, name)
  const record = await readRecordOrProblem(folder)
  // A process whose record is corrupt ends by itself within seconds.
  if (typeof record === 'string') return (await folder.isServed()) ? { gone: false, remaining: [record] } : removed
  if (record === undefined || record.uid !== uid) return removed
  if (outlivesStops(record)) return removed
  const stopping = record.desired === 'Running' ? { ...record, desired: 'Stopped' as const } : record
  const save = (next: MemberRecord) =>
    folder.writeRecord(next).catch((error: unknown) => {
      if (!unrecordedStops.has(name))
        control.log.warn({ member: name, err: error }, 'cannot record that a member is stopped')
      unrecordedStops.add(name)
    })
  if (stopping !== record) await save(stopping)
  const remaining = await endProcess(folder, stopping)
  if (remaining.length > 0) return { gone: false, remaining }
  if (isLaunched(stopping)) await save(withoutLaunch(stopping))
  control.wakeups.cancel(name)
  return removed
}

/**
 * Reports whether a stop leaves the member running. A container cannot be started again, so it keeps running if its
 * cluster must survive a restart of Kobe, which storage `sqlite` requests.
 */
const outlivesStops = ({ isolation, storage, desired }: MemberRecord): boolean =>
  isolation === 'container' && storage === 'sqlite' && desired === 'Running'

function withoutLaunch({ launch, ...rest }: MemberRecord): MemberRecord {
  return rest
}

async function destroy(control: MemberControl, { name, uid, endProcess }: Removal): Promise<RemovalState> {
  const folder = folderOf(control, name)
  const record = await readRecordOrProblem(folder)
  if (record === undefined) return removeHalfCreated(folder)
  if (typeof record === 'string') return { gone: false, remaining: [record] }
  // A different UID means that the requested member is already gone.
  if (uid !== undefined && record.uid !== uid) return removed
  const remaining = await endProcess(folder, await markDestroyed(control, folder, record))
  if (remaining.length > 0) return { gone: false, remaining: [...remaining, folder.path] }
  if (!(await folder.remove())) return { gone: false, remaining: [folder.path] }
  control.wakeups.cancel(name)
  control.log.info({ member: name }, 'destroyed a control plane')
  return removed
}

/**
 * Reads a member's record, or returns the error message if it is corrupt. A corrupt record does not show whose folder
 * this is, so the folder is left for an administrator.
 */
async function readRecordOrProblem(folder: MemberFolder): Promise<MemberRecord | string | undefined> {
  try {
    return await folder.readRecord()
  } catch (error) {
    if (error instanceof CorruptRecordError) return error.message
    throw error
  }
}

/** Removes a folder that has no record, such as that of a member whose creation was interrupted. */
async function removeHalfCreated(folder: MemberFolder): Promise<RemovalState> {
  if ((await folder.list()) === undefined || (await folder.remove())) return removed
  return { gone: false, remaining: [folder.path] }
}

/** Records that the member is being destroyed, so that it is not restarted if the operator crashes before the removal is done. */
async function markDestroyed(
  control: MemberControl,
  folder: MemberFolder,
  record: MemberRecord,
): Promise<MemberRecord> {
  if (record.desired === 'Destroyed') return record
  const marked = { ...record, desired: 'Destroyed' as const }
  try {
    await folder.writeRecord(marked)
  } catch (error) {
    // The removal continues if the write fails. On a full disk, removing the member is what frees the space.
    control.log.warn({ member: record.name, err: error }, 'cannot write down that a member is being destroyed')
  }
  return marked
}
