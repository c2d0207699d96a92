/** `npm run explore -- waves`: judges generated campaigns, and counts the seeds that violate each rule. */

import { judgeSeeds, type SeedOptions } from '../judge-seeds.ts'
import { generateCampaign } from './campaign.ts'
import { judgeWaves, RULES } from './judge.ts'
import { type Chronicle, liveCampaign } from './live-campaign.ts'

function traceOf({ calls, cordons, spans, processes }: Chronicle): string[] {
  const events: [number, string][] = [
    ...cordons.map(({ at, context, node }): [number, string] => [at, `cordon of ${context}/${node}`]),
    ...calls.map(({ at, context, node, script, hasSucceeded, process }): [number, string] => [
      at,
      `process ${process} runs script ${script} on ${context}/${node}${hasSucceeded ? '' : ', which fails'}`,
    ]),
    ...spans.flatMap(({ kind, context, from, to }): [number, string][] => [
      [from, `${context} is ${kind}`],
      [to, `${context} is no longer ${kind}`],
    ]),
    ...processes.flatMap(({ from, to, end, why = '', only }, at): [number, string][] => [
      [from, `process ${at} starts${only ? ` for ${only}` : ''}`],
      [to, `process ${at} ends: ${end} ${why}`],
    ]),
  ]
  return events
    .sort(([a], [b]) => a - b)
    .map(([at, text]) => `${String(Math.round((at - processes[0]!.from) / 1000)).padStart(7)}s ${text}`)
}

async function live(seed: number) {
  const campaign = generateCampaign(seed)
  const chronicle = await liveCampaign(campaign)
  return { story: campaign, trace: traceOf(chronicle), violations: judgeWaves(campaign, chronicle) }
}

export const runWaves = (options: SeedOptions): Promise<number> => judgeSeeds(RULES, live, options)
