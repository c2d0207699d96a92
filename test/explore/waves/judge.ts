/** Judges a campaign by what has really happened on its machines, and by what its users were told. */

import { earlierThan, hasLaterWave, waveIndexOf } from './campaign.ts'
import {
  type Call,
  dueSince,
  earliestStart,
  type Harm,
  isLifted,
  type Line,
  latestStart,
  type Machine,
  nameOf,
  overlaps,
  type Span,
  type Story,
  successesOf,
} from './chronicle.ts'
import { judgeAdvice, judgeChannels, judgeRefusals } from './judge-endings.ts'
import { isUnwatchedWithoutProof, judgeEscapes, judgeNeedlessPerson, ROUNDING_MS, seenAt } from './judge-harm.ts'
import { judgeArrival, judgeStarving } from './judge-progress.ts'

export const RULES = [
  'Gate',
  'Stop',
  'Once',
  'Arrival',
  'Truth',
  'NoEscape',
  'NoStarving',
  'NoNeedlessPerson',
  'AdviceWorks',
] as const

export interface Violation {
  readonly rule: (typeof RULES)[number]
  readonly message: string
}

/** How long Kobe may take to see each kind of trouble. A node that is off stays Ready for 70 seconds in these clusters. */
const NOTICE_MS = { node: 100_000, pods: 150_000, check: 15_000, other: 15_000 }

const isSameCommand = (a: Call, b: Call): boolean => a.script === b.script && a.roundStart === b.roundStart

/** Returns true if the command installs the same in every round, so that an earlier round's evidence counts. */
const keepsEvidence = ({ campaign }: Story, { roundStart }: Call): boolean =>
  campaign.periodMs === undefined || roundStart !== undefined

/** Returns the machines that the round, which is open at `at`, must have given the script by then if it has finished their cluster. */
function lackingIn(story: Story, context: string, script: number, at: number): Machine[] {
  const [earliest, latest] = [earliestStart(story, at), latestStart(story, at)]
  const successes = successesOf(story, at)
  function lacks(machine: Machine): boolean {
    const last = successes.findLast((one) => one.machine === machine)
    const isOutdated = last !== undefined && last.at >= latest && last.script !== script
    return (
      isOutdated ||
      (machine.joinedAt < earliest &&
        dueSince(story, machine, script, at) < Math.max(earliest, story.campaign.periodMs ? 0 : at))
    )
  }
  return story.machines.filter((one) => one.context === context && one.goneAt > at && lacks(one))
}

/** A round may go on without a node that has failed or was down. */
const mayBeSetAside = ({ calls, harms }: Story, machine: Machine, from: number, to: number): boolean =>
  calls.some((one) => one.machine === machine && one.hasSucceeded === false && one.at >= from && one.at < to) ||
  harms.some((one) => one.cause.machine === machine && overlaps(one, from, to))

function whyNotPassed(story: Story, context: string, call: Call): string | undefined {
  const { script, at, line } = call
  const { bakeMs, requireProof } = line.waves[waveIndexOf(story.campaign, context)]!
  const start = earliestStart(story, at)
  const isNeeded = (machine: Machine): boolean => !mayBeSetAside(story, machine, start, at)
  const lacking = lackingIn(story, context, script, at).find(isNeeded)
  if (lacking) return `${lacking.node} there lacks the script`
  const since = keepsEvidence(story, call) ? 0 : start
  const own = successesOf(story, at).filter(
    (one) => one.machine.context === context && isSameCommand(one, call) && one.at >= since,
  )
  if (own.length === 0) return 'no node there has had the script'
  const provenAt = requireProof ? Math.min(...own.map((one) => one.provenAt ?? Infinity)) : own[0]!.endedAt!
  if (provenAt > at) return 'no pod has started on a changed node there'
  // A node that has joined or become due since then is changed without a new bake time.
  const begunAt = earliestStart(story, own[0]!.at)
  const firsts = own.filter(
    ({ machine, at: time }) => isNeeded(machine) && dueSince(story, machine, script, time) < begunAt,
  )
  const bakesFrom = Math.max(
    provenAt,
    ...firsts.map((one) => own.find(({ machine }) => machine === one.machine)!.endedAt!),
  )
  if (at < bakesFrom + bakeMs - ROUNDING_MS) return 'it is still baking'
  const gateAt = story.calls.find(
    (one) =>
      isSameCommand(one, call) &&
      one.at > own[0]!.at &&
      earlierThan(story.campaign, one.machine.context).includes(context),
  )!.at
  return requireProof && own.every(({ machine }) => machine.goneAt < gateAt - NOTICE_MS.other)
    ? 'all its changed nodes are gone'
    : undefined
}

