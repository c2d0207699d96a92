/** What servers and agents share: each is a node of the guest, in a pod of a StatefulSet so that it keeps its name. */
import { quantityOf } from '../../../api/quantity.ts'
import { type Block, labelsOf, type Manifest, metadataOf, selectorOf } from '../../render/manifest.ts'
import { isEphemeral, type K3sInput, type K3sRole, settingsOf } from './input.ts'
import { startScript } from './start-script.ts'
import { podVolumes, TOKEN_DIR } from './volumes.ts'

interface NodeParts {
  readonly args: readonly string[]
  readonly env?: readonly Block[]
  /** Further fields of the container, the pod spec and the StatefulSet spec. */
  readonly container?: Block
  readonly pod: Block
  readonly set: Block
}

/** Without requests the host would overbook itself with members, and evict them first. */
const DEFAULT_REQUESTS = { server: { cpu: '100m', memory: '512Mi' }, agent: { cpu: '50m', memory: '256Mi' } }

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
          // A guest never gets a credential of the host cluster.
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
  const { version, taints = [] } = input.cluster
  const { limits, requests } = input.resources ?? {}
  return {
    ...parts.container,
    name: `k3s-${role}`,
    image: `${image}:${version.replaceAll('+', '-')}`,
    imagePullPolicy,
    command: ['sh', '-c', startScript(input, role), 'k3s'],
    args: [
      `--token-file=${TOKEN_DIR}/token`,
      ...taints.map(({ key, value = '', effect }) => `--node-taint=${key}=${value}:${effect}`),
      ...parts.args,
    ],
    env: [...goMaxProcs(limits?.['cpu']), ...(parts.env ?? [])],
    resources: { limits, requests: { ...DEFAULT_REQUESTS[role], ...limits, ...requests } },
    // Puts the end of the log into the pod's status, so the operator needs no right to read logs.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // Kubernetes has no narrower setting for nested containers.
    securityContext: { privileged: true },
  }
}

/** Go would start a thread for each core of the host, and be throttled. */
const goMaxProcs = (cpu: string | number | undefined): Block[] =>
  cpu === undefined ? [] : [{ name: 'GOMAXPROCS', value: String(Math.max(1, Math.floor(quantityOf(String(cpu))))) }]
