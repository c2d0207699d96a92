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
import { fencedPatch } from '../../kube/fenced-patch.ts'
import { createIfMissing } from '../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'

export const ADMIN = LOCAL_ADMIN
const ADMIN_SECRET = 'kobe-local-admin'
/** The default pool. */
export const FIRST_POOL = 'ci-small'

/** A pool that runs containers has a name of its own, so that a policy which names the default pool does not grant it. */
export const firstPoolName = ({ containers }: Pick<FirstPoolOptions, 'containers'>): string =>
  containers ? 'containers' : FIRST_POOL

export async function ensureNamespace(client: KubeClient, name: string): Promise<void> {
  try {
    await createIfMissing(client, NAMESPACES, { metadata: { name } })
  } catch (error) {
    if (!isKubeError(error, 'Forbidden') || !(await hasNamespace(client, name))) throw error
  }
}

/** The host refuses a create without the right even if the namespace exists. One that cannot be read counts as missing. */
async function hasNamespace(client: KubeClient, name: string): Promise<boolean> {
  try {
    await client.get(NAMESPACES, { name })
    return true
  } catch (error) {
    if (isKubeError(error, 'Forbidden', 'NotFound')) return false
    throw error
  }
}

/** The user who runs `kobe up` has all permissions on every cluster. */
export const ADMIN_RULE: AccessRule = {
  pools: ['*'],
  maxTtl: '24h',
  maxConcurrentLeases: 100,
  maxExtensions: 10,
  // `inspect` opens the Secrets of others, so nobody gets it unasked.
  leases: ['view', 'release'],
  quarantine: [...QUARANTINE_VERBS],
  upgrades: [...UPGRADE_VERBS],
  clusters: [{ names: ['*'], verbs: [...CLUSTER_VERBS] }],
}

/**
 * Returns the token. It survives restarts; edit the Secret to rotate it. `caches` are those of an operator that already runs, which
 * would otherwise refuse the token until its watches deliver both objects.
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
  await grantNewPermissions(client, namespace)
  const secret = await client.get(SECRETS, { name: ADMIN_SECRET, namespace })
  caches?.secrets.record(secret)
  caches?.policies.record(await client.get(ACCESS_POLICIES, { name: ADMIN, namespace }))
  return secretText(secret, 'token') ?? ''
}

/** Adds permissions to a policy stored before they existed. Leaves explicit ones unchanged. */
async function grantNewPermissions(client: KubeClient, namespace: string): Promise<void> {
  const policy = await client.get(ACCESS_POLICIES, { name: ADMIN, namespace })
  const [first, ...others] = policy.spec.rules
  if (first === undefined) return
  const rules: AccessRule[] = [{ ...ADMIN_RULE, ...first }, ...others]
  const patch = fencedPatch(policy, { spec: { ...policy.spec, rules } })
  if (patch !== undefined) await client.patch(ACCESS_POLICIES, { name: ADMIN, namespace }, patch)
}

/** The fields of `spec.backend.embedded` with these names. */
export interface CheckChoice {
  readonly assumePresent?: string[]
  readonly assumeReady?: string[]
  readonly declaredOnly?: true
  readonly failOnReferences?: true
}

export interface PoolChoice {
  /** The path of a ClusterPool's manifest. */
  readonly poolFile?: string | undefined
  readonly strict?: boolean | undefined
  readonly containers?: true | undefined
  /** An exact version. It implies `containers`. */
  readonly kubernetes?: string | undefined
  readonly nodes?: number | undefined
  /** Only `with-lease` has flags for these. */
  readonly checks?: CheckChoice | undefined
}

/** The fields of `spec.backend.embedded` that the flags set, apart from `checks`. */
export const chosenFields = ({
  strict,
  containers,
  kubernetes,
  nodes,
}: PoolChoice): Partial<NonNullable<Backend['embedded']>> => ({
  ...(strict && { strict }),
  ...(containers && { workloads: 'containers' }),
  ...(kubernetes && { controlPlane: 'upstream' }),
  ...(nodes && { nodes }),
})

interface FirstPoolOptions extends PoolChoice {
  readonly namespace: string
  readonly storage: 'sqlite' | 'memory'
  readonly version: string
  /** Default: a fixed size of two. */
  readonly sizing?: { readonly size: number; readonly maxClusters: number; readonly queueTimeout: string }
}

/**
 * Creates the pool with the fallback, so that a broken edit does not leave jobs without clusters. An existing pool is not changed.
 * `firstPool` itself has no fallback, because nobody can edit the pool of `--local`.
 */
export async function ensureFirstPool(client: KubeClient, options: FirstPoolOptions): Promise<void> {
  const pool = firstPool(options)
  const spec = { ...pool.spec, upgradePolicy: { fallback: 'LastWorking' } } as const
  await createIfMissing(client, CLUSTER_POOLS, withClusterPoolDefaults({ ...pool, spec }))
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
          ...chosenFields(choice),
        },
      },
      cluster: { version: choice.kubernetes ?? version },
    },
  })
}
