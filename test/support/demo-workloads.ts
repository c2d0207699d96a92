/** Workloads and faults that tests add to the nodes demo. */
import { PODS } from '../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../src/api/node-facts.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { NODE_ANNOTATIONS } from '../../src/simulated-world/annotations.ts'
import { type BriskDemo, until } from './brisk-demo.ts'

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
