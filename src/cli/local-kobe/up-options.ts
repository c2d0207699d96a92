/** Options and shared state of `kobe up`. */

import { hash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import type { SuitableEngine } from '../../backends/embedded/container-engine/suitable-engine.ts'
import type { NodeRuntime } from '../../backends/embedded/records/member-record.ts'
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
  /** The engine for `containers`. */
  readonly engine: SuitableEngine | undefined
}

export interface UpOptions extends ListenerOptions, PoolChoice {
  readonly stateDir: string
  readonly memory: boolean
  readonly httpsPort?: number
  readonly httpPort?: number
  readonly hostPort?: number
  /** Kubeconfig of an external host API server. */
  readonly hostKubeconfig?: string
  readonly firstPool: boolean
  /** How long to keep the leases that have expired since the last stop. Default: they end at once. */
  readonly keepExpiredMs?: number
  /** Cancels the unfinished node operations instead of resuming them. */
  readonly cancelOperations: boolean
  /** The number of simulated nodes on the host API. If unset, the simulation is off. */
  readonly simulateNodes?: number
  /** `nodes`: a managed cluster with simulated nodes. */
  readonly demo?: Demo
  readonly namespace: string
  readonly logLevel: LogLevel
  readonly syncImage?: string
}

/** The flags that change what Kobe serves, and to whom. Ports and storage are remembered instead. */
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
    return value === true ? flagOf(name) : `${flagOf(name)}=${value}`
  })
}

/** The options by their flags, with a digest in place of the pool file, so that a later start can tell what differs. */
export function comparableOptions({
  stateDir,
  firstPool,
  keepExpiredMs,
  poolFile,
  ...others
}: UpOptions): Record<string, unknown> {
  // A pipe can be read only once, so its content is never known to be the same.
  const isFile = poolFile !== undefined && statSync(poolFile, { throwIfNoEntry: false })?.isFile()
  const content = isFile ? hash('sha256', readFileSync(poolFile)) : poolFile && process.pid
  const options = { ...others, noPool: !firstPool, keepExpired: keepExpiredMs, poolFile: content }
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [flagOf(name), value]))
}

export const DEFAULT_HTTPS_PORT = 7443
export const DEFAULT_HTTP_PORT = 7080
/** Kubernetes version of the first pool's members and of the host. */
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
  /** Aborts when the disk first fills up. This cancels a startup, but does not stop a running server. */
  readonly diskFull: AbortSignal
  /** Aborts when the host loses writes. This stops the server. */
  readonly lostWrites: AbortSignal
  readonly startedAt: number
}
