/** Runs the operator's NodeOperation controller for one run of `kobe node maintain` or `kobe node retire`. */

import type { TrimmedPod } from '../api/builtin/pod.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import type { ManagedCluster, ManagedClusterStatus } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import { createClusterInsight } from '../controllers/cluster/insight.ts'
import type { ClusterSession } from '../controllers/cluster/sessions.ts'
import type { ControllerDeps } from '../controllers/deps.ts'
import { createOperationController } from '../controllers/node-operation/controller.ts'
import { renderCheck } from '../core/maintain/command/checks.ts'
import { needsCopy, withStatuses } from '../core/maintain/record/copy-statuses.ts'
import type { Interventions } from '../core/maintain/record/interventions.ts'
import { withAcknowledged } from '../core/maintain/record/parts.ts'
import { isSkipped, type RunRecord, verbOf } from '../core/maintain/record/record.ts'
import { renderCluster, renderOperation, requestOf } from '../core/maintain/record/run-objects.ts'
import { resumedStatus } from '../core/maintain/start/resume.ts'
import { withFinishedNodes } from '../core/maintain/turns/command-stage.ts'
import { hasRebooted } from '../core/maintain/turns/node-changes.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import { MAINTAINED_CLUSTER } from '../core/nodes/state/command.ts'
import { lockOf } from '../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../core/nodes/state/operation.ts'
import type { Timeline } from '../core/timeline/timeline.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import { guardedClient } from '../kube/election/leader-client.ts'
import type { EventRecorder } from '../kube/events/event-recorder.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'
import { timelineOf, updateRecord } from '../kube/owned-record.ts'
import { patchStatus } from '../kube/write-status.ts'
import { createCaches } from '../operator/caches.ts'
import { createControllerDeps } from '../operator/controllers.ts'
import {
  type CommandProvider,
  type CommandProviderOptions,
  createCommandProvider,
} from '../providers/command/command-provider.ts'
import type { ClientAt } from '../providers/provider.ts'
import { awaitCaches } from './await-caches.ts'
import type { Caller } from './caller.ts'
import { keepOwnerMark } from './node-marks.ts'
import { mirrorFreezes, startPrivateHost } from './private-host.ts'
import type { RunChecks } from './run-checks.ts'
import { storedTimeline, withTimeline } from './stored-timeline.ts'
import { type TurnStore, TurnWriter } from './turn-writer.ts'

interface OperationRunnerOptions extends CommandProviderOptions {
  readonly store: CommandProviderOptions['store'] & TurnStore
  /** The client of the cluster whose nodes are maintained. */
  readonly target: KubeClient
  readonly clientAt: ClientAt
  readonly checks: RunChecks
  /** The run's lock, which has the freezes and the cancellation that people have requested. */
  readonly lock: { readonly requests: Interventions }
  readonly isUnattended: boolean
  readonly hold: Caller['hold'] | undefined
  readonly say: Caller['say']
  /** Starts the API server that stores the run's ManagedCluster and NodeOperation. Default: an in-memory server in this process. */
  readonly startHost?: typeof startPrivateHost | undefined
  readonly clock: Clock
  readonly log: Log
}

const { namespace } = MAINTAINED_CLUSTER
/** How often the operation's status is written. Writes are cheap in memory, and progress lines should keep up with the commands' output. */
const STATUS_INTERVAL_MS = 200
/** How often the record is saved for changes that can wait, such as a new message. */
const COPY_INTERVAL_MS = 5_000

export class OperationRunner {
  readonly provider: CommandProvider
  readonly clock: Clock
  readonly #options: OperationRunnerOptions
  readonly #deps: ControllerDeps
  readonly #turns: TurnWriter
  readonly #closeHost: () => Promise<void>
  readonly #halting = new AbortController()
  readonly #closing = new AbortController()
  #controller: Promise<void> | undefined
  /** The connection to the maintained cluster, as of the last `poll`. */
  #session: ClusterSession | undefined
  #copiedAt = 0
  #copiedTurns = 0
  #announced: { readonly commands: RunRecord['commands']; readonly readiness: string } | undefined

