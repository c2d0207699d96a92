/** The record of a member's creation settings. */
import { hash } from 'node:crypto'
import type { CreatedWith } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { OperatorFacts } from '../deps.ts'

/** Access and teardown use this record, so editing or deleting the pool later never cuts off a member. */
export function createdWith(pool: ClusterPool, operator: OperatorFacts): CreatedWith {
  const { backend, cluster, resources } = pool.spec
  const vkobe = backend.type === 'vkobe' && operator.syncImage !== undefined
  return omitUndefined({
    operatorVersion: operator.version,
    backendType: backend.type,
    kobeSyncImage: vkobe ? operator.syncImage : undefined,
    poolUid: pool.metadata.uid,
    backend,
    configDigest: hash('sha256', canonicalJson(backend)),
    cluster,
    resources,
  })
}
