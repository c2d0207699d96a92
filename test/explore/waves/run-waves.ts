/** `npm run explore -- waves`: judges generated campaigns, and counts the seeds that violate each rule. */

import { DAY_MS } from '../../../src/base/day.ts'
import { judgeSeeds, type SeedOptions } from '../judge-seeds.ts'
import { generateCampaign } from './campaign.ts'
import { isWhole, type Line, nameOf, type Story } from './chronicle.ts'
import { judgeWaves, RULES } from './judge.ts'
import { exemptionsOf } from './judge-harm.ts'
import { liveCampaign } from './live-campaign.ts'

type Event = [at: number, text: string]

const titleOf = ({ verb, only, isPasted, words }: Line): string =>
  isPasted ? words.join(' ') : [verb, only && `--context ${only}`].filter(Boolean).join(' ')

/** Leaves out the nights that changed nothing, and ended as the line before did. */
function eventsOfLines({ lines, calls }: Story): Event[] {
  const endOf = (line: Line | undefined): string => `${line?.end} ${line?.error}`
  return lines
    .filter(
      (line, at) => !isWhole(line) || endOf(line) !== endOf(lines[at - 1]) || calls.some((one) => one.line === line),
    )
    .map((line) => [
      line.to,
      `${titleOf(line)} ends: ${endOf(line)}${line.end === 'Unfinished' ? (line.text.match(/Waiting: .*/g)?.at(-1) ?? '') : ''}`,
    ])
}

function traceOf(story: Story): string[] {
  const { calls, harms, spans, machines, edits, lines } = story
  const events: Event[] = [
    ...eventsOfLines(story),
    ...calls.map(
      ({ at, machine, script, roundStart, hasSucceeded }): Event => [
        at,
        `script ${script}${roundStart ? ` of ${roundStart}` : ''} ${hasSucceeded ? 'runs' : 'fails'} on ${nameOf(machine)}`,
      ],
    ),
    ...harms.flatMap(({ kind, cause, from, to, end }): Event[] => [
      [from, `harm to the ${kind} begins on ${nameOf(cause.machine)}`],
      [to, `harm to the ${kind} ends on ${nameOf(cause.machine)}: ${end}`],
    ]),
    ...spans.flatMap(({ kind, context, from, to }): Event[] => [
      [from, `${context} is ${kind}`],
      [to, `${context} is no longer ${kind}`],
    ]),
    ...machines.flatMap((one): Event[] => [
      [one.joinedAt, `${nameOf(one)} joins`],
      [one.goneAt, `${nameOf(one)} goes`],
    ]),
    ...edits.map(
      ({ at, script, isBad }): Event => [at, `the file has script ${script}${isBad ? ', which is bad' : ''}`],
    ),
  ]
  const midnight = Math.floor(lines[0]!.from / DAY_MS) * DAY_MS
  return events
    .filter(([at]) => at >= midnight && at < Infinity)
    .sort(([a], [b]) => a - b)
    .map(
      ([at, text]) =>
        `  day ${Math.floor((at - midnight) / DAY_MS)} ${new Date(at).toISOString().slice(11, 19)} ${text}`,
    )
}

async function live(seed: number, nights: number | undefined) {
  const campaign = generateCampaign(seed, nights)
  const story = await liveCampaign(campaign)
  return { story: campaign, trace: traceOf(story), violations: judgeWaves(story), exemptions: exemptionsOf(story) }
}

export const runWaves = (options: SeedOptions): Promise<number> =>
  judgeSeeds(RULES, (seed) => live(seed, options.nights), options)
