/** Implements `kobe operator`, which runs the operator against an existing host cluster until a signal stops it. */
import { hostname } from 'node:os'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type LogLevel, processEnv, readChartSettings } from '../../../config.ts'
import { systemClock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { type RunningOperator, startOperator } from '../../../operator/operator.ts'
import { replicaIdentity } from '../../../operator/replica-identity.ts'
import { type OpenBackends, openBackends } from '../../../operator/start/backends.ts'
import { createOperatorLog } from '../../../operator/start/operator-log.ts'
import { readServing, readShutdownTimeout } from '../../../operator/start/serving-config.ts'
import { gitWarning, openStateDir, stateDirAt } from '../../../operator/start/state-dir.ts'
import type { TlsContext } from '../../../operator/tls/authority/ensure-authority.ts'
import { type ListenerOptions, openFileTls } from '../../../operator/tls/listener-tls.ts'
import type { StatelessFlags } from '../../../operator/tls/stateless/exposure.ts'
import { openStatelessTls } from '../../../operator/tls/stateless/stateless-tls.ts'
import { createTlsContext, refreshTls, type TlsSource } from '../../../operator/tls/tls-refresh.ts'
import { connectHost, type HostOptions } from '../../host/connect-host.ts'
import { listenError, slowHostError } from '../../host/listen-error.ts'
import { otherHostError } from '../../host/same-host.ts'

interface OperatorCommandOptions extends ListenerOptions, HostOptions {
  readonly namespace: string
  readonly stateDir: string
  /** The settings of `--stateless`. If they are present, the operator stores nothing in `stateDir`. */
  readonly stateless?: StatelessFlags
  readonly httpsPort: number
  readonly httpPort: number
  readonly installCrds: boolean
  readonly logLevel: LogLevel
  readonly syncImage?: string
  /** The node on which the operator's own pod runs, from `KOBE_NODE_NAME`. */
  readonly nodeName?: string
}

export async function runOperatorCommand(options: OperatorCommandOptions, signal: AbortSignal): Promise<void> {
  const { log, flush } = createOperatorLog(options.logLevel)
  const { namespace, stateDir, stateless, syncImage } = options
  const clock = systemClock
  const client = connectHost(options, 'set --kubeconfig or KUBECONFIG, or run in a pod with a service account')
  const context = createTlsContext(clock, (message) => log.warn({}, message))
  let backends: OpenBackends | undefined
  try {
    const tls = await (stateless === undefined
      ? openFileTls(options, openTlsFolder(stateDir, options, log), context)
      : openStatelessTls({ ...options, ...stateless, ...context, client }, log, signal))
    backends = await openBackends({
      client,
      namespace,
      stateDir,
      stateless: stateless !== undefined,
      outlivesUpgrades: true,
      syncImage,
      log,
    })
    // With a kubeconfig, the operator refuses to start if the state directory has members and the host knows none of
    // them. The kubeconfig's current context may have changed since the last start. In a pod, the host cannot change.
    if (options.kubeconfig !== undefined && (await backends.hasOnlyOrphans())) {
      const why = `the host ${client.server} has no ClusterInstance with the UID of any of them`
      const fix = 'use the kubeconfig and context that the operator ran with, or choose another --state-dir'
      throw otherHostError(stateDirAt(stateDir), why, fix)
    }
    const operator = await startOperator(
      omitUndefined({
        client,
        tls: tls.initial,
        signal,
        log,
        clock,
        backends: backends.all,
        namespace,
        identity: replicaIdentity(hostname(), process.pid, clock.now()),
        podName: stateless && hostname(),
        listen: { host: options.listen, httpsPort: options.httpsPort, httpPort: options.httpPort },
        installCrds: options.installCrds,
        charts: readChartSettings(processEnv(), false),
        ...readServing(processEnv(), stateless ? undefined : stateDir),
        shutdownTimeoutMs: readShutdownTimeout(processEnv()),
        migrate: backends.migrate,
        onLeading: backends.destroyOrphans,
        publicUrl: options.publicUrl,
        metricsAuth: options.metricsAuth,
        syncImage,
        ownNode: options.nodeName,
      }),
    )
    await serve(operator, tls, { ...context, log }, signal)
  } catch (error) {
    throw slowHostError(error) ?? listenError(error, options)
  } finally {
    await backends?.close()
    client.close()
    flush()
  }
}

function openTlsFolder(stateDir: string, { tlsCert }: ListenerOptions, log: Log): string {
  // With `--tls-cert`, the state directory may contain files that are not Kobe's, because the user's certificate may be
  // in its `tls` folder.
  const dir = openStateDir(stateDir, { onlyAdds: tlsCert !== undefined })
  const notIgnored = gitWarning(dir)
  if (notIgnored !== undefined) log.warn({}, notIgnored)
  return dir.tls
}

async function serve(
  operator: RunningOperator,
  tls: TlsSource,
  context: TlsContext & { readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  const { caFile, publicUrl } = tls.initial
  context.log.info({ http: operator.httpUrl, https: operator.httpsUrl, publicUrl, caFile }, 'serving')
  const interrupted = Promise.withResolvers<void>()
  if (signal.aborted) interrupted.resolve()
  signal.addEventListener('abort', () => interrupted.resolve(), { once: true })
  const stopped = new AbortController()
  const refreshing = refreshTls(tls, operator, { ...context, signal: stopped.signal })
  try {
    await Promise.race([interrupted.promise, operator.done, refreshing])
  } finally {
    stopped.abort()
    await operator.stop()
  }
}
