/** Describes the usage of a pool in words, for both the CLI and the web page. */
import { plural } from '../base/plural.ts'
import { elapsed } from '../base/short-duration.ts'
import type { Answer } from '../client/operations.ts'

export type PoolUsage = Answer<'getPoolUsage'>
type Suggestion = PoolUsage['suggestions'][number]

const seconds = (count: number): string => elapsed(count * 1000)
const shareAtOnce = ({ servedAtOnce, leases }: Suggestion['predicted']): string =>
  `${Math.floor((100 * servedAtOnce) / Math.max(1, leases))}%`

export const periodMs = ({ from, to }: PoolUsage): number => Date.parse(to) - Date.parse(from)

export function usageFigures(usage: PoolUsage): (readonly [name: string, value: string, details: string])[] {
  const { leases, servedAtOnce, waitSeconds, timedOut, cancelled, queued, startSeconds } = usage
  const isAnyBound = leases > timedOut + cancelled + queued
  const idle = [
    'Idle',
    plural(usage.idleHours, 'member hour'),
    startSeconds === undefined ? 'no member was Ready' : `a member starts in ${seconds(startSeconds)}`,
  ] as const
  const peak = [
    'Peak use',
    `${usage.peakLeased} leased`,
    `${usage.peakWanted} wanted, the limit is ${usage.limit}`,
  ] as const
  if (leases === 0) return [['Leases', '0', 'none was requested'], peak, idle]
  return [
    ['Served at once', shareAtOnce(usage), `${servedAtOnce} of ${plural(leases, 'lease')}`],
    [
      'Wait, p95',
      isAnyBound ? seconds(waitSeconds.p95) : '-',
      isAnyBound
        ? `median ${seconds(waitSeconds.median)}, longest ${seconds(waitSeconds.longest)}`
        : 'no lease was bound',
    ],
    ['Timed out', `${timedOut}`, `${cancelled} cancelled, ${queued} still queued`],
    peak,
    idle,
    ...wasteFigure(usage),
  ]
}

const WASTES = { Failed: 'failed', TimedOut: 'timed out', NeverLeased: 'never leased' }

function wasteFigure({ waste = [] }: PoolUsage): (readonly [string, string, string])[] {
  const members = waste.reduce((sum, one) => sum + one.members, 0)
  const parts = waste.map(
    ({ cause, members: count, hours }) => `${count} ${WASTES[cause]}, which took ${plural(hours, 'hour')} to create`,
  )
  return members === 0 ? [] : [['Thrown away', plural(members, 'member'), parts.join('; ')]]
}

/** Says what a forecast would have done for a pool that has none. */
export function describeSaving({ withForecast, idleHours }: PoolUsage): string | undefined {
  if (withForecast === undefined) return undefined
  const saved = Math.round(10 * (idleHours - withForecast.idleHours)) / 10
  const cost = `${plural(Math.abs(saved), 'idle member hour')} ${saved < 0 ? 'more' : 'fewer'}`
  return `With a forecast and a size of at most 1, the pool would have served ${shareAtOnce(withForecast)} at once, with ${cost}.`
}

export const describeForecast = ({ size, servedAtOnce, message }: NonNullable<Answer<'getPool'>['forecast']>): string =>
  `${size} warm, to serve ${servedAtOnce} at once: ${message}`

const OTHER_CAUSES: Readonly<Record<string, string>> = {
  QuotaReached: 'maxConcurrentLeases of an AccessPolicy',
  TeamLimit: 'spec.maxLeasedPerTeam',
  Backoff: 'Members that failed to start',
  HostFull: 'A full host',
  Quarantined: 'Quarantined members',
  Unknown: 'A slow binding or copy',
}

export const describeCause = ({ cause, leases, timedOut }: PoolUsage['causes'][number]): string =>
  `${OTHER_CAUSES[cause] ?? cause} made ${plural(leases, 'lease')} wait${timedOut > 0 ? `, of which ${timedOut} timed out` : ''}.`

const GOALS: Readonly<Record<Suggestion['goal'], string>> = {
  LongerTimeout: 'To let members finish starting',
  ShorterQueue: 'To shorten the queue',
  ServeAtOnce: 'To serve most leases at once',
  FewerIdle: 'To keep fewer members idle',
}

export function describeSuggestion(
  { goal, settings, predicted }: Suggestion,
  usage: PoolUsage,
): { advice: string; effect: string } {
  const changes = settings.map(
    ({ field, from, to }) => `${field} to ${to} (${from === to ? 'its default so far' : `now ${from}`})`,
  )
  return {
    advice: `${GOALS[goal]}, set ${new Intl.ListFormat('en-GB').format(changes)}.`,
    effect: `Predicted: ${shareAtOnce(predicted)} served at once, ${plural(predicted.timedOut, 'timeout')}, a longest wait of ${seconds(predicted.waitSeconds.longest)}, and ${plural(predicted.idleHours, 'idle member hour')} (now ${usage.idleHours}).`,
  }
}

/** Describes the size that a schedule has put in force, such as `2 warm, and 10 from 07:55`. `timeOf` formats a timestamp. */
export function describeSize(
  { size, nextSize, nextChangeAt, fillingFor }: NonNullable<Answer<'getPool'>['schedule']>,
  timeOf: (at: string) => string,
): string {
  const early = fillingFor === undefined ? '' : ` for the window at ${timeOf(fillingFor)}`
  return `${size} warm${early}${nextChangeAt === undefined ? '' : `, and ${nextSize} from ${timeOf(nextChangeAt)}`}`
}
