/**
 * Collects diagnostics from a cluster within time and size limits. An item that cannot be read is listed in `omitted`.
 * The collection then goes on, unless the time is over or the cluster is unreachable.
 */
import { LOG_CUT, NODE_API, NODE_API_GROUP, type ProgramLog } from '../api/node-api.ts'
import type { KubeObject } from '../api/resource.ts'
import { isBuiltinGroup } from '../base/builtin-group.ts'
import { plural } from '../base/plural.ts'
import { Bundle, type BundleLimits, type Guest, sizeOf } from './bundle.ts'
import { redact, redactCustom, redactText } from './redact.ts'

/**
 * The built-in resources to collect after Events. The most useful come first, because later ones are dropped when a
 * time or size limit is reached. Secrets and ConfigMaps are never collected.
 */
const RESOURCES: readonly (readonly [name: string, path: string])[] = [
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
/** The limits of one bundle. `totalMs` is well below the 60 seconds for which an ended lease waits for its diagnostics. */
export const LIMITS = { totalMs: 25_000, requestMs: 5_000, maxBytes: 8 * 1024 * 1024, logLines: 1000 }
const MAX_KINDS = 1000
const MAX_LOGS = 100
/** The size limit for one log. */
const LOG_BYTES = 64 * 1024

export interface CollectOptions extends BundleLimits {
  /** The maximum number of lines for each log. If it is undefined, no logs are read. */
  readonly logLines: number | undefined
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
  /** Lines that say what is missing from the bundle, and why. */
  readonly omitted: readonly string[]
  /** The kinds that the cluster serves but that are never collected, such as Secrets. */
  readonly skipped: readonly string[]
  /** The collected custom kinds that have the subresource `status`, if there are any. */
  readonly withStatus?: readonly string[]
  /** The `IsolatedPod`s of a member with containers, if there are any. The cluster may have sent another shape. */
  readonly isolatedPods?: readonly unknown[]
}

/**
 * Collects a cluster's Events, objects and logs. One kind takes at most half of the remaining space, so that it cannot
 * crowd out the other kinds and the logs.
 */
export async function collect(guest: Guest, options: CollectOptions): Promise<Collected> {
  const bundle = new Bundle(guest, options)
  const half = () => Math.floor((bundle.bytes + options.maxBytes) / 2)
  const resources: Record<string, object[]> = { events: await listEvents(bundle, half()) }
  for (const [name, path] of RESOURCES) resources[name] = await bundle.list(name, `${path}?`, redact, half())
  const { custom, skipped, statuses, hasNodeApi } = await discover(bundle, Object.keys(resources))
  const isolatedPods = hasNodeApi ? await readIsolatedPods(bundle) : []
  // All custom kinds together may take half of the remaining space.
  const maxBytes = half()
  for (const [name, path] of custom) {
    const items = await bundle.list(name, `${path}?`, redactCustom, maxBytes)
    if (items.length > 0) resources[name] = items
  }
  const pods = resources['pods'] as KubeObject[]
  const logs = options.logLines === undefined ? [] : await collectLogs(bundle, pods, options.logLines)
  if (hasNodeApi && options.logLines !== undefined) logs.push(...(await programLogs(bundle, options.logLines)))
  const withStatus = [...custom]
    .filter(([name, path]) => name in resources && statuses.has(`${path}/status`))
    .map(([name]) => name)
  return {
    resources,
    logs,
    omitted: bundle.omitted,
    skipped,
    ...(withStatus.length > 0 && { withStatus }),
    ...(isolatedPods.length > 0 && { isolatedPods }),
  }
}

async function readIsolatedPods(bundle: Bundle): Promise<unknown[]> {
  const what = 'the packets that NetworkPolicies have dropped'
  const { body } = await bundle.read(what, () => NODE_API.isolatedPods)
  return Array.isArray(body) && bundle.reserve(what, sizeOf(body)) ? body : []
}

/** Lists the Events of all namespaces. Warnings are read first, so that normal Events do not use up their space. */
async function listEvents(bundle: Bundle, maxBytes: number): Promise<object[]> {
  const list = (what: string, selector: string) =>
    bundle.list(what, `/api/v1/events?fieldSelector=${encodeURIComponent(selector)}&`, redact, maxBytes)
  return [...(await list('warning events', 'type=Warning')), ...(await list('events', 'type!=Warning'))]
}

interface Discovery {
  readonly groups?: readonly { name: string; versions?: readonly { groupVersion: string }[] }[]
  readonly resources?: readonly { name: string; verbs?: readonly string[] }[]
}

/**
 * Finds the cluster's custom kinds through API discovery, whose responses are far smaller than the list of CRDs. Every
 * version of a group is read, because the preferred version, which comes first, need not serve every kind.
 */
async function discover(bundle: Bundle, collected: readonly string[]) {
  const read = async (path: string) => ((await bundle.read(`the kinds of ${path}`, () => path)).body ?? {}) as Discovery
  const { groups = [] } = await read('/apis')
  const versions = groups.flatMap(({ name, versions = [] }) =>
    versions.map(({ groupVersion }) => [name, `/apis/${groupVersion}`] as const),
  )
  const custom = new Map<string, string>()
  const skipped = new Set<string>()
  const add = (group: string, plural: string, path: string): void => {
    const name = group === '' ? plural : `${plural}.${group}`
    if (custom.size + skipped.size >= MAX_KINDS) bundle.omit('kinds', `only the first ${MAX_KINDS}`)
    else if (!isBuiltinGroup(group)) custom.set(name, custom.get(name) ?? path)
    else if (!collected.includes(plural)) skipped.add(name)
  }
  const statuses = new Set<string>()
  const addAll = (group: string, path: string, served: Discovery): void => {
    for (const name of listable(served)) add(group, name, `${path}/${name}`)
    const known = (served.resources ?? []).filter(({ name }) => custom.has(`${name}.${group}`.replace('/status.', '.')))
    for (const { name } of known) statuses.add(`${path}/${name}`)
  }
  for (const [group, path] of [['', '/api/v1'] as const, ...versions]) {
    if (group.endsWith('metrics.k8s.io')) skipped.add(`*.${group}`)
    else addAll(group, path, await read(path))
  }
  return { custom, skipped: [...skipped], statuses, hasNodeApi: groups.some(({ name }) => name === NODE_API_GROUP) }
}

/** Returns the names of the resources that can be listed. The pattern excludes subresources, whose names contain a slash. */
const listable = ({ resources = [] }: Discovery): string[] =>
  resources.filter(({ name, verbs }) => /^[\w-]{1,63}$/.test(name) && verbs?.includes('list')).map(({ name }) => name)

async function collectLogs(bundle: Bundle, pods: readonly KubeObject[], lines: number): Promise<PodLog[]> {
  const containers = pods.flatMap(containersOf)
  if (containers.length > MAX_LOGS) bundle.omit('logs', `only of the first ${MAX_LOGS} containers`)
  const logs: PodLog[] = []
  for (const container of containers.slice(0, MAX_LOGS)) {
    const log = await readLog(bundle, container, lines)
    if (log !== undefined && bundle.reserve('logs', sizeOf(log))) logs.push(log)
  }
  return logs
}

/**
 * Reads the logs of the programs, such as the kubelet, that a member with containers runs outside of pods. The logs are
 * filed under the namespace `Node`, which is not a valid name for a real namespace.
 */
async function programLogs(bundle: Bundle, lines: number): Promise<PodLog[]> {
  const { body } = await bundle.read("the logs of the nodes' programs", () => NODE_API.logs)
  const logs: readonly (Partial<ProgramLog> | null)[] = Array.isArray(body) ? body.slice(0, MAX_LOGS) : []
  return logs
    .map((log) => {
      const whole = redactText(String(log?.text).slice(-LOG_BYTES))
      const tail = lastLines(whole, lines)
      const text = tail === whole ? whole : `[${LOG_CUT}]\n${tail}`
      return { namespace: 'Node', pod: String(log?.node), container: String(log?.program), text }
    })
    .filter((log) => bundle.reserve('logs', sizeOf(log)))
}

/**
 * Reads the end of a container's log. The request does not set `limitBytes`, because the kubelet would then keep the
 * first bytes of the tail and drop the last lines, where the error usually is.
 */
async function readLog(bundle: Bundle, source: Omit<PodLog, 'text'>, lines: number): Promise<PodLog | undefined> {
  const { namespace, pod, container } = source
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`
  const what = `log of ${namespace}/${pod}/${container}`
  const pathFor = (count: number) => `${path}?container=${encodeURIComponent(container)}&tailLines=${count}`
  // The extra line shows whether the log is longer than the limit.
  const { body, count } = await bundle.read(what, pathFor, lines + 1)
  if (body === undefined) return undefined
  // The client parses a log that happens to be valid JSON, so turn such a log back into text.
  const received = typeof body === 'string' ? body : JSON.stringify(body)
  const tail = lastLines(received, lines)
  // Redact twice as much text as is kept. Otherwise the cut could separate a credential from the name by which it is recognized.
  const redacted = Buffer.from(redactText(tail.slice(-2 * LOG_BYTES)))
  const isTooLarge = redacted.length > LOG_BYTES || tail.length > 2 * LOG_BYTES
  if (isTooLarge) bundle.omit(what, 'only the last 64 KiB')
  else if (count < lines) bundle.omit(what, `only the last ${plural(count, 'line')}`)
  const text = redacted.subarray(-LOG_BYTES).toString()
  const isCut = isTooLarge || count <= lines || tail !== received
  if (!isCut) return { ...source, text }
  const command = `kubectl logs --namespace ${namespace} ${pod} --container ${container}`
  return { ...source, text: `[${LOG_CUT}; to get them, run \`${command}\` before the lease ends]\n${text}` }
}

const lastLines = (text: string, count: number): string =>
  text
    .split('\n')
    .slice(text.endsWith('\n') ? -count - 1 : -count)
    .join('\n')

type Named = readonly { name: string; state?: { waiting?: object }; lastState?: { terminated?: object } }[]
interface PodFields {
  readonly spec?: { containers?: Named; initContainers?: Named }
  readonly status?: { containerStatuses?: Named; initContainerStatuses?: Named }
}

function containersOf({ metadata, ...rest }: KubeObject): Omit<PodLog, 'text'>[] {
  const { spec, status } = rest as PodFields
  const { namespace = '', name: pod } = metadata
  const all = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  // A container that has never started has no log, and the request for it fails.
  const unstarted = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
    .filter(({ state, lastState }) => state?.waiting !== undefined && lastState?.terminated === undefined)
    .map(({ name }) => name)
  return all
    .filter(({ name }) => !unstarted.includes(name))
    .map(({ name: container }) => ({ namespace, pod, container }))
}
