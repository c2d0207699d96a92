import { KobeError } from './errors.ts'
import { type ApiTarget, exchange } from './transport.ts'

export const PROBE_TIMEOUT_MS = 5_000

/** Asks a leased cluster for its version, with the lease's own token. Returns the HTTP status, or 0 without a response. */
export async function probeCluster(target: ApiTarget, id: string, token: string): Promise<number> {
  const request = { method: 'GET', path: `/connect/${encodeURIComponent(id)}/version`, timeoutMs: PROBE_TIMEOUT_MS }
  try {
    return (await exchange({ ...target, token }, request)).status
  } catch (error) {
    if (error instanceof KobeError) return 0
    throw error
  }
}
