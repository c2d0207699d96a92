/**
 * Runs the temporary Kobe of `kobe with-lease --local`. The host API server, the operator and the simulated members all
 * run in this process, so they start fast and cannot outlive it. With the default pool, the cluster usually starts
 * first. The operator then follows when a request needs it, or after a few seconds.
 */

import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { memberMessageKind } from '../../../../api/member-messages.ts'
import type { ClusterPool } from '../../../../api/v1alpha1/cluster-pool.ts'
import { runsContainers } from '../../../../api/v1alpha1/runs-containers.ts'
import { removeContainersOf } from '../../../../backends/embedded/containers/state-containers.ts'
import { createEmbeddedBackend } from '../../../../backends/embedded/embedded-backend.ts'
import { NODE_CONTAINER } from '../../../../backends/embedded/records/member-record.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { createApi, type Input, type KobeApi } from '../../../../client/api.ts'
import { KobeError } from '../../../../client/errors.ts'
import type { LeasedCluster } from '../../../../client/leased-cluster.ts'
import { processEnv, readWebhookAllow } from '../../../../config.ts'
import { createPki } from '../../../../embedded-kubernetes/control-plane/index.ts'
import type { ServedApp } from '../../../../http/listen.ts'
import { systemClock as clock } from '../../../../kube/clock.ts'
import { type Log, silentLog } from '../../../../kube/log.ts'
import type { RunningOperator } from '../../../../operator/operator.ts'
import type { CommandContext } from '../../../define-command.ts'
import { cleanUpAfterKobe } from '../../../leases/lease-files.ts'
import { firstPool, firstPoolName } from '../../../local-kobe/seed.ts'
import { printingSetupWarnings } from '../../../local-kobe/setup-warnings.ts'
import { EMBEDDED_VERSION, type LocalChoice } from '../../../local-kobe/up-options.ts'
import { type OnStop, withStops } from '../../../local-kobe/with-stops.ts'
import type { Output } from '../../../terminal/output.ts'
import { UserError } from '../../../user-error.ts'
import { cannotBeRefused, type EarlyLease, startEarlyLease } from './early-lease.ts'
import { makeLocalFolder, noteKubeconfig } from './local-folder.ts'
import { LOOPBACK, startFront } from './local-front.ts'
import type { LocalParts } from './local-operator.ts'

interface LocalKobe {
  readonly endpoint: string
  readonly token: string
  readonly pool: string
  /** The client for the command's own lease. It answers by itself where it can, so that the operator need not start. */
  readonly api: KobeApi
  onLeased(cluster: LeasedCluster): void
}

const namespace = 'kobe-system'
/**
 * The sizing of the temporary pool. With size 0, a member is created only when a lease asks for one, so no time is
 * spent on a replacement that nobody will use.
 */
const ON_DEMAND = { size: 0, maxClusters: 10, queueTimeout: '5m' }
/**
 * The queue timeout of a pool with containers. It is twice a container's start timeout, so that the job learns why a
 * start failed before its lease times out.
 */
const CONTAINER_QUEUE_TIMEOUT = `${(2 * NODE_CONTAINER.startTimeoutMs) / 60_000}m`
/**
 * How long after the lease the operator starts, unless a request needs it earlier. Most commands that finish within
 * this time never need the operator.
 */
const OPERATOR_DELAY_MS = 3_000

/** Starts a Kobe, calls `use`, and then stops it and removes its files. */
export function withLocalKobe<T>(
  context: CommandContext,
  choice: LocalChoice,
  use: (kobe: LocalKobe) => Promise<T>,
): Promise<T> {
  return withStops(async (onStop) => await use(await startLocalKobe(context, choice, onStop)))
}

async function startLocalKobe(context: CommandContext, choice: LocalChoice, onStop: OnStop): Promise<LocalKobe> {
  const { output } = context
  const containers =
    choice.engine &&
    (await (await import('../../../local-kobe/containers.ts')).prepareContainers(context, choice, choice.engine))
  const stateDir = await makeLocalFolder(output)
  const removeFiles = () => rmSync(stateDir, { recursive: true, force: true })
  // The folder is also removed on `exit`, because repeated signals end the process without running the `onStop` callbacks.
  process.once('exit', removeFiles)
  onStop(removeFiles)
  const log = printingSetupWarnings(errorsTo(output), output)

  const pki = await createPki({ hosts: [LOOPBACK] })
  onStop(() => cleanUpAfterKobe(context, pki.caCert))
  const tls = { cert: pki.servingCert, key: pki.servingKey, ca: pki.caCert }
  const webhookAllow = readWebhookAllow(processEnv(), true)
  const backend = createEmbeddedBackend({
    stateDir,
    inProcess: true,
    simulateWorkloads: true,
    webhookAllow,
    containers,
    clock,
    log,
  })
  onStop(
    () => backend.close(),
    () => containers && removeContainersOf(stateDir),
  )
  const placement = {
    namespace,
    storage: 'memory',
    sizing: containers ? { ...ON_DEMAND, queueTimeout: CONTAINER_QUEUE_TIMEOUT } : ON_DEMAND,
    strictByDefault: true,
    ...choice,
  } as const
  const pool = firstPool({ ...placement, version: EMBEDDED_VERSION })
  const chosen =
    choice.poolFile === undefined
      ? undefined
      : await (await import('../../../local-kobe/pool-file.ts')).readPoolFile(choice.poolFile, placement)
  const token = randomBytes(32).toString('hex')
  const api = await serveOnDemand({ namespace, pool, chosen, backend, tls, token, log }, context.signal, onStop)
  return {
    endpoint: api.target.endpoint,
    token,
    pool: chosen?.name ?? firstPoolName(choice),
    api,
    onLeased: (cluster) => noteKubeconfig(stateDir, cluster),
  }
}

