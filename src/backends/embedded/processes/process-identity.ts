/**
 * Identifies a process by PID and start time. PIDs are reused, so a PID alone could adopt or kill an unrelated process.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'

export interface ProcessIdentity {
  readonly pid: number
  /**
   * An opaque value that tells this process from others that have had the same PID. On Linux it is the boot ID and
   * field 22 of `/proc/<pid>/stat` (clock ticks since boot). Elsewhere it is the `lstart` of `ps`, in UTC so that it
   * survives a change of time zone.
   */
  readonly startTime: string
}

const onLinux = process.platform === 'linux'
/**
 * The index of the start time among the fields of `/proc/<pid>/stat` that follow the process name. Counting starts
 * after the name, which is in parentheses and may contain spaces.
 */
const startTimeField = 19
const IN_UTC = ' UTC'
const QUARTER_HOUR_MS = 900_000
const MAX_OFFSET_MS = 14 * 3_600_000

let bootId: string | undefined

function linuxBootId(): string {
  bootId ??= readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  return bootId
}

/**
 * Reports whether a process state means that the process has exited. A zombie counts as gone, because it holds no
 * memory, file or port, and only its parent can remove it.
 */
function isEnded(state: string | undefined): boolean {
  return state === undefined || state.startsWith('Z') || state.startsWith('X')
}

function linuxStartTime(pid: number): string | undefined {
  const stat = readIfThere(`/proc/${pid}/stat`)
  if (stat === undefined) return undefined
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  if (isEnded(fields[0])) return undefined
  return `${linuxBootId()}:${fields[startTimeField]}`
}

function readIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    // ESRCH means that the process exited between the open and the read.
    if (error instanceof Error && 'code' in error && ['ENOENT', 'ESRCH'].includes(String(error.code))) return undefined
    throw error
  }
}

async function psStartTimes(pids: readonly number[]): Promise<Map<number, string>> {
  const found = new Map<number, string>()
  const output = await psOutput(['-o', 'pid=,stat=,lstart=', '-p', pids.join(',')])
  for (const line of output.split('\n')) {
    const [pid, state, ...started] = line.trim().split(/\s+/)
    if (pid !== undefined && !isEnded(state)) found.set(Number(pid), `${started.join(' ')}${IN_UTC}`)
  }
  return found
}

async function psOutput(args: readonly string[]): Promise<string> {
  // `node:child_process` is imported on demand, because members on Linux do not need it.
  const { execFile } = await import('node:child_process')
  try {
    const { stdout } = await promisify(execFile)('ps', args, {
      env: { LC_ALL: 'C', PATH: '/usr/bin:/bin', TZ: 'UTC0' },
      maxBuffer: 16 * 1024 * 1024,
    })
    return stdout
  } catch (error) {
    // Exit code 1 means that none of the processes exists.
    if (error instanceof Error && 'code' in error && error.code === 1) return ''
    throw error
  }
}

/** Returns the start time of each of these processes that is alive, keyed by PID. */
export async function startTimes(pids: readonly number[]): Promise<Map<number, string>> {
  if (pids.length === 0) return new Map()
  if (!onLinux) return psStartTimes(pids)
  const found = new Map<number, string>()
  for (const pid of pids) {
    const startTime = linuxStartTime(pid)
    if (startTime !== undefined) found.set(pid, startTime)
  }
  return found
}

/** Returns the identity of the living process with this PID, or undefined if there is none. */
export async function identify(pid: number): Promise<ProcessIdentity | undefined> {
  const startTime = (await startTimes([pid])).get(pid)
  return startTime === undefined ? undefined : { pid, startTime }
}

/**
 * Reports whether a recorded start time matches the current one. A record from an earlier Kobe release has the `lstart`
 * of `ps` in local time without a zone, so it may differ by any time zone's offset.
 */
export function isSameStart(recorded: string, found: string | undefined): boolean {
  if (!found?.endsWith(IN_UTC) || recorded.endsWith(IN_UTC)) return recorded === found
  const offset = Math.abs(Date.parse(`${recorded}${IN_UTC}`) - Date.parse(found))
  return offset <= MAX_OFFSET_MS && offset % QUARTER_HOUR_MS === 0
}

export async function isAlive({ pid, startTime }: ProcessIdentity): Promise<boolean> {
  return isSameStart(startTime, (await startTimes([pid])).get(pid))
}

/** Signals the process only if its start time matches. Returns false if it is gone. */
export async function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): Promise<boolean> {
  if (!(await isAlive(identity))) return false
  try {
    return process.kill(identity.pid, signal)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false
    throw error
  }
}

/**
 * Finds a living process by one of its command-line arguments. This also finds a child whose parent was killed before
 * it could record the child's PID.
 */
export async function findByArgument(argument: string): Promise<ProcessIdentity | undefined> {
  const pid = onLinux ? findInProc(argument) : await findWithPs(argument)
  return pid === undefined ? undefined : identify(pid)
}

function findInProc(argument: string): number | undefined {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const match = pids.find((pid) => readIfThere(`/proc/${pid}/cmdline`)?.split('\0').includes(argument))
  return match === undefined ? undefined : Number(match)
}

async function findWithPs(argument: string): Promise<number | undefined> {
  const output = await psOutput(['-axww', '-o', 'pid=,args='])
  const line = output.split('\n').find((text) => `${text.trim()} `.includes(` ${argument} `))
  return line === undefined ? undefined : Number(line.trim().split(/\s+/)[0])
}
