/** Keeps `status.hard` and `status.used` of ResourceQuotas current, as kube-controller-manager does. */
import { isDeepStrictEqual } from 'node:util'
import { quantityText } from '../../../../base/quantity.ts'
import type { Steps } from '../../../../base/steps.ts'
import { fieldsAt } from '../../builtin/fields.ts'
import { TaskQueue } from '../../gc/task-queue.ts'
import type { Core } from '../../registry/core.ts'
import { CRD_RESOURCE } from '../../registry/crd-conditions.ts'
import { equalJson } from '../../schema/json.ts'
import type { StoreEvent } from '../../store/entry.ts'
import { isOnlyCounted } from './charge.ts'
import { QUOTAS, quotaOf, storedCharge, usageOf } from './usage.ts'

/** The longest delay of a timer. `setTimeout` overflows on a very long delay, so a longer wait is made in several steps. */
const MAX_WAIT_MS = 3_600_000

export class QuotaStatus {
  readonly #core: Core
  readonly #queue: TaskQueue
  /** The timers that recompute a quota's status when a terminating pod stops counting against it, by the quota's key. */
  readonly #timers = new Map<string, NodeJS.Timeout>()

  constructor(core: Core) {
    this.#core = core
    this.#queue = new TaskQueue(
      (key) => this.#update(key),
      (error, key) => core.onError(error, `status of ResourceQuota ${key}`),
    )
  }

  start(): void {
    this.#updateAll()
    this.#core.store.onEvent((event) => this.#notice(event))
  }

  stop(): void {
    this.#queue.stop()
    for (const timer of this.#timers.values()) clearTimeout(timer)
  }

  #updateAll(): void {
    for (const { key } of this.#core.store.collection(QUOTAS).entries()) this.#queue.add(key)
  }

  #notice(event: StoreEvent): void {
    const { resource, entry } = event
    const quotas = this.#core.store.collection(QUOTAS)
    if (resource === QUOTAS) this.#queue.add(entry.key)
    if (resource === CRD_RESOURCE) this.#updateAll()
    const prefix = entry.key.slice(0, entry.key.indexOf('/') + 1)
    if (prefix === '' || quotas.size === 0) return
    for (const quota of quotas.entries(prefix)) {
      if (quotaOf(quota).limits.has(resource) && changesUsage(event)) this.#queue.add(quota.key)
    }
  }

  *#update(key: string): Steps {
    yield
    const { store, registry } = this.#core
    clearTimeout(this.#timers.get(key))
    this.#timers.delete(key)
    const entry = store.get(QUOTAS, key)
    if (entry === undefined) return
    const quota = quotaOf(entry)
    const served = [...quota.limits.keys()].filter((resource) => registry.findStored(resource)?.namespaced)
    const usages = served.map((resource) => usageOf(this.#core, quota, resource))
    this.#updateAt(key, Math.min(...usages.map(({ fallsAt }) => fallsAt)))
    const amounts = usages.flatMap(({ used }) => [...used]).sort(([a], [b]) => (a < b ? -1 : 1))
    const hard = fieldsAt(entry.object, 'spec.hard')
    const status = {
      ...(Object.keys(hard).length > 0 && { hard }),
      ...(amounts.length > 0 && { used: Object.fromEntries(amounts.map(([name, one]) => [name, quantityText(one)])) }),
    }
    if (!equalJson(status, entry.object['status'])) store.put(QUOTAS, key, { ...entry.copy(), status }, entry)
  }

  #updateAt(key: string, time: number): void {
    if (!Number.isFinite(time)) return
    const delay = Math.min(time - this.#core.now(), MAX_WAIT_MS)
    this.#timers.set(key, setTimeout(() => this.#queue.add(key), Math.max(0, delay)).unref())
  }
}

function changesUsage({ type, resource, entry, previous }: StoreEvent): boolean {
  if (type !== 'MODIFIED' || previous === undefined) return true
  return !isOnlyCounted(resource) && !isDeepStrictEqual(storedCharge(resource, entry), storedCharge(resource, previous))
}
