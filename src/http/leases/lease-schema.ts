/** Defines the request and response schemas of the lease routes. Their own fields are named in snake_case, except `idempotencyKey` and `extendTtl`. */

import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { CLEANUP_MODES } from '../../api/v1alpha1/cluster-lease.ts'
import { TeardownReceiptSchema } from '../../api/v1alpha1/lease-binding.ts'
import { LEASE_PHASES } from '../../api/v1alpha1/phases.ts'
import { RECEIPT_STATES } from '../../core/cleanup/receipt.ts'
import { array, ConditionView, count } from '../server/schema.ts'

const nullable = <T extends TSchema>(schema: T) => optional(Type.Union([schema, Type.Null()]))

export const CreateLeaseBody = object(
  'A request for a cluster. Unknown fields are named in a `Warning` header.',
  {
    profile: optional(text('Name of the pool to lease from. Required, here or as `pool`, unless `from` is given.')),
    pool: optional(text('Alias of `profile`.')),
    from: nullable(
      text(
        "The ID of one of your Bound leases. The new cluster starts as a copy of that lease's cluster. Only the backend `embedded` supports this.",
      ),
    ),
    ttl: nullable(
      text(
        "Lease duration once bound, such as `30m`. Default: the pool's `ttl`. Capped by the `maxTtl` of the policy and of the pool.",
      ),
    ),
    alias: nullable(text('An alias (a DNS label), unique among your active leases.')),
    metadata: nullable(
      Type.Unsafe<Record<string, unknown>>({
        type: 'object',
        description: 'Arbitrary data, returned unchanged.',
        additionalProperties: true,
      }),
    ),
    idempotencyKey: nullable(
      text(
        'Repeating a request with the same key and body returns the same lease. Also accepted as the `Idempotency-Key` header.',
      ),
    ),
    cleanup_mode: nullable(choice(CLEANUP_MODES, 'How the cluster is destroyed afterwards. Default `Standard`.')),
    allow_stale: nullable(flag('Accept a cluster built from an older template of the pool. Default true.')),
    diagnostics: nullable(flag("Capture events, resources and logs when the lease ends. Default: the pool's setting.")),
    idle_timeout: nullable(
      text('Release the lease after this long without requests, open streams (such as watches) or heartbeats.'),
    ),
    awaited: nullable(
      flag(
        'Promises that you keep reading or following the lease while it is Pending. If you are silent for a minute, the request is passed over and then ends. It also ends if you do not read it within a minute of its binding. Default false.',
      ),
    ),
    wait_seconds: nullable(
      Type.Integer({
        minimum: 0,
        description:
          'How long you will wait for a cluster. If a pool whose members fail makes its next attempt within that time, the lease is queued instead of refused. It does not end the lease.',
      }),
    ),
  },
  { title: 'LeaseRequest' },
)
export type CreateLeaseBody = Static<typeof CreateLeaseBody>

export const ExtendLeaseBody = object('An extension.', {
  extend_ttl: optional(text('Time to add, such as `30m`. Required, here or as `extendTtl`.')),
  extendTtl: optional(text('Alias of `extend_ttl`.')),
  idempotencyKey: nullable(
    text('Repeating a request with the same key adds no more time. Also accepted as the `Idempotency-Key` header.'),
  ),
})
export type ExtendLeaseBody = Static<typeof ExtendLeaseBody>

export const JobView = object(
  'The CI job that holds the lease, from `job` and `run` of its metadata.',
  {
    name: text('Name of the job.'),
    url: text('Address of its run on GitHub or GitLab.'),
  },
  { title: 'CiJob' },
)

const summaryFields = {
  id: text('Id of the lease.'),
  phase: choice(LEASE_PHASES, 'Lifecycle phase of the lease.'),
  profile: text('Name of the pool.'),
  team: optional(text("The requester's team, if its AccessPolicy rule names one.")),
  from: optional(text('Id of the lease that this one is a fork of.')),
  cluster_name: optional(text('Name of the cluster, once bound.')),
  url: optional(text("While Bound: where the cluster's Ingresses are served, if its pool gives it a name.")),
  expires_at: optional(text('When the lease ends unless it is extended (RFC 3339).')),
  idle_timeout: optional(text('The lease ends early after this much idle time.')),
  kept_at: optional(text('When its holder left the cluster for inspection (RFC 3339).')),
  last_heartbeat: optional(
    text(
      'Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout.',
    ),
  ),
  queue_position: optional(Type.Integer({ description: 'Place in the queue, 1 being next; absent when not queued.' })),
  diagnostics_url: optional(text('Download URL of the diagnostics, once the lease has ended.')),
  cleanup_mode: optional(choice(['VerifiedDestroy'], 'Absent for a standard cleanup.')),
  alias: optional(text('The alias, if there is one.')),
  job: optional(JobView),
  metadata: optional(
    Type.Unsafe<Record<string, unknown>>({
      type: 'object',
      description: 'The metadata from the request.',
      additionalProperties: true,
    }),
  ),
}

