/**
 * The provider `clusterApi` on stored objects of v1beta1, without Cluster API's controllers. test/release/capi runs it against the real
 * manager, which serves v1beta2.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CLUSTER_NAME_LABEL, clusterApiKinds } from '../../../src/api/cluster-api.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../../../src/api/resource.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { installCustomResources } from '../../../src/kube/install-custom-resources.ts'
import { createClusterApiProvider } from '../../../src/providers/capi/cluster-api-provider.ts'
import { DELETE_FIRST, HOOK } from '../../../src/providers/capi/hooks.ts'
import type { ClusterTarget, Provider } from '../../../src/providers/provider.ts'
import { SkippingClock } from '../../support/fakes/skipping-clock.ts'
import { NAMESPACE, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'

const KINDS = clusterApiKinds('v1beta1')
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
let world: NodesWorld
let serial = 0

beforeAll(async () => {
  world = await startNodesWorld({ size: { control: 0, workers: 2, etcd: 0 } })
  const definitions = [KINDS.clusters, KINDS.machineDeployments, KINDS.machineSets, KINDS.machines].map(
    ({ group, version, kind, plural }) => ({
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced' as const,
        names: { kind, plural, singular: kind.toLowerCase(), listKind: `${kind}List` },
        versions: [{ name: version, served: true, storage: true, schema }],
      },
    }),
  )
  await installCustomResources(world.client, definitions, systemClock)
})
afterAll(() => world[Symbol.asyncDispose]())

/** A Cluster whose MachineDeployment has one Machine of the template `one` for each provider ID. */
async function createCluster(providerIds = ['a', 'b', 'c'], group = 'workers') {
  const { client } = world
  const name = `c${++serial}`
  const at = (suffix = '') => ({ namespace: NAMESPACE, name: name + suffix })
  const create = (type: ResourceType, suffix: string, fields: object, owner?: [ResourceType, KubeObject]) => {
    const ownerReferences = owner ? [ownerReference(owner[0], owner[1].metadata)] : []
    const metadata = {
      ...at(suffix),
      labels: { [CLUSTER_NAME_LABEL]: name },
      finalizers: ['test/hold'],
      ownerReferences,
    }
    return client.create(type, { metadata, ...fields })
  }
  const template = { spec: { version: 'v1.34.0', bootstrap: {}, infrastructureRef: { kind: 'T', name: 'one' } } }
  const spec = { replicas: providerIds.length, template }
  await create(KINDS.clusters, '', { spec: {} })
  const deployment = await create(KINDS.machineDeployments, '', { spec })
  const set = await create(KINDS.machineSets, '', { spec }, [KINDS.machineDeployments, deployment])
  const ids: string[] = []
  for (const [index, providerID] of providerIds.entries()) {
    const fields = { spec: { providerID }, status: { nodeRef: { name: providerID } } }
    ids.push((await create(KINDS.machines, `-${index}`, fields, [KINDS.machineSets, set])).metadata.uid)
  }
  const clusterApi = { clusterName: name, clusterNamespace: NAMESPACE, machineDeployments: { [group]: name } }
  const target: ClusterTarget = { ...at(), uid: name, config: { type: 'clusterApi', clusterApi } }
  const machines = async () =>
    (await client.list(KINDS.machines, { labelSelector: `${CLUSTER_NAME_LABEL}=${name}` })).items
  return {
    ids,
    target,
    addMachine: (suffix: string) => create(KINDS.machines, suffix, { spec: {} }),
    patch: (type: ResourceType, body: object, suffix = '') => client.patch(type, at(suffix), { type: 'merge', body }),
    deleteMachine: (index: number) => client.delete(KINDS.machines, at(`-${index}`)),
    having: async (key: string) => (await machines()).map(({ metadata }) => key in (metadata.annotations ?? {})),
    sizes: async () => [
      (await client.get(KINDS.machineDeployments, at())).spec.replicas,
      (await client.get(KINDS.machineSets, at())).spec.replicas,
    ],
  }
}

