/** Installs and runs one real manager of Cluster API, with its webhooks on loopback. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterApiDir, type ManagerName } from '../../../../scripts/assets/cluster-api.ts'
import type { CustomResourceDefinition } from '../../../../src/api/builtin/extensions.ts'
import type { KubeClient } from '../../../../src/kube/client/client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { installCustomResources } from '../../../../src/kube/install-custom-resources.ts'
import { createTestCertificates } from '../../fixtures/certificates.ts'
import { eventually, type Running, start } from '../../run.ts'
import { freePorts } from '../real-pair.ts'

/** Tells Cluster API which version of a provider's CRD to use. */
export const CONTRACT_LABEL = { 'cluster.x-k8s.io/v1beta2': 'v1beta2' }

export interface Manager {
  /** Resolves when its webhooks answer. */
  start(): Promise<void>
  stop(): Promise<void>
  /** What it has printed since its last start. */
  log(): string
}

type Manifest = CustomResourceDefinition & { webhooks?: { clientConfig: { service: { path: string } } }[] }

export async function installManager(
  cleanup: AsyncDisposableStack,
  name: ManagerName,
  { client, kubeconfigPath }: { client: KubeClient; kubeconfigPath: string },
): Promise<Manager> {
  const program = join(clusterApiDir()!, name)
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-capi-')), (it) => rmSync(it, { recursive: true }))
  const [webhookPort, healthPort] = await freePorts()
  const { ca, server } = await createTestCertificates(24 * 3_600_000)
  writeFileSync(join(dir, 'tls.crt'), server.cert)
  writeFileSync(join(dir, 'tls.key'), server.key)
  const at = (path: string) => ({ url: `https://127.0.0.1:${webhookPort}${path}`, caBundle: btoa(ca) })

  const manifests: Manifest[] = JSON.parse(readFileSync(`${program}.json`, 'utf8'))
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: at('/convert') }
  const definitions = manifests
    .filter(({ webhooks }) => webhooks === undefined)
    .map(({ metadata, spec }) => ({
      metadata: { ...metadata, labels: CONTRACT_LABEL },
      spec: { ...spec, ...(spec.versions.length > 1 && { conversion: { strategy: 'Webhook', webhook } }) },
    }))
  // One at a time, because these schemas are so large that a busy machine would not establish all of them in time.
  for (const definition of definitions) await installCustomResources(client, [definition], systemClock)
  for (const { apiVersion, kind, webhooks } of manifests.filter((manifest) => manifest.webhooks)) {
    const local = webhooks!.map((hook) => ({ ...hook, clientConfig: at(hook.clientConfig.service.path) }))
    const body = { apiVersion, kind, metadata: { name }, webhooks: local }
    await client.raw('POST', `/apis/${apiVersion}/${kind!.toLowerCase()}s`, body)
  }

  const flags = [
    `--kubeconfig=${kubeconfigPath}`,
    `--webhook-port=${webhookPort}`,
    `--webhook-cert-dir=${dir}`,
    `--health-addr=127.0.0.1:${healthPort}`,
    '--diagnostics-address=0',
    '--feature-gates=ClusterTopology=true',
  ]
  // The in-memory provider shares its program with the Docker provider, which must not find a daemon.
  const env = { POD_IP: '127.0.0.1', DOCKER_HOST: `unix://${dir}/none.sock` }
  let running: Running | undefined
  const manager: Manager = {
    async start() {
      running = start(program, flags, { env })
      const isReady = async () => (await fetch(`http://127.0.0.1:${healthPort}/readyz`)).ok
      await eventually(`${name} is ready`, 120_000, isReady).catch((cause: unknown) => {
        throw new Error(`${name} did not start:\n${manager.log().slice(-4000)}`, { cause })
      })
    },
    async stop() {
      running?.child.kill('SIGKILL')
      await running?.exited
    },
    log: () => running?.output() ?? '',
  }
  cleanup.defer(manager.stop)
  return manager
}
