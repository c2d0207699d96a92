/** Keeps the certificate and the public URL of a running operator current. */
import type { ServingTls } from '../http/serving-tls.ts'
import type { Clock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import type { RunningOperator } from '../operator/operator.ts'
import { type ListenerOptions, type ListenerTls, loadListenerTls } from './listener-tls.ts'

const TLS_REFRESH_MS = 10_000

export interface TlsSource {
  readonly initial: ServingTls & Pick<ListenerTls, 'caFile'>
  reload(): Promise<ServingTls>
  /** Undefined: the usual interval. */
  nextReloadMs?(): number | undefined
  /** Called on the leader only, so that replicas with different settings do not undo each other's writes. */
  publish?(): Promise<void>
}

export async function openFileTls(options: ListenerOptions, dir: string, clock: Clock): Promise<TlsSource> {
  const load = () => loadListenerTls(options, dir, clock.now())
  const initial = await load()
  // Replicas may share the directory under different names, so a self-issued certificate is renewed only at startup.
  return { initial, reload: options.tlsCert === undefined ? async () => initial : load }
}

/** Runs until the signal aborts. */
export async function refreshTls(
  source: TlsSource,
  operator: Pick<RunningOperator, 'setTls' | 'isLeader'>,
  { clock, log, signal }: { clock: Clock; log: Log; signal: AbortSignal },
): Promise<void> {
  const warn = (message: string) => (error: unknown) => log.warn({ err: error }, message)
  for (;;) {
    await clock.after(source.nextReloadMs?.() ?? TLS_REFRESH_MS, signal)
    if (signal.aborted) return
    await source.reload().then(operator.setTls).catch(warn('cannot reload the certificate; serving the previous one'))
    if (operator.isLeader()) await source.publish?.().catch(warn('cannot publish the client configuration'))
  }
}
