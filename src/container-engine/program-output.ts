/** The output of a program that writes an archive. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { errorMessage } from '../base/error-message.ts'
import { processEnv } from '../config.ts'
import { causeIn, EngineError } from './engine.ts'

/** `title` is what errors call the command. @throws EngineError */
export async function* outputOf(title: string, program: string, args: readonly string[]): AsyncIterable<Buffer> {
  // Without this variable, the tar of macOS adds a file of metadata for each file.
  const child = spawn(program, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...processEnv(), COPYFILE_DISABLE: '1' },
  })
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new EngineError(`\`${title}\` does not start: ${errorMessage(cause)}`, `install ${program}`, { cause })
  })
  const ended = Promise.all([once(child, 'exit'), text(child.stderr)])
  try {
    yield* child.stdout
    const [[code], problem] = await ended
    if (code !== 0)
      throw new EngineError(
        `\`${title}\` failed: ${causeIn(problem) ?? `exit code ${code}`}`,
        'remove that cause, and try again',
      )
  } finally {
    child.kill()
  }
}

/** Follows symbolic links. */
export const tarOf = (folder: string, names: readonly string[]): AsyncIterable<Buffer> =>
  outputOf('tar', 'tar', ['-chf', '-', '-C', folder, ...names])
