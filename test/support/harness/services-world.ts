/** Three simulated workers with default settings and no workloads, and a record of what the workloads of a test go through. */
import { DAEMON_SETS, DEPLOYMENTS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS, type Pod } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { isDeleting, type ResourceType } from '../../../src/api/resource.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import type { RolloutRequest } from '../../../src/core/nodes/state/cluster-insight.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { ignoreNotFound } from '../../../src/kube/get-if-present.ts'
import { SkippingClock } from '../fakes/skipping-clock.ts'
import { EMBEDDED_HOST } from './host-under-test.ts'
import { startRotationWorld } from './rotation-world.ts'

export const WORKERS = ['worker-1', 'worker-2', 'worker-3']
export const RESTART = { restart: {} }
export const pinnedTo = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } })

const namespace = 'default'
const TYPES = { Deployment: DEPLOYMENTS, StatefulSet: STATEFUL_SETS, DaemonSet: DAEMON_SETS, Job: JOBS }

interface App {
  readonly kind?: keyof typeof TYPES
  readonly replicas?: number
  /** Its first pods start on this node, but are not tied to it. */
  readonly on?: string
  readonly annotations?: Record<string, string>
  readonly spec?: object
  readonly labels?: object
  /** Annotations of its pods. */
  readonly script?: object
  readonly pod?: object
  /** How many Ready pods to wait for. Default: `replicas`. */
  readonly ready?: number
}

function renderApp(name: string, { kind = 'Deployment', replicas = 1, annotations = {}, ...app }: App) {
  const metadata = { labels: { app: name, ...app.labels }, annotations: app.script }
  const restartPolicy = kind === 'Job' ? 'Never' : 'Always'
  const template = { metadata, spec: { containers: [{ name: 'main', image: name }], restartPolicy, ...app.pod } }
  const selector = { matchLabels: { app: name } }
  const own = { Job: {}, DaemonSet: { selector } }[kind as string] ?? { selector, replicas }
  return { metadata: { name, namespace, annotations, labels: { app: name } }, spec: { template, ...own, ...app.spec } }
}

export async function startServicesWorld(through?: (client: KubeClient) => KubeClient, host = EMBEDDED_HOST) {
  const clock = new SkippingClock()
  const world = await startRotationWorld({
    host,
    cloudClock: clock,
    size: { control: 0, workers: WORKERS.length, etcd: 0 },
  })
  const { client } = world
  for (const type of [DEPLOYMENTS, STATEFUL_SETS, DAEMON_SETS, DISRUPTION_BUDGETS] as ResourceType[])
    for (const object of (await client.list(type)).items) await client.delete(type, refOf(object))
  await world.patchCluster({ nodeGroups: [{ name: 'workers', type: 'worker' }], drain: null, pace: null })
  await world.patchCluster({ pace: { soakTime: '3s' } })
  const stopping = new AbortController()
  const [pods, nodes] = [createInformer(client, PODS, { namespace }), createInformer(client, NODES)]
  const podsOf = (app: string) => pods.list().filter((pod) => pod.metadata.labels?.['app'] === app && !isDeleting(pod))
  const ready = (app: string) => podsOf(app).filter(hasReadyCondition).length
  /** By app: the fewest Ready pods that it has had since it was up. */
  const fewest: Record<string, number> = {}
  const scripted: Promise<unknown>[] = []
  const seen = new Map<string, Pod>()
  /** The nodes that Kobe has cordoned, in order. */
  const touched = new Set<string>()
  pods.on(({ object }) => {
    seen.set(object.metadata.uid, object)
    for (const app in fewest) fewest[app] = Math.min(fewest[app]!, ready(app))
  })
  nodes.on(({ object: { metadata } }) => metadata.annotations?.[Annotation.cordonedBy] && touched.add(metadata.name))
  await Promise.all([pods.start(stopping.signal), nodes.start(stopping.signal)])
  let operator = await world.startOperator(through, { clock })
  await world.until('it is Running', async () => (await world.cluster()).status?.state === 'Running')
  const patch = (type: ResourceType, name: string, body: object) =>
    client.patch(type, type.namespaced ? { name, namespace } : { name }, { type: 'merge', body })
  const annotate = (type: ResourceType, name: string, annotations: object) =>
    patch(type, name, { metadata: { annotations } })
  const saying = (text: string) =>
    world.until(`an operation says "${text}"`, async () =>
      (await client.list(NODE_OPERATIONS)).items.find(
        ({ status = {} }) => !status.finishedAt && JSON.stringify(status).includes(text),
      ),
    )
  return {
    ...world,
    ...{ clock, fewest, touched, podsOf, ready, patch, annotate, saying },
    /** How many pods the app has had in all. */
    created: (app: string) => [...seen.values()].filter(({ metadata }) => metadata.labels?.['app'] === app).length,
    async run(name: string, app: App = {}) {
      const others = app.on === undefined ? [] : WORKERS.filter((node) => node !== app.on)
      const cordon = (unschedulable: boolean) =>
        Promise.all(others.map((node) => patch(NODES, node, { spec: { unschedulable } })))
      await cordon(true)
      await client.create(TYPES[app.kind ?? 'Deployment'] as ResourceType, renderApp(name, app))
      const wanted = app.ready ?? app.replicas ?? 1
      await world.until(`${name} is up`, async () => podsOf(name).length > 0 && ready(name) === wanted)
      await cordon(false)
      fewest[name] = wanted
    },
    async budget(name: string, spec: object) {
      const metadata = { name, namespace }
      await client.create(DISRUPTION_BUDGETS, { metadata, spec: { selector: { matchLabels: { app: name } }, ...spec } })
      await world.until(
        'the budget counts',
        async () => (await client.get(DISRUPTION_BUDGETS, metadata)).status?.expectedPods !== undefined,
      )
    },
    /** Annotates every pod that is created from now on, until the returned function is called. */
    scriptNewPods(annotations: object) {
      const old = new Set(seen.keys())
      return pods.on(({ type, object: { metadata } }) => {
        if (type === 'ADDED' && !old.has(metadata.uid))
          scripted.push(ignoreNotFound(annotate(PODS, metadata.name, annotations)))
      })
    },
    plan: async (request: RolloutRequest = RESTART) => operator.insight.plan(await world.cluster(), request),
    async replaceOperator() {
      await operator.stop()
      operator = await world.startOperator(through, { clock })
    },
    async operate(name: string, spec: Parameters<typeof world.begin>[1] = RESTART) {
      await world.begin(name, spec)
      return (await world.ended(name)).status!
    },
    /** Lets `nodeTimeout` pass once an operation waits for `text`, and returns the name of that operation. */
    async timeOut(text: string) {
      const { metadata } = await saying(text)
      await world.patchCluster({ nodeTimeout: '1s' })
      await world.until('it gives up', async () => (await world.operation(metadata.name)).status?.phase !== 'Running')
      await world.patchCluster({ nodeTimeout: '5m' })
      return metadata.name
    },
    async [Symbol.asyncDispose]() {
      stopping.abort()
      await Promise.all(scripted)
      await world[Symbol.asyncDispose]()
    },
  }
}
