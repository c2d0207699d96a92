/** Builds the OpenAPI schemas of one group version: those of its kinds, of their lists, and of every type that they refer to. */
import { publishedSchema, REF_PREFIX } from '../builtin/schemas.ts'
import { resourceTable } from '../builtin/tables.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Schema } from '../schema/schema.ts'

/**
 * The descriptions that `kubectl explain` shows for the fields that every object has. The generated schemas contain
 * none. The Kubernetes conformance suite matches the first words of the texts for `apiVersion`, `metadata` and
 * `creationTimestamp`, so keep those words.
 */
const OBJECT_TEXTS = {
  apiVersion: 'APIVersion defines the group and the version of the schema that this object follows.',
  kind: 'The type of this object, in CamelCase. It cannot be changed.',
  metadata: "Standard object's metadata, such as the name and the labels.",
}

const METADATA_TEXTS: Readonly<Record<string, string>> = {
  annotations: 'Keys and values that tools attach to the object. Selectors do not see them.',
  creationTimestamp: 'CreationTimestamp is a timestamp in UTC that the server sets when it first stores the object.',
  deletionGracePeriodSeconds: 'How long an object that is being deleted may take to end. The server sets it.',
  deletionTimestamp: 'When the object is due to go. The server sets it on a request to delete the object.',
  finalizers: 'Names of the work that must be done before the object goes. Each controller removes its own.',
  generateName: 'A prefix from which the server makes a name, if the object has none.',
  generation: 'A counter that the server raises when the desired state changes.',
  labels: 'Keys and values by which selectors find the object.',
  managedFields: 'Which client has set which fields. Server-side apply relies on it.',
  name: 'Unique among the objects of this kind in a namespace. It cannot be changed.',
  namespace: 'The namespace of the object. It is empty for cluster-scoped kinds, and cannot be changed.',
  ownerReferences: 'The objects that own this one. It is deleted once all of them are gone.',
  resourceVersion: 'Changes with every write. Send it back to refuse a write over a newer state, or to start a watch.',
  selfLink: 'No longer set.',
  uid: 'Tells this object from earlier and later ones of the same name. The server sets it.',
}

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1'
export const STATUS = `${META}.Status`
export const PATCH = `${META}.Patch`
export const DELETE_OPTIONS = `${META}.DeleteOptions`

/** The schemas that every document includes. */
const ALWAYS = [STATUS, PATCH, DELETE_OPTIONS, `${META}.ObjectMeta`, `${META}.ListMeta`]

export const refTo = (name: string): Schema => ({ $ref: `${REF_PREFIX}${name}` })

/**
 * Returns the name of a kind's OpenAPI definition, such as `io.k8s.api.apps.v1.Deployment`, or `com.example.v1.Widget`
 * for a custom kind. Returns undefined if a built-in kind has no definition.
 */
export function definitionName(
  kind: { group: string; version: string; kind: string },
  custom: boolean,
): string | undefined {
  if (!custom) return resourceTable().kinds[`${kind.group}/${kind.version}/${kind.kind}`]
  return [...kind.group.split('.').reverse(), kind.version, kind.kind].join('.')
}

export function componentsOf(definitions: readonly ResourceDefinition[]): Record<string, Schema> {
  const schemas: Record<string, Schema> = {}
  for (const definition of definitions) {
    if (definition.origin === 'custom') addCustom(schemas, definition)
  }
  // The names of the built-in schemas that are still to be added; the loop appends every schema that they refer to. A
  // custom resource's own schemas were added above, so it needs only those of its subresources here, such as Scale.
  const pending = [...ALWAYS, ...definitions.flatMap(kindNames)]
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (schemas[name] !== undefined) continue
    const schema = publishedSchema(name)
    if (schema === undefined) throw new Error(`the built-in schemas have no definition ${name}`)
    schemas[name] = published(name === `${META}.ObjectMeta` ? describedMetadata(schema) : schema, pending)
  }
  return Object.fromEntries(
    Object.keys(schemas)
      .sort()
      .map((name) => [name, schemas[name] as Schema]),
  )
}

