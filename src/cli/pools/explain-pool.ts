/** Implements `kobe explain pool`. It prints any problem and the progress of an upgrade first, then the pool's usage, then its members. */
import { plural } from '../../base/plural.ts'
import { shortDuration } from '../../base/short-duration.ts'
import { someOf } from '../../base/some-of.ts'
import type { Answer } from '../../client/api.ts'
import { KobeError } from '../../client/errors.ts'
import {
  describeCause,
  describeForecast,
  describeSaving,
  describeSize,
  describeSuggestion,
  type PoolUsage,
  periodMs,
  usageFigures,
} from '../../wording/describe-usage.ts'
import type { CommandContext } from '../define-command.ts'
import { clockTime } from '../terminal/live/elapsed.ts'
import type { Output } from '../terminal/output.ts'
import { printCauses, shownNotes } from '../terminal/planner-notes.ts'

type PoolExplanation = Answer<'explainPool'>
type MemberExplanation = PoolExplanation['members'][number]

const SOURCES = [
  ['spec', "the pool's cluster template"],
  ['operator', 'KOBE_SYNC_IMAGE; backend vkobe only'],
  ['bootstraps', 'content of the BootstrapConfigs'],
  ['workload', 'what the backend would create now'],
] as const

export async function explainPool(context: CommandContext, name: string): Promise<undefined> {
  const { output, call } = context
  const pool = await call('explainPool', { params: { name } })
  // A failure to read the usage does not fail the command. The explanation comes from the operator's caches, and is
  // needed most when the host does not answer.
  const usage = await call('getPoolUsage', { params: { name } }, { maxRetries: 0, timeoutMs: 10_000 }).catch(
    (error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      output.note(`kobe: the pool's usage could not be read: ${error.message}`)
      return undefined
    },
  )
  return await output.result({ ...pool, usage }, () => printPool(context, pool, usage))
}

function printPool({ output, format }: CommandContext, pool: PoolExplanation, usage: PoolUsage | undefined): void {
  const { name, stalled, notice, members, notes = [] } = pool
  const cause = stalled ?? notice
  output.line(`Pool       ${name}`)
  if (cause !== undefined) output.wrap(stalled ? 'Stalled    ' : 'Notice     ', `${cause.reason}: ${cause.message}`)
  printSize(output, pool)
  printUpgrade(output, members)
  printCauses(output, shownNotes(notes, format === 'wide'), [cause?.reason])
  if (usage !== undefined)
    printUsage(
      output,
      usage,
      members.every(({ changes }) => changes.length === 0),
    )
  output.line()
  output.line(`Spec hash  ${pool.specHash ?? 'not computed yet'}`)
  if (members.length === 0) output.line('No members.')
  else output.table(['MEMBER', 'PHASE', 'SPEC HASH', 'STATE', 'CHANGED'], members.map(memberRow))
  if (format === 'wide')
    output.section(
      ['SOURCE', 'DIGEST', 'MEANING'],
      SOURCES.map(([source, meaning]) => [source, String(pool.sources?.[source] ?? '-'), meaning]),
    )
}

function printSize(output: Output, { schedule, forecast }: PoolExplanation): void {
  if (forecast !== undefined) output.wrap('Forecast   ', describeForecast(forecast))
  if (schedule === undefined) return
  output.wrap(
    'Size       ',
    describeSize(schedule, (at) => clockTime(at, Date.now())),
  )
  for (const window of schedule.windows) output.wrap('Schedule   ', window)
}

function printUpgrade(output: Output, members: readonly MemberExplanation[]): void {
  const outdated = members.filter(({ state }) => state === 'drifted')
  if (outdated.length === 0) return
  const leased = outdated.filter(({ phase }) => phase === 'Leased').length
  output.line(`Outdated   ${outdated.length} of ${plural(members.length, 'member')}, ${leased} of them leased`)
  for (const change of new Set(outdated.flatMap(({ changes }) => changes.map(changeText)))) {
    const affected = outdated.filter(({ changes }) => changes.map(changeText).includes(change))
    output.wrap('Change     ', `${change} (${someOf(affected.map(({ name }) => name))})`)
  }
}

function printUsage(output: Output, usage: PoolUsage, withChange: boolean): void {
  const { from, causes, suggestions, lastChange } = usage
  const label = (name: string): string => `  ${name}`.padEnd(18)
  output.line()
  output.line(`Usage in the last ${shortDuration(periodMs(usage))}, since ${clockTime(from, Date.now())}`)
  for (const [name, value, details] of usageFigures(usage)) output.wrap(label(name), `${value} (${details})`)
  for (const cause of causes) output.wrap(label('Cause'), describeCause(cause))
  const saving = describeSaving(usage)
  if (saving) output.wrap(label('Forecast'), saving)
  if (lastChange && withChange)
    output.wrap(label('Last change'), `${lastChange.fields.join(', ')} (at ${clockTime(lastChange.at, Date.now())})`)
  for (const suggestion of suggestions) {
    const { advice, effect } = describeSuggestion(suggestion, usage)
    output.line()
    output.wrap('', advice, 'strong')
    output.wrap('', effect)
    output.line(`  ${suggestion.command}`)
  }
}

const memberRow = ({ name, phase, specHash, state, changedSources }: MemberExplanation): readonly string[] => [
  name,
  phase,
  specHash ?? '-',
  state === 'drifted' ? 'outdated' : state,
  changedSources.length === 0 ? '-' : changedSources.join(', '),
]

function changeText({ path, before, after }: MemberExplanation['changes'][number]): string {
  if (before === undefined && after === undefined) return `${path} changed`
  return `${path}: ${valueText(before)} -> ${valueText(after)}`
}

const valueText = (value: unknown): string => (value === undefined ? 'nothing' : JSON.stringify(value))
