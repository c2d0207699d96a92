/** Stores the record of a maintenance run in a ConfigMap of the maintained cluster. Only the holder of the run's lock writes it. */

import { hash } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import type { Node } from '../api/builtin/node.ts'
import { createKeyedQueue } from '../base/keyed-queue.ts'
import { parseJson } from '../base/parse-json.ts'
import {
  type CommandRecord,
  changeOf,
  isSameChange,
  RUN_OBJECT,
  type RunRecord,
} from '../core/maintain/record/record.ts'
import { fromStored, rememberedEntry, type StoredRecord, toStored } from '../core/maintain/record/stored-record.ts'
import type { FoundRun } from '../core/maintain/start/prepare.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { deleteExact } from '../kube/delete-exact.ts'
import { isKubeError, KubeError } from '../kube/errors.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import { withChosenNodeTimeout } from '../migrations/format-6-run-options.ts'
import { listNodes } from './node-marks.ts'
import type { RunLock } from './run-lock.ts'

const KEY = 'run.v2.json'
/** Releases up to 0.9.0 stored some records under these keys. */
const FORMER_KEYS = ['run.v1.json', 'retire.v1.json']

const UNKNOWN_WRITER = 'an unknown process'

/** The key under which a scheduled run waits for another change. Its value is that run's `data` as JSON. */
const WAITING = 'waiting.v1.json'

type Data = Readonly<Record<string, string>>

export interface StoredRun extends FoundRun {
  readonly object: ConfigMap
  /** The entries of `record.commands` that came from the nodes. */
  readonly remembered: ReadonlyMap<string, CommandRecord>
  /** The scheduled run that this one has gone ahead of. */
  readonly waiting?: StoredRun | undefined
  readonly isWaiting?: true
}

export interface FoundRuns {
  /** The unfinished run that the request continues or gives up. */
  readonly stored?: StoredRun | undefined
  /** The record of that run as it is stored, if a schedule has replaced its options in `stored`. */
  readonly former?: RunRecord | undefined
  /** The scheduled run that the request is about to go ahead of. */
  readonly overtaken?: StoredRun | undefined
}

function dataOf(record: RunRecord, remembered: StoredRun['remembered'], writer: string): Data {
  const stored = toStored(record, remembered)
  const text = JSON.stringify(stored)
  return { [KEY]: text, sha256: hash('sha256', text), writer }
}

function recordIn(data: Data): StoredRecord | undefined {
  const text = data[[KEY, ...FORMER_KEYS].find((key) => key in data) ?? KEY] ?? ''
  return data['sha256'] === hash('sha256', text) ? JSON.parse(text) : undefined
}

const waitingIn = ({ data }: ConfigMap): Data | undefined =>
  (parseJson(data?.[WAITING] ?? '') ?? undefined) as Data | undefined

function runIn(object: ConfigMap, data: Data, nodes: readonly Node[]): StoredRun {
  const stored = recordIn(data)
  const remembered = (stored?.onNodes ? nodes : []).flatMap((node) => {
    const entry = stored && rememberedEntry(stored, node)
    return entry ? [[node.metadata.name, entry] as const] : []
  })
  return {
    object,
    writer: data['writer'] ?? UNKNOWN_WRITER,
    record: stored && fromStored(withChosenNodeTimeout(stored), nodes),
    remembered: new Map(remembered),
  }
}

/** Reads the unfinished run. It lists the nodes if they have a part of its record, unless the caller has done so. */
export async function readRun(client: KubeClient, listed?: readonly Node[]): Promise<StoredRun | undefined> {
  const object = await getIfPresent(client, CONFIG_MAPS, RUN_OBJECT)
  if (object === undefined) return undefined
  const [data, waiting] = [object.data ?? {}, waitingIn(object)]
  const nodes = listed ?? (waiting || recordIn(data)?.onNodes ? await listNodes(client) : [])
  return { ...runIn(object, data, nodes), waiting: waiting && { ...runIn(object, waiting, nodes), isWaiting: true } }
}

export const recordOfChange = (stored: StoredRun | undefined, change: string): RunRecord | undefined =>
  [stored?.record, stored?.waiting?.record].find((one) => one && isSameChange(changeOf(one.options), change))

/**
 * Removes the record of a run, whose `id` is undefined if it cannot be read. A run that has waited for it takes its
 * place. That run gets `writer`, so that its former process, if it was only suspended, finds itself taken over.
 * @throws KubeError if a request fails
 */
export async function removeRecord(client: KubeClient, id: string | undefined, writer: string): Promise<void> {
  const object = await getIfPresent(client, CONFIG_MAPS, RUN_OBJECT)
  if (object === undefined) return
  const { metadata, data: { [WAITING]: _waiting, ...own } = {} } = object
  const waiting = waitingIn(object)
  if (recordIn(own)?.id !== id) {
    if (waiting && recordIn(waiting)?.id === id) await client.replace(CONFIG_MAPS, { metadata, data: own })
  } else if (waiting) await client.replace(CONFIG_MAPS, { metadata, data: { ...waiting, writer } })
  else await deleteExact(client, CONFIG_MAPS, RUN_OBJECT, metadata.uid)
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
  #isRemoved = false
  readonly #waiting: string | undefined
  readonly #writes = createKeyedQueue()

  constructor(client: KubeClient, lock: RunLock, record: RunRecord, { stored, overtaken }: FoundRuns = {}) {
    this.record = record
    this.remembered = new Map(stored?.remembered)
    this.#client = client
    this.#lock = lock
    this.#object = (stored ?? overtaken)?.object
    this.#waiting = overtaken?.record
      ? JSON.stringify(dataOf(overtaken.record, overtaken.remembered, overtaken.writer))
      : stored?.object.data?.[WAITING]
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
    // A late write would otherwise replace the run that has waited for this one.
    this.#isRemoved = true
    await this.#writes.run(RUN_OBJECT.name, () => removeRecord(this.#client, this.record.id, this.#lock.identity))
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
    if (record === this.#saved || this.#isRemoved) return
    const data = {
      ...dataOf(record, this.remembered, this.#lock.identity),
      ...(this.#waiting && { [WAITING]: this.#waiting }),
    }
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
    if (this.#saved === undefined || this.#isRemoved) return
    const object = await getIfPresent(this.#client, CONFIG_MAPS, RUN_OBJECT)
    const writer = object?.data?.['writer'] ?? UNKNOWN_WRITER
    if (writer === this.#lock.identity) this.#object = object
    else this.#lock.lost = object === undefined ? 'its record was removed' : `${writer} has taken it over`
  }
}
