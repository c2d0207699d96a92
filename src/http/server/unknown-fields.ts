/**
 * Handles the unknown fields in a request body that its schema does not forbid. They are ignored, because other client
 * versions may send some. To expose typos, they are listed in a `Warning` header, or rejected with
 * `?fieldValidation=Strict`.
 */

import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { choice, optional } from '../../api/field.ts'
import { isRecord } from '../../base/is-record.ts'
import { type ApiError, invalidRequest } from '../errors.ts'

/** The `fieldValidation` query parameter, which says how to handle unknown fields in the body. */
export const FieldValidation = Type.Object({
  fieldValidation: optional(
    choice(
      ['Ignore', 'Warn', 'Strict'],
      'How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`.',
    ),
  ),
})

/** The part of a schema that says which fields exist. */
interface Fields {
  readonly properties?: Readonly<Record<string, Fields>>
  readonly items?: Fields
  readonly additionalProperties?: unknown
}

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The schema against which unknown fields are found, for a route whose own body schema accepts any object in some places. */
    readonly knownFields?: object
  }
}

const MAX_NAMED = 5

export function installUnknownFields(app: FastifyInstance): void {
  app.addHook('preHandler', async (request, reply) => {
    const names = firstUnknownFields(request)
    const [first] = names
    if (first === undefined) return
    const { fieldValidation = 'Warn' } = request.query as { fieldValidation?: string }
    if (fieldValidation === 'Strict') throw refusal(first, names)
    if (fieldValidation === 'Warn')
      reply.header('warning', names.map((name) => `299 - "unknown field: ${name}"`).join(', '))
  })
}

function firstUnknownFields({ body, routeOptions: { config, schema } }: FastifyRequest): string[] {
  const fields = unknownFields(config.knownFields ?? schema?.body ?? {}, body, '')
  return fields.take(MAX_NAMED).toArray()
}

function refusal(field: string, names: readonly string[]): ApiError {
  const problem = names.length === 1 ? 'is not a field' : 'are not fields'
  const detail = `${names.join(', ')} ${problem} of this request; GET /openapi.json lists them`
  return invalidRequest(field, detail)
}

function* unknownFields(
  { properties, items, additionalProperties }: Fields,
  value: unknown,
  path: string,
): Generator<string> {
  if (Array.isArray(value) && items !== undefined) {
    for (const [index, item] of value.entries()) yield* unknownFields(items, item, `${path}[${index}]`)
  } else if (isRecord(value) && properties !== undefined && additionalProperties !== true) {
    yield* unknownKeys(properties, value, path === '' ? '' : `${path}.`)
  }
}

function* unknownKeys(
  known: Readonly<Record<string, Fields>>,
  value: Record<string, unknown>,
  prefix: string,
): Generator<string> {
  for (const name of Object.keys(value)) {
    const field = prefix + printable(name)
    if (Object.hasOwn(known, name)) yield* unknownFields(known[name] ?? {}, value[name], field)
    else yield field
  }
}

/** Shortens a field name and replaces its unusual characters, so that it is safe to send in a header. */
const printable = (name: string): string => name.slice(0, 64).replace(/[^\w.-]/g, '?')
