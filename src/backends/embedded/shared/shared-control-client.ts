/** Sends the launcher's requests to the process that hosts shared members. `shared-protocol.ts` defines the requests. */
import { text } from 'node:stream/consumers'
import { nodeHttp } from '../../../net/node-http.ts'
import type { MemberRequest } from './shared-protocol.ts'

interface SharedControlClient {
  /** Sends a request and returns the HTTP status. Rejects if there is no answer. */
  post(socket: string, path: '/start' | '/stop', body: MemberRequest): Promise<number>
  close(): void
}

/**
 * The time after which a request counts as unanswered. Starting a member normally takes far less, so a process that is
 * silent this long has probably hung.
 */
const defaultTimeoutMs = 10_000

export function createSharedControlClient(timeoutMs = defaultTimeoutMs): SharedControlClient {
  const agent = new nodeHttp.Agent({ keepAlive: true, maxSockets: 8 })
  return {
    post: (socketPath, path, body) =>
      new Promise((resolve, reject) => {
        const options = { socketPath, path, method: 'POST', agent, signal: AbortSignal.timeout(timeoutMs) }
        const sent = nodeHttp.request(options, (response) => {
          text(response).then(() => resolve(response.statusCode ?? 0), reject)
        })
        sent.on('error', reject)
        sent.end(JSON.stringify(body))
      }),
    close: () => agent.destroy(),
  }
}
