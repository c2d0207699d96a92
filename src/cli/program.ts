/** Builds the parser from the command table, runs one command and returns the exit code. Never exits the process. */

import { Command, CommanderError } from 'commander'
import { once } from '../base/once.ts'
import type { KobeApi } from '../client/api.ts'
import { KobeError } from '../client/errors.ts'
import { type Environment, readEnvironment } from '../config.ts'
import { KOBE_VERSION } from '../version.ts'
import { fillCommand, type Invoke, throwInsteadOfExiting, toOption } from './build-command.ts'
import type { CliIo } from './cli-io.ts'
import { COMMANDS } from './command-table.ts'
import { type CommandContext, parseTypedDuration } from './define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from './global-options.ts'
import { asUserError, handleError } from './handle-error.ts'
import { commandGuess } from './help/guesses.ts'
import { parseError } from './help/parse-error.ts'
import { programHelp } from './help/render-help.ts'
import { createOutput, OUTPUT_FORMATS, type Output, type OutputFormat, type Sink } from './terminal/output.ts'
import { EXIT, UserError } from './user-error.ts'

export async function runCli(io: CliIo): Promise<number> {
  // Completion skips the parser: it must be fast and must not print parse errors.
  if (io.argv[0] === '__complete') return await (await import('./commands/completion/answer.ts')).answerCompletion(io)
  let exitCode: number = EXIT.ok
  const format = formatIn(io.argv)
  try {
    const program = createProgram(io, async (command, definition, input) => {
      const running = definition.run?.(createContext(command, io), input)
      // With `--follow`, the command ends when its stdout is closed, because it only prints. Other commands keep
      // running, because they may hold a lease or be changing a node.
      const follows = definition.options?.some(({ flags }) => flags.endsWith('--follow')) && input.options.follow
      const unread = follows && io.stdoutClosed !== undefined ? [io.stdoutClosed] : []
      exitCode = (await Promise.race([running, ...unread])) ?? EXIT.ok
    })
    await program.parseAsync(helpLast(io.argv), { from: 'user' })
    return exitCode
  } catch (error) {
    // Commander also throws after it has printed the help or the version, which is a success.
    if (error instanceof CommanderError && (error.exitCode === 0 || error.code === 'commander.help')) return EXIT.ok
    const known = error instanceof CommanderError ? parseError(error) : withSuggestion(error, io)
    return handleError(known, { format, stderr: io.stderr, signal: io.signal })
  }
}

/**
 * Adds a "did you mean" to the error of a command such as `kobe lease list`. The parser takes that word for a pool, so
 * it can be treated as a mistaken subcommand only once the server has refused the pool.
 */
function withSuggestion(error: unknown, { argv, program = 'kobe' }: CliIo): unknown {
  const known = asUserError(error)
  const reason = error instanceof KobeError ? error.reason : undefined
  const isUnknownPool = reason === 'pool_not_found' || reason === 'pool_forbidden'
  const guess = isUnknownPool && argv[0] === 'lease' && commandGuess([program, 'lease'], argv[1] ?? '', [])
  if (!known || !guess) return error
  // The server does not say whether a forbidden pool exists, and `release` is a likely name for one.
  const fix = reason === 'pool_forbidden' ? `${known.fix}; if ${argv[1]} is not a pool, ${guess}` : guess
  return new UserError(known.message, {
    why: reason === 'pool_forbidden' ? known.why : undefined,
    fix,
    exitCode: known.exitCode,
  })
}

/** Rewrites `kobe help lease` to `kobe lease --help`, and a bare `kobe` to `kobe --help`. */
function helpLast(argv: readonly string[]): string[] {
  if (argv.length === 0) return ['--help']
  return argv[0] === 'help' ? [...argv.slice(1), '--help'] : [...argv]
}

/** Creates the top-level parser. A command's definition is loaded only when the command line names it. */
function createProgram(io: CliIo, invoke: Invoke): Command {
  const program = new Command(io.program ?? 'kobe')
  throwInsteadOfExiting(program)
  program
    .version(KOBE_VERSION)
    .helpCommand(false)
    .enablePositionalOptions()
    .configureOutput({
      writeOut: (text) => io.stdout.write(text),
      writeErr: (text) => io.stdout.write(text),
      outputError: () => undefined,
    })
  program.helpInformation = () => programHelp(program.name(), COMMANDS)
  for (const option of [...TARGET_OPTIONS, ...OUTPUT_OPTIONS]) program.addOption(toOption(option))
  for (const { name, summary, hidden = false } of COMMANDS) {
    program.command(name, { hidden }).description(summary).copyInheritedSettings(program)
  }
  program.hook('preSubcommand', async (_, command) => {
    const entry = COMMANDS.find(({ name }) => name === command.name())
    if (entry !== undefined) await fillCommand(command, await entry.load(), invoke)
  })
  return program
}

