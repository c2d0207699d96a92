/**
 * The door to admission. A write is prepared, admitted and then committed; it may wait only while it is admitted. If no plugin is
 * concerned, nothing is loaded and nothing waits.
 */

import { awaited, type Steps } from '../../../base/steps.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import type { AdmissionHost, Change, Plugin, Sender } from './plugin.ts'
import { PLUGINS, type PluginEntry } from './plugins.ts'
import type { Runner } from './runner.ts'

export interface Caller extends Sender {
  readonly chain: AdmissionChain
  /** Empty for the object itself. */
  readonly subresource: string
}

/** The hooks that must run right before the write, without a pause. */
type Commit = () => void

const NOTHING: Commit = () => undefined

export class AdmissionChain {
  readonly #host: AdmissionHost
  readonly #plugins = new Map<PluginEntry, Plugin>()
  readonly #loading = new Map<PluginEntry, Promise<Plugin>>()
  #runner: Runner | undefined

  constructor(host: AdmissionHost) {
    this.#host = host
  }

  /** Reports whether any plugin may want to see the change, in the given phase or in any. */
  concerns(change: Change, phase?: 'mutate' | 'validate'): boolean {
    for (const entry of PLUGINS) if (this.#isConcerned(entry, change, phase)) return true
    return false
  }

  /**
   * Returns the mutated object, or `change.object` itself if nothing changed.
   * @throws ApiError
   */
  *mutate(caller: Caller, change: Change): Steps<StoredObject | undefined> {
    if (!this.concerns(change, 'mutate')) return change.object
    const { runner, plugins } = yield* this.#load(change, 'mutate')
    return yield* runner.mutate(plugins, caller, change)
  }

  /** @throws ApiError */
  *validate(caller: Caller, change: Change): Steps<Commit> {
    if (!this.concerns(change, 'validate')) return NOTHING
    const { runner, plugins } = yield* this.#load(change, 'validate')
    return yield* runner.validate(plugins, caller, change)
  }

  /** Runs all phases, for a change that needs no preparation between them. Returns what `mutate` returns. */
  *admit(caller: Caller, change: Change): Steps<StoredObject | undefined> {
    const object = yield* this.mutate(caller, change)
    const commit = yield* this.validate(caller, { ...change, object })
    commit()
    return object
  }

  /** The latest audit events, one JSON object on each line. */
  auditLog(): string {
    return this.#runner?.auditLog.text() ?? ''
  }

  #isConcerned(entry: PluginEntry, change: Change, phase: 'mutate' | 'validate' | undefined): boolean {
    const { core } = this.#host
    if (phase !== undefined && !entry.phases.includes(phase)) return false
    return entry.concerns(core.store, change) && !(entry.name && core.admissionPlugins?.[entry.name] === false)
  }

  *#load(change: Change, phase: 'mutate' | 'validate'): Steps<{ runner: Runner; plugins: Plugin[] }> {
    if (this.#runner === undefined) {
      const module = yield* awaited(import('./runner.ts'))
      this.#runner ??= new module.Runner(this.#host.core.now)
    }
    const plugins: Plugin[] = []
    for (const entry of PLUGINS) {
      if (!this.#isConcerned(entry, change, phase)) continue
      plugins.push(this.#plugins.get(entry) ?? (yield* awaited(this.#loadPlugin(entry))))
    }
    return { runner: this.#runner, plugins }
  }

  async #loadPlugin(entry: PluginEntry): Promise<Plugin> {
    const loading = this.#loading.get(entry) ?? entry.load(this.#host)
    this.#loading.set(entry, loading)
    try {
      const plugin = await loading
      this.#plugins.set(entry, plugin)
      return plugin
    } finally {
      this.#loading.delete(entry)
    }
  }
}