function lacksApproval(story: Story, call: Call): boolean {
  const { campaign, lines } = story
  const index = waveIndexOf(campaign, call.machine.context)
  const since = keepsEvidence(story, call)
    ? (story.calls.find((one) => isSameCommand(one, call))?.line.from ?? 0)
    : earliestStart(story, call.at)
  const approves = ({ verb, end, only, script, from }: Line): boolean =>
    verb === 'approve' &&
    end === 'Done' &&
    script === call.script &&
    from >= since &&
    from < call.at &&
    waveIndexOf(campaign, only ?? '') === index
  return campaign.waves[index]!.needsApproval === true && !lines.some(approves)
}

function judgeGate(story: Story): string[] {
  return story.calls.flatMap((call) => {
    const gets = `${nameOf(call.machine)} gets script ${call.script}`
    const early = earlierThan(story.campaign, call.machine.context).flatMap((context) => {
      const why = whyNotPassed(story, context, call)
      return why ? `${gets} before ${context} has passed: ${why}` : []
    })
    return [...early, ...(lacksApproval(story, call) ? [`${gets} before its wave is approved`] : [])]
  })
}

function holdsBySpan(story: Story, { kind, context, from, to }: Span, other: string, at: number): boolean {
  if (at <= from + NOTICE_MS.other || at >= to) return false
  if (kind === 'silent') return earlierThan(story.campaign, other).includes(context)
  const hasBegun = story.calls.some(
    (one) => one.machine.context === context && one.at < from && one.at >= latestStart(story, at),
  )
  return kind === 'frozen' && (context === other || hasBegun)
}

/** Harm holds the round that has done it. A failing check holds any round, and so does a dead node that a process has seen. */
function holdsByHarm(story: Story, harm: Harm, other: string, at: number): boolean {
  const { kind, cause, from, to } = harm
  const isOpen = from + NOTICE_MS[kind] < at && at < to
  if (!isOpen || !earlierThan(story.campaign, other).includes(cause.machine.context)) return false
  if (kind === 'check') return true
  const { script } = story.lines.findLast((one) => one.from <= at)!
  const isExcused =
    isUnwatchedWithoutProof(story, harm) || [script, cause.script].some((one) => isLifted(story, one, from, at))
  const isOfRound = script === cause.script && cause.at >= latestStart(story, at)
  return !isExcused && (isOfRound || (kind === 'node' && seenAt(story, harm) < at))
}

/** A person who repeats the line after a failure has decided to go on, so only the failures of one process count. */
function failureBefore({ calls, campaign }: Story, at: number): Call | undefined {
  const failed = calls.filter(
    (one) => one.hasSucceeded === false && one.endedAt! + NOTICE_MS.other < at && at < one.line.to,
  )
  const byCluster = Map.groupBy(failed, ({ machine }) => machine.context)
  return [...byCluster.values()].find((own) => own.length > campaign.maxFailed)?.at(-1)
}

