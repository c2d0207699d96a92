/**
 * `kobe up`: runs the host API, the operator and a first pool on one machine until Ctrl-C. The host and the members are
 * separate processes, which the next start adopts after a crash.
 */
import type { HostHandle } from '../backends/embedded/host-process.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { CommandContext } from '../cli/define-command.ts'
import { writePrivate } from '../client/save-file.ts'
import { processEnv } from '../config.ts'
import { createKubeClient } from '../kube/client/kube-client.ts'
import { systemClock } from '../kube/clock.ts'
import { type RunningOperator, startOperator } from '../operator/operator.ts'
import { type OpenBackends, openBackends } from '../operator/start/backends.ts'
import { listenError } from '../operator/start/listen-error.ts'
import { createOperatorLog } from '../operator/start/operator-log.ts'
import { readServing } from '../operator/start/serving-config.ts'
import { openStateDir, removeStateDir } from '../operator/start/state-dir.ts'
import { openFileTls } from '../operator/tls/listener-tls.ts'
import { createTlsContext } from '../operator/tls/tls-refresh.ts'
import { KOBE_VERSION } from '../version.ts'
import { BYTES_TO_START, diskFullError, watchDiskSpace } from './disk-space.ts'
import { type Storage, startHostFor, storageOf } from './host.ts'
import { acquireRunLock } from './run-lock.ts'
import { ensureNamespace } from './seed.ts'
import { type RunningServices, seedAndServe } from './serve.ts'
import { readSettings, type UpSettings } from './settings.ts'
import { startSimulation } from './simulate.ts'
import { DEFAULT_HTTP_PORT, DEFAULT_HTTPS_PORT, type UpContext, type UpOptions } from './up-options.ts'

export async function runUp(options: UpOptions, context: CommandContext): Promise<void> {
  const startedAt = systemClock.monotonic()
  const dir = openStateDir(options.stateDir)
  const tooFull = diskFullError(dir.path, BYTES_TO_START)
  if (tooFull !== undefined) throw tooFull
  const lock = await acquireRunLock(dir.lockFile)
  const diskFull = new AbortController()
  const stopWatching = watchDiskSpace(dir.path, (message, full) => {
    context.output.note(message)
    if (full) diskFull.abort(diskFullError(dir.path, Number.POSITIVE_INFINITY))
  })
  try {
    const operatorLog = createOperatorLog(options.logLevel, dir.operatorLog)
    const tlsContext = createTlsContext(systemClock, (message) => {
      operatorLog.log.warn({}, message)
      context.output.note(message)
    })
    const tls = await openFileTls(options, dir.tls, tlsContext)
    await runLocked({ options, context, dir, tls, tlsContext, operatorLog, startedAt, diskFull: diskFull.signal })
  } catch (error) {
    throw diskFullError(dir.path) ?? error
  } finally {
    context.output.progressDone()
    stopWatching()
    lock.release()
  }
}

async function runLocked(up: UpContext): Promise<void> {
  const { options, context, dir, operatorLog } = up
  const settings = readSettings(dir.settingsFile)
  const storage = storageOf(options, settings, dir)
  context.output.progress('starting the host API')
  const host = await startHostFor(up, settings, storage)
  if (host.damaged.length > 0) context.output.note(damageNote(host.damaged, dir.hostKubeconfig))
  try {
    await runOnHost(up, { host, settings, storage })
  } catch (error) {
    // Check before stopping the host, which frees its write-ahead log.
    throw diskFullError(dir.path) ?? error
  } finally {
    context.output.progress('stopping')
    await host.stop()
    if (options.memory) removeStateDir(dir)
    operatorLog.flush()
    context.output.progressDone()
  }
  context.output.hint('Everything is stopped.')
}

function damageNote(damaged: readonly string[], kubeconfig: string): string[] {
  return [
    'The storage of the host API is damaged. These objects were set aside:',
    ...damaged.map((object) => `  ${object}`),
    'Everything else is available, and the clusters of these objects are kept. To restore an object, create it again from a backup.',
    `To discard it and its clusters: kubectl --kubeconfig ${kubeconfig} delete <kind> <name> -n <namespace>`,
  ]
}

interface HostContext {
  readonly host: HostHandle
  readonly settings: UpSettings
  readonly storage: Storage
}

async function runOnHost(up: UpContext, on: HostContext): Promise<void> {
  const { options, dir } = up
  writePrivate(dir.hostKubeconfig, on.host.kubeconfig)
  const client = createKubeClient({
    kubeconfig: on.host.kubeconfig,
    env: processEnv(),
    userAgent: `kobe/${KOBE_VERSION}`,
  })
  let backends: OpenBackends | undefined
  try {
    backends = await openBackends({
      client,
      namespace: options.namespace,
      stateDir: dir.path,
      log: up.operatorLog.log,
      simulateWorkloads: true,
    })
    await ensureNamespace(client, options.namespace)
    const operator = await startOperatorFor(up, on, { client, backends })
    try {
      await simulateAndServe(up, { ...on, client, operator })
    } finally {
      await operator.stop()
    }
  } finally {
    await backends?.stopLocalMembers()
    await backends?.close()
    client.close()
  }
}

async function simulateAndServe(up: UpContext, served: RunningServices): Promise<void> {
  const simulation = await startSimulation(up.options, served.client, up.operatorLog.log)
  try {
    await seedAndServe(up, served)
  } finally {
    await simulation?.stop()
  }
}

interface OperatorParts {
  readonly client: ReturnType<typeof createKubeClient>
  readonly backends: OpenBackends
}

async function startOperatorFor(
  up: UpContext,
  on: HostContext,
  { client, backends }: OperatorParts,
): Promise<RunningOperator> {
  const { options, dir, tls } = up
  const ports = {
    httpsPort: options.httpsPort || on.settings.httpsPort || (options.httpsPort ?? DEFAULT_HTTPS_PORT),
    httpPort: options.httpPort || on.settings.httpPort || (options.httpPort ?? DEFAULT_HTTP_PORT),
  }
  try {
    return await startOperator(
      omitUndefined({
        client,
        backends: backends.all,
        namespace: options.namespace,
        // The run lock makes this identity unique, and reusing it lets a restart take over leadership immediately.
        identity: `kobe-up-${on.host.url}`,
        listen: { host: options.listen, ...ports },
        tls: tls.initial,
        installCrds: true,
        signal: up.context.signal,
        cacheTimeoutMs: 60_000,
        ...readServing(processEnv(), dir.path),
        migrate: backends.migrate,
        onLeading: backends.destroyOrphans,
        clock: systemClock,
        log: up.operatorLog.log,
        publicUrl: options.publicUrl,
        metricsAuth: options.metricsAuth,
        syncImage: options.syncImage,
      }),
    )
  } catch (error) {
    throw listenError(error, ports)
  }
}
