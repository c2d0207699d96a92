/** Judges how a night has ended: whether every channel tells the same true story, and whether the advice works. */

import { valuesOfFlag } from '../../support/harness/virtual-cli.ts'
import type { Fault, Month } from './month.ts'
import { bodiesOf, hasBeaten, hasPaged, lastEventOf, type Night, WINDOW_MS } from './night.ts'

type Findings = (string | false)[]

const hasAny = ({ faults }: Night, ...kinds: Fault['kind'][]): boolean => kinds.some((kind) => faults.includes(kind))

function untruthsInVerdicts(night: Night): Findings {
  const { exit, result, report, words, history, commands, output } = night
  const last = lastEventOf(night)
  const entry = history.findLast(({ change, endedAt }) => change === 'scheduled' && Date.parse(endedAt) >= night.opens)
  const verdicts = { JSON: result?.verdict, report: report?.verdict, webhook: last?.event }
  const told = new Set(Object.values(verdicts).filter(Boolean))
  const counts = [output, last?.message ?? ''].flatMap((text) => text.match(/\d+ of \d+ nodes? done/g)?.at(-1) ?? [])
  const isJson = words.includes('--output')
  return [
    isJson && result === undefined && `it ends as ${exit}, and JSON has no result`,
    report === undefined && !words.includes('--resume') && `it ends as ${exit}, and leaves yesterday's report`,
    told.size > 1 && `the channels disagree: ${JSON.stringify(verdicts)}`,
    commands.length > 0 && !told.has(entry?.verdict) && `the history says ${entry?.verdict}, and others ${[...told]}`,
    exit !== 'Ok' && told.has('Succeeded') && `it ends as ${exit}, and says that it has succeeded`,
    !isJson && new Set(counts).size > 1 && `the terminal and the message count otherwise: ${counts}`,
  ]
}

function untruthsInMessages(night: Night): Findings {
  const { reason, event, remedy = '' } = lastEventOf(night) ?? {}
  const hasResolved = bodiesOf(night, 'pagerduty').some((body) => body.event_action === 'resolve')
  const chat = bodiesOf(night, 'slack').map(({ text }) => text)
  return [
    reason === 'WindowClosed' && night.endedAt < night.opens + WINDOW_MS && 'the reason is a window that is still open',
    reason === 'Cancelled' && !hasAny(night, 'cancelled') && 'the reason is a cancellation that nobody has made',
    reason === 'Healthy' && event !== 'Succeeded' && `the reason of ${event} is Healthy`,
    night.cordoned.length > 0 &&
      (hasBeaten(night) || hasResolved) &&
      `all seems well, but ${night.cordoned} stay cordoned`,
    /with --resume(?! --)/.test(remedy) && 'the message advises --resume to a schedule',
    chat.some((text) => /Maintenance maintain |CONTEXT/.test(text)) && 'a message has a placeholder in place of a name',
  ]
}

/** The last success of a node may be that of the urgent change, about which `--change scheduled` says nothing. */
function untruthsInStores({ statuses: [nodes = [], standings = []], history }: Night, { faults }: Month): Findings {
  const urgent = history.flatMap((one) => (one.change === 'urgent' ? one.nodes.map(({ node }) => node) : []))
  const differing = nodes.filter(
    ({ name, succeededAt }) =>
      !urgent.includes(name) && succeededAt !== standings.find((one) => one.name === name)?.succeededAt,
  )
  const parts = history.flatMap((entry) => [entry, ...(entry.earlier ?? [])].map((part) => ({ ...entry, ...part })))
  const outdated = parts.filter(
    (one) => one.change !== 'urgent' && one.nodes.some(({ outcome }) => outcome === 'Outdated'),
  )
  const keys = parts.map(({ run, endedAt, verdict }) => `${run} ${endedAt} ${verdict}`)
  return [
    differing.length > 0 && `status and status --change disagree about ${differing.map(({ name }) => name)}`,
    outdated.length > 0 &&
      !faults.some(({ kind }) => /edited|rewritten|badScript/.test(kind)) &&
      'the history has outdated nodes, although the command was never changed',
    parts.some(({ change }) => change !== 'scheduled' && change !== 'urgent') && 'the history has an unknown change',
    new Set(keys).size < keys.length && 'the history has a part twice',
  ]
}

export const untruthsInChannels = (night: Night, month: Month): Findings => [
  ...(night.exit === 'Killed' ? [] : [...untruthsInVerdicts(night), ...untruthsInMessages(night)]),
  ...untruthsInStores(night, month),
]

/** The urgent change of another person may be what holds the schedule, or what has left a node cordoned. */
const isHeldByUrgent = (nights: readonly Night[], index: number): boolean =>
  (nights.slice(0, index).findLast(({ urgent }) => urgent)?.urgent?.exit ?? 'Ok') !== 'Ok'

export function adviceWorks(night: Night, index: number, nights: readonly Night[]): Findings {
  const { printed = night.words, words, isPasted, exit, cordoned } = night
  const isCalm = (one: Night | undefined, at: number): boolean =>
    one?.faults.length === 0 && nights[at - 1]?.isAnswered === true && !isHeldByUrgent(nights, at)
  const dropped = ['--window', '--notify'].filter(
    (flag) => `${valuesOfFlag(printed, flag)}` !== `${valuesOfFlag(words, flag)}` && !printed.includes('--abort'),
  )
  const isMended = isCalm(night, index)
  return [
    dropped.length > 0 && `the printed line drops ${dropped}`,
    isPasted &&
      (exit === 'Invalid' || (exit === 'Refused' && isMended)) &&
      `the printed line is refused: ${night.output.slice(-300)}`,
    isPasted && isMended && exit === 'Ok' && cordoned.length > 0 && `the printed line leaves ${cordoned} cordoned`,
    isMended && isCalm(nights[index - 1], index - 1) && hasPaged(night) && 'two lines have not ended the trouble',
  ]
}

/** A killed process, a late or early start and a corrected command are no reason to refuse a later night. */
export function noNeedlessPerson(night: Night, index: number, nights: readonly Night[]): Findings {
  const hasCause =
    hasAny(night, 'frozen', 'crashes', 'crashesOnNode', 'badScript', 'dying') || isHeldByUrgent(nights, index)
  return [
    night.exit === 'Refused' &&
      !hasCause &&
      !night.isPasted &&
      `a night is refused for nothing: ${night.output.slice(-300)}`,
    night.exit === 'Postponed' && night.endedAt < night.opens && 'a night does not wait for its window',
  ]
}
