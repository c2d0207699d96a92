/** Builds the OpenAPI document from the schemas of the routes. */

import swagger from '@fastify/swagger'
import type { FastifyInstance, FastifySchema } from 'fastify'
import { choice, object, optional, text } from '../../api/field.ts'
import { API_ERRORS, type ApiErrorReason } from '../errors.ts'
import { withNamedSchemas } from './named-schemas.ts'

const ErrorView = object(
  'An error.',
  {
    error: text('What happened, in a sentence.'),
    detail: optional(text('Why, and what to do.')),
    reason: choice(Object.keys(API_ERRORS), 'Stable code.'),
    field: optional(text('The part of the request at fault.')),
  },
  { $id: 'Error' },
)

export function installOpenApi(app: FastifyInstance, version: string): void {
  app.addSchema(ErrorView)
  app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Kobe',
        version,
        description:
          'Lease warm Kubernetes clusters and roll the nodes of managed ones. Every response carries `x-request-id`. Errors under /v1 use the `Error` schema. The proxy to leased clusters, `/connect/{lease}/...`, serves the Kubernetes API and is not described here.',
        license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
      },
      tags: [
        { name: 'leases', description: 'Request, extend and release clusters.' },
        { name: 'pools', description: 'Pools to lease from.' },
        { name: 'clusters', description: 'Managed clusters and their node settings.' },
        { name: 'operations', description: 'Operations on the nodes of managed clusters.' },
        { name: 'status', description: 'Server information.' },
        { name: 'health', description: 'For probes and monitoring.' },
      ],
      components: {
        securitySchemes: {
          bearer: {
            type: 'http',
            scheme: 'bearer',
            description: 'A token that an AccessPolicy accepts. A request may carry an `SSH-Signature` instead.',
          },
        },
      },
    },
    transformObject: (document) =>
      'openapiObject' in document ? withNamedSchemas(document.openapiObject) : document.swaggerObject,
    refResolver: { buildLocalReference: (json, _base, _fragment, index) => String(json.$id ?? `schema${index}`) },
  })
  app.register((scope, _options, done) => {
    scope.get('/openapi.json', { schema: OPENAPI_SCHEMA }, async () => app.swagger())
    done()
  })
}

const OPENAPI_SCHEMA: FastifySchema = {
  tags: ['status'],
  operationId: 'getOpenApi',
  summary: 'This document',
  response: { 200: { description: 'OpenAPI 3.1.', type: 'object', additionalProperties: true } },
}

/**
 * Returns a route's error responses for OpenAPI, with one entry per status that lists its reasons. `server_busy` is
 * added to every route that can answer `unauthorized`, because any caller can have too many requests open.
 */
export function errorResponses(...reasons: ApiErrorReason[]): Record<number, object> {
  const shared: ApiErrorReason[] = reasons.includes('unauthorized') ? ['server_busy'] : []
  const byStatus = Map.groupBy(new Set([...reasons, ...shared]), (reason) => API_ERRORS[reason].status)
  return Object.fromEntries(
    [...byStatus].map(([status, group]) => [
      status,
      {
        description: group.map((reason) => `\`${reason}\`: ${API_ERRORS[reason].meaning}`).join(' '),
        content: { 'application/json': { schema: { $ref: 'Error#' } } },
      },
    ]),
  )
}

export const BEARER = [{ bearer: [] }]

export const BODY_ERRORS = [
  'invalid_json',
  'invalid_request',
  'request_timeout',
  'body_too_large',
  'unsupported_media_type',
] as const

export interface RouteSchema extends FastifySchema {
  readonly response?: object
  /** The errors that are specific to the route. Those that follow from needing a credential or taking a body are added automatically. */
  readonly errors?: readonly ApiErrorReason[]
}

/** Returns a builder for the schemas of routes that need a credential and have `shared` in common. */
export function routeSchemas(shared: RouteSchema): (operationId: string, route: RouteSchema) => FastifySchema {
  return (operationId, route) => {
    const { errors: _errors, response, ...schema } = { ...shared, ...route }
    const own = [...(schema.body === undefined ? [] : BODY_ERRORS), ...(route.errors ?? []), ...(shared.errors ?? [])]
    const errors = errorResponses('unauthorized', ...own, 'internal', 'starting', 'issuer_unavailable')
    return { operationId, ...schema, security: BEARER, response: { ...response, ...errors } }
  }
}
