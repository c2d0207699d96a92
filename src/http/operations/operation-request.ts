/** Parses and validates `POST /v1/operations` without reading the cluster. */
import { createHash } from 'node:crypto'
import type { NodeSelector } from '../../api/v1alpha1/managed-cluster.ts'
import type { RestartRequest } from '../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import type { SettingsChanges } from '../../core/nodes/preview/cluster-insight.ts'
import { ApiError } from '../errors.ts'
import { idempotencyKeyOf, sorted } from '../leases/lease-request.ts'
import { amountOf } from './amount.ts'
import type { CreateOperationBody } from './operation-schema.ts'

export interface OperationRequest {
  readonly principal: Principal
  readonly cluster: string
  readonly type: CreateOperationBody['type']
  /** To be stored once the operation holds its cluster. */
  readonly settings?: SettingsChanges
  readonly maxUnavailable?: number | string
  readonly allowLastWorker?: boolean
  readonly selector?: NodeSelector
  readonly restart?: RestartRequest
  readonly idempotency?: { readonly keyHash: string; readonly requestHash: string }
}

const FOR_ROLLOUT = ['settings', 'maxUnavailable', 'allowLastWorker', 'selector', 'restart'] as const

/** @throws ApiError for the first invalid field */
export function parseOperationRequest(
  principal: Principal,
  body: CreateOperationBody,
  keyHeader: string | undefined,
): OperationRequest {
  const { cluster, type, settings, allowLastWorker, selector } = body
  const misplaced = type === 'Rollout' ? undefined : FOR_ROLLOUT.find((name) => body[name] !== undefined)
  if (misplaced !== undefined) {
    const detail = `${misplaced} is only for an operation of type Rollout`
    throw new ApiError('invalid_request', { detail, field: misplaced })
  }
  return omitUndefined({
    principal,
    cluster,
    type,
    restart: body.restart,
    settings,
    maxUnavailable: amountOf(body.maxUnavailable),
    allowLastWorker,
    selector,
    idempotency: idempotencyOf(principal, body, keyHeader),
  })
}

function idempotencyOf(principal: Principal, body: CreateOperationBody, header: string | undefined) {
  const key = idempotencyKeyOf(body, header)
  if (key === undefined) return undefined
  const { cluster, type, settings, maxUnavailable, allowLastWorker, selector } = body
  // Appended only when present, so that hashes stored without it still match.
  const restart = body.restart === undefined ? [] : [body.restart]
  const parts = [cluster, type, settings, maxUnavailable, allowLastWorker, selector, ...restart]
  return {
    keyHash: sha256(`${ownerKey(principal)}\n${key}`),
    requestHash: sha256(JSON.stringify(parts.map((part) => sorted(part) ?? null))),
  }
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')
