/** Runs the checks of `kobe doctor` inside the operator, with its own permissions, its current certificates and its cloud credentials. */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { errorMessage } from '../../base/error-message.ts'
import { createClusterInsight } from '../../controllers/cluster/insight.ts'
import { observeCluster, observeObstacles } from '../../controllers/cluster/observe-cluster.ts'
import type { ControllerDeps } from '../../controllers/deps.ts'
import { judgeCertificates, judgeLeaseTrust } from '../../core/doctor/certificates.ts'
import { judgeObstacles } from '../../core/doctor/clusters.ts'
import { type Finding, ok, unchecked, type Verdict, warning } from '../../core/doctor/finding.ts'
import { judgeSnapshotStorage } from '../../core/doctor/pools.ts'
import { clusterNeeds } from '../../core/doctor/rights.ts'
import { KubeconfigError } from '../../kube/client/connection.ts'
import { isKubeError } from '../../kube/errors.ts'
import { environmentProxy, request } from '../../net/request.ts'
import { signingSince } from '../tls/authority/authority.ts'
import type { CertificateEnds } from '../tls/certificate-ends.ts'
import { attempt, reviewRights } from './examination.ts'
import { examineHost } from './examine-host.ts'
import { askForKeys } from './examine-policy.ts'

const PROVIDER_TIMEOUT_MS = 20_000
const URL_TIMEOUT_MS = 5_000

interface Replica {
  readonly namespace: string
  readonly isOfChart: boolean
  /** The operator's public URL, or undefined if the administrator has not set one. */
  readonly publicUrl: string | undefined
  /** When the certificates in use expire, or undefined while the replica is still starting. */
  readonly certificates: CertificateEnds | undefined
  /** The CA certificates that Kobe puts into kubeconfigs, in PEM. */
  readonly ca: string | undefined
  readonly ownChecks?: (() => Promise<readonly Finding[]>) | undefined
}

export async function examineInstallation(deps: ControllerDeps, replica: Replica): Promise<Finding[]> {
  const url = attempt(deps.clock, { check: 'operator', subject: 'public URL' }, (signal) =>
    tryPublicUrl(replica, signal),
  )
  return (await Promise.all([url, examineFromInside(deps, replica), replica.ownChecks?.() ?? []])).flat()
}

/** Checks that the operator answers at its public URL, with the same CA that a lease's kubeconfig trusts. */
async function tryPublicUrl({ publicUrl, ca, isOfChart }: Replica, over: AbortSignal): Promise<Verdict[]> {
  // A chart installation skips the check. Many networks do not let a pod reach its own cluster's load balancer, so it could fail falsely.
  if (publicUrl === undefined || isOfChart) return []
  const url = `${publicUrl.replace(/\/+$/, '')}/livez`
  const signal = AbortSignal.any([over, AbortSignal.timeout(URL_TIMEOUT_MS)])
  const problem = await request(url, { ca, signal, maxResponseBytes: 0, proxy: environmentProxy(new URL(url)) }).then(
    ({ status }) => (status === 200 ? undefined : `it answers with status ${status}`),
    errorMessage,
  )
  if (problem === undefined) return [ok(`${publicUrl} answers`)]
  const message = `the kubeconfigs of leases name ${publicUrl}, where Kobe cannot reach itself: ${problem}`
  return [warning(message, 'correct --public-url, or forward that address to the HTTPS port')]
}

function examineFromInside(deps: ControllerDeps, replica: Replica): Promise<Finding[]> {
  const { client, clock } = deps
  const { namespace, isOfChart, certificates, ca } = replica
  return examineHost({
    client,
    clock,
    namespace,
    chart: isOfChart ? {} : undefined,
    rights: (need, signal) => reviewRights(client, need, { signal }),
    certificates: () =>
      certificates === undefined
        ? [unchecked('the operator is still starting', 'run the command again')]
        : [
            ...judgeCertificates(certificates, clock.now()),
            ...judgeLeaseTrust(deps.caches.leases.list(), signingSince(ca)),
          ],
    snapshots: (pool) => askStorage(deps, pool),
    issuer: askForKeys,
    reach: async (cluster) => (await Promise.all(examineThrough(deps, cluster))).flat(),
  })
}

function examineThrough(deps: ControllerDeps, cluster: ManagedCluster): Promise<Finding[]>[] {
  const subject = `cluster ${cluster.metadata.name}`
  const remote = clusterNeeds(cluster).filter(({ isRemote }) => isRemote)
  return [
    ...remote.map((need) =>
      attempt(deps.clock, { check: 'rights', subject }, async (signal) => {
        const session = await deps.sessions.of(cluster).catch(withoutQuotes)
        return await reviewRights(session.client, need, { signal })
      }),
    ),
    attempt(deps.clock, { check: 'clusters', subject }, () => askProvider(deps, cluster)),
  ]
}

async function askStorage({ backends }: ControllerDeps, { metadata, spec }: ClusterPool): Promise<Verdict[]> {
  const { namespace = '', name, uid } = metadata
  const snapshots = backends.get(spec.backend.type)?.snapshots
  if (!spec.snapshot?.enabled || snapshots?.whyUnusable === undefined) return []
  return judgeSnapshotStorage(await snapshots.whyUnusable({ namespace, name, uid, settings: spec.snapshot }))
}

async function askProvider(deps: ControllerDeps, cluster: ManagedCluster): Promise<Verdict[]> {
  if (deps.providerLinks.of(cluster)?.provider.obstacles === undefined) return []
  // Listing the nodes waits for the managed cluster's caches, which may still be empty on a replica that is not the leader.
  await createClusterInsight(deps).nodes(cluster, { fresh: true })
  const seen = await observeCluster(deps, cluster, { withoutScheduling: true })
  const { obstacles, obstaclesError } = await observeObstacles(seen, cluster.spec.nodeGroups, PROVIDER_TIMEOUT_MS)
  if (obstacles !== undefined) return judgeObstacles(obstacles)
  const why = obstaclesError ?? seen.facts.machinesError ?? 'no answer'
  return [
    unchecked(`its provider cannot be asked: ${why}`, 'check spec.provider, its credentials and their permissions'),
  ]
}

/** Rethrows an error, and replaces it unless it is a KubeError, because a parser's message may quote credentials from the kubeconfig. */
function withoutQuotes(cause: unknown): never {
  throw isKubeError(cause) ? cause : new KubeconfigError("its kubeconfig is unusable; the operator's log says why")
}
