/** Defines the fields of a ClusterPool for scaling, readiness gates, health probes, upgrades, diagnostics and snapshots. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, count, defaulted, duration, flag, list, name, object, optional, text, withRules } from '../field.ts'
import { MAX_REVISIONS } from './pool-revisions.ts'
import { WINDOW_FIELDS } from './weekly-window.ts'

/**
 * The levels of what a member can run, from least to most: only an API server, workloads that become Ready but may be
 * simulated, and real containers.
 */
const MEMBER_RUNTIMES = ['api', 'workloads', 'containers'] as const
type MemberRuntime = (typeof MEMBER_RUNTIMES)[number]

interface GateDefinition {
  readonly passes: string
  readonly required: readonly ('name' | 'namespace' | 'count' | 'url')[]
  readonly needs: MemberRuntime
}

/**
 * The readiness gates that a pool can use. The schema, the docs and the gates that each backend supports are derived
 * from this table. The checks themselves are in `controllers/instance/setup/gates`.
 */
export const GATE_DEFINITIONS = {
  AddonsReady: { passes: 'every addon is applied', required: [], needs: 'api' },
  CRDExists: { passes: 'the CustomResourceDefinition exists', required: ['name'], needs: 'api' },
  NodesReady: { passes: 'at least `count` nodes are Ready', required: ['count'], needs: 'workloads' },
  WorkersReady: {
    passes: 'at least `count` nodes outside the control plane are Ready',
    required: ['count'],
    needs: 'workloads',
  },
  DeploymentReady: { passes: 'at least one replica is ready', required: ['name', 'namespace'], needs: 'workloads' },
  DaemonSetReady: { passes: 'all of its pods are ready', required: ['name', 'namespace'], needs: 'workloads' },
  URLHealthy: { passes: 'the public https URL answers the operator with 2xx', required: ['url'], needs: 'api' },
  SchedulingProbe: { passes: 'a probe pod is Running', required: [], needs: 'workloads' },
  DNSHealthy: { passes: 'the Service `kube-dns` has a ready address', required: [], needs: 'containers' },
  InClusterToken: { passes: 'a new ServiceAccount token is accepted', required: [], needs: 'workloads' },
} as const satisfies Record<string, GateDefinition>

export type GateType = keyof typeof GATE_DEFINITIONS
export const GATE_TYPES = Object.keys(GATE_DEFINITIONS) as readonly GateType[]

/** Returns the readiness gates that can pass on members with the given runtime. */
export function gatesFor(runtime: MemberRuntime): ReadonlySet<GateType> {
  const offered = MEMBER_RUNTIMES.slice(0, MEMBER_RUNTIMES.indexOf(runtime) + 1)
  return new Set(GATE_TYPES.filter((type) => offered.includes(GATE_DEFINITIONS[type].needs)))
}

const ReadinessGateSchema = object(
  'One condition that a new member must meet before it is Ready.',
  {
    type: choice(GATE_TYPES, 'What is checked; decides which of the other fields are required.'),
    name: optional(name('Name of the object: required for `CRDExists`, `DeploymentReady` and `DaemonSetReady`.')),
    namespace: optional(
      name(
        'Namespace of the object: required for `DeploymentReady` and `DaemonSetReady`; `kube-system` when left out for `SchedulingProbe`, `DNSHealthy` and `InClusterToken`.',
      ),
    ),
    count: optional(count('Minimum number of Ready nodes: required for `NodesReady` and `WorkersReady`.')),
    url: optional(name('https URL that must answer 2xx: required for `URLHealthy`.', { maxLength: 2048 })),
    serviceAccount: optional(
      name('ServiceAccount whose token the `InClusterToken` gate tests; `default` when left out.'),
    ),
  },
  {
    anyOf: GATE_TYPES.map((type) => {
      const { required } = GATE_DEFINITIONS[type]
      return { properties: { type: { enum: [type] } }, ...(required.length === 0 ? {} : { required: [...required] }) }
    }),
  },
)

export const ReadinessGatesSchema = list(
  "Checks that must pass, in order, before a new member is Ready. An empty list means the backend's defaults.",
  ReadinessGateSchema,
)

export const HealthCheckSchema = object('Health probes of Ready members. Omit it for the defaults.', {
  intervalSeconds: defaulted(count('Seconds between two probes of a member.', { minimum: 1 }), 30),
  failureThreshold: defaulted(count('Consecutive failures after which a member is recycled.', { minimum: 1 }), 3),
})

const FailureBackoffSchema = object('How long creation pauses after failures.', {
  base: defaulted(duration('Pause after the first failure.'), '5s'),
  multiplier: defaulted(
    Type.Number({
      description: 'Factor by which the pause grows with each further failure.',
      format: 'double',
      minimum: 1,
    }),
    2,
  ),
  max: defaulted(duration('Longest pause.'), '2m'),
})

export const ScalingSchema = object('Sizes the pool by demand. When set, `size` is ignored.', {
  minReady: defaulted(count('Number of members to keep Ready; 0 scales to zero.'), 1),
  maxClusters: defaulted(count('Maximum number of members, in any state.'), 8),
  scaleUpThreshold: defaulted(
    count(
      'When no more than this many members are Ready, the pool grows ahead of demand. It adds one member for each active lease that began within the last `scaleDownAfter`.',
    ),
    0,
  ),
  scaleDownAfter: defaulted(duration('How long a surplus member stays idle before it is removed.'), '5m'),
  queueTimeout: defaulted(duration('How long a lease may wait in the queue before it expires.'), '5m'),
  creatingTimeout: defaulted(duration('How long a member may take to become Ready before it is replaced.'), '10m'),
  failureBackoff: defaulted(FailureBackoffSchema, {}),
})

