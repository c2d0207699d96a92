import { isRecord } from '../base/is-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { KobeError } from './errors.ts'
import { exchange } from './transport.ts'

/** From a lease's kubeconfig. */
export interface ClusterAccess {
  readonly server: string
  /** PEM in base64. Absent: the system's CAs. */
  readonly caData: string | undefined
  readonly token: string
}

export const PROBE_TIMEOUT_MS = 5_000

/**
 * Asks a leased cluster for its version, as kubectl would. Returns the HTTP status: 504 also if Kobe accepts the request
 * and stays silent, and undefined if Kobe cannot be reached, which says nothing about the cluster.
 */
export async function probeCluster({ server, caData, token }: ClusterAccess): Promise<number | undefined> {
  if (!URL.canParse(server)) return undefined
  const ca = caData && Buffer.from(caData, 'base64').toString()
  try {
    const request = { method: 'GET', path: '/version', timeoutMs: PROBE_TIMEOUT_MS }
    return (await exchange(omitUndefined({ endpoint: server, source: 'the kubeconfig', token, ca }), request)).status
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return isRecord(error.cause) && error.cause['connected'] === true ? 504 : undefined
  }
}
