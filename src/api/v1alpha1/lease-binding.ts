/**
 * Defines the binding, which ties a lease to an instance and is stored on both, and the teardown receipt, which records
 * the evidence that a leased cluster was destroyed.
 */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  exactRef,
  list,
  longCount,
  name,
  notImplemented,
  object,
  optional,
  text,
  timestamp,
} from '../field.ts'
import { BACKEND_TYPES } from './backend.ts'

const SHA256 = { pattern: '^[0-9a-f]{64}$' }
const SPEC_DIGEST = { pattern: '^([0-9a-f]{16}|[0-9a-f]{64})$' }

const ProvenanceSchema = object('The backend and configuration that created the instance.', {
  type: choice(BACKEND_TYPES, 'Type of the backend.'),
  configDigest: text('SHA-256 of the backend block, in hex.', SHA256),
  capi: optional(
    notImplemented(
      object('Cluster API: the infrastructure object of the instance.', {
        infrastructureApiVersion: name('apiVersion of the infrastructure object.'),
        infrastructureKind: name('Kind of the infrastructure object.'),
        infrastructurePlural: optional(name('Plural resource name of that kind.')),
      }),
      'Kobe never sets it',
    ),
  ),
})

export const LeaseBindingSchema = object(
  'The pairing of one lease with one instance. Both objects store the same value.',
  {
    bindingId: text('UUID of this pairing.', { minLength: 1, maxLength: 128 }),
    lease: exactRef('The lease.'),
    instance: object('The instance.', {
      name: name('Name of the instance.'),
      uid: name('UID of the instance.'),
      observedGeneration: longCount('Generation of the instance when it was bound.', 1),
    }),
    pool: exactRef('The pool of the instance.'),
    backend: ProvenanceSchema,
    instanceSpecDigest: text('Spec hash of the instance when it was bound.', SPEC_DIGEST),
    cleanupMode: optional(choice(['VerifiedDestroy'], 'Set if Kobe must confirm that the instance is fully deleted.')),
  },
)

const CHECK_RESULTS = ['verified', 'notApplicable', 'unknown'] as const

const TeardownCheckSchema = object('Verification result for one subject.', {
  subject: name('The kind of thing that must be gone, such as `serverStatefulSet` or `process`.'),
  result: choice(CHECK_RESULTS, 'Result of the check. `unknown` keeps the instance quarantined.'),
  reason: optional(text('Reason code, if the part is not proven to be gone.')),
  verified: defaulted(list('Names or UIDs proven to be gone.', text('One name or UID.')), []),
  kind: optional(text('Kind of the object, if it is identified by UID.')),
  namespace: optional(text('Namespace of the object.')),
  name: optional(text('Name of the object.')),
  uid: optional(text('UID of the object.')),
  at: optional(timestamp('When Kobe checked that the part is gone.')),
  how: optional(text('How Kobe proved that the part is gone, or what was found instead.')),
})

export const TeardownReceiptSchema = object(
  'The record of a verified cleanup: what is proven to be gone, and what is not.',
  {
    schemaVersion: defaulted(count('Schema version of the receipt.', { minimum: 1 }), 1),
    attemptId: name('UUID of the cleanup; equals the `bindingId` of the lease.'),
    lease: exactRef('The lease whose cleanup this is.'),
    instance: exactRef('The instance that was destroyed.'),
    pool: exactRef('The pool of the instance.'),
    backendType: choice(BACKEND_TYPES, 'Type of the backend.'),
    configDigest: text('SHA-256 of the backend block, in hex.', SHA256),
    instanceSpecDigest: text('Spec hash of the instance.', SPEC_DIGEST),
    startedAt: timestamp('When the first attempt began.'),
    completedAt: optional(timestamp('When every part of the cluster was proven to be gone.')),
    checks: defaulted(list('One entry for each part of the cluster that must be gone.', TeardownCheckSchema), []),
    retryCount: defaulted(
      count(
        'How often somebody has run `kobe quarantine retry` for the member, plus one if an automatic retry has then succeeded.',
      ),
      0,
    ),
    outcome: choice(['verified', 'quarantined'], 'Whether everything is proven to be gone.'),
    abandoned: optional(
      object('Set if the cleanup was given up before Kobe could confirm that everything is gone.', {
        at: timestamp('When the cleanup was given up.'),
        reason: text('Why.'),
        by: optional(text('Who released the quarantine through the HTTP API, as `<policy>/<identity>`.')),
      }),
    ),
  },
)

export type LeaseBinding = Static<typeof LeaseBindingSchema>
export type TeardownCheck = Static<typeof TeardownCheckSchema>
export type TeardownReceipt = Static<typeof TeardownReceiptSchema>
