/** Checks the health of a control plane with a GET of /readyz over verified TLS. */

import { Agent, type RequestOptions, request } from 'node:https'
import { codeOf } from '../../../base/error-code.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { ProbeResult } from '../../backend.ts'
import type { Credentials } from '../launcher.ts'

export const probeTimeoutMs = 5000

export interface HealthProbe {
  /** Requests `path`, which is `/readyz` by default, and reports healthy if the status is 200. */
  check(target: Credentials, path?: string): Promise<ProbeResult>
  close(): void
}

/** Creates a health probe that reuses its connections, because a TLS handshake costs a member more than the check itself. */
export function createHealthProbe(timeoutMs = probeTimeoutMs): HealthProbe {
  const agent = new Agent({ keepAlive: true, maxCachedSessions: 0 })
  return {
    async check({ url, pki }, path = '/readyz') {
      const signal = AbortSignal.timeout(timeoutMs)
      const options = { agent, ca: pki.caCert, cert: pki.adminCert, key: pki.adminKey, signal }
      try {
        const status = await statusOf(new URL(path, url), options)
        return status === 200 ? { healthy: true } : { healthy: false, message: `${path} answers ${status}` }
      } catch (error) {
        if (signal.aborted) return { healthy: false, message: `${path} did not answer within ${timeoutMs / 1000} s` }
        return { healthy: false, message: `${path}: ${errorMessage(error)}` }
      }
    },
    close: () => agent.destroy(),
  }
}

/**
 * Returns the status code of a GET. It retries once if the server has just closed a reused connection, because that
 * does not make the server unhealthy.
 */
async function statusOf(url: URL, options: RequestOptions): Promise<number> {
  const first = await send(url, options)
  if (typeof first === 'number') return first
  const second = await send(url, options)
  if (typeof second === 'number') return second
  throw second.error
}

type StaleConnection = { readonly error: Error }

function send(url: URL, options: RequestOptions): Promise<number | StaleConnection> {
  return new Promise((resolve, reject) => {
    const sent = request(url, options, (response) => {
      response.resume()
      response.once('end', () => resolve(response.statusCode ?? 0))
      response.once('error', reject)
    })
    sent.once('error', (error) => {
      const stale = sent.reusedSocket && ['ECONNRESET', 'EPIPE'].includes(codeOf(error))
      if (stale) resolve({ error })
      else reject(error)
    })
    sent.end()
  })
}
