/** Builds the single `/openapi/v2` document from the v3 parts, as JSON or as protobuf. kubectl requests only protobuf. */

import { createHash } from 'node:crypto'
import { memoize } from '../../../base/memoize.ts'
import { resourceTable } from '../builtin/tables.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Schema } from '../schema/schema.ts'
import { componentsOf } from './components.ts'
import { pathsOf } from './paths.ts'
import type { PathItem, Swagger } from './swagger.ts'
import { encodeSwagger } from './swagger-protobuf.ts'

/** The media type of the protobuf response. Clients also request it as `...spec.v2@v1.0+protobuf`, but `@` is not valid in a media type. */
export const OPENAPI_V2_PROTOBUF = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'
const ACCEPTED_PROTOBUF = /application\/com\.github\.proto-openapi\.spec\.v2[@.]v1\.0\+protobuf/

interface OpenapiV2Response {
  readonly contentType: string
  readonly body: string | Buffer
  readonly etag: string
}

interface Rendered {
  json?: OpenapiV2Response
  protobuf?: OpenapiV2Response
}

const renderedFor = memoize((_definitions: readonly ResourceDefinition[]): Rendered => ({}))

/**
 * Returns the `/openapi/v2` document as protobuf or JSON, or undefined if `accept` allows neither. The result is cached
 * by the identity of `definitions`, so pass the same array until the served resources change.
 */
export function openapiV2(accept: string, definitions: readonly ResourceDefinition[]): OpenapiV2Response | undefined {
  const rendered = renderedFor(definitions)
  if (ACCEPTED_PROTOBUF.test(accept)) {
    rendered.protobuf ??= responseOf(OPENAPI_V2_PROTOBUF, encodeSwagger(swaggerOf(definitions)))
    return rendered.protobuf
  }
  if (accept !== '' && !/application\/json|application\/\*|\*\/\*/.test(accept)) return undefined
  rendered.json ??= responseOf('application/json', JSON.stringify(swaggerOf(definitions)))
  return rendered.json
}

function responseOf(contentType: string, body: string | Buffer): OpenapiV2Response {
  return { contentType, body, etag: `"${createHash('sha256').update(body).digest('hex').toUpperCase()}"` }
}

function swaggerOf(definitions: readonly ResourceDefinition[]): Swagger {
  const paths = pathsOf(definitions) as Record<string, Record<string, unknown>>
  return {
    swagger: '2.0',
    info: { title: 'Kubernetes', version: resourceTable().kubernetes },
    paths: Object.fromEntries(Object.entries(paths).map(([path, item]) => [path, toPathItem(item)])),
    definitions: Object.fromEntries(
      Object.entries(componentsOf(definitions)).map(([name, schema]) => [name, REPLACED[name] ?? toDefinition(schema)]),
    ),
  }
}

/** The definitions that are published as plain strings, because OpenAPI v2 has no `oneOf` to allow a string or a number. */
const REPLACED: Readonly<Record<string, Schema>> = {
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': { type: 'string', format: 'int-or-string' },
  'io.k8s.apimachinery.pkg.api.resource.Quantity': { type: 'string' },
}

/** Keywords that OpenAPI v2 does not support. */
const NEWER = ['oneOf', 'anyOf', 'not', 'nullable'] as const

/**
 * Returns a schema without its `type`, `properties` and `items` if it allows null or unknown fields, because clients
 * that validate with OpenAPI v2 would reject both. The root schema of a kind keeps the type `object`. Nullable fields
 * are also removed from `required` `[k8s apiextensions openapi v2]`.
 */
function loosened(schema: Schema): Schema {
  const { type: _type, properties, items: _items, ...untyped } = schema
  const kinds = schema['x-kubernetes-group-version-kind']
  if (schema['x-kubernetes-preserve-unknown-fields'] && kinds)
    return { type: 'object', 'x-kubernetes-group-version-kind': kinds }
  if (schema['x-kubernetes-preserve-unknown-fields'] || schema.nullable) return untyped
  const { required, ...rest } = schema
  const stillRequired = required?.filter((name) => !properties?.[name]?.nullable) ?? []
  return stillRequired.length === 0 ? rest : { ...rest, required: stillRequired }
}

function toDefinition(schema: Schema): Schema {
  const { allOf, properties, items, additionalProperties, ...rest } = loosened(schema)
  for (const key of NEWER) delete rest[key]
  const ref = rest.$ref ?? (allOf?.length === 1 ? allOf[0]?.$ref : undefined)
  return {
    ...rest,
    ...(ref !== undefined && { $ref: ref.replace('#/components/schemas/', '#/definitions/') }),
    ...(properties && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, inner]) => [name, toDefinition(inner)])),
    }),
    ...(items && { items: toDefinition(items) }),
    ...(typeof additionalProperties === 'object'
      ? { additionalProperties: toDefinition(additionalProperties) }
      : additionalProperties !== undefined && { additionalProperties }),
  }
}

interface Parameter {
  readonly name: string
  readonly in: string
  readonly required?: boolean
  readonly schema: Schema
}

interface Operation {
  readonly tags: readonly string[]
  readonly operationId: string
  readonly parameters?: readonly Parameter[]
  readonly requestBody?: { readonly required?: boolean; readonly content: Content }
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>
}

type Content = Readonly<Record<string, { readonly schema: Schema }>>

function toPathItem({ parameters, ...operations }: Record<string, unknown>): PathItem {
  const converted = Object.entries(operations).map(([method, operation]) => [
    method,
    toOperation(operation as Operation),
  ])
  return { ...Object.fromEntries(converted), parameters: (parameters as Parameter[]).map(toParameter) }
}

function toParameter({ schema, ...parameter }: Parameter): object {
  return { ...parameter, ...schema }
}

function toOperation({ parameters = [], requestBody, responses, ...operation }: Operation): object {
  const [body] = Object.values(requestBody?.content ?? {})
  const bodyParameter = body && {
    name: 'body',
    in: 'body',
    required: requestBody?.required === true,
    schema: toDefinition(body.schema),
  }
  return {
    ...operation,
    consumes: Object.keys(requestBody?.content ?? { '*/*': {} }),
    produces: ['application/json'],
    parameters: [...(bodyParameter ? [bodyParameter] : []), ...parameters.map(toParameter)],
    responses: Object.fromEntries(
      Object.entries(responses).map(([code, { description, content }]) => {
        const [answer] = Object.values(content ?? {})
        return [code, { description, ...(answer && { schema: toDefinition(answer.schema) }) }]
      }),
    ),
  }
}
