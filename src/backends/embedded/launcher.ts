/**
 * Starts, adopts, restarts and destroys control planes, which by default run in detached processes.
 *
 * A call reports the state that is observed now. Provisioning, restarts and exits continue in the background and are
 * reported through `subscribe`. Each member's state is recorded in its folder, so a launcher may be killed between any
 * two writes, and the next call on that member resumes the work. Calls on one member are serialized.
 */

import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { codeOf } from '../../base/error-code.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { type Pki, renderKubeconfig } from '../../embedded-kubernetes/control-plane/index.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { createContainerRunner } from './containers/container-runner.ts'
import type { LaunchSpec } from './lifecycle/launch-spec.ts'
import { type LaunchState, memberUrl, type RemovalState } from './lifecycle/launch-state.ts'
import {
  createMemberControl,
  ensureMember,
  folderOf,
  inspectMember,
  type MemberControl,
  peekMember,
} from './lifecycle/member-control.ts'
import { type Load, loadMember } from './lifecycle/member-load.ts'
import { createRemovals, type Removals } from './lifecycle/member-removal.ts'
import { createWakeups } from './lifecycle/wakeups.ts'
import { createDetachedProcesses, type DetachedProcessOptions } from './processes/detached-process.ts'
import { createInProcessRunner } from './processes/in-process-runner.ts'
import { createProcessRunner } from './processes/process-runner.ts'
import { openMemberFolder } from './records/member-folder.ts'
import { CorruptRecordError, type MemberRecord } from './records/member-record.ts'
import { createSharedRunner } from './shared/shared-host.ts'

export type { LaunchSpec } from './lifecycle/launch-spec.ts'
export type { LaunchState, RemovalState } from './lifecycle/launch-state.ts'

export interface LauncherOptions extends DetachedProcessOptions {
  /** The directory with one folder for each member. It is created on demand. */
  readonly stateDir: string
  /** The folder of the process that hosts the members with isolation `shared`. The default is `<stateDir>.shared`. */
  readonly sharedDir?: string
  /** A shared process that does not respond within this time counts as hung. Defaults to 10 s. */
  readonly sharedRequestTimeoutMs?: number
  /**
   * Whether members with isolation `process` run inside this process instead. Those members, and all containers, then
   * stop when this process exits or `close` is called. The default is false.
   */
  readonly inProcess?: boolean
  /**
   * The addresses and CIDR ranges at which members may call webhooks. The list is written into the record of each
   * member that the launcher supervises. If it is unset, the records keep their lists.
   */
  readonly webhookAllow?: readonly string[]
  /** The maximum number of members. The default is 500. */
  readonly maxMembers?: number
  readonly clock: Clock
  readonly log: Log
}

export interface Credentials {
  readonly url: string
  readonly pki: Pki
}

export interface Launcher {
  /** Creates the member if it is missing, and starts it if it is not running. A running member is not restarted to match the spec. */
  ensure(spec: LaunchSpec): Promise<LaunchState>
  /** Works like `ensure`, but returns undefined instead of creating a missing member. */
  inspect(name: string, uid: string): Promise<LaunchState | undefined>
  /**
   * Reports a member's state like `inspect`, but changes nothing. For a dead member it reports what would happen,
   * without restarting it.
   */
  peek(name: string, uid: string): Promise<LaunchState | undefined>
  /** Returns the address and keys of a member, or undefined if there is no such member or it has not been ready yet. */
  credentials(name: string, uid: string): Promise<Credentials | undefined>
  /** Restarts a member with the objects of a snapshot or fork in place of its own. Call it until the member is `Running`. */
  load(load: Load): Promise<LaunchState | undefined>
  /** Gives a member another UID. */
  reassign(name: string, uid: string): Promise<void>
  /** Stops the member and keeps its files. A container with storage `sqlite` is left running. Call it until `gone` is true. */
  stop(name: string, uid: string): Promise<RemovalState>
  /** Asks the member to stop, uses force after 5 s, and then removes its files. Call it until `gone` is true. */
  destroy(name: string, uid: string): Promise<RemovalState>
  /** Lists the members in the state folder, whoever created them. A folder whose record is missing or corrupt is left out. */
  list(): Promise<{ readonly name: string; readonly uid: string }[]>
  /** Calls `listener` with the name of a member that may have changed state. Returns the unsubscribe function. */
  subscribe(listener: (name: string) => void): () => void
  /** Checks a member again and calls the listeners, because something that it waits for has changed. */
  wake(name: string): void
  /** Stops supervising the members, and leaves those in detached processes running. */
  close(): Promise<void>
}

const safeName = /^[a-zA-Z0-9][-a-zA-Z0-9.]*$/

