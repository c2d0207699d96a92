/** Stores the record of a maintenance run in a ConfigMap of the maintained cluster. Only the holder of the run's lock writes it. */

import { hash } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import { createKeyedQueue } from '../base/keyed-queue.ts'
import type { FoundRun } from '../core/maintain/prepare.ts'
import { type CommandRecord, RUN_OBJECT, type RunRecord } from '../core/maintain/record.ts'
import { fromStored, rememberedEntry, type StoredRecord, toStored } from '../core/maintain/stored-record.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { deleteExact } from '../kube/delete-exact.ts'
import { isKubeError, KubeError } from '../kube/errors.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import { withChosenNodeTimeout } from '../migrations/format-6-run-options.ts'
import { listNodes } from './node-marks.ts'
import type { RunLock } from './run-lock.ts'

/**
 * The ConfigMap key for each format of the record. A retirement has its own key, because an earlier release would
 * otherwise resume it as a maintenance and expect its nodes to come back. For the same reason, `current` is the key of
 * a record from which such a release would take a finished or skipped node for one that is due.
 */
const KEYS = { maintenance: 'run.v1.json', retirement: 'retire.v1.json', current: 'run.v2.json' }

const UNKNOWN_WRITER = 'an unknown process'

function keyOf({ onNodes, failures, options: { skip, retirement } }: StoredRecord): string {
  if (onNodes ?? failures ?? skip) return KEYS.current
  return retirement ? KEYS.retirement : KEYS.maintenance
}

export interface StoredRun extends FoundRun {
  readonly object: ConfigMap
  /** The entries of `record.commands` that came from the nodes. */
  readonly remembered: ReadonlyMap<string, CommandRecord>
}

export async function readRun(client: KubeClient): Promise<StoredRun | undefined> {
  const object = await getIfPresent(client, CONFIG_MAPS, RUN_OBJECT)
  if (object === undefined) return undefined
  const { sha256, writer = UNKNOWN_WRITER, ...records } = object.data ?? {}
  const text = records[KEYS.current] ?? records[KEYS.maintenance] ?? records[KEYS.retirement] ?? ''
  const stored: StoredRecord | undefined = sha256 === hash('sha256', text) ? JSON.parse(text) : undefined
  const nodes = stored?.onNodes ? await listNodes(client) : []
  const remembered = nodes.flatMap((node) => {
    const entry = stored && rememberedEntry(stored, node)
    return entry ? [[node.metadata.name, entry] as const] : []
  })
  return {
    object,
    writer,
    record: stored && fromStored(withChosenNodeTimeout(stored), nodes),
    remembered: new Map(remembered),
  }
}

export class RunStore {
  /** The current record. It may be newer than the copy in the cluster until `save` resolves. */
  record: RunRecord
  /** The entries of finished nodes that those nodes have themselves, and that are therefore not written. */
  readonly remembered: Map<string, CommandRecord>
  readonly #client: KubeClient
  readonly #lock: RunLock
  #object: ConfigMap | undefined
  #saved: RunRecord | undefined
  readonly #writes = createKeyedQueue()

  constructor(client: KubeClient, lock: RunLock, record: RunRecord, stored: StoredRun | undefined) {
    this.record = record
    this.remembered = new Map(stored?.remembered)
    this.#client = client
    this.#lock = lock
    this.#object = stored?.object
    lock.confirm = () => this.#reread()
  }

  /** Returns when the record was first stored, by the API server's clock. */
  get createdAt(): string | undefined {
    return this.#object?.metadata.creationTimestamp
  }

  /**
   * Writes the record to the ConfigMap if it has changed.
   * @throws KubeError if the write fails, or if this process does not hold the lock both before and after it
   */
  save(): Promise<void> {
    return this.#writes.run(RUN_OBJECT.name, () => this.#write())
  }

  async remove(): Promise<void> {
    this.#requireLock()
    if (this.#object !== undefined) await deleteExact(this.#client, CONFIG_MAPS, RUN_OBJECT, this.#object.metadata.uid)
  }

  #requireLock(): void {
    if (!this.#lock.isHeld) throw new KubeError('Unknown', this.#lock.lost ?? 'the lock could not be renewed')
  }

  async #write(): Promise<void> {
    // The first write waits for an expired lock to be renewed, because the run ends if that write fails. The controller
    // retries later writes.
    const isFirst = this.#saved === undefined
    if (isFirst) await this.#lock.renewIfLapsed()
    this.#requireLock()
    const { record } = this
    if (record === this.#saved) return
    const stored = toStored(record, this.remembered)
    const text = JSON.stringify(stored)
    const data = { [keyOf(stored)]: text, sha256: hash('sha256', text), writer: this.#lock.identity }
    try {
      this.#object = await (this.#object === undefined
        ? this.#client.create(CONFIG_MAPS, { metadata: RUN_OBJECT, data })
        : this.#client.replace(CONFIG_MAPS, { metadata: this.#object.metadata, data }))
    } catch (error) {
      // An earlier write of this process may have succeeded although its response was lost, so read the ConfigMap again.
      if (isKubeError(error, 'Conflict', 'NotFound')) await this.#reread()
      throw error
    }
    this.#saved = record
    if (isFirst) await this.#lock.renewIfLapsed()
    this.#requireLock()
  }

  async #reread(): Promise<void> {
    if (this.#saved === undefined) return
    const object = await getIfPresent(this.#client, CONFIG_MAPS, RUN_OBJECT)
    const writer = object?.data?.['writer'] ?? UNKNOWN_WRITER
    if (writer === this.#lock.identity) this.#object = object
    else this.#lock.lost = object === undefined ? 'its record was removed' : `${writer} has taken it over`
  }
}
