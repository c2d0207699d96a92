/** Checks that the host enforces the NetworkPolicies of each pool's members. A check takes seconds, so it runs outside the reconcile. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { IsolationStatus } from '../../api/v1alpha1/pool-status.ts'
import { errorMessage } from '../../base/error-message.ts'
import { memberToCheck } from '../../core/pool/isolation.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ControllerDeps } from '../deps.ts'
import { memberOf } from '../instance/member-target.ts'

/** How long a result lasts. A host that enforces is checked again too, because its network plugin may be replaced. */
const VALID_MS = { enforced: 600_000, otherwise: 10_000 }

interface Check {
  readonly pool: string
  readonly member: string
  readonly result?: IsolationStatus | undefined
  /** It is absent while the check runs. */
  readonly validUntil?: number
}

export class IsolationChecks {
  readonly #deps: ControllerDeps
  readonly #onResult: (key: string) => void
  readonly #checks = new Map<string, Check>()

  constructor(deps: ControllerDeps, onResult: (key: string) => void) {
    this.#deps = deps
    this.#onResult = onResult
  }

  /** Returns the pool's latest result and the time until the next check, and begins a check if one is due. */
  follow(observed: PoolObserved): { result?: IsolationStatus | undefined; waitMs?: number } {
    const key = objectKey(observed.pool)
    const member = memberToCheck(observed)
    const last = this.#latest(observed)
    const waitMs = last?.validUntil === undefined ? undefined : last.validUntil - this.#deps.clock.monotonic()
    if (member === undefined || (last !== undefined && waitMs === undefined)) return { result: last?.result }
    if (waitMs !== undefined && waitMs > 0) return { result: last?.result, waitMs }
    const running = { pool: observed.pool.metadata.uid, member: member.metadata.uid, result: last?.result }
    this.#checks.set(key, running)
    const finish = (result: IsolationStatus): void => {
      if (this.#checks.get(key) !== running) return
      const validMs = VALID_MS[result.state === 'Enforced' ? 'enforced' : 'otherwise']
      this.#checks.set(key, { ...running, result, validUntil: this.#deps.clock.monotonic() + validMs })
      this.#onResult(key)
    }
    this.#check(member).then(finish, (error: unknown) => finish({ state: 'Unknown', message: errorMessage(error) }))
    return { result: running.result }
  }

  forget(key: string): void {
    this.#checks.delete(key)
  }

  /** Returns the pool's last check, unless it has failed on a member that is gone. */
  #latest({ pool, instances }: PoolObserved): Check | undefined {
    const check = this.#checks.get(objectKey(pool))
    if (check?.pool !== pool.metadata.uid) return undefined
    const holds = check.result?.state === 'Enforced' || instances.some(({ metadata }) => metadata.uid === check.member)
    return holds ? check : undefined
  }

  async #check(instance: ClusterInstance): Promise<IsolationStatus> {
    const { backend, target } = memberOf(this.#deps, instance) ?? {}
    const result = target && (await backend?.checkIsolation?.(target))
    return result ?? { state: 'Unknown', message: `this operator lacks the backend of ${instance.metadata.name}` }
  }
}