/** A node that is already cordoned may still get its command, so this rule is about the cordons. */
function judgeStop(story: Story): string[] {
  return story.cordons.flatMap(({ machine, at }) => {
    const cordoned = `${nameOf(machine)} is cordoned`
    const span = story.spans.find((one) => holdsBySpan(story, one, machine.context, at))
    if (span) return `${cordoned} while ${span.context} is ${span.kind}`
    const harm = story.harms.find((one) => holdsByHarm(story, one, machine.context, at))
    if (harm) return `${cordoned} while ${nameOf(harm.cause.machine)} is harmed`
    const failed = failureBefore(story, at)
    return failed ? `${cordoned} after the failure of ${nameOf(failed.machine)}` : []
  })
}

/** Returns true if one node may have to bring a proof for a later wave, or all of them because most changed nodes are gone. */
function mayLackProof(story: Story, call: Call, repeats: readonly Call[]): boolean {
  const { machine, line, at } = call
  const isHere = (one: Call): boolean => one.machine.context === machine.context && one.at < at
  const since = keepsEvidence(story, call) ? 0 : latestStart(story, at)
  const own = story.calls.filter((one) => isHere(one) && isSameCommand(one, call) && one.at >= since)
  // Kobe has seen a proof only if the process that made the first calls has lived through their trial.
  const isSeen = own.some(
    (one) => one.provenAt && own.some((next) => next.line === one.line && next.at > one.provenAt!),
  )
  const before = own.filter((one) => one.line !== line)
  const isVoid =
    before.filter((one) => one.machine.goneAt < at).length * 2 > new Set(before.map((one) => one.machine)).size
  const isFirstRepeat = !repeats.some((one) => isHere(one) && one.line === line)
  return hasLaterWave(story.campaign, machine.context) && (isVoid || (isFirstRepeat && (!isSeen || line.from <= since)))
}

function isRepeat(story: Story, call: Call): boolean {
  const { machine, line, at, script, roundStart } = call
  const before = story.calls.findLast((one) => one.machine === machine && one.at < at)
  if (before === undefined || before.script !== script || before.hasSucceeded === false) return false
  const isDue =
    dueSince(story, machine, script, at) <= at && (roundStart === undefined || roundStart !== before.roundStart)
  // A node that was harmed may be suspect, or may have been rolled back. A script that was replaced meanwhile is new again.
  const isInDoubt =
    story.harms.some((one) => one.cause.machine.context === machine.context && overlaps(one, before.at, at)) ||
    story.edits.some((one) => one.script !== script && one.at > before.at && one.at < at)
  return !isDue && !isInDoubt && !line.retry.includes(machine.node)
}

function judgeOnce(story: Story): string[] {
  const repeats = story.calls.filter((call) => isRepeat(story, call))
  return repeats
    .filter((call) => !mayLackProof(story, call, repeats))
    .map(({ machine, script }) => `${nameOf(machine)} gets script ${script} twice`)
}

function judgeTruth(story: Story): string[] {
  return story.lines.flatMap(({ end, only, script, to, hasCalledHeartbeat }) => {
    const isSound = only === undefined && ['Succeeded', 'Unfinished', 'Killed'].includes(end)
    if (hasCalledHeartbeat && !isSound) return `a line${only ? ` for ${only}` : ''} is ${end}, and calls the heartbeat`
    return (end === 'Succeeded' ? (only ? [only] : Object.keys(story.campaign.sizes)) : [])
      .flatMap((context) => lackingIn(story, context, script, to))
      .map((machine) => `the line succeeds although ${nameOf(machine)} lacks its script`)
  })
}

const JUDGES = {
  ...{ Gate: judgeGate, Stop: judgeStop, Once: judgeOnce, Arrival: judgeArrival, AdviceWorks: judgeAdvice },
  Truth: (story: Story) => [...judgeTruth(story), ...judgeChannels(story)],
  ...{ NoEscape: judgeEscapes, NoStarving: judgeStarving },
  NoNeedlessPerson: (story: Story) => [...judgeNeedlessPerson(story), ...judgeRefusals(story)],
}

export const judgeWaves = (story: Story): Violation[] =>
  RULES.flatMap((rule) => JUDGES[rule](story).map((message) => ({ rule, message })))
