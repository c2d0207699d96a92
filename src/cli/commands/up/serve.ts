/** Runs the last phase of `kobe up`: it creates the first pool, waits for it to warm up, prints the summary, and serves until Ctrl-C. */

import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { CLUSTER_POOLS } from '../../../api/v1alpha1/resources.ts'
import type { HostHandle } from '../../../backends/embedded/host-process.ts'
import { writePrivate } from '../../../client/save-file.ts'
import { processEnv } from '../../../config.ts'
import type { LoginLinks } from '../../../http/deps.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { systemClock } from '../../../kube/clock.ts'
import type { RunningOperator } from '../../../operator/operator.ts'
import type { OpenBackends } from '../../../operator/start/backends.ts'
import { auditFile } from '../../../operator/start/operator-log.ts'
import { endOf } from '../../../operator/tls/authority/authority.ts'
import { refreshTls } from '../../../operator/tls/tls-refresh.ts'
import type { PoolFile } from '../../local-kobe/pool-file.ts'
import { printNextSteps, printSummary, type ScreenFacts, shellSetup } from '../../local-kobe/screen.ts'
import {
  chosenFields,
  ensureFirstPool,
  ensureLocalAdmin,
  firstPoolName,
  type PoolChoice,
} from '../../local-kobe/seed.ts'
import { type UpSettings, writeSettings } from '../../local-kobe/settings.ts'
import { comparableOptions, EMBEDDED_VERSION, servingFlags, type UpContext } from '../../local-kobe/up-options.ts'
import { type PoolSummary, waitWarm } from '../../local-kobe/wait-warm.ts'
import { EXIT, UserError } from '../../user-error.ts'
import type { Storage } from './host.ts'
import { recordLeases, recordNodeWork, untilStopped } from './stopping.ts'

export interface RunningServices {
  readonly host: HostHandle
  readonly settings: UpSettings
  readonly storage: Storage
  readonly client: KubeClient
  readonly operator: RunningOperator
  readonly backends: OpenBackends
  readonly loginLinks: LoginLinks
  readonly poolFile: PoolFile | undefined
}

export async function seedAndServe(up: UpContext, served: RunningServices): Promise<void> {
  const { options, dir, tls } = up
  const { client, operator, host } = served
  const token = await ensureLocalAdmin(client, options.namespace, operator.caches)
  const httpsEndpoint = options.publicUrl?.replace(/\/+$/, '') ?? operator.httpsUrl
  const writeClientFile = (ca: string | undefined): void =>
    writePrivate(
      dir.clientFile,
      `${JSON.stringify({ endpoint: operator.httpUrl, token, httpsEndpoint, ca }, null, 2)}\n`,
    )
  const seedsPool = await seedPool(up, served)
  writeClientFile(tls.initial.ca)
  rememberChoices(up, served)
  const stopRecording = recordNodeWork(up, operator)
  const stopped = new AbortController()
  const refreshing = refreshTls(tls, operator, {
    ...up.tlsContext,
    log: up.log,
    signal: stopped.signal,
    hostEnds: host.caCert === '' ? {} : { host: endOf(host.caCert) },
    onCaChange: writeClientFile,
  })
  try {
    up.lostWrites.throwIfAborted()
    const serving = announceAndWait(up, served, { httpsEndpoint, seedsPool, token })
    await Promise.race([refreshing, serving, once(up.lostWrites, 'abort')])
    up.lostWrites.throwIfAborted()
  } finally {
    stopRecording()
    stopped.abort()
    await refreshing
  }
  rmSync(dir.clientFile, { force: true })
  // A failure to record the leases is only logged, because Kobe must be able to stop when the host is gone or the disk is full.
  await recordLeases(up).catch((err: unknown) => up.log.warn({ err }, 'the bound leases cannot be recorded'))
}

/** Any edit ends an undo, so an option that changes one field would also bring back the template that was undone. */
function refuseToEndUndo(stored: ClusterPool, patched: ClusterPool): void {
  if (isDeepStrictEqual(stored.spec, patched.spec)) return
  const { name } = stored.metadata
  throw new UserError(`the options would bring back the template of pool ${name} that was undone`, {
    why: "they edit the pool's template, and that ends `kobe pool undo`",
    fix: `start Kobe without --strict, --no-strict, --kubernetes and the options for checks, and correct the template of ${name} first`,
    exitCode: EXIT.refused,
  })
}

/** Applies the user's pool file, or creates the default pool if one is needed. Returns true if there is a pool to wait for. */
async function seedPool({ options }: UpContext, served: RunningServices): Promise<boolean> {
  const { namespace, strict, containers, kubernetes, firstPool } = options
  const { client, storage, poolFile } = served
  const { pools } = served.operator.caches
  if (poolFile !== undefined) {
    pools.record(await poolFile.apply(client))
    return true
  }
  const isChosen = strict !== undefined || containers === true
  if (!strict && !(firstPool && (isChosen || isNewHost(served)))) return false
  await ensureFirstPool(client, { ...options, storage, version: EMBEDDED_VERSION })
  if (!isChosen) return true
  // The patch changes only the fields that the flags name, because the user may have edited the rest of the pool.
  // `--no-strict` removes its field, because writing `false` would roll a pool that was never strict.
  const spec = {
    backend: {
      embedded: { ...chosenFields({ ...options, containers: undefined }), ...(strict === false && { strict: null }) },
    },
    ...(kubernetes && { cluster: { version: kubernetes } }),
  }
  const key = { name: firstPoolName(options), namespace }
  const patch = { type: 'merge', body: { spec } } as const
  const stored = await client.get(CLUSTER_POOLS, key)
  if (stored.status?.pin !== undefined)
    refuseToEndUndo(stored, await client.patch(CLUSTER_POOLS, key, patch, { dryRun: true }))
  const pool = await client.patch(CLUSTER_POOLS, key, patch)
  // The patched pool is written to the cache right away, because the warm-up waits only for the pools as the cache shows them.
  pools.record(pool)
  return true
}

