/** How the operator learns that a vkobe member cannot use the host, or will never start. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { HostNamespace } from '../../../src/backends/parts/pods/host-namespace.ts'
import type { HostMember } from '../../../src/backends/parts/pods/member.ts'
import { lostWhileStarting, reportedProblem } from '../../../src/backends/vkobe/vkobe-backend.ts'
import type { InstanceObserved } from '../../../src/core/instance/observed.ts'
import { keepRunning } from '../../../src/core/instance/step.ts'
import { createSide, type Frame } from '../../../src/embedded-kubernetes/vkobe/syncer/frame.ts'
import { createHostAccessPart } from '../../../src/embedded-kubernetes/vkobe/syncer/host-access.ts'
import { createPairController } from '../../../src/embedded-kubernetes/vkobe/syncer/pair-controller.ts'
import { runSyncer, type SyncerOptions } from '../../../src/embedded-kubernetes/vkobe/syncer/syncer.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog as log } from '../../../src/kube/log.ts'
import { FakeClock } from '../../support/fakes/fake-clock.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'
import { SOON } from '../../support/harness/syncer-network.ts'

const namespace = 'default'
let server: HostUnderTest
beforeAll(async () => {
  server = await EMBEDDED_HOST.start()
})
afterAll(() => server?.stop())

test('a syncer without rights on the host reports that, until it has them again', async () => {
  const [admin, clock, stopping] = [server.client(), new FakeClock(), new AbortController()]
  const issued = await admin.raw('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} })
  const config = parse(server.kubeconfig)
  config.users[0].user = { token: (issued as { status: { token: string } }).status.token }
  const limited = createKubeClient({ kubeconfig: stringify(config) })
  const [guest, host] = [admin, limited].map((client) => createSide(client, { clock: systemClock, log }))
  const system = () => admin.get(NAMESPACES, { name: 'kube-system' })
  const frame = {
    guest,
    host,
    clock,
    log,
    settings: { hostKubeconfig: 'given' },
    place: { namespace },
    storeUid: (await system()).metadata.uid,
  }
  const { controllers } = createHostAccessPart(frame as unknown as Frame)
  await guest?.cache(NAMESPACES).start(stopping.signal)
  const running = controllers?.[0]?.run(stopping.signal)
  onTestFinished(async () => {
    stopping.abort()
    await running
    limited.close()
  })
  const reported = () => clock.advance(15_000).then(system).then(reportedProblem)
  await expect
    .poll(reported, SOON)
    .toMatchObject({ message: expect.stringMatching(/may not create pods .*RoleBinding/) })
  await admin.raw('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings', {
    metadata: { name: 'kobe-syncer' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: 'default' }],
  })
  await expect.poll(reported, SOON).toBeUndefined()
})

/** Runs a syncer with only this part, on one API server as both the guest and the host. */
function startSyncer(owner: string, options: Partial<SyncerOptions>, dns?: Parameters<typeof createHostAccessPart>[1]) {
  const [admin, clock, stopping, ready] = [
    server.client(),
    new FakeClock(),
    new AbortController(),
    Promise.withResolvers<void>(),
  ]
  const running = runSyncer(
    {
      ...{ guest: admin, host: admin, clock, log, hostConnection: { server: 'https://172.20.0.1' } },
      settings: { hostNamespace: namespace, owner, hostKubeconfig: 'given' },
      parts: [(frame) => createHostAccessPart(frame, dns)],
      onWaiting: (reason) => reason ?? ready.resolve(),
      ...options,
    } as SyncerOptions,
    stopping.signal,
  )
  onTestFinished(async () => {
    stopping.abort()
    await running
  })
  const reported = async () => reportedProblem(await admin.get(NAMESPACES, { name: 'kube-system' }))?.message
  return { ready: ready.promise, reported, later: () => clock.advance(15_000).then(reported) }
}

test("a syncer that gets no answer from the host's API names the setting, until it gets one", async () => {
  const admin = server.client()
  let isBlocked = true
  const get: typeof admin.get = (...args) =>
    isBlocked ? Promise.reject(new KubeError('Timeout', 'no answer')) : admin.get(...args)
  const { later } = startSyncer('without-api', { host: { ...admin, get } })
  await expect
    .poll(later, SOON)
    .toMatch(/no answer from the host's API server at https:\/\/172.20.0.1.*allowControlPlaneEgress/)
  isBlocked = false
  await expect.poll(later, SOON).toBeUndefined()
})

test("a syncer that gets no answer from the host's DNS says so before it is ready, until it gets one", async () => {
  const resolver = createSocket('udp4')
  onTestFinished(() => resolver[Symbol.asyncDispose]())
  await once(resolver.bind(0, '127.0.0.1'), 'listening')
  // Nothing but its ID is no answer, and saves the wait for one. The query itself is one without records.
  let length = 2
  resolver.on('message', (query, { port, address }) => resolver.send(query.subarray(0, length), port, address))
  const { ready, reported, later } = startSyncer(
    'without-dns',
    {},
    { resolvers: [resolver.address()], domain: 'cluster.local' },
  )
  await ready
  expect(await reported()).toMatch(/no answer from the host's DNS at 127.0.0.1.*allowControlPlaneEgress/)
  length = 512
  await expect.poll(later, SOON).toBeUndefined()
})

test('a sync that keeps failing is tried again within ten seconds', async () => {
  const [clock, stopping] = [new FakeClock(), new AbortController()]
  const side = createSide(server.client(), { clock, log })
  const tries: number[] = []
  const controller = createPairController(
    { guest: side, host: side, clock, log, place: { namespace } } as unknown as Frame,
    {
      type: PODS,
      plan() {
        tries.push(clock.monotonic())
        throw new Error('the host is down')
      },
    },
  )
  const running = controller.run(stopping.signal)
  controller.enqueue('default/web')
  await clock.advance(300_000)
  stopping.abort()
  await running
  const waits = [...tries, clock.monotonic()].slice(1).map((time, index) => time - tries[index]!)
  expect(waits.length).toBeGreaterThan(29)
  expect(Math.max(...waits)).toBeLessThanOrEqual(10_000)
})

test('a running member is asked again when its answer is no longer valid', () => {
  const observed = { evidence: { member: { state: 'Running', at: 0, validForMs: 30_000 } } } as InstanceObserved
  expect(keepRunning(observed, 1)).toEqual({ wakeAt: [30_000] })
  expect(keepRunning(observed, 30_000).actions).toEqual([{ kind: 'EnsureMember' }])
})

test('a member on a node that stops answering is given up only if it has never run', async () => {
  const client = server.client()
  await client.create(PODS, {
    metadata: { namespace, name: 'server-0', labels: { [Label.instanceUid]: 'uid' } },
    spec: { nodeName: 'n1', containers: [{ name: 'main', image: 'kobe' }] },
  })
  const host = new HostNamespace({ client, clock: systemClock, log, kinds: [PODS] }, namespace, () => undefined)
  onTestFinished(() => host.close())
  await host.start()
  const problem = (more?: object) => lostWhileStarting({ host, target: { uid: 'uid', ...more } } as HostMember)
  expect(await problem()).toBeUndefined()
  await client.create(NODES, {
    metadata: { name: 'n1' },
    status: { conditions: [{ type: 'Ready', status: 'Unknown' }] },
  })
  expect(await problem()).toMatchObject({ state: 'Failed', message: expect.stringContaining('host node n1') })
  expect(await problem({ creationManifest: [] })).toBeUndefined()
})
