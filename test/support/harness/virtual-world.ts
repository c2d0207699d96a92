/** A rotation world whose operator and cloud run on virtual time. Kubelets and workloads stay on real time. */
import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { SkippingClock } from '../fakes/skipping-clock.ts'
import { startRotationWorld } from './rotation-world.ts'

/** A node in progress needs real time, so virtual time advances slowly while one is. */
const STEP_MS = { working: 200, baking: 19 * 60_000, open: 37 * 60_000, closed: 197 * 60_000 }
const DAY_MS = 86_400_000

/** The tests' windows and exceptions lie on weekends. Each long step reopens every watch, so the other days get one step each. */
const closedStepMs = (now: number): number =>
  [0, 6].includes(new Date(now).getUTCDay()) ? STEP_MS.closed : DAY_MS - (now % DAY_MS)

export async function startVirtualWorld(from: string, workers: number) {
  const clock = new SkippingClock({ stepped: true })
  clock.skip(Date.parse(from) - clock.now())
  const world = await startRotationWorld({ size: { control: 0, workers, etcd: 0 }, cloudClock: clock })
  await world.patchCluster({
    nodeGroups: [{ name: 'workers', type: 'worker' }],
    drain: { timeout: '20m' },
    nodeTimeout: '30m',
  })
  const cordons: number[] = []
  const activity = { requests: 0, inFlight: 0 }
  let onClaim: (() => void) | undefined

  function observed(client: KubeClient): KubeClient {
    let isDead = false
    async function counted<T>(request: () => Promise<T>): Promise<T> {
      if (isDead) throw new KubeError('Unreachable', 'the process is dead')
      activity.requests += 1
      activity.inFlight += 1
      return await request().finally(() => {
        activity.inFlight -= 1
      })
    }
    return {
      ...client,
      get: (...args) => counted(() => client.get(...args)),
      list: (...args) => counted(() => client.list(...args)),
      create: (...args) => counted(() => client.create(...args)),
      raw: (...args) => counted(() => client.raw(...args)),
      async patch(type, ref, patch, options) {
        const written = await counted(() => client.patch(type, ref, patch, options))
        const body = JSON.stringify(patch.body)
        if (body.includes('"unschedulable":true')) cordons.push(clock.now())
        isDead ||= onClaim !== undefined && body.includes('"batch":{')
        if (isDead) onClaim?.()
        return written
      },
    }
  }

  const operator = await world.startOperator(observed, { clock })

  /** Resolves when the operator has sent no request during two of the test's. A time jump would time out any request in flight. */
  async function quiet(): Promise<ManagedCluster> {
    for (;;) {
      const before = activity.inFlight === 0 ? activity.requests : undefined
      await world.cluster()
      const cluster = await world.cluster()
      if (activity.requests === before) return cluster
    }
  }

  async function stepMs({ status }: ManagedCluster): Promise<number> {
    const holder = status?.operation
    if (holder === undefined) {
      if (['Drifted', 'Operating', 'NoData'].includes(`${status?.policy?.reason}`)) return STEP_MS.working
      const untilOpen = Date.parse(status?.policy?.nextWindow ?? '') - clock.now()
      return Number.isNaN(untilOpen)
        ? STEP_MS.open
        : Math.max(STEP_MS.working, Math.min(closedStepMs(clock.now()), untilOpen))
    }
    const { message = '' } = (await world.operation(holder.name)).status ?? {}
    return (holder.batch ?? holder.outcome) === undefined && message.includes('bake time')
      ? STEP_MS.baking
      : STEP_MS.working
  }

  async function advance(ms: number): Promise<void> {
    clock.skip(ms)
    if (ms <= STEP_MS.working) await systemClock.after(10)
  }

  async function runUntil(isReached: (cluster: ManagedCluster) => boolean): Promise<ManagedCluster> {
    for (const deadline = clock.now() + 20 * 60_000; clock.now() < deadline; await advance(STEP_MS.working)) {
      const cluster = await quiet()
      if (isReached(cluster)) return cluster
    }
    throw new Error(`not within 20 virtual minutes: ${isReached}\n${JSON.stringify((await world.cluster()).status)}`)
  }

  await runUntil(({ status }) => status?.state === 'Running')
  await world.settled()
  return {
    ...world,
    /** The virtual time of each cordon. */
    cordons,
    runUntil,
    async runTo(instant: number): Promise<void> {
      while (clock.now() < instant) await advance(Math.min(instant - clock.now(), await stepMs(await quiet())))
    },
    /** The operator dies right after it claims a batch, and another starts `outageMs` later. */
    async crashAfterNextClaim(outageMs: number): Promise<void> {
      let hasDied = false
      onClaim = () => {
        hasDied = true
      }
      await runUntil(() => hasDied)
      onClaim = undefined
      await operator.stop()
      clock.skip(outageMs)
      await world.startOperator(observed, { clock })
    },
  }
}
