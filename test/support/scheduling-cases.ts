/**
 * Seeded cases for a scheduler: a few nodes with their pods and volumes, and one pod that has to leave a cordoned node. Each case
 * is about one rule and may add a second. Its pod selects the nodes of its own case, so all cases can share a cluster.
 */
import { seededRandom } from './seeded-random.ts'

// biome-ignore lint/suspicious/noExplicitAny: manifests that the API server validates.
type Any = any

export const SUBJECT = 'subject'
export const LEAVING = 'leaving'
const GPU = 'example.com/gpu'
const DRIVER = 'disk.example.com'
const ZONE = 'topology.kubernetes.io/zone'

interface Draft {
  /** The ID of the case, which is also the name of its namespace. */
  readonly id: string
  /** Topology keys that only the nodes of this case have. */
  readonly host: string
  readonly rack: string
  /** The nodes of the case, excluding the one that the pod leaves. */
  readonly nodes: Any[]
  readonly spec: Any
  /** The objects in an order in which they can be created. */
  readonly objects: Any[]
  pick<T>(...choices: T[]): T
}

const container = (requests: object, more: object = {}) => ({
  name: 'main',
  image: 'app',
  resources: { requests },
  ...more,
})

function addPod(draft: Draft, node: Any, spec: object, { labels = {}, namespace = draft.id } = {}): void {
  draft.objects.push({
    kind: 'Pod',
    metadata: { name: `pod-${draft.objects.length}`, namespace, labels },
    spec: { nodeName: node.metadata.name, containers: [container({})], ...spec },
  })
}

function addVolume(draft: Draft, spec: object, labels: object = {}): object {
  const name = `${draft.id}-volume-${draft.objects.length}`
  const storage = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
  draft.objects.push(
    {
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace: draft.id, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
      spec: { ...storage, volumeName: name, resources: { requests: { storage: '1Gi' } } },
    },
    {
      kind: 'PersistentVolume',
      metadata: { name, labels },
      spec: {
        ...storage,
        capacity: { storage: '1Gi' },
        claimRef: { namespace: draft.id, name, uid: name },
        ...('local' in spec ? {} : { csi: { driver: DRIVER, volumeHandle: name } }),
        ...spec,
      },
    },
  )
  return { name, persistentVolumeClaim: { claimName: name } }
}

function nodeTerm({ pick, rack, nodes }: Draft): object {
  return pick<object>(
    { matchExpressions: [{ key: rack, operator: pick('In', 'NotIn'), values: [pick('a', 'b')] }] },
    { matchExpressions: [{ key: 'disk', operator: pick('Exists', 'DoesNotExist') }] },
    { matchExpressions: [{ key: 'cores', operator: pick('Gt', 'Lt'), values: [pick('4', '8')] }] },
    {
      matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }],
      matchFields: [{ key: 'metadata.name', operator: pick('In', 'NotIn'), values: [pick(...nodes).metadata.name] }],
    },
  )
}

function podTerm({ pick, id, host, rack }: Draft, app = pick('web', 'db')): object {
  return {
    topologyKey: pick(host, rack),
    labelSelector: pick<object>(
      { matchLabels: { app } },
      { matchExpressions: [{ key: 'app', operator: 'In', values: [app, 'cache'] }] },
      { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['cache', app === 'web' ? 'db' : 'web'] }] },
    ),
    ...pick<object>(
      {},
      {},
      { namespaces: [`${id}-other`] },
      { namespaceSelector: {} },
      { namespaceSelector: { matchLabels: { team: pick('own', 'other') } } },
      { matchLabelKeys: ['revision'] },
    ),
  }
}

const required = (value: unknown) => ({ requiredDuringSchedulingIgnoredDuringExecution: value })

/** Pods with the labels that terms and constraints select. */
function addCompany(draft: Draft, spec: () => object = () => ({})): void {
  const { pick, id, nodes } = draft
  for (const node of nodes)
    for (let count = pick(1, 2, 3); count > 0; count--) {
      const labels = { app: pick('web', 'web', 'db'), revision: pick('1', '1', '2') }
      addPod(draft, node, spec(), { labels, namespace: pick(id, id, id, `${id}-other`) })
    }
}

const fill = (draft: Draft, requests: () => object, spec: object = {}): void => {
  for (const node of draft.nodes) addPod(draft, node, { containers: [container(requests())], ...spec })
}

