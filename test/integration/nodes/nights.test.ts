/** Generated months of unattended patching. `npm run explore -- nights --seed N --seeds 1 --trace` follows one of them. */
import { expect, test } from 'vitest'
import { judgeNights, RULES } from '../../explore/nights/judge.ts'
import { liveMonth, type Night } from '../../explore/nights/live-month.ts'
import { generateMonth } from '../../explore/nights/month.ts'

/**
 * In this month the first night is killed during a command, so every later one is refused and pages somebody. Its messages do
 * not name the nodes that become due meanwhile, and the heartbeat has never been called.
 */
const KNOWN_VIOLATIONS: Record<number, readonly string[]> = { 14: ['NoSilence'] }

test.for(Array.from({ length: 20 }, (_, at) => at + 1))('the month of seed %i has no new violation', async (seed) => {
  const month = generateMonth(seed)
  const violations = judgeNights(month, await liveMonth(month))
  const rules = new Set(violations.map(({ rule }) => rule))
  expect([...rules], JSON.stringify(violations)).toEqual(KNOWN_VIOLATIONS[seed] ?? [])
})

test.each([
  ['longJob', 'job-'],
  ['blocked', 'do-not-disrupt'],
] as const)('a night that only waits for a %s pod names the node and the cause, and pages', async (kind, cause) => {
  const faults = [{ kind, node: 'worker-4', from: 0, to: 3, seconds: 0 }]
  const [, , { messages }] = (await liveMonth({ seed: 0, workers: 4, maxFailed: 0, faults })) as [Night, Night, Night]
  const last = (channel: string) => messages.findLast((one) => one.channel === channel)?.body
  expect(last('webhook').message).toMatch(new RegExp(`worker-4.*${cause}`))
  expect([last('pagerduty').event_action, last('heartbeat')]).toEqual(['trigger', undefined])
})

const withoutWork = (night: Night): Night => ({ ...night, commands: [], claimed: [] })

/** Each of these falsifies the nights of a sound month. */
const FALSIFIED: Record<(typeof RULES)[number], (night: Night) => Night> = {
  Truth: (night) => ({ ...night, claimed: night.due }),
  NoSilence: (night) => ({ ...withoutWork(night), due: ['worker-1'], messages: [] }),
  NoHarm: (night) => ({ ...night, drains: [{ node: 'worker-1', at: night.opens - 1 }] }),
  Progress: withoutWork,
  NoFalseAlarm: (night) => ({ ...night, messages: [] }),
}

test('each rule can fail', async () => {
  const month = { seed: 0, workers: 5, maxFailed: 0, faults: [] }
  const nights = await liveMonth(month)
  const tripped = RULES.filter((rule) =>
    judgeNights(month, nights.map(FALSIFIED[rule])).some((one) => one.rule === rule),
  )
  expect([judgeNights(month, nights), tripped]).toEqual([[], RULES])
})
