/**
 * Renders the StatefulSet and the ConfigMap of a vkobe member's pod. With the upstream control plane, etcd and the API
 * server are sidecars, which start first and in order, and stop last. If they were ordinary containers, the controller
 * manager would start before they answer, and exit. The embedded control plane runs in the syncer's process instead.
 */

import { quantityOf } from '../../../api/quantity.ts'
import { vkobeVersionOf } from '../../../api/v1alpha1/member-version.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { SERVER_FILES, type ServerSettings } from '../../../core/sync/server-settings.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { CONTROL_PLANE_CONTAINER } from '../../parts/pods/observe.ts'
import { dataClaim, usesClaim } from '../../parts/render/claim.ts'
import {
  type Block,
  labelsOf,
  type Manifest,
  metadataOf,
  SERVER_ROLE,
  selectorOf,
} from '../../parts/render/manifest.ts'
import { ARCH_LABEL, serverPlacement } from '../../parts/render/placement.ts'
import { releaseOf } from '../versions.ts'
import {
  apiServerCommand,
  controllerManagerCommand,
  DATA_DIR,
  etcdCommand,
  PKI_DIR,
  STORE_TLS_DIR,
} from './control-plane.ts'
import { FRONT_PROXY_CA, featureSettings } from './features.ts'
import { isEmbedded, isEphemeral, PORTS, settingsOf, usesStore, type VkobeInput } from './input.ts'
import { servicePolicyOf } from './isolation.ts'

interface Mounted {
  readonly name: string
  readonly path: string
  /** The source of the volume. It is absent if the volume comes from a claim template. */
  readonly source?: Block | undefined
}

interface Program {
  readonly container: Block & { readonly name: string }
  /** The keys of the Secret `<member>-authorities` that are mounted into this container. */
  readonly keys: readonly string[]
  readonly mounts?: readonly Mounted[]
}

const USER = 65_532
/**
 * The user and group IDs of the member's pod. They are left out on OpenShift, which assigns IDs from the namespace's
 * range and refuses any other.
 */
const IDS = { runAsUser: USER, runAsGroup: USER, fsGroup: USER }
/**
 * An annotation that only enters the spec hash, because existing pools were hashed with it. Real pods do not get it:
 * the PodDisruptionBudget protects a leased member, without blocking the autoscaler while the member is idle.
 */
const HASHED_ANNOTATIONS = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }
const CONFIG_DIR = '/etc/kobe/config'
const EMBEDDED_DATA_DIR = '/var/lib/kobe'
const SYNCER_FILES = {
  guestKubeconfig: 'syncer.conf',
  certFile: 'syncer.crt',
  keyFile: 'syncer.key',
  caFile: 'server-ca.crt',
}

const RESTRICTED = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
}

const POD_SECURITY = {
  runAsNonRoot: true,
  seccompProfile: { type: 'RuntimeDefault' },
  // This sysctl lets the unprivileged DNS server listen on port 53. It needs that port because some clouds block other
  // ports between nodes.
  sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: '0' }],
}

/** The volume with the ServiceAccount token for the host cluster. Only the container that runs the syncer mounts it. */
const HOST_TOKEN: Mounted = {
  name: 'host-token',
  path: '/var/run/secrets/kubernetes.io/serviceaccount',
  source: {
    projected: {
      sources: [
        { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        { downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] } },
      ],
    },
  },
}

export function serverStatefulSet(input: VkobeInput): Manifest {
  const { sidecars, programs } = programsOf(input)
  const mounts = [...sidecars, ...programs].flatMap((program) => mountsOf(input, program))
  const storage = {
    volumeClaimTemplates: [dataClaim(input)],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(input, 'server', SERVER_ROLE),
    spec: {
      replicas: 1,
      serviceName: `${input.name}-server`,
      selector: { matchLabels: selectorOf(input, SERVER_ROLE) },
      ...(usesClaim(input) && storage),
      template: {
        metadata: {
          labels: labelsOf(input, SERVER_ROLE),
          annotations: input.forFingerprint && isEphemeral(input) ? HASHED_ANNOTATIONS : undefined,
        },
        spec: {
          ...serverPlacement(input, input.syncArch),
          serviceAccountName: syncerAccountOf(input),
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          terminationGracePeriodSeconds: 5,
          imagePullSecrets: settingsOf(input).imagePullSecrets,
          securityContext: { ...POD_SECURITY, ...(!input.isOpenShift && IDS) },
          initContainers: sidecars.map((program) => ({ ...containerOf(input, program), restartPolicy: 'Always' })),
          containers: programs.map((program) => containerOf(input, program)),
          volumes: mounts.flatMap(({ name, source }) => (source ? [{ name, ...source }] : [])),
        },
      },
    },
  }
}