/** Every node has 2 CPUs and 4 GiB. */
export const RULES = {
  cordon({ nodes, spec, pick }) {
    for (const node of nodes) node.spec.unschedulable = pick(true, true, false)
    spec.tolerations.push(...pick([], [], [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }]))
    // The pod could return to the node it leaves, which Kobe does not count as a destination.
    spec.nodeSelector.stays = 'true'
  },
  taints({ nodes, spec, pick }) {
    const effect = () => pick('NoSchedule', 'NoSchedule', 'NoExecute', 'PreferNoSchedule')
    for (const node of nodes) node.spec.taints.push({ key: 'team', value: pick('a', 'b'), effect: effect() })
    spec.tolerations.push(
      pick<object>({ key: 'team', value: 'a' }, { key: 'team', operator: 'Exists', effect: effect() }, { key: 'team' }),
    )
  },
  nodeSelector({ spec, pick }) {
    spec.nodeSelector.disk = pick('ssd', 'hdd')
  },
  nodeAffinity(draft) {
    const nodeSelectorTerms = draft.pick([1], [1], [1, 2]).map(() => nodeTerm(draft))
    draft.spec.affinity.nodeAffinity = required({ nodeSelectorTerms })
  },
  requests(draft) {
    const { pick, spec } = draft
    fill(draft, () => ({ cpu: pick('0.9', '1100m', '1.7'), memory: pick('1Gi', '3Gi', '3e9') }))
    spec.containers = [
      container({ cpu: pick('0.1', '900m', '1'), memory: pick('512Mi', '1Gi') }),
      container({ cpu: '0.2', 'ephemeral-storage': pick('1Gi', '1Gi', '1Gi', '11Gi') }, { name: 'second' }),
    ]
  },
  initContainers(draft) {
    const { pick, spec } = draft
    const parts = () =>
      ['first', 'second', 'third'].map((name) =>
        container({ cpu: pick('200m', '400m', '600m') }, { name, ...pick({}, { restartPolicy: 'Always' }) }),
      )
    fill(draft, () => ({ cpu: '300m' }), { initContainers: parts() })
    spec.initContainers = parts()
    spec.containers = [container({ cpu: '300m' })]
  },
  overhead(draft) {
    fill(draft, () => ({ cpu: '1' }), draft.pick({}, { runtimeClassName: 'sandbox' }))
    draft.spec.runtimeClassName = 'sandbox'
    draft.spec.containers = [container({ cpu: draft.pick('500m', '750m', '751m') })]
  },
  podRequests(draft) {
    fill(draft, () => ({ cpu: '100m' }), { resources: { requests: { cpu: draft.pick('500m', '1') } } })
    draft.spec.resources = { requests: { cpu: draft.pick('1', '1500m', '1600m'), memory: '2Gi' } }
    draft.spec.containers = [container({ cpu: '100m' })]
  },
  extendedResources(draft) {
    const { pick, nodes, spec } = draft
    const withGpus = (count: string) => [container({}, { resources: { limits: { [GPU]: count } } })]
    for (const node of nodes.filter(() => pick(true, true, false))) {
      node.status.allocatable[GPU] = '2'
      if (pick(true, false)) addPod(draft, node, { containers: withGpus('1') })
    }
    spec.containers = withGpus(pick('1', '2', '2'))
  },
  podCount(draft) {
    for (const node of draft.nodes) node.status.allocatable.pods = draft.pick('1', '1', '2')
    fill(draft, () => ({}))
  },
  hostPorts(draft) {
    const { pick, nodes, spec } = draft
    const holder = (more: object) => {
      const port = pick<object>({}, {}, {}, { protocol: 'UDP' }, { hostIP: '10.0.0.1' }, { hostIP: '10.0.0.2' })
      return [container({}, { ports: [{ containerPort: 80, hostPort: 8080, ...port }], ...more })]
    }
    for (const node of nodes) {
      const init = { initContainers: holder({ name: 'init', ...pick({}, { restartPolicy: 'Always' }) }) }
      addPod(draft, node, pick<object>({ containers: holder({}) }, { containers: holder({}) }, init))
    }
    spec.containers = holder({})
  },
  podAffinity(draft) {
    if (draft.pick(true, true, true, false)) addCompany(draft)
    draft.spec.affinity.podAffinity = required(draft.pick([1], [1, 2]).map(() => podTerm(draft)))
  },
  podAntiAffinity(draft) {
    addCompany(draft)
    draft.spec.affinity.podAntiAffinity = required(draft.pick([1], [1, 2]).map(() => podTerm(draft)))
  },
  existingAntiAffinity(draft) {
    addCompany(draft, () => ({ affinity: { podAntiAffinity: required([podTerm(draft)]) } }))
  },
  spread(draft) {
    const { pick, host, rack, spec, nodes } = draft
    addCompany(draft)
    if (pick(true, false, false)) nodes[0].spec.taints.push({ key: 'full', effect: 'NoSchedule' })
    spec.nodeSelector = { ...spec.nodeSelector, ...pick({}, { stays: 'true' }) }
    spec.topologySpreadConstraints = pick([host], [rack], [host, rack]).map((topologyKey) => ({
      topologyKey,
      maxSkew: pick(1, 1, 2),
      labelSelector: pick<object>(...['web', 'web', 'web', 'db'].map((app) => ({ matchLabels: { app } })), {}),
      whenUnsatisfiable: 'DoNotSchedule',
      ...pick<object>({}, { minDomains: 3 }, { matchLabelKeys: ['revision'] }),
      ...pick<object>({}, { nodeTaintsPolicy: 'Honor' }, { nodeAffinityPolicy: 'Ignore' }),
    }))
  },
  volumeAffinity(draft) {
    const { pick, host, id, nodes, spec } = draft
    const on = pick(`${id}-${LEAVING}`, pick(...nodes).metadata.name)
    const terms = (...nodeSelectorTerms: object[]) => ({ nodeAffinity: { required: { nodeSelectorTerms } } })
    const local = {
      local: { path: '/data' },
      ...terms({ matchExpressions: [{ key: host, operator: 'In', values: [on] }] }),
    }
    spec.volumes.push(addVolume(draft, pick(local, terms(nodeTerm(draft)))))
  },
  volumeZone(draft) {
    const { pick, nodes, spec } = draft
    for (const node of nodes)
      Object.assign(node.metadata.labels, pick({ [ZONE]: 'x' }, { [ZONE]: 'x' }, { [ZONE]: 'y' }, {}))
    const key = pick(ZONE, 'failure-domain.beta.kubernetes.io/zone')
    spec.volumes.push(addVolume(draft, {}, { [key]: pick('y', 'z', 'x__z') }))
  },
  volumeLimits(draft) {
    for (const node of draft.nodes) {
      const { name } = node.metadata
      const drivers = [{ name: DRIVER, nodeID: name, allocatable: { count: draft.pick(1, 1, 2) } }]
      draft.objects.push({ kind: 'CSINode', metadata: { name }, spec: { drivers } })
      addPod(draft, node, { volumes: [addVolume(draft, {})] })
    }
    draft.spec.volumes.push(addVolume(draft, {}))
  },
  preemption(draft) {
    fill(draft, () => ({ cpu: '1500m' }), draft.pick({}, { priorityClassName: 'high' }))
    draft.spec.priorityClassName = draft.pick('high', 'high', 'polite')
    draft.spec.containers = [container({ cpu: draft.pick('500m', '1', '1') })]
  },
} satisfies Record<string, (draft: Draft) => void>

