/** What the administrator of a guest can ask for, and what the host gets. The table of flows is computed, never sent. */
import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CONFIG_MAPS, SERVICES } from '../../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES, NETWORK_POLICIES } from '../../../../src/api/builtin/networking.ts'
import { PODS, type Pod } from '../../../../src/api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../../src/api/builtin/storage.ts'
import { wrongFlows } from '../../../contract/vkobe-flows.ts'
import {
  createGuestNamespace,
  type GuestNamespace,
  type Item,
  POLL,
  pod,
  service,
  webPod,
} from '../../../support/harness/vkobe/guest-namespace.ts'
import {
  type ControlPlane,
  LIGHT,
  lightWith,
  NAMESPACE,
  ON_DEMAND,
  TEST_MS,
  type VkobePoolSpec,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'

type World = () => VkobeWorld
type Space = () => GuestNamespace

/** No node has this label, so the pod exists on the host but pulls and runs nothing. */
const NOWHERE = { nodeSelector: { 'example.test/nowhere': 'true' } }
const TOLERATION = { key: 'example.test/guests', operator: 'Exists' }
const STRICT = {
  guests: {
    nodeSelector: { 'kubernetes.io/hostname': 'node2' },
    tolerations: [TOLERATION],
    priorityClassName: 'guests',
    storageClasses: ['allowed'],
    alwaysPullImages: true,
  },
  limitRange: { default: { memory: '64Mi' }, max: { memory: '128Mi' } },
}
const SMALL = { quota: { pods: 1, services: 1 }, storeLimit: '16Mi' }

export function isolationTests(world: World, controlPlane: ControlPlane): void {
  describe('isolation', { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    beforeAll(async () => {
      space = await createGuestNamespace(world(), await world().shared(controlPlane))
      await space.apply(webPod('web', 'first'), service('web'))
      await space.ready('web')
    }, TEST_MS)
    afterAll(() => space?.remove(), TEST_MS)

    rights(world, () => space)
    network(world, () => space)
    describe('in a small pool', () => neighbour(world, () => space, controlPlane))
    // The syncer alone decides these.
    if (controlPlane !== 'upstream') return
    nodeAccess(world, () => space)
    describe('in a pool with a policy', () => policy(world))
  })
}

/** Leases from a new pool for the tests of the current block. */
function ownPool(
  world: World,
  pool: string,
  vkobe: NonNullable<VkobePoolSpec['vkobe']>,
  namespace: () => string | undefined,
): Space {
  let space: GuestNamespace
  beforeAll(async () => {
    // The default gate runs a pod, whose image would have to be pulled under `alwaysPullImages`.
    const readinessGates = [{ type: 'DNSHealthy' }]
    await world().makePool(pool, { ...ON_DEMAND, readinessGates, vkobe })
    space = await createGuestNamespace(world(), await world().lease(pool), namespace())
  }, TEST_MS)
  afterAll(() => world().removePool(pool), TEST_MS)
  return () => space
}

const claim = (name: string, spec: object): Item => ({
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } }, ...spec },
})

/** A dry run on the host, by its administrator, in the guest's namespace there. */
const tryOnHost = (world: World, { lease }: GuestNamespace, item: Item): Promise<string> =>
  world().cluster.kubectl(['create', `-n=${lease.hostNamespace}`, '--dry-run=server', '-f=-'], {
    input: JSON.stringify({ apiVersion: 'v1', ...item }),
  })

function nodeAccess(world: World, space: Space): void {
  it.each([
    ['privileged', {}, { securityContext: { privileged: true } }],
    ['capabilities', {}, { securityContext: { capabilities: { add: ['SYS_ADMIN'] } } }],
    ['hostPath', { volumes: [{ name: 'node', hostPath: { path: '/var/empty' } }] }, {}],
    ['hostNetwork', { hostNetwork: true }, {}],
    ['hostPID', { hostPID: true }, {}],
    ['hostIPC', { hostIPC: true }, {}],
  ])('refuses a pod with %s, as the host would', async (field, spec, container) => {
    const name = field.toLowerCase()
    const item = pod(name, { ...NOWHERE, ...spec }, container)
    await space().apply(item)
    await space().untilEvent(name, new RegExp(`Refused: .*${field}`))
    expect(await space().hostCopy(PODS, name)).toBeUndefined()
    await expect(tryOnHost(world, space(), item)).rejects.toThrow('violates PodSecurity "baseline')
  })

  it('drops a host port', async () => {
    await space().apply(pod('port', NOWHERE, { ports: [{ containerPort: 80, hostPort: 8080 }] }))
    await space().untilEvent('port', /FieldsIgnored: .*hostPort/)
    const { spec } = await space().untilHostCopy(PODS, 'port')
    expect(spec.containers[0]?.ports).toEqual([{ containerPort: 80, protocol: 'TCP' }])
  })

  it('keeps a PersistentVolume with a host path in the guest', async () => {
    const { name } = space()
    const spec = { capacity: { storage: '1Mi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/var/empty' } }
    await space().apply({ kind: 'PersistentVolume', metadata: { name }, spec }, claim('own', { volumeName: name }))
    await space().untilEvent('own', /Refused: .*volumeName/)
    expect(await space().hostCopy(VOLUME_CLAIMS, 'own')).toBeUndefined()
    expect(JSON.stringify(await world().client.list(PERSISTENT_VOLUMES))).not.toContain('/var/empty')
  })
}