function createContext(command: Command, io: CliIo): CommandContext {
  const env = readEnvironment(io.env)
  const { output: format = 'text', quiet = false, ...flags }: GlobalOptions = globalsOf(command)
  const output = createOutput(io.stdout, io.stderr, { color: !env.noColor, plain: env.plainTerminal, format, quiet })
  const api = once(async () => {
    const timeoutMs = patienceOf(command)
    if (timeoutMs !== undefined) {
      await (await import('./wait-for-local-kobe.ts')).waitForLocalKobe(flags, { ...io, env, output, timeoutMs })
    }
    return await connect(flags, env, io, output)
  })
  let isStdoutClosed = false
  const noteClosed = (): void => {
    isStdoutClosed = true
  }
  io.stdoutClosed?.then(noteClosed, noteClosed)
  return {
    env,
    isStdoutClosed: () => isStdoutClosed,
    cwd: io.cwd,
    signal: io.signal,
    format,
    quiet,
    terminal: isDrawable(io.stdout, env, format) ? io.stdout : undefined,
    ask: io.ask,
    virtual: io.virtual,
    ignoresHangup: io.ignoresHangup,
    onSignal: io.onSignal ?? (() => () => undefined),
    output,
    api,
    call: async (id, input, options) => await (await api()).call(id, input, { signal: io.signal, ...options }),
  }
}

/**
 * Returns how many milliseconds to wait for a local Kobe that is still starting. It is undefined unless the command is
 * a `wait` command or was given `--wait-timeout`.
 */
function patienceOf(command: Command): number | undefined {
  const { waitTimeout, timeout }: { waitTimeout?: string; timeout?: string } = command.opts()
  if (command.name() === 'wait') return parseTypedDuration(timeout) ?? Number.POSITIVE_INFINITY
  return parseTypedDuration(waitTimeout)
}

const isDrawable = ({ isTTY }: Sink, { plainTerminal }: Environment, format: OutputFormat): boolean =>
  isTTY === true && !plainTerminal && (format === 'text' || format === 'wide')

async function connect(
  flags: GlobalOptions,
  env: Environment,
  { cwd, clock }: CliIo,
  output: Output,
): Promise<KobeApi> {
  const [{ createApi }, { resolveTarget }] = await Promise.all([
    import('../client/api.ts'),
    import('../client/target.ts'),
  ])
  return createApi(await resolveTarget(flags, env, cwd, (message) => output.note(`warning: ${message}`)), {
    clock,
    onRetry(error, pauseMs, isBrief) {
      // Brief retries stay silent, so that a wrong endpoint prints its error and nothing else.
      if (!isBrief) output.progress(`${error.message}; retrying in ${(pauseMs / 1000).toFixed(1)} s`)
    },
    onRetriesOver: output.progressDone,
  })
}

interface GlobalOptions {
  readonly endpoint?: string
  readonly target?: string
  readonly tokenFile?: string
  readonly ca?: string
  readonly output?: OutputFormat
  readonly quiet?: boolean
}

/** Returns the global options, which may come before or after the command's name. If one is given in both places, the later one wins. */
function globalsOf(command: Command): GlobalOptions {
  const outer: GlobalOptions = command.parent === null ? {} : globalsOf(command.parent)
  const own: GlobalOptions = command.opts()
  return { ...outer, ...own }
}

/**
 * Finds the value of `-o` in the raw arguments, because an error has to be printed in that format even if the command
 * line cannot be parsed.
 */
function formatIn(argv: readonly string[]): OutputFormat {
  const own = argv.slice(0, argv.includes('--') ? argv.indexOf('--') : argv.length)
  const at = own.findLastIndex((word) => /^(-o|--output)(=|$)/.test(word) || /^-o[a-z]+$/.test(word))
  const word = own[at] ?? ''
  const value = word === '-o' || word === '--output' ? own[at + 1] : word.replace(/^(--output=|-o=?)/, '')
  return OUTPUT_FORMATS.find((format) => format === value) ?? 'text'
}
