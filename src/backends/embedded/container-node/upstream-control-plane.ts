/**
 * Starts etcd and the upstream Kubernetes control plane. Each program has its usual Kubernetes identity, under Node
 * authorization and RBAC.
 */

import { generateKeyPair } from 'node:crypto'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { ReservedFlag } from '../../../api/api-server-flags.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { issueClientCertificate, renderKubeconfig } from '../../../pki/index.ts'
import { NODE_CONTAINER } from '../records/member-record.ts'
import { CLUSTER_DOMAIN, type Cluster, type Machine, type NodeControlPlane, untilStarted } from './cluster.ts'
import type { Flags } from './programs.ts'
import { featureGatesOf, startProgram, VOLUME_PLUGINS, writeSetting } from './programs.ts'
import { createVolumeControllers } from './volumes.ts'

/**
 * The name of etcd's Unix socket. etcd has no TCP port, because a pod on the node's network could reach it. etcd
 * requires the socket's name to look like `host:port`.
 */
const ETCD_SOCKET = 'etcd:0'

/** Starts the upstream control plane, and resolves when its API server is ready. */
export async function startUpstream(cluster: Cluster): Promise<NodeControlPlane> {
  const { control, pki, record } = cluster
  startEtcd(control)
  async function kubeconfigOf(component: string, { name }: Machine): Promise<string> {
    const identity = {
      kubelet: { user: `system:node:${name}`, groups: ['system:nodes'] },
      manager: { user: 'system:kobe-node', groups: ['system:masters'] },
    }[component] ?? { user: `system:${component}`, groups: [] }
    const { cert, key } = await issueClientCertificate({ ...pki, ...identity })
    const server = `https://${control.address}:${NODE_CONTAINER.apiPort}`
    return renderKubeconfig({ name: record.name, server, caCert: pki.caCert, clientCert: cert, clientKey: key })
  }
  // The signing key is RSA, because programs that verify ServiceAccount tokens often support nothing else.
  const { privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 })
  const accountKey = writeSetting(control, 'sa.key', privateKey.export({ type: 'pkcs1', format: 'pem' }).toString())
  const ca = writeSetting(control, 'ca.crt', pki.caCert)
  await untilStarted('etcd', () => statSync(join(control.settings, ETCD_SOCKET)))
  startApiServer(cluster, { ca, accountKey })
  const client = createKubeClient({
    kubeconfig: await kubeconfigOf('manager', control),
    patience: { attempts: 1, maxRetryAfterSeconds: 0 },
  })
  await untilStarted('kube-apiserver', () => client.raw('GET', '/readyz'))
  client.close()
  async function start(program: string, flags: Flags): Promise<void> {
    const common = {
      kubeconfig: writeSetting(control, `${program}.kubeconfig`, await kubeconfigOf(program, control)),
      // Leader election is off, because there is only one copy of each program. With it, a program would lose its Lease
      // and exit after the machine has been asleep.
      'leader-elect': false,
      'secure-port': 0,
    }
    startProgram(control, program, { ...common, ...flags }, featureGatesOf(cluster))
  }
  await start('kube-controller-manager', {
    'use-service-account-credentials': true,
    'root-ca-file': ca,
    'service-account-private-key-file': accountKey,
    'cluster-signing-cert-file': ca,
    'cluster-signing-key-file': writeSetting(control, 'ca.key', pki.caKey),
    'flex-volume-plugin-dir': VOLUME_PLUGINS,
    // At the default rate limit, creating the controllers' ServiceAccounts and tokens takes seconds.
    'kube-api-qps': 200,
    'kube-api-burst': 300,
  })
  await start('kube-scheduler', {})
  return { kubeconfigOf, controllers: (deps) => createVolumeControllers(deps, cluster) }
}

function startEtcd(control: Machine): void {
  startProgram(control, 'etcd', {
    'data-dir': '/var/lib/kobe-etcd',
    'listen-client-urls': `unix://${ETCD_SOCKET}`,
    'advertise-client-urls': `unix://${ETCD_SOCKET}`,
    'listen-peer-urls': 'unix://peer:0',
    'enable-grpc-gateway': false,
    'experimental-watch-progress-notify-interval': '5s',
    // etcd needs no fsync, because its data is deleted with the container anyway.
    'unsafe-no-fsync': true,
    // A short timeout speeds up the start, because even a single etcd member waits for an election.
    'election-timeout': 500,
  })
}

function startApiServer(
  { control, pki, record, services, frontProxy }: Cluster,
  { ca, accountKey }: Record<'ca' | 'accountKey', string>,
): void {
  const file = (name: string, text: string): string => writeSetting(control, name, text)
  const reserved = {
    'etcd-servers': `unix://${control.settings}/${ETCD_SOCKET}`,
    'advertise-address': control.address,
    'bind-address': '0.0.0.0',
    'secure-port': NODE_CONTAINER.apiPort,
    'tls-cert-file': file('apiserver.crt', pki.servingCert),
    'tls-private-key-file': file('apiserver.key', pki.servingKey),
    'service-cluster-ip-range': services.cidr,
    'allow-privileged': true,
    'authorization-mode': 'Node,RBAC',
    'client-ca-file': ca,
    'service-account-signing-key-file': accountKey,
    'kubelet-certificate-authority': ca,
    'kubelet-client-certificate': file('kubelet-client.crt', pki.adminCert),
    'kubelet-client-key': file('kubelet-client.key', pki.adminKey),
    'kubelet-preferred-address-types': 'InternalIP',
    'proxy-client-cert-file': file('front.crt', frontProxy.cert),
    'proxy-client-key-file': file('front.key', frontProxy.key),
    'requestheader-client-ca-file': file('front-ca.crt', frontProxy.ca),
  } satisfies Record<ReservedFlag, Flags[string]>
  // These flags take lists, so the API server combines Kobe's values with those in the pool's `serverArgs`.
  const lists = {
    'enable-admission-plugins': `NodeRestriction${record.strictOwners ? ',OwnerReferencesPermissionEnforcement' : ''}`,
    'service-account-issuer': `https://kubernetes.default.svc.${CLUSTER_DOMAIN}`,
    'service-account-key-file': accountKey,
    'requestheader-allowed-names': frontProxy.user,
    'requestheader-username-headers': 'X-Remote-User',
    'requestheader-group-headers': 'X-Remote-Group',
    'requestheader-extra-headers-prefix': 'X-Remote-Extra-',
  }
  startProgram(control, 'kube-apiserver', { ...reserved, ...lists }, record.node?.serverArgs)
}
