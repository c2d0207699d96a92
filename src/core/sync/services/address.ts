/**
 * Changes the cluster IP of a guest's Service. Kubernetes allows a new IP only when a Service changes its type from
 * ExternalName. So the Service is "parked": it briefly becomes an ExternalName Service, with its spec saved in an
 * annotation. Unlike deleting and recreating it, this keeps its UID and loses nothing in a crash.
 */

import { SERVICES, type Service, type ServiceSpec } from '../../../api/builtin/core.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { syncerKey } from '../names.ts'
import type { Action } from '../plan.ts'
import { withAllocations } from './host-copy.ts'

const PARKED_SPEC = syncerKey('parked-spec')
const PARKED_NAME = 'changing-address.invalid'

/** Returns the Service as its user wrote it, even while it is parked as an ExternalName Service to change its cluster IP. */
export function unparked(service: Service): Service {
  const { [PARKED_SPEC]: saved = '', ...annotations } = service.metadata.annotations ?? {}
  const spec = service.spec?.externalName === PARKED_NAME ? parseJson(saved) : undefined
  return isRecord(spec) ? { ...service, metadata: { ...service.metadata, annotations }, spec } : service
}

/** Returns the next of the two writes that give the Service the allocated cluster IP, or none if it already has that IP. */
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
