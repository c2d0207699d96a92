/**
 * Adds to each built-in kind's strategy (its defaults and validation) the behaviour that all kinds share: field values
 * in the form that Go serializes, canonical quantities, and zero values in the status.
 */

import { QUANTITY_RULE } from '../../../base/quantity.ts'
import { badRequest } from '../errors.ts'
import type { StoredObject, Strategy } from '../registry/resource-definition.ts'
import { applyDefaults } from '../schema/default.ts'
import { resolveSchema } from '../schema/resolve-schema.ts'
import type { FieldError, Schema } from '../schema/schema.ts'
import { at, type Fields, isFields, listAt, setDefault } from './fields.ts'
import { normaliseQuantities } from './normalise-quantities.ts'
import { REF_PREFIX, resolveBuiltin } from './schemas.ts'
import { toTypedForm } from './typed-form.ts'

/** Returns the kind-specific strategy `own` with the shared behaviour added. `name` is the name of the kind's OpenAPI definition. */
export function completeStrategy(name: string, own: Strategy = {}): Strategy {
  return {
    ...own,
    toKeptForm: (fields) => toTypedForm(name, fields),
    defaults(object) {
      refuseQuantities(object, normaliseQuantities(name, object))
      own.defaults?.(object)
      fillStatus(name, object)
      fillNulls(name, object)
    },
  }
}

/** Adds the counts and nested structures that Go always serializes, such as `status: {replicas: 0}`. */
function fillStatus(name: string, object: StoredObject): void {
  const schema = resolveBuiltin(`${REF_PREFIX}${name}`).properties?.['status']
  const status = at(object, 'status')
  if (schema === undefined || !isFields(status)) return
  applyDefaults(schema, status, resolveBuiltin)
  fillConditionTimes(schema, status)
}

/** The list fields that kube-apiserver serializes as null when they are empty, keyed by the kind's OpenAPI definition. */
const NULL_WHEN_EMPTY: Readonly<Record<string, readonly string[]>> = {
  'io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler': ['status.currentMetrics'],
  'io.k8s.api.discovery.v1.EndpointSlice': ['endpoints', 'ports'],
  'io.k8s.api.rbac.v1.ClusterRole': ['rules'],
  'io.k8s.api.rbac.v1.Role': ['rules'],
  'io.k8s.api.storage.v1.CSINode': ['spec.drivers'],
}

function fillNulls(name: string, object: StoredObject): void {
  for (const path of NULL_WHEN_EMPTY[name] ?? []) {
    const [field = '', owner] = path.split('.').reverse()
    const fields = owner === undefined ? object : at(object, owner)
    if (isFields(fields) && listAt(fields, field).length === 0) fields[field] = null
  }
}

/** Condition timestamps that are always serialized, as null if unset. Which ones a condition has depends on the kind. */
const CONDITION_TIMES = ['lastProbeTime', 'lastHeartbeatTime', 'lastUpdateTime', 'lastTransitionTime']

function fillConditionTimes(schema: Schema, status: Fields): void {
  const conditions = listAt(status, 'conditions').filter(isFields)
  if (conditions.length === 0) return
  const { items } = resolveSchema(schema, resolveBuiltin).properties?.['conditions'] ?? {}
  const known = items === undefined ? undefined : resolveSchema(items, resolveBuiltin).properties
  const times = CONDITION_TIMES.filter((time) => known !== undefined && time in known)
  for (const condition of conditions) for (const time of times) setDefault(condition, time, null)
}

/**
 * Rejects an object that has an invalid quantity. kube-apiserver fails while decoding such an object, so the error is a
 * 400 and not a validation error (422).
 * @throws ApiError 400 if `findings` is not empty.
 */
function refuseQuantities({ apiVersion, kind }: StoredObject, findings: readonly FieldError[]): void {
  const [first] = findings
  if (first === undefined) return
  const version = apiVersion.slice(apiVersion.indexOf('/') + 1)
  throw badRequest(`${kind} in version "${version}" cannot be handled as a ${kind}: ${QUANTITY_RULE}`)
}
