/** Services on real kubelets, and what their users experience. */

import { join } from 'node:path'
import { SERVICES } from '../../../../src/api/builtin/core.ts'
import { PODS, type Pod } from '../../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../../src/api/node-facts.ts'
import { type Draft, type KubeObject, kindsOf } from '../../../../src/api/resource.ts'
import { createInformer, type Informer } from '../../../../src/kube/cache/informer.ts'
import { ignoreNotFound } from '../../../../src/kube/get-if-present.ts'
import { eventually, NODE, ROOT, start } from '../../run.ts'
import type { Calls, LoopSettings } from './request-loop.fixture.ts'
import { type BareNodes, type RealNodes, startBareNodes } from './world.ts'

/** Requests come from this node. It runs no pods and is never rolled. */
export const CLIENT_NODE = 'node1'
export const FIRST_WORKERS = ['node2', 'node3', 'node4']
const PORT = 8080
/** While it runs, the request loop serves metrics at this address of the client node. */
export const LOOP_METRICS = { host: '127.0.0.1', port: 9100 }

export interface Service {
  readonly name: string
  /** `Database` is a custom resource that owns its pods directly. `Singles` has one Deployment for each pod. */
  readonly kind: 'Deployment' | 'StatefulSet' | 'DaemonSet' | 'Database' | 'Singles'
  readonly pods: number
  /** The time until the server listens. With 0 it has no probe, and is Ready as soon as it runs. */
  readonly startSeconds: number
  readonly onOneNode?: boolean
  /** No Service selects it, as is usual for the consumers of a queue. */
  readonly isUnserved?: boolean
  /** The node on which all of its first pods start. Their successors may run anywhere. */
  readonly startsOn?: string
  /** Whether its server resolves a name for each request, and answers 503 if that fails. Its probe does not notice. */
  readonly usesDns?: boolean
  /** Shell commands that run before its server starts. They find the node's /var/lib/machine at /machine. */
  readonly prelude?: string
  /** Whether it has a disruption budget, which allows one unavailable pod. */
  readonly hasBudget?: boolean
  readonly annotations?: Readonly<Record<string, string>>
}

/** A server goes on answering for this long after its eviction, so only a start that takes longer can leave a gap. */
const STOP_SECONDS = 3

export const FIVE_SERVICES: readonly Service[] = [
  // It takes longer to start than a node takes to restart.
  { name: 'slow', kind: 'Deployment', pods: 2, startSeconds: 15 },
  { name: 'together', kind: 'Deployment', pods: 2, startSeconds: 4, onOneNode: true },
  { name: 'members', kind: 'StatefulSet', pods: 3, startSeconds: 1 },
  {
    name: 'single',
    kind: 'Deployment',
    pods: 1,
    startSeconds: 4,
    annotations: { 'kobe.kunobi.ninja/start-first': 'true' },
  },
  { name: 'ingress', kind: 'DaemonSet', pods: FIRST_WORKERS.length, startSeconds: 2 },
]

export const OTHER_OWNERS: readonly Service[] = [
  { name: 'operated', kind: 'Database', pods: 2, startSeconds: 4, onOneNode: true },
  { name: 'shared', kind: 'Singles', pods: 2, startSeconds: 4, onOneNode: true },
]

