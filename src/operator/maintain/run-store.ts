/** Stores the record of a maintenance run in a ConfigMap of the maintained cluster. Only the holder of the run's lock writes it. */

import { hash } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { RUN_OBJECT, type RunRecord } from '../../core/maintain/record.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { isKubeError, KubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { RunLock } from './run-lock.ts'

/**
 * The ConfigMap key for each format of the record. A retirement has its own key, because an earlier release would
 * otherwise resume it as a maintenance and expect its nodes to come back.
 */
const KEYS = { maintenance: 'run.v1.json', retirement: 'retire.v1.json' }

export interface StoredRun {
  readonly object: ConfigMap
  /** The parsed record, or undefined if the ConfigMap was edited by hand or has an unknown format. */
  readonly record: RunRecord | undefined
  /** The identity of the process that last wrote the record. */
  readonly writer: string
}

export async function readRun(client: KubeClient): Promise<StoredRun | undefined> {
  const object = await getIfPresent(client, CONFIG_MAPS, RUN_OBJECT)
  if (object === undefined) return undefined
  const { sha256, writer = 'an unknown process', ...records } = object.data ?? {}
  const text = records[KEYS.maintenance] ?? records[KEYS.retirement] ?? ''
  const parsed = sha256 === hash('sha256', text) ? JSON.parse(text) : undefined
  return { object, writer, record: parsed && { ...parsed, commands: new Map(Object.entries(parsed.commands)) } }
}

export class RunStore {
  /** The current record. It may be newer than the copy in the cluster until `save` resolves. */
  record: RunRecord
  readonly #client: KubeClient
  readonly #lock: RunLock
  #object: ConfigMap | undefined
  #saved: RunRecord | undefined
  readonly #writes = createKeyedQueue()

  constructor(client: KubeClient, lock: RunLock, record: RunRecord, stored: StoredRun | undefined) {
    this.record = record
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
    const text = JSON.stringify({ ...record, commands: Object.fromEntries(record.commands) })
    const key = record.options.retirement ? KEYS.retirement : KEYS.maintenance
    const data = { [key]: text, sha256: hash('sha256', text), writer: this.#lock.identity }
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
    const stored = await readRun(this.#client)
    if (stored?.writer === this.#lock.identity) this.#object = stored.object
    else this.#lock.lost = stored === undefined ? 'its record was removed' : `${stored.writer} has taken it over`
  }
}
