/** The CustomResourceDefinitions of this group: installed by the operator at start, and written to `deploy/crds`. */

import type { CustomResourceDefinition } from '../builtin/extensions.ts'
import { DURATION_FORM } from '../duration.ts'
import { DURATION } from '../field.ts'
import type { Draft } from '../resource.ts'
import { mapChildren, type StructuralSchema } from '../structural.ts'
import { ConditionType } from './conditions.ts'
import { KIND_NAMES, KINDS, type Kind } from './kinds.ts'
import { Reason } from './reasons.ts'

/** Returns new objects, which the caller may modify. */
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

/** A CRD's root schema may not constrain `metadata`. */
function rootSchema(kind: Kind): Record<string, unknown> {
  const schema = kind.resource.kind === 'ClusterPool' ? withDurationMessages(kind.schema) : kind.schema
  const properties = { ...schema.properties, metadata: { type: 'object' }, ...statusDefault(kind) }
  const required = kind.schema.required?.filter((field) => field !== 'metadata') ?? []
  return { ...kind.schema, properties, required }
}

/**
 * An API server answers a failed `pattern` by printing it, while a rule has a message. A rule costs more on every write, and exceeds the
 * server's cost limit in a list without `maxItems`, so the other kinds keep the pattern.
 */
function withDurationMessages(schema: StructuralSchema): StructuralSchema {
  const { pattern, ...rest } = schema
  if (pattern !== DURATION) return mapChildren(schema, withDurationMessages)
  const rule = { rule: `self.matches(${JSON.stringify(pattern)})`, message: `must be ${DURATION_FORM}` }
  return { ...rest, 'x-kubernetes-validations': [rule] }
}

/**
 * Shown until an operator writes the status. It is the only way to tell the author of a pool in a namespace that no operator
 * watches, or may even read, why nothing happens.
 */
function statusDefault({ resource, schema }: Kind) {
  // Flux counts an object without a status as healthy, and one with an older generation as in progress.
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
