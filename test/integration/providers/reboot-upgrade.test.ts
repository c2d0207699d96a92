/** Upgrades by provider reboot, with fake kubelets. Its Jobs run for real in test/release/nodes/kubeadm.test.ts. */
import { expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import type { ContainerState } from '../../../src/api/builtin/pod.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { createRebootProvider } from '../../../src/providers/reboot/reboot-provider.ts'
import { createFakeCluster } from '../../support/fakes/fake-cluster.ts'

const [OLD, NEW] = ['v1.33.4+k3s1', 'v1.34.3+k3s1']

function createWorld(upgrade: object = { image: 'registry.test:5000/upgrade' }, type = 'worker') {
  const fake = createFakeCluster()
  const node = fake.addNode('w1', type)
  const start = Date.now()
  const time = { minutes: 0 }
  const provider = createRebootProvider({ clock: { ...systemClock, now: () => start + time.minutes * 60_000 } })
  const config = { type: 'reboot', reboot: { upgrade } }
  const target = (operationUid = 'first') => ({
    namespace: 'n',
    name: 'prod',
    uid: 'prod',
    config,
    api: fake.api,
    operationUid,
  })
  const jobs = async () => (await fake.kube.list(JOBS)).items
  const report = (kubeletVersion: string) => Object.assign(node.status!, { nodeInfo: { kubeletVersion } })
  report(OLD)
  return {
    fake,
    node,
    time,
    provider,
    target,
    jobs,
    report,
    serve: (image: string) => Object.assign(fake.pods.get('kube-apiserver-w1')!.spec!, { containers: [{ image }] }),
    machine: async (operation?: string) => (await provider.listMachines(target(operation)))[0]!,
    play: async (state: ContainerState) => fake.setJobPod((await jobs()).at(-1)!, state),
    exit: (exitCode: number, message = ''): ContainerState => ({
      terminated: { exitCode, message, finishedAt: formatTimestamp(start) },
    }),
  }
}

test('the container is set up as by system-upgrade-controller', async () => {
  const secrets = [{ name: 'a' }, { name: 'b', path: 'below' }, { name: 'c', path: '/host/run/c' }]
  const { provider, target, jobs } = createWorld({ image: 'registry.test:5000/upgrade', secrets, env: { OWN: '1' } })
  await provider.upgradeMachine(target(), 'w1', NEW)
  const { spec } = (await jobs())[0]!.spec!.template
  expect(spec).toMatchObject({
    nodeName: 'w1',
    hostPID: true,
    hostIPC: true,
    hostNetwork: true,
    automountServiceAccountToken: false,
  })
  expect(spec!.volumes![0]).toMatchObject({ hostPath: { path: '/' } })
  const { image, securityContext, env, volumeMounts } = spec!.containers[0]!
  expect([image, securityContext]).toEqual(['registry.test:5000/upgrade:v1.34.3-k3s1', { privileged: true }])
  expect(
    Object.fromEntries(env!.map(({ name, value, valueFrom }) => [name, value ?? valueFrom?.fieldRef?.fieldPath])),
  ).toMatchObject({
    SYSTEM_UPGRADE_NODE_NAME: 'spec.nodeName',
    SYSTEM_UPGRADE_PLAN_LATEST_VERSION: 'v1.34.3-k3s1',
    KOBE_KUBERNETES_VERSION: NEW,
    OWN: '1',
  })
  expect(volumeMounts!.map(({ mountPath }) => mountPath)).toEqual([
    '/host',
    '/run/system-upgrade/pod',
    '/run/system-upgrade/secrets/a',
    '/run/system-upgrade/secrets/below',
    '/host/run/c',
  ])
})

test.each(['upgrade:1', `upgrade@sha256:${'0'.repeat(64)}`])('the image %s is used as it is', async (image) => {
  const { provider, target, jobs } = createWorld({ image })
  await provider.upgradeMachine(target(), 'w1', NEW)
  expect((await jobs())[0]!.spec!.template.spec!.containers[0]!.image).toBe(image)
})

test('a node is not done while its Job runs, and is done although that Job is killed', async () => {
  const { provider, target, machine, play, exit, report, jobs } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  await play({ running: {} })
  report(NEW)
  expect(await machine()).toMatchObject({ kubernetesVersion: OLD, activity: expect.stringContaining('is running') })
  await play(exit(137))
  const { kubernetesVersion, failure } = await machine()
  expect([kubernetesVersion, failure, await jobs()]).toEqual([NEW, undefined, []])
})

test.each([
  { exitCode: 1, reason: 'Error' },
  { exitCode: 137, reason: 'OOMKilled' },
  { exitCode: 139, reason: 'Error' },
])('a Job that ends with %j fails although its node has the new version, and is repeated', async (terminated) => {
  const { provider, target, machine, play, exit, report, jobs } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  report(NEW)
  await play({ terminated })
  expect(await machine()).toMatchObject({ kubernetesVersion: OLD, failure: { code: 'Refused' } })
  await provider.upgradeMachine(target('second'), 'w1', NEW)
  expect(await jobs()).toHaveLength(1)
  expect(await machine('second')).toMatchObject({ kubernetesVersion: OLD, activity: expect.any(String) })
  await play(exit(0))
  const { kubernetesVersion, failure } = await machine('second')
  expect([kubernetesVersion, failure]).toEqual([NEW, undefined])
})

test.each([
  ['boot-1', 'did not finish within 600s'],
  ['boot-2', undefined],
])('a Job that runs out of time has failed unless its node restarted: %s', async (bootID, words) => {
  const { provider, target, machine, node, time } = createWorld()
  Object.assign(node.status!.nodeInfo!, { bootID: 'boot-1' })
  await provider.upgradeMachine(target(), 'w1', NEW)
  Object.assign(node.status!.nodeInfo!, { bootID, kubeletVersion: NEW })
  time.minutes = 60
  expect((await machine()).failure?.message).toEqual(words && expect.stringContaining(words))
})

test('a Job that the shutdown of its node stopped has not failed, whatever it exits with', async () => {
  const { provider, target, machine, play, exit, report, fake } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  report(NEW)
  await play(exit(1))
  for (const { status } of fake.pods.values()) Object.assign(status!, { reason: 'Terminated' })
  const { kubernetesVersion, failure } = await machine()
  expect([kubernetesVersion, failure]).toEqual([NEW, undefined])
})

test('a newer revision gets its Job, with the pull policy of the settings', async () => {
  const { provider, target, jobs } = createWorld({ image: 'upgrade', imagePullPolicy: 'Always' })
  await provider.upgradeMachine(target(), 'w1', 'v1.33.4+k3s2')
  expect((await jobs())[0]?.spec?.template.spec?.containers).toMatchObject([{ imagePullPolicy: 'Always' }])
})

test('a control node whose kubelet alone is new still gets its Jobs, and is not done before its API server', async () => {
  const world = createWorld({ image: 'upgrade', clusterArgs: ['apply'] }, 'control')
  const { provider, target, machine, play, exit, report, serve, time } = world
  report(NEW)
  serve(`registry.test:5000/kube-apiserver:v1.33.4@sha256:${'0'.repeat(64)}`)
  expect((await machine()).kubernetesVersion).toBe('v1.33.4')
  expect(await provider.clusterUpgradeStep(target(), 'w1', NEW)).toEqual({ done: false })
  await play(exit(0))
  await provider.upgradeMachine(target(), 'w1', NEW)
  for (const job of await world.jobs()) world.fake.setJobPod(job, exit(0))
  time.minutes = 6
  expect((await machine()).failure?.message).toContain('the API server still reports v1.33.4')
  serve('registry.test:5000/kube-apiserver:v1.34.3')
  const { kubernetesVersion, failure } = await machine()
  expect([kubernetesVersion, failure]).toEqual([NEW, undefined])
})

test.each<[string, number, number, boolean, string | undefined]>([
  ['fails by itself', 1, 0, true, 'exited with 1'],
  ['is killed, and the kubelet may follow', 137, 4, true, undefined],
  ['is killed, and the kubelet never follows', 137, 6, true, `still reports ${OLD}`],
  ['succeeds without effect', 0, 6, true, `still reports ${OLD}`],
  ['reboots a node that takes an hour', 0, 60, false, undefined],
])('a Job that %s', async (...[, exitCode, minutes, isReady, words]) => {
  const { provider, target, machine, play, exit, time, node } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  await play(exit(exitCode))
  time.minutes = minutes
  if (!isReady) Object.assign(node.status!, { conditions: [] })
  expect((await machine()).failure?.message).toEqual(words && expect.stringContaining(words))
})

test('a failure shows the end of the log, and only the next operation tries again', async () => {
  const { provider, target, machine, play, exit, jobs } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  await play(exit(3, `${'noise\n'.repeat(300)}disk full\n`))
  const [failed] = await jobs()
  expect((await machine()).failure?.message).toMatch(/^the upgrade exited with 3 .{300,400} \| disk full$/)
  await expect(provider.upgradeMachine(target(), 'w1', NEW)).rejects.toMatchObject({ code: 'Refused' })
  expect((await machine('second')).failure).toBeUndefined()
  await provider.upgradeMachine(target('second'), 'w1', NEW)
  expect((await jobs()).map(({ metadata }) => metadata.uid === failed!.metadata.uid)).toEqual([false])
})

test('no second Job starts beside one that is at work, even for another version', async () => {
  const { provider, target, jobs } = createWorld()
  await provider.upgradeMachine(target(), 'w1', NEW)
  await provider.upgradeMachine(target('second'), 'w1', 'v1.34.4')
  expect(await jobs()).toHaveLength(1)
})

test('the cluster-wide step runs once, and only if it has arguments', async () => {
  const plain = createWorld()
  expect(await plain.provider.clusterUpgradeStep(plain.target(), 'w1', NEW)).toEqual({ done: true })
  expect(await plain.jobs()).toEqual([])

  const { provider, target, jobs, play, exit } = createWorld({
    image: 'upgrade',
    args: ['node'],
    clusterArgs: ['apply'],
  })
  expect(await provider.clusterUpgradeStep(target(), 'w1', NEW)).toEqual({ done: false })
  await play(exit(0))
  expect(await provider.clusterUpgradeStep(target('second'), 'w1', NEW)).toEqual({ done: true })
  await provider.upgradeMachine(target('second'), 'w1', NEW)
  expect((await jobs()).flatMap(({ spec }) => spec!.template.spec!.containers[0]!.args).sort()).toEqual([
    'apply',
    'node',
  ])
})
