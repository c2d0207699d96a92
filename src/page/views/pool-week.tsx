/** Draws a pool's week: its requests, its warm members, and the forecast for the next day. */
import { describeForecast, type PoolUsage } from '../../wording/describe-usage.ts'
import type { Item } from '../live.ts'
import { Legend, TimeAxis } from '../parts/chart.tsx'
import { Card } from '../parts/layout.tsx'
import { momentOf } from '../time.ts'

type Hours = NonNullable<PoolUsage['week']>

const HOUR_MS = 3_600_000
/** A shorter period would only repeat the chart of the usage. */
const MIN_HOURS = 24

function describeHour({ from, requests, idle, forecast }: Hours[number]): string {
  const parts = [
    requests !== undefined && `${requests} requests, ${idle} warm`,
    forecast !== undefined && `a forecast of ${forecast}`,
  ]
  return `${momentOf(from)}: ${parts.filter(Boolean).join(', ')}`
}

export function Week({ hours, forecast }: { hours: Hours; forecast: Item<'pools'>['forecast'] }) {
  const [first] = hours
  if (first === undefined || hours.length <= MIN_HOURS) return null
  const mostRequests = Math.max(1, ...hours.map(({ requests = 0 }) => requests))
  // The scale ends above the highest line, which would otherwise lie on the chart's edge.
  const mostMembers = 1 + Math.floor(Math.max(1, ...hours.flatMap(({ idle = 0, forecast: size = 0 }) => [idle, size])))
  const lineOf = (field: 'idle' | 'forecast'): string =>
    hours
      .flatMap(({ [field]: value }, x) =>
        value === undefined ? [] : [x, x + 1].map((at) => `${at},${1 - value / mostMembers}`),
      )
      .join(' ')
  const isForecast = hours.some((hour) => hour.forecast !== undefined)
  return (
    <Card title="Week" about={forecast && `The forecast is ${describeForecast(forecast)}`}>
      <div class="plot">
        <div class="scale">
          <span style={{ flexGrow: 1 }}>{mostMembers}</span>
          <span>0</span>
        </div>
        <svg
          role="img"
          aria-label={`The week: at most ${mostRequests} requests in an hour, and fewer than ${mostMembers} warm members`}
          viewBox={`0 0 ${hours.length} 1`}
          preserveAspectRatio="none"
        >
          {hours.map((hour, x) => (
            <g key={hour.from}>
              <title>{describeHour(hour)}</title>
              <rect x={x} width={1} y={0} height={1} style={{ fill: 'transparent' }} />
              <rect
                class="held"
                x={x + 0.1}
                width={0.8}
                y={1 - (hour.requests ?? 0) / mostRequests}
                height={(hour.requests ?? 0) / mostRequests}
              />
            </g>
          ))}
          <polyline class="good" points={lineOf('idle')} />
          <polyline class="limit" points={lineOf('forecast')} />
        </svg>
        <TimeAxis from={first.from} durationMs={hours.length * HOUR_MS} />
        <Legend
          tones={{
            [`Requests, up to ${mostRequests} in an hour`]: 'held',
            'Warm members': 'good line',
            ...(isForecast && { [forecast ? 'Forecast' : 'What a forecast would keep warm']: 'line' }),
          }}
        />
      </div>
    </Card>
  )
}
