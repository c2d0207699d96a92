/**
 * Decides the next step for an embedded member, as a pure function of its record and of what is observed. The first
 * case that applies wins:
 * - The member has failed earlier or is being destroyed: it is Failed.
 * - It answers: it is Running.
 * - Its process is alive: it is Provisioning, and is killed if it does not answer within the start timeout.
 * - It has been ready, and its data was only in memory or in a container: it is Failed, even after a deliberate stop.
 * - Its storage is unusable, or its container has ended: it is Failed, and nothing is deleted.
 * - It has crashed five times without ever answering, and the last cause is not temporary: it is Failed.
 * - Otherwise it is started when its backoff is over.
 */

import { slowStartMessage } from '../../../api/member-messages.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import type { FailureCode, FailureRecord, Launch, MemberRecord, ReadyRecord } from '../records/member-record.ts'
import { NODE_CONTAINER } from '../records/member-record.ts'

/** The state of a member's process. `Absent` means that no process of the current launch is left. */
export type Liveness = 'Absent' | 'Starting' | 'Ready'

export interface MemberObservation {
  readonly liveness: Liveness
  readonly ready?: ReadyRecord
  readonly failure?: FailureRecord
  /** The component that the member's start is waiting for, such as `etcd`. */
  readonly awaited?: string | undefined
  /** The last line of the member's log. */
  readonly lastLogLine?: string
}

export interface MemberStep {
  readonly state: 'Provisioning' | 'Running' | 'Failed'
  readonly message: string
  readonly action: 'None' | 'Start' | 'Kill'
  /** The record to write. It is the same object if nothing changed. */
  readonly record: MemberRecord
  /** A description of each stored object that the member found corrupt at its start. */
  readonly damaged?: readonly string[]
  readonly lostWrites?: string
  /** The time at which to check the member again if no event arrives, in epoch milliseconds. */
  readonly lookAgainAt?: number
}

/** A process that is not ready within this time is stuck. */
export const startTimeoutMs = 30_000
/**
 * The time after which a member's message names the step that its start is waiting for. The steps of a faster start are
 * not worth a status write or a line in a job's log.
 */
const slowStartMs = 15_000
/** A member that has been ready and has run this long starts counting its crashes anew. */
export const lastedAfterMs = 60_000
/**
 * The failures after which a member is not restarted. A restart would fail in the same way, and must not touch an
 * unusable storage file.
 */
const lastingCodes: ReadonlySet<FailureCode> = new Set(['StorageCorrupt', 'StorageTooNew', 'ContainerEnded'])
/** The failures whose cause is external and may go away, so the member is restarted without limit. */
const passingCodes: ReadonlySet<FailureCode> = new Set(['PortTaken', 'NoSpace', 'StorageLocked'])
const maxCrashesBeforeReady = 5
const maxBackoffMs = 30_000

/** Returns the delay before a crashed member is restarted. The first restart is immediate, because the member may be in use. */
export function restartDelayMs(crashes: number): number {
  return backoffMs(crashes - 1, { baseMs: 500, maxMs: maxBackoffMs })
}

export function planMember(record: MemberRecord, observed: MemberObservation, now: number): MemberStep {
  if (record.failure !== undefined) return failed(record, record.failure.code, record.failure.message)
  if (record.desired === 'Destroyed')
    return { state: 'Failed', message: `${record.name} is being destroyed`, action: 'None', record }
  if (record.launch === undefined) return losesData(record) ? dataLost(record) : planStart(record, now)
  if (observed.liveness === 'Ready' && observed.ready !== undefined)
    return running(record, record.launch, observed.ready)
  if (observed.liveness !== 'Absent') return starting(record, record.launch.at, observed.awaited, now)
  return ended(record, observed, now)
}

function running(record: MemberRecord, launch: Launch, ready: ReadyRecord): MemberStep {
  const known = record.everReady && launch.process !== undefined
  return omitUndefined({
    state: 'Running',
    message: `answers on port ${ready.port}, process ${ready.process.pid}`,
    action: 'None',
    damaged: ready.damaged,
    lostWrites: ready.lostWrites,
    record: known
      ? record
      : { ...record, everReady: true, port: ready.port, launch: { ...launch, process: ready.process } },
  })
}

