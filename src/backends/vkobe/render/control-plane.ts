/** The command lines of upstream's programs in a member's pod. */
import { quantityOf } from '../../../api/quantity.ts'
import { DEFAULT_CONTROLLERS } from '../../../api/v1alpha1/backend-vkobe.ts'
import { PORTS, settingsOf, storePrefixOf, usesStore, type VkobeInput } from './input.ts'

/** Each container finds here the keys of the Secret `<member>-authorities` that its command line names, and no others. */
export const PKI_DIR = '/etc/kobe/pki'
export const STORE_TLS_DIR = '/etc/kobe/store'
export const DATA_DIR = '/var/lib/etcd'

const ETCD_URL = `https://127.0.0.1:${PORTS.etcd}`

/** The syncer does their work. */
const REPLACED_CONTROLLERS = [
  'nodelifecycle',
  'taint-eviction-controller',
  'nodeipam',
  'ttl',
  'persistentvolume-binder',
  'attachdetach',
  'persistentvolume-expander',
  'podgc',
]

/** Without these, pods do not start, names do not resolve, or deletions never end. */
const NEEDED_CONTROLLERS = [
  'namespace',
  'garbagecollector',
  'serviceaccount',
  'serviceaccount-token',
  'root-ca-cert-publisher',
  'clusterrole-aggregation',
  'resourcequota',
  'endpoint',
  'endpointslice',
  'endpointslicemirroring',
  'disruption',
  'ephemeral-volume',
  'pvc-protection',
  'pv-protection',
]

/** It asks for a certificate even on loopback, because a guest's admin chooses addresses that the API server connects to. */
export function etcdCommand(input: VkobeInput): string[] {
  const peerUrl = `https://127.0.0.1:${PORTS.etcdPeer}`
  const tls = (side: string): string[] => [
    `--${side}cert-file=${PKI_DIR}/etcd.crt`,
    `--${side}key-file=${PKI_DIR}/etcd.key`,
    `--${side}trusted-ca-file=${PKI_DIR}/etcd-ca.crt`,
    `--${side}client-cert-auth=true`,
  ]
  return [
    '/usr/local/bin/etcd',
    `--data-dir=${DATA_DIR}/data`,
    `--listen-client-urls=${ETCD_URL}`,
    `--advertise-client-urls=${ETCD_URL}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
    `--quota-backend-bytes=${quantityOf(settingsOf(input).storeLimit)}`,
    '--enable-grpc-gateway=false',
    // By default, the last 100,000 writes stay in memory.
    '--snapshot-count=1000',
    ...tls(''),
    ...tls('peer-'),
  ]
}

const ISSUER = 'https://kubernetes.default.svc.cluster.local'

export const apiServerCommand = (input: VkobeInput): string[] => [
  '/usr/local/bin/kube-apiserver',
  ...storeFlags(input),
  `--secure-port=${settingsOf(input).proxyPort}`,
  `--service-cluster-ip-range=${input.serviceCidr}`,
  // The syncer publishes the address at which pods reach the API.
  '--endpoint-reconciler-type=none',
  '--authorization-mode=RBAC',
  // Charts with a privileged pod then install, and an Event says why that pod does not run.
  '--allow-privileged=true',
  // No controller would remove its taint from a new node.
  '--disable-admission-plugins=TaintNodesByCondition',
  `--client-ca-file=${PKI_DIR}/server-ca.crt`,
  `--tls-cert-file=${PKI_DIR}/apiserver.crt`,
  `--tls-private-key-file=${PKI_DIR}/apiserver.key`,
  '--kubelet-preferred-address-types=InternalDNS',
  `--kubelet-certificate-authority=${PKI_DIR}/server-ca.crt`,
  `--kubelet-client-certificate=${PKI_DIR}/kubelet-client.crt`,
  `--kubelet-client-key=${PKI_DIR}/kubelet-client.key`,
  `--requestheader-client-ca-file=${PKI_DIR}/front-proxy-ca.crt`,
  '--requestheader-allowed-names=front-proxy-client',
  '--requestheader-username-headers=X-Remote-User',
  '--requestheader-group-headers=X-Remote-Group',
  '--requestheader-extra-headers-prefix=X-Remote-Extra-',
  `--proxy-client-cert-file=${PKI_DIR}/front-proxy-client.crt`,
  `--proxy-client-key-file=${PKI_DIR}/front-proxy-client.key`,
  `--service-account-issuer=${ISSUER}`,
  // The default is the address of this pod, which the server's certificate does not name.
  ...(input.forFingerprint ? [] : [`--service-account-jwks-uri=${ISSUER}/openid/v1/jwks`]),
  `--service-account-key-file=${PKI_DIR}/sa.pub`,
  `--service-account-signing-key-file=${PKI_DIR}/sa.key`,
  ...input.cluster.serverArgs,
]

function storeFlags(input: VkobeInput): string[] {
  const tls = (ca: string, pair: string): string[] => [
    `--etcd-cafile=${ca}`,
    `--etcd-certfile=${pair}.crt`,
    `--etcd-keyfile=${pair}.key`,
  ]
  if (!usesStore(input))
    return [`--etcd-servers=${ETCD_URL}`, ...tls(`${PKI_DIR}/etcd-ca.crt`, `${PKI_DIR}/etcd-client`)]
  return [
    `--etcd-servers=${input.storeEndpoints.join(',')}`,
    `--etcd-prefix=${storePrefixOf(input)}`,
    ...(input.storeTlsSecret === undefined ? [] : tls(`${STORE_TLS_DIR}/ca.crt`, `${STORE_TLS_DIR}/tls`)),
  ]
}

export const controllerManagerCommand = (input: VkobeInput): string[] => [
  '/usr/local/bin/kube-controller-manager',
  `--kubeconfig=${PKI_DIR}/controller-manager.conf`,
  `--controllers=${controllersOf(input).join(',')}`,
  '--use-service-account-credentials=true',
  '--leader-elect=false',
  '--secure-port=0',
  `--root-ca-file=${PKI_DIR}/server-ca.crt`,
  `--service-account-private-key-file=${PKI_DIR}/sa.key`,
  `--cluster-signing-cert-file=${PKI_DIR}/server-ca.crt`,
  `--cluster-signing-key-file=${PKI_DIR}/server-ca.key`,
]

/** The first entry that names a controller decides. The API server stores the default list in pools, so it counts as unset. */
function controllersOf(input: VkobeInput): string[] {
  const listed = settingsOf(input).kcm?.controllers ?? DEFAULT_CONTROLLERS
  const wanted = listed.join() === DEFAULT_CONTROLLERS.join() ? ['*'] : listed
  return [...new Set([...REPLACED_CONTROLLERS.map((name) => `-${name}`), ...NEEDED_CONTROLLERS, ...wanted])]
}
