/** Builds `status.createdWith`, the record of the settings that a member was created with. */
import { hash } from 'node:crypto'
import type { CreatedWith } from '../../api/v1alpha1/cluster-instance.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Template } from '../../core/pool/observed.ts'
import type { OperatorFacts } from '../deps.ts'

/**
 * Returns the record for a new member. Access and teardown use it instead of the pool's spec, so they keep working
 * after the pool is edited or deleted.
 */
export function createdWith(poolUid: string, spec: Template['spec'], operator: OperatorFacts): CreatedWith {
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
