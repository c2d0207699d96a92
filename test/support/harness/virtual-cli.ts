/** Runs whole command lines of the CLI against clusters on a virtual clock, with functions in place of the user's programs. */

import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { splitWords } from '../../../src/base/split-words.ts'
import type { VirtualWorld } from '../../../src/cli/host/user-cluster.ts'
import { runCli } from '../../../src/cli/program.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import type { Fleet } from './virtual-round.ts'
import { callerOf, connect, type VirtualRun } from './virtual-run.ts'

/** A folder with a kubeconfig and the addresses of the receivers, in which command lines are typed. */
export interface Desk extends Fleet, Disposable {
  readonly folder: string
  write(name: string, text: string): void
  read(name: string): string | undefined
}

const CHANNELS = ['webhook', 'heartbeat', 'slack', 'pagerduty'] as const

/** The values of `--notify` for one receiver of each type. */
export const NOTIFY = CHANNELS.map((name) =>
  name === 'pagerduty' ? 'pagerduty=file:key,url=file:pagerduty' : `${name}=file:${name}`,
)

export function deskFor(fleet: Fleet): Desk {
  const { path: folder, remove } = mkdtempDisposableSync(join(tmpdir(), 'kobe-desk-'))
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text)
  const contexts = [...fleet.worlds.keys()].map((name) => ({ name, context: { cluster: name, user: name } }))
  write('kubeconfig', JSON.stringify({ apiVersion: 'v1', kind: 'Config', contexts }))
  write('key', 'k'.repeat(32))
  for (const name of CHANNELS) write(name, `http://127.0.0.1/${name}`)
  // A process that is killed leaves its temporary files behind.
  const { TMPDIR = tmpdir() } = process.env
  process.env['TMPDIR'] = folder
  return {
    ...fleet,
    folder,
    write,
    read: (name) => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : undefined),
    [Symbol.dispose]() {
      process.env['TMPDIR'] = TMPDIR
      remove()
    },
  }
}

export interface LineProcess {
  readonly words: readonly string[]
  /** Aborting it kills the process. */
  readonly life: AbortController
  readonly seen: { status?: Stored }
  stdout: string
  stderr: string
  exitCode?: number
}

export const hasExited = ({ life, exitCode }: LineProcess): boolean => life.signal.aborted || exitCode !== undefined

let processes = 0

function worldOf(
  { worlds, silent, clock }: Desk,
  { life, seen }: LineProcess,
  { cancel, runIn }: { cancel: AbortController; runIn(context: string): VirtualRun },
): VirtualWorld {
  const startedAt = clock.now()
  const connectTo = (context: string) => connect(worlds.get(context)!, life.signal, () => silent.has(context))
  return {
    clusterOf(context = '') {
      const { cluster } = connectTo(context)
      return { ...cluster, context, credentials: {}, clock: { ...cluster.clock, fromLocal: () => startedAt } } as Stored
    },
    callerOf(own, { context }) {
      const process = { life, cancel, seen, ...connectTo(context) }
      const { runCommand, capture, surroundings, virtual, follow } = callerOf(
        worlds.get(context)!,
        runIn(context),
        process,
      )
      return {
        ...own,
        identity: `process ${processes++}`,
        runCommand,
        capture,
        surroundings,
        virtual: virtual!,
        follow(...call) {
          const [shown, watched] = [own.follow(...call), follow(...call)]
          return {
            ...shown,
            operation(...seenNow) {
              shown.operation(...seenNow)
              watched.operation(...seenNow)
            },
          }
        },
      }
    },
  }
}

/** Starts a process. It resolves once that has read its files, so that no virtual time passes during real waits. */
export async function startLine(
  desk: Desk,
  words: readonly string[],
  runIn: (context: string) => VirtualRun = () => ({}),
  env: Readonly<Record<string, string>> = {},
): Promise<LineProcess> {
  const [life, cancel] = [new AbortController(), new AbortController()]
  const line: LineProcess = { words, life, seen: {}, stdout: '', stderr: '' }
  const sink = (stream: 'stdout' | 'stderr') => ({
    write(text: string) {
      if (!life.signal.aborted) line[stream] += text
      return true
    },
  })
  const { promise: hasBegun, resolve } = Promise.withResolvers<void>()
  const world = worldOf(desk, line, { cancel, runIn })
  const { folder } = desk
  const exit = runCli({
    argv: words.slice(1),
    env: { HOME: folder, KUBECONFIG: join(folder, 'kubeconfig'), ...env },
    cwd: folder,
    stdout: sink('stdout'),
    stderr: sink('stderr'),
    signal: cancel.signal,
    virtual: { ...world, clusterOf: (context: string) => resolve() ?? world.clusterOf(context) },
  }).then((exitCode) => life.signal.aborted || Object.assign(line, { exitCode }))
  await Promise.race([hasBegun, exit])
  return line
}

const MAX_LINE_MS = 3 * 3_600_000

/** Moves the clock until the process has exited or is killed. */
export async function runLine(...call: Parameters<typeof startLine>): Promise<LineProcess> {
  const [{ clock }] = call
  const line = await startLine(...call)
  for (const deadline = clock.now() + MAX_LINE_MS; !hasExited(line);) {
    if (clock.now() > deadline) throw new Error(`the line does not end: ${line.stdout.slice(-500)}`)
    await clock.advance(line.seen.status && !line.seen.status.finishedAt ? 2_000 : 100)
  }
  if (line.stderr.includes('a bug in Kobe')) throw new Error(line.stderr)
  return line
}

const objectsIn = (text: string): Stored[] =>
  text.split('\n').flatMap((one) => (/^\{.*\}$/.test(one) ? JSON.parse(one) : []))

/** Returns the last JSON event of this name. */
export const eventOf = ({ stdout }: LineProcess, name: string): Stored | undefined =>
  objectsIn(stdout).findLast(({ event }) => event === name)

/** Returns the error of a line with `-o json`. */
export const errorOf = ({ stderr }: LineProcess): Stored | undefined => objectsIn(stderr).findLast(({ error }) => error)

/** Returns the words that a shell would make of the first command line below the error, in text or in JSON. */
export function printedLine(line: LineProcess): string[] | undefined {
  const text = errorOf(line)?.run ?? /^ {4}(kobe .*)$/m.exec(line.stderr.replaceAll('\\\n', ''))?.[1]
  return text && splitWords(text)
}

export const valuesOfFlag = (words: readonly string[], flag: string): string[] =>
  words.filter((_word, at) => words[at - 1] === flag)
