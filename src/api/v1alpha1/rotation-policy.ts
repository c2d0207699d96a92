/** Defines `spec.policy` of a ManagedCluster, which says when node operations may run, and the status fields that report on it. */

import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  duration,
  flag,
  list,
  longCount,
  name,
  object,
  optional,
  text,
  timestamp,
  withRules,
} from '../field.ts'
import { WORKLOAD_SELECTOR } from './health-check.ts'

export const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'] as const
export const POLICY_MODES = ['Manual', 'Automatic'] as const
export const FLEET_STATES = ['Healthy', 'Starting', 'Rolling', 'Unhealthy', 'Unknown'] as const
export const MAX_LISTED_FREEZES = 16

const TIME_OF_DAY = { pattern: '^([01][0-9]|2[0-3]):[0-5][0-9]$', maxLength: 5 }

const WindowSchema = object('A weekly maintenance window, in local time.', {
  days: optional(
    list('The days on which it opens. Default: every day.', choice(WEEKDAYS, 'Weekday.'), { minItems: 1, maxItems: 7 }),
  ),
  start: text('Opening time, `HH:MM`.', TIME_OF_DAY),
  end: text('Closing time, `HH:MM`. If it is not after `start`, the window closes on the next day.', TIME_OF_DAY),
  timeZone: optional(name('IANA time zone, such as `Europe/Berlin`. Default: UTC.', { maxLength: 64 })),
})

const ExceptionSchema = withRules(
  object('A period without maintenance.', {
    start: timestamp('When the period begins, in RFC 3339 with an offset.'),
    end: timestamp('When maintenance is allowed again.'),
    reason: optional(name('A reason, shown in the status during the period.', { maxLength: 256 })),
  }),
  [
    {
      rule: 'self.start < self.end',
      message: 'end must be after start',
      reason: 'FieldValueInvalid',
      fieldPath: '.end',
    },
  ],
)

const SIGNALS = { maxItems: 16 }
const SIGNAL_KEY = { maxLength: 317, pattern: '^[A-Za-z0-9][-A-Za-z0-9_./]*$' }

const RestartsSchema = object('Restarts that nodes request, as after a kernel update. Independent of `mode`.', {
  enabled: flag(
    'Whether Kobe restarts nodes that request it, within the maintenance windows. A node asks through its provider (a marker file), the condition `RebootRequired` or the annotation `kobe.kunobi.ninja/restart-required`.',
  ),
  conditions: optional(
    list('Further Node conditions that request a restart when True.', name('Condition type.', SIGNAL_KEY), SIGNALS),
  ),
  annotations: optional(
    list(
      'Further Node annotations that request a restart, unless their value is `false`.',
      name('Annotation key.', SIGNAL_KEY),
      SIGNALS,
    ),
  ),
})

export const PolicySchema = object('When operations start and may proceed.', {
  freeze: optional(
    object('While set, nothing new starts except a scale-up; work in progress finishes.', {
      reason: name('Reason for the freeze.', { maxLength: 1024 }),
    }),
  ),
  mode: optional(
    choice(
      POLICY_MODES,
      '`Manual` (default): operations start on request only. `Automatic`: also when nodes are outdated by their settings, image, `version` or `maxNodeAge`.',
    ),
  ),
  version: optional(
    name('The desired Kubernetes version. Automatic mode upgrades nodes that run an older one.', {
      pattern: '^v?[0-9]+\\.[0-9]+\\.[0-9]+([-+][-+.0-9A-Za-z]+)?$',
      maxLength: 64,
    }),
  ),
  maxNodeAge: optional(duration('Automatic mode replaces nodes older than this.')),
  restarts: optional(RestartsSchema),
  startFirst: optional(
    object(
      'Deployments whose new pod must be Ready before a drain stops the old one. `{}` selects all. The annotation `kobe.kunobi.ninja/start-first` of a Deployment takes precedence.',
      WORKLOAD_SELECTOR,
    ),
  ),
  windows: optional(
    list(
      'Maintenance windows. An automatic operation starts a batch only if a window stays open for `nodeTimeout`. Default: always open.',
      WindowSchema,
      { maxItems: 32 },
    ),
  ),
  exceptions: optional(list('Periods in which every window is closed.', ExceptionSchema, { maxItems: 64 })),
  wave: optional(
    count('Order among the clusters with the same `kobe.kunobi.ninja/fleet` label; lower waves go first. Default: 0.'),
  ),
  bakeTime: optional(
    duration(
      'How long an earlier wave must be up to date and healthy before a later one starts. If two clusters differ, the longer value applies. Default: 1m.',
    ),
  ),
  maxUnavailableClusters: optional(
    count(
      'No automatic operation starts or continues while this many other clusters of the fleet are rolling or unhealthy. The lowest value in the fleet applies to all of its clusters. Default: no limit.',
      { minimum: 1 },
    ),
  ),
  blockedAfter: optional(
    duration(
      'Automatic work is reported as blocked if it finishes no node for this long, or for a whole window. Default: 12h.',
    ),
  ),
})

