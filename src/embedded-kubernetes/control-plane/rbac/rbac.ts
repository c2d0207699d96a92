/**
 * Authorizes requests with RBAC. Members of `system:masters` may do everything, and other users are checked against
 * roles and bindings. The evaluator is loaded and the default roles are created on first use, so that neither slows the
 * start.
 */
import type { Authorizer, Decision } from '../auth/authorize.ts'
import type { Impersonation } from '../auth/impersonate.ts'
import { MASTERS_GROUP } from '../auth/user.ts'
import type { WriteCore } from '../registry/core.ts'
import type { Evaluator } from './evaluator.ts'

const MASTERS: Decision = { allowed: true, reason: '' }

export class Rbac {
  readonly #core: WriteCore
  #evaluator: Evaluator | undefined
  #loading: Promise<Evaluator> | undefined
  #impersonation: Promise<Impersonation> | undefined

  constructor(core: WriteCore) {
    this.#core = core
  }

  /**
   * Loads the evaluator, which creates the default roles and bindings.
   * @throws StoreError if they cannot be stored. The next call then tries again.
   */
  load(): Promise<Evaluator> {
    this.#loading ??= this.#load()
    return this.#loading
  }

  /** @throws Error if the evaluator is not loaded and the user is not in `system:masters` */
  readonly authorize: Authorizer = (attributes) =>
    attributes.user.groups.includes(MASTERS_GROUP) ? MASTERS : this.evaluator.decide(attributes)

  /** @throws Error if `load` has not finished yet. */
  get evaluator(): Evaluator {
    if (this.#evaluator === undefined) throw new Error('roles and bindings are not loaded')
    return this.#evaluator
  }

  /** Loads the impersonation code on first use. */
  impersonation(): Promise<Impersonation> {
    this.#impersonation ??= import('../auth/impersonate.ts').then((module) => new module.Impersonation(this.authorize))
    return this.#impersonation
  }

  async #load(): Promise<Evaluator> {
    const { Evaluator } = await import('./evaluator.ts')
    try {
      this.#evaluator = new Evaluator(this.#core)
      return this.#evaluator
    } catch (error) {
      this.#loading = undefined
      throw error
    }
  }
}
