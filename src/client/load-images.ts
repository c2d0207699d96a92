/**
 * Imports an image archive on every node of a leased member. It needs only the lease's own token. A short-lived pod on each k3s
 * node runs the node's `ctr`, and Kobe's own nodes offer it through `NODE_API`. The archive is streamed to all nodes at once.
 */

import { IMAGE_PORT } from '../api/exec-protocol.ts'
import { MACHINE_LABEL, NODE_API } from '../api/node-api.ts'
import { fullName } from '../base/image-name.ts'
import { isRecord } from '../base/is-record.ts'
import type { KobeApi } from './api.ts'
import { collectNames } from './archive-names.ts'
import { ignoreError, KobeError } from './errors.ts'
import { execInPod, type PodCommand } from './pod-exec.ts'
import { poll } from './poll.ts'
import { type ApiRequest, type ApiTarget, exchange } from './transport.ts'

export interface GuestNode {
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> }
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
    readonly images?: readonly { readonly names?: readonly string[] }[]
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly architecture?: string }
  }
}

interface LoaderPod {
  readonly metadata: { readonly name: string }
  readonly status?: {
    readonly phase?: string
    readonly message?: string
    readonly containerStatuses?: readonly { state?: Record<string, { reason?: string; message?: string }> }[]
  }
}

export interface Load {
  readonly api: KobeApi
  readonly cluster: ApiTarget
  readonly member: string
  readonly nodes: readonly GuestNode[]
  /** With `image`, it is not sent if every node has that ID under that name. */
  readonly archive: AsyncIterable<Uint8Array> & { readonly image?: Record<'name' | 'id', string> }
  readonly signal: AbortSignal
}

/** Pod Security does not restrict this namespace in k3s. */
const PODS = '/api/v1/namespaces/kube-system/pods'
const DEFAULT_SANDBOX_IMAGE = 'rancher/mirrored-pause:3.6'
const START_TIMEOUT_MS = 300_000
/** A pod that a killed CLI leaves behind ends after this time. */
const POD_SECONDS = 6 * 3600
const IMAGES = [
  '/node/bin/chroot',
  '/node',
  '/bin/ctr',
  '--address=/run/k3s/containerd/containerd.sock',
  '--namespace=k8s.io',
  'images',
]

async function ask<T>(cluster: ApiTarget, request: ApiRequest): Promise<T> {
  const { status, body } = await exchange(cluster, request)
  if (status < 300) return body as T
  const why = isRecord(body) ? String(body['message']) : `HTTP ${status}`
  throw new KobeError('refused', `the cluster refused ${request.method} ${request.path}`, { why, status })
}

/** The nodes of a k3s member are named after its pods, and Kobe's control node after its member. Its workers have a label. */
export async function loadableNodesOf(cluster: ApiTarget, member: string, signal: AbortSignal): Promise<GuestNode[]> {
  const { items } = await ask<{ items: GuestNode[] }>(cluster, { method: 'GET', path: '/api/v1/nodes', signal })
  return items.filter(
    ({ metadata }) => metadata.labels?.[MACHINE_LABEL] || metadata.name.replace(/-(server|agent)-\d+$/, '') === member,
  )
}

/** Returns the names of the images that are new or changed on any node. */
export async function loadImages(load: Load): Promise<string[]> {
  const { cluster, nodes } = load
  const failed = new AbortController()
  const running = { ...load, signal: AbortSignal.any([load.signal, failed.signal]) }
  const pods = new Map<string, string>()
  try {
    for (const node of nodes) {
      const own = pathOfOwnNode(node, load.member)
      if (own !== undefined) {
        pods.set(node.metadata.name, own)
        continue
      }
      // Without the signal, so that a pod which was created is also known.
      const pod = await ask<LoaderPod>(cluster, { method: 'POST', path: PODS, body: loaderOn(node) })
      pods.set(node.metadata.name, `${PODS}/${pod.metadata.name}`)
    }
    await onEach(pods, async (pod) => isPod(pod) && (await untilRunning(running, pod)))
    const before = await onEach(pods, (pod) => imagesIn(running, pod))
    if (before.every((images) => hasImage(images, load.archive))) return []
    const names = await importArchive(running, pods)
    const after = await onEach(pods, (pod) => completeNames(running, pod, names), remedyFor(nodes))
    const isChanged = (name: string): boolean => after.some((images, at) => images.get(name) !== before[at]?.get(name))
    return [...new Set(names.map(fullName))].filter(isChanged).sort()
  } finally {
    failed.abort()
    // The outcome of the import matters more, and a pod that stays ends by itself.
    const remove = (path: string) => ask(cluster, { method: 'DELETE', path, timeoutMs: 10_000 }).catch(ignoreError())
    await Promise.all([...pods.values()].filter(isPod).map(remove))
  }
}

function pathOfOwnNode({ metadata: { name, labels } }: GuestNode, member: string): string | undefined {
  if (labels?.[MACHINE_LABEL]) return `${NODE_API.machines}/${name}`
  return name === member ? `/api/v1/nodes/${member}:${IMAGE_PORT}/proxy` : undefined
}

/** containerd also lists an image under the digest of its configuration. An engine's ID is that digest, or that of the manifest. */
function hasImage(images: ReadonlyMap<string, string>, { image }: Load['archive']): boolean {
  return image !== undefined && images.get(fullName(image.name)) === (images.get(image.id) ?? image.id)
}

