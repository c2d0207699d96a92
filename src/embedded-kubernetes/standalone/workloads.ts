/** Gives a server the simulated nodes and workload controllers of a leased cluster. */
import { randomUUID } from 'node:crypto'
import { memberNodes } from '../../backends/embedded/programs/member-nodes.ts'
import { runWorkloadsOnDemand } from '../../backends/embedded/programs/workloads-on-demand.ts'
import { type ControlPlane, type ControlPlaneOptions, createPki, startControlPlane } from '../control-plane/index.ts'
import { initialObjects } from '../simulation/initial-objects.ts'

const NODES = 3

export async function startWithWorkloads(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { tokens = [], version, onError = () => undefined } = options
  const token = randomUUID()
  // CertificateSigningRequests are signed by a separate CA, because the caller does not pass the key of its own CA.
  const authority = await createPki({ hosts: [] })
  const server = await startControlPlane({
    ...options,
    clientCa: `${options.clientCa}\n${authority.caCert}`,
    tokens: [...tokens, { token, user: 'system:kube-controller-manager', groups: ['system:masters'] }],
    initialObjects: () => [
      ...(options.initialObjects?.() ?? []),
      ...initialObjects(memberNodes(NODES, version), Date.now()),
    ],
  })
  const kubeconfig = JSON.stringify({
    // TLS verification is skipped, because the options lack the CA of the serving certificate. The server is this very process.
    clusters: [{ name: 'self', cluster: { server: server.url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'self', user: { token } }],
    contexts: [{ name: 'self', context: { cluster: 'self', user: 'self' } }],
    'current-context': 'self',
  })
  const workloads = runWorkloadsOnDemand(server, {
    kubeconfig: () => kubeconfig,
    authority: () => authority,
    simulatedNodes: NODES,
    hasInitialObjects: server.hasInitialObjects,
    version,
    onError,
  })
  return { ...server, close: () => workloads.stop().then(server.close) }
}
