/** Serves `/v1/leases/{id}/receipt`, where a holder reads and acknowledges the evidence that its cluster was destroyed. */

import { Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import { optional, text } from '../../../api/field.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../../api/v1alpha1/conditions.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import { wantsProof } from '../../../core/cleanup/eligibility.ts'
import { isAcknowledged, isFinal, isOwedReceipt, receiptCause, receiptState } from '../../../core/cleanup/receipt.ts'
import { leaseAuditFields } from '../../../core/lease/audit-fields.ts'
import { isActive } from '../../../core/lease/lease-state.ts'
import { ApiError } from '../../errors.ts'
import { annotate } from '../../server/annotate.ts'
import { auditCall } from '../../server/audit-call.ts'
import { longPoll, waitMs } from '../../server/wait.ts'
import { ReceiptView } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseFor, requireRight } from '../require-right.ts'
import { leaseRoute } from './lease.ts'

const GET_SCHEMA = leaseRoute('getReceipt', {
  summary: 'Get the teardown receipt of a lease',
  description: 'With `wait`, the server delays its response until the lease has a receipt.',
  querystring: Type.Object({
    wait: optional(text('Wait up to this long (at most `60s`).')),
  }),
  response: { 200: ReceiptView },
  errors: ['invalid_wait', 'receipt_not_found', 'invalid_request'],
})
const ACKNOWLEDGE_SCHEMA = leaseRoute('acknowledgeReceipt', {
  summary: 'Acknowledge a teardown receipt',
  description: 'Once you acknowledge the receipt, Kobe may delete the lease and its receipt. Store the receipt first.',
  response: { 204: { type: 'null', description: 'Acknowledged.' } },
  errors: ['receipt_not_found', 'receipt_not_final'],
})

export function leaseReceiptRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store, deps, limits } = services
  app.get<{ Params: { id: string }; Querystring: { wait?: string } }>(
    '/v1/leases/:id/receipt',
    { onRequest: sessions.require, schema: GET_SCHEMA },
    async (request, reply) => {
      const { id } = request.params
      const ms = waitMs(request.query.wait, limits.longestWaitMs)
      const view = receiptView(services, await leaseFor(store, sessions.principalOf(request), 'receipt', id))
      if (ms === 0 || view.receipt !== undefined) return view
      const done = ({ status }: ClusterLease) => status?.teardownReceipt !== undefined
      await longPoll(services, reply, { store, name: id, ms, done })
      return receiptView(services, requireRight(sessions.principalOf(request), 'receipt', store.peek(id)))
    },
  )
  app.post<{ Params: { id: string } }>(
    '/v1/leases/:id/receipt/acknowledge',
    { onRequest: sessions.require, schema: ACKNOWLEDGE_SCHEMA },
    async (request, reply) => {
      // The lease is read from the API server, because the caller may have got the receipt from a replica whose cache
      // is ahead of this one's.
      const lease = await leaseFor({ find: store.read }, sessions.principalOf(request), 'receipt', request.params.id)
      const { receipt, state, message, acknowledged } = receiptView(services, lease)
      if (!isFinal(receipt)) throw new ApiError('receipt_not_final', { detail: message })
      if (!acknowledged) {
        const annotations = { [Annotation.teardownReceiptAcknowledged]: formatTimestamp(deps.clock.now()) }
        await annotate(deps.client, CLUSTER_LEASES, lease, annotations)
        auditCall(services, request, 'receipt.acknowledge', { ...leaseAuditFields(lease), state })
      }
      return reply.status(204).send()
    },
  )
}

function receiptView({ deps }: LeaseServices, lease: ClusterLease): ReceiptView {
  const { teardownReceipt: receipt, clusterName } = lease.status ?? {}
  const common = { id: lease.metadata.name, acknowledged: isAcknowledged(lease) }
  if (receipt !== undefined)
    return { ...common, state: receiptState(receipt), message: receiptCause(receipt).message, receipt }
  if (!wantsProof(lease)) throw new ApiError('receipt_not_found', { detail: 'Its cleanup mode is Standard' })
  if (isActive(lease)) return { ...common, state: 'active', message: 'the lease has not ended yet' }
  if (!isOwedReceipt(lease) || clusterName === undefined)
    throw new ApiError('receipt_not_found', { detail: 'It ended before it got a cluster' })
  const notice = findCondition(
    deps.caches.instances.get(deps.namespace, clusterName)?.status?.conditions,
    ConditionType.Notice,
  )
  return { ...common, state: 'destroying', message: notice?.message ?? `${clusterName} is being destroyed` }
}
