/** How a lost replica looks to a client, which is routed to it until Kubernetes has noticed. */
import type { KobeError } from './errors.ts'
import { codeOf } from './transport.ts'

/** Long enough for a server restart, or for Kubernetes to notice a lost node. */
export const MAX_OUTAGE_MS = 75_000
/** For a request that is repeated if it fails, on top of its long poll. */
export const ATTEMPT_TIMEOUT_MS = 15_000

/** Not a refused or reset connection: a wrong port or scheme causes those too, and should fail quickly. */
export const isReplicaLost = (error: KobeError): boolean =>
  error.fromGateway || ['ETIMEDOUT', 'EHOSTUNREACH'].includes(codeOf(error.cause))
