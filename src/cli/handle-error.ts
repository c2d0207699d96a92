/** Turns the error that ended a command into a message on stderr and an exit code. */

import { engineDiskFullMessage, memberMessageKind, NO_SPACE } from '../api/member-messages.ts'
import { EngineError } from '../backends/embedded/container-engine/engine.ts'
import { printableLines } from '../base/control-characters.ts'
import { KobeError } from '../client/errors.ts'
import { ConfigError } from '../config.ts'
import { interruptCode } from './interrupt.ts'
import type { OutputFormat, Sink } from './terminal/output.ts'
import { columnsOf, renderNote } from './terminal/output.ts'
import { jsonLine } from './terminal/printable.ts'
import { EXIT, UserError, userErrorOf } from './user-error.ts'

interface ErrorOutput {
  readonly format: OutputFormat
  readonly stderr: Sink
  readonly signal: AbortSignal
}

/** Prints the error and returns the exit code. */
export function handleError(error: unknown, { format, stderr, signal }: ErrorOutput): number {
  const known = asUserError(error)
  if (known !== undefined) return report(namingFullDisk(known), format, stderr)
  if (signal.aborted) {
    stderr.write(format === 'json' ? `${JSON.stringify({ error: 'interrupted' })}\n` : 'interrupted\n')
    return interruptCode(signal)
  }
  const stack = error instanceof Error ? (error.stack ?? error.message) : String(error)
  stderr.write(`kobe: this is a bug in Kobe; please report it with the lines below.\n${printableLines(stack)}\n`)
  return EXIT.failure
}

/** Converts an expected error to a UserError. Returns undefined for any other error. */
export function asUserError(error: unknown): UserError | undefined {
  if (error instanceof UserError) return error
  if (error instanceof KobeError) return userErrorOf(error)
  if (error instanceof EngineError) {
    const message = NO_SPACE.test(error.message) ? engineDiskFullMessage(error.message) : error.message
    return new UserError(message, { fix: error.fix, cause: error })
  }
  if (error instanceof ConfigError) return new UserError(error.message, { exitCode: EXIT.usage, cause: error })
  const fix =
    error instanceof Error && 'syscall' in error && 'code' in error ? FILE_SYSTEM_FIXES[String(error.code)] : undefined
  return fix === undefined ? undefined : new UserError((error as Error).message, { fix, cause: error })
}

const FULL_DISKS: Readonly<Record<string, Pick<UserError, 'message' | 'fix'>>> = {
  EngineDiskFull: {
    message: 'the disk of the container engine is full',
    fix: 'free some space there, for example with `docker system prune` or `podman system prune`, or enlarge that disk',
  },
  DiskFull: { message: "the disk of Kobe's state is full", fix: 'free some space on that disk, and try again' },
}

/** Moves a full disk from the details of an error to its first line, whichever command has failed because of it. */
function namingFullDisk(error: UserError): UserError {
  const details = [error.message, error.why].filter(Boolean).join(': ')
  const disk = FULL_DISKS[memberMessageKind(details) ?? '']
  if (disk === undefined) return error
  return new UserError(disk.message, { ...error, why: details.replace(`${disk.message}: `, ''), fix: disk.fix })
}

/** The advice for each file system error code that indicates a problem with the machine, and not a bug in Kobe. */
const FILE_SYSTEM_FIXES: Readonly<Record<string, string>> = {
  ENOSPC: 'free some disk space and try again',
  EDQUOT: 'free some space within your disk quota and try again',
  EROFS: 'choose a path on a writable file system',
  EACCES: 'check the permissions, or choose another path',
}

/** Matches one word of a command line, with its quoted parts. */
const SHELL_WORD = /(?:'[^']*'|\\.|[^\s'\\])+/g

/** Breaks a command line between words and with backslashes, so that it fits a terminal and can still be pasted. */
function commandLines(command: string, width: number): string[] {
  const [first, ...words] = command.match(SHELL_WORD) ?? []
  if (first === undefined) return []
  const lines = [`    ${first}`]
  for (const word of words) {
    const last = lines.pop()
    const fits = `${last} ${word} \\`.length <= width
    lines.push(...(fits ? [`${last} ${word}`] : [`${last} \\`, `      ${word}`]))
  }
  return lines
}

function report(error: UserError, format: OutputFormat, stderr: Sink): number {
  const { message, why, fix, run = '', otherwise, exitCode } = error
  if (format === 'json') {
    stderr.write(jsonLine({ error: message, why, fix, run: error.run, otherwise, exitCode }))
    return exitCode
  }
  const width = columnsOf(stderr, format)
  const second = otherwise ? [`  or ${otherwise.fix}:`, ...commandLines(otherwise.run, width)] : []
  stderr.write(renderNote([...errorLines(error), ...commandLines(run, width), ...second], stderr, format))
  return exitCode
}

export function errorLines({ message, why, fix }: Pick<UserError, 'message' | 'why' | 'fix'>): readonly string[] {
  return [`kobe: ${message}`, ...(why ? [`  why: ${why}`] : []), ...(fix ? [`  fix: ${fix}`] : [])]
}
