/** How the operator learns that a vkobe member cannot run pods, or will never start. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { HostNamespace } from '../../../src/backend-parts/pods/host-namespace.ts'
import type { HostMember } from '../../../src/backend-parts/pods/member.ts'
import { lostWhileStarting, reportedProblem } from '../../../src/backends/vkobe/problems.ts'
import type { InstanceObserved } from '../../../src/core/instance/observed.ts'
import { keepRunning } from '../../../src/core/instance/step.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { silentLog as log } from '../../../src/kube/log.ts'
import { createSide, type Frame } from '../../../src/vkobe/syncer/frame.ts'
import { createHostAccessPart } from '../../../src/vkobe/syncer/host-access.ts'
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
  const frame = { guest, host, clock, log, place: { namespace }, storeUid: (await system()).metadata.uid }
  const { controllers } = createHostAccessPart(frame as unknown as Frame)
  await guest?.cache(NAMESPACES).start(stopping.signal)
  const running = controllers?.[0]?.run(stopping.signal)
  onTestFinished(async () => {
    stopping.abort()
    await running
    limited.close()
  })
  const reported = () => clock.advance(15_000).then(system).then(reportedProblem)
  await expect.poll(reported, SOON).toMatchObject({ message: expect.stringMatching(/cannot run pods: .*RoleBinding/) })
  await admin.raw('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings', {
    metadata: { name: 'kobe-syncer' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: 'default' }],
  })
  await expect.poll(reported, SOON).toBeUndefined()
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
