/**
 * Builds the CustomResourceDefinitions of Kobe's kinds. The operator installs them when it starts, and they are also
 * written to `deploy/crds`.
 */

import type { CustomResourceDefinition } from '../builtin/extensions.ts'
import { DURATION_FORM } from '../duration.ts'
import { DURATION } from '../field.ts'
import type { Draft } from '../resource.ts'
import { mapChildren, type StructuralSchema } from '../structural.ts'
import { ConditionType } from './conditions.ts'
import { KIND_NAMES, KINDS, type Kind } from './kinds.ts'
import { Reason } from './reasons.ts'

/** Returns the CRDs of all of Kobe's kinds. Each call creates new objects, which the caller may modify. */
export function customResourceDefinitions(): Draft<CustomResourceDefinition>[] {
  return KIND_NAMES.map((name) => structuredClone(definition(KINDS[name])))
}

function definition(kind: Kind): Draft<CustomResourceDefinition> {
  const { group, version, plural, kind: name } = kind.resource
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: {
        kind: name,
        listKind: `${name}List`,
        plural,
        singular: name.toLowerCase(),
        shortNames: [kind.shortName],
        categories: ['kobe'],
      },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: rootSchema(kind) },
          ...subresources(kind),
          additionalPrinterColumns: kind.columns.map((column) => ({ ...column })),
          ...(kind.selectable.length > 0 && { selectableFields: kind.selectable.map((jsonPath) => ({ jsonPath })) }),
        },
      ],
    },
  }
}

/**
 * Returns the top-level schema of a kind's CRD. `metadata` is reduced to a plain object, because a CRD may not describe
 * most of its fields.
 */
function rootSchema(kind: Kind): Record<string, unknown> {
  const schema = kind.resource.kind === 'ClusterPool' ? withDurationMessages(kind.schema) : kind.schema
  const properties = { ...schema.properties, metadata: { type: 'object' }, ...statusDefault(kind) }
  const required = kind.schema.required?.filter((field) => field !== 'metadata') ?? []
  return { ...kind.schema, properties, required }
}

/**
 * Replaces each duration `pattern` with a CEL rule that has a readable message, because the API server reports a failed
 * `pattern` by printing the regular expression. Only ClusterPool gets these rules. They cost more on every write, and
 * exceed the server's cost limit inside a list without `maxItems`.
 */
function withDurationMessages(schema: StructuralSchema): StructuralSchema {
  const { pattern, ...rest } = schema
  if (pattern !== DURATION) return mapChildren(schema, withDurationMessages)
  const rule = { rule: `self.matches(${JSON.stringify(pattern)})`, message: `must be ${DURATION_FORM}` }
  return { ...rest, 'x-kubernetes-validations': [rule] }
}

/**
 * Returns the `status` schema with a default value, which an object shows until an operator writes its status. If a
 * pool is in a namespace that no operator watches or may read, this default is the only way to tell its author why
 * nothing happens.
 */
function statusDefault({ resource, schema }: Kind) {
  // Flux treats an object without a status as healthy. With `observedGeneration: 0`, it treats the object as in
  // progress until the operator has seen it.
  if (['ClusterLease', 'ManagedCluster', 'NodeOperation'].includes(resource.kind))
    return { status: { ...schema.properties?.['status'], default: { observedGeneration: 0 } } }
  if (resource.kind !== 'ClusterPool') return {}
  const notice = {
    status: 'Unknown',
    reason: Reason.NotObserved,
    message: 'no operator has picked up this pool yet; Kobe only watches its own namespace (kobe-system by default)',
    lastTransitionTime: '1970-01-01T00:00:00Z',
  }
  return {
    status: {
      ...schema.properties?.['status'],
      default: { conditions: [ConditionType.Ready, ConditionType.Notice].map((type) => ({ type, ...notice })) },
    },
  }
}

function subresources(kind: Kind) {
  if (!kind.hasStatus) return {}
  return { subresources: { status: {}, ...(kind.scale && { scale: { ...kind.scale } }) } }
}
