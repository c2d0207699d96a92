/**
 * Keeps a lease alive: sends several heartbeats per idle timeout, so that two can be lost, and extends the lease before it
 * expires.
 */

import type { KobeApi } from './api.ts'
import { KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS } from './retry.ts'

export interface KeepAliveOptions {
  readonly id: string
  /** Milliseconds without use or heartbeat after which the server ends the lease; absent: no heartbeats. */
  readonly idleTimeoutMs?: number | undefined
  /** When the lease ends unless it is extended (RFC 3339). */
  readonly expiresAt: string | undefined
  /** How much to extend by before expiry, such as `30m`. Absent: never extend. */
  readonly extendBy?: string | undefined
  /** Length of `extendBy`, milliseconds. */
  readonly extendByMs?: number | undefined
  /** The lease ended; heartbeats have stopped. */
  readonly onEnded?: ((error: KobeError) => void) | undefined
  /** A request failed and will be retried, or an extension was rejected. */
  readonly onTrouble?: ((error: KobeError) => void) | undefined
  readonly onExtended?: ((expiresAt: string) => void) | undefined
}

export interface KeepAlive {
  /** Last known expiry (RFC 3339). */
  readonly expiresAt: string | undefined
  /** Resolves once the request in flight has finished. */
  stop(): Promise<void>
}

const BEATS_PER_TIMEOUT = 4
const SHORTEST_PAUSE_MS = 500
const RETRY_MS = 1_000
/** Node's timers overflow at about 24 days. */
const LONGEST_PAUSE_MS = 2_000_000_000
/** Leaves time to retry an extension. */
const SHORTEST_MARGIN_MS = 5_000
/** API reasons that mean the lease has ended. */
const ENDED_REASONS = new Set(['lease_not_found', 'lease_ended', 'lease_not_bound'])

export function keepAlive(api: KobeApi, options: KeepAliveOptions): KeepAlive {
  const keeper = new LeaseKeeper(api, options)
  keeper.schedule(keeper.pauseMs())
  return keeper
}

class LeaseKeeper implements KeepAlive {
  expiresAt: string | undefined
  private readonly api: KobeApi
  private readonly options: KeepAliveOptions
  private readonly beatMs: number | undefined
  private readonly abort = new AbortController()
  private extending: boolean
  private failing = false
  private timer: NodeJS.Timeout | undefined
  private working: Promise<void> = Promise.resolve()

  constructor(api: KobeApi, options: KeepAliveOptions) {
    this.api = api
    this.options = options
    this.expiresAt = options.expiresAt
    this.extending = options.extendBy !== undefined
    const { idleTimeoutMs } = options
    this.beatMs = idleTimeoutMs === undefined ? undefined : idleTimeoutMs / BEATS_PER_TIMEOUT
  }

  schedule(ms: number): void {
    if (this.abort.signal.aborted) return
    this.timer = setTimeout(() => {
      this.working = this.pass().then(
        () => this.succeed(),
        (error: unknown) => this.fail(error),
      )
    }, ms)
    // Do not keep the process alive; once it exits, the idle timeout ends the lease.
    this.timer.unref()
  }

  /** Until the next heartbeat or extension, whichever comes first. */
  pauseMs(): number {
    const next = Math.min(this.beatMs ?? LONGEST_PAUSE_MS, this.untilExtensionMs() ?? LONGEST_PAUSE_MS)
    return Math.min(LONGEST_PAUSE_MS, Math.max(SHORTEST_PAUSE_MS, next))
  }

  async stop(): Promise<void> {
    this.abort.abort()
    clearTimeout(this.timer)
    await this.working
  }

  private untilExtensionMs(): number | undefined {
    if (!this.extending || this.expiresAt === undefined) return undefined
    const marginMs = Math.max(SHORTEST_MARGIN_MS, (this.options.extendByMs ?? 0) / 5)
    return Date.parse(this.expiresAt) - marginMs - Date.now()
  }

  private async pass(): Promise<void> {
    const due = this.untilExtensionMs()
    if (due !== undefined && due <= 0) await this.extend()
    if (this.beatMs !== undefined) await this.beat(this.beatMs)
  }

  private async beat(beatMs: number): Promise<void> {
    const { signal } = this.abort
    const params = { id: this.options.id }
    const beat = await this.api.call('heartbeatLease', { params }, { signal, timeoutMs: beatMs + 5_000, maxRetries: 0 })
    this.expiresAt = beat.expires_at ?? this.expiresAt
  }

  private async extend(): Promise<void> {
    const { id, extendBy = '', onExtended, onTrouble } = this.options
    try {
      const input = { params: { id }, body: { extend_ttl: extendBy } }
      // No heartbeat is sent meanwhile.
      const limits = { signal: this.abort.signal, timeoutMs: ATTEMPT_TIMEOUT_MS, maxRetries: 0 }
      this.expiresAt = (await this.api.call('extendLease', input, limits)).expires_at
      onExtended?.(this.expiresAt)
    } catch (error) {
      // The policy allows no more extensions, so retrying is pointless. The lease runs until it expires.
      if (!(error instanceof KobeError) || error.status !== 400 || ENDED_REASONS.has(error.reason ?? '')) throw error
      this.extending = false
      onTrouble?.(error)
    }
  }

  private succeed(): void {
    this.failing = false
    this.schedule(this.pauseMs())
  }

  private fail(error: unknown): void {
    if (this.abort.signal.aborted) return
    const known = error instanceof KobeError ? error : new KobeError('unreachable', String(error), { cause: error })
    if (ENDED_REASONS.has(known.reason ?? '')) {
      this.abort.abort()
      this.options.onEnded?.(known)
      return
    }
    // Report consecutive failures once.
    if (!this.failing) this.options.onTrouble?.(known)
    this.failing = true
    this.schedule(Math.min(RETRY_MS, this.beatMs ?? RETRY_MS))
  }
}
