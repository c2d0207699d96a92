/** Request and response schemas of the lease routes (snake_case, except `idempotencyKey`). */
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { CLEANUP_MODES } from '../../api/v1alpha1/cluster-lease.ts'
import { TeardownReceiptSchema } from '../../api/v1alpha1/lease-binding.ts'
import { LEASE_PHASES } from '../../api/v1alpha1/phases.ts'
import { RECEIPT_STATES } from '../../core/cleanup/receipt.ts'
import { ConditionView } from '../server/condition-schema.ts'

const text = (description: string, options: object = {}) => Type.String({ description, ...options })
const nullable = <T extends TSchema>(schema: T) => Type.Optional(Type.Union([schema, Type.Null()]))
const choice = <const V extends readonly string[]>(values: V, description: string) =>
  Type.Unsafe<V[number]>({ type: 'string', enum: [...values], description })

export const CreateLeaseBody = Type.Object(
  {
    profile: Type.Optional(text('Name of the pool to lease from. Required, here or as `pool`.')),
    pool: Type.Optional(text('Alias of `profile`.')),
    ttl: nullable(
      text("Lease duration once bound, such as `30m`. Default: the pool's `ttl`. Capped by the policy's `maxTtl`."),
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
    allow_stale: nullable(
      Type.Boolean({
        description: 'Accept a cluster built from an older template of the pool. Default true.',
      }),
    ),
    diagnostics: nullable(
      Type.Boolean({
        description: "Capture events, resources and logs when the lease ends. Default: the pool's setting.",
      }),
    ),
    idle_timeout: nullable(
      text('Release the lease after this long without requests, open streams (such as watches) or heartbeats.'),
    ),
  },
  { description: 'A request for a cluster. Unknown fields are named in a `Warning` header.' },
)
export type CreateLeaseBody = Static<typeof CreateLeaseBody>

export const ExtendLeaseBody = Type.Object(
  { extend_ttl: text('Time to add, such as `30m`.') },
  { description: 'An extension.' },
)
export type ExtendLeaseBody = Static<typeof ExtendLeaseBody>

const summaryFields = {
  id: text('Id of the lease.'),
  phase: choice(LEASE_PHASES, 'Lifecycle phase of the lease.'),
  profile: text('Name of the pool.'),
  cluster_name: Type.Optional(text('Name of the cluster, once bound.')),
  expires_at: Type.Optional(text('When the lease ends unless it is extended (RFC 3339).')),
  idle_timeout: Type.Optional(text('The lease ends early after this much idle time.')),
  last_heartbeat: Type.Optional(
    text(
      'Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout.',
    ),
  ),
  queue_position: Type.Optional(
    Type.Integer({ description: 'Place in the queue, 1 being next; absent when not queued.' }),
  ),
  diagnostics_url: Type.Optional(text('Download URL of the diagnostics, once the lease has ended.')),
  cleanup_mode: Type.Optional(choice(['VerifiedDestroy'], 'Absent for a standard cleanup.')),
  alias: Type.Optional(text('The alias, if there is one.')),
  metadata: Type.Optional(
    Type.Unsafe<Record<string, unknown>>({
      type: 'object',
      description: 'The metadata from the request.',
      additionalProperties: true,
    }),
  ),
}

const measured = (what: string) => ({
  seconds: Type.Optional(Type.Integer({ description: `Mean of the ${what}.`, minimum: 0 })),
  samples: Type.Integer({ description: `How many ${what} were measured.`, minimum: 0 }),
})
const EstimateBasis = Type.Object(
  {
    creations: Type.Object(measured('recent cluster creation times in the pool'), {
      description: 'From the creation of a cluster until it is Ready.',
    }),
    holds: Type.Object(measured('recent lease durations in the pool'), {
      description: 'From binding to end. Without samples, leases are assumed to run until they expire.',
    }),
    coming: Type.Integer({ description: 'Clusters being created.', minimum: 0 }),
    leased: Type.Integer({ description: 'Clusters that come free when their leases end.', minimum: 0 }),
  },
  { description: 'The inputs of the estimate.' },
)

const causeFields = {
  ready: Type.Optional(Type.Boolean({ description: 'While Bound: false when the cluster is down. It may come back.' })),
  reason: Type.Optional(
    text(
      'Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost).',
    ),
  ),
  message: Type.Optional(text('Human-readable status.')),
}

const waitingFields = {
  ...causeFields,
  estimate_seconds: Type.Optional(
    Type.Integer({ description: 'While Pending: estimated remaining wait, if known.', minimum: 1 }),
  ),
  estimate_basis: Type.Optional(EstimateBasis),
  queue_timeout_seconds: Type.Optional(
    Type.Integer({
      description: "While Pending: seconds until the pool's queueTimeout expires the request.",
      minimum: 0,
    }),
  ),
}

export const LeaseCreated = Type.Object(
  {
    ...summaryFields,
    ...waitingFields,
    effective_ttl: Type.Optional(text('The granted TTL, if it is shorter than requested.')),
  },
  { description: 'The new lease, or the existing one with the same idempotency key.' },
)
export type LeaseCreated = Static<typeof LeaseCreated>

export const LeaseSummary = Type.Object(
  {
    ...summaryFields,
    ...waitingFields,
    requester: Type.Optional(text('Identity of the requester; only for own leases.')),
  },
  { description: 'One lease in a list.' },
)
export type LeaseSummary = Static<typeof LeaseSummary>

export const LeaseDetail = Type.Object(
  {
    ...summaryFields,
    ...waitingFields,
    kubeconfig: Type.Optional(
      text('While Bound: a complete kubeconfig. Holds a credential of this lease; it ends with the lease.'),
    ),
    conditions: Type.Optional(Type.Array(ConditionView, { description: 'Absent when there are none.' })),
    created_at: Type.Optional(text('When it was requested (RFC 3339).')),
    bound_at: Type.Optional(text('When it was bound (RFC 3339).')),
    ttl: Type.Optional(text('How long the cluster is kept once bound.')),
    extensions: Type.Optional(Type.Integer({ description: 'How many times it was extended.' })),
    teardown_receipt: Type.Optional(
      Type.Unsafe<object>({ type: 'object', description: 'Proof of a verified cleanup.', additionalProperties: true }),
    ),
  },
  { description: 'One lease.' },
)
export type LeaseDetail = Static<typeof LeaseDetail>

export const LeaseExtended = Type.Object(
  { expires_at: text('The new expiry (RFC 3339).') },
  { description: 'The extended lease.' },
)
export const HeartbeatTaken = Type.Object(
  {
    id: text('Id of the lease.'),
    phase: choice(LEASE_PHASES, 'Lifecycle phase of the lease.'),
    expires_at: Type.Optional(text('When the lease ends unless it is extended; a heartbeat does not move it.')),
    last_heartbeat: text('The moment that was recorded (RFC 3339).'),
    ...causeFields,
  },
  { description: 'The heartbeat was recorded.' },
)
export const DiagnosticsView = Type.Object(
  {
    url: text('Download URL of the bundle; takes the same credential.'),
    lease_id: text('Id of the lease.'),
    captured_at: text('When it was captured (RFC 3339).'),
    kept_until: text('When it is removed at the latest (RFC 3339).'),
    bytes: Type.Integer({ description: 'Size of the bundle.', minimum: 0 }),
    complete: Type.Boolean({
      description: 'False if a size or time limit truncated the bundle, which lists what was omitted.',
    }),
  },
  { description: 'Diagnostics of a lease.' },
)

export const ReceiptView = Type.Object(
  {
    id: text('Id of the lease.'),
    state: choice(
      ['active', 'destroying', ...RECEIPT_STATES],
      '`active`: the lease has not ended. `quarantined`: not proven yet, and still retried. `verified` and `abandoned` are final.',
    ),
    message: text('Human-readable status.'),
    acknowledged: Type.Boolean({ description: 'Whether the lease may be deleted once the receipt is final.' }),
    receipt: Type.Optional(TeardownReceiptSchema),
  },
  { description: 'The verified cleanup of a lease.' },
)
export type ReceiptView = Static<typeof ReceiptView>
