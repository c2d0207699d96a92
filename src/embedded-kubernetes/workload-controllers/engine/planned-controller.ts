/**
 * Builds a controller from a planning function. Each reconcile reads its input from the caches, plans, executes the
 * plan, and records Events. A reconcile waits until the caches show what the previous one created and deleted.
 */

import { isDeleting, type KubeObject } from '../../../api/resource.ts'
import { earliest } from '../../../base/earliest.ts'
import { createExpectations, type Expectations } from '../../../kube/cache/expectations.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { type Controller, createController, type ReconcileResult } from '../../../kube/controller/controller.ts'
import { enqueueOnChange, type KeysOf, ownerKeys } from '../../../kube/controller/sources.ts'
import { createWriter } from '../../../kube/controller/writer.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { EventRecorder } from '../../../kube/events/event-recorder.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { keyOf, objectKey } from '../../../kube/object-key.ts'
import { controllerRef } from '../objects/pods.ts'
import { belongsTo, type Claimant, planAdoption } from './adoption.ts'
import { BY_CONTROLLER, BY_NAMESPACE, ORPHANS } from './caches.ts'
import type { ManagerDeps } from './deps.ts'
import { executeActions } from './execute.ts'
import type { Action, Plan } from './plan.ts'
import { withinPodLimit } from './pod-limit.ts'

/** Subscribes a controller to a trigger. Returns the function that unsubscribes. */
export type Source = (controller: Pick<Controller, 'enqueue' | 'enqueueAfter'>) => () => void

interface PlannedControllerOptions<T extends KubeObject, Observed, K extends string> {
  readonly name: string
  /** The source that the controller's Events name, such as `deployment-controller`. */
  readonly component: string
  readonly subjects: Informer<T>
  /** Returns the input of the planner, or undefined if there is nothing to do for this object. */
  readonly observe: (subject: T) => Observed | undefined | Promise<Observed | undefined>
  readonly plan: (observed: Observed, now: number) => Plan<NoInfer<K>>
  /**
   * The caches of the kinds that the plan may create or delete. If `subjects` are namespaced, a change to an object in
   * these caches requeues its owner, which is looked up by name in the same namespace.
   */
  readonly createsOrDeletes?: Readonly<Record<K, Informer<KubeObject>>>
  /** Other caches that must have synced before the first reconcile. */
  readonly reads?: readonly Informer<KubeObject>[]
  /** The caches whose objects the controller adopts and releases according to their labels. */
  readonly adopts?: Adoption<T>
  /** Further triggers for a reconcile, besides changes to `subjects`. */
  readonly sources?: readonly Source[]
  /** The number of reconciles that may run at the same time. The default is 2. */
  readonly concurrency?: number
  /** Called when an object of `subjects` has been deleted, to drop any state that is kept for its key. */
  readonly forget?: (key: string) => void
  /** Called when the actions of a plan are done. */
  readonly done?: (observed: Observed, plan: Plan<string>) => void
}

interface Adoption<T> {
  readonly caches: readonly Informer<KubeObject>[]
  readonly claim: (subject: T) => Omit<Claimant, 'type' | 'owner'>
}

export interface ManagedController {
  readonly controller: Controller
  /** The caches that must have synced before the controller runs. */
  readonly needs: readonly Informer<KubeObject>[]
}

export function createPlannedController<T extends KubeObject, Observed, K extends string = never>(
  deps: ManagerDeps,
  options: PlannedControllerOptions<T, Observed, K>,
): ManagedController {
  const { name, subjects, reads = [], sources = [], concurrency = 2 } = options
  const caches: Readonly<Record<string, Informer<KubeObject>>> = options.createsOrDeletes ?? {}
  const expectations = createExpectations({ caches, clock: deps.clock })
  const { kind, namespaced } = subjects.type
  const owned = namespaced ? Object.values(caches).map((cache) => onChange(cache, ownerKeys(kind))) : []
  const recorder = deps.recorder(options.component)
  const controller = createController(
    { clock: deps.clock, log: deps.log, jitter: deps.random },
    {
      name,
      concurrency,
      subjects,
      sources: (queue) => [...owned, ...sources, ...orphanSources(options)].map((source) => source(queue)),
      reconcile: (subject, key) => pass({ deps, options, expectations, recorder }, subject, key),
      forget(key) {
        expectations.forget(key)
        options.forget?.(key)
      },
    },
  )
  return { controller, needs: [subjects, ...Object.values(caches), ...reads] }
}

