/** `npm run explore -- nights`: judges generated months, and counts the seeds that violate each rule. */

import { judgeNights, RULES, type Violation } from './judge.ts'
import { liveMonth, type Night } from './live-month.ts'
import { generateMonth } from './month.ts'

interface Options {
  readonly seeds: readonly number[]
  readonly trace: boolean
  readonly json: boolean
}

function describeNight({ due, commands, exit, messages, urgent }: Night, index: number): string {
  const ran = commands.map(({ node, hasSucceeded }) => (hasSucceeded ? node : `${node} (failed)`))
  const told = messages.map(
    ({ channel, body }) => `\n      ${channel}: ${body.text ?? body.event ?? body.event_action ?? ''}`,
  )
  return `  night ${index}: due ${due.join(' ') || 'none'}; ran on ${ran.join(' ') || 'none'}; ${exit}${told.join('')}${urgent ? `\n      urgent change: ${urgent.exit}` : ''}`
}

export async function runNights({ seeds, trace, json }: Options): Promise<number> {
  const found: (Violation & { seed: number })[] = []
  for (const seed of seeds) {
    const month = generateMonth(seed)
    const nights = await liveMonth(month)
    const violations = judgeNights(month, nights)
    found.push(...violations.map((one) => ({ seed, ...one })))
    if (json || (violations.length === 0 && !trace)) continue
    console.log([JSON.stringify(month), ...(trace ? nights.map(describeNight) : [])].join('\n'))
    for (const [rule, [first, ...more]] of Map.groupBy(violations, (one) => one.rule))
      console.log(
        `  ${rule}, night ${first?.night}: ${first?.message}${more.length > 0 ? `, and ${more.length} more` : ''}`,
      )
  }
  const seedsThatViolate = Object.fromEntries(
    RULES.map((rule) => [rule, new Set(found.flatMap((one) => (one.rule === rule ? one.seed : []))).size]),
  )
  console.log(JSON.stringify({ seeds: seeds.length, seedsThatViolate, ...(json && { violations: found }) }))
  return found.length === 0 ? 0 : 1
}
