/** Draws a pool's week: its requests, its warm members, and what it will keep warm during the next day. */
import type { ComponentChildren } from 'preact'
import { plural } from '../../base/plural.ts'
import { describeForecast, type PoolUsage } from '../../wording/describe-usage.ts'
import type { Item } from '../live.ts'
import { Legend } from '../parts/chart.tsx'
import { Card } from '../parts/layout.tsx'

type Hours = NonNullable<PoolUsage['week']>
type Hour = Hours[number]

const HOUR_MS = 3_600_000
/** The past of a younger pool would only repeat the chart of the usage. */
const MIN_PAST_HOURS = 24
/** Up to this length, the axis marks times of day. A longer one has room only for its days. */
const MAX_HOURS_WITH_TIMES = 60

const WEEKDAY = new Intl.DateTimeFormat(undefined, { weekday: 'short' })
const CLOCK = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })
const dayAndTime = (at: string): string => `${WEEKDAY.format(new Date(at))} ${CLOCK.format(new Date(at))}`

function describeHour({ from, requests, idle, warm }: Hour): string {
  const past = requests !== undefined && `${plural(requests, 'request')}, ${idle} warm`
  return `${dayAndTime(from)}: ${past || `${warm} will be warm`}`
}

interface WeekProps {
  readonly hours: Hours
  /** The time of the report. */
  readonly at: string
  readonly forecast: Item<'pools'>['forecast']
}

export function Week({ hours, at, forecast }: WeekProps) {
  const [first] = hours
  const past = hours.filter(({ requests }) => requests !== undefined)
  if (first === undefined || (past.length <= MIN_PAST_HOURS && forecast === undefined)) return null
  const now = (Date.parse(at) - Date.parse(first.from)) / HOUR_MS
  const showsSaving = forecast === undefined && hours.some((hour) => hour.forecast !== undefined)
  const mostRequests = Math.max(1, ...past.map(({ requests = 0 }) => requests))
  const mostWarm = Math.max(1, ...hours.flatMap(({ idle = 0, warm = 0, forecast: size = 0 }) => [idle, warm, size]))
  const top = Math.ceil(mostWarm)
  const lineOf = (field: 'idle' | 'warm' | 'forecast'): string =>
    hours
      .flatMap(({ [field]: value }, x) => {
        const edges = [x, x + 1].map((edge) => (field === 'idle' ? Math.min(edge, now) : Math.max(edge, now)))
        return value === undefined ? [] : edges.map((edge) => `${edge},${top - value}`)
      })
      .join(' ')
  return (
    <Card title="Week" about={forecast && `The forecast is ${describeForecast(forecast)}`}>
      <div class="plot week">
        <Series hours={hours} now={now} top={mostRequests} title="Requests in an hour">
          {past.map(({ from, requests = 0 }, x) => (
            <rect key={from} class="held" x={x + 0.1} width={0.8} y={mostRequests - requests} height={requests} />
          ))}
        </Series>
        <Series hours={hours} now={now} top={top} title="Warm members">
          <polyline class="good" points={lineOf('idle')} />
          <polyline class="good limit" points={lineOf('warm')} />
          {showsSaving && <polyline class="held limit" points={lineOf('forecast')} />}
        </Series>
        <Days hours={hours} now={now} />
        <Legend
          tones={{
            'Were warm': 'good line',
            'Will be warm': 'good line dashed',
            ...(showsSaving && { 'What a forecast would keep warm': 'held line dashed' }),
          }}
        />
      </div>
      <NextDay hours={hours.filter(({ warm }) => warm !== undefined)} />
    </Card>
  )
}

interface Axis {
  readonly hours: Hours
  /** The present, in hours after the chart's beginning. */
  readonly now: number
}

const Series = ({
  hours,
  now,
  top,
  title,
  children,
}: Axis & { top: number; title: string; children: ComponentChildren }) => (
  <>
    <h3 class="label">{title}</h3>
    <div class="scale">
      <span style={{ flexGrow: 1 }}>{top}</span>
      <span>0</span>
    </div>
    <svg
      role="img"
      aria-label={`${title}: at most ${top}`}
      viewBox={`0 0 ${hours.length} ${top}`}
      preserveAspectRatio="none"
    >
      {children}
      <polyline class="now" points={`${now},0 ${now},${top}`} />
      {hours.map((hour, x) => (
        <rect key={hour.from} x={x} width={1} y={0} height={top} style={{ fill: 'transparent' }}>
          <title>{describeHour(hour)}</title>
        </rect>
      ))}
    </svg>
  </>
)

/** Marks the local midnights with their weekdays. A short chart also gets its noons. */
function Days({ hours, now }: Axis) {
  const every = hours.length > MAX_HOURS_WITH_TIMES ? 24 : 12
  const ticks = hours.flatMap(({ from }, x) => {
    const hour = new Date(from).getHours()
    // A label begins at its mark, and so needs room after it.
    const fits = x < hours.length * 0.9
    return hour % every === 0 && fits ? { x, text: (hour === 0 ? WEEKDAY : CLOCK).format(new Date(from)) } : []
  })
  const left = (x: number) => ({ left: `${(100 * x) / hours.length}%` })
  return (
    <div class="days" aria-hidden="true">
      {ticks.map(({ x, text }) => (
        <span key={x} style={left(x)}>
          {text}
        </span>
      ))}
      <strong style={left(now)}>now</strong>
    </div>
  )
}

/** Says in words what the line of the next day shows, because a phone and a keyboard cannot point at an hour. */
function NextDay({ hours }: { hours: Hours }) {
  const changes = hours.filter(({ warm }, at) => warm !== hours[at - 1]?.warm)
  if (changes.length === 1) return <p>The pool keeps {changes[0]?.warm} warm now, and for the next day.</p>
  return (
    <table class="next-day">
      <caption>Warm members during the next day</caption>
      <tbody>
        {changes.map(({ from, warm }, at) => (
          <tr key={from}>
            <th scope="row">{at === 0 ? 'Now' : `From ${dayAndTime(from)}`}</th>
            <td>{warm}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