interface Pass<T extends KubeObject, Observed> {
  readonly deps: ManagerDeps
  readonly options: PlannedControllerOptions<T, Observed, string>
  readonly expectations: Expectations
  readonly recorder: EventRecorder
}

async function pass<T extends KubeObject, Observed>(
  { deps, options, expectations, recorder }: Pass<T, Observed>,
  subject: T,
  key: string,
): Promise<ReconcileResult> {
  const wait = expectations.waitMs(key)
  if (wait !== undefined) return { requeueAfterMs: wait }
  const { type } = options.subjects
  const execution = { deps, expectations, key, write: createWriter(deps.client, options.component) }
  const adoptions = adoptionsBy(options, subject)
  if (adoptions.length > 0) {
    // The owner is read from the API server before it adopts anything, because the cache may not show yet that it is
    // being deleted. Objects that the deletion orphans would otherwise be adopted again, and deleted with it.
    const live = await getIfPresent(deps.client, type, refOf(subject))
    if (live?.metadata.uid !== subject.metadata.uid || isDeleting(live)) return {}
    await executeActions(execution, adoptions)
  }
  const observed = await options.observe(subject)
  if (observed === undefined) return {}
  const plan = withinPodLimit(options.plan(observed, deps.clock.now()), deps)
  const statusPatch = (status: object | undefined): Action[] =>
    status === undefined ? [] : [{ kind: 'PatchStatus', type, object: subject, status }]
  await executeActions(execution, [...plan.actions, ...statusPatch(plan.status)]).catch(async (error: unknown) => {
    // A refusal is recorded as an Event, because a workload whose pods are rejected would otherwise stall with no
    // explanation. BadRequest and ServerError count too, since a webhook's denial is a 400 by default, and an
    // unreachable webhook causes a 500.
    if (isKubeError(error, 'Invalid', 'Forbidden', 'BadRequest', 'ServerError')) {
      const { message = error.message } = error.details
      recorder.record(subject, { type: 'Warning', reason: failureReason(plan.actions), message })
      await executeActions(execution, statusPatch(plan.statusIfRefused?.(message)))
    }
    throw error
  })
  for (const { about = subject, ...content } of plan.notes) recorder.record(about, content)
  options.done?.(observed, plan)
  return { requeueAfterMs: earliest(plan.requeueAfterMs, expectations.waitMs(key)) }
}

type Adopter<T extends KubeObject> = Pick<PlannedControllerOptions<T, unknown, never>, 'subjects' | 'adopts'>

function adoptionsBy<T extends KubeObject>({ subjects, adopts }: Adopter<T>, owner: T): Action[] {
  if (adopts === undefined) return []
  const { uid, namespace = '' } = owner.metadata
  const claimant = { type: subjects.type, owner, ...adopts.claim(owner) }
  return adopts.caches.flatMap((cache) =>
    planAdoption(claimant, cache.type, [...cache.byIndex(BY_CONTROLLER, uid), ...cache.byIndex(ORPHANS, namespace)]),
  )
}

function orphanSources<T extends KubeObject>({ subjects, adopts }: Adopter<T>): Source[] {
  if (adopts === undefined) return []
  const claimants = (object: KubeObject): string[] =>
    (controllerRef(object) === undefined ? subjects.byIndex(BY_NAMESPACE, object.metadata.namespace ?? '') : [])
      .filter((owner) => belongsTo(adopts.claim(owner), object))
      .map(({ metadata }) => keyOf(metadata.namespace, metadata.name))
  return adopts.caches.map((cache) => onChange(cache, claimants))
}

function failureReason(actions: readonly Action<string>[]): string {
  if (actions.some(({ kind }) => kind === 'Bind')) return 'FailedScheduling'
  return actions.some(({ kind }) => kind === 'Create') ? 'FailedCreate' : 'FailedUpdate'
}

/** Returns a Source that, whenever an object in `cache` changes, enqueues the keys that `keysOf` returns for it. */
export function onChange<T extends KubeObject>(cache: Informer<T>, keysOf: KeysOf<T>): Source {
  return (controller) => enqueueOnChange(cache, controller, keysOf)
}

/** Returns a Source that, whenever an object in `cache` changes, enqueues every object in `subjects` for which `concerns` is true. */
export function wakeAll<T extends KubeObject, S extends KubeObject>(
  cache: Informer<T>,
  subjects: Informer<S>,
  concerns: (changed: Readonly<T>, subject: S) => boolean,
): Source {
  return onChange(cache, (changed) =>
    subjects
      .list()
      .filter((subject) => concerns(changed, subject))
      .map((subject) => objectKey(subject as S)),
  )
}
