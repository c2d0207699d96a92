/** Lists the bound leases of a `kobe up`, so that a start, stop or backup can tell the user which leases it affects. */

import { existsSync } from 'node:fs'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'
import { plural } from '../../base/plural.ts'
import { processEnv } from '../../config.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { createKubeClient } from '../../kube/client/kube-client.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import type { StateDir } from '../../operator/start/state-dir.ts'
import type { HeldLease } from './settings.ts'

const HOST_TIMEOUT_MS = 5_000
const KEEP_AFTER_LOSS_MS = 3_600_000

/**
 * Calls `use` with a client for the host API server of this state directory. Returns undefined if the directory has no
 * host kubeconfig.
 * @throws KubeError if a request fails, or KubeconfigError if the kubeconfig is unusable.
 */
export async function withHost<T>(dir: StateDir, use: (client: KubeClient) => Promise<T>): Promise<T | undefined> {
  if (!existsSync(dir.hostKubeconfig)) return undefined
  const client = createKubeClient({
    kubeconfigPath: dir.hostKubeconfig,
    env: processEnv(),
    requestTimeoutMs: HOST_TIMEOUT_MS,
  })
  try {
    return await use(client)
  } finally {
    client.close()
  }
}

export async function listHeldLeases(client: KubeClient, namespace: string): Promise<HeldLease[]> {
  // A 404 means no leases, because a new host has no CRDs yet, and a CRD that was lost to storage damage is missing
  // until the operator installs it again.
  const leases = await ignoreNotFound(client.list(CLUSTER_LEASES, { namespace }))
  const bound = leases?.items.filter(({ status }) => status?.phase === 'Bound') ?? []
  const members =
    bound.length === 0 ? [] : ((await ignoreNotFound(client.list(CLUSTER_INSTANCES, { namespace })))?.items ?? [])
  return bound.map(({ metadata, spec, status }) => {
    const backend = members.find((member) => member.metadata.name === status?.clusterName)?.status?.createdWith?.backend
    return {
      id: metadata.name,
      holder: spec.requester.identity,
      pool: spec.poolRef,
      member: status?.clusterName,
      expiresAt: status?.expiresAt ?? '',
      storage: storageOf(backend),
    }
  })
}

function storageOf(backend: ClusterPool['spec']['backend'] | undefined): HeldLease['storage'] {
  if (backend?.type !== 'embedded') return 'elsewhere'
  const storage = backend.embedded?.storage ?? 'sqlite'
  return storage === 'sqlite' && runsContainers(backend) ? 'container' : storage
}

export const isInMemory = ({ storage }: HeldLease): boolean => storage === 'memory'

/** Returns the leases that have expired and whose clusters still exist. Clusters that were in memory are already gone. */
export const expiredAmong = (leases: readonly HeldLease[], now: number): HeldLease[] =>
  leases.filter((lease) => !isInMemory(lease) && (parseTimestamp(lease.expiresAt) ?? now) < now)

/** Returns the lines of a message that lists leases. `sentence` builds the heading from the count, such as "2 leases". */
export const describeLeases = (leases: readonly HeldLease[], sentence: (count: string) => string): string[] => [
  `${sentence(plural(leases.length, 'lease'))}:`,
  ...leases.map(({ id, holder, pool, expiresAt }) => `  ${id} of ${holder}, pool ${pool}, until ${expiresAt}`),
]

interface Settling {
  readonly namespace: string
  readonly keepExpiredMs?: number
}

/**
 * Handles the leases that expired while Kobe was stopped, and extends them if `--keep-expired` is given. Returns the
 * lines of a message for the user, if there are such leases. Call it before the operator starts, because the operator
 * ends expired leases at once.
 */
export async function settleExpiredLeases(
  client: KubeClient,
  { namespace, keepExpiredMs }: Settling,
  now: number,
): Promise<string[] | undefined> {
  const expired = expiredAmong(await listHeldLeases(client, namespace), now)
  if (expired.length === 0) return undefined
  if (keepExpiredMs === undefined) {
    const lines = describeLeases(
      expired,
      (count) => `Kobe destroys the clusters of ${count} that expired while it was stopped`,
    )
    return [...lines, 'To keep such clusters for a while, start with --keep-expired 1h.']
  }
  const kept = await keepUntil(client, namespace, expired, now + keepExpiredMs)
  return describeLeases(kept, (count) => `Kobe keeps ${count} that had expired, for \`kobe extend\` or \`kobe save\``)
}

/**
 * Extends the leases that would expire within `--keep-expired`, by default an hour. It is called instead of
 * `settleExpiredLeases` after the host has lost its latest writes, because a lease's extension may be among them.
 */
export async function keepLeasesAfterLoss(
  client: KubeClient,
  { namespace, keepExpiredMs = KEEP_AFTER_LOSS_MS }: Settling,
  now: number,
): Promise<string[] | undefined> {
  const held = await listHeldLeases(client, namespace)
  if (held.length === 0) return undefined
  const until = now + keepExpiredMs
  // Leases of in-memory clusters are included, because Kobe leaves those clusters running when it stops over lost writes.
  const { soon = [], later = [] } = Object.groupBy(held, ({ expiresAt }) =>
    (parseTimestamp(expiresAt) ?? until) < until ? 'soon' : 'later',
  )
  return describeLeases(
    [...(await keepUntil(client, namespace, soon, until)), ...later],
    (count) => `Extensions may be among the lost writes, so repeat \`kobe extend\` where needed. Kobe keeps ${count}`,
  )
}

async function keepUntil(
  client: KubeClient,
  namespace: string,
  leases: readonly HeldLease[],
  until: number,
): Promise<HeldLease[]> {
  const expiresAt = formatTimestamp(until)
  const patch = { type: 'merge', body: { status: { expiresAt } } } as const
  for (const { id: name } of leases)
    await client.patch(CLUSTER_LEASES, { namespace, name }, patch, { subresource: 'status' })
  return leases.map((lease) => ({ ...lease, expiresAt }))
}
