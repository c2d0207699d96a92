/** Creates and starts embedded members, as `planMember` decides. The caller must serialize the calls for each member. */
import { randomBytes } from 'node:crypto'
import { copyFile, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import { createKeyedQueue, type KeyedQueue } from '../../../base/keyed-queue.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Pki } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { type MemberFolder, openMemberFolder } from '../records/member-folder.ts'
import { CorruptRecordError, type Isolation, type MemberRecord, memberFile } from '../records/member-record.ts'
import type { LaunchSpec } from './launch-spec.ts'
import { describeLaunchError, type LaunchState, memberUrl } from './launch-state.ts'
import { type MemberObservation, type MemberStep, planMember, withCrash } from './member-plan.ts'
import type { LaunchedRecord, MemberRunner } from './member-runner.ts'
import type { Wakeups } from './wakeups.ts'

export interface MemberControl {
  readonly stateDir: string
  readonly maxMembers: number
  readonly nodePath: string
  readonly webhookAllow?: readonly string[]
  readonly clock: Clock
  readonly log: Log
  readonly runners: Readonly<Record<Isolation, MemberRunner>>
  readonly wakeups: Wakeups
  /** A queue that serializes the creation of members, so that concurrent creations cannot exceed `maxMembers`. */
  readonly admission: KeyedQueue
}

type MemberControlOptions = Pick<
  MemberControl,
  'stateDir' | 'clock' | 'log' | 'runners' | 'wakeups' | 'webhookAllow'
> & {
  readonly maxMembers?: number
  readonly nodePath?: string
}

const defaultMaxMembers = 500

export function createMemberControl(options: MemberControlOptions): MemberControl {
  return {
    ...options,
    maxMembers: options.maxMembers ?? defaultMaxMembers,
    nodePath: options.nodePath ?? process.execPath,
    admission: createKeyedQueue(),
  }
}

export function folderOf(control: MemberControl, name: string): MemberFolder {
  return openMemberFolder(join(control.stateDir, name))
}

export function isLaunched(record: MemberRecord): record is LaunchedRecord {
  return record.launch !== undefined
}

export async function ensureMember(control: MemberControl, spec: LaunchSpec): Promise<LaunchState> {
  const folder = folderOf(control, spec.name)
  try {
    const found = await folder.readRecord()
    if (found !== undefined && found.uid !== spec.uid) return heldByAnother(found)
    if (found === undefined && spec.mustExist)
      return { state: 'Failed', code: 'FilesMissing', message: `${folder.path} is gone` }
    const record = found === undefined ? await createMember(control, folder, spec) : wishRunning(found, spec)
    if (record === undefined) return noRoom(control)
    return await stepMember(control, folder, withWorkloads(record, spec), found)
  } catch (error) {
    return describeLaunchError(expected(error), folder.path, control.nodePath)
  }
}

/** Reports a member's state, and restarts it if it has crashed. Returns undefined if there is no such member. */
export async function inspectMember(
  control: MemberControl,
  name: string,
  uid: string | undefined,
): Promise<LaunchState | undefined> {
  const folder = folderOf(control, name)
  const record = await folder.readRecord()
  if (record === undefined || (uid !== undefined && record.uid !== uid)) return undefined
  if (record.desired === 'Stopped')
    return { state: 'Provisioning', message: `${name} is stopped`, storage: record.storage }
  try {
    return await stepMember(control, folder, record)
  } catch (error) {
    return describeLaunchError(expected(error), folder.path, control.nodePath)
  }
}

/** Reports a member's state like `inspectMember`, but changes nothing, so a dead member is not restarted. */
export async function peekMember(control: MemberControl, name: string, uid: string): Promise<LaunchState | undefined> {
  const folder = folderOf(control, name)
  const record = await folder.readRecord()
  if (record?.uid !== uid) return undefined
  return describeStep(planMember(record, await observe(control, folder, record), control.clock.now()))
}

/**
 * Returns the error if it is a system error or a corrupt record, which the caller reports as a state. Any other error
 * is a bug and is rethrown.
 */
function expected(error: unknown): Error {
  if (error instanceof CorruptRecordError) return error
  if (error instanceof Error && 'syscall' in error) return error
  throw error
}

/**
 * Returns the record with which a deliberately stopped member starts again. It has the currently requested version,
 * tokens and port. Any other record is returned unchanged.
 */
function wishRunning(record: MemberRecord, spec: LaunchSpec): MemberRecord {
  if (record.desired !== 'Stopped') return record
  const { failure, lastCrash, ...rest } = record
  const { version, tokens = [], port = record.port } = spec
  return {
    ...rest,
    ...(version === undefined ? {} : { version }),
    tokens,
    port,
    desired: 'Running',
    crashes: 0,
    nextStartAt: 0,
  }
}

/**
 * Updates the number of simulated nodes in the record. The change takes effect at the next start, so an existing member
 * gets the setting without being replaced.
 */
function withWorkloads(record: MemberRecord, { simulatedNodes }: LaunchSpec): MemberRecord {
  return simulatedNodes === undefined || simulatedNodes === record.simulatedNodes
    ? record
    : { ...record, simulatedNodes }
}

function withWebhookAllow(record: MemberRecord, { webhookAllow }: MemberControl): MemberRecord {
  return webhookAllow === undefined || webhookAllow.join() === (record.webhookAllow ?? []).join()
    ? record
    : { ...record, webhookAllow }
}

function heldByAnother(record: MemberRecord): LaunchState {
  const message = `the name ${record.name} is held by another member (UID ${record.uid}); it must be destroyed first`
  return { state: 'Failed', code: 'NameHeld', message }
}

function noRoom(control: MemberControl): LaunchState {
  const message = `${control.maxMembers} of ${control.maxMembers} members exist on this host; raise the limit or wait for one to go`
  return { state: 'Unschedulable', code: 'MembersExhausted', message }
}

async function createMember(
  control: MemberControl,
  folder: MemberFolder,
  spec: LaunchSpec,
): Promise<MemberRecord | undefined> {
  const admitted = await control.admission.run('create', () => takePlace(control, folder))
  if (!admitted) return undefined
  await folder.create(() => makePki(spec))
  const record: MemberRecord = omitUndefined({
    schema: 1,
    name: spec.name,
    uid: spec.uid,
    isolation: spec.isolation ?? 'process',
    storage: spec.storage,
    version: spec.version,
    host: spec.host ?? '127.0.0.1',
    port: spec.port ?? 0,
    tokens: spec.tokens ?? [],
    simulation: spec.simulation,
    node: spec.node,
    strictWebhooks: spec.strictWebhooks,
    strictOwners: spec.strictOwners,
    awaitsAddons: spec.awaitsAddons,
    copyOf: await placeCopy(folder, spec),
    desired: 'Running',
    everReady: false,
    crashes: 0,
    nextStartAt: 0,
  })
  if (spec.storage === 'sqlite') await folder.persist()
  // The record is not written yet. The first launch follows at once and writes it.
  return record
}

/**
 * Copies the requested snapshot into the member's folder and returns its ID. If the snapshot's file is missing, the
 * member starts empty, and the `load` call that follows reports the problem.
 */
async function placeCopy(folder: MemberFolder, { copy }: LaunchSpec): Promise<string | undefined> {
  if (copy === undefined) return undefined
  try {
    await copyFile(copy.path, join(folder.path, memberFile.copy))
    return copy.id
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

/**
 * Creates the member's folder, or returns false if `maxMembers` is reached. The folder reserves the slot, because the
 * next creation counts folders.
 */
async function takePlace(control: MemberControl, folder: MemberFolder): Promise<boolean> {
  await mkdir(control.stateDir, { recursive: true, mode: 0o700 })
  if ((await folder.list()) !== undefined) return true
  const entries = await readdir(control.stateDir, { withFileTypes: true })
  if (entries.filter((entry) => entry.isDirectory()).length >= control.maxMembers) return false
  await mkdir(folder.path, { mode: 0o700 })
  return true
}

/**
 * Creates the member's CA and certificates. The X.509 code is imported on first use, because it is slow to load and
 * most starts of an operator create no member.
 */
export async function makePki(spec: LaunchSpec): Promise<Pki> {
  const { createPki } = await import('../../../embedded-kubernetes/control-plane/index.ts')
  return createPki({ hosts: sansOf(spec) })
}

function sansOf(spec: LaunchSpec): string[] {
  const names = ['localhost', '127.0.0.1', '::1', spec.host ?? '127.0.0.1', ...(spec.extraSans ?? [])]
  return [...new Set(names)]
}

/**
 * Observes a member, plans its next step and carries that step out. `written` is the record that is on disk, which may
 * differ from `record`.
 */
async function stepMember(
  control: MemberControl,
  folder: MemberFolder,
  record: MemberRecord,
  written: MemberRecord | undefined = record,
): Promise<LaunchState> {
  const step = planMember(
    withWebhookAllow(record, control),
    await observe(control, folder, record),
    control.clock.now(),
  )
  if (step.action === 'Start') return start(control, folder, step.record)
  if (step.record !== written) await folder.writeRecord(step.record)
  // Lost writes are logged only once for each start. The member's first answer sets `launch.process`, so later steps skip this.
  if (step.lostWrites !== undefined && record.launch?.process === undefined)
    control.log.warn({ member: record.name, lostWrites: true }, step.lostWrites)
  if (step.action === 'Kill' && isLaunched(step.record))
    await control.runners[record.isolation].stop(folder, step.record, true)
  if (step.lookAgainAt !== undefined) control.wakeups.after(record.name, step.lookAgainAt - control.clock.now())
  return describeStep(step)
}

async function observe(control: MemberControl, folder: MemberFolder, record: MemberRecord): Promise<MemberObservation> {
  return isLaunched(record) ? control.runners[record.isolation].observe(folder, record) : { liveness: 'Absent' }
}

function describeStep({ state, message, record, damaged, lostWrites }: MemberStep): LaunchState {
  const pid = record.launch?.process?.pid
  return {
    state,
    message,
    storage: record.storage,
    ...troubleOf(record, state),
    ...(pid === undefined || state === 'Failed' ? {} : { pid }),
    ...(state === 'Running' ? { url: memberUrl(record) } : {}),
    ...(damaged === undefined ? {} : { damaged }),
    ...(lostWrites === undefined ? {} : { lostWrites }),
  }
}

function troubleOf({ failure, lastCrash, crashes }: MemberRecord, state: MemberStep['state']): Partial<LaunchState> {
  if (failure !== undefined) return { code: failure.code }
  if (state !== 'Provisioning' || crashes === 0 || lastCrash === undefined) return {}
  return { code: lastCrash.code, lastCrash: lastCrash.message }
}

/**
 * Starts a member's process. The launch is recorded first, so that the process can be found if the operator crashes.
 * The PID and port are recorded once the member responds.
 */
async function start(control: MemberControl, folder: MemberFolder, record: MemberRecord): Promise<LaunchState> {
  const { clock, wakeups } = control
  const launched = { ...record, launch: { id: randomBytes(16).toString('hex'), at: clock.now() } }
  await folder.writeRecord(launched)
  try {
    const { pid } = await control.runners[record.isolation].start(folder, launched)
    control.log.info({ member: record.name, pid }, 'started a control plane')
    const step = planMember(launched, { liveness: 'Starting' }, launched.launch.at)
    if (step.lookAgainAt !== undefined) wakeups.after(record.name, step.lookAgainAt - launched.launch.at)
    return { ...describeStep(step), pid }
  } catch (error) {
    return startRefused(control, folder, { record: launched, error })
  }
}

async function startRefused(
  control: MemberControl,
  folder: MemberFolder,
  { record, error }: { readonly record: MemberRecord; readonly error: unknown },
): Promise<LaunchState> {
  const state = describeLaunchError(expected(error), folder.path, control.nodePath)
  const code = state.state === 'Unschedulable' ? 'NoSpace' : 'StartFailed'
  const next = withCrash(record, { code, message: state.message }, control.clock.now())
  await folder.writeRecord(next)
  control.wakeups.after(record.name, next.nextStartAt - control.clock.now())
  control.log.warn({ member: record.name, err: error }, 'cannot start a control plane')
  // A member that has been ready may be in use, so an error at its restart leaves it Provisioning instead of failing it.
  return record.everReady ? { ...state, state: 'Provisioning' } : state
}