const open = (client = world.client) => createClusterApiProvider({ client, clock: systemClock }) as Required<Provider>
const keep = (target: ClusterTarget) => open().hooks(target)!.keep()
const listed = async (target: ClusterTarget) =>
  (await open().listMachines(target)).map(({ state, settings }) => `${state} ${settings.image}`)
const version = (value: string) => ({ spec: { template: { spec: { version: value } } } })

const failing = (client: KubeClient, fails: (type: ResourceType) => boolean): KubeClient => ({
  ...client,
  patch: (type, ...rest) =>
    fails(type) ? Promise.reject(new KubeError('ServerError', 'the webhook is down')) : client.patch(type, ...rest),
})

describe('the hook', () => {
  test('holds a Machine that a rollout deletes, also after the template is changed back', async () => {
    const { target, patch, deleteMachine, having } = await createCluster(['a', 'b'])
    await keep(target)
    await patch(KINDS.machineDeployments, version('v1.35.0'))
    await deleteMachine(0)
    expect(await keep(target)).toContain(`waits for Kobe to replace ${target.name}-0`)
    expect(await listed(target)).toEqual(Array(2).fill('Running one (with an earlier Kubernetes version)'))
    expect(await open().listGroups(target)).toMatchObject([{ size: 2, ownSurge: 1 }])

    await patch(KINDS.machineDeployments, version('v1.34.0'))
    await keep(target)
    expect(await listed(target)).toEqual(['Running one (deleted by Cluster API)', 'Running one'])
    expect(await having(HOOK)).toEqual([true, true])
  })

  test('lets go of a Machine that is up to date, was chosen by an autoscaler, or has no Node', async () => {
    const { target, patch, deleteMachine, having } = await createCluster(['a', 'b', 'c', 'd'])
    await keep(target)
    await deleteMachine(0)
    await keep(target)
    await patch(KINDS.machineDeployments, { spec: { rolloutAfter: new Date(Date.now() + 1).toISOString() } })
    await patch(KINDS.machines, { metadata: { annotations: { [DELETE_FIRST]: 'autoscaler' } } }, '-1')
    await patch(KINDS.machines, { status: { nodeRef: null } }, '-2')
    for (const index of [1, 2, 3]) await deleteMachine(index)
    await keep(target)
    expect(await having(HOOK)).toEqual([false, false, false, true])
  })

  test('lets go of a held Machine once it fails a MachineHealthCheck', async () => {
    const { target, patch, deleteMachine, having } = await createCluster(['a', 'b'])
    await keep(target)
    await patch(KINDS.machineDeployments, version('v1.35.0'))
    for (const index of [0, 1]) await deleteMachine(index)
    await keep(target)
    await patch(KINDS.machines, { status: { conditions: [{ type: 'HealthCheckSucceeded', status: 'False' }] } }, '-0')
    expect(await keep(target)).toMatch(/replace c\d+-1, .* repairs no other outdated Machine/)
    expect(await having(HOOK)).toEqual([false, true])
  })

  test("stays off other Machines, and another registration's stays on", async () => {
    const { target, addMachine, having } = await createCluster(['a'])
    const { metadata } = await addMachine('-other')
    await keep(target)
    await open()
      .hooks({ ...target, name: 'second' })!
      .remove()
    expect(await having(HOOK)).toEqual([true, false])
    expect(await open().listMachines(target)).toMatchObject([{ group: 'workers' }, { unmanaged: true }])
    await expect(open().terminate(target, metadata.uid)).rejects.toMatchObject({ code: 'Refused' })
  })
})

