/** Defines the ClusterInstance kind, which represents one cluster, usually a member of a pool. The operator writes these objects. */

import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  exactRef,
  flag,
  list,
  longCount,
  name,
  notImplemented,
  object,
  objectRef,
  optional,
  text,
  timestamp,
  withRules,
} from '../field.ts'
import { type InputWithStatus, kindSchema, type ObjectWithStatus } from '../kind.ts'
import { BACKEND_TYPES, BackendSchema } from './backend.ts'
import { AddonsSchema, BootstrapsSchema, ClusterTemplateSchema, ResourcesSchema } from './cluster-template.ts'
import { ConditionsSchema } from './conditions.ts'
import { LeaseBindingSchema } from './lease-binding.ts'
import { INSTANCE_PHASES } from './phases.ts'
import { HealthCheckSchema, ReadinessGatesSchema, SnapshotSchema } from './pool-policy.ts'
import { SPEC_HASH, UnstartedWorkloadSchema } from './pool-revisions.ts'
import { SpecHashSourcesSchema } from './pool-status.ts'

const TEARDOWN_SUBJECTS = [
  'agentDeployment',
  'serverStatefulSet',
  'serverPods',
  'service',
  'podDisruptionBudget',
  'publisherConfigMap',
  'registriesConfigMap',
  'tokenSecret',
  'kubeconfigSecret',
  'connectTokenSecret',
  'cidrClaim',
  'serverDataPvcs',
  'serverDataVolumes',
  'database',
  'databaseRole',
  'process',
  'files',
  'port',
] as const

const InstanceSpecSchema = withRules(
  object('Desired state. A pool member sets `poolRef` and inherits the rest from its pool.', {
    poolRef: optional(objectRef('The pool that owns this instance.')),
    backend: optional(BackendSchema),
    cluster: optional(ClusterTemplateSchema),
    addons: defaulted(AddonsSchema, []),
    bootstraps: defaulted(BootstrapsSchema, []),
    healthCheck: optional(HealthCheckSchema),
    readinessGates: defaulted(ReadinessGatesSchema, []),
    snapshot: optional(notImplemented(SnapshotSchema, 'only a pool has snapshots')),
  }),
  [
    {
      rule: 'has(self.poolRef) || (has(self.backend) && has(self.cluster))',
      message: 'an instance needs poolRef, or backend and cluster of its own',
      reason: 'FieldValueRequired',
    },
    {
      rule: 'has(self.poolRef) == has(oldSelf.poolRef) && (!has(self.poolRef) || self.poolRef == oldSelf.poolRef)',
      message: 'poolRef is immutable: an instance never changes its pool',
      reason: 'FieldValueForbidden',
    },
  ],
)

const NetworkSchema = object('Address ranges of the cluster.', {
  serviceCidr: name('Range of Service addresses.'),
  clusterCidr: name('Range of pod addresses.'),
})

const CreatedWithSchema = object(
  "The configuration at creation. Kobe uses it to reach and destroy the cluster, even after the pool's spec changes.",
  {
    operatorVersion: name('Version of the operator that created it.'),
    backendType: optional(choice(BACKEND_TYPES, 'Type of the backend.')),
    kobeSyncImage: optional(text('Image of the syncer; backend vkobe only.')),
    poolUid: optional(name('UID of the pool.')),
    backend: optional(BackendSchema),
    configDigest: optional(text('SHA-256 of the backend block, in hex.', { pattern: '^[0-9a-f]{64}$' })),
    cluster: optional(ClusterTemplateSchema),
    resources: optional(ResourcesSchema),
    teardownPlan: optional(
      notImplemented(
        list('Resources that a verified cleanup must prove are gone.', choice(TEARDOWN_SUBJECTS, 'One subject.')),
        'Kobe uses `creationManifest` instead',
      ),
    ),
  },
)

const ManifestEntrySchema = object('One part of the cluster.', {
  apiVersion: optional(text('apiVersion of the object; absent for non-Kubernetes resources.')),
  kind: name('Kind of the object.'),
  namespace: optional(text('Namespace of the object.')),
  name: name('Name of the object.'),
  uid: name(
    'UID of the object. For a process, directory or port, another unique value, such as the PID and start time.',
  ),
  subject: optional(
    name("The object's role, such as `connectTokenSecret`. Set only if the operator, not the backend, created it."),
  ),
})

export const MAX_MANIFEST_ENTRIES = 1000

const CreationManifestSchema = withRules(
  list(
    'The objects, processes and files that make up the cluster, recorded before it is leased. After a `VerifiedDestroy` lease, Kobe checks that each of them is gone.',
    ManifestEntrySchema,
    { maxItems: MAX_MANIFEST_ENTRIES },
  ),
  [
    {
      rule: 'oldSelf.all(entry, entry in self)',
      message: 'entries of creationManifest are immutable',
      reason: 'FieldValueForbidden',
    },
  ],
)

