/** The shell of every controller: it subscribes to what triggers a reconcile, reads the subject from its cache, and reports metrics. */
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
  /** Returns a number in [0, 1) that spreads retries. Default: `Math.random`. */
  readonly jitter?: () => number
  /** Returns the metrics of the controller with this name. Default: none are kept. */
  readonly controllerMetrics?: (name: string) => ControllerMetrics
}

type Outcome = Awaited<ReturnType<Reconcile>>

export interface ControllerSpec<T extends KubeObject> {
  /** Label of its metrics and log lines. */
  readonly name: string
  /** The objects that it reconciles. Their keys are the keys of its queue. */
  readonly subjects: Informer<T>
  /** Concurrent reconciles, each of a different key. Default 4. */
  readonly concurrency?: number
  /** Set it if `sources` decides which changes of a subject trigger a reconcile. By default every change does. */
  readonly filtersSubjects?: boolean
  /** Subscribes when the controller starts to run. The returned functions are called when it has stopped. */
  readonly sources?: (controller: Controller) => readonly (() => void)[]
  /** Wraps every reconcile, for example to pause it while a CRD is outdated. */
  readonly guard?: (reconcile: Reconcile) => Reconcile
  readonly reconcile: (subject: T, key: string, signal: AbortSignal) => Outcome | Promise<Outcome>
  /** Called instead of `reconcile` if the subject does not exist. */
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
    // Every released lease would otherwise keep a timer until the time at which it would have expired.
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
