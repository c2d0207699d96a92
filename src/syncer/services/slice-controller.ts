/** Reconciles the EndpointSlices of Services without a selector. */
import { SERVICE_SLICES, SERVICES, type ServiceSlice, serviceNameOf } from '../../api/builtin/service.ts'
import { hostName } from '../../core/sync/names.ts'
import { planSlice } from '../../core/sync/services/plan-slice.ts'
import { type Controller, createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { keyOf, objectKey, splitKey } from '../../kube/object-key.ts'
import { type Frame, readFromGuest } from '../frame.ts'
import { executeWrites } from './execute.ts'
import { guestKeys } from './service-controller.ts'

export function createSliceController(frame: Frame): Controller {
  const [slices, twins] = [frame.guest.cache(SERVICE_SLICES), frame.host.cache(SERVICE_SLICES)]
  const services = frame.guest.cache(SERVICES)
  slices.addIndex('service', (slice) => [keyOf(slice.metadata.namespace, serviceNameOf(slice))])

  async function reconcile(key: string): Promise<void> {
    const { namespace = '', name } = splitKey(key)
    const twin = twins.get(frame.place.namespace, hostName(namespace, name))
    const planFor = (guest: ServiceSlice | undefined) =>
      planSlice({ guest, twin, service: guest && services.get(namespace, serviceNameOf(guest)) }, frame.place).actions
    const writes = planFor(slices.get(namespace, name))
    const deletes = writes.some(({ kind }) => kind === 'Delete')
    await executeWrites(
      frame,
      deletes ? planFor(await readFromGuest(frame, SERVICE_SLICES, { namespace, name })) : writes,
    )
  }

  return createController(frame, {
    name: 'endpointslices',
    subjects: slices,
    sources: (controller) => [
      enqueueOnChange(twins, controller, guestKeys),
      enqueueOnChange(services, controller, (service) => slices.byIndex('service', objectKey(service)).map(objectKey)),
    ],
    reconcile: (_slice, key) => reconcile(key),
    forget: reconcile,
  })
}
