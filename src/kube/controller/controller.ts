/**
 * Provides the common frame for controllers that reconcile the objects of one informer. It subscribes to the changes
 * that trigger a reconcile, reads the object to reconcile (the "subject") from the cache, and reports metrics.
 */
import type { KubeObject } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Informer } from '../cache/informer.ts'
import type { Clock } from '../clock.ts'
import type { Log } from '../log.ts'
import { splitKey } from '../object-key.ts'
import { type Controller, type ControllerMetrics, type Reconcile, ReconcileLoop } from './reconcile-loop.ts'
import { enqueueOnChange } from './sources.ts'

export type { Controller, ControllerMetrics, Reconcile, ReconcileResult } from './reconcile-loop.ts'

export interface ControllerRuntime {
  readonly clock: Clock
  readonly log: Log
  /** Returns a random number in [0, 1), which is used to spread out retries. The default is `Math.random`. */
  readonly jitter?: () => number
  /** Returns the metrics of the controller with this name. By default, no metrics are kept. */
  readonly controllerMetrics?: (name: string) => ControllerMetrics
}

type Outcome = Awaited<ReturnType<Reconcile>>

export interface ControllerSpec<T extends KubeObject> {
  /** The controller's name in metrics and log lines. */
  readonly name: string
  /** The informer of the objects that the controller reconciles. The work queue holds their `namespace/name` keys. */
  readonly subjects: Informer<T>
  /** The maximum number of concurrent reconciles, each for a different object. The default is 4. */
  readonly concurrency?: number
  /** Set this to true if `sources` decides which changes of the reconciled objects trigger a reconcile. By default, every change does. */
  readonly filtersSubjects?: boolean
  /**
   * Subscribes to further events that trigger a reconcile, when the controller starts. It returns the functions that
   * unsubscribe, which are called when the controller stops.
   */
  readonly sources?: (controller: Controller) => readonly (() => void)[]
  /** Wraps every reconcile, for example to pause it while a CRD is outdated. */
  readonly guard?: (reconcile: Reconcile) => Reconcile
  readonly reconcile: (subject: T, key: string, signal: AbortSignal) => Outcome | Promise<Outcome>
  /** This is called instead of `reconcile` if the cache has no object for the key. */
  readonly forget?: (key: string) => Outcome | Promise<Outcome>
}

export function createController<T extends KubeObject>(
  { clock, log, jitter: random, controllerMetrics }: ControllerRuntime,
  { name, subjects, concurrency, guard = (reconcile) => reconcile, ...spec }: ControllerSpec<T>,
): Controller {
  const reconcile = guard(async (key, signal) => {
    const ref = splitKey(key)
    const subject = subjects.get(ref.namespace, ref.name)
    if (subject !== undefined) return await spec.reconcile(subject, key, signal)
    // The object is gone, so its delayed reconcile is cancelled. Otherwise every released lease, for example, would
    // keep a timer until the time at which it would have expired.
    loop.cancelDelay(key)
    return await spec.forget?.(key)
  })
  const sources = (controller: Controller) => [
    ...(spec.filtersSubjects ? [] : [enqueueOnChange(subjects, controller)]),
    ...(spec.sources?.(controller) ?? []),
  ]
  const metrics = controllerMetrics?.(name)
  const loop: ReconcileLoop = new ReconcileLoop(
    omitUndefined({ name, concurrency, clock, log, random, metrics, reconcile, sources }),
  )
  return loop
}
