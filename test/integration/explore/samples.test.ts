/** A quick sample of the proofs. `npm run test:proofs` and `npm run explore` run more. */
import { describe, expect, test } from 'vitest'
import { exploreNamed } from '../../explore/models.ts'
import { goldenOf } from '../../explore/sequences/golden.ts'
import { tell } from '../../explore/sequences/scenario.ts'
import { SCENARIOS } from '../../explore/sequences/scenarios.ts'

describe('golden logs', () => {
  test.for(SCENARIOS)('$name goes as it is written', async (scenario) => {
    expect(await tell(scenario)).toBe(goldenOf(scenario))
  })
})

const WORLDS = ['small-fill', 'lease-one', 'nodes-roll', 'rotation-ctl-full', 'scale-down']

test.for(WORLDS)('%s: no invariant breaks, and every state leads to the desired one', async (world) => {
  const { violations, complete, converges, states } = await exploreNamed(world, { maxStates: 10_000 })
  expect({ violations, complete, converges }).toEqual({ violations: [], complete: true, converges: true })
  expect(states).toBeGreaterThan(10)
})
