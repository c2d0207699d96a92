/**
 * The API servers that tests of the client layer run against: the embedded one, and a real kube-apiserver with etcd if those programs are
 * installed (real-pair.ts).
 */
import { readFile } from 'node:fs/promises'
import { createPki, renderKubeconfig, startControlPlane } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { WatchInvariants } from '../checks/watch-invariants.ts'
import { type CuttingProxy, startCuttingProxy } from '../fakes/cutting-proxy.ts'
import { startRealPair } from './real-pair.ts'

export interface HostUnderTest {
  readonly kubeconfig: string
  readonly url: string
  /** Returns a client that `stop` closes. */
  client(): ClosableKubeClient
  /** A client whose connections a test can cut. */
  cuttableClient(): Promise<{ client: ClosableKubeClient; proxy: CuttingProxy }>
  stop(): Promise<void>
}

export interface HostKind {
  readonly name: string
  readonly isReal: boolean
  start(): Promise<HostUnderTest>
}

export const EMBEDDED_HOST: HostKind = { name: 'the embedded control plane', isReal: false, start: startEmbedded }
/** Its tests need the tool `kubernetes`. */
export const REAL_HOST: HostKind = { name: 'a real kube-apiserver', isReal: true, start: startReal }
export const HOST_KINDS: readonly HostKind[] = [EMBEDDED_HOST, REAL_HOST]

async function startEmbedded(): Promise<HostUnderTest> {
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const controlPlane = await startControlPlane({
    storage: { type: 'memory' },
    tls: { cert: pki.servingCert, key: pki.servingKey },
    clientCa: pki.caCert,
    webhooks: { allow: ['127.0.0.1'] },
  })
  const kubeconfig = renderKubeconfig({
    server: controlPlane.url,
    caCert: pki.caCert,
    name: 'host',
    clientCert: pki.adminCert,
    clientKey: pki.adminKey,
  })
  return hostOf(controlPlane.url, kubeconfig, () => controlPlane.close())
}

async function startReal(): Promise<HostUnderTest> {
  const real = await startRealPair()
  return hostOf(real.url, await readFile(real.kubeconfigPath, 'utf8'), () => real.stop())
}

export function hostOf(url: string, kubeconfig: string, stop: () => Promise<void>): HostUnderTest {
  const opened: { close(): unknown }[] = []
  const invariants = new WatchInvariants()
  const client = (text: string): ClosableKubeClient => {
    const made = invariants.wrap(createKubeClient({ kubeconfig: text }))
    opened.push(made)
    return made
  }
  return {
    kubeconfig,
    url,
    client: () => client(kubeconfig),
    async cuttableClient() {
      const proxy = await startCuttingProxy(url)
      opened.push(proxy)
      return { client: client(kubeconfig.replaceAll(url, `https://127.0.0.1:${proxy.port}`)), proxy }
    },
    async stop() {
      for (const one of opened) await one.close()
      await stop()
      invariants.enforce()
    },
  }
}
