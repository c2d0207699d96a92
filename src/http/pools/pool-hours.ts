/** Defines and builds the response of `GET /v1/pools/:name/hours`. */
import { type Static, Type } from '@sinclair/typebox'
import { flag, object, optional, text } from '../../api/field.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { DAY_MS } from '../../base/day.ts'
import { teamKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { HOUR_SECONDS, MAX_DAYS, MAX_TEAMS, OTHER_TEAMS } from '../../core/usage/history.ts'
import type { DayOfUse, History } from '../../core/usage/record.ts'
import { ApiError } from '../errors.ts'
import { array, count } from '../server/schema.ts'

const DEFAULT_DAYS = 30

export const HoursQuery = Type.Object({
  from: optional(text(`The first day in UTC, as \`YYYY-MM-DD\`. Default: the period has ${DEFAULT_DAYS} days.`)),
  to: optional(text('The last day. Default: today.')),
})
export type HoursQuery = Static<typeof HoursQuery>

const hours = (description: string) => Type.Number({ description })

const SUMS = {
  teams: array(
    'The largest first.',
    object('The time of one team, with the leases that are still running.', {
      team: text(
        `Its name, or \`POLICY/IDENTITY\` for a caller without a team. Teams beyond the first ${MAX_TEAMS} count as \`${OTHER_TEAMS}\`.`,
      ),
      heldSeconds: count('The time for which its leases held a cluster, added up.'),
      heldHours: hours('The same in hours.'),
    }),
  ),
  idleHours: hours('The time that members spent Ready without a lease, added up. It belongs to no team.'),
}

export const PoolHours = object(
  'The hours of a pool.',
  {
    from: text('The first day.'),
    to: text('The last day.'),
    completeSince: text('The record lacks what came before this time (RFC 3339).'),
    wasDamaged: flag('True if the record lacks earlier hours because it was found damaged.'),
    hasAllTeams: flag('False if you may see only your own team.'),
    ...SUMS,
    days: array('The days that have any hours, oldest first.', object('One day.', { day: text('Its date.'), ...SUMS })),
  },
  { title: 'PoolHours' },
)
export type PoolHours = Static<typeof PoolHours>

const dateOf = (day: number): string => formatTimestamp(day * DAY_MS).slice(0, 10)
const toHours = (seconds: number): number => Number((seconds / HOUR_SECONDS).toFixed(4))

const invalid = (field: string, detail: string): ApiError => new ApiError('invalid_period', { field, detail })

function dayIn(query: HoursQuery, field: keyof HoursQuery): number | undefined {
  const date = query[field]
  if (date === undefined) return undefined
  const day = Date.parse(`${date}T00:00:00Z`) / DAY_MS
  if (Number.isInteger(day) && dateOf(day) === date) return day
  throw invalid(field, `${field} must be a day of the calendar, written like 2027-01-31`)
}

function sumsOf(days: readonly DayOfUse[], maySee: (team: string) => boolean): Pick<PoolHours, keyof typeof SUMS> {
  const held = Map.groupBy(
    days.flatMap(({ heldSeconds }) => heldSeconds).filter(([team]) => maySee(team)),
    ([team]) => team,
  )
  const teams = [...held].map(([key, own]) => {
    const heldSeconds = own.reduce((sum, [, seconds]) => sum + seconds, 0)
    return { team: key.replace(/^\//, ''), heldSeconds, heldHours: toHours(heldSeconds) }
  })
  const idleSeconds = days.flatMap((one) => one.idleSeconds).reduce((sum, seconds) => sum + seconds, 0)
  return { teams: teams.sort((a, b) => b.heldSeconds - a.heldSeconds), idleHours: toHours(idleSeconds) }
}

/** @throws ApiError if the period is not valid, or begins before the days that Kobe keeps. */
export function poolHours(history: History, query: HoursQuery, principal: Principal, nowMs: number): PoolHours {
  const today = Math.floor(nowMs / DAY_MS)
  const oldest = today - MAX_DAYS + 1
  const to = dayIn(query, 'to') ?? today
  const from = dayIn(query, 'from') ?? Math.max(Math.min(oldest, to), to - DEFAULT_DAYS + 1)
  if (from > to) throw invalid('from', `the period begins on ${dateOf(from)}, after its end on ${dateOf(to)}`)
  if (from < oldest)
    throw invalid('from', `Kobe keeps the hours of ${MAX_DAYS} days; ask for ${dateOf(oldest)} or later`)
  const hasAllTeams = principal.rule.leases?.includes('view') === true
  const maySee = (team: string): boolean => hasAllTeams || team === teamKey(principal)
  const days = history.days.filter(({ day }) => from <= day && day <= to)
  return {
    from: dateOf(from),
    to: dateOf(to),
    hasAllTeams,
    ...sumsOf(days, maySee),
    completeSince: formatTimestamp(Math.max(history.since * 1000, oldest * DAY_MS)),
    wasDamaged: history.isAfterDamage === true && history.since * 1000 > from * DAY_MS,
    days: days.map((one) => ({ day: dateOf(one.day), ...sumsOf([one], maySee) })),
  }
}
