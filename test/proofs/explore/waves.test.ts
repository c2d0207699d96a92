/** Generated fleets. `npm run explore -- waves --seed N --seeds 1 --trace` follows one of them. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { generateCampaign } from '../../explore/waves/campaign.ts'
import { judgeWaves, RULES } from '../../explore/waves/judge.ts'
import { liveCampaign } from '../../explore/waves/live-campaign.ts'
import { NODE, ROOT } from '../../support/run.ts'

// A check and pods that heal, a suspect node, dead nodes during and after a round, an abort, a round that grows too old,
// and one whose only own node is scaled down.
test.for([5, 9, 16, 23, 25, 27, 31, 3036])('the campaign of seed %i has no violation', async (seed) => {
  expect(judgeWaves(await liveCampaign(generateCampaign(seed)))).toEqual([])
})

test.for(RULES)('a planted defect trips the rule %s', async (rule) => {
  const { stdout } = await promisify(execFile)(NODE, [join(ROOT, 'test/explore/mutants/with-defect.ts'), 'waves', rule])
  expect(JSON.parse(stdout).seedsThatViolate[rule]).toBe(1)
})
