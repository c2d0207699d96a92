/** Stands before an API server as its authentication: a request with a valid bearer token goes on as the administrator's. */
import { once } from 'node:events'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { connectionOf } from '../../../src/kube/client/kube-client.ts'
import { createTestCertificates } from '../fixtures/certificates.ts'

const UNAUTHORIZED = {
  kind: 'Status',
  apiVersion: 'v1',
  status: 'Failure',
  message: 'Unauthorized',
  reason: 'Unauthorized',
  code: 401,
}

export async function startTokenGate(kubeconfig: string, isValid: (token: string) => boolean | Promise<boolean>) {
  const behind = connectionOf({ kubeconfig })
  const { headers: own, ...keyPair } = await behind.credentials()
  const certificates = await createTestCertificates()
  const server = createServer(certificates.server, (incoming, response) => {
    const { authorization = '', host: _, ...headers } = incoming.headers
    const pass = (isAllowed: boolean): unknown => {
      if (!isAllowed)
        return response.writeHead(401, { 'content-type': 'application/json' }).end(JSON.stringify(UNAUTHORIZED))
      const options = { ...behind.trust, ...keyPair, method: incoming.method, headers: { ...headers, ...own } }
      const outgoing = request(behind.server + incoming.url, options, (answer) => {
        response.writeHead(answer.statusCode!, answer.headers).flushHeaders()
        pipeline(answer, response, () => undefined)
      })
      return pipeline(incoming, outgoing, (error) => error && response.destroy())
    }
    Promise.resolve(isValid(authorization.replace('Bearer ', ''))).then(pass, () => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    /** The cluster's entry in a kubeconfig. */
    cluster: { server: url, 'certificate-authority-data': btoa(certificates.ca) },
    async [Symbol.asyncDispose]() {
      server.closeAllConnections()
      await once(server.close(), 'close')
    },
  }
}