function starting(record: MemberRecord, startedAt: number, awaited: string | undefined, now: number): MemberStep {
  const timeoutMs = record.isolation === 'container' ? NODE_CONTAINER.startTimeoutMs : startTimeoutMs
  const deadline = startedAt + timeoutMs
  if (now < deadline) {
    const message = awaited && now >= startedAt + slowStartMs ? slowStartMessage(awaited) : startingMessage(record)
    return { state: 'Provisioning', message, action: 'None', record, lookAgainAt: deadline }
  }
  const seconds = timeoutMs / 1000
  const message = `its process did not answer within ${seconds} s of its start and is stopped${awaited ? `; it was waiting for ${awaited}` : ''}`
  const lastCrash = { code: 'StartFailed', message } as const
  return { state: 'Provisioning', message, action: 'Kill', record: { ...record, lastCrash } }
}

function startingMessage({ crashes, lastCrash }: MemberRecord): string {
  if (crashes === 0 || lastCrash === undefined) return 'its process is starting'
  return `its process is starting again after ${plural(crashes, 'crash', 'crashes')}; the last one: ${lastCrash.message}`
}

function ended(record: MemberRecord, observed: MemberObservation, now: number): MemberStep {
  const { failure } = observed
  if (losesData(record)) return dataLost(record, failure?.message)
  if (failure !== undefined && lastingCodes.has(failure.code)) return failed(record, failure.code, failure.message)
  return planStart(withCrash(record, crashOf(record, observed), now), now)
}

/** Reports whether a restart would silently lose the member's data, because that data was only in memory or in a container. */
function losesData({ everReady, storage, isolation }: MemberRecord): boolean {
  return everReady && (storage === 'memory' || isolation === 'container')
}

function dataLost(record: MemberRecord, containerEnd = 'its container is gone'): MemberStep {
  if (record.isolation === 'container') return failed(record, 'DataLost', containerEnd)
  return failed(record, 'DataLost', 'its process ended, and with it the objects that it kept in memory only')
}

function crashOf(record: MemberRecord, observed: MemberObservation): NonNullable<MemberRecord['lastCrash']> {
  if (observed.failure !== undefined) return { code: observed.failure.code, message: observed.failure.message }
  if (record.lastCrash !== undefined && observed.lastLogLine === undefined) return record.lastCrash
  const said = observed.lastLogLine === undefined ? 'and left no message' : `after it logged: ${observed.lastLogLine}`
  return { code: 'StartFailed', message: `its process ended ${said}` }
}

/**
 * Returns the record with a crash counted and the next start scheduled. The launch is removed from the record, so that
 * the same crash is not counted again.
 */
export function withCrash(
  record: MemberRecord,
  lastCrash: NonNullable<MemberRecord['lastCrash']>,
  now: number,
): MemberRecord {
  const { launch, ...rest } = record
  const lasted = launch !== undefined && record.everReady && now - launch.at >= lastedAfterMs
  const crashes = lasted ? 1 : record.crashes + 1
  return { ...rest, crashes, lastCrash, nextStartAt: now + restartDelayMs(crashes) }
}

function planStart(record: MemberRecord, now: number): MemberStep {
  const { lastCrash, crashes } = record
  if (lastCrash !== undefined && isHopeless(record))
    return failed(record, lastCrash.code, `gave up after ${crashes} starts: ${lastCrash.message}`)
  const waitMs = record.nextStartAt - now
  // A wait that exceeds the maximum backoff means that the clock was set back, so the member starts at once.
  if (waitMs <= 0 || waitMs > maxBackoffMs)
    return { state: 'Provisioning', message: startingMessage(record), action: 'Start', record }
  const message = `starts again in ${Math.ceil(waitMs / 1000)} s after ${plural(crashes, 'crash', 'crashes')}; the last one: ${lastCrash?.message}`
  return { state: 'Provisioning', message, action: 'None', record, lookAgainAt: record.nextStartAt }
}

/** Reports whether to give up on a member: it has never been ready, has crashed too often, and the last cause was not temporary. */
function isHopeless({ everReady, crashes, lastCrash }: MemberRecord): boolean {
  const passing = lastCrash === undefined || passingCodes.has(lastCrash.code)
  return !everReady && !passing && crashes >= maxCrashesBeforeReady
}

function failed(record: MemberRecord, code: string, message: string): MemberStep {
  const next = record.failure === undefined ? { ...record, failure: { code, message } } : record
  return { state: 'Failed', message, action: 'None', record: next }
}