function rights(world: World, space: Space): void {
  it("gives a pod the guest's token, which the host does not know", async () => {
    const token = await space().exec('web', 'cat', '/var/run/secrets/kubernetes.io/serviceaccount/token')
    const review = ['POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } }] as const
    expect(await space().lease.client.raw(...review)).toHaveProperty('status.authenticated', true)
    expect(await world().client.raw(...review)).not.toHaveProperty('status.authenticated', true)
    expect(await space().untilHostCopy(PODS, 'web')).toMatchObject({
      spec: { serviceAccountName: 'default', automountServiceAccountToken: false },
    })
  })

  it("confines the syncer to the guest's namespace, where the pods' account has no rights", async () => {
    const { hostNamespace: own, cluster_name: member } = space().lease
    const may = async (account: string, resourceAttributes: object) => {
      const spec = { user: `system:serviceaccount:${account}`, groups: ['system:serviceaccounts'], resourceAttributes }
      const review = await world().client.raw('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec })
      return (review as { status: { allowed: boolean } }).status.allowed
    }
    const syncer = `${NAMESPACE}:${member}-syncer`
    expect(await may(syncer, { namespace: own, verb: 'create', resource: 'pods' })).toBe(true)
    expect(await may(`${own}:default`, { namespace: own, verb: 'get', resource: 'secrets' })).toBe(false)
    for (const attributes of [
      { namespace: NAMESPACE, verb: 'get', resource: 'secrets' },
      { namespace: 'default', verb: 'create', resource: 'pods' },
      { verb: 'get', resource: 'nodes', subresource: 'proxy' },
      { verb: 'create', resource: 'persistentvolumes' },
      { namespace: own, verb: 'patch', resource: 'namespaces', name: own },
      { namespace: own, verb: 'delete', resource: 'resourcequotas' },
      { namespace: own, verb: 'create', group: 'networking.k8s.io', resource: 'networkpolicies' },
      { namespace: own, verb: 'create', group: 'networking.k8s.io', resource: 'ingresses' },
    ]) {
      expect(await may(syncer, attributes), JSON.stringify(attributes)).toBe(false)
    }
  })
}

function network(world: World, space: Space): void {
  it('keeps an Ingress in the guest', async () => {
    await space().kubectl(['create', 'ingress', 'shop', '--rule=shop.example.test/=web:80'])
    await space().untilEvent('shop', /NotCopied: .*ingress controller/)
    expect(await world().host('get', 'ingresses', '-A', '-o=name')).toBe('')
  })

  it("allows only the flows of the table, whatever the guest's own policy says", async () => {
    const spec = { podSelector: {}, ingress: [{}], egress: [{}] }
    await space().apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'open' }, spec })
    await space().untilEvent('open', /NotCopied: .*no effect/)
    const { client } = world()
    const party = ({ metadata: { namespace = '', labels = {} }, status }: Pod) => ({
      namespace,
      labels,
      address: status?.podIP ?? '',
    })
    const operators = await client.list(PODS, {
      namespace: NAMESPACE,
      labelSelector: 'app.kubernetes.io/component=operator',
    })
    const api = await client.get(ENDPOINT_SLICES, { namespace: 'default', name: 'kubernetes' })
    const { spec: ofApi } = await client.get(SERVICES, { namespace: 'default', name: 'kubernetes' })
    const { items: policies } = await client.list(NETWORK_POLICIES)
    const parties = {
      guest: party(await space().untilHostCopy(PODS, 'web')),
      member: party(await client.get(PODS, { namespace: NAMESPACE, name: `${space().lease.cluster_name}-server-0` })),
      operator: party(operators.items[0]!),
      hostApi: { address: api.endpoints![0]!.addresses[0]!, service: { address: ofApi!.clusterIP!, port: '443/TCP' } },
      hostApiPort: api.ports![0]!.port!,
    }
    for (const plugin of ['standard', 'amazon'] as const) expect(wrongFlows(policies, parties, plugin)).toEqual([])
  })

  it.each(['NodePort', 'LoadBalancer'])('keeps a %s Service inside the cluster, as the quota would', async (type) => {
    const item = service(type.toLowerCase(), { type })
    await space().apply(item)
    await space().untilEvent(type.toLowerCase(), new RegExp(`ServiceNotExposed: The pool does not allow ${type}`))
    expect(await space().hostCopy(SERVICES, type.toLowerCase())).toHaveProperty('spec.type', 'ClusterIP')
    await expect(tryOnHost(world, space(), item)).rejects.toThrow('exceeded quota')
  })
}

