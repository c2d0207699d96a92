/**
 * Runs each member with `workloads: containers` as one container. A helper process, the link, runs for as long as the
 * container does, and counts as the member's process. Once a member has started, observing it therefore needs no call
 * to the container engine.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import {
  containerEndedMessage,
  engineDiskFullMessage,
  memberMessageKind,
  NO_SPACE,
} from '../../../api/member-messages.ts'
import { writeWhole } from '../../../net/write-file.ts'
import { PACKAGE_ROOT } from '../../../package-root.ts'
import { causeIn, EngineError } from '../container-engine/engine.ts'
import type { MemberObservation } from '../lifecycle/member-plan.ts'
import type { LaunchedRecord, MemberRunner, OnChange } from '../lifecycle/member-runner.ts'
import type { DetachedProcesses } from '../processes/detached-process.ts'
import { identify, type ProcessIdentity, signalProcess } from '../processes/process-identity.ts'
import { livingProcess } from '../processes/process-runner.ts'
import { type MemberFolder, readTextIfThere } from '../records/member-folder.ts'
import { memberFile, type ReadyRecord } from '../records/member-record.ts'
import { startPollMs, WAITING_FOR } from '../records/node-link.ts'
import {
  containerName,
  labelsOf,
  nodeOf,
  recordVolume,
  removeContainers,
  removeRecordedVolume,
} from './node-container.ts'

interface RunnerOptions {
  readonly processes: DetachedProcesses
  /** Whether the containers stop when this process ends, even if it is killed. */
  readonly isAttached: boolean
  readonly onChange: OnChange
}

const LINK = join(PACKAGE_ROOT, 'dist', 'backends', 'embedded', 'containers', 'link-process.js')
const READY_POLL_MS = 50
const ENGINE_RETRY_MS = 1_000
const EXIT_TIMEOUT_MS = 10_000

export function createContainerRunner({ processes, isAttached, onChange }: RunnerOptions): MemberRunner {
  const started = new Map<string, ProcessIdentity>()
  const attached = new Set<ChildProcess>()
  const polls = new Map<string, NodeJS.Timeout>()

  function stopPolling(id: string): void {
    clearInterval(polls.get(id))
    polls.delete(id)
  }

  /**
   * Polls the link's announcement file until the node is ready, and then calls `onChange`. The link reports into a
   * file, so that an operator which has restarted meanwhile sees the report too.
   */
  function pollUntilReady(folder: MemberFolder, { name, launch }: LaunchedRecord): void {
    const wake = (): void => {
      stopPolling(launch.id)
      onChange(name)
    }
    // A read error also wakes the controller, whose next observation reports that error.
    const check = () => announcementOf(folder).then(({ address }) => address && wake(), wake)
    polls.set(launch.id, setInterval(check, startPollMs(READY_POLL_MS, Date.now() - launch.at)))
  }

  return {
    async start(folder, record) {
      const link = startLink(folder, record, isAttached)
      await once(link, 'spawn')
      link.unref()
      if (isAttached) attached.add(link)
      link.once('exit', () => {
        attached.delete(link)
        started.delete(record.launch.id)
        onChange(record.name)
      })
      const { pid = 0 } = link
      const identity = (await identify(pid)) ?? { pid, startTime: 'ended' }
      started.set(record.launch.id, identity)
      pollUntilReady(folder, record)
      return identity
    },
    async observe(folder, record) {
      stopPolling(record.launch.id)
      const link = await livingProcess(started, folder, record)
      if (link === undefined) return await describeEnd(folder, record)
      processes.watch(link, () => onChange(record.name))
      const recorded = await folder.readReady(record.launch.id)
      if (recorded !== undefined) return { liveness: 'Ready', ready: recorded }
      const { awaited, address } = await announcementOf(folder)
      const ready = address === undefined ? undefined : await recordReady(folder, record, link, address)
      if (ready !== undefined) return { liveness: 'Ready', ready }
      pollUntilReady(folder, record)
      return { liveness: 'Starting', awaited }
    },
    async stop(folder, record, force) {
      stopPolling(record.launch.id)
      // The link process is looked up before the container is removed, because a link that is still running may create
      // its container after the removal.
      const link = await livingProcess(started, folder, record)
      const { engine } = nodeOf(record)
      const problem = await removeContainers(engine, labelsOf(record))
        .then(() => removeRecordedVolume(engine, folder.path))
        .catch(pauseAfter)
      if (link !== undefined && force) await signalProcess(link, 'SIGKILL')
      if (problem instanceof EngineError) return [`container ${containerName(record)} (${problem.message})`]
      if (link === undefined) return []
      processes.watch(link, () => onChange(record.name))
      return [`container ${containerName(record)}`]
    },
    async close() {
      for (const id of polls.keys()) stopPolling(id)
      await Promise.all([...attached].map(endAttached))
    },
  }
}

