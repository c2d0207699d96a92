/** Serves two aggregated APIs to the member's API server on loopback: Kobe's node API (`NODE_API`) and `metrics.k8s.io`. */

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import type { DrillRequest } from '../../../api/node-api.ts'
import { NODE_API, NODE_API_GROUP, OWN_APIS_PORT, POWER_VERBS } from '../../../api/node-api.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { type Answer, answerMetrics, failure, METRICS_ROOT, type MetricsSource } from '../../../kube/metrics-routes.ts'
import type { Cluster } from './cluster.ts'
import { serveCtr } from './images.ts'
import type { JobReview } from './job-review.ts'
import { logsOf } from './programs.ts'
import type { Drills } from './workers/drills.ts'
import type { Worker } from './workers/worker.ts'

interface Parts {
  readonly cluster: Cluster
  readonly metrics: MetricsSource
  readonly review: JobReview
  readonly workers: ReadonlyMap<string, Worker>
  readonly drills: Drills
}

/**
 * The discovery document of Kobe's node API. It lists a placeholder resource, because clients warn about a group
 * without resources. That resource has no verbs, so that no controller tries to list it.
 */
const DISCOVERY = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: `${NODE_API_GROUP}/v1`,
  resources: [{ name: 'kobemachines', singularName: '', kind: 'KobeMachine', namespaced: false, verbs: [] }],
}
const NOT_FOUND = failure(404, 'NotFound', 'the server could not find the requested resource')

/** Returns the segments of the request's path after `prefix`, or an empty list if the path does not start with it. */
const segmentsAfter = (prefix: string, { url = '' }: IncomingMessage): string[] =>
  url.startsWith(`${prefix}/`) ? url.slice(prefix.length + 1).split(/[/?]/) : []

export async function serveOwnApis(parts: Parts): Promise<void> {
  const { pki, frontProxy } = parts.cluster
  const callers = [frontProxy.cert, pki.adminCert].map((pem) => new X509Certificate(pem).fingerprint256)
  const server = createServer({
    ca: [frontProxy.ca, pki.caCert],
    cert: pki.servingCert,
    key: pki.servingKey,
    requestCert: true,
  })
  // Only the two client certificates that the API server uses are accepted. The CA also signs certificates for the
  // cluster's users, who could otherwise bypass the API server's authorization.
  const isApiServer = ({ socket }: IncomingMessage): boolean =>
    callers.includes((socket as TLSSocket).getPeerCertificate().fingerprint256)
  // Idle connections are never closed, because the API server does not retry a POST that it sent on a connection which was just closing.
  server.keepAliveTimeout = 0
  server.on('request', async (request, response) => {
    const [code, body] = isApiServer(request)
      ? await answer(parts, request).catch((error: unknown) => failure(500, 'InternalError', errorMessage(error)))
      : failure(403, 'Forbidden', "only the cluster's API server may call this API")
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => socket.destroy())
    const [name = ''] = segmentsAfter(NODE_API.machines, request)
    const root = parts.workers.has(name) ? parts.workers.get(name)?.liveRoot : ''
    if (!isApiServer(request)) socket.destroy()
    else if (root !== undefined) serveCtr(request, head, root)
    else {
      const body = JSON.stringify({ message: `it is off; run \`kobe node power start ${name}\` first` })
      socket.end(`HTTP/1.1 409 Conflict\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
    }
  })
  await once(server.listen(OWN_APIS_PORT, '127.0.0.1'), 'listening')
}

async function answer(parts: Parts, request: IncomingMessage): Promise<Answer> {
  const [path = ''] = (request.url ?? '').split('?')
  if (path.startsWith(METRICS_ROOT)) return await answerMetrics(parts.metrics, request)
  if (path.startsWith(NODE_API.drills)) return await answerDrill(parts, request)
  if (request.method === 'POST') return await switchPower(parts, request)
  switch (path) {
    case NODE_API.root:
      return [200, DISCOVERY]
    case NODE_API.report:
      return [200, await parts.review.report(true)]
    case NODE_API.isolatedPods:
      return [200, await parts.review.networkPolicies.isolatedPods()]
    case NODE_API.logs:
      return [200, (await Promise.all(parts.cluster.machines.map(logsOf))).flat()]
    case NODE_API.health:
      return [...parts.workers.values()].every(({ liveRoot }) => liveRoot)
        ? [200, {}]
        : failure(503, 'ServiceUnavailable', 'a worker is off')
    default:
      return NOT_FOUND
  }
}

async function switchPower({ workers, drills }: Parts, request: IncomingMessage): Promise<Answer> {
  const [name = '', word] = segmentsAfter(NODE_API.machines, request)
  const verb = POWER_VERBS.find((known) => known === word)
  const worker = workers.get(name)
  if (verb === undefined) return NOT_FOUND
  if (worker === undefined)
    return failure(
      400,
      'BadRequest',
      `it is not a worker; this cluster has ${[...workers.keys()].join(', ') || 'none'}`,
    )
  if (verb !== 'start') drills.notePowerCut(name)
  return [200, await worker.switch(verb)]
}

async function answerDrill({ drills, workers }: Parts, request: IncomingMessage): Promise<Answer> {
  const [id = ''] = segmentsAfter(NODE_API.drills, request)
  if (request.method === 'POST') {
    const [off] = [...workers].find(([, { liveRoot }]) => liveRoot === undefined) ?? []
    if (off) return failure(400, 'BadRequest', `${off} is off; run \`kobe node power start ${off}\` first`)
    const refusal = await drills.start(id, (await json(request)) as DrillRequest)
    return refusal === undefined ? [200, {}] : failure(400, 'BadRequest', refusal)
  }
  if (!drills.renew(id)) return NOT_FOUND
  return [200, (request.method === 'DELETE' && (await drills.end())) || {}]
}