export function createLauncher(given: LauncherOptions): Launcher {
  // The path is made absolute, because the members' processes have other working directories.
  const options = { ...given, stateDir: resolve(given.stateDir) }
  const queue = createKeyedQueue()
  const listeners = new Set<(name: string) => void>()
  let closed = false
  /** Resumes the member's pending start, stop or removal, and notifies the listeners. */
  const changed = (name: string) => {
    if (closed) return
    const report = (error: unknown) => options.log.error({ err: error, member: name }, 'cannot look after a member')
    const notify = () => {
      for (const listener of listeners) listener(name)
    }
    queue
      .run(name, () => lookAgain(control, removals, name))
      .catch(report)
      .finally(notify)
  }
  const { control, removals, release } = assemble(options, changed)
  const onMember = <T>(name: string, task: () => Promise<T>): Promise<T> => {
    if (closed) return Promise.reject(new Error('the launcher is closed'))
    if (!safeName.test(name)) return Promise.reject(new TypeError(`not a member name: ${JSON.stringify(name)}`))
    return queue.run(name, task)
  }
  return {
    ensure: (spec) =>
      onMember(spec.name, () => {
        removals.unrecordedStops.delete(spec.name)
        return ensureMember(control, spec)
      }),
    inspect: (name, uid) => onMember(name, () => inspectMember(control, name, uid)),
    peek: (name, uid) => onMember(name, () => peekMember(control, name, uid)),
    credentials: (name, uid) => onMember(name, () => readCredentials(join(options.stateDir, name), uid)),
    load: (load) => onMember(load.name, () => loadMember(control, load)),
    reassign: (name, uid) =>
      onMember(name, async () => {
        const record = await folderOf(control, name).readRecord()
        if (record !== undefined) await folderOf(control, name).writeRecord({ ...record, uid })
      }),
    stop: (name, uid) => onMember(name, () => removals.stop(name, uid)),
    destroy: (name, uid) => onMember(name, () => removals.destroy(name, uid)),
    list: async () => (await listRecords(options.stateDir, options.log)).map(({ name, uid }) => ({ name, uid })),
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    wake: changed,
    async close() {
      closed = true
      await queue.idle()
      await release()
    },
  }
}

function assemble(options: LauncherOptions, onChange: (name: string) => void) {
  const processes = createDetachedProcesses(options)
  const wakeups = createWakeups(options.clock, onChange)
  const sharedDir = resolve(options.sharedDir ?? `${options.stateDir}.shared`)
  const runners = {
    process: options.inProcess
      ? createInProcessRunner(options.log, onChange)
      : createProcessRunner(processes, onChange),
    shared: createSharedRunner({ ...options, sharedDir, processes, onChange }),
    container: createContainerRunner({ processes, isAttached: options.inProcess === true, onChange }),
  }
  const control = createMemberControl({ ...options, runners, wakeups })
  const release = async () => {
    wakeups.close()
    await Promise.all(Object.values(runners).map((runner) => runner.close()))
    processes.close()
  }
  return { control, removals: createRemovals(control), release }
}

async function lookAgain(control: MemberControl, removals: Removals, name: string): Promise<void> {
  const record = await folderOf(control, name).readRecord()
  if (record?.desired === 'Destroyed') await removals.destroy(name, record.uid)
  else if (record !== undefined && (record.desired === 'Stopped' || removals.unrecordedStops.has(name)))
    await removals.stop(name, record.uid)
  else await inspectMember(control, name, record?.uid)
}

async function readCredentials(path: string, uid: string): Promise<Credentials | undefined> {
  const folder = openMemberFolder(path)
  const record = await folder.readRecord()
  if (record?.uid !== uid || !record.everReady) return undefined
  return { url: memberUrl(record), pki: await folder.readPki() }
}

export async function listRecords(stateDir: string, log: Log): Promise<MemberRecord[]> {
  const names = await folderNames(stateDir)
  const records = await Promise.all(names.map((name) => readRecordOrWarn(join(stateDir, name), log)))
  return records.filter((record) => record !== undefined)
}

async function readRecordOrWarn(path: string, log: Log): Promise<MemberRecord | undefined> {
  try {
    return await openMemberFolder(path).readRecord()
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error
    log.warn({ err: error }, 'left out a member whose record cannot be read')
    return undefined
  }
}

export async function folderNames(path: string): Promise<string[]> {
  try {
    const entries = await readdir(path, { withFileTypes: true })
    return entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return []
    throw error
  }
}

/** Returns the kubeconfig of a member's administrator, with its certificates inline. */
export function renderAdminKubeconfig(name: string, { url, pki }: Credentials): string {
  const { caCert, adminCert, adminKey } = pki
  return renderKubeconfig({ name, server: url, caCert, clientCert: adminCert, clientKey: adminKey })
}

/** The Node.js flags of the processes that members run in. `bench/member.ts` measures their effect. */
export const memberNodeFlags: readonly string[] = ['--disable-warning=ExperimentalWarning']