describe('a termination', () => {
  test('lowers the size once for each Machine, however often it is repeated', async () => {
    const { target, ids, sizes, having } = await createCluster()
    for (const _ of [1, 2]) await open().terminate(target, ids[1]!, { shrinkTo: 1 })
    expect([(await sizes())[0], await having(DELETE_FIRST)]).toEqual([2, [false, true, false]])
  })

  test('keeps an old MachineSet from making the Machine again, although the manager brings back its size once', async () => {
    const { target, ids, patch, sizes } = await createCluster()
    await patch(KINDS.machineDeployments, version('v1.35.0'))
    const terminating = open().terminate(target, ids[0]!)
    await expect.poll(sizes, { timeout: 30_000 }).toEqual([3, 2])
    await patch(KINDS.machineSets, { spec: { replicas: 3 } })
    await expect.poll(sizes, { timeout: 30_000 }).toEqual([3, 2])
    // Without a status subresource, this fifth version of the object is its fifth generation.
    await patch(KINDS.machineSets, { status: { observedGeneration: 5 } })
    await terminating
    expect([await sizes(), (await listed(target))[0]]).toEqual([[3, 2], expect.stringContaining('Terminating')])
  })

  test('that failed leaves no mark that would get the Machine deleted later', async () => {
    const { target, ids, having } = await createCluster()
    const provider = open(failing(world.client, ({ kind }) => kind === 'MachineDeployment'))
    await expect(provider.terminate(target, ids[0]!, { shrinkTo: 2 })).rejects.toMatchObject({ code: 'Transient' })
    await keep(target)
    expect([await having(DELETE_FIRST), await listed(target)]).toEqual([
      Array(3).fill(false),
      Array(3).fill('Running one'),
    ])
  })
})

test('what cannot be managed is named', async () => {
  const { target, patch } = await createCluster()
  const listWith = (changes: object) => {
    const clusterApi = { ...(target.config['clusterApi'] as object), ...changes }
    return open().listMachines({ ...target, config: { type: 'clusterApi', clusterApi } })
  }
  await expect(listWith({ clusterName: 'none' })).rejects.toThrow(`has no Cluster ${NAMESPACE}/none`)
  await expect(listWith({ clusterName: 'a,b!=c' })).rejects.toThrow('clusterName must be a Kubernetes name')
  await expect(listWith({ cluster: 'a' })).rejects.toThrow('provider.clusterApi.cluster is not a known field')
  await expect(listWith({ machineDeployments: { w: 'none' } })).rejects.toThrow(`it has: ${target.name}`)
  expect(await open().validateSettings(target, 'worker', { image: '../x' })).toMatchObject([{ field: 'image' }])
  await patch(KINDS.clusters, { metadata: { labels: { [Label.instanceUid]: 'u' } } })
  await expect(listWith({})).rejects.toThrow('is a member of a pool')
})

test('the hooks do not count as removed while the host serves only an unknown version', async () => {
  const { target } = await createCluster([])
  const client: KubeClient = { ...world.client, raw: async () => ({ versions: [{ version: 'v9' }] }) }
  await expect(open(client).hooks(target)!.remove()).rejects.toThrow('only in v9')
})

test('no hook outlives the ManagedCluster, even if its settings are invalid and its nodes cannot be read', async () => {
  const providerIds = (await world.nodes()).map(({ spec }) => spec!.providerID!)
  const { target, having } = await createCluster(providerIds, (await world.cluster()).spec.nodeGroups.at(-1)!.name)
  await world.patchCluster({ provider: { ...target.config, simulated: null } })
  const clock = new SkippingClock()
  let isDown = false
  const client = failing(world.client, ({ kind }) => isDown && kind === 'Machine')
  await world.startOperator(undefined, { clock, providers: [open(client)] })
  await world.until('the hooks', async () => (await having(HOOK)).every(Boolean))
  await expect(world.patchCluster({ provider: { type: 'reboot', clusterApi: null } })).rejects.toThrow(
    'cannot be changed',
  )

  isDown = true
  await world.patchCluster({
    connection: { inCluster: null, kubeconfigSecretRef: { name: 'missing' } },
    provider: { clusterApi: { machineDeployments: null } },
  })
  const ref = refOf(await world.cluster())
  await world.client.delete(MANAGED_CLUSTERS, ref)
  const says = (words: string) => async () => JSON.stringify((await world.cluster()).status).includes(words)
  await world.until('the wait for the nodes', says('the deletion goes ahead'))
  clock.skip(120_000)
  await world.until('the wait for the hooks', says(`cannot remove the annotation ${HOOK}`))
  isDown = false
  await world.until('the deletion', async () => !(await getIfPresent(world.client, MANAGED_CLUSTERS, ref)))
  expect(await having(HOOK)).toEqual([false, false])
})
