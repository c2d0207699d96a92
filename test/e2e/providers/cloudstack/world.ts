/**
 * `kobe up` and a cluster in the test CloudStack, connected by the commands of the guide. Its three etcd VMs run a real etcd that
 * holds no data, its two control nodes are simulated, and its three workers are real kubelets or simulated.
 */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { NODES } from '../../../../src/api/builtin/node.ts'
import { startSimulatedWorld } from '../../../../src/embedded-kubernetes/simulation/world.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { newRecord } from '../../../../src/providers/simulated/machine-life.ts'
import { createNodePower, NOT_YET } from '../../../../src/providers/simulated/node-power.ts'
import { OFFERINGS, type TestCluster, type TestVm } from '../../../support/fakes/cloudstack-server/cloud.ts'
import { CS, cs } from '../../../support/fakes/cloudstack-server/cs.ts'
import { createGuests, ETCD_ADDRESSES } from '../../../support/fakes/cloudstack-server/guests.ts'
import { startCloudStack } from '../../../support/fakes/cloudstack-server/server.ts'
import { KEYS } from '../../../support/fakes/cloudstack-server/signature.ts'
import { EMBEDDED_HOST } from '../../../support/harness/host-under-test.ts'
import { createTestKobe } from '../../../support/harness/kobe.ts'
import type { RealCluster } from '../../../support/harness/real-cluster.ts'
import { shellOk } from '../../../support/harness/shell.ts'
import { eventually, kubectl, ROOT } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

export const PATIENCE_MS = 600_000
export const WORKERS = ['node1', 'node2', 'node3']
export type CloudStackWorld = Awaited<ReturnType<typeof startWorld>>

async function startVms(cleanup: AsyncDisposableStack, type: TestCluster['clustertype'], real?: RealCluster) {
  const { cloud, url } = await startCloudStack(cleanup)
  const guests = await createGuests(cleanup)
  const kubeconfigPath = real?.kubeconfigPath ?? join(guests.dir, 'kubeconfig')
  if (!real) writeFileSync(kubeconfigPath, cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop()).kubeconfig)
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath }), (it) => it.close())
  const timings = { bootDelayMs: 100, nodeReadyDelayMs: 50 }
  cleanup.adopt(await startSimulatedWorld({ client, nodes: 0, controllers: ['machine'], timings }), (it) => it.stop())

  const cluster = cloud.addCluster('prod', type)
  const add = (name: string, fields?: Partial<TestVm>) =>
    cloud.addVm(cluster, name, { affinityGroups: ['dedicated'], ...fields })
  const workers = WORKERS.map((name) => add(name))
  const controls = [add('prod-control-1a'), add('prod-control-2b')]
  const etcd = await guests.startEtcd(
    ETCD_ADDRESSES.map((address, at) => add(`etcd${at + 1}`, { address, isEtcd: true })),
  )
  const simulated = createNodePower(client)
  cloud.power = async (vm, on) => {
    const { name } = vm
    if (vm.isEtcd) return await etcd.power(vm, on)
    if (real && workers.includes(vm)) {
      const { memory = 0 } = OFFERINGS.find(({ id }) => id === vm.offering)!
      writeFileSync(join(dirname(kubeconfigPath), name, 'memory'), `${memory / 1024}G\n`)
      return await (on ? real.startNode(name) : real.stopNode(name))
    }
    const record = newRecord({ name, type: controls.includes(vm) ? 'control' : 'worker', group: '', settings: {} }, 0)
    if (on) await simulated.on(name, { neverReady: false, machine: { ...record, version: 'v1.34.1' } })
    else await eventually(`${name} is off`, 60_000, async () => (await simulated.off(name)) !== NOT_YET)
  }
  cleanup.defer(() => cloud.idle())
  for (const vm of real ? controls : [...controls, ...workers]) await cloud.power(vm, true)
  const knownHosts = await Promise.all(cluster.vms.map(async (vm) => (await guests.startSsh(vm)).knownHost))
  const probes = {
    etcdPort: etcd.port,
    apiServerPort: await guests.startProbeStub(),
    ssh: { etcdCertificateDir: guests.dir },
  }
  const files = {
    'prod.yaml': readFileSync(kubeconfigPath, 'utf8'),
    'api-key': KEYS.apiKey,
    'secret-key': KEYS.secretKey,
    'ssh-privatekey': guests.userKey.pem,
    known_hosts: knownHosts.join('\n'),
    'test.json': JSON.stringify({
      provider: { type: 'cloudstack', cloudstack: probes },
      drain: { retryInterval: '1s' },
      pace: { canary: 'Off' },
    }),
  }
  return { cloud, url, cluster, client, guests, files }
}

export async function startWorld(cleanup: AsyncDisposableStack, type: TestCluster['clustertype'], real?: RealCluster) {
  const { files, url, ...vms } = await startVms(cleanup, type, real)
  const kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
  let operator = await kobe.up(['--no-pool'])
  for (const [name, content] of Object.entries(files)) writeFileSync(join(kobe.dir, name), content)
  symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
  const kobeUrl = (): string => JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8')).endpoint
  const host = (...args: string[]) =>
    kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { timeoutMs: PATIENCE_MS })

  /** Runs the commands under a heading. The added file points the probes at this test's own ports. */
  async function followGuide(heading: string, env: Record<string, string>): Promise<void> {
    const guide = readFileSync(join(ROOT, 'docs/reference/cloudstack.md'), 'utf8')
    const commands = guide.split(`\n## ${heading}\n`)[1]!.split('```')[1]!.replace('create prod', '$& --file test.json')
    const script = `cs() { ${CS!.map((word) => `'${word}'`).join(' ')} "$@"; }\n${commands}`
    await shellOk(kobe, script, { KUBECONFIG: kobe.hostKubeconfig, ...env })
  }
  await followGuide('Register a cluster', { CLOUD_URL: url, CLUSTER_ID: vms.cluster.id })
  await followGuide('Use a CloudStack client', { KOBE_URL: kobeUrl() })
  const { data } = JSON.parse(await host('get', 'secret', 'cloudstack-clients', '-o', 'json'))
  const account = () => ({
    url: `${kobeUrl()}/client/api`,
    apiKey: atob(data['api-key']),
    secretKey: atob(data['secret-key']),
  })
  await eventually('the cluster is Running', 120_000, async () => {
    const { status } = JSON.parse(await host('get', 'managedcluster', 'prod', '-o', 'json'))
    if (status?.state !== 'Running') throw new Error(JSON.stringify(status))
    return true
  })

  return {
    ...vms,
    kobe,
    host,
    account,
    followGuide,
    /** Runs `cs` against Kobe. Resolves with the cluster, if the result is one. */
    async cs(line: string) {
      say(`$ cs ${line}`)
      const { body } = await cs(account(), ...line.split(' '))
      const result = [body.kubernetescluster ?? body].flat()[0]
      say(JSON.stringify({ ...result, virtualmachines: undefined }))
      return result
    },
    /** Merges into `provider.cloudstack`. */
    configure: (cloudstack: object) =>
      host(
        'patch',
        'managedcluster',
        'prod',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { provider: { cloudstack } } }),
      ),
    /** The VMs that got the command, in order. */
    received: (command: string) =>
      vms.cloud.requests.filter((one) => one.startsWith(command)).map((one) => one.split(' ')[1]),
    cordoned: async () => (await vms.client.list(NODES)).items.filter(({ spec }) => spec?.unschedulable),
    async restartOperator(): Promise<void> {
      operator.child.kill('SIGKILL')
      await operator.exited
      operator = await kobe.up(['--no-pool'])
    },
  }
}
