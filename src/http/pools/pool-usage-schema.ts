/** Defines the response schema of `GET /v1/pools/:name/usage`. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, object, optional, text } from '../../api/field.ts'
import { WASTES } from '../../core/usage/record.ts'
import { SIZING_GOALS } from '../../core/usage/suggest.ts'
import { array, count } from '../server/schema.ts'

const SERVICE = {
  servedAtOnce: count('Leases that were bound within a second.'),
  timedOut: count('Leases that expired in the queue.'),
  waitSeconds: object('The waits of the leases that were bound.', {
    median: count('The median.'),
    p95: count('The 95th percentile.'),
    longest: count('The longest.'),
  }),
  idleHours: Type.Number({ description: 'The time that members spent Ready without a lease, added up.' }),
}

const PREDICTION = { leases: count('Leases in the prediction.'), ...SERVICE }

const WasteView = object('The members that were thrown away for one cause.', {
  cause: choice(WASTES, 'They failed to start, outlasted `creatingTimeout`, or were removed without a lease.'),
  members: count('Their number.'),
  hours: Type.Number({ description: 'The time that their creation took, added up.' }),
})

const HourView = object('One hour.', {
  from: text('Its start (RFC 3339).'),
  requests: optional(count('Leases that were requested in it.')),
  idle: optional(Type.Number({ description: 'The mean number of Ready members.' })),
  forecast: optional(count('The largest size that a forecast expects for it, whether or not the pool has one.')),
  warm: optional(
    count(
      'The most members that the pool will keep Ready in it. For the present hour, this and `forecast` are the sizes now.',
    ),
  ),
})

const CauseView = object('One cause of waits.', {
  cause: text('A field of the pool, such as `spec.maxConcurrentCreates`, or else the reason that the leases gave.'),
  leases: count('Leases that waited because of it.'),
  timedOut: count('Those of them that expired in the queue.'),
})

const SuggestionView = object('One alternative to the current settings.', {
  goal: choice(SIZING_GOALS, 'What it achieves.'),
  settings: array(
    'The fields to change together.',
    object('One field.', {
      field: text('Its path.'),
      from: text('Its current value.'),
      to: text('The suggested value.'),
    }),
  ),
  command: text('A kubectl command that applies them.'),
  predicted: object('How the same leases would have been served.', PREDICTION),
})

const IntervalView = object('One part of the period.', {
  from: text('Its start (RFC 3339).'),
  leased: count('The most leases that were bound at once.'),
  queued: count('The most leases that waited at once.'),
  wanted: count('The most leases that were bound or queued at once.'),
  idle: Type.Number({ description: 'The mean number of Ready members.' }),
  timedOut: SERVICE.timedOut,
})

export const PoolUsage = object(
  'How well a pool has served its leases, for at most a day.',
  {
    from: text('Start of the period (RFC 3339).'),
    to: text('End of the period (RFC 3339).'),
    leases: count('Leases that were requested in it.'),
    ...SERVICE,
    cancelled: count('Leases that ended in the queue without a timeout.'),
    queued: count('Leases that still wait.'),
    peakLeased: IntervalView.properties.leased,
    peakWanted: IntervalView.properties.wanted,
    limit: count('The most members that the pool may have now.'),
    startSeconds: optional(count('The median time that a member took to become Ready.')),
    waste: optional(array('The members that served no lease.', WasteView)),
    withForecast: optional(
      object(
        'How the same leases would have been served with a forecast and a size of at most 1. Absent if the pool has a forecast, or too little history.',
        PREDICTION,
      ),
    ),
    week: optional(array('The last seven days, and the next one.', HourView)),
    causes: array('Why leases waited, the worst first.', CauseView),
    suggestions: array(
      'The cheapest first. Empty if the pool is sized well, or if too little is known.',
      SuggestionView,
    ),
    intervals: array('The period in at most 96 parts.', IntervalView),
    lastChange: optional(
      object('The latest revision, unless it is the first.', {
        at: text('When it was made (RFC 3339).'),
        fields: array('The first ten fields.', text('Its path.')),
      }),
    ),
  },
  { title: 'PoolUsage' },
)
export type PoolUsage = Static<typeof PoolUsage>
