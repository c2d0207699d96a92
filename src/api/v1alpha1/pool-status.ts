/** Defines the `status` of a ClusterPool. */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  keyedList,
  list,
  longCount,
  name,
  notImplemented,
  object,
  optional,
  text,
  timestamp,
} from '../field.ts'
import { ConditionsSchema } from './conditions.ts'
import { POOL_PHASES } from './phases.ts'
import { PauseSchema, PinSchema, RevisionSchema, SPEC_HASH, TrialSchema } from './pool-revisions.ts'

const digest = (description: string) => text(description, SPEC_HASH)

/**
 * The digests of the four inputs of a pool's spec hash. They are stored so that Kobe can tell which input changed, even
 * after the operator restarts.
 */
export const SpecHashSourcesSchema = object(
  'A separate digest of each input that members are built from, which shows what has changed.',
  {
    version: count('Version of the digest algorithm; digests of different versions are not comparable.', {
      minimum: 1,
    }),
    spec: digest("Digest of the pool's cluster template."),
    operator: digest('Digest of the operator settings that affect members; backend vkobe only.'),
    bootstraps: digest('Digest of the BootstrapConfigs that the pool names.'),
    workload: digest('Digest of the objects that the backend would create for a member.'),
  },
)

export type SpecHashSources = Static<typeof SpecHashSourcesSchema>

const UpgradeStatusSchema = object('The upgrade in progress.', {
  startedAt: timestamp('When the upgrade began.'),
  oldHash: optional(text('Digest of the template that most members had when the upgrade began.', SPEC_HASH)),
  newHash: text('Digest of the new template.', SPEC_HASH),
  remaining: count('Outdated members that are left, leased ones included.'),
})

const CreationFailureSchema = object('One member that could not be created.', {
  uid: name('UID of the ClusterInstance, so that it is counted only once.'),
  name: name('Name of the ClusterInstance.'),
  reason: name('Stable reason code.'),
  message: optional(text('Human-readable message.', { maxLength: 4096 })),
  at: timestamp('When the member failed.'),
  specHash: optional(
    text("Digest of the failed member's template. After a template change, Kobe retries without waiting.", SPEC_HASH),
  ),
})

const CreationLimitSchema = object(
  'Set after repeated failures to create a member, which limit how many are created.',
  {
    size: count('How many members the pool had when the last one failed. Beyond that, Kobe creates one at a time.'),
    state: choice(
      ['Failing', 'Lifted', 'Returned'],
      'The first success lifts the limit. If failures return, as at a quota, it stays until three members beyond it have worked.',
    ),
    lastFailureAt: timestamp('When the last member failed. The limit ends after 30 minutes without a failure.'),
    trial: optional(name('UID of the member that is being created beyond the size.')),
    gained: optional(count('How many members beyond the size have worked since the last failure.')),
  },
)

const FallbackStatusSchema = object(
  'Set while Kobe builds members from an earlier template, because of `upgradePolicy.fallback` or `kobe pool pause`.',
  {
    revision: optional(count('Number of the earlier revision.')),
    specHash: text('Digest of what the earlier revision builds members from.', SPEC_HASH),
    consecutiveFailures: count('Creation failures of the earlier revision since one of its members last became Ready.'),
    failures: keyedList("The earlier revision's creation failures, oldest first.", CreationFailureSchema, ['uid'], {
      maxItems: 64,
    }),
    nextAttemptAt: optional(timestamp('No member of the earlier revision is created before this time.')),
    lastFailureReason: optional(text('The most recent failure.')),
    creationLimit: optional(CreationLimitSchema),
  },
)

const IsolationStatusSchema = object(
  "What Kobe has seen of the host's NetworkPolicies. A `vkobe` pool leases only in the states `Enforced` and `Accepted`.",
  {
    state: choice(
      ['Enforced', 'NotEnforced', 'Unknown', 'Accepted'],
      "Whether the host has blocked a connection that a member's policies forbid. `Accepted` means that `allowUnisolated` is set.",
    ),
    message: optional(text('The connection that Kobe has tried, unless it was blocked.')),
  },
)
export type IsolationStatus = Static<typeof IsolationStatusSchema>

const SnapshotStatusSchema = object('The snapshot that members are restored from, and the time that it saves.', {
  message: text('Human-readable status.'),
  savedAt: optional(timestamp('When the snapshot in `goldenBackup` was saved.')),
  freshMillis: optional(
    longCount('Milliseconds that the latest member built from scratch with this template took to become Ready.'),
  ),
  restoredMillis: optional(longCount('Milliseconds that the latest restored member took to become Ready.')),
  failures: count('Number of failures to save a snapshot or to restore a member.'),
  consecutiveFailures: count('Failures to save or restore since a member was last restored.'),
  lastFailure: optional(text('The most recent failure.', { maxLength: 4096 })),
  nextAttemptAt: optional(timestamp('No new snapshot is begun before this time.')),
  failed: optional(
    list(
      'Failed members and snapshots that still exist, listed so that Kobe counts each failure once.',
      name('A UID.'),
    ),
  ),
  request: optional(text('Last seen value of the annotation `kunobi.ninja/refresh-snapshot`.')),
  requestedAfter: optional(
    longCount(
      'The highest member number at the time when a new snapshot was requested. Only a newer member can provide that snapshot.',
    ),
  ),
})

