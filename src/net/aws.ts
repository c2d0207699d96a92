/** How every client of the AWS SDK connects. On its own, the SDK ignores the system's CAs and proxies, and waits for minutes. */
import { Agent } from 'node:https'
import { createSecureContext } from 'node:tls'
import { nodeHttp } from './node-http.ts'
import { throughProxy } from './proxy-agent.ts'
import { environmentProxy, systemTrust } from './request.ts'
import { systemCertificates } from './system-ca.ts'

const TIMEOUTS = {
  // These are short because ending a lease waits for an upload. Only silence counts, so a large file may take longer.
  storage: { connectionTimeout: 3000, socketTimeout: 5000 },
  compute: { connectionTimeout: 5000, requestTimeout: 15_000, throwOnRequestTimeout: true },
}

/** The SDK's own defaults. */
const POOL = { keepAlive: true, maxSockets: 50 }

/** The `requestHandler` of one client. `extraCa`, in PEM, is trusted besides the system's CAs. */
export function awsRequestHandler(use: keyof typeof TIMEOUTS, { extraCa = '', skipVerification = false } = {}) {
  const trust =
    extraCa === '' ? systemTrust() : { secureContext: createSecureContext({ ca: [...systemCertificates(), extraCa] }) }
  return {
    ...TIMEOUTS[use],
    httpAgent: throughProxy(new nodeHttp.Agent(POOL), environmentProxy),
    httpsAgent: throughProxy(new Agent({ ...POOL, ...trust, rejectUnauthorized: !skipVerification }), environmentProxy),
  }
}
