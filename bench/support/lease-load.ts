/**
 * An open loop of lease requests. Each starts on schedule, so a slow response neither delays others nor hides latency.
 * - warm: every lease has a warm member and is held until all have been requested. This measures the cost of a lease.
 * - churn: each lease is released at once, and the members are continuously destroyed and replaced.
 */
import { Label } from '../../src/api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../src/kube/cache/informer.ts'
import type { FakeKobe, FakeOperator } from '../../test/support/fake-kobe/fake-kobe.ts'
import { NAMESPACE, type OperatorFigures } from '../../test/support/fake-kobe/figures.ts'
import { warmUp } from '../../test/support/fake-kobe/warm-up.ts'
import { measureShare } from '../../test/support/harness/processor-share.ts'
import { eventually } from '../../test/support/run.ts'
import { until } from './open-loop.ts'
import { summarize } from './statistics.ts'

const POOL = 'load'
const CHURN_WARM = 200
/** Room for replacements while leases end. */
const SPARE = 20

export interface Load {
  readonly rate: number
  readonly seconds: number
  /** Whether each lease is released at once. */
  readonly churn: boolean
}

export async function measureLoad(kobe: FakeKobe, operator: FakeOperator, load: Load) {
  await warmUp(kobe, operator)
  return await measureWarmLoad(kobe, operator, load)
}

export async function measureWarmLoad(kobe: FakeKobe, operator: FakeOperator, load: Load) {
  const { rate, seconds, churn } = load
  const count = rate * seconds
  const warm = churn ? CHURN_WARM : count + SPARE
  await untilNoneIsLeft(kobe)
  await kobe.makePool(POOL, { scaling: { minReady: warm, maxClusters: churn ? 4 * warm : warm + SPARE } })
  await kobe.untilReady(POOL, warm, 300_000)
  const queueWritesOf = await countQueueWrites(kobe)
  const hostBefore = await kobe.hostCpuMs()
  const cpuBefore = (await operator.figures()).cpuMs
  const shareOf = await measureShare(async () => (await kobe.hostCpuMs()) + (await operator.figures()).cpuMs)
  const started = performance.now()
  const asked = await Promise.all(
    Array.from({ length: count }, async (_, index) => {
      await until(started + (index * 1000) / rate)
      const lease = await ask(operator)
      if (churn) await release(operator, lease.id)
      return lease
    }),
  )
  const took = performance.now() - started
  // The order matters, because each call resets the counts.
  const figures = await operator.figures()
  const share = await shareOf()
  const cpu = { operator: figures.cpuMs - cpuBefore, host: (await kobe.hostCpuMs()) - hostBefore }
  if (!churn) await Promise.all(asked.map(({ id }) => release(operator, id)))
  await untilNoneIsLeft(kobe)
  const last = await operator.figures()
  const queueWrites = queueWritesOf()
  const releaseCpu = last.cpuMs - figures.cpuMs + (await kobe.hostCpuMs()) - hostBefore - cpu.host
  const whole = merge(figures, last)
  const postMs = asked.flatMap(({ ms }) => ms ?? [])
  const { perLease, byKind } = writesPer(whole, count, queueWrites)
  return {
    leases: count,
    perSecond: Math.round((count / took) * 1e4) / 10,
    refused: count - postMs.length,
    postToKubeconfigMs: { ...summarize(postMs), ...(churn ? {} : { bounds: { p50: 30, p99: 150 } }) },
    writesPerLease: { ...perLease, bound: { lease: 6 } },
    queueWrites,
    writesByKind: byKind,
    readsByKind: whole.read,
    eventLoopDelayMs: { ...rounded(figures.loopDelayMs), bound: { p99: 50 } },
    processorShare: Math.round(share * 100) / 100,
    hostCpuMsPerLease: Math.round((cpu.host / count) * 10) / 10,
    operatorCpuMsPerLease: Math.round((cpu.operator / count) * 10) / 10,
    // Operator and host together, with the members that are destroyed and created until the last lease is gone.
    cpuMsPerRelease: Math.round((releaseCpu / count) * 10) / 10,
  }
}

