/**
 * Runs the health checks of each ManagedCluster and keeps their results.
 *
 * - A synchronous check evaluates what a reconcile has observed, at most once a second.
 * - An asynchronous check sends a request in the background, with a timeout. A reconcile starts it when it is due and uses its
 *   last result. An error counts as a failure. Job checks run only while an operation changes nodes.
 * - A missing or stale result counts as a failure. The count of consecutive passes restarts when an operation starts, when a
 *   batch ends (earlier passes say nothing about that batch), and when the check is edited.
 */

import type { HealthCheckStatus } from '../../../api/v1alpha1/health-check.ts'
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { watchedIn } from '../../../core/nodes/availability/proof/watched-nodes.ts'
import type { HealthFacts } from '../../../core/nodes/model.ts'
import { isCommandCheck, isNodeCheck } from '../../../core/nodes/state/checks.ts'
import { lockOf } from '../../../core/nodes/state/held-cluster.ts'
import { isSuspect } from '../../../core/nodes/state/suspect.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import { readClusterSecret } from '../../../kube/cluster-secret.ts'
import type { Log } from '../../../kube/log.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { createBeforeRuns } from './before-run.ts'
import { etcdQuorum, machinesRunning, nodesReady, pdbHeadroom } from './built-in.ts'
import { cel } from './cel.ts'
import type { AsyncCheck, Attempt, CheckFailure, CheckInput, SyncCheck } from './check.ts'
import { http } from './http.ts'
import { inTime } from './in-time.ts'
import { job } from './job.ts'
import { prometheus } from './prometheus.ts'
import { nextReport, readReported, reportedFacts } from './reported.ts'
import { type CheckState, currentState, recordResult, recordStreak } from './state.ts'
import { changesNodes, everyMs, isStale, timeoutMs, verdictOf } from './timing.ts'
import { workloads } from './workloads.ts'

/** Checks that the API server's `/readyz` endpoint reports success. */
const controlPlane: AsyncCheck = async (_, { session }) => {
  if (session === undefined) return 'the API of the cluster cannot be reached'
  await session.client.raw('GET', '/readyz?verbose')
  return undefined
}

type Type = NodeHealthCheck['type']

const SYNC_CHECKS = { nodesReady, machinesRunning, etcdQuorum, pdbHeadroom, cel } satisfies Partial<
  Record<Type, SyncCheck>
>
const ASYNC_CHECKS: Record<Exclude<Type, keyof typeof SYNC_CHECKS>, AsyncCheck> = {
  controlPlane,
  workloads,
  http,
  prometheus,
  job,
}

const isSync = (type: Type): type is keyof typeof SYNC_CHECKS => type in SYNC_CHECKS

const SYNC_INTERVAL_MS = 1_000
/** How long a stopped check may take to delete what it created in the cluster. */
const STOP_MS = 5_000

interface HealthMonitorOptions {
  /** A client of the host cluster, for Secrets, NodeOperations and the leader's Lease. */
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
  /**
   * Called with the cluster's `namespace/name` when an asynchronous check's result changes. During an operation, it is
   * called after every result.
   */
  readonly notify: (cluster: string) => void
  /** Runs the checks of `kobe node maintain`, which are commands on the user's machine. */
  readonly runCommand?: AsyncCheck | undefined
  /** Called with each result that the monitor records. Aborted runs, and runs on a replica that is not the leader, are not recorded. */
  readonly checked?: (result: CheckResult) => void
}

export interface CheckResult {
  /** Name of the ManagedCluster. */
  readonly cluster: string
  readonly check: string
  readonly type: Type
  readonly passed: boolean
  readonly seconds: number
}

export interface HealthMonitor {
  /** Starts running checks. Only the leader calls it. */
  start(): void
  /** Returns the current result of every check without waiting. On the leader, it also starts the checks that are due. */
  results(input: CheckInput): readonly HealthFacts[]
  /** Returns the latest results in the form of `status.healthChecks`. A replica that is not the leader returns none. */
  reports(cluster: ManagedCluster): readonly HealthCheckStatus[]
  /**
   * Replaces the results of asynchronous checks, which only the leader runs, with those that the leader has reported.
   * Every replica then previews the same plan.
   * @throws KubeError if the leader election Lease cannot be read
   */
  forPreview(cluster: ManagedCluster, results: readonly HealthFacts[]): Promise<readonly HealthFacts[]>
  /** Aborts the running checks of a cluster, given as `namespace/name`, and drops its results. */
  forget(cluster: string): void
  /** Aborts running checks and drops all results. The monitor can be started again. */
  stop(): Promise<void>
}

