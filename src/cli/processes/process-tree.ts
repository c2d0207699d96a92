/**
 * A child process and its descendants. A process group of its own would be simpler to signal, but the child would lose the
 * terminal and survive a CI runner that kills the job's group.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

interface ProcessTree {
  /** The live processes. Once seen, a process stays in the tree even after its parent exits. */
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

/** Slim containers have no `ps`, and macOS has no /proc. Empty where neither exists. */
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

/** Drops the command name, which may contain spaces and parentheses. */
const readStat = (pid: string) => ignoringGone(() => readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/\(.*\)/s, ''))

/** A process can exit at any moment, or belong to another user (sudo). */
export function ignoringGone<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EPERM', 'EACCES'].includes(String((error as NodeJS.ErrnoException).code))) return undefined
    throw error
  }
}
