/**
 * Executes a pool plan in the order of `writeOrder`. A conflict on the pool ends the pass, whereas a conflict on a
 * member only skips that write. The next pass plans from the new state.
 */

import { hash } from 'node:crypto'
import type { ClusterInstance, CreatedWith } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { assertNever } from '../../base/assert-never.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { createdStatus, type InstanceStamp, recyclingStatus } from '../../core/instance/instance-status.ts'
import type { Plan } from '../../core/plan.ts'
import type { PoolAction } from '../../core/pool/action.ts'
import { gatherFacts } from '../../core/pool/gather-facts.ts'
import type { PoolObserved, Template } from '../../core/pool/observed.ts'
import { renderInstance } from '../../core/pool/render-instance.ts'
import { type PoolWrite, writeOrder } from '../../core/pool/write-order.ts'
import { ignoreLostRace, isKubeError } from '../../kube/errors.ts'
import { addFinalizer, removeFinalizer } from '../../kube/finalizers.ts'
import { objectKey } from '../../kube/object-key.ts'
import { patchStatus, writeStatus } from '../../kube/write-status.ts'
import type { OperatorFacts } from '../deps.ts'
import type { PoolPass } from './observe.ts'
import { countRecycle } from './pool-metrics.ts'
import { stillPlanned } from './recheck.ts'
import { deleteTemplate, storeTemplate } from './stored-templates.ts'

/**
 * Performs the writes of a pool plan.
 * @throws KubeError if a write fails. After a `Conflict` with a concurrent write, the reconcile is retried soon.
 */
export async function executePool(pass: PoolPass, plan: Plan<PoolAction, PoolStatus>): Promise<void> {
  if (pass.observed.crdProblem === undefined) await repeatLostCreates(pass)
  // The latest version of the pool is tracked, because a finalizer patch after the status write needs the new resourceVersion.
  let pool: ClusterPool | undefined = pass.observed.pool
  const act = async (write: PoolWrite, current: ClusterPool): Promise<void> => {
    if (write.kind !== 'WriteStatus') return await carryOut(pass, write, current)
    pool = await writeStatus(pass.deps.client, pass.deps.caches.pools, current, write.status)
    pass.onStatusWritten?.()
  }
  for (const step of writeOrder(plan)) {
    const current = pool
    if (current === undefined) return
    // All writes of a step settle before the first error is thrown, so that none is still in flight after the reconcile.
    const results = await Promise.allSettled(step.map((write) => act(write, current)))
    const failed = results.find((result) => result.status === 'rejected')
    if (failed !== undefined) throw failed.reason
  }
}

async function carryOut(pass: PoolPass, action: PoolAction, pool: ClusterPool): Promise<void> {
  const { client, caches } = pass.deps
  switch (action.kind) {
    case 'AddFinalizer':
      return caches.pools.record(await addFinalizer(client, CLUSTER_POOLS, pool, Finalizer.poolCleanup))
    case 'RemoveFinalizer':
      return removeFinalizer(client, CLUSTER_POOLS, pool, Finalizer.poolCleanup)
    case 'CreateInstance':
      return createInstance(pass, action)
    case 'StampInstance':
      return stampInstance(pass, action)
    case 'RecycleInstance':
      return recycleInstance(pass, action)
    case 'StoreTemplate':
    case 'StoreRecord':
      return storeTemplate(pass.deps, pool, action)
    case 'DeleteTemplate':
      return deleteTemplate(pass.deps, pool, action.digest)
    default:
      return assertNever(action)
  }
}

type Create = Extract<PoolAction, { kind: 'CreateInstance' }>

async function createInstance(pass: PoolPass, action: Create): Promise<void> {
  const created = await createObject(pass, action.name)
  if (created !== undefined) await ignoreLostRace(() => stamp(pass, created, action))
}

