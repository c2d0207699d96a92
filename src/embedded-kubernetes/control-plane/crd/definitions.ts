/** Builds the definitions of the resources that the server serves for a CustomResourceDefinition. */
import type { ConversionWebhook } from '../admission/webhook/access.ts'
import { compareVersions } from '../discovery/version-order.ts'
import type { PrinterColumn, ResourceDefinition, Subresources } from '../registry/resource-definition.ts'
import { equalJson, isObject, type JsonObject, own } from '../schema/json.ts'
import { noReferences } from '../schema/resolve-schema.ts'
import type { Schema } from '../schema/schema.ts'
import { objectAt, objectsAt, schemaOf, specOf, textAt, textsAt, versionsOf } from './crd-spec.ts'

/** The schema keywords that must be equal in both versions. Validation rules, defaults and descriptions may differ. */
const SHAPING = ['type', 'nullable', 'x-kubernetes-int-or-string', 'x-kubernetes-preserve-unknown-fields']

const VERBS = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch']

/** Returns one definition for each served version, in the CRD's order. The CRD must be valid and have its defaults. */
export function definitionsOfCrd(crd: unknown): ResourceDefinition[] {
  const spec = specOf(crd)
  const versions = versionsOf(crd)
  const storage = versions.find((version) => own(version, 'storage') === true) ?? {}
  const storageSchema = resourceSchema(storage)
  const unservedVersions = versions
    .filter((version) => own(version, 'served') !== true)
    .map((version) => definitionOf(spec, version, textAt(storage, 'name')))
  return versions
    .filter((version) => own(version, 'served') === true)
    .map((version) => ({
      ...definitionOf(spec, version, textAt(storage, 'name')),
      ...(unservedVersions.length > 0 && { unservedVersions }),
      ...(version === storage ? {} : { storageSchema: () => storageSchema }),
      ...deprecationOf(spec, version, versions),
      ...webhookVersionsOf(spec, version, versions),
    }))
}

function definitionOf(spec: JsonObject, version: JsonObject, storageVersion: string): ResourceDefinition {
  const names = objectAt(spec, 'names')
  const kind = textAt(names, 'kind')
  const schema = resourceSchema(version)
  return {
    group: textAt(spec, 'group'),
    version: textAt(version, 'name'),
    kind,
    listKind: textAt(names, 'listKind') || `${kind}List`,
    plural: textAt(names, 'plural'),
    singular: textAt(names, 'singular') || kind.toLowerCase(),
    shortNames: textsAt(names, 'shortNames'),
    categories: textsAt(names, 'categories'),
    namespaced: textAt(spec, 'scope') === 'Namespaced',
    verbs: VERBS,
    subresources: subresourcesOf(version),
    schema: () => schema,
    resolve: noReferences,
    columns: columnsOf(version),
    origin: 'custom',
    storageVersion,
    prune: own(spec, 'preserveUnknownFields') !== true,
    selectableFields: objectsAt(version, 'selectableFields').map((field) =>
      textAt(field, 'jsonPath').replace(/^\./, ''),
    ),
  }
}

function webhookVersionsOf(
  spec: JsonObject,
  version: JsonObject,
  versions: readonly JsonObject[],
): Pick<ResourceDefinition, 'conversionWebhook' | 'webhookVersions'> {
  if (textAt(objectAt(spec, 'conversion'), 'strategy') !== 'Webhook') return {}
  const others = versions.filter((other) => other !== version && !haveSameFields(version, other))
  const webhook = objectAt(objectAt(spec, 'conversion'), 'webhook')
  const conversionWebhook: ConversionWebhook = {
    clientConfig: objectAt(webhook, 'clientConfig') ?? {},
    conversionReviewVersions: textsAt(webhook, 'conversionReviewVersions'),
  }
  return { conversionWebhook, webhookVersions: new Set(others.map((other) => textAt(other, 'name'))) }
}

/**
 * Returns the warning for a deprecated version. Unless the CRD gives its own text, the warning recommends the newest
 * stable version that is served, is not deprecated, and ranks above this one.
 */
