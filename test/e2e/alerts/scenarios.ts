/** An hour in the life of two replicas, as input for `promtool test rules`. Each scenario changes a healthy installation. */

export const MINUTES = 60

/** The value in a minute; undefined while the series is not exported. */
type Values = number | ((minute: number) => number | undefined)
type Series = Readonly<Record<string, Values>>

export interface Scenario {
  readonly when: string
  /** Replaces series of `HEALTHY`. */
  readonly series?: Series
  /** The replica that leads in a minute. By default, `a` hands over to `b` near the end, with a gap. */
  readonly leader?: (minute: number) => string | undefined
  readonly isUp?: (minute: number, replica: string) => boolean
}

const pool = (dimension: string) => `kobe_pool_size{profile="ci",dimension="${dimension}"}`
const state = (name: string) => `kobe_cluster_state{cluster="prod",managed_cluster="prod",state="${name}"}`
const step = (name: string) => `kobe_node_operation_nodes{cluster="prod",managed_cluster="prod",step="${name}"}`
const ended = (phase: string) =>
  `kobe_node_operations_ended_total{cluster="prod",managed_cluster="prod",type="Rollout",phase="${phase}"}`
const passes = (result: string) => `kobe_reconciliations_total{controller="pool",result="${result}"}`
const requests = (route: string, status: number) => `kobe_http_requests_total{route="${route}",status="${status}"}`
const stuckPod = (pod: string) =>
  `kobe_pool_addon_not_started{profile="ci",addon="shop",workload="Deployment shop/web",pod="${pod}",reason="ImagePullBackOff"}`
const READY = pool('ready')
const QUEUE = 'kobe_queue_depth{profile="ci"}'
const FAILURES = 'kobe_pool_consecutive_failures{profile="ci"}'
const OUTDATED = 'kobe_upgrade_drifted{profile="ci"}'
const BOUND = 'kobe_claims_total{profile="ci",event="bound"}'
const UNAVAILABLE = 'kobe_cluster_nodes_unavailable{cluster="prod",managed_cluster="prod",group="workers"}'
const AUTO_FROZEN = 'kobe_cluster_auto_frozen{cluster="prod",managed_cluster="prod"}'
const WAITING = 'kobe_cluster_nodes_waiting{cluster="prod",managed_cluster="prod"}'
const BLOCKED = 'kobe_cluster_work_blocked{cluster="prod",managed_cluster="prod"}'
const DISK = 'kobe_disk_free_bytes{disk="state"}'
const CERTIFICATE = 'kobe_certificate_remaining_seconds{certificate="serving"}'
const DAY = 86_400

/** Counters are given as their increase in each minute. */
const HEALTHY: Series = {
  [READY]: 3,
  [pool('min')]: 3,
  [pool('leased')]: 0,
  [pool('quarantined')]: 0,
  [QUEUE]: 0,
  [FAILURES]: 0,
  [OUTDATED]: 0,
  [BOUND]: 0,
  [state('Running')]: 1,
  [state('Alert')]: 0,
  [UNAVAILABLE]: 0,
  [AUTO_FROZEN]: 0,
  [ended('Failed')]: 0,
  [passes('success')]: 2,
  [passes('error')]: 0,
  [requests('/v1/leases', 202)]: 10,
  [requests('/readyz', 200)]: 100,
  [CERTIFICATE]: 300 * DAY,
}

const during =
  (from: number, until: number, value: number, otherwise = 0) =>
  (minute: number) =>
    minute >= from && minute < until ? value : otherwise
const handOver = (minute: number) => (minute === 57 ? undefined : minute < 57 ? 'a' : 'b')
const UPDATING = { [state('Running')]: 0, [state('Updating')]: 1 }
const SCALED_TO_ZERO = { [READY]: 0, [pool('min')]: 0 }