/**
 * Opens Kobe's ports and returns an API client, but delays the start of the operator until it is needed. For the
 * default simulated pool, the client can create the first lease without the operator, and answers `getLease` and
 * `releaseLease` itself until the operator starts. Any other call starts the operator, as does a timer that is set when
 * that lease is created.
 */
async function serveOnDemand(
  given: Omit<LocalParts, 'publicUrl'>,
  signal: AbortSignal,
  onStop: OnStop,
): Promise<KobeApi> {
  // A lease can precede the operator only for the default simulated pool. The operator is needed to install the addons
  // of a pool file, and to notice a lost container.
  const mayLeaseEarly = given.chosen === undefined && !runsContainers(given.pool.spec.backend)
  let early: EarlyLease | undefined
  let starting: Promise<ServedApp> | undefined
  let operator: RunningOperator | undefined
  const stopping = Promise.withResolvers<void>()
  let stopped: Promise<void> | undefined

  function start(): Promise<ServedApp> {
    starting ??= new Promise((resolve, reject) => {
      stopped = withStops(async (onOperatorStop) => {
        try {
          const { startLocalOperator } = await import('./local-operator.ts')
          operator = await startLocalOperator(parts, early, onOperatorStop)
          resolve(operator.app)
        } catch (cause) {
          reject(
            cause instanceof UserError
              ? cause
              : new KobeError('unreachable', 'the operator did not start', { why: errorMessage(cause), cause }),
          )
        }
        await stopping.promise
      })
    })
    return starting
  }

  const front = await startFront({ tls: given.tls, start, started: () => operator?.app, early: () => early })
  const parts = { ...given, publicUrl: front.httpsUrl }
  onStop(
    async () => {
      // A promise that never settles blocks any later start, so that a background process of the command cannot start
      // the operator during the shutdown.
      starting ??= new Promise(() => undefined)
      stopping.resolve()
      await stopped
    },
    () => front.close(),
  )
  const api = createApi({ endpoint: front.httpUrl ?? '', token: given.token, source: '--local' })

  async function call(...[operation, input, options]: Parameters<KobeApi['call']>): Promise<unknown> {
    const request = input as Input<'createLease'>
    if (starting === undefined && operation === 'createLease' && mayLeaseEarly && cannotBeRefused(request)) {
      early = await startEarlyLease(request, parts, signal)
      const report = (error: KobeError) => given.log.error({ err: error.why }, error.message)
      onStop(clock.setTimer(OPERATOR_DELAY_MS, () => start().catch(report)))
      return early.view
    }
    if (starting === undefined && early !== undefined && ['getLease', 'releaseLease'].includes(operation))
      return early.view
    await start()
    return failOnMistake(await api.call(operation, input, options))
  }

  /**
   * Checks an API answer that is a Pending lease, and throws if the pool file is wrong or the cluster cannot start, so
   * that the lease does not wait in vain. May replace the lease's message with the progress of the start.
   */
  function failOnMistake(answer: unknown): unknown {
    const { chosen } = given
    if (!isRecord(answer) || answer['phase'] !== 'Pending') return answer
    const pool = operator?.caches.pools.list()[0]
    const mistake = pool && mistakeIn(pool, chosen)
    if (mistake !== undefined) throw mistake
    const step = stepOfStart(operator?.caches.instances.list().map(({ status }) => status?.message))
    // Without a pool file, the operator's message is always replaced, because its advice about the pool's size and
    // queue concerns settings that the user cannot change.
    if (chosen && step === undefined) return answer
    return {
      id: answer['id'],
      profile: answer['profile'],
      phase: 'Pending',
      message: step ?? 'the cluster is starting',
    }
  }
  return { ...api, call: call as KobeApi['call'] }
}

/**
 * Returns what a slow start is waiting for, given the members' messages.
 * @throws UserError if a disk is full. A member waits for space, but nobody is going to free any during this command.
 */
function stepOfStart(messages: readonly (string | undefined)[] = []): string | undefined {
  const why = messages.find((message) => memberMessageKind(message) === 'DiskFull')
  if (why !== undefined) throw new UserError('the cluster did not start', { why })
  return messages.find((message) => memberMessageKind(message) === 'SlowStart')
}

function mistakeIn(pool: ClusterPool, file: LocalParts['chosen']): Error | undefined {
  if (file !== undefined) return file.missingBootstrap(pool, []) ?? file.mistakeIn(pool)
  const why = pool.status?.lastFailureReason
  return why === undefined ? undefined : new UserError('the cluster did not start', { why })
}

/**
 * Returns a logger that prints errors to stderr and drops everything else. A log file would be useless, because it
 * would be deleted with the temporary folder.
 */
function errorsTo(output: Output): Log {
  const log: Log = {
    ...silentLog,
    error: (fields, message) =>
      output.note(`kobe: ${message}${'err' in fields ? `: ${errorMessage(fields.err)}` : ''}`),
    child: () => log,
  }
  return log
}
