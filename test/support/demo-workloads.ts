/** Workloads and faults that tests add to the nodes demo. */
import { CONFIG_MAPS } from '../../src/api/builtin/core.ts'
import { NODES, type Taint } from '../../src/api/builtin/node.ts'
import { PODS } from '../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../src/api/node-facts.ts'
import { NODE_OPERATIONS } from '../../src/api/v1alpha1/resources.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { recordsOf } from '../../src/providers/simulated/machine-map.ts'
import { nodeSpecOf } from '../../src/providers/simulated/node-power.ts'
import { CLOUD_ANNOTATIONS } from '../../src/providers/simulated/script.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../src/simulation/annotations.ts'
import { renderNode } from '../../src/simulation/node-spec.ts'
import { type BriskDemo, MACHINES, until } from './brisk-demo.ts'

interface Host {
  readonly client: KubeClient
}

const STATEFUL_SETS = '/apis/apps/v1/namespaces/default/statefulsets'
export const HOSTNAME = 'kubernetes.io/hostname'

/** A StatefulSet of one pod. Resolves with a function that deletes it, once the pod is Ready. */
export async function runApp(demo: Host, name: string, spec: object, annotations: object = {}) {
  const labels = { app: name }
  const template = { metadata: { labels, annotations }, spec: { containers: [{ name: 'main', image: name }], ...spec } }
  await demo.client.raw('POST', STATEFUL_SETS, {
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  })
  await untilReady(demo, name)
  return async () => {
    await demo.client.raw('DELETE', `${STATEFUL_SETS}/${name}`)
    await until(`${name} is gone`, async () => (await podOf(demo, name)) === undefined)
  }
}

/** Its pod holds the drain of the node until the returned function is called. */
export async function holdDrain(demo: Host, name: string, nodeName: string) {
  const spec = { nodeName, terminationGracePeriodSeconds: 600 }
  await runApp(demo, name, spec, { [POD_ANNOTATIONS.ignoreTermination]: 'true' })
  return async () => {
    await demo.client.raw('DELETE', `${STATEFUL_SETS}/${name}?propagationPolicy=Orphan`)
    await demo.client.delete(PODS, { name: `${name}-0`, namespace: 'default' }, { gracePeriodSeconds: 0 })
  }
}

export const untilOperationSays = ({ client }: Host, text: string) =>
  until(`an operation says "${text}"`, async () =>
    (await client.list(NODE_OPERATIONS)).items.some(
      ({ status }) => !status?.finishedAt && JSON.stringify(status ?? {}).includes(text),
    ),
  )

/**
 * Runs a command until its operation waits for `text`, and then ends the wait by shortening nodeTimeout. On a busy machine, a timeout
 * that is short from the start would end an earlier step.
 */
export async function timeOut(demo: BriskDemo, line: string, text: string, meanwhile?: () => Promise<void>) {
  const command = demo.cli(line)
  await meanwhile?.()
  await untilOperationSays(demo, text)
  await demo.patchSpec({ nodeTimeout: '2s' })
  const result = await command
  await demo.patchSpec({ nodeTimeout: '5m' })
  return result
}

/** Holds back the next new machine. The returned function registers its Node with the taints, as a kubelet would, and lets it start. */
export async function taintNextNode(demo: BriskDemo, taints: readonly Taint[]) {
  await demo.script({ [CLOUD_ANNOTATIONS.createTime]: '1h' })
  return async () => {
    const [name, machine] = await until('a machine is being created', async () =>
      [...recordsOf(await demo.client.get(CONFIG_MAPS, MACHINES))].find(([, { state }]) => state === 'Creating'),
    )
    await demo.client.create(NODES, renderNode({ ...nodeSpecOf(name, machine), taints }))
    await demo.script({ [CLOUD_ANNOTATIONS.createTime]: '50ms' })
  }
}

export const podOf = async ({ client }: Host, app: string) =>
  (await client.list(PODS, { namespace: 'default', labelSelector: `app=${app}` })).items[0]

export const untilReady = (demo: Host, app: string) =>
  until(`${app} is Ready`, async () => {
    const pod = await podOf(demo, app)
    return pod !== undefined && hasReadyCondition(pod)
  })

/** A `local` volume that is bound to a claim of the same name. The simulation binds nothing by itself. */
export async function bindLocalVolume({ client }: Host, name: string, node: string): Promise<void> {
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
  const claim = { ...common, volumeName: name, resources: { requests: { storage: '1Gi' } } }
  await client.raw('POST', '/api/v1/namespaces/default/persistentvolumeclaims', { metadata: { name }, spec: claim })
  const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [node] }]
  const spec = {
    ...common,
    capacity: { storage: '1Gi' },
    local: { path: '/mnt/data' },
    claimRef: { namespace: 'default', name },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  }
  await client.raw('POST', '/api/v1/persistentvolumes', { metadata: { name }, spec })
  await client.raw('PUT', `/api/v1/persistentvolumes/${name}/status`, {
    metadata: { name },
    spec,
    status: { phase: 'Bound' },
  })
}

export async function breakNodes(demo: BriskDemo, ...names: string[]): Promise<void> {
  for (const name of names)
    await demo.patchNode(name, { metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } } })
  await until(`${names.join(' and ')} are not Ready`, async () => {
    const { state, groups = [] } = (await demo.cluster()).status ?? {}
    return state === 'Alert' && groups.reduce((sum, { unavailable }) => sum + unavailable, 0) >= names.length
  })
}

export const nodeNames = (demo: BriskDemo, prefix = ''): string[] =>
  demo.nodes
    .list()
    .map(({ metadata }) => metadata.name)
    .filter((name) => name.startsWith(prefix))
    .sort()

export const wasCordoned = ({ history }: BriskDemo, name: string): boolean =>
  history.some(({ node }) => node.metadata.name === name && node.spec?.unschedulable)
