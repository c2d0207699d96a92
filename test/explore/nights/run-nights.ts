/** `npm run explore -- nights`: judges generated months, and counts the seeds that violate each rule. */

import { judgeSeeds, type SeedOptions } from '../judge-seeds.ts'
import { judgeNights, RULES } from './judge.ts'
import { liveMonth } from './live-month.ts'
import { generateMonth } from './month.ts'
import type { Night } from './night.ts'

function describeNight({ due, commands, exit, messages, urgent, isPasted, words }: Night, index: number): string {
  const ran = commands.map(({ node, hasSucceeded }) => (hasSucceeded ? node : `${node} (failed)`))
  const told = messages.map(
    ({ channel, body }) => `\n      ${channel}: ${body.text ?? body.event ?? body.event_action ?? ''}`,
  )
  return `  night ${index}${isPasted ? ` (${words.join(' ')})` : ''}: due ${due.join(' ') || 'none'}; ran on ${ran.join(' ') || 'none'}; ${exit}${told.join('')}${urgent ? `\n      urgent change: ${urgent.exit}` : ''}`
}

async function live(seed: number) {
  const month = generateMonth(seed)
  const nights = await liveMonth(month)
  const violations = judgeNights(month, nights).map((one) => ({
    ...one,
    message: `night ${one.night}: ${one.message}`,
  }))
  return { story: month, trace: nights.map(describeNight), violations }
}

export const runNights = (options: SeedOptions): Promise<number> => judgeSeeds(RULES, live, options)
