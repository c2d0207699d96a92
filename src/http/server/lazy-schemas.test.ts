import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import Fastify, { type FastifyInstance, type RouteOptions } from 'fastify'
import { expect, test } from 'vitest'
import { describeApi } from '../describe-api.ts'
import { lazyCompilers } from './lazy-schemas.ts'

test('the schemas of every route compile, and name headers in lower case', async () => {
  const routes: RouteOptions[] = []
  let app: FastifyInstance | undefined
  const collect = (message: unknown): void => {
    app = (message as { fastify: FastifyInstance }).fastify
    app.addHook('onRoute', (route) => {
      routes.push(route)
    })
  }
  subscribe('fastify.initialization', collect)
  await describeApi('0.0.0').finally(() => unsubscribe('fastify.initialization', collect))
  expect(routes.length).toBeGreaterThan(30)

  await using eager = Fastify({ exposeHeadRoutes: false })
  for (const shared of Object.values(app?.getSchemas() ?? {})) eager.addSchema(shared)
  for (const { method, url, schema = {} } of routes) eager.route({ method, url, schema, handler: () => '' })
  await eager.ready()

  const headers = routes.flatMap(({ schema }) => Object.keys(Object(schema?.headers).properties ?? {}))
  expect(headers).toContain('idempotency-key')
  expect(headers).toEqual(headers.map((name) => name.toLowerCase()))
})

test('a route validates and serializes on first use, and an unused one is never compiled', async () => {
  await using app = Fastify({ schemaController: { compilersFactory: lazyCompilers } })
  const named = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } }
  app.post('/', { schema: { body: named, response: { 200: named } } }, async ({ body }) => body)
  const broken = { $ref: 'missing#' }
  app.post('/unused', { schema: { body: broken, response: { 200: broken } } }, async () => '')

  const post = async (payload: object) => (await app.inject({ method: 'POST', url: '/', payload })).json()
  expect(await post({})).toMatchObject({ statusCode: 400, message: "body must have required property 'name'" })
  expect(await post({ name: 'a', secret: 'b' })).toEqual({ name: 'a' })
})
