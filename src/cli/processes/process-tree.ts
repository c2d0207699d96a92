/**
 * Tracks a child process and its descendants, so that all of them can be signalled. A separate process group would be
 * simpler to signal, but the child would lose the terminal, and would survive a CI runner that kills the job's group.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

interface ProcessTree {
  /**
   * Reads the process table again, and returns the PIDs in the tree that are alive. A process that was seen once stays
   * in the tree after its parent exits.
   */
  refresh(): readonly number[]
  kill(signal: NodeJS.Signals): void
}

export function trackProcessTree(root: number): ProcessTree {
  let known = [root]
  const refresh = () => {
    const table = readProcessTable().filter(({ state }) => !state.startsWith('Z'))
    const tree = new Set(table.map(({ pid }) => pid).filter((pid) => known.includes(pid)))
    for (const member of tree) {
      for (const { pid } of table.filter(({ parent }) => parent === member)) tree.add(pid)
    }
    known = [...tree]
    return known
  }
  return {
    refresh,
    kill(signal) {
      if (process.platform === 'win32') spawnSync('taskkill', ['/pid', String(root), '/t', '/f'], { stdio: 'ignore' })
      else for (const pid of refresh()) ignoringGone(() => process.kill(pid, signal))
    },
  }
}

/**
 * Lists all processes, from /proc on Linux (slim containers have no `ps`) and from `ps` elsewhere (macOS has no /proc).
 * The list is empty if `ps` is missing there.
 */
function readProcessTable(): { pid: number; state: string; parent: number }[] {
  const rows =
    process.platform === 'linux'
      ? readdirSync('/proc')
          .filter((name) => /^\d+$/.test(name))
          .map(readStat)
      : (spawnSync('ps', ['-A', '-o', 'pid=', '-o', 'state=', '-o', 'ppid='], { encoding: 'utf8' }).stdout ?? '').split(
          '\n',
        )
  return rows.flatMap((row) => {
    const [pid, state, parent] = row?.trim().split(/\s+/) ?? []
    return state === undefined ? [] : [{ pid: Number(pid), state, parent: Number(parent) }]
  })
}

/** Returns /proc/PID/stat without the command name, which may contain spaces and parentheses and would break splitting into fields. */
const readStat = (pid: string) => ignoringGone(() => readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/\(.*\)/s, ''))

/** Runs an action on a process, and returns undefined if that process has exited or belongs to another user (as after sudo). */
export function ignoringGone<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EPERM', 'EACCES'].includes(String((error as NodeJS.ErrnoException).code))) return undefined
    throw error
  }
}
