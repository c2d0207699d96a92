/** The objects of the standard cluster. A machine has 2 CPUs, so two pods of a workload and the DaemonSet's pod fill it. */
import { BAD_IMAGE_POOL } from './stages.ts'

export const POOL_LABEL = 'karpenter.sh/nodepool'

export interface Workload {
  readonly name: string
  readonly replicas: number
  /** Gives the workload a PodDisruptionBudget with `maxUnavailable: 1`. */
  readonly hasBudget?: boolean
  readonly startsFirst?: boolean
}

/** They are deployed in this order, so both pods of `web` share a node, which is the hardest case for a drain. */
export const STANDARD_WORKLOADS: readonly Workload[] = [
  { name: 'web', replicas: 2 },
  { name: 'api', replicas: 3, hasBudget: true },
  { name: 'single', replicas: 1 },
]

const POOL_VARIANTS = {
  good: { name: 'new', zone: 'test-zone-a' },
  'cannot-launch': { name: 'new', zone: 'no-such-zone' },
  'bad-image': { name: BAD_IMAGE_POOL, zone: 'test-zone-a' },
} as const

export type NewPool = keyof typeof POOL_VARIANTS

export const SYSTEM_NODE = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'system', labels: { 'kubernetes.io/hostname': 'system', 'kubernetes.io/os': 'linux' } },
  spec: { taints: [{ key: 'CriticalAddonsOnly', effect: 'NoSchedule' }] },
  status: { allocatable: { cpu: '2', memory: '4Gi', pods: '110' } },
}

export const nodeClass = (launchSeconds: number): object => ({
  apiVersion: 'karpenter.kwok.sh/v1alpha1',
  kind: 'KWOKNodeClass',
  metadata: { name: 'default' },
  spec: { nodeRegistrationDelay: `${launchSeconds}s` },
})

/** The NodePool has no `disruption`, limits or weight, so Karpenter's defaults apply. */
function nodePool(name: string, zone: string, labels: Record<string, string> = {}): object {
  const wanted = {
    'node.kubernetes.io/instance-type': 'c-2x-amd64-linux',
    'karpenter.sh/capacity-type': 'on-demand',
    'topology.kubernetes.io/zone': zone,
  }
  const spec = {
    nodeClassRef: { group: 'karpenter.kwok.sh', kind: 'KWOKNodeClass', name: 'default' },
    requirements: Object.entries(wanted).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
  }
  return {
    apiVersion: 'karpenter.sh/v1',
    kind: 'NodePool',
    metadata: { name },
    spec: { template: { metadata: { labels }, spec } },
  }
}

/** Applying it with another image makes its nodes drift. */
export const oldPool = (image: string): object => nodePool('old', 'test-zone-a', { image })

export const newPool = (variant: NewPool): object => nodePool(POOL_VARIANTS[variant].name, POOL_VARIANTS[variant].zone)

function podsOf(name: string, cpu: string, spec: object = {}): object {
  const containers = [{ name, image: name, resources: { requests: { cpu } } }]
  return {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers, ...spec } },
  }
}

export const DAEMON_SET = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace: 'kube-system' },
  spec: podsOf('agent', '100m', { tolerations: [{ operator: 'Exists' }] }),
}

export function objectsOf({ name, replicas, hasBudget, startsFirst }: Workload, hasService: boolean): object[] {
  const metadata = { name, namespace: 'default' }
  const labels = { app: name }
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata, annotations: startsFirst ? { 'kobe.kunobi.ninja/start-first': 'true' } : {} },
    spec: { replicas, ...podsOf(name, '700m') },
  }
  const budget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata,
    spec: { maxUnavailable: 1, selector: { matchLabels: labels } },
  }
  const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } }
  return [deployment, ...(hasBudget ? [budget] : []), ...(hasService ? [service] : [])]
}
