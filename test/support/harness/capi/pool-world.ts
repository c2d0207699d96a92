/** `kobe up` on a management cluster, with only the rights of deploy/rbac. */
import type { ManagerName } from '../../../../scripts/assets/cluster-api.ts'
import type { CapiSettings } from '../../../../src/api/v1alpha1/backend-capi.ts'
import { findCondition } from '../../../../src/api/v1alpha1/conditions.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import { eventually, kubectl } from '../../run.ts'
import { say } from '../../say.ts'
import { createTestKobe } from '../kobe.ts'
import { startManagementCluster } from './management-cluster.ts'
import { operatorAccount } from './operator-account.ts'
import { VERSION } from './stand-in-kinds.ts'

export const namespace = 'kobe-system'
export const TEST_MS = 900_000
const STEP_MS = 300_000

export type PoolWorld = Awaited<ReturnType<typeof startPoolWorld>>

/** `roles` are the files of deploy/rbac that are applied beside the operator's own. */
export async function startPoolWorld(cleanup: AsyncDisposableStack, roles: string[], providers: ManagerName[] = []) {
  const host = await startManagementCluster(cleanup, providers)
  const hostKubeconfig = await operatorAccount(host, ...roles)
  // Unlike `kobe operator`, `kobe up` creates its namespace and an AccessPolicy.
  const rules = [
    { apiGroups: ['', 'kobe.kunobi.ninja'], resources: ['namespaces', 'accesspolicies'], verbs: ['create', 'get'] },
  ]
  await host.apply({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'up' }, rules })
  await host.kubectl(
    'create',
    'clusterrolebinding',
    'up',
    '--clusterrole=up',
    `--serviceaccount=${namespace}:kobe-operator`,
  )
  const kobe = createTestKobe({ hostKubeconfig })
  cleanup.defer(kobe.dispose)
  let operator = await kobe.up(['--no-pool'])
  const stopping = cleanup.adopt(new AbortController(), (it) => it.abort())
  const pools = createInformer(host.client, CLUSTER_POOLS)
  const instances = createInformer(host.client, CLUSTER_INSTANCES)
  await Promise.all([pools.start(stopping.signal), instances.start(stopping.signal)])

  const onHost = (...args: string[]) => host.kubectl('-n', namespace, ...args)
  const members = (pool: string, phase?: string): string[] =>
    instances
      .list()
      .filter(({ spec, status }) => spec.poolRef?.name === pool && (phase === undefined || status?.phase === phase))
      .map(({ metadata }) => metadata.name)
  const until = <T>(what: string, check: () => T | undefined | false | Promise<T | undefined | false>) =>
    eventually<T>(what, STEP_MS, async () => await check()).catch(async (cause: unknown) => {
      throw new Error(`${what}: not in time\n${await onHost('get', 'clusterpools,clusterinstances,clusters')}`, {
        cause,
      })
    })
  const ready = (pool: string, count = 1) =>
    until(`${pool} has ${count} Ready`, () => members(pool, 'Ready').length >= count && members(pool, 'Ready'))
  return {
    host,
    hostKubeconfig,
    kobe,
    onHost,
    members,
    until,
    ready,
    applyPool: (name: string, capi: CapiSettings, spec: object = {}) =>
      host.apply({
        apiVersion: 'kobe.kunobi.ninja/v1alpha1',
        kind: 'ClusterPool',
        metadata: { namespace, name },
        spec: { size: 1, backend: { type: 'capi', capi }, cluster: { version: VERSION }, ...spec },
      }),
    /** Waits until the pool shows a cause with this reason and text. */
    async shows(pool: string, reason: string, text: string): Promise<void> {
      const message = await until(`${pool} shows ${reason}: ${text}`, () => {
        const notice = findCondition(pools.get(namespace, pool)?.status?.conditions, 'Notice')
        return notice?.reason === reason && notice.message.includes(text) && notice.message
      })
      say(`${pool}: ${reason}: ${message}`)
    },
    async lease(pool: string) {
      await ready(pool)
      const lease = await kobe.json<{ id: string; cluster_name: string; kubeconfigPath: string }>('lease', pool)
      return { ...lease, kubectl: (...args: string[]) => kubectl(lease.kubeconfigPath, args, { env: kobe.env }) }
    },
    /** Every object of Cluster API and its providers, and every Secret, whose name begins with `prefix`. */
    async objects(prefix: string, providerKinds = STAND_IN_KINDS): Promise<string[]> {
      const kinds = `clusters,machinedeployments,machinesets,machines,secrets,${providerKinds}`
      return (await onHost('get', kinds, '-o=name')).split('\n').filter((name) => name.includes(`/${prefix}`))
    },
    async killAndRestartOperator(meanwhile?: () => unknown): Promise<void> {
      operator.child.kill('SIGKILL')
      await operator.exited
      await meanwhile?.()
      operator = await kobe.up(['--no-pool'])
    },
  }
}

const STAND_IN_KINDS =
  'standinclusters,standincontrolplanes,standinmachines,standinconfigs,standinmachinetemplates,standinconfigtemplates'
