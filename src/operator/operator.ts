/** Assembles the operator: clients, caches, controllers and HTTP. Every replica serves HTTP; only the leader runs the controllers. */

import { once } from 'node:events'
import { collectDefaultMetrics, Registry } from 'prom-client'
import { KUBECONFIG_KEY, kubeconfigSecretName, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import type { Backend } from '../backends/backend.ts'
import { canCopy } from '../backends/backend.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { sweepAdmissionRecords } from '../controllers/admission-records.ts'
import { createClusterInsight } from '../controllers/cluster/insight.ts'
import type { ControllerCaches, ControllerDeps } from '../controllers/deps.ts'
import type { ChartSettings } from '../controllers/instance/setup/charts/helm.ts'
import { createSyntaxCheck } from '../controllers/instance/setup/template-syntax.ts'
import { inspectLease } from '../controllers/lease/inspect-lease.ts'
import { observeApplied, observePool } from '../controllers/pool/observe.ts'
import { appliedTemplate } from '../controllers/pool/stored-templates.ts'
import { createApp } from '../http/app.ts'
import type { HttpDeps, HttpLimits, LoginLinks } from '../http/deps.ts'
import { type RunningHttp, type ServedApp, startHttp } from '../http/listen.ts'
import { clientEndpoint, type ServingTls } from '../http/serving-tls.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import { leaderClient } from '../kube/election/leader-client.ts'
import { runLeaderElection } from '../kube/election/leader-election.ts'
import { createEventRecorder } from '../kube/events/event-recorder.ts'
import { installCustomResources } from '../kube/install-custom-resources.ts'
import type { Log } from '../kube/log.ts'
import { secretText } from '../kube/secret-data.ts'
import type { ListenAddress } from '../net/listen.ts'
import { KOBE_VERSION } from '../version.ts'
import { createCaches, startCaches, unsyncedCaches } from './caches.ts'
import { tryKubeconfig } from './connect-cluster.ts'
import { createControllerDeps, runControllers, saveHistory } from './controllers.ts'
import { type DiagnosticsOptions, openDiagnostics } from './diagnostics/open-diagnostics.ts'
import { examineInstallation } from './doctor/examine-installation.ts'
import { readHostFeatures } from './host-features.ts'
import { closesMetrics, keepMetricsToken } from './metrics-token.ts'
import { readPage } from './read-page.ts'
import { electionOf } from './replica-identity.ts'
import { tailoredCrds } from './tailored-crds.ts'
import { type CertificateEnds, createCertificateMetric } from './tls/certificate-ends.ts'
import { type StartLimits, waitForCaches } from './wait-for-caches.ts'

export interface OperatorOptions extends StartLimits, DiagnosticsOptions, Pick<HttpDeps, 'ownAttention'> {
  /** Further checks for `kobe doctor`. */
  readonly ownChecks?: HttpDeps['examine']
  readonly client: KubeClient
  readonly namespace: string
  /** The identity for leader election. It must be unique among running processes. */
  readonly identity: string
  /** The first backend is the default for pools. */
  readonly backends: readonly Backend[]
  readonly listen: Omit<ListenAddress, 'port'> & { readonly httpsPort: number; readonly httpPort: number }
  readonly tls: ServingTls
  /** The base URL that Kobe writes into kubeconfigs. Default: the URL of the HTTPS listener. */
  readonly publicUrl?: string
  readonly installCrds: boolean
  /** Migrates stored objects before and after the CRD update. It must call `installCrds`. */
  readonly migrate?: (installCrds: () => Promise<void>) => Promise<void>
  /** The image of the syncer in vkobe members, from `KOBE_SYNC_IMAGE`. */
  readonly syncImage?: string
  /** The settings for installing Helm charts as addons. If they are absent, no chart is installed. */
  readonly charts?: ChartSettings | undefined
  /** The Node this process runs on; it is rolled last. */
  readonly ownNode?: string
  /** Whether `/metrics` requires the token in the Secret `kobe-metrics`. By default, it does unless it is served on loopback. */
  readonly metricsAuth?: boolean
  /** Whether the embedded members stop with this process, as under `kobe up`. */
  readonly stopsMembers?: boolean
  /** Overrides for the default limits of the HTTP API. */
  readonly limits?: Partial<HttpLimits>
  /** How long `stop` waits for open sessions to leased clusters, in milliseconds. Default 0. */
  readonly shutdownTimeoutMs?: number
  /** The name of this process's pod. Set it only if all replicas are pods in `namespace`. Leadership is then handed over faster. */
  readonly podName?: string
  /** Called whenever this replica becomes the leader, before its controllers start. */
  readonly onLeading?: () => Promise<void>
  /** The login links of the web page. They exist only in memory, so set this only for an operator that has no other replicas. */
  readonly loginLinks?: LoginLinks
  readonly clock: Clock
  readonly log: Log
}

export interface RunningOperator {
  readonly httpsUrl: string
  readonly httpUrl: string
  /** The HTTP application, so that other listeners in this process can serve it too. */
  readonly app: ServedApp
  readonly caches: ControllerCaches
  /** The registry that `/metrics` serves. */
  readonly registry: Registry
  isLeader(): boolean
  /** Replaces the serving certificate and CA. The change applies to new connections and to kubeconfigs that are issued afterwards. */
  setTls(tls: ServingTls): void
  /** Registers the function from which the metrics and `kobe doctor` read the certificates' expiry times. Call it only once. */
  followCertificates(read: () => CertificateEnds): void
  /** Rejects on a fatal failure; resolves after `stop`. */
  readonly done: Promise<void>
  /**
   * Gives up leadership at once. It stops the HTTP server when the open sessions have ended, or after
   * `shutdownTimeoutMs`. Members keep running, and the caller must close the backends and the client.
   */
  stop(): Promise<void>
}

/** A stand-in for the pool controller's expectations. A preview does not wait for the cache to show the operator's own writes. */
const SEES_ALL = { satisfied: () => true }

/** How often the event loop's lag is sampled. The default of 10 ms would wake an idle operator a hundred times a second. */
const EVENT_LOOP_SAMPLE_MS = 100

export async function startOperator(options: OperatorOptions): Promise<RunningOperator> {
  const { log, namespace } = options
  const stopping = new AbortController()
  const stopped = new AbortController()
  const registry = new Registry()
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: EVENT_LOOP_SAMPLE_MS })
  const caches = createCaches(options)
  const diagnostics = await openDiagnostics(options)
  const deps = createControllerDeps(omitUndefined({ ...options, diagnostics, caches, registry }))
  const { migrate = (install) => install() } = options
  if (options.installCrds) await migrate(() => installCrds(deps))
  let certificates: (() => CertificateEnds) | undefined
  let { ca } = options.tls
  const isOfChart = options.podName !== undefined
  const examine = () =>
    examineInstallation(deps, {
      namespace,
      isOfChart,
      publicUrl: options.publicUrl,
      ca,
      certificates: certificates?.(),
      ownChecks: options.ownChecks,
    })
  const http = await serve(options, deps, { registry, diagnostics, examine })
  const started = waitForCaches(startCaches(caches, stopped.signal), { ...caches }, options)
  const role = { isLeader: false }
  const leading = started.then(() => lead(options, deps, role, stopping.signal))
  return await onceStarted(started, {
    httpsUrl: http.httpsUrl,
    httpUrl: http.httpUrl ?? '',
    app: http.app,
    caches,
    registry,
    isLeader: () => role.isLeader,
    setTls(tls) {
      http.setTls(tls)
      ca = tls.ca
    },
    followCertificates(read) {
      certificates = read
      createCertificateMetric(registry, read)
    },
    done: leading,
    async stop() {
      stopping.abort()
      log.info({}, 'stopping')
      diagnostics.close()
      // Keep the caches running while open sessions finish, so that a session is still cut off when its lease ends.
      const closed = http.close(options.shutdownTimeoutMs).finally(() => stopped.abort())
      await Promise.allSettled([closed, leading])
      // Close the connections to managed clusters. Even a replica that never led may have opened some for its HTTP API.
      await deps.sessions.close()
      await deps.recorder.flush()
      deps.recorder.close()
    },
  })
}

