/** The controllers of the operator: what they share, and the flat list of them. */

import type { Registry } from 'prom-client'
import { OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import type { Backend, BackendRenderer } from '../backends/backend.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { createCrdGuard } from '../controllers/crd-guard.ts'
import type { ControllerCaches, ControllerDeps } from '../controllers/deps.ts'
import { engineMetrics } from '../controllers/engine-metrics.ts'
import { createInstanceController } from '../controllers/instance/controller.ts'
import { createLeaseController } from '../controllers/lease/controller.ts'
import { followLeaseActivity } from '../controllers/lease/lease-activity.ts'
import { createOperatorMetrics } from '../controllers/metrics.ts'
import { createPoolController } from '../controllers/pool/controller.ts'
import { createSpecInputs } from '../controllers/pool/spec-inputs.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Controller } from '../kube/controller/controller.ts'
import { createEventRecorder } from '../kube/events/event-recorder.ts'
import type { Log } from '../kube/log.ts'
import { KOBE_VERSION } from '../version.ts'
import { createOwnObjects } from './caches.ts'

interface ControllerDepsOptions {
  readonly client: KubeClient
  /** The reporting instance in Events. */
  readonly identity: string
  readonly backends: readonly Backend[]
  /** For backends that this operator cannot run. Default: none. */
  readonly renderers?: readonly BackendRenderer[]
  readonly caches: ControllerCaches
  readonly registry: Registry
  readonly random: ControllerDeps['random']
  /** `KOBE_SYNC_IMAGE`. */
  readonly syncImage?: string
  readonly diagnostics?: ControllerDeps['diagnostics']
  readonly clock: Clock
  readonly log: Log
}

export function createControllerDeps(options: ControllerDepsOptions): ControllerDeps {
  const { client, caches, clock, log, random, registry, identity, syncImage } = options
  const recorder = createEventRecorder({ client, component: OPERATOR_NAME, instance: identity, clock, log })
  const metrics = createOperatorMetrics(registry)
  return omitUndefined({
    client,
    caches,
    clock,
    log,
    random,
    own: createOwnObjects(caches),
    probes: new Map(),
    signs: followLeaseActivity(caches.leases, clock),
    backends: new Map(options.backends.map((backend) => [backend.type, backend])),
    // A runnable backend overrides the renderer of the same type.
    renderers: new Map(
      [...(options.renderers ?? []), ...options.backends].map((renderer) => [renderer.type, renderer]),
    ),
    specInputs: createSpecInputs(),
    recorder,
    crdGuard: createCrdGuard({ client, clock, log, recorder }),
    createRefusals: new Map(),
    metrics,
    controllerMetrics: (name) => engineMetrics(metrics, name),
    diagnostics: options.diagnostics,
    operator: omitUndefined({ version: KOBE_VERSION, syncImage }),
  })
}

/** The whole operator in one list. */
const CONTROLLERS: readonly ((deps: ControllerDeps) => Controller)[] = [
  createPoolController,
  createInstanceController,
  createLeaseController,
]

/** Runs all controllers until the signal aborts, then waits for reconciles in progress. */
export async function runControllers(deps: ControllerDeps, signal: AbortSignal): Promise<void> {
  await Promise.all(CONTROLLERS.map((create) => create(deps).run(signal)))
}