  static async start(options: OperationRunnerOptions): Promise<OperationRunner> {
    const { startHost = startPrivateHost, checks, clock } = options
    const runner = new OperationRunner(options, await startHost(clock))
    const { client, caches } = runner.#deps
    const { record } = options.store
    const healthChecks = checks.all.map((check) => renderCheck(check, checks.timeoutMs, record.options))
    const cluster = await client.create(MANAGED_CLUSTERS, renderCluster(record.options, healthChecks))
    await Promise.all(
      [caches.clusters, caches.operations, caches.triggers].map((one) => one.start(runner.#closing.signal)),
    )
    const { operation: _claimedLater, failedChanges: _resumedFirst, ...status } = record.cluster ?? {}
    // The planner puts failed nodes last, but a node whose command has already started must go first, so it is not listed as failed.
    const failedNodes =
      status.failedNodes?.filter((name) => !record.commands.has(name) && !isSkipped(record, name)) ?? []
    const idle: ManagedClusterStatus = { ...status, failedNodes, state: 'Running' }
    await patchStatus(client, caches.clusters, cluster, idle)
    return runner
  }

  private constructor(
    options: OperationRunnerOptions,
    { client, close }: Awaited<ReturnType<typeof startPrivateHost>>,
  ) {
    const { target, clientAt, clock, log } = options
    this.clock = clock
    this.#options = options
    this.#closeHost = close
    this.#turns = new TurnWriter(options.store, clock)
    this.provider = createCommandProvider(options)
    // IMPORTANT: the run's record must be saved in the cluster before any write that relies on it. Until the controller
    // starts, all writes are dry runs, which need no record.
    const guarded = guardedClient(target, async (send) => {
      if (this.#controller !== undefined) await this.save()
      return await send()
    })
    this.#deps = createControllerDeps({
      client,
      clock,
      log,
      caches: createCaches({ client, namespace, clock, log }),
      identity: options.store.record.id,
      component: `kobe-node-${verbOf(options.store.record)}`,
      backends: [],
      providers: [this.provider],
      runCheckCommand: options.checks.run,
      clientOf: () => ({ ...guarded, clientAt }),
    })
  }

  get cluster(): ManagedCluster {
    const cluster = this.#deps.caches.clusters.get(namespace, MAINTAINED_CLUSTER.name)
    if (cluster === undefined) throw new TypeError('the ManagedCluster of the run is missing')
    return cluster
  }

  get operation(): NodeOperation | undefined {
    return this.#deps.caches.operations.get(namespace, this.#options.store.record.id)
  }

  /** Whether the operation has ended and has released its nodes. */
  get isOver(): boolean {
    return this.operation !== undefined && hasEnded(this.operation) && lockOf(this.cluster) === undefined
  }

  hasRebooted(name: string): boolean {
    const node = this.#session?.nodes.get(undefined, name)
    return node !== undefined && hasRebooted(this.#options.store.record, node)
  }

  async pods(): Promise<readonly TrimmedPod[]> {
    return (await this.#deps.sessions.of(this.cluster)).pods.list()
  }

  async timeline(): Promise<Timeline | undefined> {
    return this.operation && (await this.#deps.timelines.read(this.operation))
  }

  async plan(signal: AbortSignal): Promise<RolloutPlan> {
    const { record } = this.#options.store
    await awaitCaches(() => this.#deps.sessions.of(this.cluster), { ...this.#options, signal })
    this.#deps.providerLinks.of(this.cluster)?.machinesChanged()
    return await createClusterInsight(this.#deps, {
      isUnattended: this.#options.isUnattended,
      say: (text) => this.#options.say('Step', text),
    }).plan(this.cluster, {
      ...requestOf(record),
      // Pass the user's selection if no nodes are chosen yet. It is also passed if a retirement has found no nodes, so
      // that the planner explains why the selection matches none.
      ...((record.nodes === undefined || (record.options.retirement && record.nodes.length === 0)) && record.selection),
    })
  }

  /** Starts the operation, or resumes the one that is stored in the run's record. Its Events go to `onEvent`. */
  async begin(plan: RolloutPlan, onEvent: EventRecorder['record']): Promise<void> {
    const { client, caches, clock, sessions, recorder } = this.#deps
    const { record } = this.#options.store
    const operation = await client.create(NODE_OPERATIONS, renderOperation(record))
    caches.operations.record(operation)
    const timeline = storedTimeline(record)
    if (timeline !== undefined) await updateRecord(client, timelineOf(operation), () => timeline)
    if (record.cluster !== undefined) {
      const nodes = (await sessions.of(this.cluster)).nodes.list()
      await patchStatus(
        client,
        caches.clusters,
        this.cluster,
        resumedStatus(record, nodes, operation.metadata, clock.now()),
      )
    }
    if (record.operation !== undefined && !hasEnded({ ...operation, status: record.operation })) {
      // Drop the stored steps of the nodes, which are derived again. They can be seconds old and would show a finished command as running.
      const { nodes: _derivedAnew, ...status } = record.operation
      await patchStatus(client, caches.operations, operation, status)
    }
    this.#announce()
    await this.#obey()
    this.#deps.health.start()
    const deps = { ...this.#deps, recorder: { ...recorder, record: onEvent } }
    this.#controller = createOperationController(deps, STATUS_INTERVAL_MS, plan).run(this.#halting.signal)
  }

  /**
   * Does the periodic work outside of the controller: records finished nodes, renews the owner annotation and reads the
   * nodes' Leases.
   * @throws KubeError if a request to the cluster fails
   */
  async poll(): Promise<void> {
    const { store, clock } = this.#options
    const session = await this.#deps.sessions.of(this.cluster)
    this.#session = session
    store.record = withFinishedNodes(store.record, session.nodes.list())
    this.#announce()
    await this.#obey()
    await this.save()
    await keepOwnerMark(session.client, session.nodes.list(), store.record, clock.now())
    if (session.isCurrent()) await this.provider.pollLeases(session)
    this.#announce()
    await this.keepTurns(false)
  }

  /**
   * Stores the turns that have ended, on their nodes and in the record's timeline. `isOver` says that this process takes
   * no further node.
   * @throws KubeError if a request to the cluster fails
   */
  async keepTurns(isOver: boolean): Promise<void> {
    const { store } = this.#options
    if (this.#session && this.operation) await this.#turns.write(this.#session, this.operation, isOver)
    const timeline = await this.timeline()
    if (timeline === undefined || (timeline.ended.length === this.#copiedTurns && !isOver)) return
    this.#copiedTurns = timeline.ended.length
    store.record = withTimeline(store.record, timeline, isOver ? 'ended' : 'working')
  }

  /** Makes the caches list the cluster again. The controller takes no action until they have done so. */
  async relist(): Promise<void> {
    if (!this.#halting.signal.aborted) (await this.#deps.sessions.of(this.cluster)).relist()
  }

  /**
   * Saves the run's record with the current statuses of the ManagedCluster and the NodeOperation.
   * @throws KubeError if the write fails or the run's lock is not held
   */
  save(): Promise<void> {
    const { store, clock } = this.#options
    const statuses = { cluster: this.cluster.status, operation: this.operation?.status }
    const isDue = this.#halting.signal.aborted || clock.monotonic() >= this.#copiedAt + COPY_INTERVAL_MS
    if (needsCopy(store.record, statuses, isDue)) {
      this.#copiedAt = clock.monotonic()
      store.record = withStatuses(store.record, statuses)
      this.#turns.noteStarts()
    }
    return store.save()
  }

  /** Lets the nodes in progress finish, and starts no others. */
  async cancel(): Promise<void> {
    const ref = { namespace, name: this.#options.store.record.id }
    await this.#deps.client.patch(NODE_OPERATIONS, ref, { type: 'merge', body: { spec: { cancel: true } } })
  }

  /** Stops the controller and the health checks. Commands that are already running for nodes continue. */
  async halt(): Promise<void> {
    const saved = this.#deps.timelines.save()
    this.#halting.abort()
    this.#deps.providerLinks.close()
    await Promise.all([this.#controller, saved, this.#deps.health.stop()])
  }

  async close(): Promise<void> {
    await this.halt()
    await this.#deps.sessions.close()
    this.#deps.recorder.close()
    this.#closing.abort()
    await this.#closeHost()
  }

  /** Passes the requests on to the controller. They are acknowledged only once it can see them. */
  async #obey(): Promise<void> {
    const { store, lock } = this.#options
    const { requests } = lock
    if (requests.cancel && !this.operation?.spec.cancel) await this.cancel()
    await mirrorFreezes(this.#deps, this.cluster, requests.freezes, this.#options.hold?.())
    store.record = withAcknowledged(store.record, requests)
  }

  #announce(): void {
    const { commands, options } = this.#options.store.record
    // During a retirement, also wake the controller when a node's readiness changes, because a joining node counts only once it is Ready.
    const nodes = (options.retirement && this.#session?.nodes.list()) || []
    const readiness = nodes.map((node) => `${node.metadata.uid} ${hasReadyCondition(node)}`).join()
    if (commands === this.#announced?.commands && readiness === this.#announced.readiness) return
    this.#announced = { commands, readiness }
    this.#deps.providerLinks.of(this.cluster)?.machinesChanged()
    this.#deps.sessions.notify(objectKey(this.cluster))
  }
}
