/**
 * Runs the admission plugins on a write. A write is prepared, admitted and then committed. If no plugin applies to it,
 * no plugin is loaded and admission does not wait.
 */

import { awaited, type Steps } from '../../../base/steps.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import type { AdmissionHost, Change, Plugin, Sender } from './plugin.ts'
import { PLUGINS, type PluginEntry } from './plugins.ts'
import type { Runner } from './runner.ts'

export interface Caller extends Sender {
  readonly chain: AdmissionChain
  /** The subresource in the URL, such as `status`. It is empty for a request on the object itself. */
  readonly subresource: string
}

/** Runs the plugins' `commit` hooks. It must be called right before the write, with no `await` or `yield` in between. */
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
   * Runs the mutating plugins. Returns the mutated object, or `change.object` itself if nothing changed.
   * @throws ApiError if a plugin refuses the request
   */
  *mutate(caller: Caller, change: Change): Steps<StoredObject | undefined> {
    if (!this.concerns(change, 'mutate')) return change.object
    const { runner, plugins } = yield* this.#load(change, 'mutate')
    return yield* runner.mutate(plugins, caller, change)
  }

  /**
   * Runs the validating plugins. Returns the function that the caller must call right before it writes.
   * @throws ApiError if a plugin refuses the request
   */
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

  /** Returns the latest audit events, one JSON object on each line. */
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
    const loading = this.#loading.getOrInsertComputed(entry, () => entry.load(this.#host))
    try {
      const plugin = await loading
      this.#plugins.set(entry, plugin)
      return plugin
    } finally {
      this.#loading.delete(entry)
    }
  }
}
