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
import { isKubeError } from '../../kube/errors.ts'
import { secretText } from '../../kube/secret-data.ts'
import type { HttpDeps } from '../deps.ts'

export interface ConnectTokens {
  /** Returns the lease's token, or undefined if it has none. */
  find(lease: ClusterLease): Promise<string | undefined>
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
  const unsubscribe = cache.on(({ type, object }) => {
    own.delete(object.metadata.name)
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
  return {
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
      const lease = secret.metadata.ownerReferences?.find(({ kind }) => kind === 'ClusterLease')?.name
      const token = tokenIn(secret)
      if (lease === undefined || token === undefined) return
      if (exists) leases.set(hash('sha256', token), lease)
      else leases.delete(hash('sha256', token))
    },
  }
}

function tokenIn(secret: Secret | undefined): string | undefined {
  return secretText(secret, CONNECT_TOKEN_KEY)
}