/** In `fires`, that alert alone fires, once, at the end. In `silent`, no alert ever fires. */
export const SCENARIOS: Readonly<Record<string, Readonly<Record<'fires' | 'silent', readonly Scenario[]>>>> = {
  KobeDown: {
    fires: [{ when: 'both replicas are gone', isUp: (minute) => minute < 50 }],
    silent: [
      { when: 'the follower is gone', leader: () => 'a', isUp: (_, replica) => replica === 'a' },
      { when: 'both replicas restart', isUp: (minute) => minute < 20 || minute > 22 },
    ],
  },
  KobeNoLeader: {
    fires: [{ when: 'nobody takes over', leader: (minute) => (minute < 50 ? 'a' : undefined) }],
    silent: [{ when: 'one of two replicas leads, and the leader changes' }],
  },
  KobeReconcileErrors: {
    fires: [{ when: 'most passes fail', series: { [passes('error')]: 5 } }],
    silent: [
      {
        when: 'an idle controller fails once',
        series: { [passes('success')]: 0, [passes('error')]: during(9, 10, 1) },
      },
    ],
  },
  KobeApiErrors: {
    fires: [{ when: 'leases fail while probes succeed', series: { [requests('/v1/leases', 503)]: 3 } }],
    silent: [
      { when: 'callers are refused', series: { [requests('/v1/leases', 429)]: 50 } },
      { when: 'requests fail for a minute', series: { [requests('/v1/leases', 503)]: during(9, 10, 500) } },
    ],
  },
  KobeCertificateExpiring: {
    fires: [{ when: 'a certificate has 13 days left', series: { [CERTIFICATE]: 13 * DAY } }],
    silent: [
      { when: 'a certificate is renewed in time', series: { [CERTIFICATE]: during(0, 40, 29 * DAY, 365 * DAY) } },
    ],
  },
  KobeDiskFull: {
    fires: [{ when: 'the disk has no space left', series: { [DISK]: 0 } }],
    silent: [{ when: 'the disk is full for a minute', series: { [DISK]: during(9, 10, 0, 2 ** 30) } }],
  },
  KobePoolCreationFailing: {
    fires: [
      { when: 'the pool cannot refill', series: { [FAILURES]: 3, [READY]: 2 } },
      { when: 'an upgrade cannot create its first member', series: { [FAILURES]: 3, [OUTDATED]: 3 } },
      {
        when: 'a pool cannot scale up from zero',
        series: { ...SCALED_TO_ZERO, [FAILURES]: 3, [QUEUE]: during(50, 61, 1) },
      },
    ],
    silent: [
      { when: 'an idle pool at zero has old failures', series: { ...SCALED_TO_ZERO, [FAILURES]: 4 } },
      { when: 'one member fails in a rolling upgrade', series: { [FAILURES]: 1, [OUTDATED]: 2, [READY]: 2 } },
    ],
  },
  KobeAddonNotStarted: {
    fires: [
      {
        when: 'the pod of one member after another cannot pull its image',
        series: { [stuckPod('web-1')]: during(52, 56, 1), [stuckPod('web-2')]: during(56, 61, 1) },
      },
    ],
    silent: [{ when: 'a pod fails for a minute while it starts', series: { [stuckPod('web-1')]: during(9, 10, 1) } }],
  },
  KobePoolEmpty: {
    fires: [{ when: 'a warm pool has no member', series: { [READY]: 0 } }],
    silent: [
      { when: 'an idle pool is scaled to zero', series: SCALED_TO_ZERO },
      { when: 'every member is leased', series: { [READY]: 0, [pool('leased')]: 3 } },
      { when: 'short leases use each member between scrapes', series: { [READY]: 0, [BOUND]: 1 } },
      { when: 'a new pool warms up', series: { [READY]: during(0, 10, 0, 3) } },
    ],
  },
  KobeLeasesWaiting: {
    fires: [{ when: 'a full pool binds nothing', series: { [READY]: 0, [pool('leased')]: 3, [QUEUE]: 2 } }],
    silent: [
      { when: 'a queue never empties but moves', series: { [QUEUE]: 5, [BOUND]: 1 } },
      { when: 'a pool scales up from zero', series: { ...SCALED_TO_ZERO, [QUEUE]: during(10, 20, 1) } },
    ],
  },
  KobeMemberQuarantined: {
    fires: [{ when: 'a member stays in quarantine', series: { [pool('quarantined')]: 1 } }],
    silent: [{ when: 'a retry verifies the cleanup', series: { [pool('quarantined')]: during(10, 16, 1) } }],
  },
  KobeClusterUnhealthy: {
    fires: [
      { when: 'a node has died', series: { [state('Running')]: 0, [state('Alert')]: 1, [UNAVAILABLE]: 1 } },
      { when: 'a dead node pauses a rollout', series: { ...UPDATING, [UNAVAILABLE]: 1, [step('Skipped')]: 1 } },
    ],
    silent: [
      { when: 'a rollout restarts nodes', series: { ...UPDATING, [UNAVAILABLE]: 1, [step('Restarting')]: 1 } },
      { when: 'a rollout waits for its window', series: { ...UPDATING, [step('Restarting')]: 0 } },
      { when: 'a cluster is stopped', series: { [state('Running')]: 0, [state('Stopped')]: 1, [UNAVAILABLE]: 3 } },
    ],
  },
  KobeRolloutFrozen: {
    fires: [{ when: 'Kobe has set a freeze', series: { ...UPDATING, [AUTO_FROZEN]: 1 } }],
    silent: [
      {
        when: 'a person has set a freeze',
        series: { ...UPDATING, 'kobe_node_operations{cluster="prod",managed_cluster="prod",phase="Frozen"}': 1 },
      },
    ],
  },
  KobeNodeOperationFailed: {
    fires: [
      { when: 'an operation failed under the previous leader', series: { [ended('Failed')]: during(30, 31, 1) } },
    ],
    silent: [
      { when: 'operations succeed or are cancelled', series: { [ended('Succeeded')]: 1, [ended('Cancelled')]: 1 } },
    ],
  },
  KobeNodeWorkBlocked: {
    fires: [{ when: 'restarts stay blocked', series: { [WAITING]: 2, [BLOCKED]: 1 } }],
    silent: [{ when: 'restarts wait for their window', series: { [WAITING]: 2, [BLOCKED]: 0 } }],
  },
}

/** The `input_series` of promtool. Only the leader has gauges, and a former leader keeps its counters. */
export function inputSeries({ series, leader = handOver, isUp = () => true }: Scenario): object[] {
  return ['a', 'b'].flatMap((replica) => {
    const leading = (minute: number) => Number(leader(minute) === replica)
    return Object.entries<Values>({ ...HEALTHY, ...series, 'kobe_leading{}': leading }).map(([name, values]) => {
      const isOfLeader = !/^kobe_(leading|http|certificate)/.test(name)
      let sum = 0
      const samples = Array.from({ length: MINUTES + 1 }, (_, minute) => {
        const reports = !isOfLeader || leader(minute) === replica
        const value = !reports ? undefined : typeof values === 'number' ? values : values(minute)
        sum += value ?? 0
        return (isUp(minute, replica) ? (name.includes('_total{') ? sum : value) : undefined) ?? 'stale'
      })
      const target = `{job="kobe",namespace="kobe-system",instance="${replica}",`
      return { series: name.replace('{', target), values: samples.join(' ') }
    })
  })
}
