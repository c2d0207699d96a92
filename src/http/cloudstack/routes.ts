/**
 * Serves CloudStack's Kubernetes cluster API for the managed clusters at `/client/api`. The route is not in the OpenAPI
 * document. The command `listApis` describes it.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isRecord } from '../../base/is-record.ts'
import { parameter } from '../auth/cloudstack-keys.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { ApiError } from '../errors.ts'
import { reportError } from '../server/error-handler.ts'
import { COMMANDS } from './commands.ts'
import { errorResponse } from './errors.ts'
import { CommandParameters } from './parameters.ts'

/**
 * The limit on a request's body. It is small because the body contains the credential, and so is read before the caller
 * is authenticated.
 */
const MAX_BODY_BYTES = 64 * 1024

export function cloudStackRoutes(app: FastifyInstance, services: ClusterServices): void {
  app.register((scope, _options, done) => {
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('application/x-www-form-urlencoded', { parseAs: 'string' }, (_request, body, parsed) =>
      parsed(null, body),
    )
    scope.setErrorHandler((error, request, reply) => {
      const body = errorResponse(reportError(error, request, reply, services.deps.log))
      return send(reply.status(body.errorcode), receivedBy(request), body)
    })
    scope.route({
      method: ['GET', 'POST'],
      url: '/client/api',
      schema: { hide: true },
      bodyLimit: MAX_BODY_BYTES,
      // HEAD is not served, because a GET can change a cluster here, and a link checker's HEAD request would run the same handler.
      exposeHeadRoute: false,
      async handler(request, reply) {
        const received = receivedBy(request)
        return send(reply, received, await execute(services, request, received))
      },
    })
    done()
  })
}

function receivedBy({ url, body }: FastifyRequest): URLSearchParams {
  return new URLSearchParams(`${url.replace(/^[^?]*\??/, '')}&${typeof body === 'string' ? body : ''}`)
}

async function execute(services: ClusterServices, request: FastifyRequest, received: URLSearchParams): Promise<object> {
  const principal = await services.sessions.requireSigned(request, received)
  const name = parameter(received, 'command') ?? ''
  const command = COMMANDS.get(name)
  if (command === undefined) {
    const hint = name.includes('Configuration')
      ? '; set timeouts in the ManagedCluster, as nodeTimeout and drain.timeout'
      : ''
    throw new ApiError('unauthorized', { detail: `command: must be one of ${[...COMMANDS.keys()].join(', ')}${hint}` })
  }
  return await command.run({ services, request, principal, params: new CommandParameters(received, command.params) })
}

function send(reply: FastifyReply, received: URLSearchParams, body: object): FastifyReply {
  const command = parameter(received, 'command') ?? ''
  const key = `${COMMANDS.has(command) ? command.toLowerCase() : 'error'}response`
  reply.header('cache-control', 'no-store')
  if (parameter(received, 'response')?.toLowerCase() === 'json') return reply.send({ [key]: body })
  return reply.type('text/xml; charset=utf-8').send(renderXml(key, body))
}

/** Renders a response as XML, CloudStack's default format. A list becomes one element per item, each with the list's name. */
const renderXml = (root: string, body: object): string =>
  `<?xml version="1.0" encoding="UTF-8"?>${element([root, body])}`

function element([name, value]: readonly [string, unknown]): string {
  if (value === undefined) return ''
  if (Array.isArray(value)) return value.map((item) => element([name, item])).join('')
  return `<${name}>${isRecord(value) ? Object.entries(value).map(element).join('') : escaped(String(value))}</${name}>`
}

const escaped = (text: string): string =>
  text.replace(/[\p{Cc}\ufffe\uffff]/gu, ' ').replace(/[<>&]/g, (char) => `&#${char.charCodeAt(0)};`)
