/** A bound local volume, whose data would be lost with its node. */

import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import type { FakeApiServer } from './api-server.ts'

export const VOLUME = 'only-copy'

export function bindOnlyCopy(api: FakeApiServer, node: string): void {
  const claimRef = { namespace: 'default', name: VOLUME }
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } }
  api.create(PERSISTENT_VOLUMES, {
    metadata: { name: VOLUME },
    spec: { local: { path: '/data' }, claimRef, nodeAffinity },
    status: { phase: 'Bound' },
  })
  api.create(VOLUME_CLAIMS, { metadata: claimRef, spec: { volumeName: VOLUME } })
}

export const holdsOnlyCopy = (api: FakeApiServer, node: string): boolean =>
  api
    .all(PERSISTENT_VOLUMES)
    .some(
      ({ spec }) =>
        spec.local && spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].values.includes(node),
    )