function programsOf(input: VkobeInput): { sidecars: Program[]; programs: Program[] } {
  if (isEmbedded(input)) return { sidecars: [], programs: [embeddedControlPlane(input)] }
  const sidecars = [...(usesStore(input) ? [] : [etcd(input)]), apiServer(input)]
  return { sidecars, programs: [controllerManager(input), syncer(input)] }
}

export const syncerAccountOf = ({ name }: Pick<VkobeInput, 'name'>): string => `${name}-syncer`

function mountsOf({ name }: VkobeInput, { container, keys, mounts = [] }: Program): Mounted[] {
  const secret = {
    secretName: `${name}-authorities`,
    items: keys.map((key) => ({ key, path: key })),
    defaultMode: 0o440,
  }
  return [{ name: `${container.name}-pki`, path: PKI_DIR, source: { secret } }, ...mounts]
}

const containerOf = (input: VkobeInput, program: Program): Block => ({
  imagePullPolicy: settingsOf(input).imagePullPolicy,
  // This policy copies the end of the log into the pod's status after a failure, so the operator needs no right to read logs.
  terminationMessagePolicy: 'FallbackToLogsOnError',
  securityContext: RESTRICTED,
  volumeMounts: mountsOf(input, program).map(({ name, path }) => ({ name, mountPath: path })),
  ...program.container,
})

function upstream(input: VkobeInput, name: string, command: readonly string[]): Program['container'] {
  const { version } = vkobeVersionOf(input.backend, input.cluster)
  // An unknown version is used as the tag unchanged. Such a pool creates no members, but its spec hash must still be computed.
  const tag = releaseOf(version)?.[name === 'etcd' ? 'etcd' : 'kubernetes'] ?? version
  return { name, image: `${settingsOf(input).imageRepository}/${name}:${tag}`, command }
}

const keysIn = (command: readonly string[]): string[] => [
  ...new Set(command.flatMap((flag) => flag.split(`=${PKI_DIR}/`)[1] ?? [])),
]

function etcd(input: VkobeInput): Program {
  const command = etcdCommand(input)
  return {
    container: { ...upstream(input, 'etcd', command), resources: { requests: { cpu: '20m', memory: '64Mi' } } },
    keys: keysIn(command),
    mounts: [dataMount(input, DATA_DIR)],
  }
}

const dataMount = (input: VkobeInput, path: string): Mounted => ({
  name: 'data',
  path,
  source: usesClaim(input) ? undefined : { emptyDir: {} },
})

function apiServer(input: VkobeInput): Program {
  const command = apiServerCommand(input)
  const { limits, requests } = input.resources ?? {}
  const { proxyPort: port } = settingsOf(input)
  const get = (path: string): Block => ({ httpGet: { scheme: 'HTTPS', path, port }, timeoutSeconds: 10 })
  const secret = { secretName: input.storeTlsSecret, defaultMode: 0o440 }
  return {
    container: {
      ...upstream(input, 'kube-apiserver', command),
      ports: [{ name: 'api', containerPort: port }],
      resources: { limits, requests: { cpu: '50m', memory: '256Mi', ...limits, ...requests } },
      startupProbe: { ...get('/readyz'), periodSeconds: 1, failureThreshold: 600 },
      // The liveness probe ignores etcd, because restarting the API server would not fix a failing store.
      livenessProbe: { ...get('/livez?exclude=etcd'), periodSeconds: 10, failureThreshold: 6 },
      // NET_BIND_SERVICE is needed because the upstream binary has it as a file capability, and the kernel refuses to
      // run the binary if it is dropped.
      securityContext: { ...RESTRICTED, capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] } },
    },
    keys: keysIn(command),
    mounts: secret.secretName === undefined ? [] : [{ name: 'store-tls', path: STORE_TLS_DIR, source: { secret } }],
  }
}

function controllerManager(input: VkobeInput): Program {
  const command = controllerManagerCommand(input)
  const resources = { requests: { cpu: '20m', memory: '64Mi' } }
  return { container: { ...upstream(input, 'kube-controller-manager', command), resources }, keys: keysIn(command) }
}