async function announceAndWait(
  up: UpContext,
  served: RunningServices,
  { httpsEndpoint, seedsPool, token }: Readonly<{ httpsEndpoint: string; seedsPool: boolean; token: string }>,
): Promise<void> {
  const { options, context, dir, startedAt } = up
  const { namespace } = options
  const { operator, host } = served
  const { pools, isWarm } = await warmUp(served, up, seedsPool)
  if (!context.signal.aborted) {
    const facts: ScreenFacts = {
      pools,
      isWarm,
      namespace,
      cwd: context.cwd,
      startedInMs: systemClock.monotonic() - startedAt,
      hostUrl: host.url,
      hostKubeconfig: dir.hostKubeconfig,
      httpUrl: operator.httpUrl,
      httpsUrl: httpsEndpoint,
      caFile: up.tls.initial.caFile,
      shell: shellSetup(processEnv(), context.cwd, dir.path),
      statePath: dir.path,
      logPath: dir.operatorLog,
      memory: options.memory,
      adopted: host.adopted,
      simulatedNodes: options.simulateNodes,
      demo: options.demo,
    }
    printSummary(context.output, facts, context.terminal && served.loginLinks.issue(token))
    printNextSteps(context.output, facts, options.containers)
    up.lock.markStarted({
      facts,
      notes: up.notes,
      problem: defaultPoolProblem(pools, options),
      options: comparableOptions(options),
    })
  }
  await untilStopped(up, operator)
}

/**
 * Returns true if the host API server has none of the objects of an earlier start. The `seeded` setting is not enough,
 * because after a crash the settings file can outlive a host that ran in memory.
 */
function isNewHost({ settings, storage, host }: RunningServices): boolean {
  return settings.seeded !== true || (storage === 'memory' && !host.adopted)
}

function rememberChoices({ dir, options }: UpContext, { host, storage, operator }: RunningServices): void {
  writeSettings(dir.settingsFile, {
    storage,
    seeded: true,
    namespace: options.namespace,
    flags: servingFlags(options),
    auditLog: auditFile(),
    hostPort: Number(new URL(host.url).port),
    httpsPort: Number(new URL(operator.httpsUrl).port),
    httpPort: Number(new URL(operator.httpUrl).port),
  })
}

/** After this timeout, the summary is printed even if the pools are not warm. */
const WARM_TIMEOUT_MS = { simulated: 60_000, containers: 150_000 }

/**
 * How long the start waits for existing members to restart. It is shorter than the warm-up timeout, so that a member
 * that the controllers leave stopped does not use up the whole wait.
 */
const RESUME_TIMEOUT_MS = 20_000
const RESUME_POLL_MS = 25
const DEMO_POLL_MS = 200

async function warmUp(served: RunningServices, { context, diskFull, options }: UpContext, seedsPool: boolean) {
  const { operator, backends, client } = served
  let pools: readonly PoolSummary[] = []
  const { caches } = operator
  const timeout = AbortSignal.timeout(WARM_TIMEOUT_MS[options.containers ? 'containers' : 'simulated'])
  const signal = AbortSignal.any([context.signal, diskFull, timeout])
  const isResuming = async () => (await Promise.all(caches.instances.list().map(backends.isResuming))).includes(true)
  const deadline = systemClock.monotonic() + RESUME_TIMEOUT_MS
  const waitWhile = async (what: string, isUnderWay: () => Promise<boolean>, pollMs: number): Promise<void> => {
    while (!signal.aborted && systemClock.monotonic() < deadline && (await isUnderWay())) {
      context.output.progress(what)
      await systemClock.after(pollMs)
    }
  }
  await waitWhile('restarting the members', isResuming, RESUME_POLL_MS)
  // A new demo waits for its workloads, or the user's first rollout plan would warn about every pod. A restarted demo
  // or an external host does not wait, because its workloads may be broken on purpose.
  if (options.demo === 'nodes' && options.hostKubeconfig === undefined && isNewHost(served)) {
    const { hasDemoStarted } = await import('../../local-kobe/demo-nodes.ts')
    await waitWhile("starting the demo's workloads", async () => !(await hasDemoStarted(client)), DEMO_POLL_MS)
  }
  const requested =
    served.poolFile ??
    (options.strict !== undefined || options.containers ? { name: firstPoolName(options) } : undefined)
  await waitWarm(caches, signal, { atLeast: seedsPool ? 1 : 0, requested }, (latest) => {
    pools = latest
    if (pools.length === 0) return
    context.output.progress(pools.map((pool) => `pool ${pool.name}: ${pool.ready} of ${pool.target} ready`).join(', '))
  })
  context.output.progressDone()
  diskFull.throwIfAborted()
  return { pools, isWarm: !timeout.aborted && pools.every(({ name, blocked }) => !blocked || name !== requested?.name) }
}

function defaultPoolProblem(pools: readonly PoolSummary[], { strict, containers }: PoolChoice): string | undefined {
  const unmet = pools.find(({ mistake, isOutdated }) => mistake !== undefined || (strict && isOutdated))
  if (unmet !== undefined) return unmet.mistake ?? `pool ${unmet.name} still has members that may not be strict`
  const pool = pools.find(({ name }) => name === firstPoolName({ containers }))
  const isEmpty = pool !== undefined && pool.target > 0 && pool.ready + pool.leased === 0
  return isEmpty ? `pool ${pool.name}: ${pool.details}` : undefined
}
