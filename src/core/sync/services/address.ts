/**
 * Changes the cluster IP of a guest's Service. Only an ExternalName Service can get a new one, so the Service is parked as
 * one for a moment, with its spec in an annotation. Unlike deleting it, this keeps its UID and loses nothing in a crash.
 */

import { SERVICES, type Service, type ServiceSpec } from '../../../api/builtin/core.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { syncerKey } from '../names.ts'
import type { Action } from '../plan.ts'
import { withAllocations } from './host-copy.ts'

const PARKED_SPEC = syncerKey('parked-spec')
const PARKED_NAME = 'changing-address.invalid'

/** The Service as its user wrote it, also while it is parked. */
export function unparked(service: Service): Service {
  const { [PARKED_SPEC]: saved = '', ...annotations } = service.metadata.annotations ?? {}
  const spec = service.spec?.externalName === PARKED_NAME ? parseJson(saved) : undefined
  return isRecord(spec) ? { ...service, metadata: { ...service.metadata, annotations }, spec } : service
}

/** Returns the next write, or none if the Service has the address. */
export function planAddress(stored: Service, allocated: ServiceSpec): Action[] {
  const replace = ({ metadata, spec }: Service): Action[] => [
    { kind: 'Patch', side: 'guest', type: SERVICES, object: stored, metadata, spec },
  ]
  const service = unparked(stored)
  if (service !== stored) return replace({ ...service, spec: withAllocations(service.spec ?? {}, allocated) })
  if (stored.spec?.clusterIP === allocated.clusterIP) return []
  const annotations = { ...stored.metadata.annotations, [PARKED_SPEC]: JSON.stringify(stored.spec) }
  const spec = { type: 'ExternalName', externalName: PARKED_NAME }
  return replace({ ...stored, metadata: { ...stored.metadata, annotations }, spec })
}
