/** What the comparison with real kubelets cannot judge: objects that programs would write, and the default mode. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { DEPLOYMENTS, REPLICA_SETS } from '../../../src/api/builtin/apps.ts'
import { NAMESPACES, SECRETS, SERVICE_ACCOUNTS } from '../../../src/api/builtin/core.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../src/api/builtin/extensions.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { ROLE_BINDINGS, ROLES } from '../../../src/api/builtin/rbac.ts'
import { VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { kindsOf, type ResourceType } from '../../../src/api/resource.ts'
import { renderKubeconfig } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import {
  CLOUD_CONTROLLERS,
  startSimulatedWorld,
  WORLD_CONTROLLERS,
} from '../../../src/embedded-kubernetes/simulation/world.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { startOurs } from '../../conformance/servers.ts'
import { FAST, isPodReady } from '../../support/harness/simulation/sim.ts'
import { until } from '../../support/run.ts'

const namespace = 'shop'
const WIDGETS = kindsOf('example.com')('Widget', 'widgets')

async function startCluster(strict: boolean, assumePresent: string[] = [], wrap = (client: KubeClient) => client) {
  const server = await startOurs({ furnishNamespaces: true, admissionPlugins: { ServiceAccount: strict } })
  const { url, ca, token } = server.endpoint
  const client = createKubeClient({ kubeconfig: renderKubeconfig({ name: 'test', server: url, caCert: ca, token }) })
  const controllers = [...WORLD_CONTROLLERS, ...CLOUD_CONTROLLERS]
  const startWorld = () =>
    startSimulatedWorld({
      client: wrap(client),
      nodes: 1,
      timings: FAST,
      controllers,
      checks: { strict, assumePresent },
    })
  let world = await startWorld()
  onTestFinished(async () => {
    await world.stop()
    client.close()
    await server.stop()
  })
  await client.create(NAMESPACES, { metadata: { name: namespace } })
  const create = (type: ResourceType, name: string, fields: object = {}, metadata: object = {}) =>
    client.create(type, { metadata: { name, ...(type.namespaced && { namespace }), ...metadata }, ...fields })
  const get = (name: string) => client.get(PODS, { namespace, name })
  await until('the default account', () => client.get(SERVICE_ACCOUNTS, { namespace, name: 'default' }))
  await create(SERVICE_ACCOUNTS, 'writer')
  await create(ROLES, 'writer', { rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['create', 'update'] }] })
  await create(ROLE_BINDINGS, 'writer', {
    roleRef: { kind: 'Role', name: 'writer' },
    subjects: [{ kind: 'ServiceAccount', name: 'writer', namespace }],
  })
  return {
    client,
    world,
    create,
    async restart(): Promise<void> {
      await world.stop()
      world = await startWorld()
    },
    /** Resolves when the pod has run, or is held. */
    async start(name: string, spec: object, metadata: object = {}): Promise<string> {
      await create(PODS, name, { spec }, metadata)
      return await until(`a verdict on ${name}`, async () => {
        const pod = await get(name)
        if (isPodReady(pod) || pod.status?.phase === 'Succeeded') return 'started'
        return pod.status?.containerStatuses?.[0]?.state?.waiting?.message
      })
    },
    /** The workloads that fail the job. */
    async failing(): Promise<string[]> {
      const { waiting, isIncomplete } = await world.finalFindings(60_000)
      expect(isIncomplete).toBe(false)
      return waiting
        .filter(({ cannotStart }) => cannotStart)
        .map(({ subject }) => subject)
        .sort()
    },
    deploy(name: string, spec: object, annotations = {}) {
      const template = { metadata: { ...of(name), annotations }, spec }
      return create(DEPLOYMENTS, name, { spec: { selector: { matchLabels: of(name).labels }, template } })
    },
    passed: () => world.findings().passed.map(({ subject, reason, message }) => `${subject}: ${reason}: ${message}`),
  }
}