const measured = (what: string) => ({
  seconds: optional(count(`Mean of the ${what}.`)),
  samples: count(`How many ${what} were measured.`),
})
const EstimateBasis = object(
  'The inputs of the estimate.',
  {
    creations: object(
      'From the creation of a cluster until it is Ready.',
      measured('recent cluster creation times in the pool'),
    ),
    holds: object(
      'From binding to end. Without samples, leases are assumed to run until they expire.',
      measured('recent lease durations in the pool'),
    ),
    coming: count('Members being created or about to be replaced.'),
    leased: count('Clusters that come free when their leases end.'),
  },
  { title: 'EstimateBasis' },
)

const causeFields = {
  ready: optional(flag('While Bound: false when the cluster is down. It may come back.')),
  reason: optional(
    text(
      'Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost).',
    ),
  ),
  message: optional(text('Human-readable status.')),
}

const waitingFields = {
  ...causeFields,
  estimate_seconds: optional(
    Type.Integer({ description: 'While Pending: estimated remaining wait, if known.', minimum: 1 }),
  ),
  estimate_basis: optional(EstimateBasis),
  waits_for: optional(
    array(
      "The leases that use up its team's limit, as far as you may view them. Lists leave it out.",
      text('The ID of a lease.'),
    ),
  ),
  queue_timeout_seconds: optional(count("While Pending: seconds until the pool's queueTimeout expires the request.")),
}

export const LeaseCreated = object(
  'The new lease, or the existing one with the same idempotency key.',
  {
    ...summaryFields,
    ...waitingFields,
    effective_ttl: optional(text('The granted TTL, if it is shorter than requested.')),
  },
  { title: 'CreatedLease' },
)
export type LeaseCreated = Static<typeof LeaseCreated>

export const LeaseSummary = object(
  'One lease in a list.',
  {
    ...summaryFields,
    ...waitingFields,
    requester: optional(text('Identity of the requester; only for own leases.')),
  },
  { title: 'LeaseSummary' },
)
export type LeaseSummary = Static<typeof LeaseSummary>

export const LeaseDetail = object(
  'One lease.',
  {
    ...summaryFields,
    ...waitingFields,
    kubeconfig: optional(
      text('While Bound: a complete kubeconfig. Holds a credential of this lease; it ends with the lease.'),
    ),
    kubeconfig_withheld: optional(
      text("For somebody else's lease: why you do not get its kubeconfig, now or once it is Bound."),
    ),
    spec_hash: optional(text('While Bound: the spec hash of the template that the cluster was built from.')),
    pool_spec_hash: optional(text("While Bound: the spec hash of the pool's current template.")),
    outdated: optional(text("While Bound: why the cluster is not known to be of the pool's current template.")),
    warning: optional(
      text('While Bound: an addon that had not started in this cluster, whose template has never worked.'),
    ),
    conditions: optional(array('Absent when there are none.', ConditionView)),
    created_at: optional(text('When it was requested (RFC 3339).')),
    bound_at: optional(text('When it was bound (RFC 3339).')),
    ttl: optional(text('How long the cluster is kept once bound.')),
    extensions: optional(Type.Integer({ description: 'How many times it was extended.' })),
    teardown_receipt: optional(
      Type.Unsafe<object>({ type: 'object', description: 'Proof of a verified cleanup.', additionalProperties: true }),
    ),
  },
  { title: 'Lease' },
)
export type LeaseDetail = Static<typeof LeaseDetail>

export const LeaseExtended = object(
  'The extended lease.',
  {
    expires_at: text('The new expiry (RFC 3339).'),
    warning: optional(text('Set if the pool is being deleted, which waits for this lease.')),
  },
  { title: 'ExtendedLease' },
)
export const HeartbeatTaken = object(
  'The heartbeat was recorded.',
  {
    id: text('Id of the lease.'),
    phase: choice(LEASE_PHASES, 'Lifecycle phase of the lease.'),
    expires_at: optional(text('When the lease ends unless it is extended; a heartbeat does not move it.')),
    last_heartbeat: text('The moment that was recorded (RFC 3339).'),
    ...causeFields,
  },
  { title: 'Heartbeat' },
)
export const DiagnosticsView = object(
  'Diagnostics of a lease.',
  {
    url: text('Download URL of the bundle; takes the same credential.'),
    lease_id: text('Id of the lease.'),
    captured_at: text('When it was captured (RFC 3339).'),
    kept_until: text('When it is removed at the latest (RFC 3339).'),
    bytes: count('Size of the bundle.'),
    complete: flag('False if a size or time limit truncated the bundle, which lists what was omitted.'),
  },
  { title: 'LeaseDiagnostics' },
)

export const ReceiptView = object(
  'The verified cleanup of a lease.',
  {
    id: text('Id of the lease.'),
    state: choice(
      ['active', 'destroying', ...RECEIPT_STATES],
      '`active`: the lease has not ended. `quarantined`: not proven yet, and still retried. `verified` and `abandoned` are final.',
    ),
    message: text('Human-readable status.'),
    acknowledged: flag('Whether the lease may be deleted once the receipt is final.'),
    receipt: optional(TeardownReceiptSchema),
  },
  { title: 'Receipt' },
)
export type ReceiptView = Static<typeof ReceiptView>
