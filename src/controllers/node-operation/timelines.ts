/** Collects the timelines of operations from their passes, and stores them now and then. A failure never holds up an operation. */

import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { NodeOperationPlan } from '../../core/nodes/cluster/plan-node-operation.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { claimedNodes, doneNodes, pendingChanges } from '../../core/timeline/changes.ts'
import { EMPTY_TIMELINE, recordMoment, type Timeline, trimTimeline } from '../../core/timeline/timeline.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { ControllerRuntime } from '../../kube/controller/controller.ts'
import { objectKey } from '../../kube/object-key.ts'
import { readRecord, timelineOf, updateRecord } from '../../kube/owned-record.ts'

type RecorderDeps = ControllerRuntime & { readonly client: KubeClient }

/** Each write holds the whole timeline, so a long one is written less often. */
const INTERVAL_MS = { least: 15_000, perTurn: 25 }

/** A crash must not drop a finished node from the report. Only a timeline that is costly to write takes that risk. */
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

  /** Undefined before the first pass. */
  get timeline(): Timeline | undefined {
    return this.#timeline
  }

  /** Returns the time until a write is due, if one was postponed. */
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
        health: observed.health,
        now: clock.now(),
      })
      // Somebody may ask for the report as soon as the operation has stopped.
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
  /** By the key of the operation. Only the leader has any. */
  readonly #running = new Map<string, { readonly operation: NodeOperation; readonly recorder: TimelineRecorder }>()

  constructor(deps: RecorderDeps) {
    this.#deps = deps
  }

  /** `client` is that of the leader's term. */
  recorderOf(operation: NodeOperation, client: KubeClient): TimelineRecorder {
    const recorder = this.#find(operation) ?? new TimelineRecorder({ ...this.#deps, client })
    this.#running.set(objectKey(operation), { operation, recorder })
    return recorder
  }

  forget(key: string): void {
    this.#running.delete(key)
  }

  /** Undefined if nothing was recorded. @throws KubeError */
  async read(operation: NodeOperation): Promise<Timeline | undefined> {
    return this.#find(operation)?.timeline ?? (await readRecord(this.#deps.client, timelineOf(operation)))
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
