import { describe, expect, test } from 'vitest'
import { aMember, aNodeOperation, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { NOON, Scenario, V2, workers } from '../../../../test/support/harness/policy-scenario.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import { fleetFacts } from '../schedule/waves.ts'

const ASKING = { members: workers({ annotations: { [Annotation.restartRequired]: 'true' } }) }
const RESTARTS = { restarts: { enabled: true } }
const ONE = { maxUnavailableClusters: 1 }

/** Returns a function that advances the clusters c0, c1, ... in this order, and returns their reasons. */
function join(...scenarios: Scenario[]) {
  const clusters = scenarios.map(({ cluster }) => cluster)
  for (const [index, { metadata }] of clusters.entries()) metadata.name = `c${index}`
  for (const one of scenarios) one.facts = { ...one.facts, ...fleetFacts(one.cluster, clusters, []) }
  return (minutes: number) => scenarios.map((one) => one.advance(minutes).reason)
}

/** Returns the reason with which an automatic restart of that cluster would end before its next batch. */
function deferral({ cluster, facts: { fleet = [], earlierWaves = [] }, now }: Scenario) {
  const observed = heldNodes(workers(), { spec: { policy: cluster.spec.policy } })
  observed.cluster.status!.policy = cluster.status!.policy!
  observed.operation.metadata.labels = { [Label.automatic]: 'true' }
  observed.operation.spec.restart = {}
  const [action] = planNodeOperation({ ...observed, fleet, earlierWaves }, now).actions
  return action?.kind === 'SetCluster' ? action.status.operation?.outcome?.reason : undefined
}

describe('restarts in waves', () => {
  const ended = (phase: 'Failed' | 'Succeeded' | 'Cancelled', at = NOON) =>
    ({ phase, startedAt: formatTimestamp(at), finishedAt: formatTimestamp(at) }) as const

  test('an unfinished restart holds later restarts until it has baked, and no other work', () => {
    const first = new Scenario({}, { ...RESTARTS, bakeTime: '1h' }, ASKING)
    const second = new Scenario({}, { ...RESTARTS, wave: 1 }, ASKING)
    const advance = join(first, second, new Scenario(V2, { wave: 1 }))
    advance(0)
    expect(advance(120)).toEqual(['Operating', 'WaveWaiting', 'Operating'])
    expect(deferral(second)).toBe('WaveWaiting')
    first.facts = {}
    first.end(ended('Succeeded'))
    expect([advance(59)[1], advance(1)[1]]).toEqual(['WaveWaiting', 'Operating'])
    expect(deferral(second)).toBeUndefined()
  })

  test('a later wave does not overtake when its request is noticed first', () => {
    const second = new Scenario({}, { ...RESTARTS, wave: 1 })
    const advance = join(new Scenario({}, RESTARTS), second)
    advance(0)
    second.facts = { ...second.facts, ...ASKING }
    expect([advance(60)[1], advance(1)[1]]).toEqual(['WaveWaiting', 'Operating'])
  })

  test('a failed restart that leaves no request holds later waves until a rollout succeeds', () => {
    const first = new Scenario({}, { mode: 'Manual' })
    const advance = join(first, new Scenario(V2, { wave: 1 }))
    const reasonsAfter = (phase: Parameters<typeof ended>[0]) => {
      first.operations.push(aNodeOperation({ restart: {} }, { status: ended(phase, first.now) }))
      return advance(0) && advance(60)
    }
    expect(reasonsAfter('Failed')).toEqual(['LastRestartFailed', 'WaveWaiting'])
    expect(reasonsAfter('Cancelled')).toEqual(['LastRestartFailed', 'WaveWaiting'])
    expect(reasonsAfter('Succeeded')).toEqual(['UpToDate', 'Operating'])
  })
})

describe('the limit of a fleet', () => {
  const DOWN = { members: workers({ ready: false }) }

  test.each([
    ['has dead nodes', DOWN, 'FleetLimit'],
    ['fails a check', { health: [{ name: 'p99', passes: 0, message: 'slow' }] }, 'FleetLimit'],
    ['cannot be reached', { nodesKnown: false, nodesError: 'refused' }, 'FleetLimit'],
    ['has not been read yet', { nodesKnown: false }, undefined],
  ])('a frozen cluster that %s holds the others, whatever its wave', (_, facts, ofRunning) => {
    const sibling = new Scenario({}, { ...ONE, wave: 1, freeze: { reason: 'incident' } }, facts)
    const healthy = new Scenario(V2, { maxUnavailableClusters: 2 })
    const advance = join(sibling, healthy)
    expect(advance(0)).toEqual(['Frozen', 'FleetLimit'])
    expect(deferral(healthy)).toBe(ofRunning)
    sibling.facts = {}
    expect(advance(0)).toEqual(['Frozen', 'Operating'])
  })

  test('an unhealthy cluster may be repaired', () => {
    const broken = new Scenario({}, ONE, { members: [...workers(), aMember('w3', { node: { ready: false } })] })
    broken.cluster.status!.replacements = [{ name: 'w5', replaces: 'w4', group: 'worker', settings: {} }]
    expect(join(new Scenario({}, {}, DOWN), broken)(0)).toEqual(['Unhealthy', 'Operating'])
  })

  test.each([1, 2])('exactly %i of three start, however the reads and writes of two interleave', (limit) => {
    const STEPS = 6
    for (let order = 0; order < 2 ** STEPS; order += 1) {
      const all = [0, 1, 2].map(() => new Scenario(V2, { maxUnavailableClusters: limit }))
      const advance = join(...all)
      for (const one of all) one.apply(one.plan())
      if (limit === 2) all[2]!.advance(0)
      const unwritten = new Map<Scenario, ReturnType<Scenario['plan']>>()
      for (let step = 0; step < STEPS; step += 1) {
        const one = all[(order >> step) & 1]!
        const plan = unwritten.get(one)
        if (unwritten.delete(one)) one.apply(plan!)
        else unwritten.set(one, one.plan())
      }
      for (const [one, plan] of unwritten) one.apply(plan)
      advance(0)
      advance(0)
      expect(
        all.flatMap(({ operations }) => operations),
        `order ${order}`,
      ).toHaveLength(limit)
    }
  })
})
