/**
 * Manages the token with which a bound lease reaches its cluster. It is stored in the Secret `<lease>-connect-token`,
 * which the lease owns. The Secret is created here if the lease controller has not created it yet. If two writers race
 * to create it, the loser reads the winner's.
 */
import { hash } from 'node:crypto'
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CONNECT_TOKEN_KEY, connectTokenSecretName } from '../../api/v1alpha1/labels.ts'
import { isTokenOf, renderToken, TOKEN_BYTES } from '../../core/lease/token-secret.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import { secretText } from '../../kube/secret-data.ts'
import type { HttpDeps } from '../deps.ts'

export interface ConnectTokens {
  /** Returns the lease's token, or undefined if it has none. */
  find(lease: ClusterLease): Promise<string | undefined>
  /** Like `find`, but asks the API server, because another replica may have just replaced the token. */
  reread(lease: ClusterLease): Promise<string | undefined>
  /** Gives the lease a new token. Throws `KubeError`. */
  replace(lease: ClusterLease): Promise<void>
  /** Reports whether the lease is known to have another token than this one. */
  isReplaced(lease: ClusterLease, token: string): boolean
  /** Calls `listener` with the name of each lease whose token may have changed. Returns the unsubscribe function. */
  onChange(listener: (leaseName: string) => void): () => void
  /** Returns the lease's token, creating it if needed. Throws `KubeError`. */
  ensure(lease: ClusterLease): Promise<string>
  /** Returns the name of the lease that a token was made for. Use it only for routing, and authorize the request with `find`. */
  leaseOf(token: string): string | undefined
  close(): void
}

type Deps = Pick<HttpDeps, 'client' | 'namespace' | 'random'> & { readonly cache: HttpDeps['caches']['secrets'] }

export function createConnectTokens({ client, cache, namespace, random }: Deps): ConnectTokens {
  /** The Secrets that this replica has created or read directly, by name. Each is kept until the cache shows it. */
  const own = new Map<string, Secret>()
  const index = createTokenIndex()
  const unsubscribe = cache.on(({ type, object, old }) => {
    own.delete(object.metadata.name)
    if (old !== undefined) index.update(old, false)
    index.update(object, type !== 'DELETED')
  })

  const known = (lease: ClusterLease): Secret | undefined => {
    const name = connectTokenSecretName(lease.metadata.name)
    const secret = cache.get(namespace, name) ?? own.get(name)
    return secret !== undefined && isTokenOf(secret, lease) ? secret : undefined
  }
  const read = async (lease: ClusterLease): Promise<Secret | undefined> => {
    const name = connectTokenSecretName(lease.metadata.name)
    try {
      const secret = await client.get(SECRETS, { name, namespace })
      own.set(name, secret)
      return isTokenOf(secret, lease) ? secret : undefined
    } catch (error) {
      if (isKubeError(error, 'NotFound')) return undefined
      throw error
    }
  }
  const create = async (lease: ClusterLease): Promise<Secret | undefined> => {
    try {
      const secret = await client.create(SECRETS, renderToken(lease, random.hex(TOKEN_BYTES)))
      own.set(secret.metadata.name, secret)
      index.update(secret, true)
      return secret
    } catch (error) {
      if (isKubeError(error, 'AlreadyExists')) return await read(lease)
      throw error
    }
  }
  const reread = async (lease: ClusterLease): Promise<Secret | undefined> => {
    const secret = await read(lease)
    if (secret !== undefined) remember(secret)
    return secret
  }
  const remember = (secret: Secret): void => {
    // The cache shows a recorded Secret until its watch has caught up, so no copy has to be kept beside it.
    cache.record(secret)
    own.delete(secret.metadata.name)
    index.update(secret, true)
  }
  return {
    reread: async (lease) => tokenIn(await reread(lease)),
    async replace(lease) {
      const secret = await read(lease)
      // A lease without a Secret has no token that works, and gets a new one when it is next asked for.
      if (secret === undefined) return
      const { data } = renderToken(lease, random.hex(TOKEN_BYTES))
      remember(await client.patch(SECRETS, refOf(secret), { type: 'merge', body: { metadata: fenceOf(secret), data } }))
    },
    isReplaced: (lease, token) => (tokenIn(known(lease)) ?? token) !== token,
    onChange: (listener) =>
      cache.on(({ object }) => {
        const lease = leaseNameIn(object)
        if (lease !== undefined) listener(lease)
      }),
    find: async (lease) => tokenIn(known(lease) ?? (await read(lease))),
    async ensure(lease) {
      const token = tokenIn(known(lease) ?? (await create(lease)))
      if (token === undefined)
        throw new Error(
          `Secret ${connectTokenSecretName(lease.metadata.name)} belongs to another lease or holds no token`,
        )
      return token
    },
    leaseOf: index.leaseOf,
    close() {
      unsubscribe()
      own.clear()
    },
  }
}

/** Creates an index from tokens to lease names. It is keyed by digest, so that the time of a lookup reveals nothing about a token. */
function createTokenIndex() {
  const leases = new Map<string, string>()
  return {
    leaseOf: (token: string) => leases.get(hash('sha256', token)),
    update(secret: Secret, exists: boolean): void {
      const lease = leaseNameIn(secret)
      const token = tokenIn(secret)
      if (lease === undefined || token === undefined) return
      if (exists) leases.set(hash('sha256', token), lease)
      else leases.delete(hash('sha256', token))
    },
  }
}

const leaseNameIn = ({ metadata }: Secret): string | undefined =>
  metadata.ownerReferences?.find(({ kind }) => kind === 'ClusterLease')?.name

function tokenIn(secret: Secret | undefined): string | undefined {
  return secretText(secret, CONNECT_TOKEN_KEY)
}