const isPod = (path: string): boolean => path.startsWith(PODS)

const startCtr = ({ cluster, signal }: Load, path: string, args: readonly string[]): Promise<PodCommand> =>
  execInPod(cluster, path, isPod(path) ? [...IMAGES, ...args] : args, signal)

/** All programs come from the node, so any image will do. The sandbox image is the one that a node cannot be without. */
function loaderOn({ metadata, status }: GuestNode): object {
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

/** Adds the node's name to an error. */
function onEach<T, R>(
  byNode: ReadonlyMap<string, T>,
  work: (value: T, node: string) => Promise<R>,
  remedy = 'run the command again',
): Promise<R[]> {
  const onNode = ([node, value]: [string, T]) =>
    work(value, node).catch((error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      const why = [error.message, error.why].filter(Boolean).join(': ')
      const fix = error.fix ?? remedy
      throw new KobeError(error.code, `cannot load the archive on node ${node}`, { why, fix, cause: error })
    })
  return Promise.all([...byNode].map(onNode))
}

async function untilRunning({ api, cluster, signal }: Load, path: string): Promise<void> {
  const trouble = ({ status }: LoaderPod) => {
    const [state] = Object.values(status?.containerStatuses?.[0]?.state ?? {})
    const why = status?.message ?? state?.message ?? state?.reason
    return { why, fix: 'check the node, and the events of the namespace kube-system' }
  }
  const message = 'the pod that imports it did not start'
  const pod = await poll<LoaderPod>(api, {
    signal,
    intervalMs: 250,
    timeoutMs: START_TIMEOUT_MS,
    read: () => ask(cluster, { method: 'GET', path, signal }),
    isDone: ({ status }) => (status?.phase ?? 'Pending') !== 'Pending',
    timedOut: (last) => ({ message, ...(last && trouble(last)) }),
  })
  if (pod.status?.phase !== 'Running') throw new KobeError('refused', message, trouble(pod))
}

/** Returns digests by name. What `ctr` prints while it imports differs between its versions; this table does not. */
async function imagesIn(load: Load, pod: string): Promise<Map<string, string>> {
  const rows = [...(await ctrImages(load, pod, 'list')).matchAll(/^(\S+) +\S+ +(sha256:\w+)/gm)]
  return new Map(rows.map(([, name = '', digest = '']) => [name, digest]))
}

async function ctrImages(load: Load, pod: string, ...args: string[]): Promise<string> {
  const command = await startCtr(load, pod, args)
  await command.endInput()
  return await command.done
}

/** containerd keeps a short name from an OCI index as it is, and no pod finds the image under it. Returns the node's images. */
async function completeNames(load: Load, pod: string, names: readonly string[]): Promise<Map<string, string>> {
  const images = await imagesIn(load, pod)
  for (const name of names) {
    const full = fullName(name)
    const digest = images.get(name)
    if (digest !== undefined && full !== name) {
      await ctrImages(load, pod, 'tag', '--force', '--', name, full)
      // Otherwise it would replace a later image that arrives under the full name.
      await ctrImages(load, pod, 'remove', '--', name)
      images.set(full, digest)
    }
    if (!images.has(full)) throw new KobeError('refused', `${full} was not imported`)
    // Podman stores a build of app:dev as localhost/app:dev, and manifests say app:dev.
    if (!isPod(pod) && full.startsWith('localhost/'))
      await ctrImages(load, pod, 'tag', '--force', '--', full, fullName(full.slice('localhost/'.length)))
  }
  return images
}

function platformOf(node: GuestNode | undefined): string | undefined {
  const architecture = node?.status?.nodeInfo?.architecture
  return architecture && `linux/${architecture}`
}

function remedyFor([node]: readonly GuestNode[]): string {
  const platform = platformOf(node) ?? "the nodes' platform"
  return `check that the archive is complete and has images for ${platform}, then run the command again`
}

/** Returns the names in the archive. The slowest node sets the pace, so only one chunk is held at a time. */
async function importArchive(load: Load, pods: ReadonlyMap<string, string>): Promise<string[]> {
  const { nodes, archive, signal } = load
  const names = new Set<string>()
  const imports = await onEach(pods, (pod, name) => {
    // The index of a pulled image lists platforms that the archive lacks. By default, ctr also looks for 386 on amd64, and arm on arm64.
    const platform = platformOf(nodes.find(({ metadata }) => metadata.name === name))
    return startCtr(load, pod, ['import', ...(platform ? [`--platform=${platform}`] : []), '-'])
  })
  const byNode = new Map([...pods.keys()].map((node, at) => [node, imports[at]]))
  const feed = async (): Promise<void> => {
    for await (const chunk of collectNames(archive, names)) {
      signal.throwIfAborted()
      await Promise.all(imports.map(({ write }) => write(chunk)))
    }
    await Promise.all(imports.map(({ endInput }) => endInput()))
  }
  await Promise.all([onEach(byNode, async (command) => await command?.done, remedyFor(nodes)), feed()])
  if (names.size > 0) return [...names]
  throw new KobeError('config', 'no pod can use what was loaded', {
    why: 'the archive gives its images no name',
    fix: 'save the image by its name instead of its ID, as in `docker save app:dev`',
  })
}
