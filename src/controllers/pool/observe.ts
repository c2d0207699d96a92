import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { instanceName } from '../../api/v1alpha1/labels.ts'
import { canCopy } from '../../backends/backend.ts'
import type { PoolCapabilities, PoolObserved, Template } from '../../core/pool/observed.ts'
import { currentTemplate } from '../../core/pool/revisions/serving.ts'
import type { Expectations } from '../../kube/cache/expectations.ts'
import { objectKey } from '../../kube/object-key.ts'
import { BY_POOL, type ControllerDeps } from '../deps.ts'
import { appliedTemplate, storedTemplates } from './stored-templates.ts'

/** The context shared by all steps of one pool reconcile. */
export interface PoolPass {
  readonly deps: ControllerDeps
  readonly expectations: Expectations
  readonly observed: PoolObserved
  /** The time at which the plan was made, in epoch milliseconds. */
  readonly now: number
  readonly onStatusWritten?: () => void
}

/** The capabilities assumed for a backend that this operator does not have. It supports nothing and creates nothing. */
const NO_CAPABILITIES: PoolCapabilities = { gates: new Set(), runsBootstrapJobs: false, maxConcurrentCreates: 0 }

/** The member number with which a pool's name is validated. It is high because member names get longer as their numbers grow. */
const HIGH_MEMBER_NUMBER = 999_999

/** Collects the input of `planPool` from the caches. Returns undefined if the pool is gone. */
export function observePool(
  deps: ControllerDeps,
  expectations: Pick<Expectations, 'satisfied'>,
  ref: { namespace: string; name: string },
): PoolObserved | undefined {
  const applied = deps.caches.pools.get(ref.namespace, ref.name)
  return applied && observeApplied(deps, expectations, applied)
}

/**
 * Collects the input of `planPool` for the given pool. With `edited`, it returns what the operator would observe if
 * that template were applied.
 */
export function observeApplied(
  deps: ControllerDeps,
  expectations: Pick<Expectations, 'satisfied'>,
  applied: ClusterPool,
  edited?: Template,
): PoolObserved {
  const { name } = applied.metadata
  const templates = storedTemplates(deps, applied)
  const hash = edited
    ? deps.specInputs.hashOfTemplate(applied, edited, deps, applied.status?.restart)
    : deps.specInputs.hashOf(applied, deps)
  const current = currentTemplate(applied, hash, templates)
  const { pool, pinned } = current
  const backend = deps.backends.get(pool.spec.backend.type)
  return {
    ...current,
    instances: membersOf(deps, pool),
    leases: deps.caches.leases.byIndex(BY_POOL, name),
    templates,
    bootstrapJobs: jobsOf(pinned?.state === 'usable' ? pinned : (edited ?? appliedTemplate(deps, pool))),
    unsupportedSettings: backend?.unsupported?.({ ...pool.spec, name: instanceName(name, HIGH_MEMBER_NUMBER) }),
    capabilities:
      backend === undefined
        ? { ...NO_CAPABILITIES, availableBackends: [...deps.backends.keys()] }
        : {
            ...backend.capabilities(pool.spec.backend),
            hasSnapshots: canCopy(backend, 'snapshots', pool.spec.backend),
          },
    crdProblem: deps.crdGuard.problem(),
    backends: deps.backends,
    ignoredSettings: backend?.ignoredSettings?.(pool.spec),
    createRefusal: deps.createRefusals.get(objectKey(pool)),
    expectationsMet: expectations.satisfied(objectKey(pool)),
  }
}

/** Returns a pool's members. Members of a deleted pool that had the same name are excluded by their pool UID. */
function membersOf(deps: ControllerDeps, pool: ClusterPool): readonly ClusterInstance[] {
  const named = deps.caches.instances.byIndex(BY_POOL, pool.metadata.name)
  return named.filter(({ spec }) => spec.poolRef?.uid === undefined || spec.poolRef.uid === pool.metadata.uid)
}

/**
 * Returns the names of the template's BootstrapConfigs that have a job. A missing BootstrapConfig need not be
 * considered, because it already blocks the pool.
 */
function jobsOf({ bootstrapConfigs }: Template): ReadonlySet<string> {
  return new Set(bootstrapConfigs.flatMap(({ metadata, spec }) => (spec.job === undefined ? [] : metadata.name)))
}
