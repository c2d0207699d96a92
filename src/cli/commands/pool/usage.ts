/** Defines `kobe pool usage`. */

import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Answer } from '../../../client/operations.ts'
import { defineCommand, stringOption } from '../../define-command.ts'
import { POOL_ARGUMENT, poolArgument } from '../../pools/choose-pool.ts'
import { usageError } from '../../user-error.ts'

type Hours = Answer<'getPoolHours'>

const IDLE_MEMBERS = '(idle members)'

function tableOf(hours: Hours, byDay: boolean, digits: number): string[][] {
  const rowsOf = ({ teams, idleHours }: Pick<Hours, 'teams' | 'idleHours'>): string[][] => [
    ...teams.map(({ team, heldHours }) => [team, heldHours.toFixed(digits), (0).toFixed(digits)]),
    [IDLE_MEMBERS, (0).toFixed(digits), idleHours.toFixed(digits)],
  ]
  const header = ['team', 'held hours', 'idle hours']
  if (!byDay) return [header, ...rowsOf(hours)]
  return [['day', ...header], ...hours.days.flatMap((one) => rowsOf(one).map((row) => [one.day, ...row]))]
}

/** A team's name may come from a token, and a spreadsheet would run it if it began like a formula. */
function csvCell(text: string): string {
  const safe = /^[-=+@\s]/.test(text) ? `'${text}` : text
  return /[",;\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
}

function remarksOn({ from, completeSince, wasDamaged, hasAllTeams }: Hours): string[] {
  const cause = wasDamaged ? ', because Kobe found the earlier one damaged. The hours before that are lost' : ''
  return [
    ...(completeSince > `${from}T00:00:00Z` ? [`The record begins at ${completeSince}${cause}.`] : []),
    ...(hasAllTeams ? [] : ['These are the hours of your own team. To see all teams, you need `view` under `leases`.']),
  ]
}

export const usageCommand = defineCommand({
  details: 'Running leases count until now. Days are in UTC, and Kobe keeps the last 100.',
  examples: [
    ['kobe pool usage ci-small --by team', 'the last 30 days'],
    ['kobe pool usage ci-small --by day --csv', 'each team on each day, for a spreadsheet'],
  ],
  args: [POOL_ARGUMENT],
  options: [
    {
      flags: '--by <what>',
      description: 'print a row for each team, or for each team and day (default: team)',
      choices: ['team', 'day'],
    },
    { flags: '--from <date>', description: 'the first day, such as 2027-01-01 (default: the period has 30 days)' },
    { flags: '--to <date>', description: 'the last day (default: today)' },
    { flags: '--csv', description: 'print the table as CSV' },
  ],
  async run(context, input) {
    const { output, call, format } = context
    const { csv, by } = input.options
    if (csv && (format === 'json' || format === 'yaml'))
      throw usageError(`--csv cannot be combined with -o ${format}`, 'remove one of them')
    const name = await poolArgument(context, input, 'usage')
    const query = omitUndefined<{ from?: string; to?: string }>({
      from: stringOption(input, 'from'),
      to: stringOption(input, 'to'),
    })
    return await output.result(await call('getPoolHours', { params: { name }, query }), (hours) => {
      const [header = [], ...rows] = tableOf(hours, by === 'day', csv ? 4 : 2)
      if (csv)
        output.lines([header.map((title) => title.replace(' ', '_')), ...rows].map((row) => row.map(csvCell).join(',')))
      else {
        output.line(`Pool ${name}, from ${hours.from} to ${hours.to} in UTC`)
        output.table(
          header.map((title) => title.toUpperCase()),
          rows,
        )
      }
      for (const remark of remarksOn(hours)) output.note(remark)
    })
  },
})
