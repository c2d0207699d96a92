/**
 * Gives `kobe with-lease --local` its lease before the operator has started. The cluster starts at once, and the
 * lease's name, token and expiry are chosen in advance. When the operator starts, the request goes through normal
 * admission, and the pool adopts the running cluster as its first member.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { SECRETS } from '../../../../api/builtin/core.ts'
import { parseDuration } from '../../../../api/duration.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import type { ClusterPool } from '../../../../api/v1alpha1/cluster-pool.ts'
import { instanceName } from '../../../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../../api/v1alpha1/resources.ts'
import type { MemberTarget } from '../../../../backends/backend.ts'
import type { EmbeddedBackend } from '../../../../backends/embedded/embedded-backend.ts'
import type { Input, KobeApi } from '../../../../client/api.ts'
import { DEFAULT_IDLE_TIMEOUT } from '../../../../client/keep-alive.ts'
import { type UsableLease, waitForLease } from '../../../../client/wait-for-lease.ts'
import type { ControllerCaches } from '../../../../controllers/deps.ts'
import { leaseNameOf } from '../../../../core/lease/admission/decide.ts'
import { renderToken, TOKEN_BYTES } from '../../../../core/lease/token-secret.ts'
import { type Guest, parseGuest } from '../../../../http/connect/guest.ts'
import { renderLeaseKubeconfig } from '../../../../http/leases/lease-kubeconfig.ts'
import { keyHash } from '../../../../http/leases/lease-request.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { ADMIN } from '../../../local-kobe/seed.ts'
import { UserError } from '../../../user-error.ts'

type Request = Input<'createLease'>

export interface EarlyLease {
  readonly id: string
  readonly token: string
  readonly guest: Guest
  /** The lease as the operator's API would return it. */
  readonly view: UsableLease
  /** Returns a backend for the operator that adopts the running cluster as the first member it is asked for. */
  handOver(client: KubeClient): EmbeddedBackend
  /**
   * Creates the lease through the operator's API, and resolves once the operator has bound it. `api` must address the
   * operator directly, and not the ports that `--local` opens in front of it.
   */
  admit(api: KobeApi, client: KubeClient, caches: ControllerCaches): Promise<void>
}

interface EarlyOptions {
  readonly backend: EmbeddedBackend
  readonly pool: Pick<ClusterPool, 'spec'>
  readonly namespace: string
  readonly publicUrl: string
  readonly tls: { readonly ca: string }
}

/**
 * Returns true if the request has only a pool, an idempotency key, the promise to wait and the default idle timeout. Admission may refuse or
 * change any other field, so a request with one must wait for the operator.
 */
export function cannotBeRefused({ body }: Request): boolean {
  const { profile, idempotencyKey, idle_timeout, awaited, ...others } = body
  return idle_timeout === DEFAULT_IDLE_TIMEOUT && Object.keys(others).length === 0
}

export async function startEarlyLease(
  request: Request,
  options: EarlyOptions,
  signal: AbortSignal,
): Promise<EarlyLease> {
  const { backend, pool, namespace } = options
  const profile = request.body.profile ?? ''
  const id = leaseNameOf(keyHash({ type: ADMIN, identity: ADMIN }, request.body.idempotencyKey ?? ''))
  const clusterName = instanceName(profile, 1)
  const token = randomBytes(TOKEN_BYTES).toString('hex')
  const member = {
    namespace,
    name: clusterName,
    uid: randomUUID(),
    backend: pool.spec.backend,
    cluster: pool.spec.cluster,
  }
  await startMember(backend, member, signal)
  const now = Date.now()
  const times = { boundAt: formatTimestamp(now), expiresAt: formatTimestamp(now + (parseDuration(pool.spec.ttl) ?? 0)) }
  const kubeconfig = renderLeaseKubeconfig({ ...options, caPem: options.tls.ca, leaseName: id, clusterName, token })
  const view: UsableLease = {
    id,
    phase: 'Bound',
    profile,
    cluster_name: clusterName,
    expires_at: times.expiresAt,
    ttl: pool.spec.ttl,
    kubeconfig,
  }
  const created = Promise.withResolvers<unknown>()
  let adopted: Promise<void> | undefined

  /**
   * Stores the token that the job already uses as the lease's Secret, and gives the running cluster the new member's
   * UID. The operator would create another token when it binds the lease, but it cannot bind before this function
   * returns.
   */
  async function adopt(client: KubeClient, { name, uid }: MemberTarget): Promise<void> {
    await created.promise
    await client.create(SECRETS, renderToken(await client.get(CLUSTER_LEASES, { namespace, name: id }), token))
    await backend.reassign(name, uid)
  }

  return {
    id,
    token,
    guest: parseGuest(await backend.kubeconfig(member)),
    view,
    handOver: (client) => ({
      ...backend,
      async ensure(target) {
        adopted ??= adopt(client, target)
        await adopted
        return await backend.ensure(target)
      },
    }),
    async admit(api, client, caches) {
      created.resolve(await api.call('createLease', request))
      const bound = await waitForLease(api, id, { timeoutMs: 60_000 })
      // If the lease was bound to another cluster, the pool has replaced the early one. The lease is then released, so
      // that the command does not continue on an empty cluster.
      if (bound.cluster_name !== clusterName) return await api.call('releaseLease', { params: { id } })
      // The lease's times are set back to when the command got its cluster, which was before the operator bound it.
      const patch = { type: 'merge', body: { status: times } } as const
      caches.leases.record(
        await client.patch(CLUSTER_LEASES, { namespace, name: id }, patch, { subresource: 'status' }),
      )
    },
  }
}

async function startMember(backend: EmbeddedBackend, target: MemberTarget, signal: AbortSignal): Promise<void> {
  const aborted = once(signal, 'abort')
  for (;;) {
    signal.throwIfAborted()
    const changed = Promise.withResolvers<unknown>()
    const unsubscribe = backend.subscribe(changed.resolve)
    const { state, message } = await backend.ensure(target)
    if (state === 'Provisioning') await Promise.race([changed.promise, aborted])
    unsubscribe()
    if (state === 'Running') return
    if (state !== 'Provisioning') throw new UserError('the cluster did not start', { why: message })
  }
}
