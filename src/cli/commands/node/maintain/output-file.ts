/**
 * Captures a command's output in an unlinked temporary file. With a pipe to Kobe, the command would die at its next
 * write if Kobe were killed, perhaps in the middle of an installation.
 */
import { spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StringDecoder } from 'node:string_decoder'
import { stripVTControlCharacters } from 'node:util'
import { systemClock } from '../../../../kube/clock.ts'

export interface OutputFile {
  readonly fd: number
  /** Passes the complete lines that were written since the last call to the line callback. */
  read(): void
  /** Passes the remaining output to the line callback, and closes the file. */
  close(): Promise<void>
}

/**
 * The maximum number of bytes per read, so that a flood of output does not block the event loop and delay the renewal
 * of the run's lock.
 */
const CHUNK_BYTES = 256 << 10

/**
 * How long to wait for the `cat` relay to exit after the command has ended. A background process of the command may
 * keep the pipe open forever.
 */
const RELAY_END_MS = 1_000

/**
 * Creates a named pipe for the command to write to, and a detached `cat` that copies it into `file`, even after Kobe is
 * killed. Without this relay, `echo >/dev/stderr` on Linux would reopen and truncate the file, and lose the unread
 * lines. Returns undefined on other systems, or if the relay cannot be started.
 */
function startRelay(path: string, file: number): Pick<OutputFile, 'fd' | 'close'> | undefined {
  if (process.platform !== 'linux' || spawnSync('mkfifo', ['-m', '600', path]).status !== 0) return undefined
  // The named pipe is first opened for both reading and writing, because opening only one end would block until the other end is open.
  const both = openSync(path, 'r+')
  const source = openSync(path, 'r')
  const fd = openSync(path, 'w')
  unlinkSync(path)
  const relay = spawn('cat', { detached: true, stdio: [source, file, 'ignore'] })
  const ended = new AbortController()
  for (const event of ['exit', 'error']) relay.on(event, () => ended.abort())
  relay.unref()
  for (const unused of relay.pid === undefined ? [both, source, fd] : [both, source]) closeSync(unused)
  const close = (): Promise<void> => {
    closeSync(fd)
    return systemClock.after(RELAY_END_MS, ended.signal)
  }
  return relay.pid === undefined ? undefined : { fd, close }
}

export function openOutputFile(onLine: (line: string) => void): OutputFile {
  const path = join(tmpdir(), `kobe-output-${randomUUID()}`)
  const fd = openSync(path, 'ax+', 0o600)
  unlinkSync(path)
  const relay = startRelay(`${path}-pipe`, fd)
  const decoder = new StringDecoder()
  let offset = 0
  let last: Buffer = Buffer.alloc(0)
  let partial = ''
  const bytesAt = (position: number, length: number): Buffer => {
    const buffer = Buffer.allocUnsafe(length)
    return buffer.subarray(0, readSync(fd, buffer, 0, length, position))
  }
  const emit = (line: string): void => onLine(stripVTControlCharacters(line))
  function read(): void {
    // Without the `cat` relay, the command can truncate the file. So if the bytes that were read last have changed, reading starts over.
    if (!bytesAt(offset - last.length, last.length).equals(last)) [offset, last] = [0, Buffer.alloc(0)]
    const chunk = bytesAt(offset, CHUNK_BYTES)
    if (chunk.length === 0) return
    offset += chunk.length
    last = chunk
    const lines = (partial + decoder.write(chunk)).split(/\r?\n|\r(?!$)/)
    partial = (lines.at(-1)?.length ?? 0) < CHUNK_BYTES ? (lines.pop() ?? '') : ''
    for (const line of lines) emit(line)
  }
  return {
    fd: relay?.fd ?? fd,
    read,
    async close() {
      await relay?.close()
      read()
      for (let left = fstatSync(fd).size - offset; left > 0; left -= CHUNK_BYTES) read()
      if (partial !== '') emit(partial.trimEnd())
      closeSync(fd)
    },
  }
}
