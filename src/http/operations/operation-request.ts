/** Parses and validates `POST /v1/operations` without reading the cluster. */

import { hash } from 'node:crypto'
import type { NodeSelector } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationSpec } from '../../api/v1alpha1/node-operation.ts'
import type { RestartRequest } from '../../api/v1alpha1/rollout-fields.ts'
import { sorted } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import type { SettingsChanges } from '../../core/nodes/state/cluster-insight.ts'
import { invalidRequest } from '../errors.ts'
import { idempotencyKeyOf } from '../leases/lease-request.ts'
import type { CreateOperationBody } from './operation-schema.ts'
import { requireTarget, type ScaleUpgradeFields, scaleUpgradeFields } from './scale-upgrade-fields.ts'

export interface OperationRequest
  extends Readonly<ScaleUpgradeFields & Pick<NodeOperationSpec, 'groups' | 'overrides' | 'orderBy'>> {
  readonly principal: Principal
  readonly cluster: string
  /** The compatible API through which the request came, if it was not Kobe's own. */
  readonly through?: 'cloudstack'
  readonly type: CreateOperationBody['type']
  /** The settings to store on the cluster once the operation has locked it. */
  readonly settings?: SettingsChanges
  readonly maxUnavailable?: number | string
  readonly allowLastWorker?: boolean
  readonly selector?: NodeSelector
  readonly restart?: RestartRequest
  readonly planDigest?: string
  readonly idempotency?: { readonly keyHash: string; readonly requestHash: string }
}

type RequestFields = Omit<CreateOperationBody, 'cluster' | 'type' | 'idempotencyKey'>

const TYPES_BY_FIELD: Readonly<Record<keyof RequestFields, readonly OperationRequest['type'][]>> = {
  settings: ['Rollout'],
  maxUnavailable: ['Rollout', 'Upgrade'],
  allowLastWorker: ['Rollout', 'Upgrade'],
  orderBy: ['Rollout', 'Upgrade'],
  selector: ['Rollout'],
  groups: ['Rollout'],
  overrides: ['Rollout', 'Upgrade', 'Scale'],
  restart: ['Rollout'],
  planDigest: ['Rollout', 'Upgrade', 'Scale'],
  version: ['Upgrade'],
  allowApiDowntime: ['Upgrade'],
  allowRemovedApis: ['Upgrade'],
  allowNewTarget: ['Upgrade'],
  group: ['Scale'],
  size: ['Scale'],
  nodes: ['Scale'],
}

/** Checks that a request's fields fit its type of operation. @throws ApiError if a field is not allowed or a required one is missing. */
export function requireFieldsOfType(type: OperationRequest['type'], body: RequestFields): void {
  for (const [field, types] of Object.entries(TYPES_BY_FIELD)) {
    if (body[field as keyof RequestFields] === undefined || types.includes(type)) continue
    const detail = `${field} is only for an operation of type ${types.join(' or ')}`
    throw invalidRequest(field, detail)
  }
  requireTarget(type, body)
}

/** Validates a request for an operation. @throws ApiError for the first field that is invalid. */
export function parseOperationRequest(
  principal: Principal,
  body: CreateOperationBody,
  keyHeader: string | undefined,
): OperationRequest {
  const { cluster, type, settings, allowLastWorker, selector } = body
  requireFieldsOfType(type, body)
  return omitUndefined({
    ...scaleUpgradeFields(body),
    principal,
    cluster,
    type,
    restart: body.restart,
    planDigest: body.planDigest,
    groups: body.groups,
    orderBy: body.orderBy,
    overrides: body.overrides,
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
  const { cluster, type, settings, maxUnavailable, allowLastWorker, selector, groups, overrides } = body
  // `restart` is hashed only when present, so that a request without it still matches the hashes stored on existing operations.
  const restart = body.restart === undefined ? [] : [body.restart]
  const target = Object.entries({ ...scaleUpgradeFields(body), groups, overrides, orderBy: body.orderBy }).filter(
    ([, value]) => value !== undefined,
  )
  const parts = [cluster, type, settings, maxUnavailable, allowLastWorker, selector, ...restart, ...target]
  return {
    keyHash: hash('sha256', `${ownerKey(principal)}\n${key}`),
    requestHash: hash('sha256', JSON.stringify(parts.map((part) => sorted(part) ?? null))),
  }
}

const AMOUNT = /^([1-9][0-9]{0,4}|([1-9][0-9]?|100)%)$/

/**
 * Parses `maxUnavailable`, which is a whole number from 1 to 99999 (possibly as text) or a percentage from 1% to 100%.
 * @throws ApiError `invalid_request` for any other value.
 */
export function amountOf(value: number | string | undefined): number | string | undefined {
  if (value === undefined) return undefined
  const text = String(value)
  if (AMOUNT.test(text)) return text.endsWith('%') ? text : Number(text)
  throw invalidRequest(
    'maxUnavailable',
    `maxUnavailable '${text.slice(0, 20)}' is neither a whole number of at least 1 nor a percentage such as '10%'`,
  )
}
