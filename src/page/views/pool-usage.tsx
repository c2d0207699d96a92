/** Shows how well a pool has served its leases, and the predicted effect of other settings. */

import { shortDuration } from '../../base/short-duration.ts'
import {
  describeCause,
  describeSaving,
  describeSuggestion,
  type PoolUsage,
  periodMs,
  usageFigures,
} from '../../wording/describe-usage.ts'
import { type Item, usePolled } from '../live.ts'
import { Legend, TimeAxis } from '../parts/chart.tsx'
import { Card, Loading, Notice, Remarks } from '../parts/layout.tsx'
import { call } from '../session.ts'
import { momentOf } from '../time.ts'
import { Week } from './pool-week.tsx'

const REFRESH_MS = 15_000

export function Usage({ pool: { name, policy, forecast } }: { pool: Item<'pools'> }) {
  const { answer: usage, problem } = usePolled(
    () => call('getPoolUsage', { params: { name } }),
    () => REFRESH_MS,
    JSON.stringify([policy, forecast?.size]),
  )
  return (
    <>
      <Card title="Usage" about={usage && `The last ${shortDuration(periodMs(usage))}, since ${momentOf(usage.from)}`}>
        {problem && <Notice tone="warn">{problem}</Notice>}
        {usage ? <Figures usage={usage} /> : !problem && <Loading what="the usage" />}
      </Card>
      {usage && <Week hours={usage.week ?? []} at={usage.to} forecast={forecast} />}
    </>
  )
}

function Figures({ usage }: { usage: PoolUsage }) {
  const { causes, suggestions } = usage
  return (
    <>
      <ul class="figures usage">
        {usageFigures(usage).map(([name, value, details]) => (
          <li key={name}>
            <span class="label">{name}</span>
            <strong>{value}</strong>
            <span class="label">{details}</span>
          </li>
        ))}
      </ul>
      <Plot usage={usage} />
      <Remarks lines={[...causes.map(describeCause), ...[describeSaving(usage) ?? []].flat()]} />
      {suggestions.map((suggestion) => {
        const { advice, effect } = describeSuggestion(suggestion, usage)
        return (
          <div key={suggestion.goal} class="lane suggestion">
            <strong>{advice}</strong>
            <p>{effect}</p>
            <code>{suggestion.command}</code>
          </div>
        )
      })}
    </>
  )
}

function Plot({ usage }: { usage: PoolUsage }) {
  const { intervals, limit, peakLeased, peakWanted } = usage
  const highest = Math.ceil(Math.max(1, peakLeased, ...intervals.map(({ idle }) => idle)))
  // The pool's limit is drawn only if it is near the usage, because a far higher limit would flatten the bars.
  const showsLimit = limit <= 2 * highest
  const top = showsLimit ? Math.max(limit, highest) : highest
  // The bars for queued leases are drawn downwards from the zero line.
  const bottom = Math.max(...intervals.map(({ queued }) => queued))
  const idleLine = intervals.map(({ idle }, x) => `${x},${top - idle} ${x + 1},${top - idle}`).join(' ')
  return (
    <div class="plot">
      <div class="scale">
        <span style={{ flexGrow: top }}>{top}</span>
        <span style={{ flexGrow: bottom }}>{(bottom === 0 || Math.min(top, bottom) * 8 > top + bottom) && 0}</span>
        {bottom > 0 && <span>{bottom}</span>}
      </div>
      <svg
        role="img"
        aria-label={`Leases over time: at most ${peakLeased} leased and ${peakWanted} wanted`}
        viewBox={`0 0 ${intervals.length} ${top + bottom}`}
        preserveAspectRatio="none"
      >
        {intervals.map(({ from, leased, queued, idle, timedOut }, x) => (
          <g key={from}>
            <title>{`${momentOf(from)}: ${leased} leased, ${queued} queued, ${idle} idle, ${timedOut} timed out`}</title>
            <rect class={timedOut > 0 ? 'bad' : 'warn'} x={x + 0.1} width={0.8} y={top} height={queued} />
            <rect class="held" x={x + 0.1} width={0.8} y={top - leased} height={leased} />
          </g>
        ))}
        <polyline class="good" points={idleLine} />
        {showsLimit && <polyline class="limit" points={`0,${top - limit} ${intervals.length},${top - limit}`} />}
      </svg>
      <TimeAxis from={usage.from} durationMs={periodMs(usage)} />
      <Legend
        tones={{
          Leased: 'held',
          Queued: 'warn',
          'Queued, with timeouts': 'bad',
          'Idle members': 'good line',
          ...(showsLimit && { Limit: 'line' }),
        }}
      />
    </div>
  )
}