export const FreezesStatusSchema = list(
  'The ConfigMaps that freeze this cluster.',
  object('One freeze object.', {
    name: name('Name of the ConfigMap.', { maxLength: 253 }),
    reason: text('Reason for the freeze.', { maxLength: 1024 }),
    requestedBy: optional(text('Who requested it, if the object says so.', { maxLength: 1024 })),
    since: optional(timestamp('When the object was created.')),
  }),
  { maxItems: MAX_LISTED_FREEZES },
)

const WaitingSchema = object('Automatic work that is due. Also present while the cluster cannot be read.', {
  nodes: count('Nodes that wait for a restart or an update.'),
  since: timestamp('Since when some node has been waiting.'),
  stall: optional(
    object('The time without progress. It begins while a window is open, and ends when a node is finished.', {
      since: timestamp('When it began.'),
      reason: name('What the work last waited for while a window was open.', { maxLength: 64 }),
      message: text('Details of `reason`.', { maxLength: 2048 }),
      spansOpening: optional(flag('Whether a window has opened in this time.')),
      blocked: optional(flag('Whether the stall has lasted for a whole window or for `policy.blockedAfter`.')),
    }),
  ),
})

export const PolicyStatusSchema = object(
  'What the policy is doing. Present in automatic mode, with `restarts` and in a fleet.',
  {
    observedGeneration: longCount('The `metadata.generation` this was computed from.'),
    reason: name('Stable reason code.', { maxLength: 64 }),
    message: text('What is outdated, and what the next operation waits for.', { maxLength: 2048 }),
    target: name('Hash of the desired settings, version and maximum age.', { maxLength: 64 }),
    targetSince: timestamp('When `target` was first seen.'),
    settledSince: optional(timestamp('Since when the cluster has been up to date and healthy.')),
    fleetState: optional(
      choice(
        FLEET_STATES,
        "The cluster's state in its fleet. Every state but `Healthy` counts against `maxUnavailableClusters`.",
      ),
    ),
    restarting: optional(
      flag('In a fleet: whether a restart is due or running, which delays the restarts of later waves.'),
    ),
    restartedAt: optional(timestamp('In a fleet: when the last restart was finished.')),
    waiting: optional(WaitingSchema),
    nextWindow: optional(timestamp('When the next window that is long enough opens. Absent while one is open.')),
    attempt: optional(
      object('The latest automatic operation for this target.', {
        number: count('Sequence number, which is part of its name.'),
        failures: count('Consecutive operations that failed or changed nothing.'),
        retryAt: optional(
          timestamp('Earliest start of the next operation for the same target. Set when this one has ended.'),
        ),
        reading: optional(
          name('Hash of what the provider reported when a machine failed to apply its settings.', {
            maxLength: 64,
          }),
        ),
        result: optional(text('How it ended.', { maxLength: 1024 })),
      }),
    ),
  },
)

export type FleetState = (typeof FLEET_STATES)[number]
export type RotationPolicy = Static<typeof PolicySchema>
export type MaintenanceWindow = Static<typeof WindowSchema>
export type PolicyStatus = Static<typeof PolicyStatusSchema>