/** Waits until the members that a load without churn has used are replaced, which would slow down the next measurement. */
export const untilRefilled = (kobe: FakeKobe, { rate, seconds }: Load): Promise<void> =>
  kobe.untilReady(POOL, rate * seconds + SPARE, 300_000)

/** Counts the updates of the leases that wait beside the load, until the returned function is called. */
async function countQueueWrites({ client }: FakeKobe): Promise<() => number> {
  const end = new AbortController()
  const queued = createInformer(client, CLUSTER_LEASES, {
    namespace: NAMESPACE,
    labelSelector: `${Label.profile}=queue`,
  })
  await queued.start(end.signal)
  let writes = 0
  queued.on(({ type }) => {
    if (type === 'MODIFIED') writes += 1
  })
  return () => {
    end.abort()
    return writes
  }
}

interface Asked {
  readonly id?: string
  /** From the request to the kubeconfig. */
  readonly ms?: number
}

async function ask(operator: FakeOperator): Promise<Asked> {
  const before = performance.now()
  const { status, body } = await operator.call('POST', '/v1/leases', { profile: POOL, ttl: '10m' })
  if (status !== 202) return {}
  const lease = await operator.call('GET', `/v1/leases/${body.id}?wait=30s`)
  return lease.body.kubeconfig === undefined ? { id: body.id } : { id: body.id, ms: performance.now() - before }
}

async function release(operator: FakeOperator, id: string | undefined): Promise<void> {
  if (id !== undefined) await operator.call('DELETE', `/v1/leases/${id}`)
}

/** A lease's lifecycle ends when its object is gone. The leases of the pool `queue` wait beside the load on purpose. */
async function untilNoneIsLeft({ client }: FakeKobe): Promise<void> {
  const labelSelector = `${Label.profile}!=queue`
  await eventually('every lease is gone', 180_000, async () => {
    const { items } = await client.list(CLUSTER_LEASES, { namespace: NAMESPACE, labelSelector, limit: 1 })
    return items.length === 0
  })
}

function merge(first: OperatorFigures, second: OperatorFigures): Pick<OperatorFigures, 'written' | 'read'> {
  return { written: sum(first.written, second.written), read: sum(first.read, second.read) }
}

function sum(left: Readonly<Record<string, number>>, right: Readonly<Record<string, number>>): Record<string, number> {
  const kinds = new Set([...Object.keys(left), ...Object.keys(right)])
  return Object.fromEntries([...kinds].map((kind) => [kind, (left[kind] ?? 0) + (right[kind] ?? 0)]))
}

const LEASE_WRITES = /ClusterLease|ConfigMap|Secret/

/**
 * `lease` counts the writes for a lease, including its binding and token. The rest are for replacing its member, and for
 * the positions of the leases that wait beside the load.
 */
function writesPer({ written }: Pick<OperatorFigures, 'written'>, count: number, queueWrites: number) {
  const per = (choose: (kind: string) => boolean) => {
    const sum = Object.entries(written).reduce((total, [kind, times]) => total + (choose(kind) ? times : 0), 0)
    return Math.round((sum / count) * 10) / 10
  }
  // Each new member has a Secret too. It may not have been created yet, so at least the lease's token is counted.
  const members = written['create ClusterInstance'] ?? 0
  const tokens = Math.max(count, (written['create Secret'] ?? 0) - members)
  // One of the writes on an instance is the reservation.
  const own = per((kind) => LEASE_WRITES.test(kind) && kind !== 'create Secret')
  const lease = Math.round((own + 1 + (tokens - queueWrites) / count) * 10) / 10
  return {
    perLease: {
      lease,
      poolStatus: per((kind) => kind === 'patch ClusterPool/status'),
      events: per((kind) => kind.endsWith('Event')),
      all: per(() => true),
    },
    byKind: Object.fromEntries(Object.entries(written).sort(([, left], [, right]) => right - left)),
  }
}

const rounded = (values: Readonly<Record<string, number>>) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Math.round(value * 10) / 10]))
