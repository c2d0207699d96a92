/**
 * Unknown body fields are ignored, because other client versions send some. To expose typos, they are listed in a `Warning`
 * header, or rejected with `?fieldValidation=Strict`.
 */
import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { ApiError } from '../errors.ts'

/** The query of the routes that take a body. */
export const FieldValidation = Type.Object({
  fieldValidation: Type.Optional(
    Type.Unsafe<'Ignore' | 'Warn' | 'Strict'>({
      type: 'string',
      enum: ['Ignore', 'Warn', 'Strict'],
      description:
        'How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`.',
    }),
  ),
})

const MOST_NAMED = 5

export function installUnknownFields(app: FastifyInstance): void {
  app.addHook('preHandler', async (request, reply) => {
    const [first, ...others] = unknownFields(request)
    if (first === undefined) return
    const { fieldValidation = 'Warn' } = request.query as { fieldValidation?: string }
    if (fieldValidation === 'Strict') {
      const detail = `${first} is not a field of this request; GET /openapi.json lists them`
      throw new ApiError('invalid_request', { detail, field: first })
    }
    if (fieldValidation === 'Warn') {
      const warnings = [first, ...others].slice(0, MOST_NAMED).map((name) => `299 - "unknown field: ${name}"`)
      reply.header('warning', warnings.join(', '))
    }
  })
}

function unknownFields({ body, routeOptions }: FastifyRequest): string[] {
  const { properties } = (routeOptions.schema?.body ?? {}) as { properties?: object }
  if (properties === undefined || typeof body !== 'object' || body === null) return []
  return Object.keys(body)
    .filter((name) => !Object.hasOwn(properties, name))
    .map(printable)
}

/** It ends up in a header. */
const printable = (name: string): string => name.slice(0, 64).replace(/[^\w.-]/g, '?')
