/**
 * Handles write errors on stdout and stderr, and flushes both before the process exits. Writes to a pipe are queued, so
 * a plain `process.exit` would drop what a slow reader has not read yet.
 */
import { inspect } from 'node:util'
import { EXIT } from '../user-error.ts'

/** The error codes which mean that the reader has closed the pipe, as in `kobe list | head`, or that the terminal has closed. */
const READER_LEFT = ['EPIPE', 'ECONNRESET', 'EIO']

interface StandardStreams {
  /** A promise that resolves when stdout can no longer be written. Later writes are dropped, and the process keeps running. */
  readonly stdoutClosed: Promise<void>
  /**
   * Ends the process once all output is flushed. If writing to stdout failed for another reason than a closed pipe,
   * exit code 0 becomes 1.
   */
  exit(code: number): Promise<never>
}

export function guardStandardStreams(): StandardStreams {
  const { stdout, stderr } = process
  let failure: Error | undefined
  const stdoutClosed = new Promise<void>((resolve) => {
    stdout.on('error', (error: NodeJS.ErrnoException) => {
      if (!READER_LEFT.includes(error.code ?? '')) failure ??= error
      resolve()
    })
  })
  // Errors on stderr are ignored, because there is nowhere left to report them, and they must not abort the command.
  stderr.on('error', () => undefined)

  async function exit(code: number): Promise<never> {
    await delivered(stdout)
    if (failure !== undefined) stderr.write(`kobe: the output is incomplete: ${failure.message}\n`)
    await delivered(stderr)
    process.exit(code || (failure === undefined ? process.exitCode : EXIT.failure))
  }
  process.on('uncaughtException', (error) => {
    stderr.write(`${inspect(error)}\n`)
    process.exitCode = EXIT.failure
    return exit(EXIT.failure)
  })
  return { stdoutClosed, exit }
}

async function delivered(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve))
  // One more turn of the event loop is awaited, because a failed write emits its error only after its callback has run.
  await new Promise((resolve) => setImmediate(resolve))
}