const ScheduleStatusSchema = object('The size that `spec.schedule` has put in force, and its next change.', {
  size: count('Members that the pool keeps Ready now. It rises before a window opens.'),
  nextSize: optional(count('The size after the next change.')),
  nextChangeAt: optional(timestamp('When the size changes next. Absent if it never does.')),
  fillingFor: optional(timestamp('Set while the pool fills ahead of a window: when that window opens.')),
  startSeconds: optional(
    count('How long the slowest of the latest members took to become Ready. It decides how early the pool fills.'),
  ),
})

const ForecastStatusSchema = object(
  'The size that `spec.forecast` asks for. The pool keeps its own size if that is larger.',
  {
    size: count('Members to keep Ready now. It rises before the expected requests.'),
    reason: choice(['LikeDays', 'LastHour', 'TooLittleHistory'], 'What the size rests on.'),
    message: text('Human-readable message.'),
    validUntil: timestamp('When the pool returns to its own size, unless Kobe has renewed the forecast.'),
  },
)

export const PoolStatusSchema = object('Observed state of the pool.', {
  observedGeneration: optional(longCount('The `metadata.generation` this status was computed from.')),
  phase: optional(choice(POOL_PHASES, 'Summary of the state, for display.')),
  ready: defaulted(count('Members that are Ready and not leased.'), 0),
  leased: defaulted(count('Members that are bound to a lease.'), 0),
  creating: defaulted(count('Members being created.'), 0),
  recycling: defaulted(count('Members that are being destroyed.'), 0),
  unhealthy: defaulted(count('Members that failed to come up or failed their probes.'), 0),
  quarantined: defaulted(
    count('Members that Kobe could not prove to be fully deleted. They count towards `maxClusters`.'),
    0,
  ),
  queueDepth: defaulted(count('Leases that wait for a member.'), 0),
  warmTarget: optional(
    count(
      'Members that should be Ready or Creating, including the extra members for an upgrade and for queued leases.',
    ),
  ),
  schedule: optional(ScheduleStatusSchema),
  forecast: optional(ForecastStatusSchema),
  creationLimit: optional(CreationLimitSchema),
  overriddenSize: optional(
    count('The value of `spec.size` when `spec.scaling` began to override it. Kobe warns while the two differ.'),
  ),
  drifted: defaulted(count('Outdated members, which were built from an older template, including leased ones.'), 0),
  currentSpecHash: optional(text('The spec hash: a digest of everything that new members are built from.', SPEC_HASH)),
  currentGates: optional(text('Digest of the current readiness gates.', SPEC_HASH)),
  specHashSources: optional(SpecHashSourcesSchema),
  workingSpecHash: optional(
    text('Digest of the last template that produced a Ready member whose addons started.', SPEC_HASH),
  ),
  excusedWorkloads: optional(
    list(
      'Addon workloads that a pool upgrade does not wait for, because they also failed to start in older members.',
      name('A workload.'),
    ),
  ),
  fallback: optional(FallbackStatusSchema),
  isolation: optional(IsolationStatusSchema),
  revision: optional(count('Number of the current revision.')),
  revisions: optional(list("The pool's revisions (versions of its template), oldest first.", RevisionSchema)),
  trial: optional(TrialSchema),
  pin: optional(PinSchema),
  pause: optional(PauseSchema),
  restart: optional(
    count('A number that `kobe pool restart` sets to make all members outdated, so that they are replaced.'),
  ),
  queueTimeouts: optional(
    object('Recent leases that timed out in the queue. The count restarts after an hour without a timeout.', {
      count: longCount('Number of leases that timed out.'),
      since: timestamp('When the first lease of the series timed out.'),
      lastAt: timestamp('When the last lease of the series timed out.'),
    }),
  ),
  highestIndex: defaulted(longCount('Highest number ever given to a member; numbers are never used again.'), 0),
  effectiveSurge: optional(
    count('How many of the extra members that `maxSurge` allows fit under `maxClusters` right now.'),
  ),
  upgrade: optional(UpgradeStatusSchema),
  consecutiveFailures: defaulted(count('Creation failures since a member last became Ready.'), 0),
  failures: defaulted(
    keyedList('Creation failures since a member last became Ready, oldest first.', CreationFailureSchema, ['uid'], {
      maxItems: 64,
    }),
    [],
  ),
  nextAttemptAt: optional(timestamp('No member is created before this time.')),
  lastFailureReason: optional(text('The most recent failure.')),
  snapshot: optional(SnapshotStatusSchema),
  goldenBackup: optional(text('Name of the ClusterInstance whose snapshot new members are restored from.')),
  goldenTemplateDb: optional(
    notImplemented(text('Name of the template database that new members start from.'), 'Kobe never sets it'),
  ),
  goldenGeneration: optional(
    notImplemented(longCount('Generation of the pool that the backup was made from.'), 'Kobe never sets it'),
  ),
  maxAttemptedIndex: defaulted(longCount('Highest number of a member whose creation was tried.'), 0),
  lastReadyMaxIndex: defaulted(longCount('Highest number of a member that became Ready.'), 0),
  conditions: optional(ConditionsSchema),
})

export type PoolStatus = Static<typeof PoolStatusSchema>
export type CreationLimit = Static<typeof CreationLimitSchema>
export type ForecastStatus = Static<typeof ForecastStatusSchema>
export type ScheduleStatus = Static<typeof ScheduleStatusSchema>
export type SnapshotStatus = Static<typeof SnapshotStatusSchema>
export type UpgradeStatus = Static<typeof UpgradeStatusSchema>
export type CreationFailure = Static<typeof CreationFailureSchema>
