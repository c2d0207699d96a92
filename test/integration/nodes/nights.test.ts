/** Generated months of unattended patching. `npm run explore -- nights --seed N --seeds 1 --trace` follows one of them. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { judgeNights, RULES } from '../../explore/nights/judge.ts'
import { liveMonth } from '../../explore/nights/live-month.ts'
import { generateMonth } from '../../explore/nights/month.ts'
import type { Night } from '../../explore/nights/night.ts'
import { NODE, ROOT } from '../../support/run.ts'

test.for(Array.from({ length: 20 }, (_, at) => at + 1))('the month of seed %i has no violation', async (seed) => {
  const month = generateMonth(seed)
  expect(judgeNights(month, await liveMonth(month))).toEqual([])
})

test.each([
  ['longJob', 'job-'],
  ['blocked', 'do-not-disrupt'],
] as const)('a night that only waits for a %s pod names the node and the cause, and pages', async (kind, cause) => {
  const faults = [{ kind, node: 'worker-4', from: 0, to: 3, seconds: 0 }]
  const [, , { messages }] = (await liveMonth({ seed: 0, workers: 4, maxFailed: 0, jobTimeout: '72h', faults })) as [
    Night,
    Night,
    Night,
  ]
  const last = (channel: string) => messages.findLast((one) => one.channel === channel)?.body
  expect(last('webhook').message).toMatch(new RegExp(`worker-4.*${cause}`))
  expect([last('pagerduty').event_action, last('heartbeat')]).toEqual(['trigger', undefined])
})

test.for(RULES)('a planted defect trips the rule %s', async (rule) => {
  const { stdout } = await promisify(execFile)(NODE, [
    join(ROOT, 'test/explore/mutants/with-defect.ts'),
    'nights',
    rule,
  ])
  expect(JSON.parse(stdout).seedsThatViolate[rule]).toBe(1)
})
