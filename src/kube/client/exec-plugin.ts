/** Runs the exec credential plugin of a kubeconfig user, following the `client.authentication.k8s.io` protocol. */

import { once } from 'node:events'
import { Readable } from 'node:stream'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isTooLarge, readBounded } from '../../net/bounded-read.ts'
import type { Clock } from '../clock.ts'
import type { CredentialSource } from './connection.ts'
import { KubeconfigError } from './connection.ts'
import { refusalByKuberc } from './kuberc.ts'
import { type Issued, sharedLogin } from './shared-login.ts'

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

const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])

const failure = ({ command }: ExecPlugin, what: string, fix?: string): KubeconfigError =>
  new KubeconfigError(`kubeconfig: the credential plugin ${command} ${what}`, { fix })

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

const isInteractive = ({ exec, console }: ExecPlugin): boolean =>
  console?.isInteractive === true && exec['interactiveMode'] !== 'Never'

async function run(plugin: ExecPlugin): Promise<Issued> {
  const { command, exec, console } = plugin
  const refusal = refusalByKuberc(command)
  if (refusal !== undefined)
    throw failure(plugin, refusal, 'edit that file so that it allows the plugin, or use another kubeconfig')
  const interactive = isInteractive(plugin)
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

/** Two plugins that prompt at once would read each other's answers. */
const terminal = createKeyedQueue()

/** Returns the credentials of the plugin, which runs again when they expire or the server rejects them. */
export function execCredentials(plugin: ExecPlugin, clock: Clock): CredentialSource {
  const { command, exec, cluster } = plugin
  const issue = (): Promise<Issued> => (isInteractive(plugin) ? terminal.run('', () => run(plugin)) : run(plugin))
  return sharedLogin([command, exec, exec['provideClusterInfo'] === true && cluster], issue, clock)
}
