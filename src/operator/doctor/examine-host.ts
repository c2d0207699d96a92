/**
 * Runs the checks of `kobe doctor` that need only the host cluster's API. They bypass the caches and store nothing, so
 * both the operator and an administrator with a kubeconfig can run them.
 */

import { type Deployment, STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { LEASES } from '../../api/builtin/coordination.ts'
import { SERVICES } from '../../api/builtin/core.ts'
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { customResourceDefinitions } from '../../api/v1alpha1/crds.ts'
import { KUBECONFIG_KEY, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import {
  ACCESS_POLICIES,
  CLUSTER_INSTANCES,
  CLUSTER_POOLS,
  MANAGED_CLUSTERS,
  NODE_OPERATIONS,
} from '../../api/v1alpha1/resources.ts'
import { latestOperation } from '../../core/attention/clusters.ts'
import { judgeCertificates } from '../../core/doctor/certificates.ts'
import { judgeCluster } from '../../core/doctor/clusters.ts'
import { judgeCrds } from '../../core/doctor/crds.ts'
import { CHECKS, type Check, type Finding, ok, type Verdict } from '../../core/doctor/finding.ts'
import { judgeHost } from '../../core/doctor/host.ts'
import { judgeLeader, judgeReplicas, judgeService } from '../../core/doctor/operator.ts'
import { judgeClusterApi, judgeMemberNamespace, judgePool, type PrivilegedTrial } from '../../core/doctor/pools.ts'
import { clusterNeeds, type Need, poolNeeds } from '../../core/doctor/rights.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { embeddedClientCertificate } from '../../kube/client/kubeconfig.ts'
import type { Clock } from '../../kube/clock.ts'
import { readClusterSecret } from '../../kube/cluster-secret.ts'
import { discoverClusterApi } from '../../kube/discovery.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent, ignoreNotFound } from '../../kube/get-if-present.ts'
import { endOf } from '../tls/authority/authority.ts'
import { SERVICE } from '../tls/stateless/names.ts'
import { attempt, notChecked } from './examination.ts'
import { examinePolicy } from './examine-policy.ts'
import { surveyHost } from './survey-host.ts'

/** The party that runs the checks, either the operator or an administrator, with the checks that the two run differently. */
export interface Examiner {
  readonly client: KubeClient
  readonly clock: Clock
  readonly namespace: string
  /** Set if the Helm chart installed the operator. `deployment` is present only for an administrator, as the operator may not read it. */
  readonly chart?: { readonly deployment?: Deployment } | undefined
  /** Reviews the operator's rights on the host. */
  rights(need: Need, signal: AbortSignal): Promise<Verdict[]>
  certificates(): Verdict[] | Promise<Verdict[]>
  /** Runs the checks that need the operator's credentials for a managed cluster and its provider. */
  reach(cluster: ManagedCluster): Promise<Finding[]>
  /** Checks the storage of a pool's snapshots. Only the operator implements this, because the result depends on its network. */
  snapshots?(pool: ClusterPool): Promise<Verdict[]>
  /**
   * Checks that the keys of a policy's OIDC issuer can be read. Only the operator implements this, as the result
   * depends on its network.
   */
  issuer?(policy: AccessPolicy): Promise<Verdict[]>
}

const REPLICAS = 'app.kubernetes.io/name=kobe,app.kubernetes.io/component=operator'

export async function examineHost(examiner: Examiner): Promise<Finding[]> {
  const { client, clock, namespace, chart } = examiner
  const { group, version } = CLUSTER_POOLS
  const own: Need[] = [{ set: 'operator', namespace }, ...(chart ? [{ set: 'stateless', namespace } as const] : [])]
  const findings = await Promise.all([
    attempt(clock, { check: 'operator', subject: 'leader' }, async () =>
      judgeLeader(
        await getIfPresent(client, LEASES, { namespace, name: OPERATOR_NAME }),
        { namespace, hasChart: chart !== undefined },
        clock.now(),
      ),
    ),
    ...examineChart(examiner),
    ...own.map((need) => examineRights(examiner, 'operator', need)),
    // Read the installed schemas from the OpenAPI document, which every user may read. The operator may lack the right to read CRDs.
    attempt(clock, { check: 'crds', subject: group }, async () =>
      judgeCrds(
        customResourceDefinitions(),
        await ignoreNotFound(client.raw('GET', `/openapi/v3/apis/${group}/${version}`)),
      ),
    ),
    attempt(clock, { check: 'certificates', subject: 'operator' }, () => examiner.certificates()),
    examineAll(examiner, 'policies', ACCESS_POLICIES, (policies) =>
      policies.map((policy) =>
        attempt(clock, { check: 'policies', subject: `policy ${policy.metadata.name}` }, async () => [
          ...(await examinePolicy(examiner, policy)),
          ...((await examiner.issuer?.(policy)) ?? []),
        ]),
      ),
    ),
    attempt(clock, { check: 'host', subject: 'cluster' }, async () => judgeHost(await surveyHost(client, namespace))),
    examineAll(examiner, 'pools', CLUSTER_POOLS, (pools) => examinePools(examiner, pools)),
    examineAll(examiner, 'clusters', MANAGED_CLUSTERS, (all) => all.flatMap((one) => examineCluster(examiner, one))),
  ])
  return findings.flat().toSorted((a, b) => CHECKS.indexOf(a.check) - CHECKS.indexOf(b.check))
}

function examineChart({ client, clock, namespace, chart }: Examiner): Promise<Finding[]>[] {
  if (chart === undefined) return []
  return [
    attempt(clock, { check: 'operator', subject: 'replicas' }, async () =>
      judgeReplicas((await client.list(PODS, { namespace, labelSelector: REPLICAS })).items, chart.deployment),
    ),
    attempt(clock, { check: 'operator', subject: `Service ${SERVICE}` }, async () =>
      judgeService(await client.get(SERVICES, { namespace, name: SERVICE })),
    ),
  ]
}

const examineRights = ({ clock, rights }: Examiner, subject: string, need: Need): Promise<Finding[]> =>
  attempt(clock, { check: 'rights', subject }, (signal) => rights(need, signal))

async function examineAll<T extends KubeObject>(
  { client, namespace }: Examiner,
  check: Check,
  type: ResourceType<T>,
  examine: (objects: readonly T[]) => Promise<Finding[]>[],
): Promise<Finding[]> {
  const about = { check, subject: type.plural }
  try {
    const { items } = await client.list(type, { namespace })
    return items.length === 0 ? [{ ...about, ...ok('there are none') }] : (await Promise.all(examine(items))).flat()
  } catch (error) {
    return [{ ...about, ...notChecked(error) }]
  }
}

/** Checks each pool, and checks the requirements of each backend once, however many pools use it. */
function examinePools(examiner: Examiner, pools: readonly ClusterPool[]): Promise<Finding[]>[] {
  const { client, clock, namespace } = examiner
  const needs = pools.flatMap((pool) => poolNeeds(pool).map((need) => ({ need, backend: pool.spec.backend.type })))
  const distinct = new Map(needs.map((one) => [JSON.stringify(one), one])).values()
  return [
    ...[...distinct].flatMap(({ need, backend }) => [
      examineRights(examiner, `backend ${backend}`, need),
      attempt(clock, { check: 'pools', subject: `backend ${backend}` }, () => preconditionsOf(examiner, need)),
    ]),
    ...pools.map((pool) =>
      attempt(clock, { check: 'pools', subject: `pool ${pool.metadata.name}` }, async () => [
        ...judgePool(pool, pool.status?.quarantined ? (await client.list(CLUSTER_INSTANCES, { namespace })).items : []),
        ...((await examiner.snapshots?.(pool).catch((error: unknown) => [notChecked(error)])) ?? []),
      ]),
    ),
  ]
}

async function preconditionsOf({ client }: Examiner, { set, namespace }: Need): Promise<Verdict[]> {
  if (set === 'cluster-api') return judgeClusterApi((await discoverClusterApi(client)) !== undefined)
  return set === 'members' ? judgeMemberNamespace(namespace, await tryPrivileged(client, namespace)) : []
}

/**
 * Finds out whether the namespace admits privileged pods, with a dry run of a StatefulSet. The operator may lack the
 * rights to read the namespace or to create pods in it, but Pod Security admission also warns about a StatefulSet's pod
 * template.
 */
async function tryPrivileged(client: KubeClient, namespace: string): Promise<PrivilegedTrial> {
  const name = 'kobe-doctor'
  const labels = { app: 'kobe-doctor' }
  const containers = [{ name, image: name, securityContext: { privileged: true } }]
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  const warnings: string[] = []
  const options = { dryRun: true, onWarning: (text: string) => warnings.push(text) }
  try {
    await client.create(STATEFUL_SETS, { metadata: { namespace, name }, spec }, options)
    return { warnings }
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return { warnings, refusal: 'NoNamespace' }
    const causes = isKubeError(error, 'Invalid') ? error.details.causes : undefined
    if (causes?.some(({ field }) => field?.endsWith('.privileged'))) return { warnings, refusal: 'NoPrivileges' }
    throw error
  }
}

function examineCluster(examiner: Examiner, cluster: ManagedCluster): Promise<Finding[]>[] {
  const { client, clock, namespace } = examiner
  const name = latestOperation(cluster)
  const subject = `cluster ${cluster.metadata.name}`
  return [
    attempt(clock, { check: 'clusters', subject }, async () =>
      judgeCluster(
        cluster,
        name === undefined ? undefined : await getIfPresent(client, NODE_OPERATIONS, { namespace, name }),
        clock.now(),
      ),
    ),
    attempt(clock, { check: 'certificates', subject }, () => kubeconfigCertificate(examiner, cluster)),
    ...clusterNeeds(cluster).flatMap((need) => (need.isRemote ? [] : [examineRights(examiner, subject, need)])),
    examiner.reach(cluster),
  ]
}

async function kubeconfigCertificate({ client, clock }: Examiner, cluster: ManagedCluster): Promise<Verdict[]> {
  const ref = cluster.spec.connection.kubeconfigSecretRef
  if (ref === undefined) return []
  const text = (await readClusterSecret(client, cluster.metadata, ref.name)).text(KUBECONFIG_KEY)
  const cert = embeddedClientCertificate(text)
  return cert === undefined ? [] : judgeCertificates({ kubeconfig: endOf(cert) }, clock.now())
}
