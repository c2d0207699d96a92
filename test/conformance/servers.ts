/** The two servers that scenarios are sent to. */
import { join } from 'node:path'
import {
  type ControlPlaneOptions,
  createPki,
  startControlPlane,
} from '../../src/embedded-kubernetes/control-plane/index.ts'
import { startRealPair } from '../support/harness/real-pair.ts'
import { start } from '../support/run.ts'
import type { Endpoint } from './transport.ts'

export interface ServerUnderTest {
  readonly endpoint: Endpoint
  stop(): Promise<void>
}

const TOKEN = 'conformance-admin'

export async function startOurs(options: Partial<ControlPlaneOptions> = {}): Promise<ServerUnderTest> {
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const controlPlane = await startControlPlane({
    storage: { type: 'memory' },
    tls: { cert: pki.servingCert, key: pki.servingKey },
    clientCa: pki.caCert,
    tokens: [{ token: TOKEN, user: 'admin', groups: ['system:masters'] }],
    furnishNamespaces: false,
    webhooks: { allow: ['127.0.0.1'], unserved: 'fail' },
    ...options,
  })
  return {
    endpoint: { url: controlPlane.url, token: TOKEN, ca: pki.caCert },
    stop: () => controlPlane.close(),
  }
}

/**
 * Starts the recorded etcd and kube-apiserver, plus the real controllers for what the embedded server does by itself: deletion, role
 * aggregation and the status of quotas and policies.
 */
export async function startReal(recorded = true): Promise<ServerUnderTest> {
  const pair = await startRealPair({
    recorded,
    flags: ['--allow-privileged', '--service-cluster-ip-range=10.96.0.0/12'],
  })
  const manager = start(join(pair.assets, 'kube-controller-manager'), [
    `--kubeconfig=${pair.kubeconfigPath}`,
    '--controllers=garbage-collector-controller,namespace-controller,clusterrole-aggregation-controller,resourcequota-controller,validatingadmissionpolicy-status-controller',
    '--leader-elect=false',
    '--secure-port=0',
  ])
  return {
    endpoint: { url: pair.url, token: pair.token, ca: pair.caPem },
    async stop() {
      manager.child.kill('SIGKILL')
      await manager.exited
      await pair.stop()
    },
  }
}
