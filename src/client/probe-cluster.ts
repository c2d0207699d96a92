import { isRecord } from '../base/is-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { KobeError } from './errors.ts'
import { type ApiResponse, type ApiTarget, exchange } from './transport.ts'

/** The address and credentials of a leased cluster, from the lease's kubeconfig. */
export interface ClusterAccess {
  readonly server: string
  /** The CA certificate as base64-encoded PEM. If it is undefined, the system's CAs are used. */
  readonly caData: string | undefined
  readonly token: string
}

export const PROBE_TIMEOUT_MS = 5_000

export interface Probe {
  /** The state of the cluster. `unknown` means that Kobe's proxy could not be reached, so the cluster may be up or down. */
  readonly state: 'up' | 'down' | 'ended' | 'unknown'
  /** The message in the error response, which kubectl would show. */
  readonly message?: string | undefined
}

/** The statuses with which Kobe answers the kubeconfig of a lease that has ended: Unauthorized, Conflict and Gone. */
const ENDED_STATUSES = [401, 409, 410]
const DOWN_STATUSES = [502, 503, 504]

export const targetOf = ({ server, caData, token }: ClusterAccess): ApiTarget =>
  omitUndefined({
    endpoint: server,
    source: 'the kubeconfig',
    token,
    ca: caData && Buffer.from(caData, 'base64').toString(),
  })

/** Asks a leased cluster for its version, as kubectl would. */
export async function probeCluster(access: ClusterAccess): Promise<Probe> {
  if (!URL.canParse(access.server)) return { state: 'unknown' }
  try {
    const request = { method: 'GET', path: '/version', timeoutMs: PROBE_TIMEOUT_MS }
    return probeOf(await exchange(targetOf(access), request))
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    // If Kobe accepted the connection but did not answer, it was waiting for the cluster, so the cluster counts as down.
    return { state: isRecord(error.cause) && error.cause['connected'] === true ? 'down' : 'unknown' }
  }
}

function probeOf({ status, body }: ApiResponse): Probe {
  const message = isRecord(body) && typeof body['message'] === 'string' ? body['message'] : undefined
  if (ENDED_STATUSES.includes(status)) return { state: 'ended', message }
  return { state: DOWN_STATUSES.includes(status) ? 'down' : 'up', message }
}