const main = { name: 'main', image: 'app' }
const reading = (name: string) => ({
  containers: [{ ...main, env: [{ name: 'A', valueFrom: { secretKeyRef: { name, key: 'a' } } }] }],
})
const writing = { serviceAccountName: 'writer', containers: [main] }
const of = (release: string) => ({ labels: { 'app.kubernetes.io/instance': release } })

describe('in strict mode', { timeout: 120_000 }, () => {
  test("a hook's right counts for its own release, also after the hook and its role are gone and a restart", async () => {
    const { client, create, restart, start, passed } = await startCluster(true)
    await start('hook', { ...writing, restartPolicy: 'Never' }, of('shop'))
    await client.delete(PODS, { namespace, name: 'hook' })
    await client.delete(ROLE_BINDINGS, { namespace, name: 'writer' })
    await restart()
    await create(SECRETS, 'rendered', { data: { b: '' } })
    await create(SECRETS, 'empty')
    expect(await start('web', reading('tls'), of('shop'))).toBe('started')
    expect(await start('filled', reading('empty'), of('shop'))).toBe('started')
    expect(await start('foreign', reading('tls'), of('blog'))).toBe('secret "tls" not found')
    expect(await start('misspelt', reading('rendered'), of('shop'))).toBe("couldn't find key a in Secret shop/rendered")
    expect(passed()).toEqual([
      'Pod shop/web: AssumedPresent: secret "tls" not found; the pod starts because Pod shop/hook of the same release could have written secret/tls',
      expect.stringContaining('secret/empty'),
    ])
  })

  test("neither a pod's own right counts, nor a sibling without the right", async () => {
    const { start } = await startCluster(true)
    await start('sibling', { containers: [main] }, of('shop'))
    expect(await start('web', { ...writing, ...reading('tls') }, of('shop'))).toBe('secret "tls" not found')
  })

  test("an operator's right counts once a custom object names the Secret", async () => {
    const { create, start, passed } = await startCluster(true)
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const names = { kind: 'Widget', plural: 'widgets' }
    const versions = [{ name: 'v1', served: true, storage: true, schema }]
    await create(CUSTOM_RESOURCE_DEFINITIONS, 'widgets.example.com', {
      spec: { group: 'example.com', scope: 'Namespaced', names, versions },
    })
    await start('operator', writing, of('widgets'))
    expect(await start('web', reading('tls'), of('shop'))).toBe('secret "tls" not found')
    await until('the kind is served', () => create(WIDGETS, 'blue', { spec: { secretName: 'tls' } }))
    await until('the pod starts', () => passed().length > 0)
    expect(passed()).toEqual([
      expect.stringContaining('Widget shop/blue names secret/tls, and Pod shop/operator could'),
    ])
  })

  test('a pool or a pod can declare an object', async () => {
    const { start } = await startCluster(true, ['secret/*-tls'])
    const annotations = { [POD_ANNOTATIONS.assumePresent]: 'configmap/a, secret/key' }
    expect(await start('a', reading('web-tls'))).toBe('started')
    expect(await start('b', reading('key'), { annotations })).toBe('started')
    expect(await start('c', reading('a'), { annotations })).toBe('secret "a" not found')
  })

  test('an unsafe sysctl fails the pod, unless it is declared', async () => {
    const { create, start, world } = await startCluster(true, ['sysctl/kernel.msg*'])
    const setting = (name: string) => ({ containers: [main], securityContext: { sysctls: [{ name, value: '1' }] } })
    expect(await start('safe', setting('net/ipv4/tcp_syncookies'))).toBe('started')
    expect(await start('declared', setting('kernel.msgmax'))).toBe('started')
    await create(PODS, 'unsafe', { spec: setting('net.core.somaxconn') })
    expect((await world.finalFindings(60_000)).waiting).toMatchObject([
      { reason: 'SysctlForbidden', message: 'forbidden sysctl: "net.core.somaxconn" not allowlisted' },
    ])
  })

  test('a pod waits for its resource claim or template, and then for their classes', async () => {
    const { create, deploy, world } = await startCluster(true)
    const kind = kindsOf('resource.k8s.io')
    const causes = async () =>
      (await world.finalFindings(60_000)).waiting.map((one) => `${one.reason}: ${one.message}`).sort()
    await deploy('a', { containers: [main], resourceClaims: [{ name: 'gpu', resourceClaimName: 'shared' }] })
    await deploy('b', { containers: [main], resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'own' }] })
    expect(await causes()).toEqual([
      expect.stringMatching(/^FailedResourceClaimCreation: PodResourceClaim gpu: resource claim template "own"/),
      'FailedScheduling: could not find ResourceClaim "shop/shared"',
    ])
    const asking = (request: object) => ({ spec: { devices: { requests: [{ name: 'one', ...request }] } } })
    const deviceClassName = 'gpu.example.com'
    await create(kind('ResourceClaim', 'resourceclaims'), 'shared', asking({ exactly: { deviceClassName } }))
    const spec = asking({ firstAvailable: [{ name: 'large', deviceClassName }] })
    await create(kind('ResourceClaimTemplate', 'resourceclaimtemplates'), 'own', { spec })
    expect(await causes()).toEqual([
      'FailedScheduling: request one/large: device class gpu.example.com does not exist',
      'FailedScheduling: request one: device class gpu.example.com does not exist',
    ])
    await create(kind('DeviceClass', 'deviceclasses', false), deviceClassName, { spec: {} })
    expect(await causes()).toEqual([])
  })

  test('a workload is reported while its account is missing, and no longer', async () => {
    const { create, world } = await startCluster(true)
    const template = { metadata: of('shop'), spec: { serviceAccountName: 'late', containers: [main] } }
    await create(DEPLOYMENTS, 'web', { spec: { selector: { matchLabels: of('shop').labels }, template } })
    await until('it is reported', () => world.findings().waiting.length > 0)
    expect(world.findings().waiting).toMatchObject([
      { subject: 'Deployment shop/web', reason: 'FailedCreate', message: expect.stringMatching(/^its pods .*"late"/) },
    ])
    await create(SERVICE_ACCOUNTS, 'late')
    await until('it is mended', () => world.findings().waiting.length === 0)
  })
})

