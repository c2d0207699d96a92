/** Services without disruption budgets on real kubelets, and what their users experience. */
import { join } from 'node:path'
import { SERVICES } from '../../../../src/api/builtin/core.ts'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../../src/api/node-facts.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import { eventually, NODE, ROOT, start } from '../../run.ts'
import type { Calls, LoopSettings } from './request-loop.fixture.ts'
import { type BareNodes, type RealNodes, startBareNodes } from './world.ts'

/** Requests come from this node. It runs no pods and is never rolled. */
export const CLIENT_NODE = 'node1'
export const FIRST_WORKERS = ['node2', 'node3', 'node4']
const PORT = 8080

export interface Service {
  readonly name: string
  readonly kind: 'Deployment' | 'StatefulSet' | 'DaemonSet'
  readonly pods: number
  /** The time until the server listens. With 0 it has no probe, and is Ready as soon as it runs. */
  readonly startSeconds: number
  readonly onOneNode?: boolean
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

export async function startServiceNodes(cleanup: AsyncDisposableStack): Promise<BareNodes> {
  const bare = await startBareNodes(cleanup, [CLIENT_NODE, ...FIRST_WORKERS])
  await bare.cluster.kubectl(['taint', 'node', CLIENT_NODE, 'example.com/client:NoSchedule'])
  await bare.cluster.kubectl(['apply', '-f', join(ROOT, 'deploy/rbac/start-first.yaml')])
  return bare
}

/** Registers the cluster with no health check, and with the default drain, pace and maxUnavailable. */
export const registerWithDefaults = (world: RealNodes) =>
  world.register('webhook', { drain: {}, pace: {}, nodeGroups: [{ name: 'workers', type: 'worker' }] })

export const restartCommand = (workers: readonly string[]): string =>
  `node rollout lab --restart ${workers.map((name) => `--node ${name}`).join(' ')}`

function render({ name, kind, pods, startSeconds, onOneNode, annotations }: Service): object[] {
  const labels = { app: name }
  const selector = { matchLabels: labels }
  const isDaemon = kind === 'DaemonSet'
  const serve = `sleep ${startSeconds} && httpd -f -p ${PORT} -h /tmp`
  const container = {
    name: 'server',
    image: 'busybox:1.35',
    command: ['sh', '-c', `echo ok >/tmp/index.html; trap exit TERM; ${serve} & wait`],
    ports: [{ containerPort: PORT, hostPort: isDaemon ? PORT : undefined }],
    readinessProbe: startSeconds > 0 ? { tcpSocket: { port: PORT }, periodSeconds: 1 } : undefined,
    lifecycle: { preStop: { sleep: { seconds: STOP_SECONDS } } },
  }
  const podAffinityTerm = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' }
  const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] }
  const template = {
    metadata: { labels },
    spec: { containers: [container], affinity: onOneNode ? { podAffinity } : undefined },
  }
  const spec = { selector, template, replicas: isDaemon ? undefined : pods }
  const workload = { apiVersion: 'apps/v1', kind, metadata: { name, annotations }, spec }
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { selector: labels, ports: [{ port: PORT }] },
  }
  return isDaemon ? [workload] : [service, workload]
}

/** Runs the request loop on the client node for as long as `work` takes. */
async function callDuring({ client, machines }: BareNodes, services: readonly Service[], work: () => Promise<unknown>) {
  const { items } = await client.list(SERVICES, { namespace: 'default' })
  const settings: LoopSettings = {
    kubeconfigPath: join(machines.dir, 'super-admin.conf'),
    ownNode: CLIENT_NODE,
    port: PORT,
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

export type Deployed = Awaited<ReturnType<typeof deployServices>>

/** Resolves when all pods are Ready. Disposing of the result deletes them. */
export async function deployServices(bare: BareNodes, services: readonly Service[]) {
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: services.flatMap(render) })
  await bare.cluster.kubectl(['create', '-f', '-'], { input })
  const disposed = new AbortController()
  const pods = createInformer(bare.client, PODS, { namespace: 'default' })
  await pods.start(AbortSignal.any([bare.signal, disposed.signal]))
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
    untilReady,
    /** The services that do not have exactly their number of Ready pods. */
    unsettled,
    /** The nodes that run a Ready pod of the service. */
    nodesOf: (name: string) => [...new Set(readyOf(name).map(({ spec }) => spec?.nodeName))].sort(),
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
      await bare.cluster.kubectl(['delete', '-f', '-'], { input })
      await eventually('all pods are gone', 180_000, async () =>
        services.every(({ name }) => podsOf(name).length === 0),
      )
      disposed.abort()
    },
  }
}