const DATABASES = kindsOf('example.com')<KubeObject & { spec: { replicas: number; template: Draft<Pod> } }>(
  'Database',
  'databases',
)
const DATABASE_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'databases.example.com' },
  spec: {
    ...{ group: 'example.com', scope: 'Namespaced', names: { kind: 'Database', plural: 'databases' } },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

/** The operator of Databases: it recreates a pod under its name once the old one is gone. Returns a function that stops it. */
async function operateDatabases({ client }: BareNodes, pods: Informer<Pod>): Promise<() => Promise<void>> {
  const members = (await client.list(DATABASES)).items.flatMap(
    ({ metadata: { name, uid }, spec: { replicas, template } }) => {
      const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Database', name, uid, controller: true }]
      return Array.from({ length: replicas }, (_, index) => ({
        ...template,
        metadata: { ...template.metadata, name: `${name}-${index}`, namespace: 'default', ownerReferences },
      }))
    },
  )
  const creations = members.map((pod) => client.create(PODS, pod))
  const stop = pods.on(({ type, object }) => {
    const pod = members.find(({ metadata }) => metadata.name === object.metadata.name)
    if (type === 'DELETED' && pod !== undefined) creations.push(client.create(PODS, pod))
  })
  return async () => {
    stop()
    await Promise.all(creations)
    for (const { metadata } of members) await ignoreNotFound(client.delete(PODS, metadata))
  }
}

export async function startServiceNodes(
  cleanup: AsyncDisposableStack,
  images?: readonly string[],
  workers: readonly string[] = FIRST_WORKERS,
): Promise<BareNodes> {
  const bare = await startBareNodes(cleanup, [CLIENT_NODE, ...workers], images)
  await bare.cluster.kubectl(['taint', 'node', CLIENT_NODE, 'example.com/client:NoSchedule'])
  await bare.cluster.kubectl(['apply', '-f', join(ROOT, 'deploy/rbac/start-first.yaml')])
  return bare
}

/** Registers the cluster with no health check, and with the default drain, canary and maxUnavailable. */
export const registerWithDefaults = (world: RealNodes, soakTime = '2s') =>
  world.register('webhook', { drain: {}, pace: { soakTime }, nodeGroups: [{ name: 'workers', type: 'worker' }] })

export const restartCommand = (workers: readonly string[]): string =>
  `node rollout lab --restart ${workers.map((name) => `--node ${name}`).join(' ')}`

/** Without an index.html, the server of BusyBox runs this script. */
const DNS_PAGE = `mkdir /tmp/cgi-bin; cd /tmp/cgi-bin; cat >index.cgi <<'END'; chmod +x index.cgi
#!/bin/sh
timeout 2 nslookup -type=a kubernetes.default.svc.cluster.local >/dev/null 2>&1 || printf 'Status: 503 No DNS\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n'
END
`

export const MACHINE_VOLUME = { name: 'machine', hostPath: { path: '/var/lib/machine', type: 'DirectoryOrCreate' } }

function render({ name, kind, pods, startSeconds, onOneNode, usesDns, prelude, ...more }: Service): object[] {
  const { annotations, isUnserved } = more
  const labels = { app: name }
  const selector = { matchLabels: labels }
  const isDaemon = kind === 'DaemonSet'
  const serve = `sleep ${startSeconds} && httpd -f -p ${PORT} -h /tmp`
  const page = usesDns ? DNS_PAGE : 'echo ok >/tmp/index.html; '
  const container = {
    name: 'server',
    image: 'busybox:1.35',
    command: ['sh', '-c', `${page}trap exit TERM; ${prelude ?? ''}\n${serve} & wait`],
    volumeMounts: prelude && [{ name: MACHINE_VOLUME.name, mountPath: '/machine' }],
    ports: [{ containerPort: PORT, hostPort: isDaemon ? PORT : undefined }],
    readinessProbe: startSeconds > 0 ? { tcpSocket: { port: PORT }, periodSeconds: 1 } : undefined,
    lifecycle: { preStop: { sleep: { seconds: STOP_SECONDS } } },
  }
  const podAffinityTerm = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' }
  const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] }
  const template = {
    metadata: { labels },
    spec: {
      containers: [container],
      volumes: prelude && [MACHINE_VOLUME],
      affinity: onOneNode ? { podAffinity } : undefined,
    },
  }
  const spec = { selector, template, replicas: isDaemon ? undefined : pods }
  const apiVersion = kind === 'Database' ? 'example.com/v1' : 'apps/v1'
  const workload = { apiVersion, kind, metadata: { name, annotations }, spec }
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { selector: labels, ports: [{ port: PORT }] },
  }
  const single = (_: unknown, index: number): object => {
    const own = { ...labels, part: String(index) }
    const ownSpec = { selector: { matchLabels: own }, template: { ...template, metadata: { labels: own } } }
    return { apiVersion, kind: 'Deployment', metadata: { name: `${name}-${index}` }, spec: ownSpec }
  }
  if (kind === 'Singles') return [service, ...Array.from({ length: pods }, single)]
  return isDaemon || isUnserved ? [workload] : [service, workload]
}

const renderBudget = ({ name }: Service): object => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, maxUnavailable: 1 },
})

/** Runs the request loop on the client node for as long as `work` takes. */
async function callDuring({ client, machines }: BareNodes, services: readonly Service[], work: () => Promise<unknown>) {
  const { items } = await client.list(SERVICES, { namespace: 'default' })
  const settings: LoopSettings = {
    kubeconfigPath: join(machines.dir, 'super-admin.conf'),
    ownNode: CLIENT_NODE,
    port: PORT,
    metrics: LOOP_METRICS,
    services: services.map(({ name }) => ({
      name,
      clusterIp: items.find(({ metadata }) => metadata.name === name)?.spec?.clusterIP,
    })),
  }
  const program = join(import.meta.dirname, 'request-loop.fixture.ts')
  const loop = start('nsenter', [`--net=${machines.network(CLIENT_NODE)}`, NODE, program, JSON.stringify(settings)])
  try {
    await eventually(
      'the request loop starts',
      120_000,
      async () => loop.child.exitCode !== null || /^ready$/m.test(loop.output()),
    )
    if (loop.child.exitCode === null) await work()
  } finally {
    loop.child.kill()
  }
  if ((await loop.exited) !== 0) throw new Error(`the request loop failed:\n${loop.output()}`)
  return JSON.parse(loop.output().split('\n').at(-1)!) as Calls[]
}

