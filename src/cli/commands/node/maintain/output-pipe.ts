/**
 * Carries a command's output to Kobe through a relay process. With a direct pipe, the command would die at its next
 * write if Kobe were killed, perhaps in the middle of an installation. With a file, it would die when the disk is full.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, openSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { systemClock } from '../../../../kube/clock.ts'
import { findProgram } from '../../../../net/find-program.ts'
import { createLineFeed, type LineFeed, type LineReader } from './line-feed.ts'

export interface OutputPipe {
  /** The end of the pipe that the command writes to. */
  readonly input: number | Writable
  /** Passes on the output that was held back, if the reader has caught up. */
  catchUp(): void
  /** Passes on the remaining output. Whatever a background process of the command writes later is discarded. */
  close(): Promise<void>
}

/** How long to wait for the end of the output after the command has ended. A background process of the command may keep the pipe open forever. */
const RELAY_END_MS = 1_000
const STEP_MS = 50

/** Returns a program that copies its stdin to its stdout, and discards the rest once nobody reads its stdout. */
function relayProgram(): [string, string[]] {
  if (process.platform !== 'win32' && ['/bin/sh', 'cat'].every((program) => findProgram(program, '/')))
    return ['/bin/sh', ['-c', 'cat || exec cat >/dev/null']]
  // Node.js is the second choice, because it needs about 40 MB for each stream.
  return [process.execPath, ['-e', 'process.stdin.pipe(process.stdout).on("error", () => process.stdin.resume())']]
}

/**
 * Opens both ends of a named pipe, which takes no space. Node.js would connect the command to a socket, and on Linux
 * `echo >/dev/stderr` cannot open a socket. Returns undefined on other systems, or if no named pipe can be created.
 */
function openNamedPipe(): { readEnd: number; writeEnd: number } | undefined {
  if (process.platform !== 'linux') return undefined
  // A temporary folder that is read-only or has no inodes left cannot even hold a named pipe.
  const path = [tmpdir(), '/dev/shm']
    .map((folder) => join(folder, `kobe-output-${randomUUID()}`))
    .find((candidate) => spawnSync('mkfifo', ['-m', '600', candidate]).status === 0)
  if (path === undefined) return undefined
  // The named pipe is first opened for both reading and writing, because opening only one end would block until the other end is open.
  const both = openSync(path, 'r+')
  const ends = { readEnd: openSync(path, 'r'), writeEnd: openSync(path, 'w') }
  closeSync(both)
  unlinkSync(path)
  return ends
}

async function startRelay(): Promise<{ relay: ChildProcess; input: number | Writable }> {
  const named = openNamedPipe()
  try {
    const relay = spawn(...relayProgram(), {
      detached: true,
      windowsHide: true,
      stdio: [named?.readEnd ?? 'pipe', 'pipe', 'ignore'],
    })
    await once(relay, 'spawn')
    relay.unref()
    return { relay, input: named?.writeEnd ?? (relay.stdin as Writable) }
  } catch (error) {
    if (named) closeSync(named.writeEnd)
    throw error
  } finally {
    if (named) closeSync(named.readEnd)
  }
}

async function copy(source: Readable, feed: LineFeed): Promise<void> {
  for await (const chunk of source) {
    feed.write(chunk)
    // Without this pause, a flood of output would delay the renewal of the run's lock.
    await nextTurn()
  }
}

export async function openOutputPipe(reader: LineReader): Promise<OutputPipe> {
  const { relay, input } = await startRelay()
  const source = relay.stdout as Readable
  const feed = createLineFeed(reader, systemClock)
  const ended = new AbortController()
  // The copy fails when `close` cuts it off. After any failure the relay discards the output, so the command runs on.
  const copied = copy(source, feed)
    .catch(() => undefined)
    .finally(() => ended.abort())
  return {
    input,
    catchUp: feed.catchUp,
    async close() {
      if (typeof input === 'number') closeSync(input)
      else input.destroy()
      // The wait is made of short steps, so that a slow terminal, which blocks this process, does not use it up.
      for (let waitedMs = 0; waitedMs < RELAY_END_MS && !ended.signal.aborted; waitedMs += STEP_MS)
        await systemClock.after(STEP_MS, ended.signal)
      source.destroy()
      await copied
      feed.end()
    },
  }
}
