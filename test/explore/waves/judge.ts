/** Judges a campaign by what has really happened on its machines. */

import { type Campaign, waveIndexOf } from './campaign.ts'
import type { Call, Chronicle, Span } from './live-campaign.ts'

export const RULES = ['Gate', 'Stop', 'Once', 'Arrival', 'Truth'] as const

export interface Violation {
  readonly rule: (typeof RULES)[number]
  readonly message: string
}

/** How long Kobe may take to see each kind of trouble. A node that is off stays Ready for 70 seconds in these clusters. */
const NOTICE_MS = { sick: 100_000, frozen: 15_000, silent: 15_000, failure: 15_000 }
/** Stored times have whole seconds. */
const ROUNDING_MS = 1_000

const workersOf = ({ sizes }: Campaign, context: string): string[] =>
  Array.from({ length: sizes[context]!.workers }, (_, at) => `worker-${at + 1}`)

const earlierThan = (campaign: Campaign, context: string): string[] =>
  campaign.waves.slice(0, waveIndexOf(campaign, context)).flatMap(({ contexts }) => contexts)

const successesIn = ({ calls }: Chronicle, context: string, script: number, before: number): Call[] =>
  calls.filter((one) => one.context === context && one.script === script && one.hasSucceeded && one.endedAt! <= before)

const lackingIn = (campaign: Campaign, context: string, successes: readonly Call[]): string[] =>
  workersOf(campaign, context).filter((name) => !successes.some(({ node }) => node === name))

function whyNotPassed(
  campaign: Campaign,
  chronicle: Chronicle,
  context: string,
  { script, at }: Call,
): string | undefined {
  const { bakeMs, requireProof } = campaign.waves[waveIndexOf(campaign, context)]!
  const successes = successesIn(chronicle, context, script, at)
  const [lacking] = lackingIn(campaign, context, successes)
  if (lacking) return `${lacking} there lacks the script`
  const provenAt = Math.min(...successes.map((one) => one.provenAt ?? Infinity))
  if (requireProof && provenAt > at) return 'no pod has started on a changed node there'
  const firstOf = (name: string): number => successes.find(({ node }) => node === name)!.endedAt!
  const bakesFrom = Math.max(...workersOf(campaign, context).map(firstOf), requireProof ? provenAt : 0)
  return at < bakesFrom + bakeMs - ROUNDING_MS ? 'it is still baking' : undefined
}

function judgeGate(campaign: Campaign, chronicle: Chronicle): string[] {
  return chronicle.calls.flatMap((call) =>
    earlierThan(campaign, call.context).flatMap((context) => {
      const why = whyNotPassed(campaign, chronicle, context, call)
      return why ? `${call.context}/${call.node} gets script ${call.script} before ${context} has passed: ${why}` : []
    }),
  )
}

/** A node that is already cordoned may still get its command, so this rule is about the cordons. */
function judgeStop(campaign: Campaign, { calls, cordons, spans, processes }: Chronicle): string[] {
  const holds = ({ kind, context, from }: Span, other: string): boolean =>
    kind === 'frozen'
      ? context === other || calls.some((one) => one.context === context && one.at < from)
      : earlierThan(campaign, other).includes(context)
  return cordons.flatMap(({ context, node, at }) => {
    const span = spans.find((one) => one.from + NOTICE_MS[one.kind] < at && at < one.to && holds(one, context))
    if (span) return `${context}/${node} is cordoned while ${span.context} is ${span.kind}`
    // A person who repeats the line after a failure has decided to go on.
    const failed = calls.find(
      (one) => one.hasSucceeded === false && one.endedAt! + NOTICE_MS.failure < at && at < processes[one.process]!.to,
    )
    return failed ? `${context}/${node} is cordoned after the failure of ${failed.context}/${failed.node}` : []
  })
}

/** The contract has two reasons for a repeat: a person has asked for it, or one node has to bring a proof that is missing. */
function judgeOnce(campaign: Campaign, { calls, processes }: Chronicle): string[] {
  const repeats = calls.filter((call, at) => {
    const before = calls.slice(0, at).findLast((one) => one.context === call.context && one.node === call.node)
    return before?.script === call.script && before.hasSucceeded !== false && !before.isRetried
  })
  const mayLackProof = ({ context, script, process, at }: Call): boolean => {
    const index = waveIndexOf(campaign, context)
    const own = calls.filter((one) => one.context === context && one.script === script && one.at < at)
    // Kobe has seen a proof only if the process that made the first calls has lived through their trial.
    const isSeen = own.some(
      (one) => one.provenAt && own.some((next) => next.process === one.process && next.at > one.provenAt!),
    )
    const isFirstRepeat = !repeats.some((one) => one.context === context && one.process === process && one.at < at)
    return (
      campaign.waves[index]!.requireProof &&
      index < campaign.waves.length - 1 &&
      !isSeen &&
      isFirstRepeat &&
      processes.length > 1
    )
  }
  return repeats
    .filter((call) => !mayLackProof(call))
    .map(({ context, node, script }) => `${context}/${node} gets script ${script} twice`)
}

function lackingAt(
  campaign: Campaign,
  chronicle: Chronicle,
  { script, to, only }: Chronicle['processes'][number],
): string[] {
  return (only ? [only] : Object.keys(campaign.sizes)).flatMap((context) =>
    lackingIn(campaign, context, successesIn(chronicle, context, script, to)).map((node) => `${context}/${node}`),
  )
}

function judgeArrival(campaign: Campaign, chronicle: Chronicle): string[] {
  const last = chronicle.processes.findLast(({ end, only }) => end === 'Succeeded' && only === undefined)
  if (last === undefined) return [`no line succeeds; the last says: ${chronicle.processes.at(-1)?.why}`]
  const isCalm = campaign.flaw === undefined && campaign.mishaps.length === 0
  return [
    ...(isCalm && chronicle.processes.length > 1 ? ['a sound change needs a second line'] : []),
    ...(campaign.flaw?.kind === 'killsNodeLater' && last.script === 1 ? [] : chronicle.cordoned).map(
      (node) => `${node} stays cordoned`,
    ),
  ]
}

function judgeTruth(campaign: Campaign, chronicle: Chronicle): string[] {
  return chronicle.processes
    .filter(({ end }) => end === 'Succeeded')
    .flatMap((process) => lackingAt(campaign, chronicle, process))
    .map((node) => `the line succeeds although ${node} lacks its script`)
}

const JUDGES = { Gate: judgeGate, Stop: judgeStop, Once: judgeOnce, Arrival: judgeArrival, Truth: judgeTruth }

export const judgeWaves = (campaign: Campaign, chronicle: Chronicle): Violation[] =>
  RULES.flatMap((rule) => JUDGES[rule](campaign, chronicle).map((message) => ({ rule, message })))