function manifestOf(services: readonly Service[]): string {
  const items = [...services.flatMap(render), ...services.filter(({ hasBudget }) => hasBudget).map(renderBudget)]
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
}

/** Creates the services. Those with `startsOn` get their node through a cordon of the others, which leaves no trace in their pods. */
async function createServices({ client, cluster, nodes }: BareNodes, services: readonly Service[]): Promise<void> {
  for (const [home, group] of Map.groupBy(services, ({ startsOn }) => startsOn)) {
    const create = () => cluster.kubectl(['create', '-f', '-'], { input: manifestOf(group) })
    if (home === undefined) {
      await create()
      continue
    }
    const others = nodes
      .list()
      .flatMap(({ metadata: { name }, spec }) => (name === home || spec?.unschedulable ? [] : name))
    await cluster.kubectl(['cordon', ...others])
    await create()
    for (const { name, pods } of group)
      await eventually(`${name} is on ${home}`, 60_000, async () => {
        const { items } = await client.list(PODS, { namespace: 'default', labelSelector: `app=${name}` })
        return items.filter(({ spec }) => spec.nodeName === home).length === pods
      })
    await cluster.kubectl(['uncordon', ...others])
  }
}

export type Deployed = Awaited<ReturnType<typeof deployServices>>

/** Resolves when all pods are Ready. Disposing of the result deletes them. */
export async function deployServices(bare: BareNodes, services: readonly Service[]) {
  const hasDatabases = services.some(({ kind }) => kind === 'Database')
  if (hasDatabases) {
    await bare.cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(DATABASE_CRD) })
    await eventually('Databases are served', 60_000, () => bare.client.list(DATABASES))
  }
  await createServices(bare, services)
  const disposed = new AbortController()
  const pods = createInformer(bare.client, PODS, { namespace: 'default' })
  await pods.start(AbortSignal.any([bare.signal, disposed.signal]))
  const stopOperator = hasDatabases ? await operateDatabases(bare, pods) : undefined
  const podsOf = (name: string) =>
    pods
      .list()
      .filter(
        ({ metadata, spec }) => metadata.labels?.['app'] === name && bare.nodes.get(undefined, spec?.nodeName ?? ''),
      )
  const readyOf = (name: string) =>
    podsOf(name).filter((pod) => !pod.metadata.deletionTimestamp && hasReadyCondition(pod))
  const unsettled = () => services.filter((one) => readyOf(one.name).length !== one.pods).map(({ name }) => name)
  const untilReady = () => eventually('all pods are Ready', 180_000, async () => unsettled().length === 0)
  await untilReady()

  return {
    pods,
    untilReady,
    /** The services that do not have exactly their number of Ready pods. */
    unsettled,
    /** The nodes that run a Ready pod of the service. */
    nodesOf: (name: string) => [...new Set(readyOf(name).map(({ spec }) => spec?.nodeName))].sort(),
    /** Returns the node of each pod that the service gets during `work`, in the order of their arrival. */
    async arrivalsDuring(name: string, work: () => Promise<unknown>): Promise<string[]> {
      const known = new Set(podsOf(name).map(({ metadata }) => metadata.uid))
      const arrivals = new Map<string, string>()
      const stop = pods.on(() => {
        for (const { metadata, spec } of podsOf(name))
          if (!known.has(metadata.uid) && spec.nodeName) arrivals.set(metadata.uid, spec.nodeName)
      })
      await work().finally(stop)
      return [...arrivals.values()]
    },
    /** Reports what each service went through during `work`. A pod that is deleted in another way also counts as evicted. */
    async measure(work: () => Promise<unknown>) {
      const seen = services.map((one) => ({ ...one, evicted: new Set<string>(), fewestReady: one.pods }))
      const stop = pods.on(() => {
        for (const one of seen) {
          one.fewestReady = Math.min(one.fewestReady, readyOf(one.name).length)
          for (const { metadata } of podsOf(one.name)) if (metadata.deletionTimestamp) one.evicted.add(metadata.uid)
        }
      })
      const calls = await callDuring(bare, services, work).finally(stop)
      return seen.map(({ evicted, ...one }, index) => ({ ...one, ...calls[index]!, evictions: evicted.size }))
    },
    async [Symbol.asyncDispose]() {
      await stopOperator?.()
      await bare.cluster.kubectl(['delete', '-f', '-'], { input: manifestOf(services) })
      await eventually('all pods are gone', 180_000, async () =>
        services.every(({ name }) => podsOf(name).length === 0),
      )
      disposed.abort()
    },
  }
}
