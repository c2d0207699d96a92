/** Renders the command lines of etcd, kube-apiserver and kube-controller-manager in a vkobe member's pod. */
import { quantityOf } from '../../../api/quantity.ts'
import { DEFAULT_CONTROLLERS } from '../../../api/v1alpha1/backend-vkobe.ts'
import { PORTS, settingsOf, storePrefixOf, usesStore, type VkobeInput } from './input.ts'

/** The folder in which the Secret `<member>-authorities` is mounted. Each container gets only the keys that it needs. */
export const PKI_DIR = '/etc/kobe/pki'
export const STORE_TLS_DIR = '/etc/kobe/store'
export const DATA_DIR = '/var/lib/etcd'

const ETCD_URL = `https://127.0.0.1:${PORTS.etcd}`

/** The controllers that are disabled because the syncer does their work. */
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

/** The controllers that are always enabled. Without them, pods do not start, names do not resolve, or deletions never finish. */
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

/**
 * Returns etcd's command line. etcd requires a client certificate even on loopback, because the guest's administrator
 * can make the API server connect to any address, for example with a webhook.
 */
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
    // A low snapshot count saves memory. By default, etcd keeps the last 100,000 writes in memory.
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
  // The API server does not maintain its own endpoints, because the syncer publishes the address at which pods reach it.
  '--endpoint-reconciler-type=none',
  '--authorization-mode=RBAC',
  // Privileged pods are accepted so that charts which contain one can be installed. An Event then explains why that pod does not run.
  '--allow-privileged=true',
  // This plugin would put a not-ready taint on each new node, and no controller here would remove it.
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
  // The JWKS URI is explicit, because the default uses this pod's address, which the server's certificate does not include.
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

/**
 * Returns the `--controllers` list. The first entry that names a controller decides, so Kobe's entries come before the
 * pool's. A list that equals the CRD's default means all controllers, because the host's API server fills that default
 * into pools that set nothing.
 */
function controllersOf(input: VkobeInput): string[] {
  const listed = settingsOf(input).kcm?.controllers ?? DEFAULT_CONTROLLERS
  const wanted = listed.join() === DEFAULT_CONTROLLERS.join() ? ['*'] : listed
  return [...new Set([...REPLACED_CONTROLLERS.map((name) => `-${name}`), ...NEEDED_CONTROLLERS, ...wanted])]
}
