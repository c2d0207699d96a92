/** Defines the ClusterLease kind, which requests a cluster from a pool and records the cluster that it was given. */

import type { Static } from '@sinclair/typebox'
import {
  anyObject,
  choice,
  count,
  DNS_LABEL,
  defaulted,
  duration,
  flag,
  list,
  longCount,
  name,
  object,
  objectRef,
  optional,
  type Rule,
  text,
  timestamp,
  withRules,
} from '../field.ts'
import { type InputWithStatus, kindSchema, type ObjectWithStatus } from '../kind.ts'
import { ConditionsSchema } from './conditions.ts'
import { LeaseBindingSchema, TeardownReceiptSchema } from './lease-binding.ts'
import { LEASE_PHASES } from './phases.ts'
import { JOB_RESULTS } from './pool-revisions.ts'

export const CLEANUP_MODES = ['Standard', 'VerifiedDestroy'] as const
export type CleanupMode = (typeof CLEANUP_MODES)[number]

/** The limits on the number and the length of the requester's identity claims, such as OIDC claims, that a lease stores. */
export const MAX_CLAIMS = 16
export const MAX_CLAIM_LENGTH = 512

const RequesterClaimSchema = object('One claim.', {
  claim: name('Name of the claim.', { maxLength: MAX_CLAIM_LENGTH }),
  value: text('The value of the claim, or one of its values if it is a list.', { maxLength: MAX_CLAIM_LENGTH }),
})

const RequesterSchema = object('Who requests the cluster.', {
  type: name(
    'How the requester was authenticated: the name of an AccessPolicy, with `:` and the matched claim value if there is one.',
    {
      maxLength: 512,
    },
  ),
  identity: name("The requester's identity, which determines quota and ownership.", { maxLength: 1024 }),
  team: optional(
    name("The requester's team, if its AccessPolicy rule names one. Otherwise the identity is a team of its own.", {
      maxLength: 1024,
    }),
  ),
  claims: optional(
    list(
      "The requester's token claims, kept so that Kobe can match them again after the AccessPolicy changes. Omit this field if you create the lease with kubectl.",
      RequesterClaimSchema,
      { maxItems: MAX_CLAIMS },
    ),
  ),
})

const IdempotencySchema = object('Lets a retried request return this lease instead of creating a second one.', {
  keyHash: text('SHA-256 of requester and idempotency key, in hex.', { pattern: '^[0-9a-f]{64}$', maxLength: 64 }),
  requestHash: text('SHA-256 of the canonical request, in hex: another request under the same key is refused.', {
    pattern: '^[0-9a-f]{64}$',
    maxLength: 64,
  }),
})

/**
 * Returns a rule for the parent object that forbids changing, adding or removing a field. A rule on the optional field
 * itself would not do, because the API server skips it when the field is added or removed.
 */
const writeOnce = (field: string, why: string): Rule => ({
  rule: `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`,
  message: `${field} is immutable: ${why}`,
  reason: 'FieldValueForbidden',
  fieldPath: `.${field}`,
})

const NEW_LEASE = 'release this lease and request another'

