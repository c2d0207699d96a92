/** Judges how each line has ended: what the channels were told, whether the advice works, and whether a refusal has a cause. */

import { DAY_MS } from '../../../src/base/day.ts'
import { isSilent, isWhole, type Line, nameOf, overlaps, type Story } from './chronicle.ts'

const truths = (findings: readonly (string | false)[]): string[] => findings.filter((one) => one !== false)

/** `alerts` has the open alerts, each with whether it was opened while the first cluster, whose ID its key should have, was silent. */
function untruthsOf(line: Line, alerts: ReadonlyMap<string, boolean>): string[] {
  const openAlerts = alerts.size
  const withId = [...alerts.values()].filter((isBlind) => !isBlind).length
  const { end, exitCode, chat, pages, cordoned, hasCalledHeartbeat } = line
  const { event = end, reason } = line.messages.findLast(({ operation }) => operation.type === 'Round') ?? {}
  const seemsWell = hasCalledHeartbeat || pages.some(({ event_action }) => event_action === 'resolve')
  return truths([
    event !== end && `JSON says ${end}, and the webhook ${event}`,
    (exitCode === 0) !== (end === 'Succeeded' || end === 'Unfinished') && `it is ${end}, and exits with ${exitCode}`,
    reason === 'PreflightFailed' && end !== 'Refused' && `the reason of ${end} is ${reason}`,
    chat.length > 1 && `Slack gets ${chat.length} messages in one night`,
    end === 'Failed' && (chat.length === 0 || openAlerts === 0) && 'a failure is not told, or leaves no alert open',
    withId > 1 && `${withId} alerts are open for one round`,
    hasCalledHeartbeat && openAlerts > 0 && 'an alert stays open after a sound night',
    seemsWell && cordoned.length > 0 && `all seems well, but ${cordoned.map(nameOf)} stay cordoned`,
  ])
}

const hasCompany = ({ lines }: Story, line: Line): boolean =>
  lines.some((one) => one !== line && overlaps(one, line.from, line.to))

export function judgeChannels(story: Story): string[] {
  const alerts = new Map<string, boolean>()
  return story.lines.flatMap((line) => {
    const isBlind = isSilent(story, 'c1', line.from, line.to)
    for (const { event_action, dedup_key } of line.pages)
      if (event_action === 'trigger') alerts.set(dedup_key, isBlind && alerts.get(dedup_key) !== false)
      else alerts.delete(dedup_key)
    return isWhole(line) && line.exitCode !== undefined && !hasCompany(story, line) ? untruthsOf(line, alerts) : []
  })
}

/** Returns true if something has happened between these times that no line can mend, or that makes older advice obsolete. */
const isDisturbed = ({ spans, harms, edits, machines }: Story, from: number, to: number): boolean =>
  [...spans, ...harms].some((one) => overlaps(one, from, to)) ||
  edits.some(({ at }) => from < at && at <= to) ||
  machines.some(({ goneAt }) => from < goneAt && goneAt <= to)

export function judgeAdvice(story: Story): string[] {
  const { lines, edits } = story
  const isSound = ({ script }: Line): boolean => !edits.some((one) => one.isBad && one.script === script)
  return lines.flatMap((line, at) => {
    if (!line.isPasted) return []
    const source = lines[at - 1]!
    const isCalm = isWhole(source) && !isDisturbed(story, source.to, line.to)
    const tries = lines.filter(
      (one) => one.isPasted && one.verb !== 'approve' && one.to > line.to - 2.5 * DAY_MS && one.to <= line.to,
    )
    return truths([
      (line.exitCode === 2 || (line.exitCode === 11 && isCalm)) &&
        `\`${line.words.join(' ')}\` is refused: ${line.error}`,
      line.verb === 'maintain' && !line.words.includes('03:00-03:07 UTC') && 'the printed line drops the window',
      tries.length > 2 &&
        isSound(line) &&
        !isDisturbed(story, tries[0]!.from, line.to) &&
        `two lines have not ended this: ${line.error}`,
    ])
  })
}

/** Returns true if the line asks for something that only a person can decide. */
function needsDecision(story: Story, line: Line): boolean {
  const { campaign, lines, harms, calls, edits } = story
  const before = lines.filter((one) => one.to < line.from)
  const lastSound = before.findLast((one) => isWhole(one) && one.exitCode === 0)?.to ?? 0
  // Nobody can tell whether the command of a change that is applied once may run twice, or should reach finished nodes again.
  const isInDoubt = before.some((one) => one.end === 'Killed' && one.to > lastSound) || edits.length > 0
  return (
    before.some((one) => one.waves !== line.waves && one.from > lastSound - DAY_MS) ||
    harms.some((one) => one.cause.script === line.script || overlaps(one, line.from, line.to)) ||
    calls.some(({ at, machine }) => at > lastSound && machine.goneAt < line.to) ||
    (campaign.periodMs === undefined && isInDoubt)
  )
}

/** A killed process, a late start and a corrected command are no reason to refuse a later night. */
export function judgeRefusals(story: Story): string[] {
  const isFrozen = ({ from, to }: Line): boolean =>
    story.spans.some((one) => one.kind === 'frozen' && overlaps(one, from, to))
  return story.lines
    .filter((line) => isWhole(line) && !line.isPasted && line.end === 'Refused')
    .filter((line) => !isFrozen(line) && !hasCompany(story, line) && !needsDecision(story, line))
    .map(({ error }) => `a night is refused for nothing: ${error}`)
}
