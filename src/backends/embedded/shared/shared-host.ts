/**
 * Runs the members with `isolation: shared` in one detached process, each with its own store, CA and port. The process
 * is started for the first member and exits after the last one. A restarted operator finds it by its PID and start
 * time. If it dies, its members are restarted in a new one, like any member whose process has died.
 */

import { text } from 'node:stream/consumers'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { nodeHttp } from '../../../net/node-http.ts'
import type { LaunchedRecord, MemberRunner, OnChange } from '../lifecycle/member-runner.ts'
import type { DetachedProcesses } from '../processes/detached-process.ts'
import { isAlive, type ProcessIdentity, signalProcess } from '../processes/process-identity.ts'
import { describeEnd } from '../processes/process-runner.ts'
import type { MemberFolder } from '../records/member-folder.ts'
import { createHostProcess, type HostProcess } from './shared-host-process.ts'
import type { MemberRequest } from './shared-protocol.ts'

interface SharedControlClient {
  /** Sends a request and returns the HTTP status. Rejects if there is no answer. */
  post(socket: string, path: '/start' | '/stop', body: MemberRequest): Promise<number>
  close(): void
}

/**
 * The time after which a request counts as unanswered. Starting a member normally takes far less, so a process that is
 * silent this long has probably hung.
 */
const defaultTimeoutMs = 10_000

interface SharedRunnerOptions {
  readonly sharedDir: string
  readonly processes: DetachedProcesses
  readonly onChange: OnChange
  readonly clock: Clock
  readonly log: Log
  /** The timeout of a request to the shared process. The default is 10 s. */
  readonly sharedRequestTimeoutMs?: number
}

/** After this many unanswered requests, the process and its members count as hung. */
const maxUnanswered = 2
/**
 * How long an unresponsive shared process is spared from SIGKILL while it hosts members with storage `memory`, whose
 * data would be lost. It may only be busy, swapped out or paused.
 */
const graceForMemoryMs = 10 * 60_000

export function createSharedRunner(options: SharedRunnerOptions): MemberRunner {
  const client = createSharedControlClient(options.sharedRequestTimeoutMs)
  /** For each hosted or starting member, whether killing the process would lose data that is still needed. */
  const hosted = new Map<string, boolean>()
  const onHostExit = () => {
    const names = [...hosted.keys()]
    hosted.clear()
    for (const name of names) options.onChange(name)
  }
  const host = createHostProcess({ ...options, onExit: onHostExit })
  const requests = createRequests({ ...options, client, host })
  /** The members whose current launch was given to a process that was already running. */
  const joined = new Set<string>()
  /**
   * Returns another process for a launch that the ended one never answered. A process exits after its last member, and
   * a member that was given to it at that moment has not crashed. Each launch moves only once, so real crashes count.
   */
  const nextHost = async (
    folder: MemberFolder,
    { name, launch }: LaunchedRecord,
  ): Promise<ProcessIdentity | undefined> => {
    if (!joined.delete(name)) return undefined
    const answer = (await folder.readReady(launch.id)) ?? (await folder.readFailure(launch.id))
    return answer === undefined ? host.ensure() : undefined
  }
  return {
    async start(folder, record) {
      if ((await host.present()) === undefined) joined.delete(record.name)
      else joined.add(record.name)
      const identity = await host.ensure()
      hosted.set(record.name, record.storage === 'memory')
      requests.send('/start', folder, record)
      return identity
    },
    async observe(folder, record) {
      const identity = (await livingHost(host, folder, record)) ?? (await nextHost(folder, record))
      if (identity === undefined) return describeEnd(folder, record)
      hosted.set(record.name, record.storage === 'memory')
      host.watch(identity)
      const ready = await folder.readReady(record.launch.id)
      if (ready !== undefined) return { liveness: 'Ready', ready }
      const failure = await folder.readFailure(record.launch.id)
      if (failure !== undefined) return { liveness: 'Absent', failure }
      // The start request is repeated, because the launcher that recorded the launch may have died before it sent the request.
      requests.send('/start', folder, record)
      return { liveness: 'Starting' }
    },
    async stop(folder, record, force) {
      joined.delete(record.name)
      const identity = await livingHost(host, folder, record)
      if (identity === undefined || requests.wasStopped(record)) {
        hosted.delete(record.name)
        return []
      }
      hosted.set(record.name, false)
      host.watch(identity)
      const graceMs = [...hosted.values()].includes(true) ? graceForMemoryMs : 0
      if (force && requests.isSilent(identity, graceMs)) await signalProcess(identity, 'SIGKILL')
      requests.send('/stop', folder, record)
      return [`member in process ${identity.pid}`]
    },
    async close() {
      await requests.close()
      client.close()
    },
  }
}

