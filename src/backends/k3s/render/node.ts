/**
 * Renders the StatefulSet that k3s servers and agents have in common. Each pod is a node of the guest cluster, and a
 * StatefulSet lets it keep its name when it is replaced.
 */
import { quantityOf } from '../../../api/quantity.ts'
import { K3S_DEFAULTS } from '../../../api/v1alpha1/backend-k3s.ts'
import { type Block, labelsOf, type Manifest, metadataOf, selectorOf } from '../../parts/render/manifest.ts'
import { isEphemeral, isUpstreamImage, type K3sInput, type K3sRole, settingsOf } from './input.ts'
import { startScript } from './start-script.ts'
import { podVolumes, TOKEN_DIR } from './volumes.ts'

interface NodeParts {
  readonly args: readonly string[]
  readonly env?: readonly Block[]
  /** Further fields of the container. `pod` and `set` likewise extend the pod spec and the StatefulSet spec. */
  readonly container?: Block
  readonly pod: Block
  readonly set: Block
}

/**
 * The default resource requests of each role. Without requests, the host would schedule more members than it can run,
 * and would evict them first.
 */
const DEFAULT_REQUESTS = { server: { cpu: '100m', memory: '1Gi' }, agent: { cpu: '50m', memory: '256Mi' } }
/**
 * The requests that enter the spec hash in place of `DEFAULT_REQUESTS`. Existing pools were hashed with these values,
 * and changing them would replace those pools' members.
 */
const HASHED_REQUESTS = { ...DEFAULT_REQUESTS, server: { cpu: '100m', memory: '512Mi' } }

const POD_IPS = { name: 'POD_IPS', valueFrom: { fieldRef: { fieldPath: 'status.podIPs' } } }

export function nodeStatefulSet(input: K3sInput, role: K3sRole, parts: NodeParts): Manifest {
  const { volumes, volumeMounts } = podVolumes(input, role)
  const pinned = role === 'server' && isEphemeral(input)
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(input, role, role),
    spec: {
      ...parts.set,
      serviceName: `${input.name}-${role}`,
      selector: { matchLabels: selectorOf(input, role) },
      template: {
        metadata: {
          labels: labelsOf(input, role),
          annotations: pinned ? { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' } : undefined,
        },
        spec: {
          ...parts.pod,
          // The guest cluster must never get a credential for the host cluster.
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          terminationGracePeriodSeconds: 10,
          imagePullSecrets: settingsOf(input).imagePullSecrets,
          containers: [{ ...container(input, role, parts), volumeMounts }],
          volumes,
        },
      },
    },
  }
}

function container(input: K3sInput, role: K3sRole, parts: NodeParts): Block {
  const { image, imagePullPolicy } = settingsOf(input)
  const [defaults, addresses] = input.forFingerprint ? [HASHED_REQUESTS, []] : [DEFAULT_REQUESTS, [POD_IPS]]
  const { limits, requests } = input.resources ?? {}
  // The default image gets the prefix `docker.io/`, because CRI-O may refuse a name without a registry. The spec hash
  // keeps the short name, with which existing pools were hashed.
  const registry = image === K3S_DEFAULTS.image && !input.forFingerprint ? 'docker.io/' : ''
  return {
    ...parts.container,
    name: `k3s-${role}`,
    image: `${registry}${image}:${tagOf(input)}`,
    imagePullPolicy,
    command: ['sh', '-c', startScript(input, role), 'k3s'],
    args: [`--token-file=${TOKEN_DIR}/token`, ...parts.args],
    env: [...goMaxProcs(limits?.['cpu']), ...(parts.env ?? []), ...addresses],
    resources: { limits, requests: { ...defaults[role], ...limits, ...requests } },
    // This policy copies the end of the log into the pod's status after a failure, so the operator needs no right to read logs.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // The container is privileged, because Kubernetes has no narrower setting that allows nested containers.
    securityContext: { privileged: true },
  }
}

/**
 * Returns the image tag for the member's version. With the `rancher/k3s` image, a plain Kubernetes version means its
 * first k3s release, such as `v1.31.3-k3s1`.
 */
function tagOf(input: K3sInput): string {
  const { version } = input.cluster
  const kubernetes = isUpstreamImage(input) ? /^v?(\d+\.\d+\.\d+)$/.exec(version)?.[1] : undefined
  return kubernetes === undefined ? version.replaceAll('+', '-') : `v${kubernetes}-k3s1`
}

/**
 * Returns a GOMAXPROCS variable that matches the CPU limit. Otherwise Go would start a thread for each core of the
 * host, and be throttled.
 */
const goMaxProcs = (cpu: string | number | undefined): Block[] =>
  cpu === undefined ? [] : [{ name: 'GOMAXPROCS', value: String(Math.max(1, Math.floor(quantityOf(String(cpu))))) }]
