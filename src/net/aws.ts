/** Configures the connections of all AWS SDK clients. By default, the SDK ignores the system's CAs and proxies, and waits for minutes. */
import { Agent } from 'node:https'
import { createSecureContext } from 'node:tls'
import { nodeHttp } from './node-http.ts'
import { throughProxy } from './proxy-agent.ts'
import { environmentProxy, systemTrust } from './request.ts'
import { systemCertificates } from './system-ca.ts'

const TIMEOUTS = {
  // Storage timeouts are short because ending a lease waits for an upload. They count only idle time, so a large file may take longer.
  storage: { connectionTimeout: 3000, socketTimeout: 5000 },
  compute: { connectionTimeout: 5000, requestTimeout: 15_000, throwOnRequestTimeout: true },
}

/** The connection pool's settings, which equal the SDK's own defaults. */
const POOL = { keepAlive: true, maxSockets: 50 }

/** Returns the `requestHandler` option for an AWS SDK client. `extraCa`, in PEM, is trusted in addition to the system's CAs. */
export function awsRequestHandler(use: keyof typeof TIMEOUTS, { extraCa = '', skipVerification = false } = {}) {
  const trust =
    extraCa === '' ? systemTrust() : { secureContext: createSecureContext({ ca: [...systemCertificates(), extraCa] }) }
  return {
    ...TIMEOUTS[use],
    httpAgent: throughProxy(new nodeHttp.Agent(POOL), environmentProxy),
    httpsAgent: throughProxy(new Agent({ ...POOL, ...trust, rejectUnauthorized: !skipVerification }), environmentProxy),
  }
}
