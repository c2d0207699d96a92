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
    object(
      'While set, Kobe takes no further node down. Nodes in progress are finished, and a scale-up can still start.',
      {
        reason: name('Reason for the freeze.', { maxLength: 1024 }),
      },
    ),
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
      'Maintenance windows. An automatic operation starts a batch only if a window stays open for at least another `nodeTimeout`. Default: always open.',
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
      'How long an earlier wave must be up to date and healthy before a later one starts. If the earlier and the later cluster set different values, the longer applies. Default: 1m.',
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
      'If automatic restarts or updates are due but no node is finished for this long, or for a whole maintenance window, Kobe sends the notification `Blocked`. Default: 12h.',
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

const WaitingSchema = object(
  'Automatic restarts or updates that are due. Also present while the cluster cannot be read.',
  {
    nodes: count('Nodes that wait for a restart or an update.'),
    since: timestamp('When nodes began to wait for a restart or an update.'),
    stall: optional(
      object(
        'The current period in which automatic work makes no progress. It begins while a maintenance window is open, and ends when a node is finished.',
        {
          since: timestamp('When progress stopped.'),
          reason: name('What automatic work last waited for while a maintenance window was open.', { maxLength: 64 }),
          message: text('Details of `reason`.', { maxLength: 2048 }),
          spansOpening: optional(flag('Whether a maintenance window has opened since progress stopped.')),
          blocked: optional(
            flag('Whether no node has been finished for a whole maintenance window or for `policy.blockedAfter`.'),
          ),
        },
      ),
    ),
  },
)

export const PolicyStatusSchema = object(
  'The state of automatic updates and restarts. Present if `spec.policy` enables either, or if the cluster is in a fleet.',
  {
    observedGeneration: longCount('The `metadata.generation` this was computed from.'),
    reason: name('Stable reason code.', { maxLength: 64 }),
    message: text('What is outdated, and what the next operation waits for.', { maxLength: 2048 }),
    target: name('Hash of the desired settings, version and maximum age.', { maxLength: 64 }),
    targetSince: timestamp('When Kobe first saw the current desired settings, version and maximum age.'),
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
    nextWindow: optional(
      timestamp(
        'When the next maintenance window opens that lasts at least `nodeTimeout`, the time that a batch may take. Absent while a batch may start.',
      ),
    ),
    attempt: optional(
      object('The latest automatic operation for the current desired settings.', {
        number: count('Sequence number of the operation, which is part of its name.'),
        failures: count('Consecutive operations that failed or changed nothing.'),
        retryAt: optional(
          timestamp('Earliest time at which Kobe tries the same settings again. Set when the operation has ended.'),
        ),
        reading: optional(
          name(
            'Hash of what the provider reported when a machine failed to apply its settings. Kobe does not retry until that report or the settings change.',
            {
              maxLength: 64,
            },
          ),
        ),
        result: optional(text('How the operation ended.', { maxLength: 1024 })),
      }),
    ),
  },
)

export type FleetState = (typeof FLEET_STATES)[number]
export type RotationPolicy = Static<typeof PolicySchema>
export type MaintenanceWindow = Static<typeof WindowSchema>
export type PolicyStatus = Static<typeof PolicyStatusSchema>
