/** Backend results cached by instance UID, and rebuilt after a restart. */
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { CopyEvidence, Evidence } from '../../core/instance/observed.ts'
import type { Clock } from '../../kube/clock.ts'

export interface InstanceMemory {
  evidence: Evidence
  /** How often the backend said that the member may have changed. */
  changes: number
  /** Kobe's finalizer was removed, so the object is about to leave the cache. */
  released: boolean
  /** UID of a lease that was read and found gone: it never comes back. */
  goneLease: string | undefined
  /** Epoch milliseconds. */
  readonly watchingSince: number
}

export interface InstanceMemories {
  of(uid: string): InstanceMemory
  /** Drops the backend's earlier results, because the member may have changed. */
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
      const memory = known.get(uid) ?? {
        evidence: {},
        changes: 0,
        released: false,
        goneLease: undefined,
        watchingSince: clock.now(),
      }
      known.set(uid, memory)
      return memory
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