describe('the final report of a strict cluster', { timeout: 120_000 }, () => {
  const noAccount = { serviceAccountName: 'late', containers: [main] }

  test('has the pods of the last writes, and none that the last writes have mended', async () => {
    const { client, create, deploy, failing } = await startCluster(true)
    await deploy('account', noAccount)
    await deploy('init', { initContainers: reading('tls').containers, containers: [{ ...main, name: 'later' }] })
    await deploy('scaled', { containers: [main], nodeSelector: { disk: 'none' } })
    await deploy('scaled-account', { ...noAccount, serviceAccountName: 'absent' })
    await deploy('secret', reading('tls'))
    expect(await failing()).toEqual(
      ['account', 'init', 'scaled', 'scaled-account', 'secret'].map((name) => `Deployment shop/${name}`),
    )
    for (const name of ['scaled', 'scaled-account'])
      await client.patch(DEPLOYMENTS, { namespace, name }, { type: 'merge', body: { spec: { replicas: 0 } } })
    await create(SERVICE_ACCOUNTS, 'late')
    await create(SECRETS, 'tls', { data: { a: '' } })
    expect(await failing()).toEqual([])
  })

  test('lacks a workload whose refusal arrived after it was scaled to zero', async () => {
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const { client, deploy, failing } = await startCluster(true, [], (real) => ({
      ...real,
      async create(type, ...rest) {
        if (type.kind === 'Pod') await Promise.all([asked.resolve(), answer.promise])
        return await real.create(type, ...rest)
      },
    }))
    await deploy('web', noAccount)
    await asked.promise
    await client.patch(DEPLOYMENTS, { namespace, name: 'web' }, { type: 'merge', body: { spec: { replicas: 0 } } })
    await until('it is scaled', async () => (await client.list(REPLICA_SETS)).items[0]?.spec.replicas === 0)
    answer.resolve()
    expect(await failing()).toEqual([])
  })

  test('has a workload that was deleted while it waited, unless it had been mended', async () => {
    const { client, create, deploy, failing } = await startCluster(true)
    await deploy('account', noAccount)
    await deploy('mended', reading('key'))
    await deploy('secret', reading('tls'))
    await failing()
    await create(SECRETS, 'key', { data: { a: '' } })
    await failing()
    await client.delete(NAMESPACES, { name: namespace })
    await until('all are gone', async () => (await client.list(DEPLOYMENTS, { namespace })).items.length === 0)
    expect(await failing()).toEqual(['Deployment shop/account', 'Deployment shop/secret'])
  })

  test('does not fail for a claim without a pod, a scripted crash, or a pod that is meant to wait', async () => {
    const { create, deploy, failing, world } = await startCluster(true)
    const resources = { requests: { storage: '1Gi' } }
    await create(VOLUME_CLAIMS, 'data', { spec: { storageClassName: 'no', accessModes: ['ReadWriteOnce'], resources } })
    await deploy('crash', { containers: [main] }, { [POD_ANNOTATIONS.crashAfter]: '1ms' })
    await deploy('account', noAccount, { [POD_ANNOTATIONS.neverReady]: 'true' })
    await deploy('secret', reading('tls'), { [POD_ANNOTATIONS.neverReady]: 'true' })
    await until('all wait', async () => (await world.finalFindings(0)).waiting.length === 4)
    expect(await failing()).toEqual([])
  })

  test('says so if its time runs out', async () => {
    const { deploy, world } = await startCluster(true)
    await deploy('web', reading('tls'))
    expect(await world.finalFindings(100)).toMatchObject({ isIncomplete: true })
  })
})

