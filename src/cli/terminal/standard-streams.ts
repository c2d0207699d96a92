/** The stdout and stderr of a process. Writes to a pipe are queued, so `process.exit` would drop what a slow reader has not taken yet. */
import { inspect } from 'node:util'
import { EXIT } from '../user-error.ts'

/** The reader has left, as in `kobe list | head`, or the terminal has closed. */
const READER_LEFT = ['EPIPE', 'ECONNRESET', 'EIO']

interface StandardStreams {
  /** Resolves when nobody reads stdout any more. Later writes are dropped, and the process goes on. */
  readonly stdoutClosed: Promise<void>
  /** Ends the process once all output is delivered. If stdout could not be written, 0 becomes 1. */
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
  // There is nowhere left to report this, and it must not abort the command.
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
  // A failed write emits its error only after its callback.
  await new Promise((resolve) => setImmediate(resolve))
}
