/**
 * Builds the timeline of each operation from its reconciles, and stores it periodically. A failure to store it is
 * logged, and does not fail the operation's reconcile.
 */

import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { NodeOperationPlan } from '../../core/nodes/cluster/plan-node-operation.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { claimedNodes, doneNodes, pendingChanges, plannedNodes } from '../../core/timeline/changes.ts'
import { EMPTY_TIMELINE, recordMoment, type Timeline, trimTimeline } from '../../core/timeline/timeline.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { ControllerRuntime } from '../../kube/controller/controller.ts'
import { objectKey } from '../../kube/object-key.ts'
import { readRecord, timelineOf, updateRecord } from '../../kube/owned-record.ts'

type RecorderDeps = ControllerRuntime & { readonly client: KubeClient }

/**
 * The interval between writes of a timeline: 25 ms for each finished node, and at least 15 s. Each write contains the
 * whole timeline, so a long one is written less often.
 */
const INTERVAL_MS = { least: 15_000, perTurn: 25 }

/**
 * Reports whether a node has just finished and the timeline is still small. It is then stored at once, so that a crash
 * cannot drop the node from the report. A large timeline is too costly to write that often.
 */
const hasEndedTurn = (before: Timeline, { ended: { length } }: Timeline): boolean =>
  length > before.ended.length && length * INTERVAL_MS.perTurn <= INTERVAL_MS.least

class TimelineRecorder {
  readonly #deps: RecorderDeps
  #timeline: Timeline | undefined
  #storedRevision = 0
  #dueAt = 0

  constructor(deps: RecorderDeps) {
    this.#deps = deps
  }

  /** The timeline in memory. Undefined until `record` has loaded it. */
  get timeline(): Timeline | undefined {
    return this.#timeline
  }

  /**
   * Adds the state of one reconcile to the timeline, and stores the timeline if that is due. Returns the time until a
   * postponed write is due.
   */
  async record(observed: NodesObserved, plan: NodeOperationPlan): Promise<number | undefined> {
    const { operation } = observed
    const { status } = plan
    const { clock } = this.#deps
    if (hasEnded(operation) || status.startedAt === undefined) return undefined
    try {
      const isResumed = this.#timeline === undefined
      const batch = claimedNodes(observed)
      const done = doneNodes(observed, plan)
      const changesOf = (node: string): string[] => pendingChanges(observed, node)
      const before = this.#timeline ?? (await this.#load(operation))
      this.#timeline = recordMoment(before, {
        status,
        batch,
        done,
        isResumed,
        changesOf,
        planned: () => plannedNodes(observed, clock.now()),
        health: observed.health,
        now: clock.now(),
      })
      // The timeline is stored at once when the operation stops running, because somebody may ask for its report right then.
      const hasStopped = status.phase !== 'Running' && (status.phase !== operation.status?.phase || batch.size === 0)
      return await this.#store(operation, this.#timeline, hasStopped || hasEndedTurn(before, this.#timeline))
    } catch (err) {
      this.#report(operation, err)
      return INTERVAL_MS.least
    }
  }

  async save(operation: NodeOperation, client: KubeClient): Promise<void> {
    if (this.#timeline)
      await this.#store(operation, this.#timeline, true, client).catch((err: unknown) => this.#report(operation, err))
  }

  #report({ metadata }: NodeOperation, err: unknown): void {
    this.#deps.log.warn({ NodeOperation: metadata.name, err }, "cannot store the operation's timeline")
  }

  async #load(operation: NodeOperation): Promise<Timeline> {
    const stored = (await readRecord<Timeline>(this.#deps.client, timelineOf(operation))) ?? EMPTY_TIMELINE
    this.#storedRevision = stored.revision
    return stored
  }

  async #store(
    operation: NodeOperation,
    timeline: Timeline,
    isUrgent: boolean,
    client = this.#deps.client,
  ): Promise<number | undefined> {
    const { clock } = this.#deps
    if (timeline.revision === this.#storedRevision) return undefined
    const waitMs = this.#dueAt - clock.monotonic()
    if (waitMs > 0 && !isUrgent) return waitMs
    this.#dueAt = clock.monotonic() + Math.max(INTERVAL_MS.least, timeline.ended.length * INTERVAL_MS.perTurn)
    const trimmed = trimTimeline(timeline)
    this.#timeline = trimmed
    await updateRecord(client, timelineOf(operation), () => trimmed)
    this.#storedRevision = timeline.revision
    return undefined
  }
}

export class Timelines {
  readonly #deps: RecorderDeps
  /** The recorder of each running operation, by the operation's key. Only the leader has entries. */
  readonly #running = new Map<string, { readonly operation: NodeOperation; readonly recorder: TimelineRecorder }>()

  constructor(deps: RecorderDeps) {
    this.#deps = deps
  }

  /** Returns the recorder of an operation, and creates it if needed. `client` must be the client of the current leadership term. */
  recorderOf(operation: NodeOperation, client: KubeClient): TimelineRecorder {
    const recorder = this.#find(operation) ?? new TimelineRecorder({ ...this.#deps, client })
    this.#running.set(objectKey(operation), { operation, recorder })
    return recorder
  }

  /** Returns the planned nodes of a running operation that are not done, as far as they are known. */
  toGo(operation: NodeOperation): readonly string[] | undefined {
    return this.#find(operation)?.timeline?.toGo
  }

  forget(key: string): void {
    this.#running.delete(key)
  }

  /**
   * Returns an operation's timeline from memory or from the API server, or undefined if none was recorded.
   * @throws KubeError if the stored timeline cannot be read
   */
  async read(operation: NodeOperation): Promise<Timeline | undefined> {
    return this.#find(operation)?.timeline ?? (await readRecord(this.#deps.client, timelineOf(operation))) ?? undefined
  }

  /** Stores what is still in memory, before the controller stops. */
  async save(): Promise<void> {
    await Promise.all(
      [...this.#running.values()].map(({ operation, recorder }) => recorder.save(operation, this.#deps.client)),
    )
  }

  #find(operation: NodeOperation): TimelineRecorder | undefined {
    const known = this.#running.get(objectKey(operation))
    return known?.operation.metadata.uid === operation.metadata.uid ? known.recorder : undefined
  }
}
