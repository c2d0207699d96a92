/** Requests to the JSON gateway that etcd serves on its client port. */
import { errorMessage } from '../../base/error-message.ts'
import { request } from '../../net/request.ts'

export interface EtcdAccess {
  readonly endpoints: readonly string[]
  /** In PEM. */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string } | undefined
}

const TIMEOUT_MS = 5000

/** `prefix` ends with a slash. @throws Error with the reason of each endpoint */
export async function countKeys(access: EtcdAccess, prefix: string): Promise<number> {
  const { count = 0 } = await send(access, 'range', { ...rangeOf(prefix), count_only: true })
  return Number(count)
}

/** `prefix` ends with a slash. @throws Error with the reason of each endpoint */
export async function deleteKeys(access: EtcdAccess, prefix: string): Promise<void> {
  await send(access, 'deleterange', rangeOf(prefix))
}

/** The character after the slash is `0`. */
const rangeOf = (prefix: string): object => ({ key: btoa(prefix), range_end: btoa(`${prefix.slice(0, -1)}0`) })

async function send({ endpoints, tls }: EtcdAccess, verb: string, body: object): Promise<{ count?: string }> {
  const failures: string[] = []
  for (const endpoint of endpoints) {
    try {
      const { status, text } = await request(new URL(`/v3/kv/${verb}`, endpoint).href, {
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(TIMEOUT_MS),
        maxResponseBytes: 65_536,
        // The members' API servers connect directly too.
        proxy: undefined,
        ...(tls && { ca: tls.ca, clientCertificate: { cert: tls.cert, key: tls.key } }),
      })
      const answer = status === 200 ? JSON.parse(text) : undefined
      if (answer?.header?.revision !== undefined) return answer
      failures.push(`${endpoint} answers HTTP ${status} ${text.trim().slice(0, 200)}`)
    } catch (error) {
      failures.push(`${endpoint}: ${errorMessage(error)}`)
    }
  }
  throw new Error(failures.join('; '))
}
