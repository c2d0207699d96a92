/**
 * Collects diagnostics from a cluster within time and size limits. Unreadable items are listed in `omitted`; collection
 * stops early only when the cluster is unreachable.
 */
import type { KubeObject } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { redact } from './redact.ts'

/** The resources to collect, most useful first, because the rest is dropped at a limit. Never Secrets or ConfigMaps. */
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
]
const MAX_ITEMS = 500
const MAX_LOGS = 100
/** The size limit for one log. */
const LOG_BYTES = 64 * 1024

export interface CollectOptions {
  /** The line limit for each log. */
  readonly logLines: number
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
}

type Guest = Pick<KubeClient, 'raw'>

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
  await collectLogs(gathering, pods)
  const { resources, logs, omitted } = gathering
  return { resources, logs, omitted: [...new Set(omitted)] }
}

async function list(gathering: CollectionState, name: string, path: string): Promise<readonly KubeObject[]> {
  const answer = await ask(gathering, name, `${path}?limit=${MAX_ITEMS}`)
  const { items, metadata } = (answer ?? {}) as { items?: KubeObject[]; metadata?: { continue?: string } }
  if (metadata?.continue) gathering.omitted.push(`${name}: only the first ${MAX_ITEMS}`)
  return items ?? []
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
  try {
    return await guest.raw('GET', path)
  } catch (error) {
    if (!isKubeError(error)) throw error
    if (error.code === 'Unreachable') gathering.silent = true
    omitted.push(`${what}: ${error.code}`)
    return undefined
  }
}

function fits(gathering: CollectionState, what: string, item: object): boolean {
  const bytes = Buffer.byteLength(JSON.stringify(item))
  if (gathering.bytes + bytes > gathering.options.maxBytes) {
    gathering.omitted.push(`${what}: the bundle has reached ${gathering.options.maxBytes} bytes`)
    return false
  }
  gathering.bytes += bytes
  return true
}