async function onceStarted(started: Promise<void>, operator: RunningOperator): Promise<RunningOperator> {
  try {
    await started
    return operator
  } catch (error) {
    await operator.stop()
    throw error
  }
}

async function installCrds({ client, clock, backends, providers }: ControllerDeps): Promise<void> {
  const available = { backend: [...backends.keys()], provider: [...providers.keys()] }
  await installCustomResources(client, tailoredCrds(available, await readHostFeatures(client)), clock)
}

/**
 * Takes part in leader election until `stop` aborts, and runs the controllers while this replica leads. A replica that
 * loses leadership, for example because the API server was slow, rejoins the election.
 */
async function lead(
  options: OperatorOptions,
  deps: ControllerDeps,
  role: { isLeader: boolean },
  stop: AbortSignal,
): Promise<void> {
  const { client, namespace, identity, clock, log } = options
  const { signal, ...election } = electionOf(options, stop)
  const saves: Promise<void>[] = []
  signal.addEventListener('abort', () => role.isLeader && saves.push(saveHistory(deps)))
  while (!signal.aborted) {
    log.info({ identity }, 'waiting to lead')
    let hasLost = (): boolean => false
    const fenced = leaderClient(client, () => hasLost())
    const recorder = createEventRecorder({ client: fenced, component: OPERATOR_NAME, instance: identity, clock, log })
    const term = { ...deps, client: fenced, recorder }
    await runLeaderElection(
      {
        client,
        namespace,
        identity,
        clock,
        log,
        ...election,
        name: OPERATOR_NAME,
        onStarted: async (leading, isOver) => {
          hasLost = isOver
          log.info({ identity }, 'started leading')
          role.isLeader = true
          deps.metrics.leading.set(1)
          await options.onLeading?.()
          const token = closesMetrics(options) && keepMetricsToken(term, namespace, leading)
          await Promise.all([runControllers(term, leading), sweepAdmissionRecords(term, namespace, leading), token])
          deps.metrics.clearPoolGauges()
        },
        onStopped: (reason) => {
          if (reason === 'lost') recorder.close()
          role.isLeader = false
          deps.metrics.leading.set(0)
          log.info({ identity, reason }, 'stopped leading')
        },
      },
      signal,
    )
    await recorder.flush()
    recorder.close()
  }
  await Promise.all(saves)
  // A pod that has given up leadership keeps serving HTTP.
  if (!stop.aborted) await once(stop, 'abort')
}

