/** The controllers that maintain the host copies of the guest's Services, and of the EndpointSlices of Services without a selector. */

import { SERVICES, type Service } from '../../../../api/builtin/core.ts'
import { ENDPOINT_SLICES, serviceNameOf } from '../../../../api/builtin/networking.ts'
import type { Draft } from '../../../../api/resource.ts'
import type { Action } from '../../../../core/sync/plan.ts'
import { planService } from '../../../../core/sync/services/plan-service.ts'
import { planSlice } from '../../../../core/sync/services/plan-slice.ts'
import type { Controller } from '../../../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../../../kube/controller/sources.ts'
import { isKubeError, KubeError } from '../../../../kube/errors.ts'
import { keyOf, objectKey } from '../../../../kube/object-key.ts'
import { execute } from '../execute.ts'
import type { Frame } from '../frame.ts'
import { createPairController } from '../pair-controller.ts'

/** How long a refused cluster IP is retried. The host reports a Service as deleted a moment before it frees the IP. */
const ADDRESS_RELEASE_MS = 1000

export function createServiceController(frame: Frame): Controller {
  const refusedAt = new Map<string, number>()

  /**
   * Creates a Service's host copy. If the host keeps refusing the guest's cluster IP, the copy is created with any free
   * IP, and the next reconcile gives that IP to the guest's Service.
   */
  async function createHostCopy(create: Extract<Action, { kind: 'Create' }>): Promise<void> {
    const { name = '' } = create.object.metadata
    const since = refusedAt.get(name) ?? frame.clock.monotonic()
    refusedAt.delete(name)
    try {
      await execute(frame, [create])
    } catch (error) {
      if (!isAddressRefused(error)) throw error
      if (frame.clock.monotonic() - since < ADDRESS_RELEASE_MS) {
        refusedAt.set(name, since)
        throw new KubeError('Conflict', error.message, error.details, error)
      }
      await execute(frame, [{ ...create, object: withAnyAddress(create.object) }])
    }
  }

  return createPairController(frame, {
    type: SERVICES,
    plan: (pair) => planService(pair, frame, frame.clock.now()),
    execute: (actions) => (actions[0]?.kind === 'Create' ? createHostCopy(actions[0]) : execute(frame, actions)),
  })
}

const isAddressRefused = (error: unknown): error is KubeError =>
  isKubeError(error, 'Invalid') && (error.details.causes ?? []).some(({ field }) => field?.startsWith('spec.clusterIP'))

function withAnyAddress({ spec: { clusterIP: _, ...spec } = {}, ...hostCopy }: Draft<Service>): Draft<Service> {
  return { ...hostCopy, spec }
}

export function createSliceController(frame: Frame): Controller {
  const slices = frame.guest.cache(ENDPOINT_SLICES)
  const services = frame.guest.cache(SERVICES)
  slices.addIndex('service', (slice) => [keyOf(slice.metadata.namespace, serviceNameOf(slice))])
  return createPairController(frame, {
    type: ENDPOINT_SLICES,
    plan: (pair, { namespace }) =>
      planSlice(pair, pair.guest && services.get(namespace, serviceNameOf(pair.guest)), frame.place),
    sources: (controller) => [
      enqueueOnChange(services, controller, (service) => slices.byIndex('service', objectKey(service)).map(objectKey)),
    ],
  })
}