function deprecationOf(
  spec: JsonObject,
  version: JsonObject,
  versions: readonly JsonObject[],
): { deprecationWarning?: string } {
  if (own(version, 'deprecated') !== true) return {}
  const given = own(version, 'deprecationWarning')
  if (typeof given === 'string') return { deprecationWarning: given }
  const named = (name: string): string => `${textAt(spec, 'group')}/${name} ${textAt(objectAt(spec, 'names'), 'kind')}`
  const [best] = versions
    .filter((other) => own(other, 'served') === true && own(other, 'deprecated') !== true)
    .map((other) => textAt(other, 'name'))
    .filter((name) => STABLE.test(name) && compareVersions(name, textAt(version, 'name')) < 0)
    .sort(compareVersions)
  const advice = best === undefined ? '' : `; use ${named(best)}`
  return { deprecationWarning: `${named(textAt(version, 'name'))} is deprecated${advice}` }
}

const STABLE = /^v\d+$/

const API_VERSION = 'Version of the schema that this object follows, as group/version.'
const KIND = 'Kind of the resource that this object is, in CamelCase. Cannot change.'

/** Returns the version's schema with `apiVersion`, `kind` and `metadata` added. */
function resourceSchema(version: JsonObject): Schema {
  const schema = (schemaOf(version) ?? {}) as Schema
  return {
    ...schema,
    type: 'object',
    properties: {
      apiVersion: { type: 'string', description: API_VERSION },
      kind: { type: 'string', description: KIND },
      metadata: { type: 'object' },
      ...schema.properties,
    },
  }
}

function subresourcesOf(version: JsonObject): Subresources {
  const subresources = objectAt(version, 'subresources')
  const scale = objectAt(subresources, 'scale')
  const labelSelectorPath = textAt(scale, 'labelSelectorPath')
  return {
    ...(objectAt(subresources, 'status') === undefined ? {} : { status: true }),
    ...(scale === undefined
      ? {}
      : {
          scale: {
            specReplicasPath: textAt(scale, 'specReplicasPath'),
            statusReplicasPath: textAt(scale, 'statusReplicasPath'),
            ...(labelSelectorPath === '' ? {} : { labelSelectorPath }),
          },
        }),
  }
}

const AGE: PrinterColumn = {
  name: 'Age',
  type: 'date',
  description: 'When the object was created, in server time (RFC 3339, UTC). Set by the server.',
  jsonPath: '.metadata.creationTimestamp',
}

function columnsOf(version: JsonObject): PrinterColumn[] {
  const columns = objectsAt(version, 'additionalPrinterColumns')
  return columns.length === 0 ? [AGE] : columns.map(columnOf)
}

function columnOf(column: JsonObject): PrinterColumn {
  const format = textAt(column, 'format')
  const description = textAt(column, 'description')
  const priority = own(column, 'priority')
  return {
    name: textAt(column, 'name'),
    type: textAt(column, 'type'),
    ...(format === '' ? {} : { format }),
    ...(description === '' ? {} : { description }),
    ...(typeof priority === 'number' ? { priority } : {}),
    jsonPath: textAt(column, 'jsonPath'),
  }
}

/**
 * Compares the schemas of two versions of a CRD. If they have the same fields, an object differs between the two
 * versions only in its `apiVersion`.
 */
function haveSameFields(left: JsonObject, right: JsonObject): boolean {
  const one = schemaOf(left)
  const other = schemaOf(right)
  // A schema without `properties` says nothing about the fields of its objects, so the versions count as different.
  if (!isObject(one?.['properties']) || other === undefined) return false
  return equalJson(fieldsOf(one), fieldsOf(other))
}

function fieldsOf(schema: unknown): unknown {
  if (!isObject(schema)) return schema
  const { properties, items, additionalProperties } = schema
  return {
    ...Object.fromEntries(SHAPING.map((keyword) => [keyword, schema[keyword] ?? false])),
    properties: isObject(properties)
      ? Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, fieldsOf(field)]))
      : {},
    items: fieldsOf(items),
    rest: fieldsOf(additionalProperties),
  }
}
