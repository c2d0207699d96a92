/**
 * Prevents the replay of SSH signatures by recording the nonces that each key has used. There is one ConfigMap per key,
 * which all replicas update with a resourceVersion precondition, so if two replicas get the same signature, only one
 * can record it. Requests that arrive during a write are recorded together in the next write.
 */

import { hash } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap } from '../../../api/builtin/core.ts'
import { ownerReference } from '../../../api/resource.ts'
import type { AccessPolicy } from '../../../api/v1alpha1/access-policy.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { ACCESS_POLICIES } from '../../../api/v1alpha1/resources.ts'
import { createKeyedQueue } from '../../../base/keyed-queue.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError } from '../../errors.ts'

/** How long a nonce is remembered. This is twice as long as a signature is accepted, because the clocks of replicas may differ. */
const KEPT_SECONDS = 60
const MAX_NONCES = 4_096
const ATTEMPTS = 8

type Deps = Pick<HttpDeps, 'client' | 'clock' | 'namespace'>
type Outcome = 'taken' | 'used' | 'busy'

interface NonceUse {
  readonly fingerprint: string
  readonly nonce: string
  /** The time of the signature, in epoch seconds. */
  readonly signedAt: number
  /** The AccessPolicies that list the key. They own the key's ConfigMap, which is garbage-collected when the last of them is deleted. */
  readonly owners: readonly AccessPolicy[]
}

interface Batch {
  readonly uses: NonceUse[]
  readonly outcomes: Promise<readonly Outcome[]>
}

/**
 * Returns a function that records a nonce and resolves to false if the nonce was used before. That function throws
 * `ApiError` `server_busy` if the nonce cannot be recorded, as when the key signs too many requests. It throws a
 * `KubeError` if the API server fails.
 */
export function createNonces(deps: Deps): (use: NonceUse) => Promise<boolean> {
  const waiting = new Map<string, Batch>()
  const writes = createKeyedQueue()
  const open = (fingerprint: string): Batch => {
    const uses: NonceUse[] = []
    const outcomes = writes.run(fingerprint, () => {
      waiting.delete(fingerprint)
      return record(deps, fingerprint, uses)
    })
    waiting.set(fingerprint, { uses, outcomes })
    return { uses, outcomes }
  }
  return async (use) => {
    const { uses, outcomes } = waiting.get(use.fingerprint) ?? open(use.fingerprint)
    const index = uses.push(use) - 1
    const outcome = (await outcomes)[index]
    if (outcome !== 'busy') return outcome === 'taken'
    const detail = `This key signs too many requests; at most ${MAX_NONCES} are accepted in ${KEPT_SECONDS} s`
    throw new ApiError('server_busy', { detail, retryAfterSeconds: 1 })
  }
}

async function record({ client, clock, namespace }: Deps, fingerprint: string, uses: readonly NonceUse[]) {
  const ref = { name: `kobe-nonces-${hash('sha256', fingerprint).slice(0, 16)}`, namespace }
  const ownerReferences = uses[0]?.owners.map(({ metadata }) => ownerReference(ACCESS_POLICIES, metadata)) ?? []
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const stored = await client.get(CONFIG_MAPS, ref).catch(ignore('NotFound'))
    const { data, outcomes } = withUses(stored, uses, clock.now() / 1000)
    if (!outcomes.includes('taken')) return outcomes
    const metadata = { ...ref, labels: { [Label.managedBy]: OPERATOR_NAME }, ...stored?.metadata, ownerReferences }
    const write = client[stored === undefined ? 'create' : 'replace'](CONFIG_MAPS, { metadata, data })
    if (await write.catch(ignore('Conflict', 'AlreadyExists', 'NotFound'))) return outcomes
    // The retry waits for a random time, because otherwise a busy replica could win every write conflict.
    await clock.after(Math.random() * 5 * 2 ** attempt)
  }
  return uses.map((): Outcome => 'busy')
}

/**
 * Returns the ConfigMap's data with expired nonces removed and new ones added, and the outcome of each use. The data
 * maps the digest of each nonce to the time of its signature.
 */
function withUses(stored: ConfigMap | undefined, uses: readonly NonceUse[], nowSeconds: number) {
  const isKept = (signedAt: number) => signedAt + KEPT_SECONDS > nowSeconds
  const live = new Map(Object.entries(stored?.data ?? {}).filter(([, signedAt]) => isKept(Number(signedAt))))
  const outcomes = uses.map(({ nonce, signedAt }): Outcome => {
    const digest = hash('sha256', nonce).slice(0, 20)
    if (live.has(digest)) return 'used'
    // A signature that has grown too old while Kobe waited for the API server is refused, because an earlier use of its
    // nonce may already have expired from the ConfigMap.
    if (live.size >= MAX_NONCES || !isKept(signedAt)) return 'busy'
    live.set(digest, String(signedAt))
    return 'taken'
  })
  return { data: Object.fromEntries(live), outcomes }
}

const ignore =
  (...codes: Parameters<typeof isKubeError>[1][]) =>
  (error: unknown): undefined => {
    if (!isKubeError(error, ...codes)) throw error
  }
