/** An HTTPS proxy in front of the managed cluster. It counts what the operator reads, and compresses as kube-apiserver does. */
import http, { type IncomingMessage, type ServerResponse } from 'node:http'
import https from 'node:https'
import { createGzip } from 'node:zlib'
import { sendStatus } from '../../../test/support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../../test/support/fixtures/certificates.ts'
import { kubeconfigText } from '../../../test/support/fixtures/kubeconfig.ts'
import { type ApiServer, listen } from './servers.ts'

export interface Front {
  readonly kubeconfig: string
  /** The bytes of all responses so far, before compression. */
  bytes(): number
  /** Ends the watches of pods as expired, and then refuses one page token. Resolves when pods are watched again. */
  expirePods(): Promise<void>
}

const EXPIRED = { type: 'ERROR', object: { kind: 'Status', status: 'Failure', code: 410, reason: 'Expired' } }

export async function startFront(cleanup: AsyncDisposableStack, { url, token, caPem }: ApiServer): Promise<Front> {
  const certificates = await createTestCertificates()
  const podWatches = new Map<ServerResponse, IncomingMessage>()
  let [bytes, refusesToken] = [0, false]
  let onPodWatch = (): void => undefined

  function answer(request: IncomingMessage, response: ServerResponse, upstream: IncomingMessage): void {
    const { pathname, searchParams: query } = new URL(request.url ?? '', url)
    const compresses = query.has('limit') && request.headers['accept-encoding'] === 'gzip'
    const headers = {
      'content-type': upstream.headers['content-type'],
      ...(compresses && { 'content-encoding': 'gzip' }),
    }
    response.writeHead(upstream.statusCode ?? 502, headers).flushHeaders()
    upstream.on('error', () => response.destroy())
    upstream.on('data', (chunk: Buffer) => {
      bytes += chunk.length
    })
    const body = compresses ? upstream.pipe(createGzip({ level: 1 })) : upstream
    body.pipe(response).on('close', () => upstream.destroy())
    if (!query.has('watch') || !pathname.endsWith('/pods')) return
    podWatches.set(
      response.on('close', () => podWatches.delete(response)),
      upstream,
    )
    if (!refusesToken) onPodWatch()
  }

  const server = https.createServer(certificates.server, (request, response) => {
    if (refusesToken && /\/pods\?.*continue=/.test(request.url ?? '')) {
      refusesToken = false
      return sendStatus(response, 410, 'Expired')
    }
    const headers = { ...request.headers, authorization: `Bearer ${token}`, 'accept-encoding': 'identity' }
    const relayed = (caPem ? https : http).request(url + request.url, { method: request.method, headers, ca: caPem })
    relayed.on('response', (upstream) => answer(request, response, upstream)).on('error', () => response.destroy())
    request.pipe(relayed)
  })
  const trust = { 'certificate-authority-data': btoa(certificates.ca) }
  return {
    kubeconfig: kubeconfigText(`https://127.0.0.1:${await listen(cleanup, server)}`, { token: 'bench' }, trust),
    bytes: () => bytes,
    expirePods: () =>
      new Promise((resolve) => {
        refusesToken = true
        onPodWatch = resolve
        for (const [response, upstream] of podWatches) {
          upstream.unpipe()
          response.end(`${JSON.stringify(EXPIRED)}\n`)
        }
      }),
  }
}
