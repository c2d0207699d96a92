/** Generated months of unattended patching. `npm run explore -- nights --seed N --seeds 1 --trace` follows one of them. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { judgeNights, RULES } from '../../explore/nights/judge.ts'
import { liveMonth } from '../../explore/nights/live-month.ts'
import { generateMonth } from '../../explore/nights/month.ts'
import { NODE, ROOT } from '../../support/run.ts'

test.for(Array.from({ length: 20 }, (_, at) => at + 1))('the month of seed %i has no violation', async (seed) => {
  const month = generateMonth(seed)
  expect(judgeNights(month, await liveMonth(month))).toEqual([])
})

async function thirdNight(kind: 'longJob' | 'blocked') {
  const faults = [{ kind, node: 'worker-4', from: 0, to: 3, seconds: 0 }]
  const { messages, exit } = (await liveMonth({ seed: 0, workers: 4, maxFailed: 0, jobTimeout: '72h', faults }))[2]!
  const last = (channel: string) => messages.findLast((one) => one.channel === channel)?.body
  return { exit, ...last('webhook'), page: last('pagerduty').event_action, hasBeaten: last('heartbeat') !== undefined }
}

test('a night that only waits for a blocked node names the node and the cause, and pages', async () => {
  const message = expect.stringMatching(/worker-4.*do-not-disrupt/)
  expect(await thirdNight('blocked')).toMatchObject({ event: 'Blocked', message, page: 'trigger', hasBeaten: false })
})

test('a night that only waits for a Job is unfinished, and names the node', async () => {
  const told = { event: 'Unfinished', reason: 'WaitingForJobs', message: expect.stringMatching(/worker-4.*job-/) }
  expect(await thirdNight('longJob')).toMatchObject({ ...told, exit: 'Ok', page: 'resolve' })
})

test.for(RULES)('a planted defect trips the rule %s', async (rule) => {
  const { stdout } = await promisify(execFile)(NODE, [
    join(ROOT, 'test/explore/mutants/with-defect.ts'),
    'nights',
    rule,
  ])
  expect(JSON.parse(stdout).seedsThatViolate[rule]).toBe(1)
})
