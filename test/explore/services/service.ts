/** The true state of one workload, and what its controller, the scheduler, the kubelets and its owner may do next. */
import type { Place } from '../../simulate/nodes/apps.ts'

/**
 * New pods need a tick (`slow`), are `refused`, are `neverReady` or keep `crashing`. All pods fit only their first node (`pinned`),
 * fit nowhere (`huge`), or have a budget that allows no eviction (`blocked`).
 */
type Trouble = 'slow' | 'refused' | 'neverReady' | 'crashing' | 'pinned' | 'huge' | 'blocked'

type Change = 'scaleUp' | 'scaleDown' | 'update' | 'delete' | 'relapse' | 'mend' | 'lag'

export interface ServiceConfig {
  readonly kind: 'Deployment' | 'StatefulSet' | 'DaemonSet'
  /** The number of the worker on which each pod begins. */
  readonly on: readonly number[]
  /** The index of a pod that is not Ready from the start. */
  readonly broken?: number
  readonly trouble?: Trouble | undefined
  /** A node fits one pod, and the third worker none. */
  readonly large?: true
  readonly minAvailable?: number
  readonly startsFirst?: true
  /** A pass of a drain ends after its first eviction, so that a crash can fall between two. */
  readonly oneByOne?: true
  /** Each may happen once, at any point. */
  readonly changes?: readonly Change[]
  /** The operations that may follow the first one, in this order. */
  readonly retries?: readonly ('automatic' | 'manual')[]
}

export interface Pod {
  readonly id: number
  readonly revision: number
  readonly node: string | undefined
  /** A `Stale` pod went down with its node and still shows Ready. A `Warming` pod is `Starting` after the next tick. */
  readonly state: 'New' | 'Unschedulable' | 'Warming' | 'Starting' | 'Ready' | 'Stale' | 'Broken' | 'Terminating'
  readonly restarts: number
}

export interface Service extends ServiceConfig {
  readonly home: string
  /** 0 once the workload is deleted. */
  readonly wanted: number
  readonly revision: number
  readonly pods: readonly Pod[]
  /** What a lagging watch of the pods shows. */
  readonly cached: readonly Pod[] | undefined
  /** The nodes whose drain the operator remembers. */
  readonly drains: readonly string[]
  /** The running batch has restarted the Deployment. */
  readonly restarted: boolean
  /** How many pods were Ready when the running operation first took one. The planners never see this field or those below. */
  readonly before: number | undefined
  /** Its owner has made a revision since the last eviction, while it was short. */
  readonly isRevised: boolean
  /** It had recovered, and is short only because its own controller has deleted a pod since (N25). */
  readonly inTurnover: boolean
  /** The same number for an earlier operation that left the workload short. */
  readonly damage: number | undefined
  /** A tick has passed without a Ready pod. */
  readonly hadGap: boolean
  /** The last operation ended early because of the damage. */
  readonly deferred: boolean
}

export interface Worker extends Place {
  /** Its kubelet really runs, whatever its Node shows. */
  readonly up: boolean
  readonly outdated: boolean
}

export const newService = (config: ServiceConfig, prefix: string): Service => ({
  ...config,
  home: `${prefix}${config.on[0]}`,
  wanted: config.on.length,
  revision: 1,
  pods: config.on.map((worker, id) => {
    return {
      id,
      revision: 1,
      node: `${prefix}${worker}`,
      state: id === config.broken ? 'Broken' : 'Ready',
      restarts: 0,
    }
  }),
  cached: undefined,
  drains: [],
  restarted: false,
  before: undefined,
  isRevised: false,
  inTurnover: false,
  damage: undefined,
  hadGap: false,
  deferred: false,
})

/** The pods of a Deployment are interchangeable, unless a lagging watch still shows some of them. */
export function encodeService(service: Service | undefined): string {
  if (service === undefined) return ''
  const isNamed = service.kind === 'StatefulSet' || service.cached !== undefined
  const pods = service.pods.map(({ id, ...pod }) => [isNamed && id, ...Object.values(pod)].join()).sort()
  return JSON.stringify(Object.values({ ...service, pods }))
}

export const isReady = ({ state }: Pod): boolean => state === 'Ready'
export const isLive = ({ state }: Pod): boolean => state !== 'Terminating'
export const readyCount = ({ pods }: Service): number => pods.filter(isReady).length
export const isTooSmall = ({ large }: Service, node: string): boolean => large === true && /^[wn]3$/.test(node)

export const minAvailableOf = ({ trouble, wanted, minAvailable }: Service): number | undefined =>
  trouble === 'blocked' ? wanted : minAvailable

export const changePods = (service: Service, matches: (pod: Pod) => boolean, change: Partial<Pod>): Service => ({
  ...service,
  pods: service.pods.map((pod) => (matches(pod) ? { ...pod, ...change } : pod)),
})

export const afterTick = (service: Service): Service => ({
  ...changePods(service, ({ state }) => state === 'Warming', { state: 'Starting' }),
  hadGap: service.hadGap || Boolean(service.before && service.wanted && readyCount(service) === 0),
})

export const afterCrash = (service: Service): Service => ({ ...service, cached: undefined, drains: [] })

export const mended = (service: Service): Service => ({ ...service, trouble: undefined })

type Move = readonly [label: string, next: Service]

const become = (service: Service, pod: Pod, change: Partial<Pod>): Move => [
  `web-${pod.id} is ${change.state}${change.node ? ` on ${change.node}` : ''}`,
  afterRecovery(changePods(service, (one) => one === pod, change)),
]

const afterRecovery = (service: Service): Service => (isShort(service) ? service : { ...service, inTurnover: false })

