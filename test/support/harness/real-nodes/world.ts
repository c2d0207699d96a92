/** A real cluster, a Kobe that has only the documented rights in it, and the reference webhook server, started as the guide says. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { containersDir } from '../../../../scripts/assets/containers.ts'
import { kubernetesDir } from '../../../../scripts/assets/kubernetes.ts'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { NODES } from '../../../../src/api/builtin/node.ts'
import type { ManagedClusterInput } from '../../../../src/api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { refOf } from '../../../../src/kube/client/request-path.ts'
import { eventually, NODE, ok, ROOT, run, start } from '../../run.ts'
import { say } from '../../say.ts'
import { createTestKobe } from '../kobe.ts'
import { blockUnder, expectPrinted } from '../manual.ts'
import { type RealCluster, startRealCluster } from '../real-cluster.ts'
import { requireRestartGuard, SAFE_REBOOT, superviseMachines } from './machines.ts'

export const PROVIDERS = ['webhook', 'reboot'] as const
type ProviderName = (typeof PROVIDERS)[number]
export type BareNodes = Awaited<ReturnType<typeof startBareNodes>>
export type RealNodes = Awaited<ReturnType<typeof startRealNodes>>

export const PATIENCE_MS = 600_000
const GUIDES = { webhook: 'webhook-provider.md', reboot: 'restart-nodes.md' }
const FAST = { drain: { retryInterval: '1s' }, pace: { canary: 'Off' } }
const namespace = 'kobe-system'

async function restrictedKubeconfig(cluster: RealCluster): Promise<string> {
  await cluster.kubectl(['create', 'namespace', namespace])
  await cluster.kubectl(['-n', namespace, 'create', 'serviceaccount', 'kobe-operator'])
  await cluster.kubectl(['apply', '-f', 'deploy/rbac/nodes.yaml', '-f', 'deploy/rbac/reboot.yaml'], { cwd: ROOT })
  const config = parse(readFileSync(cluster.kubeconfigPath, 'utf8'))
  config.users[0].user = {
    token: (await cluster.kubectl(['-n', namespace, 'create', 'token', 'kobe-operator'])).trim(),
  }
  return stringify(config)
}

/** `cleanup` stops everything that was started, even if this function fails. */
export const startRealNodes = async (cleanup: AsyncDisposableStack, names: readonly string[]) =>
  await addKobe(cleanup, await startBareNodes(cleanup, names))

/** The cluster and an account for Kobe, which does not run yet. */
export async function startBareNodes(
  cleanup: AsyncDisposableStack,
  names: readonly string[],
  images: readonly string[] = [],
) {
  const cluster = cleanup.adopt(await startRealCluster({ nodes: names.length, images }), (it) => it.dispose())
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath: cluster.kubeconfigPath }), (it) => it.close())
  await requireRestartGuard(client)
  const machines = cleanup.adopt(superviseMachines(cluster, names), (it) => it.stop())
  const { signal } = cleanup.adopt(new AbortController(), (it) => it.abort())
  const nodes = createInformer(client, NODES)
  await nodes.start(signal)
  return { cluster, client, machines, nodes, signal, names, kubeconfig: await restrictedKubeconfig(cluster) }
}

/** The script that stops and starts test nodes, and what it needs. */
export const DRIVER = join(ROOT, 'test/support/harness/webhook/cluster-driver.sh')
export const driverEnv = ({ machines }: BareNodes): Record<string, string> => ({
  CLUSTER_DIR: machines.dir,
  KOBE_KUBERNETES: kubernetesDir()!,
  KOBE_CONTAINERS: containersDir()!,
})

