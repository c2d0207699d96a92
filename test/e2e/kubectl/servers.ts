/** The two servers that unmodified clients are run against, alike in what runs beside them: what deletes and what counts quotas. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createPki, renderKubeconfig, startControlPlane } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { type RealPairOptions, startRealPair } from '../../support/harness/real-pair.ts'
import { kubectl, start } from '../../support/run.ts'

export interface Server {
  readonly kubeconfig: string
  readonly url: string
  stop(): Promise<void>
}

export interface ServerKind {
  readonly name: string
  readonly isReal: boolean
  start(): Promise<Server>
}

export const SERVER_KINDS: readonly ServerKind[] = [
  { name: 'the embedded control plane', isReal: false, start: startEmbedded },
  { name: 'a real kube-apiserver', isReal: true, start: () => startReal() },
]

/** The version whose answers are recorded. */
export const RECORDED_KIND: ServerKind = {
  name: 'the recorded kube-apiserver',
  isReal: true,
  start: () => startReal({ recorded: true }),
}

const TOKEN = 'parity-admin'

async function startEmbedded(): Promise<Server> {
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const controlPlane = await startControlPlane({
    storage: { type: 'memory' },
    tls: { cert: pki.servingCert, key: pki.servingKey },
    clientCa: pki.caCert,
    tokens: [{ token: TOKEN, user: 'admin', groups: ['system:masters'] }],
    furnishNamespaces: false,
  })
  const kubeconfig = renderKubeconfig({ server: controlPlane.url, caCert: pki.caCert, name: 'real', token: TOKEN })
  const dir = await mkdtemp(join(tmpdir(), 'kobe-embedded-'))
  await writeFile(join(dir, 'kubeconfig'), kubeconfig)
  await createDefinition(join(dir, 'kubeconfig'))
  return {
    kubeconfig,
    url: controlPlane.url,
    async stop() {
      await controlPlane.close()
      await rm(dir, { recursive: true, force: true })
    },
  }
}

/** In every server: a real garbage collector learns of kinds that come later only every half minute. */
const CRD = join(import.meta.dirname, 'manifests', 'crd.yaml')

async function createDefinition(kubeconfigPath: string): Promise<void> {
  await kubectl(kubeconfigPath, ['create', '-f', CRD])
  await kubectl(kubeconfigPath, ['wait', '--for=condition=Established', '-f', CRD])
}

/** The pair, and of the real controller manager what deletes and counts quotas: our server does that by itself. */
async function startReal(options: RealPairOptions = {}): Promise<Server> {
  const pair = await startRealPair(options)
  await createDefinition(pair.kubeconfigPath)
  const manager = start(join(pair.assets, 'kube-controller-manager'), [
    `--kubeconfig=${pair.kubeconfigPath}`,
    '--controllers=garbage-collector-controller,namespace-controller,resourcequota-controller',
    '--leader-elect=false',
    '--secure-port=0',
  ])
  return {
    kubeconfig: await readFile(pair.kubeconfigPath, 'utf8'),
    url: pair.url,
    async stop() {
      manager.child.kill('SIGKILL')
      await manager.exited
      await pair.stop()
    },
  }
}
