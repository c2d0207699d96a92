/**
 * Queues a notification for each transition of a cluster's operations, and sends it in the background, so that a slow
 * receiver delays nothing else.
 */

import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import type { ClusterRef } from '../../core/notifications/payloads.ts'
import { type Attempt, type Outbox, planOutbox, type Send } from '../../core/notifications/plan-outbox.ts'
import { findTransitions } from '../../core/notifications/transitions.ts'
import type { Plan } from '../../core/plan.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { keyOf } from '../../kube/object-key.ts'
import { clusterKeys } from '../cluster/operations-of.ts'
import type { ControllerDeps } from '../deps.ts'
import { BY_CLUSTER } from '../deps.ts'
import { createNotePublisher } from '../note-publisher.ts'
import { getOutboxMap, parseOutbox, storeOutbox } from './outbox-store.ts'
import { readEndpoint, sendNotification } from './send.ts'

export function createNotificationController(deps: ControllerDeps): Controller {
  const { client, log, caches } = deps
  const notes = createNotePublisher(deps.recorder, log)
  const attemptsByCluster = new Map<string, Map<string, Attempt>>()
  const controller = createController(deps, {
    name: 'notifications',
    subjects: caches.clusters,
    sources: (queue) => [enqueueOnChange(caches.operations, queue, clusterKeys)],
    reconcile,
    forget,
  })

  async function reconcile(cluster: ManagedCluster, key: string, signal: AbortSignal): Promise<ReconcileResult> {
    const { namespace = '', name } = cluster.metadata
    const { notifications: receivers = [] } = cluster.spec
    if (receivers.length === 0 && !attemptsByCluster.has(key)) return {}
    const ref = { namespace, name, uid: cluster.metadata.uid }
    if (receivers.length === 0) {
      await storeOutbox(client, ref, await getOutboxMap(client, ref), undefined)
      return forget(key)
    }
    const attempts = attemptsByCluster.getOrInsert(key, new Map<string, Attempt>())
    const plan = await updateOutbox(deps, cluster, ref, attempts)
    notes.publish(cluster, plan.notes)
    for (const send of plan.actions) deliver(ref, send, attempts, signal)
    return { requeueAfterMs: plan.requeueAfterMs }
  }

  function deliver(cluster: ClusterRef, send: Send, attempts: Map<string, Attempt>, signal: AbortSignal): void {
    const { id } = send.notification
    attempts.set(send.receiver.name, { id })
    sendNotification(
      { ...deps, endpointOf: (receiver) => readEndpoint(client, cluster, receiver) },
      cluster,
      send,
      signal,
    )
      .then((result) => {
        attempts.set(send.receiver.name, { id, result })
        controller.enqueue(keyOf(cluster.namespace, cluster.name))
        deps.meter.notified(cluster.name, send.receiver.name, result.state)
      })
      .catch((err: unknown) => log.error({ err, cluster: cluster.name }, 'cannot record a notification attempt'))
  }

  function forget(key: string): ReconcileResult {
    attemptsByCluster.delete(key)
    notes.forget(key)
    return {}
  }

  return controller
}

async function updateOutbox(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  ref: ClusterRef,
  attempts: Map<string, Attempt>,
): Promise<Plan<Send, Outbox>> {
  const stored = await getOutboxMap(deps.client, ref)
  const outbox = parseOutbox(stored)
  const operations = await observeOperations(deps, ref, outbox)
  const plan = planOutbox(
    { cluster, receivers: cluster.spec.notifications ?? [], operations, outbox, attempts },
    deps.clock.now(),
  )
  // The finished attempts are collected before the write. A result that arrives during the write is not in this plan,
  // and must be kept for the next reconcile.
  const finished = [...attempts].filter(([, { result }]) => result !== undefined)
  await storeOutbox(deps.client, ref, stored, plan.status)
  for (const [receiver] of finished) attempts.delete(receiver)
  return plan
}

/**
 * Returns a cluster's operations. If the cache shows a transition, they are read again from the API server, because a
 * new leader's cache can be older than the stored outbox.
 */
async function observeOperations(
  { client, caches, clock }: ControllerDeps,
  { namespace, name }: ClusterRef,
  outbox: Outbox | undefined,
): Promise<readonly NodeOperation[]> {
  const cached = caches.operations.byIndex(BY_CLUSTER, name)
  const seen = outbox?.seen ?? []
  if (JSON.stringify(findTransitions(seen, cached, clock.now()).seen) === JSON.stringify(seen)) return cached
  const names = new Set([...cached.map(({ metadata }) => metadata), ...seen].map((operation) => operation.name))
  const live = await Promise.all(
    [...names].map((one) => getIfPresent(client, NODE_OPERATIONS, { namespace, name: one })),
  )
  return live.flatMap((operation) => (operation?.spec.clusterRef.name === name ? [operation] : []))
}
