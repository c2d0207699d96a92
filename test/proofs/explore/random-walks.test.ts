import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { WorldConfig } from '../../explore/pools/config.ts'
import { EDITS, editPool } from '../../explore/pools/disturbances.ts'
import { poolModel, undisturbed } from '../../explore/pools/pool-model.ts'
import type { World } from '../../explore/pools/world.ts'
import { scaling } from '../../support/fixtures/builders.ts'

const budget = {
  claims: 4,
  releases: 4,
  edits: 4,
  crashes: 2,
  lostAnswers: 1,
  pauses: 3,
  lags: 2,
  failures: 2,
  sickness: 2,
  deletes: 1,
  slow: 3,
}

const anyPool: fc.Arbitrary<WorldConfig> = fc
  .record({
    size: fc.integer({ min: 1, max: 8 }),
    scales: fc.boolean(),
    room: fc.integer({ min: 0, max: 3 }),
    maxSurge: fc.integer({ min: 0, max: 2 }),
    maxRecycling: fc.integer({ min: 1, max: 3 }),
    floorShare: fc.double({ min: 0, max: 1, noNaN: true }),
    leasesExpire: fc.boolean(),
  })
  .map(({ size, scales, room, floorShare, leasesExpire, ...policy }) => ({
    name: 'random',
    spec: {
      ...(scales ? { scaling: scaling({ minReady: size, maxClusters: size + room }) } : { size }),
      upgradePolicy: { ...policy, minReadyDuringUpgrade: Math.floor(floorShare * size) },
    },
    leasesExpire,
    budget,
    edits: ['v1', 'v2', 'bad', 'pause'],
    filled: false,
  }))

/** Goes where the numbers lead; answers the last state and the way there. */
async function walk(
  config: WorldConfig,
  choices: readonly number[],
): Promise<{ world: World; way: string[]; wrong: readonly string[] }> {
  const model = poolModel(config)
  let world = await model.initial()
  const way: string[] = []
  for (const choice of choices) {
    const steps = [...(await model.steps(world))]
    const step = steps[choice % Math.max(1, steps.length)]
    if (step === undefined) break
    way.push(step.label)
    world = step.next
    const wrong = model.violations(world)
    if (wrong.length > 0) return { world, way, wrong }
  }
  return { world, way, wrong: [] }
}

/** Faults stop, a paused upgrade resumes, and the last template is one that comes up. */
function calm(world: World): World {
  const { spec } = world.pool!
  const good = EDITS.v2(spec.upgradePolicy?.maxRecycling === 0 ? EDITS.resume(spec) : spec)
  const nothing = Object.fromEntries(Object.keys(world.budget).map((key) => [key, 0])) as unknown as World['budget']
  return { ...editPool(world, good), budget: nothing }
}

describe('pools in which anything happens in any order', () => {
  test.for([1, 2, 3])(
    'I1 to I9, I12 and I14 hold in every step, and the desired state is reached after it (seed %i)',
    async (seed) => {
      await fc.assert(
        fc.property(anyPool, fc.array(fc.nat(10_000), { minLength: 20, maxLength: 120 }), async (config, choices) => {
          const { world, way, wrong } = await walk(config, choices)
          expect(wrong, way.join('\n')).toEqual([])
          const model = poolModel(config)
          const labels: string[] = []
          const rested = await undisturbed(calm(world), (label) => labels.push(label))
          expect(model.violations(rested), [...way, '--', ...labels].join('\n')).toEqual([])
          expect(model.match(rested), [...way, '--', ...labels].join('\n')).toBe('yes')
          expect(await model.atRest(rested), way.join('\n')).toEqual([])
        }),
        { seed, numRuns: 60 },
      )
    },
  )
})
