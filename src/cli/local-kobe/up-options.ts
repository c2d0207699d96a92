/** Options and shared state of `kobe up`. */

import { hash } from 'node:crypto'
import { statSync } from 'node:fs'
import type { SuitableEngine } from '../../backends/embedded/container-engine/suitable-engine.ts'
import type { NodeRuntime } from '../../backends/embedded/records/member-record.ts'
import { readUserFile } from '../../client/user-file.ts'
import type { LogLevel } from '../../config.ts'
import type { Log } from '../../kube/log.ts'
import type { StateDir } from '../../operator/start/state-dir.ts'
import type { TlsContext } from '../../operator/tls/authority/ensure-authority.ts'
import type { ListenerOptions } from '../../operator/tls/listener-tls.ts'
import type { TlsSource } from '../../operator/tls/tls-refresh.ts'
import { type CommandContext, flagOf } from '../define-command.ts'
import type { RunLock } from './run-lock.ts'
import type { Demo } from './screen.ts'
import type { PoolChoice } from './seed.ts'

export interface LocalChoice extends PoolChoice {
  /** The container engine, Docker or Podman. It is set only with `--containers`. */
  readonly engine: SuitableEngine | undefined
}

export interface UpOptions extends ListenerOptions, PoolChoice {
  readonly stateDir: string
  readonly memory: boolean
  readonly httpsPort?: number
  readonly httpPort?: number
  readonly hostPort?: number
  /** The path of the kubeconfig of an external API server that is used as the host. */
  readonly hostKubeconfig?: string
  readonly firstPool: boolean
  /** How long to keep the leases that expired while Kobe was stopped. If unset, they end at once. */
  readonly keepExpiredMs?: number
  /** Whether to cancel unfinished node operations instead of resuming them. */
  readonly cancelOperations: boolean
  /** The number of nodes that `--simulate-nodes` simulates on the host API. */
  readonly simulateNodes?: number
  /** The demo to set up: `nodes` adds a managed cluster with simulated nodes, and `node-pools` adds two pools of simulated nodes. */
  readonly demo?: Demo
  readonly namespace: string
  readonly logLevel: LogLevel
  readonly syncImage?: string
}

/**
 * Returns the given flags that change what Kobe serves, and to whom. A later start warns if it lacks one of them. Ports
 * and storage are not included, because the settings file remembers them.
 */
export function servingFlags({
  listen,
  publicUrl,
  tlsCert,
  tlsKey,
  tlsCa,
  metricsAuth,
  simulateNodes,
  demo,
  containers,
}: UpOptions): string[] {
  const given = {
    listen: listen === '127.0.0.1' ? undefined : listen,
    publicUrl,
    tlsCert,
    tlsKey,
    tlsCa,
    metricsAuth,
    simulateNodes,
    demo,
    containers,
  }
  return Object.entries(given).flatMap(([name, value]) => {
    if (value === undefined) return []
    if (value === false) return flagOf(name).replace('--', '--no-')
    return value === true ? flagOf(name) : `${flagOf(name)}=${value}`
  })
}

/**
 * Returns the options keyed by their flags, so that a later `kobe up --detach` can tell which differ from those of the
 * running Kobe. The pool file is represented by a digest of its content.
 */
export function comparableOptions({
  stateDir,
  firstPool,
  keepExpiredMs,
  poolFile,
  ...others
}: UpOptions): Record<string, unknown> {
  // If the pool file is a pipe, it cannot be read again for a digest. This process's ID is used instead, so that it
  // never compares as equal.
  const isFile = poolFile !== undefined && statSync(poolFile, { throwIfNoEntry: false })?.isFile()
  const content = isFile
    ? hash('sha256', readUserFile(poolFile, { flag: '--pool-file' }).text)
    : poolFile && process.pid
  const options = { ...others, noPool: !firstPool, keepExpired: keepExpiredMs, poolFile: content }
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [flagOf(name), value]))
}

export const DEFAULT_HTTPS_PORT = 7443
export const DEFAULT_HTTP_PORT = 7080
/** The Kubernetes version that the embedded host reports. It is also the default version of the default pool. */
export { EMBEDDED_VERSION } from '../../backends/embedded/git-version.ts'

export interface UpContext {
  readonly options: UpOptions
  readonly context: CommandContext
  readonly dir: StateDir
  /** The lines of the warnings that have been printed. */
  readonly notes: readonly string[]
  readonly containers: NodeRuntime | undefined
  readonly lock: RunLock
  readonly tls: TlsSource
  readonly tlsContext: TlsContext
  readonly log: Log
  /** The signal that aborts when the disk first fills up. It cancels a start, but does not stop a running Kobe. */
  readonly diskFull: AbortSignal
  /** The signal that aborts when the host API server crashes and loses its latest writes. It stops Kobe. */
  readonly lostWrites: AbortSignal
  readonly startedAt: number
}
