/** Keeps the results of type checking in the status of each ValidatingAdmissionPolicy. The checker is loaded with the first policy. */

import { awaited, type Steps } from '../../../../base/steps.ts'
import { fieldsAt, numberAt } from '../../builtin/fields.ts'
import { TaskQueue } from '../../gc/task-queue.ts'
import type { Core } from '../../registry/core.ts'
import type { Entry } from '../../store/entry.ts'
import { VALIDATING } from './kinds.ts'

export class PolicyStatus {
  readonly #core: Core
  readonly #queue: TaskQueue

  constructor(core: Core) {
    this.#core = core
    this.#queue = new TaskQueue(
      (name) => this.#check(name),
      (error, name) => core.onError(error, `type check of the ValidatingAdmissionPolicy ${name}`),
    )
  }

  start(): void {
    const { store } = this.#core
    for (const { key } of store.collection(VALIDATING.policies).entries()) this.#queue.add(key)
    store.watch(VALIDATING.policies, ({ entry }) => this.#queue.add(entry.key))
  }

  stop(): void {
    this.#queue.stop()
  }

  *#check(name: string): Steps {
    const { store, registry } = this.#core
    const entry = store.get(VALIDATING.policies, name)
    if (entry === undefined || isChecked(entry)) return
    const { checkTypes } = yield* awaited(import('./type-check.ts'))
    const { object } = entry
    const expressionWarnings = yield* checkTypes(registry, fieldsAt(object, 'spec'))
    // If the policy changed during the check, the result is dropped. The change has already queued the policy again.
    if (store.get(VALIDATING.policies, name) !== entry) return
    const status = {
      ...fieldsAt(object, 'status'),
      observedGeneration: object.metadata.generation,
      typeChecking: expressionWarnings.length === 0 ? {} : { expressionWarnings },
    }
    store.put(VALIDATING.policies, name, { ...entry.copy(), status }, entry)
  }
}

function isChecked({ object }: Entry): boolean {
  return numberAt(object, 'status.observedGeneration') >= (object.metadata.generation ?? 0)
}
