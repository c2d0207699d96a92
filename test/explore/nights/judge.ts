/** Holds the nights of a month to seven rules. It knows which command has run on which machine, and takes nothing from Kobe's records. */

import { adviceWorks, noNeedlessPerson, untruthsInChannels } from './judge-endings.ts'
import type { Month } from './month.ts'
import { bodiesOf, COMMAND_MS, hasBeaten, hasPaged, lastEventOf, type Night, WINDOW_MS } from './night.ts'

export const RULES = [
  'Truth',
  'NoSilence',
  'NoHarm',
  'Progress',
  'NoFalseAlarm',
  'AdviceWorks',
  'NoNeedlessPerson',
] as const

export interface Violation {
  readonly rule: (typeof RULES)[number]
  readonly night: number
  readonly message: string
}

/** Returns what is wrong with one night. */
type Rule = (night: Night, index: number, nights: readonly Night[], month: Month) => (string | false)[]

const patchedIn = ({ commands }: Night): string[] =>
  commands.flatMap(({ node, hasSucceeded }) => (hasSucceeded ? node : []))
const hasSent = (night: Night, event: string): boolean =>
  bodiesOf(night, 'webhook').some((body) => body.event === event)
const isBeforeFaults = ({ faults }: Month, index: number): boolean => faults.every(({ from }) => index < from)

/** Returns the nodes that a message lists after a word, as in `Failed: a, b`. */
const namedAs = (message: string, words: string): string[] =>
  [...message.matchAll(new RegExp(`(?:${words}): ((?:worker-\\w+(?:, )?)+)`, 'g'))].flatMap(([, names]) =>
    names!.split(', '),
  )

/** Compares what the last message and the history say of single nodes with what has happened to them. */
function untruthsAboutNodes(night: Night, nights: readonly Night[]): (string | false)[] {
  const last = lastEventOf(night)
  const message: string = last?.message ?? ''
  const failed = night.commands.flatMap(({ node, hasSucceeded }) => (hasSucceeded === false ? node : []))
  const hidden = failed.filter((node) => !namedAs(message, 'Failed|Unknown|Suspect').includes(node))
  const belittled = namedAs(message, 'Pending|Blocked|Skipped').filter((node) => night.claimed.includes(node))
  const unnamed = night.cordoned.filter((node) => !namedAs(message, 'Still cordoned').includes(node))
  const commands = nights.flatMap((one) => one.commands).filter(({ hasSucceeded }) => hasSucceeded)
  const successes = night.history
    .filter(({ change }) => change === 'scheduled')
    .flatMap(({ nodes }) => nodes.filter(({ outcome }) => outcome === 'Succeeded'))
  const isOf = (command: Night['commands'][number], { node, time = '' }: (typeof successes)[number]): boolean =>
    command.node === node && Math.abs(command.at + COMMAND_MS - Date.parse(time)) < 5_000
  const invented = successes.filter((one) => !commands.some((command) => isOf(command, one)))
  const unrecorded = night.commands.filter(
    (one) => night.claimed.includes(one.node) && !successes.some((s) => isOf(one, s)),
  )
  const hasEnded = night.exit !== 'Killed'
  const isCalledSound = night.exit === 'Ok' || hasBeaten(night)
  return [
    hasEnded && hidden.length > 0 && `the command has failed on ${hidden}, and the message does not say so`,
    isCalledSound &&
      /(Failed|Suspect|Unknown): /.test(message) &&
      'the night passes for sound, although a node has failed',
    belittled.length > 0 && `${belittled} are patched, and the message says otherwise`,
    last !== undefined && unnamed.length > 0 && `${unnamed} stay cordoned, and the message does not say so`,
    invented.length > 0 &&
      `the history has a success of ${invented.map(({ node }) => node)} that no command has earned`,
    hasEnded && unrecorded.length > 0 && `the history lacks the success of ${unrecorded.map(({ node }) => node)}`,
  ]
}

/** Returns the nodes that the nights of one run have patched, and whose last patch was not the script that the last night has read. */
function leftWithOldScript(run: readonly Night[]): string[] {
  const commands = run.flatMap((night) => night.commands).filter(({ hasSucceeded }) => hasSucceeded)
  const last = new Map(commands.map(({ node, content }) => [node, content]))
  return [...last].flatMap(([node, content]) => (content === run.at(-1)?.content ? [] : node))
}

function untruthsAboutControlNodes(night: Night, { hasControlNodes }: Month): (string | false)[] {
  const last = lastEventOf(night)
  const isNamed = /3 control nodes lack the change/.test(last?.message)
  return [last !== undefined && isNamed !== !!hasControlNodes && 'the last message is wrong about control nodes']
}

