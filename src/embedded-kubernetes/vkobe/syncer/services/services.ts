/** The part of the syncer that gives the guest's Services addresses that the host routes. */
import { readFileSync } from 'node:fs'
import { ENDPOINTS, SERVICES } from '../../../../api/builtin/core.ts'
import { MUTATING_WEBHOOKS } from '../../../../api/builtin/extensions.ts'
import { ENDPOINT_SLICES, INGRESSES, NETWORK_POLICIES } from '../../../../api/builtin/networking.ts'
import { apiVersionOf, type KubeObject } from '../../../../api/resource.ts'
import type { Action } from '../../../../core/sync/plan.ts'
import { WEBHOOK_NAME, webhookConfiguration } from '../../../../core/sync/services/admission.ts'
import { BUILT_IN, isBuiltIn, planBuiltIn } from '../../../../core/sync/services/built-in.ts'
import { ensure } from '../../../../core/sync/services/ensure.ts'
import type { Informer } from '../../../../kube/cache/informer.ts'
import { type Controller, ReconcileLoop } from '../../../../kube/controller/reconcile-loop.ts'
import { enqueueOnChange } from '../../../../kube/controller/sources.ts'
import { execute } from '../execute.ts'
import type { Frame, Part } from '../frame.ts'
import { createLoopbackServer, listenOnLoopback } from '../loopback-server.ts'
import { createServiceController, createSliceController } from './host-copies.ts'
import { serveReview } from './webhook.ts'

const MESSAGES = [
  [
    INGRESSES,
    'An Ingress is not copied to the host cluster, because the pool has no backend.vkobe.ingress. Only an ingress controller in this cluster can serve it.',
  ],
  [NETWORK_POLICIES, 'A NetworkPolicy has no effect in this cluster. The pool decides what its pods may reach.'],
] as const

const KEY = 'built-in'

export function createServicesPart(frame: Frame): Part {
  const server = createLoopbackServer(frame.settings)
  server.on('request', (incoming, outgoing) => serveReview(frame, incoming, outgoing))
  reportNotCopied(frame)
  const complete = Promise.withResolvers<void>()
  return {
    controllers: [
      createServiceController(frame),
      createSliceController(frame),
      createBuiltInController(frame, complete.resolve),
    ],
    async start(signal) {
      signal.addEventListener('abort', () => complete.resolve())
      await listenOnLoopback(server, frame.settings.ports.webhook, signal)
      await complete.promise
    },
  }
}

/** Keeps the webhook and the built-in Services in place, whatever the guest's administrator does to them. */
function createBuiltInController(frame: Frame, onComplete: () => void): Controller {
  const { guest, settings, clock, log } = frame
  const webhooks = guest.cache(MUTATING_WEBHOOKS)
  const services = guest.cache(SERVICES)
  const endpoints = guest.cache(ENDPOINTS)
  const slices = guest.cache(ENDPOINT_SLICES)
  const url = `https://${settings.syncerHost}:${settings.ports.webhook}/services`
  const webhook = webhookConfiguration(url, readFileSync(settings.tls.caFile, 'base64'))
  const plan = (): Action[] => [
    ...BUILT_IN.flatMap((builtIn) => {
      const ref = [builtIn.namespace, builtIn.name] as const
      const stored = { service: services.get(...ref), endpoints: endpoints.get(...ref), slice: slices.get(...ref) }
      return planBuiltIn(builtIn, stored, frame).actions
    }),
    ...ensure({ side: 'guest', type: MUTATING_WEBHOOKS }, webhook, webhooks.get(undefined, WEBHOOK_NAME)),
  ]
  const keysOf = ({ metadata }: KubeObject): string[] =>
    isBuiltIn(metadata) || metadata.name === WEBHOOK_NAME ? [KEY] : []
  const caches = [webhooks, services, endpoints, slices] as Informer<KubeObject>[]
  const controller = new ReconcileLoop({
    name: KEY,
    clock,
    log,
    sources: (loop) => caches.map((cache) => enqueueOnChange(cache, loop, keysOf)),
    async reconcile() {
      await execute(frame, plan())
      if (plan().length === 0) onComplete()
    },
  })
  controller.enqueue(KEY)
  return controller
}

/**
 * Warns the guest's users about Ingresses and NetworkPolicies that are not copied to the host. A plain copy there could
 * affect more than this guest.
 */
function reportNotCopied({ guest, events, settings }: Frame): void {
  for (const [type, message] of MESSAGES) {
    if (type === INGRESSES && settings.ingress !== undefined) continue
    guest.cache<KubeObject>(type).on(({ type: change, object: { metadata } }) => {
      const about = { apiVersion: apiVersionOf(type), kind: type.kind, metadata }
      if (change === 'ADDED') events.record(about, { type: 'Warning', reason: 'NotCopied', message })
    })
  }
}
