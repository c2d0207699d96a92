/** Generated clusters with new seeds in every run. The gate must not depend on chance, so it leaves this file out. */
import { randomInt } from 'node:crypto'
import { expect, test } from 'vitest'
import { runScenario } from '../../explore/clusters/run-scenario.ts'
import { generateScenario } from '../../explore/clusters/scenario.ts'
import { say } from '../../support/say.ts'

const SEEDS = 12
const first = randomInt(1_000, 1_000_000_000)

say(`The generated clusters have new seeds: npm run explore -- clusters --seed ${first} --seeds ${SEEDS}`)

test.for(Array.from({ length: SEEDS }, (_, index) => first + index))(
  'the cluster of seed %i gets no verdict',
  async (seed) => {
    expect(await runScenario(generateScenario(seed))).toEqual([])
  },
)