export type Rule = keyof typeof RULES

/** These rules change nothing that another rule sets. */
const SECOND_RULES: readonly Rule[] = ['taints', 'nodeSelector', 'nodeAffinity', 'existingAntiAffinity', 'volumeZone']

export const SHARED_OBJECTS: readonly Any[] = [
  { kind: 'RuntimeClass', metadata: { name: 'sandbox' }, handler: 'sandbox', overhead: { podFixed: { cpu: '250m' } } },
  { kind: 'PriorityClass', metadata: { name: 'high' }, value: 100 },
  { kind: 'PriorityClass', metadata: { name: 'polite' }, value: 100, preemptionPolicy: 'Never' },
]

export interface SchedulingCase {
  readonly id: string
  readonly rule: Rule
  readonly objects: readonly Any[]
}

export function schedulingCase(seed: number): SchedulingCase {
  const random = seededRandom(seed)
  const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)]!
  const id = `case-${seed}`
  const [host, rack] = [`${id}/host`, `${id}/rack`]
  const nodeOf = (suffix: string, labels: object, spec: object) => ({
    kind: 'Node',
    metadata: {
      name: `${id}-${suffix}`,
      labels: {
        case: id,
        [host]: `${id}-${suffix}`,
        cores: pick('4', '8', '16'),
        ...pick({ [rack]: 'a' }, { [rack]: 'a' }, { [rack]: 'b' }, { [rack]: 'b' }, {}),
        ...pick({ disk: 'ssd' }, { disk: 'hdd' }, {}),
        ...labels,
      },
    },
    spec,
    status: {
      allocatable: { cpu: '2', memory: '4Gi', pods: '110', 'ephemeral-storage': '10Gi' },
      conditions: [{ type: 'Ready', status: 'True' }],
    },
  })
  const nodes = pick(['a'], ['a', 'b'], ['a', 'b', 'c']).map((name) => nodeOf(name, { stays: 'true' }, { taints: [] }))
  const cordon = { unschedulable: true, taints: [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }] }
  const spec = { containers: [container({})], nodeSelector: { case: id }, tolerations: [], affinity: {}, volumes: [] }
  const draft: Draft = { id, host, rack, nodes, spec, objects: [], pick }
  const rules = Object.keys(RULES) as Rule[]
  const rule = rules[seed % rules.length]!
  RULES[rule](draft)
  if (random() < 0.25) RULES[pick(...SECOND_RULES.filter((other) => other !== rule))](draft)
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: SUBJECT, uid: id, controller: true }
  const metadata = { name: SUBJECT, namespace: id, labels: { app: 'web', revision: '1' }, ownerReferences: [owner] }
  const objects = [
    { kind: 'Namespace', metadata: { name: id, labels: { team: 'own' } } },
    { kind: 'Namespace', metadata: { name: `${id}-other`, labels: { team: 'other' } } },
    ...nodes,
    nodeOf(LEAVING, {}, cordon),
    ...draft.objects,
    { kind: 'Pod', metadata, spec },
  ]
  return { id, rule, objects }
}