const LeaseSpecSchema = withRules(
  object('The request.', {
    poolRef: text('Name of the pool in the same namespace.', { minLength: 1, maxLength: 63, pattern: DNS_LABEL }),
    ttl: duration(
      'How long the cluster is kept once it is bound. Extensions change `status.expiresAt`, and leave this field unchanged.',
    ),
    requester: RequesterSchema,
    priority: defaulted(count('Queue priority; higher goes first.'), 50),
    cleanupMode: defaulted(
      choice(
        CLEANUP_MODES,
        'How the cluster is destroyed afterwards. `VerifiedDestroy` also proves that nothing is left, if the backend supports that. Set once, on creation.',
      ),
      'Standard',
    ),
    allowStale: defaulted(
      flag("Whether the lease accepts a member that was built before the last change of the pool's template."),
      true,
    ),
    diagnostics: optional(flag("Capture events, resources and logs when the lease ends. Default: the pool's setting.")),
    idleTimeout: optional(
      duration(
        'Release the lease after this long without requests, open streams (such as watches) or heartbeats. Values below `4s` count as `4s`. Default: the idle timeout of the pool.',
      ),
    ),
    awaited: optional(
      flag(
        'Whether a client waits for this request. While the lease is Pending, it is passed over and then ends if that client is silent for a minute. A request of the HTTP API also ends if its cluster is not collected within a minute. Kobe sets it to false when that client stops waiting, and the cluster must then be collected within ten minutes.',
      ),
    ),
    alias: optional(
      text("An alias, unique among the requester's active leases.", {
        minLength: 1,
        maxLength: 63,
        pattern: DNS_LABEL,
      }),
    ),
    from: optional(
      objectRef(
        "A bound lease of the same requester and pool. The new cluster starts as a copy of that lease's cluster.",
      ),
    ),
    idempotency: optional(IdempotencySchema),
    metadata: optional(anyObject('Arbitrary data from the requester, returned unchanged.')),
  }),
  [
    writeOnce('poolRef', NEW_LEASE),
    writeOnce('ttl', 'extend the lease instead'),
    writeOnce('requester', NEW_LEASE),
    writeOnce('cleanupMode', 'it is chosen when the lease is created'),
    writeOnce('allowStale', NEW_LEASE),
    writeOnce('alias', NEW_LEASE),
    writeOnce('from', NEW_LEASE),
    writeOnce('idempotency', 'it belongs to the request that created the lease'),
  ],
)

/** How many of a lease's latest extensions Kobe recognizes when they are repeated. */
export const MAX_EXTENSION_KEYS = 16

const LeaseStatusSchema = object('Observed state of the lease.', {
  observedGeneration: optional(longCount('The `metadata.generation` this status was computed from.')),
  phase: defaulted(choice(LEASE_PHASES, 'Lifecycle phase of the lease.'), 'Pending'),
  clusterName: optional(text('Name of the ClusterInstance.')),
  idleTimeout: optional(
    duration('The idle timeout that its pool had when the lease was bound, if the lease asks for none.'),
  ),
  url: optional(
    text("The URL of the cluster's Ingresses while the lease is Bound, if the pool provides one.", {
      pattern: '^https?://',
    }),
  ),
  binding: optional(LeaseBindingSchema),
  boundAt: optional(timestamp('When the lease got its cluster.')),
  expiresAt: optional(timestamp('When the lease ends unless it is extended.')),
  lastHeartbeat: optional(
    timestamp(
      'Time of the last use, which may be stored up to five minutes late. Being bound and a heartbeat count as use, and with `awaited`, waiting does.',
    ),
  ),
  job: optional(choice(JOB_RESULTS, 'The result of the command that used the cluster, as its holder reported it.')),
  keptAt: optional(
    timestamp('When the holder chose to keep the cluster for inspection. From then on, `idleTimeout` does not apply.'),
  ),
  endedAt: optional(timestamp('When the lease was released or expired.')),
  queuePosition: defaulted(count('Place in the queue, 1 being next; 0 when not queued.'), 0),
  extensionsCount: defaulted(count('How many times the lease was extended.'), 0),
  extensionKeys: optional(
    list(
      'Records of the latest extensions that had an idempotency key, so that a repeated request adds no more time.',
      text('A hash of the key, and the added milliseconds.', { maxLength: 64 }),
      { maxItems: MAX_EXTENSION_KEYS },
    ),
  ),
  maxExtensions: defaulted(count('How many times the lease may be extended.'), 0),
  diagnosticsUrl: optional(text('HTTP API path for downloading the diagnostics.')),
  message: optional(text('Human-readable status.')),
  teardownReceipt: optional(TeardownReceiptSchema),
  conditions: optional(ConditionsSchema),
})

export const ClusterLeaseSchema = kindSchema(
  'A request for a cluster from a pool, and its binding.',
  LeaseSpecSchema,
  LeaseStatusSchema,
)

export type LeaseStatus = Static<typeof LeaseStatusSchema>
export type RequesterClaim = Static<typeof RequesterClaimSchema>
export type Requester = Static<typeof RequesterSchema>
export type { LeasePhase } from './phases.ts'
export interface ClusterLease extends ObjectWithStatus<typeof LeaseSpecSchema, typeof LeaseStatusSchema> {}

export type ClusterLeaseInput = InputWithStatus<typeof LeaseSpecSchema, typeof LeaseStatusSchema>