interface RunningCheck {
  readonly check: NodeHealthCheck
  readonly input: CheckInput
  readonly state: CheckState
  readonly node: string | undefined
}

class Monitor implements HealthMonitor {
  readonly #options: HealthMonitorOptions
  readonly #clusters = new Map<string, ReadonlyMap<string, CheckState>>()
  readonly #running = new Map<Promise<void>, AbortController>()
  readonly #help: Pick<Attempt, 'secret' | 'recordedBefore' | 'warn' | 'clock'>

  #isStarted = false

  constructor(options: HealthMonitorOptions) {
    this.#options = options
    const before = createBeforeRuns(options.client)
    this.#help = {
      clock: options.clock,
      secret: async (cluster, { name, key }) => (await readClusterSecret(options.client, cluster, name)).text(key),
      recordedBefore: (input, now) => before.of(input, now),
      warn: (fields, message) => options.log.warn(fields, message),
    }
  }

  start(): void {
    this.#isStarted = true
  }

  results(input: CheckInput): readonly HealthFacts[] {
    const { cluster } = input
    if (!this.#isStarted) return cluster.spec.healthChecks.map((check) => onFollower(check, input))
    const key = objectKey(cluster)
    const before = this.#clusters.get(key)
    const subjects = cluster.spec.healthChecks.flatMap((check) =>
      (isNodeCheck(check) ? nodesToCheck(input) : [undefined]).map((node): RunningCheck => {
        const state = currentState(before?.get(stateKey(check, node)), check, cluster, node)
        return { check, input, node, state }
      }),
    )
    const states = new Map(subjects.map(({ check, node, state }) => [stateKey(check, node), state]))
    for (const [name, { running }] of before ?? []) if (!states.has(name)) running?.abort()
    this.#clusters.set(key, states)
    return subjects.map((subject) => this.#result(subject))
  }

  reports(cluster: ManagedCluster): readonly HealthCheckStatus[] {
    const { clock } = this.#options
    const states = this.#clusters.get(objectKey(cluster))
    return cluster.spec.healthChecks.flatMap((check) => {
      const state = states?.get(check.name)
      if (state === undefined) return []
      state.report = nextReport(check, state.report, verdictOf(check, cluster, state, clock.monotonic()), clock.now())
      return state.report
    })
  }

  async forPreview(cluster: ManagedCluster, results: readonly HealthFacts[]): Promise<readonly HealthFacts[]> {
    const { client, clock } = this.#options
    const leaderOnly = new Set(cluster.spec.healthChecks.flatMap(({ name, type }) => (isSync(type) ? [] : name)))
    if (leaderOnly.size === 0) return results
    const reported = this.#isStarted ? this.reports(cluster) : await readReported(client, cluster, clock.now())
    return results.map((result) => (leaderOnly.has(result.name) ? reportedFacts(result.name, reported) : result))
  }

  forget(cluster: string): void {
    for (const { running } of this.#clusters.get(cluster)?.values() ?? []) running?.abort()
    this.#clusters.delete(cluster)
  }

  async stop(): Promise<void> {
    this.#isStarted = false
    this.#clusters.clear()
    for (const running of this.#running.values()) running.abort()
    const stopped = new AbortController()
    await Promise.race([Promise.all(this.#running.keys()), this.#options.clock.after(STOP_MS, stopped.signal)])
    stopped.abort()
  }

  #result(subject: RunningCheck): HealthFacts {
    const { check, state, node } = subject
    // A per-node check has to pass only once for each node, so it is not run again after that.
    if (node !== undefined && state.passes > 0)
      return { name: check.name, node, passes: state.passes, message: state.message }
    if (isSync(check.type)) this.#runSync(subject, SYNC_CHECKS[check.type])
    else {
      const run = isCommandCheck(check) ? this.#options.runCommand : ASYNC_CHECKS[check.type]
      if (run !== undefined && this.#isDue(subject)) this.#startAsync(subject, run)
    }
    return omitUndefined<HealthFacts>({ name: check.name, node, ...this.#known(check, state) })
  }

  #known(check: NodeHealthCheck, { at, passes, message, streak }: CheckState): Omit<HealthFacts, 'name'> {
    if (at === undefined) return nothing(check)
    const age = this.#options.clock.monotonic() - at
    if (!isStale(check, age)) return { passes, message, streak }
    return { passes: 0, message: `no result for ${Math.round(age / 1000)} s; the last one was: ${message}` }
  }

  #runSync(subject: RunningCheck, evaluate: SyncCheck): void {
    const from = this.#options.clock.monotonic()
    const { check, input, state } = subject
    if (state.at !== undefined && from - state.at < SYNC_INTERVAL_MS) return
    this.#record(subject, evaluate(check, input), from)
  }

  #isDue({ check, input, state }: RunningCheck): boolean {
    if (check.type === 'job' && !changesNodes(input.cluster)) {
      state.running?.abort()
      return false
    }
    if (state.running !== undefined) return false
    return state.begunAt === undefined || this.#options.clock.monotonic() - state.begunAt >= everyMs(check)
  }

  #startAsync(subject: RunningCheck, run: AsyncCheck): void {
    const { clock, log } = this.#options
    const { check, input, state, node } = subject
    const stopping = new AbortController()
    const limits = { clock, log, timeoutMs: timeoutMs(check), signal: stopping.signal }
    const from = clock.monotonic()
    const { last } = state
    state.begunAt = from
    state.running = stopping
    const { result, ended } = inTime(limits, (signal) =>
      run(check, input, { ...this.#help, signal, node, timeoutMs: limits.timeoutMs }),
    )
    const recorded = result.then((failure) => {
      // The result of an aborted check is meaningless.
      if (!stopping.signal.aborted) this.#record(subject, failure, from)
    })
    const done: Promise<void> = Promise.all([recorded, ended]).then(() => {
      delete state.running
      this.#running.delete(done)
      const hasChanged = last === undefined || last.failure !== state.last?.failure
      if (hasChanged || input.cluster.status?.operation !== undefined) this.#options.notify(objectKey(input.cluster))
    })
    this.#running.set(done, stopping)
  }

  #record({ check, input, state }: RunningCheck, failure: CheckFailure, from: number): void {
    const now = this.#options.clock.monotonic()
    const isAfterBreak = state.at !== undefined && isStale(check, from - state.at)
    if (check.role !== undefined)
      recordStreak(state, failure, Math.round(this.#options.clock.now() - (now - from)), isAfterBreak)
    recordResult(state, failure, now)
    this.#options.checked?.({
      cluster: input.cluster.metadata.name,
      check: check.name,
      type: check.type,
      passed: failure === undefined,
      seconds: (now - from) / 1000,
    })
  }
}

export function createHealthMonitor(options: HealthMonitorOptions): HealthMonitor {
  return new Monitor(options)
}

const stateKey = ({ name }: NodeHealthCheck, node: string | undefined): string =>
  node === undefined ? name : `${name}/${node}`

/** Returns the nodes on which a run of `kobe node maintain` has finished its command, and which it has yet to verify. */
function nodesToCheck({ cluster, facts }: CheckInput): string[] {
  const lock = lockOf(cluster)
  const open = new Set(lock && watchedIn(lock, cluster).flatMap(({ name, verified }) => (verified ? [] : name)))
  return facts.members
    .filter((member) => open.has(member.name) && member.machine?.command?.stage === 'Done' && !isSuspect(member))
    .map(({ name }) => name)
}

/**
 * Returns a check's result on a replica that is not the leader. Such a replica keeps no results and sends no requests,
 * so it evaluates only synchronous checks.
 */
function onFollower(check: NodeHealthCheck, input: CheckInput): HealthFacts {
  const { name, type } = check
  if (!isSync(type)) return { name, passes: 0, message: 'only the leader runs it' }
  const failure = SYNC_CHECKS[type](check, input)
  return { name, passes: failure === undefined ? 1 : 0, message: failure ?? 'well' }
}

const nothing = ({ name }: NodeHealthCheck): HealthFacts => ({
  name,
  passes: 0,
  pending: true,
  message: 'no result yet',
})
