/** Keeps the certificate and the public URL of a running operator current. */
import { KobeError } from '../../client/errors.ts'
import type { ServingTls } from '../../http/serving-tls.ts'
import type { Log } from '../../kube/log.ts'
import type { RunningOperator } from '../operator.ts'
import type { TlsContext } from './authority/ensure-authority.ts'
import { type CertificateEnds, warnOfEnds } from './certificate-ends.ts'

const TLS_REFRESH_MS = 10_000
const REPEAT_WARNING_MS = 86_400_000

export interface LoadedTls extends ServingTls {
  /** The path of the file that contains `ca`. */
  readonly caFile?: string
  readonly ends: CertificateEnds
}

export interface TlsSource {
  readonly initial: LoadedTls
  reload(): Promise<LoadedTls>
  /** Returns the delay until the next reload, or undefined for the default interval. */
  nextReloadMs?(): number | undefined
  /**
   * Publishes the address and CA for clients. Only the leader calls it, so that replicas with different settings do not
   * undo each other's writes.
   */
  publish?(): Promise<void>
}

/** Creates a context whose `warn` reports each distinct message at most once a day. */
export function createTlsContext(clock: TlsContext['clock'], report: (message: string) => void): TlsContext {
  const reportedAt = new Map<string, number>()
  return {
    clock,
    warn(message) {
      for (const [said, at] of reportedAt) if (clock.now() - at >= REPEAT_WARNING_MS) reportedAt.delete(said)
      if (reportedAt.has(message)) return
      reportedAt.set(message, clock.now())
      report(message)
    },
  }
}

interface RefreshOptions extends TlsContext {
  readonly log: Log
  readonly signal: AbortSignal
  /** The expiry times of the embedded host's certificates. */
  readonly hostEnds?: CertificateEnds
  /** Called when the CA bundle that clients must trust changes. */
  onCaChange?(ca: string | undefined): void
}

export function reloadFailure(error: unknown): string {
  const why = error instanceof KobeError && error.why !== undefined ? ` (${error.why})` : ''
  return `Cannot reload the certificate, so the previous one is served: ${error instanceof Error ? error.message : error}${why}`
}

/** Reloads the certificate periodically and applies it to the operator, until the signal aborts. */
export async function refreshTls(
  source: TlsSource,
  operator: Pick<RunningOperator, 'setTls' | 'isLeader' | 'followCertificates'>,
  options: RefreshOptions,
): Promise<void> {
  const { clock, log, signal } = options
  let tls = source.initial
  const ends = (): CertificateEnds => ({ ...tls.ends, ...options.hostEnds })
  operator.followCertificates(ends)
  const apply = (next: LoadedTls): void => {
    operator.setTls(next)
    if (next.ca !== tls.ca) options.onCaChange?.(next.ca)
    if (next.cert !== tls.cert) log.info({}, 'serving a new certificate')
    tls = next
  }
  for (;;) {
    warnOfEnds(ends(), options)
    await clock.after(source.nextReloadMs?.() ?? TLS_REFRESH_MS, signal)
    if (signal.aborted) return
    await source
      .reload()
      .then(apply)
      .catch((error: unknown) => options.warn(reloadFailure(error)))
    if (!operator.isLeader()) continue
    await source.publish?.().catch((err: unknown) => log.warn({ err }, 'cannot publish the client configuration'))
  }
}