test('by default, pods start and claims are bound, each with a warning', { timeout: 120_000 }, async () => {
  const { create, start, passed } = await startCluster(false)
  const resources = { requests: { storage: '1Gi' } }
  await create(VOLUME_CLAIMS, 'data', { spec: { storageClassName: 'fast', accessModes: ['ReadWriteOnce'], resources } })
  expect(await start('correct', { containers: [main] })).toBe('started')
  expect(await start('web', { ...reading('tls'), serviceAccountName: 'absent' })).toBe('started')
  const securityContext = { sysctls: [{ name: 'kernel.sem', value: '1' }] }
  const resourceClaims = [{ name: 'gpu', resourceClaimName: 'gpu' }]
  expect(await start('tuned', { containers: [main], securityContext, resourceClaims })).toBe('started')
  await until('all are reported', () => passed().length >= 5)
  expect(passed().sort()).toEqual([
    'PersistentVolumeClaim shop/data: WouldNotStart: ProvisioningFailed: storageclass.storage.k8s.io "fast" not found',
    'Pod shop/tuned: WouldNotStart: FailedScheduling: could not find ResourceClaim "shop/gpu"',
    'Pod shop/tuned: WouldNotStart: SysctlForbidden: forbidden sysctl: "kernel.sem" not allowlisted',
    'Pod shop/web: WouldNotStart: CreateContainerConfigError: secret "tls" not found',
    'Pod shop/web: WouldNotStart: FailedCreate: error looking up service account shop/absent: serviceaccount "absent" not found',
  ])
})

test('a NoExecute taint evicts the pods that do not tolerate it, or only for a time', async () => {
  const { client, start } = await startCluster(true)
  const taint = { key: 'closed', effect: 'NoExecute' }
  for (const [name, tolerations] of Object.entries({
    never: [],
    briefly: [{ ...taint, tolerationSeconds: 1 }],
    always: [taint],
  }))
    await start(name, { containers: [{ name, image: 'web' }], tolerations })
  await client.patch(NODES, { name: 'sim-1' }, { type: 'merge', body: { spec: { taints: [taint] } } })
  const names = async () => (await client.list(PODS, { namespace })).items.map(({ metadata }) => metadata.name)
  await expect.poll(names, { timeout: 60_000 }).toEqual(['always'])
})
