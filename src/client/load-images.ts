/**
 * Imports an image archive on every node of a leased cluster, with no credential but the lease's own token. On a k3s
 * node, a short-lived pod runs the node's `ctr`. The nodes of an embedded cluster offer the same commands through
 * `NODE_API`. The archive is streamed to all nodes at once.
 */

import { MACHINE_LABEL, NODE_API } from '../api/node-api.ts'
import { errorMessage } from '../base/error-message.ts'
import { fullName } from '../base/image-name.ts'
import { isRecord } from '../base/is-record.ts'
import type { KobeApi } from './api.ts'
import { collectNames } from './archive-names.ts'
import { ignoreError, KobeError } from './errors.ts'
import { type GuestNode, loaderOn } from './loader-pod.ts'
import { execInPod, type PodCommand } from './pod-exec.ts'
import { poll } from './poll.ts'
import { type ApiRequest, type ApiTarget, exchange } from './transport.ts'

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
  readonly nodes: readonly GuestNode[]
  /** The tar archive. If `image` is set and every node already has that image ID under that name, the archive is not sent. */
  readonly archive: AsyncIterable<Uint8Array> & {
    readonly image?: Record<'name' | 'id', string>
    readonly name?: string
  }
  readonly signal: AbortSignal
}

/** The loader pods run in kube-system, because Pod Security does not restrict that namespace in k3s. */
const PODS = '/api/v1/namespaces/kube-system/pods'
const START_TIMEOUT_MS = 300_000
const UNDO_TIMEOUT_MS = 10_000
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

/**
 * Returns the nodes that images can be loaded on. These are the nodes of a k3s member (`<member>-server-N` and
 * `<member>-agent-N`), and an embedded cluster's control node (named like the member) and workers (which have
 * `MACHINE_LABEL`).
 */
export async function loadableNodesOf(cluster: ApiTarget, member: string, signal: AbortSignal): Promise<GuestNode[]> {
  const { items } = await ask<{ items: GuestNode[] }>(cluster, { method: 'GET', path: '/api/v1/nodes', signal })
  return items.filter(
    ({ metadata }) => metadata.labels?.[MACHINE_LABEL] || metadata.name.replace(/-(server|agent)-\d+$/, '') === member,
  )
}

/** Imports the archive on every node, and returns the names of the images that are new or changed on any of them. */
export async function loadImages(load: Load): Promise<string[]> {
  const { cluster, nodes } = load
  const failed = new AbortController()
  const running = { ...load, signal: AbortSignal.any([load.signal, failed.signal]) }
  const pods = new Map<string, string>()
  try {
    for (const node of nodes) {
      const own = pathOfOwnNode(node)
      if (own !== undefined) {
        pods.set(node.metadata.name, own)
        continue
      }
      // This request is not abortable, because the pod's generated name is needed to delete the pod afterwards.
      const pod = await ask<LoaderPod>(cluster, { method: 'POST', path: PODS, body: loaderOn(node) })
      pods.set(node.metadata.name, `${PODS}/${pod.metadata.name}`)
    }
    await onEach(pods, async (pod) => isPod(pod) && (await untilRunning(running, pod)))
    const before = await onEach(pods, (pod) => imagesIn(running, pod))
    if (before.every((images) => hasImage(images, load.archive))) return []
    const found = new Set<string>()
    const names = await importArchive(running, pods, found).catch(async (error: unknown) => {
      failed.abort()
      if (found.size === 0) throw error
      const undone = await Promise.allSettled(
        [...pods.values()].map((pod, at) => undoImport(load, pod, found, before[at])),
      )
      const stuck = undone.find((result) => result.status === 'rejected')
      throw stuck ? notUndone(error, found, stuck.reason) : error
    })
    const after = await onEach(pods, (pod) => completeNames(running, pod, names), remedyFor(nodes))
    const isChanged = (name: string): boolean => after.some((images, at) => images.get(name) !== before[at]?.get(name))
    return [...new Set(names.map(fullName))].filter(isChanged).sort()
  } finally {
    failed.abort()
    // A failed deletion is ignored, so that it does not mask the result of the import. A pod that is left ends by itself.
    const remove = (path: string) => ask(cluster, { method: 'DELETE', path, timeoutMs: 10_000 }).catch(ignoreError())
    await Promise.all([...pods.values()].filter(isPod).map(remove))
  }
}

const pathOfOwnNode = ({ metadata: { name, labels } }: GuestNode): string | undefined =>
  labels?.[MACHINE_LABEL] ? `${NODE_API.machines}/${name}` : undefined

/**
 * Reports whether a node's `images` already have the archive's image under its name. The ID from the user's container
 * engine is the digest of either the image's manifest or its configuration. containerd also lists an image under the
 * digest of its configuration, so the ID is first looked up as a name.
 */
function hasImage(images: ReadonlyMap<string, string>, { image }: Load['archive']): boolean {
  return image !== undefined && images.get(fullName(image.name)) === (images.get(image.id) ?? image.id)
}

const isPod = (path: string): boolean => path.startsWith(PODS)

const startCtr = ({ cluster, signal }: Load, path: string, args: readonly string[]): Promise<PodCommand> =>
  execInPod(cluster, path, isPod(path) ? [...IMAGES, ...args] : args, signal)

