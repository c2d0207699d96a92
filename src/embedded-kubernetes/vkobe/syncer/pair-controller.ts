/**
 * A generic controller that syncs the guest's objects of one kind with their host copies. The key of a reconcile is the
 * name in the guest, whether or not that object exists, so that an orphaned host copy is reconciled too.
 */
import { PODS } from '../../../api/builtin/pod.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { Note } from '../../../api/write.ts'
import { guestOf, hostName } from '../../../core/sync/names.ts'
import { type Action, NOTHING, type Pair, type Plan, warning } from '../../../core/sync/plan.ts'
import type { ObjectRef } from '../../../kube/client/client.ts'
import type { Controller, ReconcileResult } from '../../../kube/controller/controller.ts'
import { ReconcileLoop } from '../../../kube/controller/reconcile-loop.ts'
import { enqueueOnChange } from '../../../kube/controller/sources.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { keyOf, splitKey } from '../../../kube/object-key.ts'
import { execute } from './execute.ts'
import { type Frame, readFromGuest } from './frame.ts'

export interface PairSpec<T extends KubeObject> {
  readonly type: ResourceType<T>
  /** Returns the plan for a guest object and its host copy. It reads any other input of the planner from the caches. */
  plan(pair: Pair<T>, ref: ObjectRef): Plan
  /** Executes the plan's actions in place of the default executor. */
  execute?(actions: readonly Action[]): Promise<void>
  /** Subscribes to other changes that must trigger a reconcile, besides those of the guest object and its host copy. */
  sources?(controller: Controller): readonly (() => void)[]
}

/** The delay before a rejected write is retried. A timer is needed, because the cause, such as a full quota, can end without an event. */
const REJECTED_RETRY_MS = 10_000

export function createPairController<T extends KubeObject>(frame: Frame, spec: PairSpec<T>): Controller {
  const { type } = spec
  const guests = frame.guest.cache(type)
  const hosts = frame.host.cache(type)
  return new ReconcileLoop({
    name: type.plural,
    maxDelayMs: REJECTED_RETRY_MS,
    clock: frame.clock,
    log: frame.log,
    ...(frame.controllerMetrics && { metrics: frame.controllerMetrics(type.plural) }),
    reconcile: (key) => syncPair(frame, spec, key),
    sources: (controller) => [
      enqueueOnChange(guests, controller),
      // Changes on the host go to the front of the queue, so that a burst of new guest pods does not delay status updates and deletions.
      enqueueOnChange(
        hosts,
        { enqueue: (key) => controller.enqueueFirst(key) },
        type.namespaced ? guestKeys : undefined,
      ),
      ...(spec.sources?.(controller) ?? []),
    ],
  })
}

export function guestKeys(host: Pick<KubeObject, 'metadata'>): string[] {
  const guest = guestOf(host)
  return guest === undefined ? [] : [keyOf(guest.namespace, guest.name)]
}

const hostRefOf = ({ place }: Frame, { namespace, name }: ObjectRef): ObjectRef =>
  namespace === undefined ? { name } : { namespace: place.namespace, name: hostName(namespace, name) }

export function cachedPair<T extends KubeObject>(frame: Frame, type: ResourceType<T>, ref: ObjectRef): Pair<T> {
  const hostCopy = hostRefOf(frame, ref)
  return {
    guest: frame.guest.cache(type).get(ref.namespace, ref.name),
    host: frame.host.cache(type).get(hostCopy.namespace, hostCopy.name),
  }
}

/** Reconciles one guest object with its host copy. @internal */
export async function syncPair<T extends KubeObject>(
  frame: Frame,
  spec: PairSpec<T>,
  key: string,
): Promise<ReconcileResult> {
  const ref = splitKey(key)
  const cached = cachedPair(frame, spec.type, ref)
  const { kind } = spec.type
  const report = (note: Note): void => cached.guest && frame.events.record({ ...cached.guest, kind }, note)
  try {
    const draft = spec.plan(cached, ref)
    const plan = draft.actions.some(isFinal) ? await planAfresh(frame, spec, ref, cached) : draft
    await (spec.execute?.(plan.actions) ?? execute(frame, plan.actions))
    plan.notes?.forEach(report)
    return { requeueAfterMs: plan.requeueAfterMs }
  } catch (error) {
    if (!isKubeError(error) || error.code === 'Conflict') throw error
    // The failure is recorded as an Event, because the guest's users cannot read the syncer's log.
    report(warning('SyncFailed', `Cannot sync with the host cluster: ${error.message}`))
    if (!isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound')) throw error
    frame.log.warn({ kind, key, reason: error.message }, 'a write was rejected; retrying')
    return { requeueAfterMs: REJECTED_RETRY_MS }
  }
}

/**
 * Reports whether an action is too risky to take on cached data, which may be stale. Deleting an object or marking a
 * claim Lost cannot be undone. A pod or claim that the host has lost must not be created again.
 */
const isFinal = (action: Action): boolean =>
  action.kind === 'Delete' ||
  (action.kind === 'Create' && (action.type === PODS || action.type === VOLUME_CLAIMS)) ||
  (action.kind === 'PatchStatus' && 'phase' in action.status && action.status.phase === 'Lost')

async function planAfresh<T extends KubeObject>(
  frame: Frame,
  spec: PairSpec<T>,
  ref: ObjectRef,
  cached: Pair<T>,
): Promise<Plan> {
  // IMPORTANT: the guest is read first. If it shows that a host copy was made, a copy that is missing afterwards is really gone.
  const guest = await readFromGuest(frame, spec.type, ref)
  const host = await getIfPresent(frame.host.client, spec.type, hostRefOf(frame, ref))
  // If the host copy differs from the cached one, it may be newer than the guest object just read. Its watch event will
  // trigger another reconcile.
  if (host !== undefined && host.metadata.resourceVersion !== cached.host?.metadata.resourceVersion) return NOTHING
  return spec.plan({ guest, host }, ref)
}
