/** Explains why members of a pool are outdated. It uses only the API objects, so every replica and tool gives the same answer. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Member, toMember } from './member.ts'
import type { SpecHashState } from './observed.ts'
import { changedSources, withoutSecrets } from './spec-change.ts'
import { explainDrift, type InputChange, SPEC_HASH_VERSION, type SpecSource, specHashInputs } from './spec-hash.ts'

export interface MemberExplanation {
  readonly name: string
  readonly phase: string
  readonly specHash?: string
  /**
   * Whether the member has the current template. It is `unknown` if the pool has no spec hash yet, or if the pool has
   * yet to write a comparable hash to the member.
   */
  readonly state: 'current' | 'drifted' | 'unknown'
  /**
   * The inputs of the spec hash that differ from the current template. The list is empty if nothing differs or the
   * difference is unknown.
   */
  readonly sources: readonly SpecSource[]
  /**
   * The changes to the pool's `cluster`, `backend` and `resources` since the member was created. Values that may
   * contain secrets are left out.
   */
  readonly changes: readonly InputChange[]
}

export function explainMembers(pool: ClusterPool, instances: readonly ClusterInstance[]): MemberExplanation[] {
  const current = currentHash(pool)
  return instances
    .map((instance) => ({ instance, member: toMember(instance, current) }))
    .sort((left, right) => left.member.index - right.member.index)
    .map(
      ({ instance, member }): MemberExplanation =>
        omitUndefined({
          name: member.name,
          phase: instance.status?.phase ?? 'Creating',
          specHash: member.specHash,
          state: stateOf(member, current),
          ...(member.drifted ? causes(pool, instance) : { sources: [], changes: [] }),
        }),
    )
}

function stateOf({ drifted, needsStamp, specHash }: Member, current: SpecHashState): MemberExplanation['state'] {
  if (drifted) return 'drifted'
  return current.state === 'known' && !needsStamp && specHash !== undefined ? 'current' : 'unknown'
}

const causes = (pool: ClusterPool, instance: ClusterInstance): Pick<MemberExplanation, 'sources' | 'changes'> => ({
  sources: changedSources(instance.status?.specHashSources, pool.status?.specHashSources),
  changes: templateChanges(pool, instance).map(withoutSecrets),
})

/** Returns the spec hash from the pool's status. */
export function currentHash({ status }: ClusterPool): SpecHashState {
  if (status?.currentSpecHash === undefined) {
    return { state: 'unreadable', reason: 'NotObserved', message: 'the operator has not looked at the pool yet' }
  }
  const version = status.specHashSources?.version ?? SPEC_HASH_VERSION
  return { state: 'known', hash: status.currentSpecHash, version }
}

/** Compares the member's creation settings with the pool's current spec. Addons and bootstraps are not recorded with a member. */
function templateChanges(pool: ClusterPool, { status }: ClusterInstance): InputChange[] {
  const { backend, cluster, resources } = status?.createdWith ?? {}
  if (backend === undefined || cluster === undefined) return []
  const { resources: _resources, ...rest } = pool.spec
  const before: ClusterPool = { ...pool, spec: omitUndefined({ ...rest, backend, cluster, resources }) }
  return explainDrift(inputs(before), inputs(pool))
}

const inputs = (pool: ClusterPool) => specHashInputs({ pool, operator: {}, bootstraps: [], fingerprint: null })
