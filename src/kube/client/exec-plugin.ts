/** Runs the exec credential plugin of a kubeconfig user, following the `client.authentication.k8s.io` protocol. */

import { once } from 'node:events'
import { Readable } from 'node:stream'
import { backoffMs } from '../../base/backoff.ts'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isTooLarge, readBounded } from '../../net/bounded-read.ts'
import type { Clock } from '../clock.ts'
import type { CredentialSource } from './connection.ts'
import { type Credentials, KubeconfigError } from './connection.ts'

/**
 * Connects a plugin to the terminal when a person runs the client. Without a console, the plugin's stderr is discarded,
 * because it must not reach a log or a status.
 */
export interface PluginConsole {
  /** Whether stdin is a terminal. */
  readonly isInteractive: boolean
  /** A signal that kills a plugin that is still waiting for a login. */
  readonly signal?: AbortSignal
}

interface ExecPlugin {
  readonly command: string
  /** The `users[].user.exec` block of the kubeconfig. */
  readonly exec: Readonly<Record<string, unknown>>
  /** The description of the cluster that the plugin receives if it sets `provideClusterInfo`. */
  readonly cluster: object
  readonly console: PluginConsole | undefined
}

interface Issued {
  readonly credentials: Credentials
  readonly expiresAt: number
}

const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])

const failure = ({ command }: ExecPlugin, what: string): KubeconfigError =>
  new KubeconfigError(`kubeconfig: the credential plugin ${command} ${what}`)

function environmentOf({ exec, cluster }: ExecPlugin, interactive: boolean): NodeJS.ProcessEnv {
  const spec = { interactive, ...(exec['provideClusterInfo'] === true && { cluster }) }
  const own = listOf(exec['env']).filter(isRecord)
  return {
    // biome-ignore lint/style/noProcessEnv: a plugin inherits the whole environment, as it does from kubectl.
    ...process.env,
    ...Object.fromEntries(own.map(({ name, value }) => [String(name), String(value ?? '')])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion: exec['apiVersion'], kind: 'ExecCredential', spec }),
  }
}

function startFailure(plugin: ExecPlugin, error: NodeJS.ErrnoException): KubeconfigError {
  if (error.code !== 'ENOENT') return failure(plugin, `cannot be run: ${errorMessage(error)}`)
  const hint = plugin.exec['installHint']
  return failure(plugin, `was not found${typeof hint === 'string' ? `: ${hint.trim().replace(/\s+/g, ' ')}` : ''}`)
}

async function run(plugin: ExecPlugin): Promise<Issued> {
  const { command, exec, console } = plugin
  const interactive = console?.isInteractive === true && exec['interactiveMode'] !== 'Never'
  if (console !== undefined && !interactive && exec['interactiveMode'] === 'Always')
    throw failure(plugin, 'needs a terminal, because its interactiveMode is Always')
  const { spawn } = await import('cross-spawn')
  const child = spawn(command, listOf(exec['args']).map(String), {
    env: environmentOf(plugin, interactive),
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', console ? 'inherit' : 'ignore'],
    signal: console?.signal,
  })
  const closed = once(child, 'close').catch((error) => Promise.reject(startFailure(plugin, error)))
  const printed = readBounded(child.stdout ?? Readable.from([]), 'its output').catch(async (error: unknown) => {
    // The plugin's own failure explains a broken pipe better than the pipe's error does.
    if (!isTooLarge(error)) await closed
    child.kill()
    throw failure(plugin, `was stopped: ${errorMessage(error)}`)
  })
  const [[code, signal], output] = await Promise.all([closed, printed])
  if (code === 0) return issuedBy(plugin, output.toString())
  throw failure(plugin, `failed with ${signal ?? `exit code ${code}`}${console ? '' : '; run it by hand to see why'}`)
}

function statusOf(output: string): Record<string, unknown> {
  try {
    return { ...JSON.parse(output).status }
  } catch {
    // The parse error is dropped, because its message would quote the plugin's output, which may contain a token.
    return {}
  }
}

function issuedBy(plugin: ExecPlugin, output: string): Issued {
  const status = statusOf(output)
  const [token, cert, key, expiry] = ['token', 'clientCertificateData', 'clientKeyData', 'expirationTimestamp'].map(
    (field) => (status[field] ? String(status[field]) : undefined),
  )
  if ((token ?? cert) === undefined) throw failure(plugin, 'printed no ExecCredential with a token or a certificate')
  return {
    credentials: omitUndefined({ headers: token ? { authorization: `Bearer ${token}` } : {}, cert, key }),
    expiresAt: Date.parse(expiry ?? '') || Number.POSITIVE_INFINITY,
  }
}

/** How often in a row the plugin may be run in vain before Kobe pauses between its runs. */
const MAX_QUICK_RUNS = 3
const BACKOFF = { baseMs: 1_000, maxMs: 30_000 }
/** Credentials that are rejected sooner than this after the plugin has issued them count as a run in vain. */
const MIN_LIFE_MS = 3_000

/**
 * Returns the credentials of the plugin, which runs again when they expire or the server rejects them. After a login has
 * expired, every request would start the plugin, which may open a browser or lock an account. So its runs back off, and
 * requests get its last answer meanwhile.
 */
export function execCredentials(plugin: ExecPlugin, clock: Clock): CredentialSource {
  let issued: (Issued & { readonly at: number }) | undefined
  /** The plugin's last run. Concurrent requests share it, so that the plugin starts only once. */
  let last: Promise<Credentials> | undefined
  let isRunning = false
  let failures = 0
  let retryAt = Number.NEGATIVE_INFINITY
  const discard = (): void => {
    if (issued !== undefined && clock.monotonic() - issued.at >= MIN_LIFE_MS) failures = 0
    issued = undefined
  }
  const countFailure = (): void => {
    failures += 1
    retryAt = clock.monotonic() + backoffMs(failures - MAX_QUICK_RUNS, BACKOFF)
  }
  async function renew(): Promise<Credentials> {
    discard()
    isRunning = true
    try {
      issued = { ...(await run(plugin)), at: clock.monotonic() }
      return issued.credentials
    } catch (error) {
      countFailure()
      throw error
    } finally {
      isRunning = false
    }
  }
  return {
    async credentials() {
      if (issued !== undefined && clock.now() < issued.expiresAt) return issued.credentials
      if (last === undefined || (!isRunning && clock.monotonic() >= retryAt)) last = renew()
      return await last
    },
    rejected({ headers, cert }) {
      const own = issued?.credentials
      if (own === undefined || headers['authorization'] !== own.headers['authorization'] || cert !== own.cert) return
      discard()
      countFailure()
    },
  }
}
