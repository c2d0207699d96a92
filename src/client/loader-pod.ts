/** Renders the pod through which `kobe load` reaches the containerd of a k3s node. */

export interface GuestNode {
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> }
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
    readonly images?: readonly { readonly names?: readonly string[] }[]
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly architecture?: string }
  }
}

const DEFAULT_SANDBOX_IMAGE = 'rancher/mirrored-pause:3.6'
/** How long a loader pod sleeps. If the CLI is killed before it can delete the pod, the pod ends after this time. */
const POD_SECONDS = 6 * 3600

/**
 * Returns the pod that runs `ctr` on a node. Its programs come from the node's own file system, so any image will do.
 * It uses the sandbox (pause) image, which every node has.
 */
export function loaderOn({ metadata, status }: GuestNode): object {
  const names = status?.images?.flatMap(({ names = [] }) => names) ?? []
  const container = {
    name: 'load',
    image: names.find((name) => /pause:/.test(name)) ?? DEFAULT_SANDBOX_IMAGE,
    imagePullPolicy: 'IfNotPresent',
    command: ['/node/bin/sleep', String(POD_SECONDS)],
    securityContext: { runAsUser: 0 },
    volumeMounts: [{ name: 'node', mountPath: '/node' }],
  }
  const spec = {
    nodeName: metadata.name,
    tolerations: [{ operator: 'Exists' }],
    hostNetwork: true,
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: 'node', hostPath: { path: '/' } }],
  }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { generateName: 'kobe-load-' }, spec }
}