function syncer(input: VkobeInput): Program {
  const { metricsPort: port, metricsApi } = settingsOf(input)
  const get = (path: string): Block => ({ httpGet: { path, port }, timeoutSeconds: 10 })
  return {
    container: {
      name: 'syncer',
      image: input.syncImage,
      args: ['sync', `--settings=${CONFIG_DIR}/settings.json`],
      // A small young generation saves memory. After a burst, V8 would otherwise keep tens of MiB for short-lived objects.
      env: [{ name: 'NODE_OPTIONS', value: '--max-semi-space-size=1' }],
      ports: [{ name: 'metrics', containerPort: port }],
      resources: { requests: { cpu: '20m', memory: '100Mi' } },
      startupProbe: { ...get('/readyz'), periodSeconds: 1, failureThreshold: 300 },
      livenessProbe: { ...get('/healthz'), periodSeconds: 10, failureThreshold: 6 },
    },
    keys: [...Object.values(SYNCER_FILES), ...(metricsApi ? [FRONT_PROXY_CA] : [])],
    mounts: [{ name: 'config', path: CONFIG_DIR, source: { configMap: { name: `${input.name}-config` } } }, HOST_TOKEN],
  }
}

function embeddedControlPlane(input: VkobeInput): Program {
  const { container, keys, mounts = [] } = syncer(input)
  const { limits, requests } = input.resources ?? {}
  const { proxyPort, metricsPort } = settingsOf(input)
  const probe = (httpGet: Block): Block => ({ httpGet, timeoutSeconds: 10, failureThreshold: 30 })
  return {
    container: {
      name: CONTROL_PLANE_CONTAINER,
      image: input.syncImage,
      args: ['sync', `--settings=${CONFIG_DIR}/settings.json`, `--control-plane=${CONFIG_DIR}/control-plane.json`],
      env: container['env'],
      ports: [
        { name: 'api', containerPort: proxyPort },
        { name: 'metrics', containerPort: metricsPort },
      ],
      resources: { limits, requests: { cpu: '20m', memory: '100Mi', ...limits, ...requests } },
      // There is no startup probe, because it would make the pod Ready one or two seconds later: the kubelet acts on
      // its result only in the next sync.
      readinessProbe: { ...probe({ path: '/readyz', port: metricsPort }), periodSeconds: 1 },
      livenessProbe: { ...probe({ scheme: 'HTTPS', path: '/livez', port: proxyPort }), periodSeconds: 10 },
    },
    keys: [...new Set([...keys, ...SERVER_FILES])],
    mounts: [...mounts, dataMount(input, EMBEDDED_DATA_DIR)],
  }
}

function serverSettings(input: VkobeInput): ServerSettings {
  const { proxyPort: port, storeLimit } = settingsOf(input)
  const { version } = vkobeVersionOf(input.backend, input.cluster)
  // Writes are made durable only with a volume claim, because without one the data is lost with the pod anyway.
  const store = { path: `${EMBEDDED_DATA_DIR}/store.db`, limitBytes: quantityOf(storeLimit), durable: usesClaim(input) }
  const { serviceCidrs } = input
  return {
    host: '0.0.0.0',
    port,
    version: releaseOf(version)?.kubernetes ?? version,
    store,
    serviceCidrs,
    pkiDir: PKI_DIR,
  }
}

export function syncerConfigMap(input: VkobeInput): Manifest {
  const { metricsPort, guests, imagePullSecrets } = settingsOf(input)
  const runsOnAllNodes = input.syncArch === undefined || input.syncArch === guests?.nodeSelector?.[ARCH_LABEL]
  // The syncer's image is the default `hostsImage` for guest pods only if it runs on all their nodes and needs no pull
  // secrets. A guest's pod must not get the pool's pull secrets, because it could pull any image with them.
  const hostsImage = runsOnAllNodes && !imagePullSecrets?.length ? input.hostsImage : undefined
  const path = (file: keyof typeof SYNCER_FILES): string => `${PKI_DIR}/${SYNCER_FILES[file]}`
  const settings: SyncerSettings = {
    guestKubeconfig: path('guestKubeconfig'),
    hostNamespace: input.guestNamespace,
    owner: 'kobe-guest',
    apiIp: input.apiIp,
    dnsIp: input.dnsIp,
    // The upstream API server is configured to reach kubelets by DNS name, so it needs `localhost` rather than an IP address.
    syncerHost: isEmbedded(input) ? '127.0.0.1' : 'localhost',
    ports: { health: metricsPort, kubelet: PORTS.kubelet, webhook: PORTS.webhook, dns: PORTS.dns },
    tls: { certFile: path('certFile'), keyFile: path('keyFile'), caFile: path('caFile') },
    policy: { hostsImage, ...guests, ...servicePolicyOf(input), ...(input.isOpenShift && { hostAssignsUsers: true }) },
    ...featureSettings(input),
  }
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadataOf(input, 'config'),
    data: {
      'settings.json': canonicalJson(settings),
      ...(isEmbedded(input) && { 'control-plane.json': canonicalJson(serverSettings(input)) }),
    },
  }
}