function policy(world: World): void {
  const classOf = (name: string) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: 'example.test/none',
  })
  const priority = {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name: 'guests' },
    value: -5,
  }
  beforeAll(() => world().apply(classOf('allowed'), classOf('costly'), priority), TEST_MS)
  afterAll(() => world().host('delete', 'storageclass/allowed', 'storageclass/costly', 'priorityclass/guests'), TEST_MS)
  const space = ownPool(world, 'strict', { ...LIGHT, ...STRICT }, () => undefined)

  it("allows only the pool's StorageClasses, and fills in an empty one", async () => {
    await space().apply(claim('costly', { storageClassName: 'costly' }), claim('empty', { storageClassName: '' }))
    await space().untilEvent('costly', /Refused: .*the pool allows: allowed/)
    expect(await space().hostCopy(VOLUME_CLAIMS, 'costly')).toBeUndefined()
    expect(await space().untilHostCopy(VOLUME_CLAIMS, 'empty')).toHaveProperty('spec.storageClassName', 'allowed')
  })

  it("gives a pod the pool's nodes, tolerations, priority, scheduler and pull policy", async () => {
    const nodeSelector = { ...NOWHERE.nodeSelector, 'kubernetes.io/hostname': 'node1' }
    const tolerations = [{ operator: 'Exists' }, { key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }]
    const placement = { nodeSelector, tolerations, priorityClassName: 'system-node-critical', schedulerName: 'own' }
    await space().apply(pod('eager', placement, { imagePullPolicy: 'Never' }))
    for (const field of Object.keys(placement))
      await space().untilEvent('eager', new RegExp(`FieldsIgnored: .*${field}`))
    const { spec } = await space().untilHostCopy(PODS, 'eager')
    expect(spec).toMatchObject({
      nodeSelector: STRICT.guests.nodeSelector,
      priorityClassName: 'guests',
      schedulerName: 'default-scheduler',
      containers: [{ imagePullPolicy: 'Always' }],
    })
    const keys = [TOLERATION.key, 'node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']
    expect(spec.tolerations?.map(({ key }) => key).sort()).toEqual(keys)
  })

  it("refuses a runtime class that is not the pool's", async () => {
    await space().apply({
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'own' },
      handler: 'runc',
    })
    await space().apply(pod('sandboxed', { ...NOWHERE, runtimeClassName: 'own' }))
    await space().untilEvent('sandboxed', /Refused: .*runtimeClassName/)
    expect(await space().hostCopy(PODS, 'sandboxed')).toBeUndefined()
  })

  it("applies the pool's LimitRange on the host, and never copies its defaults back", async () => {
    await space().apply(pod('plain', NOWHERE), pod('greedy', NOWHERE, { resources: { limits: { memory: '1Gi' } } }))
    await space().untilEvent('greedy', /maximum memory usage per Container is 128Mi/)
    await space().untilEvent('plain', /FailedScheduling/)
    expect(await space().hostCopy(PODS, 'plain')).toHaveProperty('spec.containers.0.resources.limits.memory', '64Mi')
    expect(await space().kubectl(['get', 'pod/plain', '-o=jsonpath={.spec.containers[0].resources}'])).toBe('{}')
  })
}

function neighbour(world: World, first: Space, controlPlane: ControlPlane): void {
  const second = ownPool(world, `small-${controlPlane}`, { ...lightWith(controlPlane), ...SMALL }, () => first().name)

  it('keeps two guests with equal names apart', async () => {
    await second().apply(webPod('web', 'second'), service('web'))
    await second().ready('web')
    // The bare name is also the pod's host name.
    const fetched = (space: Space) => space().exec('web', 'timeout', '5', 'wget', '-qO-', `web.${space().name}`)
    await expect.poll(() => Promise.all([first, second].map(fetched)), POLL).toEqual(['first', 'second'])
    const backends = async (space: Space) => {
      const labelSelector = `kubernetes.io/service-name=${(await space().untilHostCopy(SERVICES, 'web')).metadata.name}`
      const { items } = await world().client.list(ENDPOINT_SLICES, {
        namespace: space().lease.hostNamespace,
        labelSelector,
      })
      return items.flatMap(({ endpoints }) => endpoints!.map(({ targetRef }) => targetRef!.uid))
    }
    for (const space of [first, second]) {
      expect(await backends(space)).toEqual([(await space().untilHostCopy(PODS, 'web')).metadata.uid])
    }
  })

  it("stops at the pool's quota", async () => {
    await expect(second().apply(service('more'))).rejects.toThrow(/the host refuses this Service.*exceeded quota/)
    await second().apply(pod('more'))
    await second().untilEvent('more', /exceeded quota/)
    expect(await second().hostCopy(PODS, 'more')).toBeUndefined()
  })

  it('stops at the limit of its store, and leaves the other guest writable', async () => {
    const write = ({ lease, name: namespace }: GuestNamespace) =>
      lease.client.create(CONFIG_MAPS, {
        metadata: { namespace, generateName: 'large-' },
        data: { text: randomBytes(450_000).toString('hex') },
      })
    const fill = async () => {
      for (let count = 0; count < 100; count += 1) await write(second())
    }
    await expect(fill()).rejects.toThrow(
      controlPlane === 'upstream' ? 'database space exceeded' : 'the cluster is full',
    )
    await write(first())
  })
}
