/** Calls a container engine, Docker or Podman, through its command-line program. */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { stripVTControlCharacters } from 'node:util'
import { codeOf } from '../../../base/error-code.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { ConfigError, processEnv } from '../../../config.ts'

const ENGINE_NAMES = ['docker', 'podman'] as const
export type EngineName = (typeof ENGINE_NAMES)[number]

export interface Engine {
  readonly name: EngineName
  /**
   * The engine's socket or address. It is stored, so that a later command finds the containers even if the user has
   * switched to another Docker context.
   */
  readonly host?: string
  /** The folder with Docker's `ca.pem`, `cert.pem` and `key.pem`, if the engine is reached over TLS. */
  readonly certPath?: string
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
  /** The time after which the command is killed. The default is one minute. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** The advice to show the user if the command fails. */
  readonly fix?: string
}

export const isEngineName = (name: string): name is EngineName => ENGINE_NAMES.some((known) => known === name)

/**
 * Returns the program and arguments for a call to the engine. The program's name is a literal, because `Engine` may be
 * read from a file, which must not be able to run another program.
 */
export function commandOf({ name, host, certPath }: Engine, args: readonly string[]): [EngineName, string[]] {
  if (name === 'podman') return ['podman', [...(host === undefined ? [] : [`--url=${host}`]), ...args]]
  const tls =
    certPath === undefined
      ? []
      : [
          '--tlsverify',
          `--tlscacert=${certPath}/ca.pem`,
          `--tlscert=${certPath}/cert.pem`,
          `--tlskey=${certPath}/key.pem`,
        ]
  return ['docker', [...(host === undefined ? [] : [`--host=${host}`]), ...tls, ...args]]
}

/** Returns the engine's network address with any password removed, or undefined for a local engine. */
export const remoteAddress = ({ host }: Engine): string | undefined =>
  host === undefined || host.startsWith('unix://') ? undefined : host.replace(/(\/\/[^:/@]*):[^/]*@/, '$1@')

/** Matches empty lines, an engine's warnings and pointers to `--help`, and the warning of Node.js on a machine without system CAs. */
const HARMLESS_LINE = /^\s*$|^WARN|^time=\S+ level=warning|--help'|to load OpenSSL certificates\.$/

/** Returns the last line of an engine's stderr, or of a member's log, that can be the cause of a failure. */
export const causeIn = (errors: string): string | undefined =>
  errors.split('\n').findLast((line) => !HARMLESS_LINE.test(line))

/**
 * Runs a command of the engine and returns its standard output.
 * @throws EngineError if the command fails or times out.
 */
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

export interface Work {
  readonly signal: AbortSignal
  progress(text: string): void
}

const KEPT_LINES = 8
/**
 * Matches output lines that are left out of an error message. After a failed step, BuildKit quotes the Dockerfile
 * between lines of dashes, which would push the real cause out of the last `KEPT_LINES` lines.
 */
const NO_CAUSE = /^$|^-+$|^Dockerfile:\d+$|^\d+ \|/

/**
 * Runs a long command of the engine and streams `input` to its stdin, so that the engine needs no access to Kobe's
 * files.
 * @throws EngineError if the command fails or the input cannot be read.
 */
export async function feedEngine(
  engine: Engine,
  args: readonly string[],
  input: AsyncIterable<Buffer>,
  { signal, fix, onLine }: { signal: AbortSignal; fix: string; onLine?: (line: string) => void },
): Promise<void> {
  const child = spawn(...commandOf(engine, args), { signal })
  let lines: string[] = []
  for (const output of [child.stdout, child.stderr])
    createInterface({ input: output }).on('line', (line) => {
      const plain = stripVTControlCharacters(line).trim()
      if (!NO_CAUSE.test(plain)) lines = [...lines, plain.slice(0, 300)].slice(-KEPT_LINES)
      onLine?.(line)
    })
  // An error in writing to stdin is ignored, because a failing command stops reading, and its own output gives the real cause.
  const [[code], unsent] = await Promise.all([
    once(child, 'close'),
    pipeline(withReadErrors(input), child.stdin).catch((error: unknown) => error),
  ])
  if (unsent instanceof EngineError) throw unsent
  if (code !== 0) throw new EngineError(`\`${engine.name} ${args[0]}\` failed: ${lines.join(' | ')}`, fix)
}

/** Wraps errors from reading `input` in an EngineError, so that the caller can distinguish them from errors in sending it. */
async function* withReadErrors(input: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  try {
    yield* input
  } catch (cause) {
    const message = `a file for the engine cannot be read: ${errorMessage(cause)}`
    throw new EngineError(message, 'remove that cause, and try again', { cause })
  }
}

/** Returns the engine that `KOBE_CONTAINER_ENGINE` names, or else the first one that is installed. It does not contact a daemon. */
export async function findEngine(): Promise<Engine> {
  const chosen = processEnv()['KOBE_CONTAINER_ENGINE']
  const names = ENGINE_NAMES.filter((name) => !chosen || name === chosen)
  if (names.length === 0)
    throw new ConfigError(`KOBE_CONTAINER_ENGINE=${chosen} is not an engine; use docker or podman`)
  for (const name of names) {
    try {
      // Some systems install Podman under the name `docker`. It then prints "docker version", whereas the real Docker
      // prints "Docker version".
      return { name: /^(podman|docker) version/.test(await callEngine({ name }, ['--version'])) ? 'podman' : name }
    } catch (error) {
      if (!(error instanceof EngineError) || codeOf(error.cause) !== 'ENOENT') throw error
    }
  }
  throw new EngineError(`there is no ${names.join(' or ')} on the PATH`, 'install Docker or Podman')
}