function describedMetadata(schema: Schema): Schema {
  const properties = { ...schema.properties }
  for (const [name, description] of Object.entries(METADATA_TEXTS))
    properties[name] = { ...properties[name], description }
  return { ...schema, properties }
}

/** Returns the names of the built-in definitions of a resource's kind, its list kind, and the kinds of its subresources. */
function kindNames({ group, version, kind, listKind, subresources }: ResourceDefinition): string[] {
  const others = Object.values(subresources.other ?? {})
  const scale = subresources.scale ? [{ group: 'autoscaling', version: 'v1', kind: 'Scale' }] : []
  return [{ group, version, kind }, { group, version, kind: listKind }, ...others, ...scale]
    .map((candidate) => definitionName(candidate, false))
    .filter((name) => name !== undefined)
}

/**
 * Returns a schema in OpenAPI 3.0 form, in which a `$ref` that has sibling keys must be wrapped in `allOf`. Appends the
 * name of every referenced definition to `pending`.
 */
function published(schema: Schema, pending: string[]): Schema {
  const { $ref, properties, items, additionalProperties, ...rest } = schema
  if ($ref !== undefined) pending.push($ref.slice(REF_PREFIX.length))
  const isAlone = Object.keys(schema).length === 1
  return {
    ...rest,
    ...($ref !== undefined && (isAlone ? { $ref } : { allOf: [{ $ref }] })),
    ...(properties && { properties: mapValues(properties, (property) => published(property, pending)) }),
    ...(items && { items: published(items, pending) }),
    ...(additionalProperties !== undefined && {
      additionalProperties:
        typeof additionalProperties === 'object' ? published(additionalProperties, pending) : additionalProperties,
    }),
  }
}

function mapValues(map: Readonly<Record<string, Schema>>, change: (schema: Schema) => Schema): Record<string, Schema> {
  return Object.fromEntries(Object.entries(map).map(([name, schema]) => [name, change(schema)]))
}

const TEXT: Schema = { type: 'string' }

const OBJECT_FIELDS = {
  apiVersion: { ...TEXT, description: OBJECT_TEXTS.apiVersion },
  kind: { ...TEXT, description: OBJECT_TEXTS.kind },
  metadata: { allOf: [refTo(`${META}.ObjectMeta`)], description: OBJECT_TEXTS.metadata },
}

/**
 * Returns the schema with `apiVersion`, `kind` and `metadata` added to each `x-kubernetes-embedded-resource`, which has
 * these fields without declaring them.
 */
function withEmbeddedFields(schema: Schema): Schema {
  const { properties, items, additionalProperties: values, required = [] } = schema
  const fields = properties && mapValues(properties, withEmbeddedFields)
  return {
    ...schema,
    ...(fields && { properties: fields }),
    ...(items && { items: withEmbeddedFields(items) }),
    ...(typeof values === 'object' && { additionalProperties: withEmbeddedFields(values) }),
    ...(schema['x-kubernetes-embedded-resource'] && {
      properties: { ...fields, ...OBJECT_FIELDS },
      required: [...new Set([...required, 'kind', 'apiVersion'])],
    }),
  }
}

function addCustom(schemas: Record<string, Schema>, definition: ResourceDefinition): void {
  const { group, version, kind, listKind } = definition
  const own = withEmbeddedFields(definition.schema())
  const name = definitionName(definition, true) ?? ''
  schemas[name] = {
    ...own,
    type: 'object',
    properties: { ...own.properties, ...OBJECT_FIELDS },
    'x-kubernetes-group-version-kind': [{ group, version, kind }],
  }
  schemas[definitionName({ group, version, kind: listKind }, true) ?? ''] = {
    type: 'object',
    required: ['items'],
    properties: {
      apiVersion: TEXT,
      kind: TEXT,
      metadata: refTo(`${META}.ListMeta`),
      items: { type: 'array', items: refTo(name) },
    },
    'x-kubernetes-group-version-kind': [{ group, version, kind: listKind }],
  }
}