async function createObject(pass: PoolPass, name: string): Promise<ClusterInstance | undefined> {
  const { deps, expectations, observed } = pass
  const owner = objectKey(observed.pool)
  const instance = renderInstance(observed.pool, name)
  const expected = { kind: CLUSTER_INSTANCES.kind, namespace: instance.metadata.namespace, name }
  expectations.expectCreated(owner, expected)
  let created: ClusterInstance
  try {
    created = await deps.client.create(CLUSTER_INSTANCES, instance)
  } catch (error) {
    // An earlier create succeeded but its response was lost. The reconcile that sees the member in the cache will write
    // its initial status.
    if (isKubeError(error, 'AlreadyExists')) return undefined
    // After Unreachable or Timeout the member may exist, so the expectation stays and the create is retried. Any other
    // error is taken to mean that nothing was created.
    if (!isKubeError(error, 'Unreachable', 'Timeout')) expectations.withdraw(owner, expected)
    // The member's name is removed from the recorded message, because it differs with every attempt.
    if (isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'ServerError'))
      deps.createRefusals.set(owner, error.message.replaceAll(name, '...'))
    throw error
  }
  deps.createRefusals.delete(owner)
  expectations.settled(owner, CLUSTER_INSTANCES.kind, created)
  return created
}

/**
 * Retries the creates whose responses were lost. Names are fixed, so this is idempotent. Without it, the pool would
 * stall until the expectation times out. The member's initial status is written by a later reconcile, because only a
 * plan knows the member's origin.
 */
async function repeatLostCreates(pass: PoolPass): Promise<void> {
  const { expectations, observed } = pass
  const { pool, specHash } = observed
  if (pool.metadata.deletionTimestamp !== undefined || (specHash.state !== 'known' && !pool.status?.fallback)) return
  for (const { name, uid, change } of expectations.pending(objectKey(pool))) {
    if (change === 'created' && uid === undefined) await createObject(pass, name)
  }
}

type Stamp = Extract<PoolAction, { kind: 'StampInstance' }>

async function stampInstance(pass: PoolPass, action: Stamp): Promise<void> {
  const instance = planned(pass.observed, action)
  if (instance !== undefined) await ignoreLostRace(() => stamp(pass, instance, action))
}

async function stamp(pass: PoolPass, instance: ClusterInstance, action: Create | Stamp): Promise<void> {
  const { deps, observed, now } = pass
  const { pool, specHash } = observed
  const current = specHash.state === 'known' && specHash.hash === action.specHash ? specHash : undefined
  const stored = current ? undefined : gatherFacts(observed, now).fallback?.template
  const facts: InstanceStamp = omitUndefined({
    origin: action.origin,
    specHash: action.specHash,
    specHashVersion: action.specHashVersion,
    gates: action.gates,
    specHashSources: (current ?? stored)?.sources,
    createdWith: createdWith(pool.metadata.uid, stored?.spec ?? pool.spec, deps.operator),
  })
  await writeInstance(pass, instance, createdStatus(instance, facts, now))
}

type Recycle = Extract<PoolAction, { kind: 'RecycleInstance' }>

async function recycleInstance(pass: PoolPass, action: Recycle): Promise<void> {
  const { deps, observed, now } = pass
  const instance = planned(observed, action)
  if (instance === undefined || !(await stillPlanned(pass, action))) return
  const cause = { reason: action.cause, message: action.message }
  const write = (): Promise<void> => writeInstance(pass, instance, recyclingStatus(instance, cause, now))
  const keepsFloor = action.cause === Reason.DriftedReady
  // A member that was just leased, or recycled by someone else, is left alone.
  const recycled = await ignoreLostRace(keepsFloor ? () => deps.departures.recycle(instance, write) : write)
  if (recycled) countRecycle(deps.metrics, instance, action)
}

function planned(
  observed: PoolObserved,
  action: { uid: string; resourceVersion: string },
): ClusterInstance | undefined {
  return observed.instances.find(
    ({ metadata }) => metadata.uid === action.uid && metadata.resourceVersion === action.resourceVersion,
  )
}

async function writeInstance(
  { deps }: PoolPass,
  instance: ClusterInstance,
  status: NonNullable<ClusterInstance['status']>,
): Promise<void> {
  await patchStatus(deps.client, deps.caches.instances, instance, status)
}

/**
 * Returns `status.createdWith` for a new member. Access and teardown use it instead of the pool's spec, so they keep working
 * after the pool is edited or deleted.
 */
function createdWith(poolUid: string, spec: Template['spec'], operator: OperatorFacts): CreatedWith {
  const { backend, cluster, resources } = spec
  const vkobe = backend.type === 'vkobe' && operator.syncImage !== undefined
  return omitUndefined({
    operatorVersion: operator.version,
    backendType: backend.type,
    kobeSyncImage: vkobe ? operator.syncImage : undefined,
    poolUid,
    backend,
    configDigest: hash('sha256', canonicalJson(backend)),
    cluster,
    resources,
  })
}
