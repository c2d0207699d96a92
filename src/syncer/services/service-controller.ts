/** Reconciles each guest Service with its twin, and removes the twins of Services that are gone. */
import { SERVICES, type Service } from '../../api/builtin/service.ts'
import type { Draft, KubeObject } from '../../api/resource.ts'
import { errorMessage } from '../../base/error-message.ts'
import { guestOf, hostName, hostNameOf } from '../../core/sync/names.ts'
import { isBuiltIn } from '../../core/sync/services/built-in.ts'
import { planService, type ServicePair } from '../../core/sync/services/plan-service.ts'
import type { Note, Write } from '../../core/sync/services/writes.ts'
import { type Controller, createController, type ReconcileResult } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { keyOf, splitKey } from '../../kube/object-key.ts'
import { type Frame, readFromGuest } from '../frame.ts'
import { executeWrite, executeWrites } from './execute.ts'

/** The host reports a deleted Service a moment before it frees the address. */
const ADDRESS_RELEASE_MS = 1000

export function guestKeys(twin: KubeObject): string[] {
  const guest = guestOf(twin)
  return guest === undefined ? [] : [keyOf(guest.namespace, guest.name)]
}

/** Reads both Services without the caches. */
export async function readPair(frame: Frame, namespace: string, name: string): Promise<ServicePair> {
  const ref = { namespace: frame.place.namespace, name: hostName(namespace, name) }
  const [guest, twin] = await Promise.all([
    readFromGuest(frame, SERVICES, { namespace, name }),
    getIfPresent(frame.host.client, SERVICES, ref),
  ])
  return { guest, twin }
}

export function createServiceController(frame: Frame): Controller {
  const [guests, twins] = [frame.guest.cache(SERVICES), frame.host.cache(SERVICES)]
  const refusedAt = new Map<string, number>()

  async function reconcile(key: string): Promise<ReconcileResult> {
    const { namespace = '', name } = splitKey(key)
    if (isBuiltIn({ namespace, name })) return {}
    let pair: ServicePair = {
      guest: guests.get(namespace, name),
      twin: twins.get(frame.place.namespace, hostName(namespace, name)),
    }
    let plan = planService(pair, frame, frame.clock.now())
    if (plan.actions.some(isDisruptive)) {
      pair = await readPair(frame, namespace, name)
      plan = planService(pair, frame, frame.clock.now())
    }
    try {
      await executeWrites(frame, plan.actions)
    } catch (error) {
      return await afterFailure(key, pair, plan.actions, error)
    }
    refusedAt.delete(key)
    for (const note of plan.notes ?? []) report(frame, pair.guest, note)
    return plan
  }

  async function afterFailure(key: string, pair: ServicePair, [write]: readonly Write[], error: unknown) {
    if (write?.kind === 'Create' && isAddressRefused(error)) {
      const since = refusedAt.get(key) ?? frame.clock.monotonic()
      refusedAt.set(key, since)
      if (frame.clock.monotonic() - since < ADDRESS_RELEASE_MS) return { requeueAfterMs: ADDRESS_RELEASE_MS }
      await executeWrite(frame, { ...write, object: withAnyAddress(write.object) })
      return {}
    }
    if (write?.side === 'host' && isKubeError(error, 'Invalid', 'Forbidden')) {
      const message = `The host refuses this Service: ${hostsWords(error, pair.guest)}`
      report(frame, pair.guest, { reason: 'HostRefused', message })
    }
    throw error
  }

  return createController(frame, {
    name: 'services',
    subjects: guests,
    sources: (controller) => [enqueueOnChange(twins, controller, guestKeys)],
    reconcile: (_service, key) => reconcile(key),
    forget: reconcile,
  })
}

/** The message of a failure without the request that begins it, and with the guest's name of the Service. */
export function hostsWords(error: unknown, guest: Draft<Service> = { metadata: {} }): string {
  const message = errorMessage(error).replace(/^[A-Z]+ \S+: (\d+: )?/, '')
  return message.replaceAll(hostNameOf(guest), guest.metadata.name ?? '')
}

const isDisruptive = ({ kind, side }: Write): boolean => kind === 'Delete' || (kind === 'Replace' && side === 'guest')

const isAddressRefused = (error: unknown): boolean =>
  isKubeError(error, 'Invalid') && (error.details.causes ?? []).some(({ field }) => field?.startsWith('spec.clusterIP'))

function withAnyAddress({ spec: { clusterIP: _, ...spec } = {}, ...twin }: Draft<Service>): Draft<Service> {
  return { ...twin, spec }
}

function report({ events }: Frame, guest: Service | undefined, { reason, message }: Note): void {
  if (guest === undefined) return
  events.record(
    { apiVersion: 'v1', kind: SERVICES.kind, metadata: guest.metadata },
    { type: 'Warning', reason, message },
  )
}
