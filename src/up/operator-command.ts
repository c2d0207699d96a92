/** `kobe operator`: the operator on an existing host cluster, until SIGTERM. */
import { hostname } from 'node:os'
import { omitUndefined } from '../base/omit-undefined.ts'
import { EXIT, UserError } from '../cli/user-error.ts'
import { type LogLevel, processEnv } from '../config.ts'
import { systemClock } from '../kube/clock.ts'
import { KubeconfigError } from '../kube/connection.ts'
import { type ClosableKubeClient, createKubeClient } from '../kube/kube-client.ts'
import { mergeKubeconfigFiles } from '../kube/kubeconfig-files.ts'
import { startOperator } from '../operator/operator.ts'
import { KOBE_VERSION } from '../version.ts'
import { type OpenBackends, openBackends } from './backends.ts'
import { listenError } from './listen-error.ts'
import { type ListenerOptions, loadListenerTls } from './listener-tls.ts'
import { createOperatorLog } from './operator-log.ts'
import { readServing } from './serving-config.ts'
import { openStateDir } from './state-dir.ts'

interface OperatorCommandOptions extends ListenerOptions {
  readonly kubeconfig?: readonly string[]
  readonly inCluster: boolean
  readonly namespace: string
  readonly stateDir: string
  readonly httpsPort: number
  readonly httpPort: number
  readonly installCrds: boolean
  readonly logLevel: LogLevel
  readonly syncImage?: string
  /** `KOBE_NODE_NAME`. */
  readonly nodeName?: string
}

export async function runOperatorCommand(options: OperatorCommandOptions, signal: AbortSignal): Promise<void> {
  const { log, flush } = createOperatorLog(options.logLevel)
  const dir = openStateDir(options.stateDir)
  const client = connect(options)
  let backends: OpenBackends | undefined
  try {
    backends = await openBackends({ client, namespace: options.namespace, stateDir: dir.path, log })
    const tls = await loadListenerTls(options, dir.tls, systemClock.now())
    const operator = await startOperator(
      omitUndefined({
        client,
        tls,
        signal,
        log,
        clock: systemClock,
        backends: backends.all,
        namespace: options.namespace,
        identity: `${hostname()}-${process.pid}-${systemClock.now()}`,
        listen: { host: options.listen, httpsPort: options.httpsPort, httpPort: options.httpPort },
        installCrds: options.installCrds,
        ...readServing(processEnv(), dir.path),
        onLeading: backends.destroyOrphans,
        publicUrl: options.publicUrl,
        syncImage: options.syncImage,
        ownNode: options.nodeName,
      }),
    )
    log.info({ http: operator.httpUrl, https: operator.httpsUrl, caFile: tls.caFile }, 'serving')
    const interrupted = Promise.withResolvers<void>()
    if (signal.aborted) interrupted.resolve()
    signal.addEventListener('abort', () => interrupted.resolve(), { once: true })
    try {
      await Promise.race([interrupted.promise, operator.done])
    } finally {
      await operator.stop()
    }
  } catch (error) {
    throw listenError(error, options)
  } finally {
    await backends?.close()
    client.close()
    flush()
  }
}

function connect({ kubeconfig, inCluster }: OperatorCommandOptions): ClosableKubeClient {
  try {
    const source = kubeconfig === undefined ? { inCluster } : { kubeconfig: mergeKubeconfigFiles(kubeconfig) }
    return createKubeClient({ ...source, env: processEnv(), userAgent: `kobe/${KOBE_VERSION}` })
  } catch (error) {
    if (!(error instanceof KubeconfigError)) throw error
    throw new UserError(error.message, {
      fix: 'set --kubeconfig or KUBECONFIG, or run in a pod with a service account',
      exitCode: EXIT.usage,
      cause: error,
    })
  }
}
