/** Keeps the results of backend calls in memory, by instance UID. After an operator restart, the calls are made again. */
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { CopyEvidence, Evidence } from '../../core/instance/observed.ts'
import type { Clock } from '../../kube/clock.ts'

export interface InstanceMemory {
  evidence: Evidence
  /** The number of times that the backend has reported a possible change of the member. */
  changes: number
  /** Whether Kobe's finalizer was removed, in which case the instance is about to leave the cache. */
  released: boolean
  /**
   * The UID of the member's lease, once the API server has confirmed that it is deleted. It need not be read again,
   * because a UID never returns.
   */
  goneLease: string | undefined
  /** The time at which this process first saw the instance, in epoch milliseconds. */
  readonly watchingSince: number
}

export interface InstanceMemories {
  of(uid: string): InstanceMemory
  /** Drops the results of `ensure`, `destroy` and unfinished copies, because the member may have changed. */
  memberChanged(uid: string): void
  /** Records that the kubeconfig Secret that this process published was deleted. */
  kubeconfigLost(uid: string): void
  forget(uid: string): void
}

const ifFinal = (copy: CopyEvidence | undefined): CopyEvidence | undefined =>
  copy?.state === 'Copying' ? undefined : copy

export function createInstanceMemories(clock: Clock): InstanceMemories {
  const known = new Map<string, InstanceMemory>()
  return {
    of(uid) {
      return known.getOrInsertComputed(uid, () => ({
        evidence: {},
        changes: 0,
        released: false,
        goneLease: undefined,
        watchingSince: clock.now(),
      }))
    },
    memberChanged(uid) {
      const memory = known.get(uid)
      if (memory === undefined) return
      const { member: _member, destroy: _destroy, shutdown: _shutdown, copy, fork, ...evidence } = memory.evidence
      memory.evidence = { ...evidence, ...omitUndefined<Evidence>({ copy: ifFinal(copy), fork: ifFinal(fork) }) }
      memory.changes += 1
    },
    kubeconfigLost(uid) {
      const memory = known.get(uid)
      if (memory === undefined) return
      const { kubeconfigPublished: _published, ...evidence } = memory.evidence
      memory.evidence = evidence
    },
    forget: (uid) => {
      known.delete(uid)
    },
  }
}
