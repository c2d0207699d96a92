/**
 * Collects diagnostics from a cluster within time and size limits. Unreadable items are listed in `omitted`; collection
 * stops early only when the cluster is unreachable.
 */
import type { KubeObject } from '../api/resource.ts'
import { isBuiltinGroup } from '../base/builtin-group.ts'
import { redact, redactCustom } from './redact.ts'

/** The built-in resources to collect, most useful first, because the rest is dropped at a limit. Never Secrets or ConfigMaps. */
const RESOURCES: readonly (readonly [name: string, path: string])[] = [
  ['events', '/api/v1/events'],
  ['nodes', '/api/v1/nodes'],
  ['pods', '/api/v1/pods'],
  ['namespaces', '/api/v1/namespaces'],
  ['deployments', '/apis/apps/v1/deployments'],
  ['statefulsets', '/apis/apps/v1/statefulsets'],
  ['daemonsets', '/apis/apps/v1/daemonsets'],
  ['replicasets', '/apis/apps/v1/replicasets'],
  ['jobs', '/apis/batch/v1/jobs'],
  ['services', '/api/v1/services'],
  ['persistentvolumeclaims', '/api/v1/persistentvolumeclaims'],
  ['persistentvolumes', '/api/v1/persistentvolumes'],
  ['cronjobs', '/apis/batch/v1/cronjobs'],
  ['ingresses', '/apis/networking.k8s.io/v1/ingresses'],
  ['networkpolicies', '/apis/networking.k8s.io/v1/networkpolicies'],
  ['endpointslices', '/apis/discovery.k8s.io/v1/endpointslices'],
  ['horizontalpodautoscalers', '/apis/autoscaling/v2/horizontalpodautoscalers'],
  ['poddisruptionbudgets', '/apis/policy/v1/poddisruptionbudgets'],
  ['resourcequotas', '/api/v1/resourcequotas'],
]
/** The limits of one bundle. The time is well below that which an ended lease waits for its diagnostics. */
export const LIMITS = { totalMs: 25_000, requestMs: 5_000, maxBytes: 8 * 1024 * 1024, logLines: 1000 }
const MAX_ITEMS = 500
const MAX_LOGS = 100
/** The size limit for one log. */
const LOG_BYTES = 64 * 1024

export interface CollectOptions {
  /** The line limit for each log. Without it, no log is read. */
  readonly logLines: number | undefined
  /** The size limit for the whole bundle, in bytes of JSON. */
  readonly maxBytes: number
  /** Returns false when the time limit is reached. */
  hasTime(): boolean
}

interface PodLog {
  readonly namespace: string
  readonly pod: string
  readonly container: string
  readonly text: string
}

export interface Collected {
  readonly resources: Readonly<Record<string, readonly object[]>>
  readonly logs: readonly PodLog[]
  /** What is missing, and why. */
  readonly omitted: readonly string[]
  /** The kinds that the cluster serves and no bundle holds. */
  readonly skipped: readonly string[]
}

/** Reads a path of the cluster's API. The failure `Unreachable` means that no answer came. */
export type Guest = (path: string) => Promise<{ readonly body?: unknown; readonly failure?: string }>

interface CollectionState {
  readonly guest: Guest
  readonly options: CollectOptions
  readonly resources: Record<string, object[]>
  readonly logs: PodLog[]
  readonly omitted: string[]
  bytes: number
  /** The cluster does not answer. */
  silent: boolean
}

export async function collect(guest: Guest, options: CollectOptions): Promise<Collected> {
  const gathering: CollectionState = { guest, options, resources: {}, logs: [], omitted: [], bytes: 0, silent: false }
  const pods: KubeObject[] = []
  for (const [name, path] of RESOURCES) {
    const items = await list(gathering, name, path)
    if (name === 'pods') pods.push(...items)
    gathering.resources[name] = items.map(redact).filter((item) => fits(gathering, name, item))
  }
  const { custom, skipped } = await discover(gathering)
  await collectCustom(gathering, custom)
  if (options.logLines !== undefined) await collectLogs(gathering, pods)
  const { resources, logs, omitted } = gathering
  return { resources, logs, omitted: [...new Set(omitted)], skipped }
}

interface Discovery {
  readonly groups?: readonly { name: string; versions?: readonly { groupVersion: string }[] }[]
  readonly resources?: readonly { name: string; verbs?: readonly string[] }[]
}

