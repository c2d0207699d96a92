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
import { WINDOW_FIELDS } from './weekly-window.ts'

export const POLICY_MODES = ['Manual', 'Automatic'] as const
export const FLEET_STATES = ['Healthy', 'Starting', 'Rolling', 'Unhealthy', 'Unknown'] as const
export const MAX_LISTED_FREEZES = 16

const WindowSchema = object('A weekly maintenance window, in local time.', WINDOW_FIELDS)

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

const RestartsSchema = object('Restarts that nodes request, as after a kernel update. Works in either `mode`.', {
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
      '`Manual` (default): operations start on request only. `Automatic`: Kobe also starts an operation when nodes differ from their settings, image or `version`, or exceed `maxNodeAge`.',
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
      'Maintenance windows. An automatic operation starts on further nodes only if the open window has at least `nodeTimeout` left. Default: always open.',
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
      'How long clusters with a lower `wave` must be up to date and healthy before this cluster starts. If those clusters set a longer time, their time applies. Default: 1m.',
    ),
  ),
  maxUnavailableClusters: optional(
    count(
      'Automatic operations wait while this many other clusters with the same `kobe.kunobi.ninja/fleet` label are being updated or unhealthy. The lowest value among those clusters applies to all. Default: no limit.',
      { minimum: 1 },
    ),
  ),
  blockedAfter: optional(
    duration(
      'Kobe sends the notification `Blocked` when automatic restarts or updates make no progress for this long, or for a whole maintenance window. Default: 12h.',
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

const WaitingSchema = object('Automatic restarts or updates that are due.', {
  nodes: count('Nodes that wait for a restart or an update.'),
  since: timestamp('When nodes began to wait for a restart or an update.'),
  stall: optional(
    object('Set while automatic restarts or updates make no progress. Kobe clears it when a node is finished.', {
      since: timestamp('When progress stopped.'),
      reason: name('What automatic work last waited for while a maintenance window was open.', { maxLength: 64 }),
      message: text('Details of `reason`.', { maxLength: 2048 }),
      spansOpening: optional(flag('Whether a maintenance window has opened since progress stopped.')),
      blocked: optional(
        flag('Whether no node has been finished for a whole maintenance window or for `policy.blockedAfter`.'),
      ),
    }),
  ),
})

export const PolicyStatusSchema = object('The state of automatic updates and restarts.', {
  observedGeneration: longCount('The `metadata.generation` this was computed from.'),
  reason: name('Stable reason code.', { maxLength: 64 }),
  message: text('What is outdated, and what the next operation waits for.', { maxLength: 2048 }),
  target: name('Hash of the desired settings, version and maximum age.', { maxLength: 64 }),
  targetSince: timestamp('When Kobe first saw the current desired settings, version and maximum age.'),
  settledSince: optional(timestamp('Since when the cluster has been up to date and healthy.')),
  fleetState: optional(
    choice(
      FLEET_STATES,
      'The state that other clusters with the same fleet label see. Any state but `Healthy` counts against `maxUnavailableClusters`.',
    ),
  ),
  restarting: optional(
    flag('Whether a node restart is due or running. Clusters with a higher `policy.wave` then delay their restarts.'),
  ),
  restartedAt: optional(timestamp('When the last restart ended. Set only if the cluster has a fleet label.')),
  waiting: optional(WaitingSchema),
  nextWindow: optional(
    timestamp(
      'When automatic work can next begin: the start of the next maintenance window that lasts at least `nodeTimeout`. Absent if work may begin now.',
    ),
  ),
  attempt: optional(
    object('The latest automatic operation for the current desired settings.', {
      number: count('Sequence number of the operation, which is part of its name.'),
      failures: count('Consecutive operations that failed or changed nothing.'),
      retryAt: optional(timestamp('Earliest time at which Kobe starts another operation for the same settings.')),
      reading: optional(
        name(
          "Hash of the provider's data at the time when a machine failed to get its new settings. Kobe retries only after that data or the settings change.",
          {
            maxLength: 64,
          },
        ),
      ),
      result: optional(text('How the operation ended.', { maxLength: 1024 })),
    }),
  ),
})

export type FleetState = (typeof FLEET_STATES)[number]
export type RotationPolicy = Static<typeof PolicySchema>
export type PolicyStatus = Static<typeof PolicyStatusSchema>