/** Runs `work` for all nodes in parallel, and adds the node's name to a `KobeError` that it throws. */
function onEach<T, R>(
  byNode: ReadonlyMap<string, T>,
  work: (value: T, node: string) => Promise<R>,
  remedy = 'run the command again',
): Promise<R[]> {
  const onNode = ([node, value]: [string, T]) =>
    work(value, node).catch((error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      throw errorOnNode(error, node, remedy)
    })
  return Promise.all([...byNode].map(onNode))
}

/** Puts a failure on a node into words. Only the text tells the causes apart, because `ctr` always exits with 1. */
function errorOnNode(cause: KobeError, node: string, remedy: string): KobeError {
  const why = [cause.message, cause.why].filter(Boolean).join(': ')
  const error = (details: { why: string; fix: string }, message = `cannot load the archive on node ${node}`) =>
    new KobeError(cause.code, message, { ...details, cause })
  if (why.startsWith('it is off'))
    return error({ why: 'it is off', fix: `run \`kobe node power start ${node}\`, and then this command again` })
  if (/no space left on device/i.test(why))
    return error({ why, fix: 'free some space on the machine that runs the node' }, `the disk of node ${node} is full`)
  if (/failed to dial|cannot access socket/.test(why)) {
    const fix = `wait until \`kubectl get node ${node}\` shows it Ready and try again, or lease another cluster`
    return error({ why: 'its containerd does not answer', fix })
  }
  return error({ why, fix: cause.fix ?? remedy })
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

/**
 * Returns the digest of each image on a node, by image name. It parses `ctr images list`, because the output of `ctr
 * images import` differs between versions of `ctr`.
 */
async function imagesIn(load: Load, pod: string): Promise<Map<string, string>> {
  const rows = [...(await ctrImages(load, pod, 'list')).matchAll(/^(\S+) +\S+ +(sha256:\w+)/gm)]
  return new Map(rows.map(([, name = '', digest = '']) => [name, digest]))
}

async function ctrImages(load: Load, pod: string, ...args: string[]): Promise<string> {
  const command = await startCtr(load, pod, args)
  await command.endInput()
  return await command.done
}

/**
 * Gives each imported image its fully qualified name, and returns the node's images. containerd keeps a short name from
 * an OCI index unchanged, and pods cannot find an image under such a name.
 */
async function completeNames(load: Load, pod: string, names: readonly string[]): Promise<Map<string, string>> {
  const images = await imagesIn(load, pod)
  for (const name of names) {
    const full = fullName(name)
    const digest = images.get(name)
    if (digest !== undefined && full !== name) {
      await ctrImages(load, pod, 'tag', '--force', '--', name, full)
      // The short name is removed. Otherwise a later load would tag it again, over a newer image that has the full name.
      await ctrImages(load, pod, 'remove', '--', name)
      images.set(full, digest)
    }
    if (!images.has(full)) throw new KobeError('refused', `${full} was not imported`)
    // Podman stores a build of app:dev as localhost/app:dev, but manifests say app:dev, so the image gets both names.
    if (!isPod(pod) && full.startsWith('localhost/'))
      await ctrImages(load, pod, 'tag', '--force', '--', full, fullName(full.slice('localhost/'.length)))
  }
  return images
}

/**
 * Gives each of `names` back to the image that had it `before`, because `ctr` names an image before it finds out that
 * a layer is missing. A name is removed if it is new, or if its earlier image has no other name left.
 */
async function undoImport(load: Load, pod: string, names: Set<string>, before?: Map<string, string>): Promise<void> {
  // The signal is replaced, so that the import is also undone after Ctrl-C.
  const briefly = { ...load, signal: AbortSignal.timeout(UNDO_TIMEOUT_MS) }
  const after = await imagesIn(briefly, pod)
  for (const name of new Set([...names].flatMap((one) => [one, fullName(one)]))) {
    const digest = before?.get(name)
    if (!after.has(name) || after.get(name) === digest) continue
    const [earlier] = [...after].find(([, other]) => other === digest) ?? []
    await ctrImages(briefly, pod, ...(earlier ? ['tag', '--force', '--', earlier] : ['remove', '--']), name)
  }
}

/** Adds to the error of an import that it could not be undone. */
function notUndone(cause: unknown, names: Set<string>, reason: unknown): KobeError {
  const { code = 'refused', why, fix = 'load a good archive' } = cause instanceof KobeError ? cause : {}
  const left = `${[...names].join(', ')} may stay broken, because the import could not be undone: ${errorMessage(reason)}`
  return new KobeError(code, errorMessage(cause), { why: [why, left].filter(Boolean).join('; '), fix, cause })
}

function platformOf(node: GuestNode | undefined): string | undefined {
  const architecture = node?.status?.nodeInfo?.architecture
  return architecture && `linux/${architecture}`
}

function remedyFor([node]: readonly GuestNode[]): string {
  const platform = platformOf(node) ?? "the nodes' platform"
  return `check that the archive is complete and has images for ${platform}, then run the command again`
}

/**
 * Streams the archive to `ctr import` on every node, and returns the image names in it. It adds them to `names` as
 * it finds them, so that a failure can be undone. Each chunk is written to all nodes before the next is read, so
 * the archive does not pile up in memory.
 */
async function importArchive(load: Load, pods: ReadonlyMap<string, string>, names: Set<string>): Promise<string[]> {
  const { nodes, archive, signal } = load
  const imports = await onEach(pods, (pod, name) => {
    // Only the node's own platform is imported, because the index of a pulled image also lists platforms that the
    // archive lacks. By default, ctr would also look for 386 on amd64, and for arm on arm64.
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