async function livingHost(
  host: HostProcess,
  folder: MemberFolder,
  record: LaunchedRecord,
): Promise<ProcessIdentity | undefined> {
  const { launch } = record
  const known = launch.process ?? (await folder.readReady(launch.id))?.process ?? (await host.present())
  return known !== undefined && (await isAlive(known)) ? known : undefined
}

interface Requests {
  /**
   * Sends the request in the background and then calls `onChange`. It does nothing if the same request for this launch
   * is still pending.
   */
  send(path: '/start' | '/stop', folder: MemberFolder, record: LaunchedRecord): void
  /** Reports whether the shared process has confirmed that this launch is stopped. It returns true only once for each confirmation. */
  wasStopped(record: LaunchedRecord): boolean
  /** Reports whether several requests in a row to this process went unanswered, the first of them at least `forMs` ago. */
  isSilent(process: ProcessIdentity, forMs: number): boolean
  close(): Promise<void>
}

interface RequestsOptions extends SharedRunnerOptions {
  readonly client: ReturnType<typeof createSharedControlClient>
  readonly host: HostProcess
}

function createRequests({ client, host, onChange, clock, log }: RequestsOptions): Requests {
  const pending = new Map<string, Promise<void>>()
  const stopped = new Set<string>()
  let silence: { pid: number | undefined; since: number; requests: number } | undefined
  const ask = async (path: '/start' | '/stop', folder: MemberFolder, { name, launch }: LaunchedRecord) => {
    try {
      const status = await client.post(await host.socket(), path, { folder: folder.path, launch: launch.id })
      silence = undefined
      if (path === '/stop' && status === 200) stopped.add(launch.id)
    } catch (error) {
      const pid = launch.process?.pid
      if (silence === undefined || silence.pid !== pid) silence = { pid, since: clock.monotonic(), requests: 0 }
      silence.requests += 1
      log.debug({ err: error, member: name, path }, 'no answer from the process of the shared members')
    }
  }
  return {
    send(path, folder, record) {
      const key = `${path} ${record.launch.id}`
      if (pending.has(key)) return
      // IMPORTANT: a stop must wait for the pending start of the same launch. If it overtook the start, it would
      // succeed while the member is still coming up.
      const before = pending.get(`/start ${record.launch.id}`) ?? Promise.resolve()
      const done = before
        .then(() => ask(path, folder, record))
        .finally(() => {
          pending.delete(key)
          onChange(record.name)
        })
      pending.set(key, done)
    },
    wasStopped: ({ launch }) => stopped.delete(launch.id),
    isSilent: ({ pid }, forMs) =>
      silence !== undefined &&
      (silence.pid ?? pid) === pid &&
      silence.requests >= maxUnanswered &&
      clock.monotonic() - silence.since >= forMs,
    async close() {
      await Promise.allSettled(pending.values())
    },
  }
}

/** Sends the launcher's requests to the process that hosts shared members. `shared-protocol.ts` defines the requests. */
function createSharedControlClient(timeoutMs = defaultTimeoutMs): SharedControlClient {
  const agent = new nodeHttp.Agent({ keepAlive: true, maxSockets: 8 })
  return {
    post: (socketPath, path, body) =>
      new Promise((resolve, reject) => {
        const options = { socketPath, path, method: 'POST', agent, signal: AbortSignal.timeout(timeoutMs) }
        const sent = nodeHttp.request(options, (response) => {
          text(response).then(() => resolve(response.statusCode ?? 0), reject)
        })
        sent.on('error', reject)
        sent.end(JSON.stringify(body))
      }),
    close: () => agent.destroy(),
  }
}