/** Discovery is far smaller than the list of CRDs. It names a group's preferred version first, which need not have every kind. */
async function discover(gathering: CollectionState) {
  const read = async (path: string) => ((await ask(gathering, `the kinds of ${path}`, path)) ?? {}) as Discovery
  const { groups = [] } = await read('/apis')
  const versions = groups.flatMap(({ name, versions = [] }) =>
    versions.map(({ groupVersion }) => [name, `/apis/${groupVersion}`] as const),
  )
  const [custom, skipped] = [new Map<string, string>(), new Set<string>()]
  const add = (group: string, plural: string, path: string): void => {
    const name = group === '' ? plural : `${plural}.${group}`
    if (!isBuiltinGroup(group)) custom.set(name, custom.get(name) ?? path)
    else if (!Object.hasOwn(gathering.resources, plural)) skipped.add(name)
  }
  for (const [group, path] of [['', '/api/v1'] as const, ...versions]) {
    if (group.endsWith('metrics.k8s.io')) skipped.add(`*.${group}`)
    else for (const name of listable(await read(path))) add(group, name, `${path}/${name}`)
  }
  return { custom, skipped: [...skipped] }
}

const listable = ({ resources = [] }: Discovery): string[] =>
  resources.filter(({ name, verbs }) => !name.includes('/') && verbs?.includes('list')).map(({ name }) => name)

/** Half of the room that is left is kept for the logs. */
async function collectCustom(gathering: CollectionState, paths: ReadonlyMap<string, string>): Promise<void> {
  const maxBytes = Math.floor((gathering.bytes + gathering.options.maxBytes) / 2)
  for (const [name, path] of paths) {
    const items = (await list(gathering, name, path)).map(redactCustom)
    if (items.length > 0) gathering.resources[name] = items.filter((item) => fits(gathering, name, item, maxBytes))
  }
}

async function list(
  gathering: CollectionState,
  name: string,
  path: string,
  query = '',
): Promise<readonly KubeObject[]> {
  const answer = await ask(gathering, name, `${path}?limit=${MAX_ITEMS}${query}`)
  const { items, metadata } = (answer ?? {}) as { items?: KubeObject[]; metadata?: { continue?: string } }
  if (!metadata?.continue) return items ?? []
  gathering.omitted.push(`${name}: only the first ${MAX_ITEMS}`)
  if (name !== 'events') return items ?? []
  // Warnings must not be crowded out by normal Events.
  const warnings = await list(gathering, 'warning events', path, '&fieldSelector=type%3DWarning')
  return [...new Map([...warnings, ...(items ?? [])].map((event) => [event.metadata.uid, event])).values()]
}

async function collectLogs(gathering: CollectionState, pods: readonly KubeObject[]): Promise<void> {
  const containers = pods.flatMap(containersOf)
  if (containers.length > MAX_LOGS) gathering.omitted.push(`logs: only of the first ${MAX_LOGS} containers`)
  const query = `tailLines=${gathering.options.logLines}&limitBytes=${LOG_BYTES}`
  for (const { namespace, pod, container } of containers.slice(0, MAX_LOGS)) {
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`
    const what = `log of ${namespace}/${pod}/${container}`
    const answer = await ask(gathering, what, `${path}?container=${encodeURIComponent(container)}&${query}`)
    if (answer === undefined) continue
    // The client parses a log that is valid JSON.
    const log = { namespace, pod, container, text: typeof answer === 'string' ? answer : JSON.stringify(answer) }
    if (fits(gathering, 'logs', log)) gathering.logs.push(log)
  }
}

function containersOf({ metadata, ...rest }: KubeObject): { namespace: string; pod: string; container: string }[] {
  const { spec } = rest as { spec?: { containers?: { name: string }[]; initContainers?: { name: string }[] } }
  const { namespace = '', name: pod } = metadata
  const all = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  return all.map(({ name: container }) => ({ namespace, pod, container }))
}

/** Returns undefined if the request fails, and adds the reason to `omitted`. */
async function ask(gathering: CollectionState, what: string, path: string): Promise<unknown> {
  const { guest, options, omitted, silent } = gathering
  if (silent || !options.hasTime()) {
    omitted.push(`${what}: ${silent ? 'the cluster does not answer' : 'the time was over'}`)
    return undefined
  }
  const { body, failure } = await guest(path)
  if (failure !== undefined) omitted.push(`${what}: ${failure}`)
  // One conversion webhook or kubelet that hangs says nothing about the rest.
  if (failure === 'Unreachable') gathering.silent = (await guest('/version')).failure !== undefined
  return body
}

function fits(gathering: CollectionState, what: string, item: object, maxBytes = gathering.options.maxBytes): boolean {
  const bytes = Buffer.byteLength(JSON.stringify(item))
  if (gathering.bytes + bytes > maxBytes) {
    gathering.omitted.push(`${what}: the bundle has reached ${maxBytes} bytes`)
    return false
  }
  gathering.bytes += bytes
  return true
}
