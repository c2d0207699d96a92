/** The objects that `kobe up` creates on a new host: the namespace, a local admin token with its policy, and a first pool. */

import { randomBytes } from 'node:crypto'
import { NAMESPACES, SECRETS } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import { type AccessRule, CLUSTER_VERBS, QUARANTINE_VERBS, UPGRADE_VERBS } from '../../api/v1alpha1/access-policy.ts'
import type { Backend } from '../../api/v1alpha1/backend.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { withClusterPoolDefaults } from '../../api/v1alpha1/defaults.ts'
import { ACCESS_POLICIES, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import type { ControllerCaches } from '../../controllers/deps.ts'
import { LOCAL_ADMIN } from '../../core/access/rule.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { createIfMissing } from '../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'
import { grantNewPermissions } from '../../migrations/format-6-admin-rule.ts'

export const ADMIN = LOCAL_ADMIN
const ADMIN_SECRET = 'kobe-local-admin'
/** The name of the default pool. */
export const FIRST_POOL = 'ci-small'

/**
 * Returns the name of the default pool. A pool that runs containers gets a different name, so that an AccessPolicy that
 * grants `ci-small` does not also grant the containers.
 */
export const firstPoolName = ({ containers }: Pick<FirstPoolOptions, 'containers'>): string =>
  containers ? 'containers' : FIRST_POOL

export async function ensureNamespace(client: KubeClient, name: string): Promise<void> {
  try {
    await createIfMissing(client, NAMESPACES, { metadata: { name } })
  } catch (error) {
    if (!isKubeError(error, 'Forbidden') || !(await hasNamespace(client, name))) throw error
  }
}

/**
 * Returns true if the namespace exists and can be read. It is checked after a Forbidden create, because the API server
 * gives that answer even if the namespace exists.
 */
async function hasNamespace(client: KubeClient, name: string): Promise<boolean> {
  try {
    await client.get(NAMESPACES, { name })
    return true
  } catch (error) {
    if (isKubeError(error, 'Forbidden', 'NotFound')) return false
    throw error
  }
}

/** The access rule of the user who runs `kobe up`. It covers every pool and every managed cluster. */
export const ADMIN_RULE: AccessRule = {
  pools: ['*'],
  maxTtl: '24h',
  maxConcurrentLeases: 100,
  maxExtensions: 10,
  // The verb `inspect` is deliberately left out, because it gives access to the Secrets in other users' clusters.
  leases: ['view', 'extend', 'release'],
  quarantine: [...QUARANTINE_VERBS],
  upgrades: [...UPGRADE_VERBS],
  clusters: [{ names: ['*'], verbs: [...CLUSTER_VERBS] }],
}

/**
 * Creates the local administrator's token and AccessPolicy if they are missing, and returns the token. The token
 * survives restarts; edit the Secret to rotate it. If an operator is already running, pass its `caches`, or it refuses
 * the token until its watches deliver both objects.
 */
export async function ensureLocalAdmin(
  client: KubeClient,
  namespace: string,
  caches?: ControllerCaches,
  fresh = randomBytes(32).toString('hex'),
): Promise<string> {
  await createIfMissing(client, SECRETS, {
    metadata: { name: ADMIN_SECRET, namespace },
    type: 'Opaque',
    data: encodeSecretData({ token: fresh }),
  })
  await createIfMissing(client, ACCESS_POLICIES, {
    metadata: { name: ADMIN, namespace },
    spec: {
      auth: { token: { secretRef: ADMIN_SECRET } },
      identity: ADMIN,
      rules: [ADMIN_RULE],
    },
  })
  await grantNewPermissions(client, { name: ADMIN, namespace }, ADMIN_RULE)
  const secret = await client.get(SECRETS, { name: ADMIN_SECRET, namespace })
  caches?.secrets.record(secret)
  caches?.policies.record(await client.get(ACCESS_POLICIES, { name: ADMIN, namespace }))
  return secretText(secret, 'token') ?? ''
}

/** The settings for checking simulated pods. Each sets the field of the same name in the pool's `spec.backend.embedded`. */
export interface CheckChoice {
  readonly assumePresent?: string[]
  readonly assumeReady?: string[]
  readonly declaredOnly?: true
  readonly failOnReferences?: true
}

export interface PoolChoice {
  /** The path of a ClusterPool's manifest. */
  readonly poolFile?: string | undefined
  /** True with `--strict`, and false with `--no-strict`. Both override a stored pool and a pool file. */
  readonly strict?: boolean | undefined
  /** Whether a pool file that does not set `strict` gets it. That is for the Kobe of one job, where no stored pool could roll. */
  readonly strictByDefault?: true | undefined
  readonly containers?: true | undefined
  /** The exact Kubernetes version of `--kubernetes`. Setting it implies `containers`. */
  readonly kubernetes?: string | undefined
  readonly nodes?: number | undefined
  readonly ignoreNetworkPolicies?: true | undefined
  /** The settings of `--assume-present` and related flags, which only `kobe with-lease` has. */
  readonly checks?: CheckChoice | undefined
}

/** Returns the fields of `spec.backend.embedded` that options such as `--strict` and `--containers` set. */
export const chosenFields = ({
  strict,
  containers,
  kubernetes,
  nodes,
  ignoreNetworkPolicies,
}: PoolChoice): Partial<NonNullable<Backend['embedded']>> => ({
  ...(strict && { strict }),
  ...(containers && { workloads: 'containers' }),
  ...(kubernetes && { controlPlane: 'upstream' }),
  ...(nodes && { nodes }),
  ...(ignoreNetworkPolicies && { networkPolicies: 'ignore' }),
})

interface FirstPoolOptions extends PoolChoice {
  readonly namespace: string
  readonly storage: 'sqlite' | 'memory'
  readonly version: string
  /** The pool's size, limit and queue timeout. Defaults to a fixed size of two. */
  readonly sizing?: { readonly size: number; readonly maxClusters: number; readonly queueTimeout: string }
}

/** Creates the default pool of `kobe up`, unless it exists. */
export async function ensureFirstPool(client: KubeClient, options: FirstPoolOptions): Promise<void> {
  await createIfMissing(client, CLUSTER_POOLS, firstPool(options))
}

export function firstPool({ namespace, storage, version, sizing, ...choice }: FirstPoolOptions): Draft<ClusterPool> {
  return withClusterPoolDefaults({
    metadata: { name: firstPoolName(choice), namespace },
    spec: {
      ...(sizing ?? { size: 2 }),
      backend: {
        type: 'embedded',
        embedded: {
          isolation: 'process',
          storage,
          ...choice.checks,
          ...chosenFields({ ...choice, strict: choice.strict ?? !choice.containers }),
        },
      },
      cluster: { version: choice.kubernetes ?? version },
    },
  })
}
