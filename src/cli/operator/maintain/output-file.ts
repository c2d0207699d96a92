/**
 * Takes a command's output through a temporary file without a name. With a pipe, the command would die at its next line if Kobe were
 * killed, perhaps in the middle of an installation.
 */
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StringDecoder } from 'node:string_decoder'
import { stripVTControlCharacters } from 'node:util'

export interface OutputFile {
  readonly fd: number
  /** Passes on complete lines that are new. */
  read(): void
  /** Passes on the rest. */
  close(): void
}

/** One read takes no more, so that a flood of output does not delay the renewal of the lock. */
const CHUNK_BYTES = 256 << 10

export function openOutputFile(onLine: (line: string) => void): OutputFile {
  const path = join(tmpdir(), `kobe-output-${randomUUID()}`)
  const fd = openSync(path, 'ax+', 0o600)
  unlinkSync(path)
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
    // On Linux, `echo >/dev/stderr` truncates the file.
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
    fd,
    read,
    close() {
      read()
      for (let left = fstatSync(fd).size - offset; left > 0; left -= CHUNK_BYTES) read()
      if (partial !== '') emit(partial.trimEnd())
      closeSync(fd)
    },
  }
}
