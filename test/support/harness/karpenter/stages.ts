/** The Stages that make kwok act as the kubelets. Each has a selector in jq, and a Go template for the status that it writes. */

/** The time from a pod's binding until it is Ready. */
export const POD_START_SECONDS = 4
const POD_STOP_MS = 500

/** A Stage sees only the pod, so it recognises a bad image by the node's name, in which Karpenter repeats that of the NodePool. */
export const BAD_IMAGE_POOL = 'new-bad'

interface Requirement {
  readonly key: string
  readonly operator: 'Exists' | 'DoesNotExist'
}

const has = (key: string): Requirement => ({ key, operator: 'Exists' })
const lacks = (key: string): Requirement => ({ key, operator: 'DoesNotExist' })

const DELETED = '.metadata.deletionTimestamp'
const ON_BAD_IMAGE = `.spec.nodeName | select(startswith("kwok-${BAD_IMAGE_POOL}-"))`
const CREATING = '.status.containerStatuses[]?.state.waiting.reason | select(. == "ContainerCreating")'

const NODE_READY = `
phase: Running
addresses: [{ type: InternalIP, address: 127.0.0.1 }]
nodeInfo: { bootID: "{{ .metadata.uid }}", kubeletVersion: v1.34.3, operatingSystem: linux, architecture: amd64 }
capacity: {{ YAML .status.allocatable 1 }}
conditions:
- { type: Ready, status: "True", reason: KubeletReady, lastHeartbeatTime: "{{ Now }}", lastTransitionTime: "{{ Now }}" }
`

const podStatus = (isReady: boolean, state: string): string => `
phase: ${isReady ? 'Running' : 'Pending'}
conditions:
- { type: Initialized, status: "True", lastTransitionTime: "{{ or .status.startTime Now }}" }
- { type: ContainersReady, status: "${isReady ? 'True' : 'False'}", lastTransitionTime: "{{ Now }}" }
- { type: Ready, status: "${isReady ? 'True' : 'False'}", lastTransitionTime: "{{ Now }}" }
startTime: "{{ or .status.startTime Now }}"
containerStatuses:
{{ range .spec.containers }}
- { name: "{{ .name }}", image: "{{ .image }}", ready: ${isReady}, started: ${isReady}, restartCount: 0, state: ${state} }
{{ end }}
`

/**
 * When a node joins, kwok may play this Stage twice, and the second time cancels the pod's start. The message has
 * nanoseconds, so that the second write changes the pod too, which makes kwok plan the start again.
 */
const POD_CREATING = podStatus(false, '{ waiting: { reason: ContainerCreating, message: "since {{ Now }}" } }')
const POD_PULL_FAILS = podStatus(
  false,
  '{ waiting: { reason: ImagePullBackOff, message: "Back-off pulling image {{ .image }}" } }',
)
const POD_READY = `${podStatus(true, '{ waiting: null, running: { startedAt: "{{ Now }}" } }')}
podIP: "{{ index (PodIPsWith .spec.nodeName false .metadata.uid .metadata.name .metadata.namespace) 0 }}"
`

interface Stage {
  readonly kind: 'Node' | 'Pod'
  readonly when: readonly Requirement[]
  readonly afterMs?: number
  readonly next: { readonly statusTemplate: string } | { readonly delete: true }
}

const STAGES: Readonly<Record<string, Stage>> = {
  'node-ready': {
    kind: 'Node',
    when: [lacks('.status.conditions[]? | select(.type == "Ready" and .status == "True")')],
    next: { statusTemplate: NODE_READY },
  },
  'pod-creating': {
    kind: 'Pod',
    when: [lacks(DELETED), lacks('.status.startTime')],
    next: { statusTemplate: POD_CREATING },
  },
  'pod-ready': {
    kind: 'Pod',
    when: [lacks(DELETED), has(CREATING), lacks(ON_BAD_IMAGE)],
    afterMs: POD_START_SECONDS * 1000,
    next: { statusTemplate: POD_READY },
  },
  'pod-pull-fails': {
    kind: 'Pod',
    when: [lacks(DELETED), has(CREATING), has(ON_BAD_IMAGE)],
    afterMs: 1000,
    next: { statusTemplate: POD_PULL_FAILS },
  },
  'pod-stopped': { kind: 'Pod', when: [has(DELETED)], afterMs: POD_STOP_MS, next: { delete: true } },
}

/** Returns the text of the file for kwok's `--config`. */
export function renderStages(): string {
  const documents = Object.entries(STAGES).map(([name, { kind, when, afterMs = 0, next }]) => ({
    apiVersion: 'kwok.x-k8s.io/v1alpha1',
    kind: 'Stage',
    metadata: { name },
    spec: {
      resourceRef: { apiGroup: 'v1', kind },
      selector: { matchExpressions: when },
      delay: { durationMilliseconds: afterMs },
      next,
    },
  }))
  return documents.map((document) => `---\n${JSON.stringify(document)}\n`).join('')
}
