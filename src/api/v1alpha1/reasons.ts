import { LEASE_REASONS } from './lease-reasons.ts'

/** Defines the reason codes of the conditions and Events of pools, members and leases. The codes are public, so never reuse one with another meaning. */
export const Reason = {
  // The size of a pool
  /** A member is created because the pool has fewer members than it should keep Ready. */
  ScalingUp: 'ScalingUp',
  /** A surplus member is removed for lack of demand. */
  ScalingDown: 'ScalingDown',
  /** The pool has as many members as it should keep Ready. */
  AtTarget: 'AtTarget',
  /** The pool has reached its maximum number of members, `maxClusters`. */
  AtCeiling: 'AtCeiling',
  /** The limit of concurrent creations is reached: `spec.maxConcurrentCreates`, or one at a time after repeated failures. */
  CreatesLimited: 'CreatesLimited',
  /** The operator's cache does not show its own latest writes yet, so Kobe waits before it acts. */
  WaitingForCache: 'WaitingForCache',
  /** The pool is scaled to zero, and no lease is pending. */
  Idle: 'Idle',
  /** Members are being created and none is free yet. */
  Warming: 'Warming',

  // Failures in a pool
  /** Members failed to come up, three times or more in a row. */
  Failing: 'Failing',
  /** A member failed to come up, so the pool waits before it creates another. */
  Backoff: 'Backoff',
  /** A member failed to come up, which counts towards the pool's `consecutiveFailures`. */
  CreateFailed: 'CreateFailed',
  /** A member did not become Ready within `creatingTimeout`. */
  CreatingTimeout: 'CreatingTimeout',
  /** A member failed or is unhealthy. Kobe replaces the member, but waits for any lease on it to end. */
  UnhealthyMember: 'UnhealthyMember',
  /** The host has no room for another member. */
  CapacityBlocked: 'CapacityBlocked',
  /** The pool asks for something that the operator or the backend cannot provide, such as a setting or a readiness gate. */
  Unsupported: 'Unsupported',
  /** A BootstrapConfig or local chart that the pool names cannot be read right now. */
  BootstrapUnreadable: 'BootstrapUnreadable',

  // Upgrading a pool
  /** Something that members are built from has changed, so they are outdated. The message names the change. */
  SpecChanged: 'SpecChanged',
  /** An outdated Ready member is replaced. */
  DriftedReady: 'DriftedReady',
  /** An outdated member that was still being created is replaced at once. */
  DriftedCreating: 'DriftedCreating',
  /** An outdated member is not replaced yet, because fewer than `minReadyDuringUpgrade` members would be Ready. */
  HoldingForFloor: 'HoldingForFloor',
  /** The last available Ready member is outdated, but is kept until its replacement is Ready. */
  HoldingForSurge: 'HoldingForSurge',
  /** As many outdated members are being recycled as `upgradePolicy.maxRecycling` allows. */
  RecyclingLimited: 'RecyclingLimited',
  /** The upgrade is paused, by `kobe pool pause` or because `maxRecycling` is 0. */
  UpgradePaused: 'UpgradePaused',
  /** No outdated member is replaced until a member of the new template is Ready and its addons have started. */
  UpgradeHeld: 'UpgradeHeld',
  /** The workloads of a new member's addons are starting. */
  AddonsStarting: 'AddonsStarting',
  /** A workload of an addon does not start; the message names the pod and the cause. */
  AddonNotStarted: 'AddonNotStarted',
  /** A member is created from an earlier revision of the template, because of `upgradePolicy.fallback` or because the upgrade is paused. */
  FallingBack: 'FallingBack',
  /** Kobe should refill the pool from an earlier template, but cannot store that template or build members from it. */
  FallbackFailed: 'FallbackFailed',
  /** Members are being replaced because the template changed. */
  Upgrading: 'Upgrading',
  /** The new template has not worked: three members in a row failed, or its addons did not start within `creatingTimeout`. */
  UpgradeFailed: 'UpgradeFailed',
  /** The pool's first template has not worked: three members in a row failed, or its addons did not start within `creatingTimeout`. */
  TemplateFailed: 'TemplateFailed',
  /** No member of a new pool has been Ready with its addons started yet. */
  TemplateUnproven: 'TemplateUnproven',
  /** The new template has not been tried, because the pool needs no new member or has no room for one. */
  UpgradeUntried: 'UpgradeUntried',
  /** After `kobe pool undo`, the pool builds members from an earlier template instead of its spec. Leases work, but the pool reports `Stalled` so that GitOps tools notice. */
  Pinned: 'Pinned',
  /** An edit of the pool cancelled `kobe pool undo`, but the spec still contains the change that was undone. New leases get that change again. */
  UndoneChangeReapplied: 'UndoneChangeReapplied',
  /** A pool is being deleted while `kobe pool undo` is in effect. If you recreate the pool from the same manifest, the undone change comes back. */
  PinLost: 'PinLost',
  /** Kobe rebuilt the pool's revision history from the Secrets that store its templates, for example after a restore from a backup. */
  HistoryRestored: 'HistoryRestored',
  /** Kobe ignores a Secret with an old template, because the pool's history does not list that template. When you restore a backup, restore the template Secrets before the pool. */
  TemplateNotAdopted: 'TemplateNotAdopted',
  /** The readiness gates were edited, but the pool is at `maxClusters`, so it cannot create a member to test them. */
  GatesUntested: 'GatesUntested',
  /** Kobe destroys an idle member, because `kobe pool undo` or `kobe pool pause` has taken the member's template out of use. */
  Withdrawn: 'Withdrawn',
  /** The API server refused the Secret that stores a template, so `kobe pool undo` cannot return to that revision. */
  TemplateNotStored: 'TemplateNotStored',
  /** Far more commands of `kobe with-lease` fail on the pool's current revision than on the one before. */
  JobsFailing: 'JobsFailing',
  /** A new pool relies on a risky default, such as privileged k3s pods. The message names the setting. */
  RiskyDefault: 'RiskyDefault',
  /** A new pool runs a version of Kubernetes that upstream no longer supports. The message names the supported versions. */
  VersionEnded: 'VersionEnded',
  /** The upgrade is finished: the new template works, and no free member is outdated. */
  UpgradeComplete: 'UpgradeComplete',
  /** The upgrade cannot proceed. `maxSurge: 0` allows no extra member, and `minReadyDuringUpgrade` allows no Ready member to be removed. */
  FloorNeverSatisfied: 'FloorNeverSatisfied',
  /** A surplus member is removed because the upgrade is over. */
  SurgeSurplus: 'SurgeSurplus',
  /** Destroying a member has taken longer than `creatingTimeout`. */
  RecyclingStuck: 'RecyclingStuck',
  /** A vkobe pool leases no member yet, because Kobe has not seen the host enforce NetworkPolicies. */
  CheckingIsolation: 'CheckingIsolation',
  /** A vkobe pool leases no member, because the host does not enforce NetworkPolicies, or Kobe cannot find out if it does. */
  NotIsolated: 'NotIsolated',

  // Snapshots of a pool
  /** A golden member, which exists only to become the pool's snapshot, is being set up and saved. */
  SnapshotSaving: 'SnapshotSaving',
  /** The snapshot of a golden member is complete. */
  SnapshotSaved: 'SnapshotSaved',
  /** A snapshot could not be saved or restored; members are made from scratch instead. */
  SnapshotFailed: 'SnapshotFailed',
  /** The extra member from which the snapshot is made does not fit under `maxClusters` or on the host. */
  SnapshotNoRoom: 'SnapshotNoRoom',
  /** With `refreshOn: Manual`, no snapshot of the current template exists and none was requested. */
  SnapshotNotRequested: 'SnapshotNotRequested',
  /** A member restored from the snapshot takes longer to become Ready than one that is made from scratch. */
  SnapshotSlower: 'SnapshotSlower',
  /** A snapshot is removed because it is outdated, expired, replaced or switched off. */
  SnapshotObsolete: 'SnapshotObsolete',

  // Deleting a pool
  /** The pool is being deleted. Its leased members are removed when their leases end. */
  PoolDeleting: 'PoolDeleting',

  // Instance
  /** The backend is creating the cluster. */
  Provisioning: 'Provisioning',
  /** The backend has created the cluster. */
  Provisioned: 'Provisioned',
  /** The backend could not create the cluster. */
  ProvisioningFailed: 'ProvisioningFailed',
  /** The host has no room for this member. */
  Unschedulable: 'Unschedulable',
  /** The cluster is being restored from a snapshot. */
  Restoring: 'Restoring',
  /** Addons are being installed. */
  InstallingAddons: 'InstallingAddons',
  /** An addon could not be installed. */
  AddonFailed: 'AddonFailed',
  /** A readiness gate does not pass yet. */
  GateNotReady: 'GateNotReady',
  /** A bootstrap is running. */
  Bootstrapping: 'Bootstrapping',
  /** Every bootstrap has run. */
  Bootstrapped: 'Bootstrapped',
  /** A bootstrap failed. */
  BootstrapFailed: 'BootstrapFailed',
  /** A bootstrap was still running at the creation timeout. */
  BootstrapTimeout: 'BootstrapTimeout',
  /** A container of the cluster was killed for lack of memory. */
  OOMKilled: 'OOMKilled',
  /** A container of the cluster keeps crashing. */
  CrashLooping: 'CrashLooping',
  /** The host cannot pull the image of the cluster. */
  ImagePullFailed: 'ImagePullFailed',
  /** A volume of the cluster is not bound or not mounted. */
  VolumePending: 'VolumePending',
  /** The host rejects or cannot run an object of the cluster, for example because of Pod Security, a quota, a webhook, or missing rights of the operator. */
  HostRefused: 'HostRefused',
  /** The database of the cluster cannot be created. */
  DatastoreUnavailable: 'DatastoreUnavailable',
  /** The pods of the cluster run, but the operator cannot reach its API server. */
  MemberUnreachable: 'MemberUnreachable',
  /** Cluster API is not installed, or its manager or a provider does not answer. */
  ClusterApiUnavailable: 'ClusterApiUnavailable',
  /** The host lacks the ClusterClass or the provider's kind that the pool names. */
  ClassOrKindMissing: 'ClassOrKindMissing',
  /** Cluster API has not brought up the control plane yet; the message has its conditions. */
  ClusterNotReady: 'ClusterNotReady',
  /** Cluster API does nothing for the Cluster, because it is paused. */
  ClusterPaused: 'ClusterPaused',
  /** The Cluster API cluster has no kubeconfig, or has one that Kobe refuses. */
  KubeconfigUnusable: 'KubeconfigUnusable',
  /** A leased cluster does not answer its health probes. Kobe keeps it, and the lease is ready again once it answers. */
  NotAnswering: 'NotAnswering',
  /** A leased cluster is starting again. */
  Restarting: 'Restarting',
  /** The cluster's data is lost, for example because its volume was deleted. Any lease on the cluster ends. */
  DataLost: 'DataLost',
  /** The cluster is warm and free. */
  Ready: 'Ready',
  /** The cluster is bound to a lease. */
  Leased: 'Leased',
  /** A health probe of the member failed. */
  HealthCheckFailing: 'HealthCheckFailing',
  /** A probe passed again after failures. */
  HealthCheckRecovered: 'HealthCheckRecovered',
  /** Too many probes failed in a row; the cluster is recycled. */
  HealthCheckFailed: 'HealthCheckFailed',
  /** The cluster is being destroyed. */
  Recycling: 'Recycling',
  /** Some of the cluster's resources still exist. */
  DestroyPending: 'DestroyPending',
  /** A member that was never leased cannot be deleted, because its host node does not answer. The pool creates a replacement anyway. */
  Stranded: 'Stranded',
  /** The backend could not destroy the cluster. Kobe tries again. */
  DestroyFailed: 'DestroyFailed',
  /** All of the cluster's resources are gone. */
  Destroyed: 'Destroyed',
  /** The instance is being deleted, but stays until its lease ends. */
  WaitingForLease: 'WaitingForLease',
  /** The instance's lease was deleted without having been ended, so the instance is recycled. */
  LeaseVanished: 'LeaseVanished',
  /** The instance's binding to a lease cannot be verified, so the instance is never offered to a lease again. */
  BindingUnverified: 'BindingUnverified',
  /** Someone else changed the status of an instance or of its lease. Kobe repairs the status, or replaces the instance. */
  StatusChanged: 'StatusChanged',
  /** The pool of the instance does not exist. */
  PoolNotFound: 'PoolNotFound',
  /** Kobe could not confirm that every part of the cluster is deleted, so the instance is quarantined. */
  Quarantined: 'Quarantined',
  /** An administrator released a quarantined instance. */
  QuarantineReleased: 'QuarantineReleased',

  ...LEASE_REASONS,

  // Reasons for any kind
  /** An installed CRD is older than the operator and drops status fields, so Kobe has paused reconciling. */
  CrdOutdated: 'CrdOutdated',
  /** The ConfigMap with the pool's usage could not be read, so the pool's hours and its forecast begin anew. */
  UsageRecordDamaged: 'UsageRecordDamaged',
  /** The operator does not know the member's backend, or cannot interpret its status, and leaves it untouched. */
  UnmanagedMember: 'UnmanagedMember',
  /** Part of the spec is accepted but has no effect. */
  SpecIgnored: 'SpecIgnored',
  /** Part of an addon or bootstrap was left out, or the member's API server returned a warning for it. The member still becomes Ready. */
  SetupWarning: 'SetupWarning',
  /** Another controller's finalizer keeps a deleted object from going away. */
  WaitingForFinalizer: 'WaitingForFinalizer',
  /** A call to the backend failed and is retried. */
  BackendError: 'BackendError',
  /** The API server refused to create a ClusterInstance. */
  CreateRefused: 'CreateRefused',
  /** The operator has not observed the object yet, so nothing is known about it. */
  NotObserved: 'NotObserved',
  /** The spec is invalid. */
  InvalidSpec: 'InvalidSpec',
} as const

export type Reason = (typeof Reason)[keyof typeof Reason]