/** Starts the Kobe of the checkout at `root`, and the webhook server. */
export async function addKobe(cleanup: AsyncDisposableStack, bare: BareNodes, root = ROOT) {
  const { cluster, machines, nodes, names, kubeconfig } = bare
  const kobe = cleanup.adopt(createTestKobe({ root }), (it) => it.dispose())
  let operator = await kobe.up(['--no-pool'])
  for (const file of ['lab.yaml', 'prod.yaml']) writeFileSync(join(kobe.dir, file), kubeconfig)
  symlinkSync(cluster.kubeconfigPath, join(kobe.dir, 'admin.yaml'))
  symlinkSync(DRIVER, join(kobe.dir, 'driver.sh'))
  symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
  const env = {
    ...kobe.env,
    ...driverEnv(bare),
  }
  const shell = { cwd: kobe.dir, env, timeoutMs: PATIENCE_MS }
  const [makeSecret, serve] = blockUnder(GUIDES.webhook, 'Start the server').lines
  await ok('bash', ['-c', makeSecret!], shell)
  const server = start('bash', ['-c', `exec ${serve} --port 0`], shell)
  cleanup.defer(async () => {
    server.child.kill()
    await server.exited
  })
  const url = await eventually(
    'the webhook listens',
    30_000,
    async () => /listening on (\S+)/.exec(server.output())?.[1],
  )

  async function onHost<T>(call: (host: KubeClient) => Promise<T>): Promise<T> {
    const host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
    return await call(host).finally(() => host.close())
  }
  const secrets = {
    'lab-kubeconfig': { kubeconfig },
    'prod-kubeconfig': { kubeconfig },
    'lab-webhook': { secret: readFileSync(join(kobe.dir, 'webhook-secret'), 'utf8') },
  }
  for (const [name, stringData] of Object.entries(secrets))
    await onHost((host) => host.create(SECRETS, { metadata: { name, namespace }, stringData }))

  async function cli(line: string) {
    say(`$ kobe ${line}`)
    const { code, stdout, stderr } = await run(NODE, [join(root, 'bin/kobe.js'), ...line.split(' ')], shell)
    say(stdout + stderr)
    return { code, output: stdout + stderr }
  }
  const patchSpec = (name: string, spec: object) =>
    onHost((host) => host.patch(MANAGED_CLUSTERS, { name, namespace }, { type: 'merge', body: { spec } }))
  const untilRunning = () =>
    onHost((host) =>
      eventually(
        'the cluster is Running',
        60_000,
        async () => (await host.list(MANAGED_CLUSTERS)).items[0]?.status?.state === 'Running',
      ),
    )

  return {
    ...bare,
    kobe,
    cli,
    node: (name: string) => nodes.get(undefined, name),
    cordoned: () => names.filter((name) => nodes.get(undefined, name)?.spec?.unschedulable),
    /** Returns a function that reports how often each machine has booted since this call. */
    countBoots() {
      const before = names.map((name) => machines.boots(name).length)
      return () => names.map((name, index) => machines.boots(name).length - before[index]!)
    },
    /** Runs the commands of one section of the provider's guide. */
    async followGuide(provider: ProviderName, heading: string): Promise<void> {
      const block = blockUnder(GUIDES[provider], heading)
      let printed = ''
      for (const command of block.lines) {
        const line = command
          .replace(/^kobe /, '')
          .replace('http://127.0.0.1:8470', url)
          .replace(
            '--provider reboot',
            `$& --reboot-command ${SAFE_REBOOT.command} --reboot-image ${SAFE_REBOOT.image}`,
          )
        const { code, output } = await cli(line)
        if (code !== 0) throw new Error(`${command}: exit code ${code}\n${output}`)
        if (line.startsWith('cluster create')) await patchSpec(line.split(' ')[2]!, FAST).then(untilRunning)
        printed += output
      }
      expectPrinted(block, printed)
    },
    /** Applies the provider's example manifest under the name `lab`. */
    async register(provider: ProviderName, spec: Partial<ManagedClusterInput['spec']> = {}): Promise<void> {
      const manifest = parse(readFileSync(join(ROOT, `examples/managed-cluster-${provider}.yaml`), 'utf8'))
      manifest.metadata.name = 'lab'
      Object.assign(manifest.spec, FAST, spec)
      if (provider === 'reboot') manifest.spec.provider.reboot = SAFE_REBOOT
      else manifest.spec.provider.webhook.url = url
      await onHost((host) => host.create(MANAGED_CLUSTERS, manifest))
      await untilRunning()
    },
    patchSpec,
    onHost,
    webhookLog: server.output,
    unregister: () =>
      onHost(async (host) => {
        for (const one of (await host.list(NODE_OPERATIONS)).items) await host.delete(NODE_OPERATIONS, refOf(one))
        for (const one of (await host.list(MANAGED_CLUSTERS)).items) await host.delete(MANAGED_CLUSTERS, refOf(one))
        await eventually(
          'the clusters are gone',
          120_000,
          async () => (await host.list(MANAGED_CLUSTERS)).items.length === 0,
        )
      }),
    async killAndRestartOperator(): Promise<void> {
      operator.child.kill('SIGKILL')
      await operator.exited
      operator = await kobe.up(['--no-pool'])
    },
  }
}