const QuarantineSchema = object('Why the instance is quarantined.', {
  since: timestamp('When cleanup verification first failed.'),
  reason: name('Stable reason code.'),
  subjects: defaulted(
    list('The parts of the cluster that Kobe could not prove to be deleted.', text('One subject.')),
    [],
  ),
  retries: optional(count('Requested retries that failed.')),
  lastRetry: optional(text('Value of the `quarantine-retry` annotation for which Kobe last retried the cleanup.')),
})

const GoldenSchema = object(
  "Set on a golden member, which Kobe builds only to save it as the pool's snapshot. A golden member is never leased.",
  {
    settings: SnapshotSchema,
    savedAt: optional(timestamp('When its snapshot was complete.')),
  },
)

const RestoreSchema = object('Set on a member that is restored from a snapshot.', {
  from: exactRef('The member from which the snapshot was made.'),
  settings: SnapshotSchema,
  restoredAt: optional(timestamp('When the restore was complete.')),
})

const ForkSchema = object('The result of copying another cluster into this member, for a lease with `spec.from`.', {
  loadedAt: optional(timestamp('When the copy was loaded.')),
  failure: optional(text('Why the copy could not be loaded.', { maxLength: 4096 })),
})

const WorkloadsSchema = object(
  "Whether the member's workloads have started. Kobe checks this only while it tests a new template of the pool.",
  {
    notStarted: list('The workloads that have not started.', UnstartedWorkloadSchema),
    error: optional(text('Why the workloads could not be read.')),
  },
)

const InstanceStatusSchema = object('Observed state of the cluster.', {
  observedGeneration: optional(longCount('The `metadata.generation` this status was computed from.')),
  phase: defaulted(choice(INSTANCE_PHASES, 'Lifecycle phase of the cluster.'), 'Creating'),
  provisioned: defaulted(flag('Whether the backend has created the cluster.'), false),
  bootstrapped: defaulted(flag('Whether every bootstrap has run.'), false),
  specHash: optional(text('Hash of the template it was built from.', SPEC_HASH)),
  specHashVersion: optional(count('Version of the `specHash` algorithm.', { minimum: 1 })),
  specHashSources: optional(SpecHashSourcesSchema),
  gates: optional(text('Digest of the readiness gates that apply to this instance.', SPEC_HASH)),
  leaseRef: optional(objectRef('The lease that holds the cluster; absent while it is free.')),
  binding: optional(LeaseBindingSchema),
  activeBootstrap: optional(text('The bootstrap that is currently running.')),
  idleSince: optional(timestamp('When the member became idle.')),
  stateSince: optional(timestamp('When the phase last changed.')),
  readySince: optional(timestamp('When the member first became Ready.')),
  readyAfterMillis: optional(longCount('Milliseconds from creation to Ready. Set only in a pool with snapshots.')),
  workloads: optional(WorkloadsSchema),
  golden: optional(GoldenSchema),
  restore: optional(RestoreSchema),
  fork: optional(ForkSchema),
  healthFailures: defaulted(count('Consecutive failed probes.'), 0),
  lastProbeTime: optional(timestamp('When the member was last probed.')),
  network: optional(notImplemented(NetworkSchema, 'Kobe never sets it')),
  createdWith: optional(CreatedWithSchema),
  creationManifest: optional(CreationManifestSchema),
  teardownIdentities: defaulted(
    notImplemented(
      list('Names of volumes that must be gone after teardown.', text('One name.')),
      'Kobe uses `creationManifest` instead',
    ),
    [],
  ),
  quarantine: optional(QuarantineSchema),
  message: optional(text('Human-readable status.')),
  conditions: optional(ConditionsSchema),
})

export const ClusterInstanceSchema = kindSchema(
  'One cluster, usually a member of a pool. Written by the operator.',
  InstanceSpecSchema,
  InstanceStatusSchema,
)

export type InstanceStatus = Static<typeof InstanceStatusSchema>
export type Workloads = Static<typeof WorkloadsSchema>
export type UnstartedWorkload = Static<typeof UnstartedWorkloadSchema>
export type CreatedWith = Static<typeof CreatedWithSchema>
export type ManifestEntry = Static<typeof ManifestEntrySchema>

export interface ClusterInstance extends ObjectWithStatus<typeof InstanceSpecSchema, typeof InstanceStatusSchema> {}

export type ClusterInstanceInput = InputWithStatus<typeof InstanceSpecSchema, typeof InstanceStatusSchema>
