import { expect, test } from 'vitest'
import { exploreNamed } from '../../explore/models.ts'
import { SAFEGUARD_DEFECTS } from '../../explore/mutants/safeguard-defects.ts'
import { SERVICE_DEFECTS } from '../../explore/mutants/service-defects.ts'
import { exploreIn } from '../../explore/run-worlds.ts'

const EVERYWHERE = ['slow', 'refused-both', 'unready', 'allowed', 'first', 'set', 'daemon', 'daemon-broken', 'blocked']
const RESTARTS = ['single', 'refused', 'pinned', 'pair-full', 'shrunk', 'updated-refused', 'damage', 'daemon-damage']

/** The other worlds are for `npm run explore -- nodes` and `-- rotation`. */
test.for([
  ...EVERYWHERE.flatMap((name) => [`nodes-web-${name}`, `rotation-web-${name}`, `rotation-web-${name}-asg-0`]),
  ...RESTARTS.map((name) => `nodes-web-${name}`),
  'nodes-web-damage-updated',
])('%s: nothing is violated, and the world settles from every state', async (world) => {
  expect(await exploreNamed(world, { maxStates: 20_000 })).toMatchObject({ violations: [], converges: true })
})

test.for(['N14', 'N15', 'N16', 'N17', 'N18'])('a planted defect is caught as a violation of %s', async (rule) => {
  const defect = SERVICE_DEFECTS.find(({ breaks }) => breaks === rule)!
  const [answer] = await exploreIn(defect.worlds.map((world) => ({ world, maxStates: 5_000, defect })))
  expect(answer?.exploration.violations[0]?.rule).toBe(rule)
})

test.for(SAFEGUARD_DEFECTS)('the table of safeguards catches the defect that $name', async (defect) => {
  const [answer] = await exploreIn(defect.worlds.map((world) => ({ world, maxStates: 1, defect })))
  expect(answer?.exploration.violations).not.toEqual([])
})
