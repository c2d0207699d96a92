/**
 * The processor time that `kobe sync` needs to start and delete the pods of a Service, without a cluster: it runs between two
 * embedded API servers, and this script writes what the host's scheduler and kubelet would. Linux only.
 *
 *   npm run bench -- syncer [pods] [--baseline <commit>] [--rounds 3] [--profile <folder>]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SERVICES } from '../src/api/builtin/core.ts'
import { NODES } from '../src/api/builtin/node.ts'
import { PODS, type Pod } from '../src/api/builtin/pod.ts'
import { createManager, WORKLOAD_CONTROLLERS } from '../src/embedded-kubernetes/workload-controllers/manager.ts'
import { createInformer } from '../src/kube/cache/informer.ts'
import { refOf } from '../src/kube/client/request-path.ts'
import { EMBEDDED_HOST } from '../test/support/harness/host-under-test.ts'
import { HOST_NAMESPACE, PORTS, prepareSyncer } from '../test/support/harness/syncer-network.ts'
import { NODE, ROOT, start, until } from '../test/support/run.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { ENDING, type KubeletStep, NODE_NAME, STARTING } from './support/fake-kubelet.ts'
import { cpuTime, memoryOf } from './support/member-start.ts'

/** A kubelet's writes are far enough apart for the syncer to wake up for each. */
const PACE_MS = 5
const namespace = 'default'
const TOKEN = [
  { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
  { configMap: { name: 'kube-root-ca.crt' } },
]
/** With the volume that admission adds where pods really run. */
const POD_SPEC = {
  terminationGracePeriodSeconds: 1,
  containers: [
    { name: 'main', image: 'registry.k8s.io/pause:3.10', volumeMounts: [{ name: 'api', mountPath: '/api' }] },
  ],
  volumes: [{ name: 'api', projected: { sources: TOKEN } }],
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    root: { type: 'string', default: ROOT },
    profile: { type: 'string' },
  },
})
const count = Number(positionals[0] ?? 200)

async function startServer(stack: AsyncDisposableStack, podsIn: string) {
  const server = stack.adopt(await EMBEDDED_HOST.start(), (started) => started.stop())
  const client = server.client()
  const manager = stack.adopt(createManager({ client }), (started) => started.stop())
  const { endpoints, endpointslice } = WORKLOAD_CONTROLLERS
  await manager.start([endpoints(manager.deps), endpointslice(manager.deps)])
  const pods = createInformer(client, PODS, { namespace: podsIn })
  await pods.start(manager.signal)
  return { client, pods, kubeconfig: server.kubeconfig }
}

type Server = Awaited<ReturnType<typeof startServer>>

async function startSyncer(stack: AsyncDisposableStack, guest: Server, host: Server): Promise<number> {
  const dir = stack.adopt(mkdtempSync(join(tmpdir(), 'kobe-bench-')), (path) => rmSync(path, { recursive: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text)
    return join(dir, name)
  }
  const settings = {
    ...(await prepareSyncer(dir, host.client)).settings,
    guestKubeconfig: file('guest', guest.kubeconfig),
    hostKubeconfig: file('host', host.kubeconfig),
  }
  const profile = values.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${values.profile}`]
  const args = [join(values.root, 'bin', 'kobe.js'), 'sync', `--settings=${file('settings', JSON.stringify(settings))}`]
  // As in the pod of a member.
  const syncer = start(NODE, [...profile, ...args], { env: { NODE_OPTIONS: '--max-semi-space-size=1' } })
  stack.defer(async () => {
    syncer.child.kill()
    await syncer.exited
  })
  await until('the syncer starts', () => syncer.output().includes('is ready') || syncer.child.exitCode !== null)
  if (syncer.child.exitCode !== null) throw new Error(`the syncer ended:\n${syncer.output()}`)
  return syncer.pid
}

async function measure() {
  await using stack = new AsyncDisposableStack()
  const [guest, host] = [await startServer(stack, namespace), await startServer(stack, HOST_NAMESPACE)]
  await host.client.create(NODES, { metadata: { name: NODE_NAME } })
  const pid = await startSyncer(stack, guest, host)
  const labels = { app: 'bench' }
  await guest.client.create(SERVICES, {
    metadata: { namespace, name: 'bench' },
    spec: { ports: PORTS, selector: labels },
  })
  const all = ({ pods }: Server, what: string, test: (pod: Pod) => unknown) =>
    until(`all pods are ${what}`, () => pods.list().filter(test).length === count)
  async function play(steps: readonly KubeletStep[]): Promise<void> {
    for (const step of steps)
      for (const [index, pod] of host.pods.list().entries()) await step(host.client, pod, index).then(pace)
  }
  const [before, idleMiB] = [await cpuTime(pid), (await memoryOf(pid)).rss]
  for (let made = 0; made < count; made += 1)
    await guest.client.create(PODS, { metadata: { namespace, generateName: 'pod-', labels }, spec: POD_SPEC })
  await all(host, 'on the host', () => true)
  await play(STARTING)
  await all(guest, 'Running', ({ status }) => status?.phase === 'Running')
  const { rss } = await memoryOf(pid)
  for (const pod of guest.pods.list()) await guest.client.delete(PODS, refOf(pod))
  await all(host, 'terminating', ({ metadata }) => metadata.deletionTimestamp)
  await play(ENDING)
  await until('the pods are gone', () => guest.pods.list().length === 0)
  const cpuMs = Math.round((await cpuTime(pid)) - before)
  return { cpuMs, idleMiB: Math.round(idleMiB), residentMiB: Math.round(rss) }
}

const pace = (): Promise<void> => setTimeout(PACE_MS)

if (values.baseline === undefined) {
  console.log(JSON.stringify({ bench: 'syncer', pods: count, ...(await measure()) }, null, 2))
} else {
  process.exitCode = compareWithBaseline({
    name: 'syncer',
    args: [String(count)],
    baseline: values.baseline,
    rounds: Number(values.rounds),
    sharesScript: true,
    figures(printed) {
      const { cpuMs, idleMiB, residentMiB } = printed as Awaited<ReturnType<typeof measure>>
      return { cpuMs, idleMiB, residentMiB }
    },
    bounds: { cpuMs: { ratio: 0.4 } },
  })
}
