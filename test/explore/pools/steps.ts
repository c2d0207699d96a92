/** Everything that can happen next in a world, always in the same order. */
import type { Step } from '../engine/model.ts'
import { peopleFollowUp } from './cleanup.ts'
import { disturbances } from './disturbances.ts'
import { encode } from './encode.ts'
import { momentOf } from './encode-status.ts'
import { describe, type Pass, passesOf, run } from './pass.ts'
import { blame, EMPTY_MEMORY, memberChanged, remember, setCluster, TICK_MS, type World, withEvidence } from './world.ts'

export async function steps(world: World): Promise<Step<World>[]> {
  if (world.violations.length > 0) return []
  const passes = await passesOf(world)
  const found = await fairSteps(world, passes)
  const busy = found.some(({ next }) => encode(next) !== encode(world))
  if (world.budget.crashes > 0)
    found.push({ label: 'the operator restarts', fair: false, next: spend(restarted(world), 'crashes') })
  for (const pass of passes) if (pass.writes.length > 0) found.push(...(await interruptions(world, pass)))
  found.push(...disturbances(world))
  const later = await timePasses(world, busy, passes)
  return later === undefined ? found : [...found, later]
}

async function fairSteps(world: World, passes: readonly Pass[]): Promise<Step<World>[]> {
  const found = passes
    .filter(({ end }) => end !== world)
    .map((pass) => ({ label: describe(pass), fair: true, next: pass.end }))
  const { suspended, lag } = world.memory
  if (suspended !== undefined) {
    const { suspended: _done, ...memory } = world.memory
    const pass = await run(suspended.pass, { resume: { write: suspended.write, world: { ...world, memory } } })
    found.push({ label: `${describe(pass, suspended.write)} (resumed)`, fair: true, next: pass.end })
  }
  if (lag !== undefined) {
    const { lag: _over, ...memory } = world.memory
    found.push({ label: `the watch of ${lag.kind} catches up`, fair: true, next: { ...world, memory } })
  }
  if (world.pruning?.reported)
    found.push({ label: 'the CRDs are upgraded', fair: true, next: { ...world, pruning: undefined } })
  return [...found, ...clustersMove(world), ...peopleFollowUp(world)]
}

function* clustersMove(world: World): Generator<Step<World>> {
  for (const [uid, cluster] of world.clusters) {
    const name = nameOf(world, uid)
    const roomy = cluster.state === 'full' && cluster.version !== 'full'
    if (cluster.state === 'booting' || roomy) {
      const state = roomy ? 'booting' : 'running'
      const next = memberChanged(setCluster(world, uid, { ...cluster, state }), uid)
      yield { label: roomy ? `the host has room for ${name}` : `${name} is up`, fair: true, next }
    }
    if (cluster.state === 'dying' && cluster.fault === undefined) {
      yield {
        label: `the cluster of ${name} is gone`,
        fair: true,
        next: memberChanged(setCluster(world, uid, undefined), uid),
      }
    }
  }
}

const nameOf = ({ instances }: World, uid: string): string =>
  instances.find(({ metadata }) => metadata.uid === uid)?.metadata.name ?? uid

/** The operator pauses before any write, dies after it, or loses its response. */
async function interruptions({ budget, memory, config }: World, pass: Pass): Promise<Step<World>[]> {
  const mayPause =
    budget.pauses > 0 && memory.suspended === undefined && (config.pausing?.includes(pass.controller) ?? true)
  const found: Step<World>[] = []
  for (const [write, { label, before, after }] of pass.writes.entries()) {
    const add = (what: string, next: World) =>
      found.push({ label: `${describe(pass)}; ${what}: ${label}`, fair: false, next })
    if (mayPause) add('pauses before', spend(remember(before, { suspended: { pass, write } }), 'pauses'))
    if (budget.crashes > 0) add('the operator dies after', spend(restarted(after), 'crashes'))
    if (budget.lostAnswers > 0) add('no response to', spend((await run(pass, { lose: write })).end, 'lostAnswers'))
  }
  return found
}

const spend = (world: World, what: keyof World['budget']): World => ({
  ...world,
  budget: { ...world.budget, [what]: world.budget[what] - 1 },
})

/** A new operator lists everything before it acts. */
export const restarted = (world: World): World => ({
  ...world,
  memory: EMPTY_MEMORY,
  pruning: world.pruning && { ...world.pruning, reported: false },
})

/**
 * Advances one tick. A lag never lasts that long. Boots and teardowns finish sooner too, unless the step uses the `slow` budget. Healthy
 * members are probed along the way, which changes nothing else.
 */
async function timePasses(world: World, busy: boolean, passes: readonly Pass[]): Promise<Step<World> | undefined> {
  const { memory, budget } = world
  if (memory.lag !== undefined || memory.suspended !== undefined) return undefined
  if (busy && budget.slow === 0) return undefined
  const later = probed(remember({ ...world, now: world.now + TICK_MS }, { expected: [] }))
  const next = busy ? spend(later, 'slow') : await judged(world, later, passes)
  return { label: busy ? 'time passes, too early' : 'time passes', fair: !busy, next }
}

/**
 * Checks that nothing is overdue in a settled state: no ended lease has a token (I8), no lease is past its expiry, and every reconcile that
 * acts after time has passed had requested a requeue.
 */
async function judged(world: World, later: World, passes: readonly Pass[]): Promise<World> {
  let next = later
  for (const { metadata, status } of world.leases) {
    const ended = status?.phase === 'Released' || status?.phase === 'Expired'
    const token = world.tokens.includes(metadata.uid ?? '')
    next = blame(next, !(ended && token), `I8: ${metadata.name} has ended and its token is left`)
    const overdue = status?.phase === 'Bound' && (momentOf(status.expiresAt) ?? 0) <= world.now
    next = blame(next, !overdue, `I8: ${metadata.name} is past its end and still Bound`)
  }
  for (const pass of await passesOf(later)) {
    const before = passes.find(({ name }) => name === pass.name)
    if (before === undefined || before.writes.length > 0 || pass.writes.length === 0) continue
    const asked = before.requeueAfterMs !== undefined && before.requeueAfterMs <= TICK_MS
    next = blame(next, asked, `Wake: the ${pass.controller} pass acts later, and does not ask to be woken`)
  }
  return next
}

function probed(world: World): World {
  let next = world
  for (const { metadata, status } of world.instances) {
    const uid = metadata.uid ?? ''
    const healthy = world.clusters.get(uid)?.state === 'running' && status?.healthFailures === 0
    if ((status?.phase !== 'Ready' && status?.phase !== 'Leased') || !healthy) continue
    const at = world.now
    next = withEvidence(next, uid, (before) => ({ ...before, probe: { healthy: true, failuresInARow: 0, at } }))
    next = remember(next, { probes: new Map(next.memory.probes).set(uid, { healthy: true, at }) })
  }
  return next
}