export const ScheduleSchema = list(
  'Weekly windows in which the pool keeps another number of members Ready. Kobe begins to fill the pool early enough for them to be Ready when a window opens. Where windows overlap, the largest size applies.',
  object('A weekly window, in local time.', {
    ...WINDOW_FIELDS,
    size: count('Number of members to keep Ready during the window, in place of `size` or `scaling.minReady`.'),
  }),
  { maxItems: 32 },
)

export const ForecastSchema = object(
  'Lets the pool keep more members Ready when its own history expects requests. It needs `maxClusters` or `scaling`.',
  {
    servedAtOnce: text('The share of requests that should get a cluster without waiting, from `1%` to `99%`.', {
      pattern: '^[1-9][0-9]?%$',
    }),
    timeZone: WINDOW_FIELDS.timeZone,
  },
)

export const UpgradePolicySchema = object('How members are replaced when the template of the pool changes.', {
  maxRecycling: defaulted(
    count(
      'Maximum number of outdated members that are replaced at once. With 0, none is replaced, but new members still use the new template once it works.',
    ),
    1,
  ),
  maxSurge: defaulted(count('How many extra members the pool may create while it replaces outdated members.'), 1),
  minReadyDuringUpgrade: optional(
    count(
      'Minimum number of Ready members, outdated or not, during an upgrade. Default: `scaling.minReady` or `size`. With a `schedule`, the size in force is both the default and the upper limit.',
    ),
  ),
  fallback: optional(
    choice(
      ['None', 'LastWorking'],
      'With `LastWorking`, Kobe keeps refilling the pool from the last working template until a new template works. A template works once a member is Ready and its addons have started. With `None`, jobs may get members whose addons have not started. Default: `LastWorking`, but the pool then keeps to `maxSurge`, and one without a Ready member falls back only once the new template has failed.',
    ),
  ),
  keptTemplates: optional(
    count(
      "How many recent versions of the pool's template Kobe stores in Secrets, so that `kobe pool undo` can return to them. Even with 0, Kobe stores a template that the pool still needs. Default: 10.",
      { maximum: MAX_REVISIONS },
    ),
  ),
})

/**
 * The schema of a pool's `spec.diagnostics`. While diagnostics are enabled, it rejects unsupported options so that
 * nobody relies on them.
 */
export const DiagnosticsSchema = withRules(
  object('Keeps logs and state of a member when its lease ends.', {
    enabled: defaulted(flag('Whether diagnostics are captured.'), false),
    storage: optional(
      name(
        'External storage, such as `s3://bucket/prefix`. Not supported. To store diagnostics in S3, set `KOBE_DIAGNOSTICS_S3_URL` on the operator.',
      ),
    ),
    retentionDays: defaulted(count('Retention in days.', { minimum: 1 }), 7),
    logLines: defaulted(count('Maximum lines kept per log.', { minimum: 1 }), 1000),
    includeSecrets: defaulted(
      flag('Unsupported, and rejected if `enabled` is true: Secrets are never captured.'),
      false,
    ),
  }),
  [
    {
      rule: '!self.enabled || !has(self.storage)',
      message:
        'diagnostics.storage is not supported: the operator stores the diagnostics of all pools (KOBE_DIAGNOSTICS_S3_URL or KOBE_DIAGNOSTICS_DIR), and kobe diagnostics downloads them. Leave storage out',
      reason: 'FieldValueForbidden',
      fieldPath: '.storage',
    },
    {
      rule: '!self.enabled || !self.includeSecrets',
      message:
        'diagnostics.includeSecrets is not supported: Secrets never leave a leased cluster in its diagnostics. Set it to false, and read a Secret with the kubeconfig of the lease while it is bound',
      reason: 'FieldValueForbidden',
      fieldPath: '.includeSecrets',
    },
  ],
)

export const SnapshotSchema = object(
  'Restores new members from a snapshot instead of installing addons. Kobe makes the snapshot from an extra member, the golden member, which is never leased.',
  {
    enabled: defaulted(
      flag('Whether snapshots are used. A backend that does not support them builds every member from scratch.'),
      false,
    ),
    veleroNamespace: defaulted(
      name(
        "For `k3s` and `vkobe`: the namespace in which Velero's pods run. It must match the Velero namespace in the operator's configuration.",
      ),
      'velero',
    ),
    storageLocation: defaulted(
      name('For `k3s` and `vkobe`: the BackupStorageLocation in `veleroNamespace` whose bucket holds the backups.'),
      'default',
    ),
    goldenPrefix: defaulted(
      name('For `k3s` and `vkobe`: a backup is named `<goldenPrefix>-<golden member>`.'),
      'golden',
    ),
    ttl: defaulted(duration('How long a snapshot is used. Values below `1m` count as `1m`.'), '720h'),
    refreshOn: defaulted(
      choice(
        ['ProfileChange', 'Manual'],
        "When a snapshot is made. `ProfileChange`: whenever the template changes, and before `ttl` ends. `Manual`: only when you change the pool's annotation `kunobi.ninja/refresh-snapshot`.",
      ),
      'ProfileChange',
    ),
  },
)

export type SnapshotSettings = Static<typeof SnapshotSchema>
export type ReadinessGate = Static<typeof ReadinessGateSchema>
export type FailureBackoff = Static<typeof FailureBackoffSchema>
