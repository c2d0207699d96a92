/** The record of a member's creation settings. */
import { hash } from 'node:crypto'
import type { CreatedWith } from '../../api/v1alpha1/cluster-instance.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Template } from '../../core/pool/observed.ts'
import type { OperatorFacts } from '../deps.ts'

/** Access and teardown use this record, so editing or deleting the pool later never cuts off a member. */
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