async function serve(
  options: OperatorOptions,
  deps: ControllerDeps,
  parts: Pick<HttpDeps, 'registry' | 'diagnostics' | 'examine'>,
): Promise<RunningHttp & Pick<RunningOperator, 'app'>> {
  const { client, clock, log, namespace, listen } = options
  let { tls } = options
  const { caches, backends, random } = deps
  let publicUrl = options.publicUrl?.replace(/\/+$/, '')
  let plainPort: number | undefined
  const app = createApp(
    omitUndefined({
      client,
      clock,
      log,
      namespace,
      ...parts,
      random,
      caches,
      insight: createClusterInsight(deps),
      tryKubeconfig,
      providerTypes: [...deps.providers.keys()],
      version: KOBE_VERSION,
      endpoint: (host) => clientEndpoint(tls, tls.publicUrl ?? publicUrl ?? '', host),
      guestKubeconfig: async (instance) =>
        secretText(caches.secrets.get(namespace, kubeconfigSecretName(instance)), KUBECONFIG_KEY),
      supportsFork: ({ spec }) => canCopy(backends.get(spec.backend.type), 'fork', spec.backend),
      supportsVerifiedDestroy: ({ spec }) =>
        backends.get(spec.backend.type)?.capabilities(spec.backend).supportsVerifiedDestroy ?? false,
      crdProblem: async () => (await deps.crdGuard.recheck()) ?? (await deps.nodeCrdGuard.recheck()),
      onStatusPruned: (error) => deps.crdGuard.report(error),
      notReady: () => unsyncedCaches({ ...caches }),
      limits: options.limits,
      loginLinks: options.loginLinks,
      readPage,
      onNodesChange: deps.sessions.on,
      needsMetricsToken: (port) => options.metricsAuth ?? (closesMetrics(options) && port !== plainPort),
      observePool: (name) => observePool(deps, SEES_ALL, { namespace, name }),
      observeEdit: (pool, configs) => observeApplied(deps, SEES_ALL, pool, appliedTemplate(deps, pool, configs)),
      createSyntaxCheck,
      readUsage: (pool) => deps.usage.read(pool),
      learnerOf: (pool) => deps.forecasts.learnerOf(pool),
      readTimeline: (operation) => deps.timelines.read(operation),
      ownAttention: options.ownAttention,
      observeLease: (name) => inspectLease(deps, { namespace, name }),
    }),
  )
  const running = await startHttp(app, {
    https: { host: listen.host, port: listen.httpsPort, keepsPort: listen.keepsPort, ...tls },
    // Plain HTTP carries bearer tokens unencrypted, so it listens only on loopback, whatever `listen.host` says.
    http: { host: '127.0.0.1', port: listen.httpPort, keepsPort: listen.keepsPort },
  })
  publicUrl ??= running.httpsUrl
  plainPort = Number(URL.parse(running.httpUrl ?? '')?.port)
  const setTls = (next: ServingTls): void => {
    running.setTls(next)
    tls = next
  }
  return { ...running, setTls, app }
}