const firstState = ({ trouble }: Service): Pod['state'] => (trouble === 'slow' ? 'Warming' : 'Starting')

/** What happens by itself. */
export const serviceMoves = (service: Service, workers: readonly Worker[]): Move[] => [
  ...service.pods.flatMap((pod) => podMoves(service, pod, workers)),
  ...CONTROLLERS[service.kind](service, workers),
  ...(service.cached ? [['the watch of pods catches up', { ...service, cached: undefined }] as const] : []),
]

function podMoves(service: Service, pod: Pod, workers: readonly Worker[]): Move[] {
  const worker = workers.find(({ name }) => name === pod.node)
  if (!isLive(pod)) return [[`web-${pod.id} is gone`, { ...service, pods: service.pods.filter((one) => one !== pod) }]]
  if (worker === undefined) return schedule(service, pod, workers)
  if (!worker.up) return []
  if (pod.state === 'Stale') return [become(service, pod, { state: firstState(service), restarts: pod.restarts + 1 })]
  const canStart = service.trouble !== 'neverReady' && service.trouble !== 'crashing'
  return pod.state === 'Starting' && canStart ? [become(service, pod, { state: 'Ready' })] : []
}

/** The scheduler may ignore a soft taint. */
function schedule(service: Service, pod: Pod, workers: readonly Worker[]): Move[] {
  const { trouble, home, large, pods } = service
  const fitting = workers
    .filter(({ ready, cordoned }) => ready && !cordoned && trouble !== 'huge')
    .filter(({ name }) => (trouble !== 'pinned' || name === home) && !isTooSmall(service, name))
    .filter(({ name }) => !large || !pods.some(({ node }) => node === name))
  if (fitting.length === 0 && pod.state === 'New') return [become(service, pod, { state: 'Unschedulable' })]
  return fitting.map(({ name }) => become(service, pod, { state: firstState(service), node: name }))
}

function freeId({ pods }: Service): number {
  const gap = pods.findIndex(({ id }, at) => id !== at)
  return gap < 0 ? pods.length : gap
}

function create(service: Service, node?: string): Move[] {
  if (service.trouble === 'refused') return []
  const id = freeId(service)
  const pod: Pod = { id, revision: service.revision, node, state: node ? firstState(service) : 'New', restarts: 0 }
  return [[`web-${id} is created`, { ...service, pods: service.pods.toSpliced(id, 0, pod) }]]
}

function remove(service: Service, pod: Pod | undefined): Move[] {
  const inTurnover = service.inTurnover || !isShort(service)
  return pod === undefined ? [] : [become({ ...service, inTurnover }, pod, { state: 'Terminating' })]
}

const leastReady = (pods: readonly Pod[]): Pod | undefined => pods.find((pod) => !isReady(pod)) ?? pods.at(-1)

const CONTROLLERS: Record<Service['kind'], (service: Service, workers: readonly Worker[]) => Move[]> = {
  /** Updates with `maxSurge: 1` and `maxUnavailable: 0`. */
  Deployment(service) {
    const { wanted, revision } = service
    const live = service.pods.filter(isLive)
    const current = live.filter((pod) => pod.revision === revision)
    if (current.length > wanted) return remove(service, leastReady(current))
    if (current.length < wanted && live.length <= wanted) return create(service)
    const old = leastReady(live.filter((pod) => pod.revision !== revision))
    return old && isReady(old) && readyCount(service) <= wanted ? [] : remove(service, old)
  },
  /** Manages its members as `OrderedReady` does. */
  StatefulSet(service) {
    const { wanted, revision, pods } = service
    const missing = freeId(service)
    if (!pods.slice(0, Math.min(missing, wanted)).every(isReady)) return []
    if (missing < wanted) return create(service)
    const unwanted = pods.findLast((pod) => pod.id >= wanted || pod.revision !== revision)
    return unwanted && isLive(unwanted) ? remove(service, unwanted) : []
  },
  DaemonSet(service, workers) {
    const { wanted, pods } = service
    const empty = workers.find(({ name, up }) => up && !pods.some(({ node }) => node === name))
    return empty === undefined || wanted === 0 ? [] : create(service, empty.name)
  },
}

export const updated = (service: Service): Service => ({
  ...service,
  revision: service.revision + 1,
  damage: undefined,
})

export const isBelow = (service: Service, number = 0): boolean => readyCount(service) < Math.min(number, service.wanted)
export const isShort = (service: Service): boolean => isBelow(service, service.before)

/** After a recovery, the owner's revision holds nothing (N22). Before it, the operation still waits, but leaves no damage behind (N21). */
const revisedByOwner = (service: Service): Service =>
  isShort(service) ? { ...updated(service), isRevised: true } : { ...updated(service), before: undefined }

const CHANGES: Record<Change, (service: Service) => Move[]> = {
  scaleUp: (service) => [['web is scaled up', { ...service, wanted: service.wanted + 1 }]],
  scaleDown: (service) => [['web is scaled down', { ...service, wanted: service.wanted - 1 }]],
  update: (service) => [['web gets a new revision', revisedByOwner(service)]],
  delete: (service) => [['web is deleted', { ...service, wanted: 0, pods: [] }]],
  relapse: (service) => service.pods.filter(isReady).map((pod) => become(service, pod, { state: 'Starting' })),
  mend: (service) => [['somebody mends web', mended(service)]],
  lag: (service) => [['the watch of pods lags', { ...service, cached: service.pods }]],
}

export function serviceChanges(service: Service): Move[] {
  const { changes = [] } = service
  return changes.flatMap((what, at) => CHANGES[what]({ ...service, changes: changes.toSpliced(at, 1) }))
}