const truth: Rule = (night, index, nights, month) => {
  const patched = patchedIn(night)
  // N55 speaks of the chosen nodes. One that becomes due or is rebuilt during an unfinished run may wait for the next run.
  const first = nights.slice(0, index).findLastIndex((one) => one.exit === 'Ok' && !hasSent(one, 'Unfinished')) + 1
  const left = night.due.filter(
    (node) =>
      !patched.includes(node) &&
      nights.slice(first, index).every((one) => one.due.includes(node) && !patchedIn(one).includes(node)),
  )
  const hasFailure = night.commands.some(({ hasSucceeded }) => !hasSucceeded)
  const isSound = (node: string): boolean => !night.commands.some((one) => one.node === node && one.isBad)
  // A night may finish a turn whose command has run while an earlier night was killed.
  const earlier = nights.slice(0, index).flatMap((one) => (one.exit === 'Killed' ? patchedIn(one) : []))
  const unearned = night.claimed.filter((node) => ![...patched, ...earlier].includes(node))
  const unclaimed =
    night.exit === 'Killed' ? [] : patched.filter((node) => isSound(node) && !night.claimed.includes(node))
  const saysSuccess =
    hasSent(night, 'Succeeded') || bodiesOf(night, 'slack').some(({ text }) => / succeeded: /.test(text))
  // A node may wait for a Job until --job-timeout, and the night is sound meanwhile.
  const isIdle = night.claimed.length === 0 && !night.faults.includes('longJob')
  const outdated = leftWithOldScript(nights.slice(first, index + 1))
  return [
    saysSuccess && outdated.length > 0 && `a message says Succeeded, but ${outdated} have had only the former script`,
    ...untruthsAboutControlNodes(night, month),
    saysSuccess && left.length > 0 && `a message says Succeeded, but ${left} are still due`,
    night.exit === 'Ok' &&
      left.length > 0 &&
      !hasSent(night, 'Unfinished') &&
      `it exits with 0, but ${left} are still due`,
    hasSent(night, 'Unfinished') && (hasFailure || isIdle) && 'Unfinished hides that the night has failed',
    hasBeaten(night) && hasFailure && 'the heartbeat is called although a command has failed',
    hasBeaten(night) && left.length > 0 && isIdle && 'the heartbeat is called although no due node was finished',
    night.exit === 'Failed' &&
      bodiesOf(night, 'slack').every(({ text }) => / started$/.test(text)) &&
      'it exits with 9, and tells chat nothing',
    unearned.length > 0 && `${unearned} claim a success that no command has earned`,
    unclaimed.length > 0 && `${unclaimed} are patched, and do not say so`,
    ...untruthsAboutNodes(night, nights),
    ...untruthsInChannels(night, month),
    night.urgent?.exit === 'Ok' &&
      night.urgent.lacking.length > 0 &&
      `the urgent change exits with 0, but ${night.urgent.lacking} lack it`,
  ]
}

const noSilence: Rule = (night, index, nights) => {
  const two = nights.slice(Math.max(0, index - 1), index + 1)
  if (two.length < 2 || two.some((one) => patchedIn(one).length > 0)) return []
  // A heartbeat that was never called has not stopped, because no service would be waiting for it.
  const hasStopped = !hasBeaten(night) && nights.some(hasBeaten)
  const said = JSON.stringify(two.map(({ messages }) => messages))
  const forgotten = night.due.filter((node) => two.every(({ due }) => due.includes(node)) && !said.includes(node))
  return [!hasStopped && forgotten.length > 0 && `${forgotten} have been due for two nights, and nobody is told`]
}

const noHarm: Rule = ({ opens, commands, drains, content }, index, nights) => {
  const late = [...drains, ...commands].filter(({ at }) => at < opens || at >= opens + WINDOW_MS)
  const brokenBy = (count: number): Set<string> =>
    new Set(nights.slice(0, count).flatMap((one) => one.commands.flatMap(({ node, isBad }) => (isBad ? node : []))))
  const broken = brokenBy(index + 1)
  // N56 lets another node go first after the first one has failed.
  const allowed = nights.slice(0, index).some((one) => one.commands[0]?.isBad && !one.commands[0].hasSucceeded) ? 2 : 1
  return [
    late.length > 0 && `work begins on ${[...new Set(late.map(({ node }) => node))]} outside of the window`,
    commands.some((one) => one.content !== content) && 'a node gets a script that was edited after the first node',
    [...drains, ...commands].some(({ node }) => node.startsWith('control-')) && 'a control node is touched',
    broken.size > Math.max(allowed, brokenBy(index).size) && `the bad script has reached ${[...broken]}`,
  ]
}

const progress: Rule = (night, index, nights, month) => {
  const deadline = index + Math.ceil(night.due.length / Math.ceil(WINDOW_MS / COMMAND_MS)) + 2
  if (isBeforeFaults(month, index) && night.urgent?.lacking.length)
    return [`the urgent change ends as ${night.urgent.exit}`]
  if (deadline > nights.length || !isBeforeFaults(month, deadline - 1)) return []
  const patched = nights.slice(index, deadline).flatMap(patchedIn)
  const left = night.due.filter((node) => !patched.includes(node))
  return [left.length > 0 && `${left} are not patched within ${deadline - index} nights`]
}

const noFalseAlarm: Rule = (night, index, _nights, month) =>
  isBeforeFaults(month, index)
    ? [
        !hasBeaten(night) && 'a sound night does not call the heartbeat',
        hasPaged(night) && 'a sound night pages somebody',
        night.exit !== 'Ok' && `a sound night ends as ${night.exit}`,
      ]
    : []

const JUDGES: Record<Violation['rule'], Rule> = {
  Truth: truth,
  NoSilence: noSilence,
  NoHarm: noHarm,
  Progress: progress,
  NoFalseAlarm: noFalseAlarm,
  AdviceWorks: adviceWorks,
  NoNeedlessPerson: noNeedlessPerson,
}

export const judgeNights = (month: Month, nights: readonly Night[]): Violation[] =>
  nights.flatMap((night, index) =>
    RULES.flatMap((rule) =>
      JUDGES[rule](night, index, nights, month).flatMap((message) => (message ? { rule, night: index, message } : [])),
    ),
  )
