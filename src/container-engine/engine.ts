/** Docker or Podman on this machine, through its own command. */
import { execFile } from 'node:child_process'
import { codeOf } from '../base/error-code.ts'
import { ConfigError, processEnv } from '../config.ts'

const ENGINE_NAMES = ['docker', 'podman'] as const
export type EngineName = (typeof ENGINE_NAMES)[number]

export interface Engine {
  readonly name: EngineName
  /** Docker's socket. It is recorded, so that a later command finds the containers under any context. */
  readonly host?: string
}

export class EngineError extends Error {
  override readonly name = 'EngineError'
  readonly fix: string

  constructor(message: string, fix: string, options?: ErrorOptions) {
    super(message, options)
    this.fix = fix
  }
}

interface CallOptions {
  /** Default: a minute. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** The advice if the command fails. */
  readonly fix?: string
}

export const isEngineName = (name: string): name is EngineName => ENGINE_NAMES.some((known) => known === name)

/** An engine may come from a file, which must not be able to name another program. */
export const commandOf = ({ name, host }: Engine, args: readonly string[]): [EngineName, string[]] =>
  name === 'podman' ? ['podman', [...args]] : ['docker', [...(host === undefined ? [] : [`--host=${host}`]), ...args]]

/** Returns the last line of an engine's errors that is not a warning or a pointer to its help. */
export const causeIn = (errors: string): string | undefined =>
  errors.split('\n').findLast((line) => !/^\s*$|^WARN|^time=\S+ level=warning|--help'/.test(line))

/** Returns the standard output. @throws EngineError */
export function callEngine(engine: Engine, args: readonly string[], options: CallOptions = {}): Promise<string> {
  const { timeoutMs = 60_000, signal, fix = `check that \`${engine.name} info\` works for this user` } = options
  return new Promise((resolve, reject) => {
    execFile(...commandOf(engine, args), { timeout: timeoutMs, killSignal: 'SIGKILL', signal }, (cause, out, err) => {
      if (cause === null) return resolve(out.trim())
      const why = cause.killed ? `no answer within ${timeoutMs / 1000} s` : (causeIn(err) ?? cause.message)
      reject(signal?.reason ?? new EngineError(`\`${engine.name} ${args[0]}\` failed: ${why}`, fix, { cause }))
    })
  })
}

/** Returns the engine of `KOBE_CONTAINER_ENGINE`, or else the first that is installed. It contacts no daemon. */
export async function findEngine(): Promise<Engine> {
  const chosen = processEnv()['KOBE_CONTAINER_ENGINE']
  const names = ENGINE_NAMES.filter((name) => !chosen || name === chosen)
  if (names.length === 0)
    throw new ConfigError(`KOBE_CONTAINER_ENGINE=${chosen} is not an engine; use docker or podman`)
  for (const name of names) {
    try {
      // Some systems install Podman under the name docker.
      return { name: /^podman/i.test(await callEngine({ name }, ['--version'])) ? 'podman' : name }
    } catch (error) {
      if (!(error instanceof EngineError) || codeOf(error.cause) !== 'ENOENT') throw error
    }
  }
  throw new EngineError(`there is no ${names.join(' or ')} on the PATH`, 'install Docker or Podman')
}