function startLink(folder: MemberFolder, record: LaunchedRecord, isAttached: boolean): ChildProcess {
  const args = ['--max-semi-space-size=2', LINK, folder.path, isAttached ? 'attached' : 'detached', record.launch.id]
  const files = [memberFile.announcement, memberFile.log].map((name) => openSync(join(folder.path, name), 'w', 0o600))
  try {
    // The link gets its own process group, so that it survives a kill of Kobe's group and can still remove the container.
    return spawn(process.execPath, args, {
      detached: true,
      cwd: '/',
      stdio: [isAttached ? 'pipe' : 'ignore', ...files],
    })
  } finally {
    for (const file of files) closeSync(file)
  }
}

async function endAttached(link: ChildProcess): Promise<void> {
  const timer = setTimeout(() => link.kill('SIGKILL'), EXIT_TIMEOUT_MS)
  link.ref()
  link.stdin?.destroy()
  await once(link, 'exit')
  clearTimeout(timer)
}

/** Parses the last line that the link has announced, which is either the step that the start waits for or the address of the ready node. */
async function announcementOf(folder: MemberFolder): Promise<{ awaited?: string; address?: string }> {
  const line = (await readTextIfThere(join(folder.path, memberFile.announcement)))?.trim().split('\n').at(-1)
  if (!line) return {}
  if (line.startsWith(WAITING_FOR)) return { awaited: line.slice(WAITING_FOR.length) }
  // A line without a port must not be recorded as an address. The start then runs into its timeout.
  return /\d$/.test(line) ? { address: line } : {}
}

/** Waits a moment and then returns the engine's error. The caller retries at once, which would be a busy loop while the engine is down. */
async function pauseAfter(error: unknown): Promise<EngineError> {
  if (!(error instanceof EngineError)) throw error
  await pause(ENGINE_RETRY_MS)
  return error
}

async function recordReady(
  folder: MemberFolder,
  record: LaunchedRecord,
  link: ProcessIdentity,
  address: string,
): Promise<ReadyRecord | undefined> {
  const problem = await recordVolume(folder.path, record).catch(pauseAfter)
  // The error is not reported here. If the container or the engine has just stopped, the link exits too, and its log gives the cause.
  if (problem instanceof EngineError) return undefined
  const ready = { launch: record.launch.id, process: link, port: Number(address.split(':').at(-1)) }
  await writeWhole(join(folder.path, memberFile.ready), JSON.stringify(ready))
  return ready
}

async function describeEnd(folder: MemberFolder, record: LaunchedRecord): Promise<MemberObservation> {
  const log = (await readTextIfThere(join(folder.path, memberFile.log))) ?? ''
  // `lastCrash` says why Kobe itself stopped the container. The log's last line may then be about anything.
  const cause = [record.lastCrash?.message, causeIn(log)].filter(Boolean).join('; the last line of its log: ')
  const message = cause === '' ? 'its container was stopped' : endMessage(cause, log, record)
  return { liveness: 'Absent', failure: { launch: record.launch.id, code: 'ContainerEnded', message } }
}

function endMessage(cause: string, log: string, record: LaunchedRecord): string {
  if (memberMessageKind(cause) === 'EngineDiskFull') return cause
  // A program may have met the full disk before the one that ended the container, so the whole log counts.
  return NO_SPACE.test(log) ? engineDiskFullMessage(cause) : containerEndedMessage(cause + flagHint(record))
}

/**
 * Returns a hint to check the pool's `serverArgs` if the member never became ready. Kubernetes' programs often do not
 * say which flag kept them from starting.
 */
function flagHint({ everReady, node }: LaunchedRecord): string {
  const names = new Set(node?.serverArgs?.map((arg) => arg.replace(/=.*/, '')))
  if (everReady || names.size === 0) return ''
  const hint = `; check ${[...names].join(', ')} in spec.cluster.serverArgs`
  // If a gate's API is turned off, kube-apiserver waits for that API forever, and reports only that it is not ready.
  return names.has('--feature-gates') && !names.has('--runtime-config')
    ? `${hint}, and add --runtime-config=GROUP/VERSION=true if a gate needs an alpha or beta API`
    : hint
}
