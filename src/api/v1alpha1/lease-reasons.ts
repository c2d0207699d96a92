/** Defines the reason codes that only leases have. They are part of `Reason`. */
export const LEASE_REASONS = {
  // Leases
  /** The lease waits for a member. */
  Pending: 'Pending',
  /** The lease is bound to an instance. */
  Bound: 'Bound',
  /** The lease was extended. */
  Extended: 'Extended',
  /** The requester released the lease, or the lease was deleted. */
  Released: 'Released',
  /** The lease was cancelled before it was bound. */
  Cancelled: 'Cancelled',
  /** An administrator ended the lease. */
  Revoked: 'Revoked',
  /** The lease reached its TTL. */
  Expired: 'Expired',
  /** The lease waited in the queue for too long. */
  QueueTimeout: 'QueueTimeout',
  /** The lease was released, because for longer than `idleTimeout` its cluster was not used and no heartbeat arrived. */
  IdleTimeout: 'IdleTimeout',
  /** The client that waited for the lease has been silent for a minute. The request gets no cluster, and ends unless the client returns. If the lease already has a cluster, whose kubeconfig the client has never fetched, that cluster is released. */
  ClientSilent: 'ClientSilent',
  /** The requested diagnostics are stored. */
  DiagnosticsStored: 'DiagnosticsStored',
  /** The requested diagnostics could not be captured. */
  DiagnosticsFailed: 'DiagnosticsFailed',
  /** Recycling waits until the ended lease's diagnostics are captured. */
  WaitingForDiagnostics: 'WaitingForDiagnostics',
  /** The pool's backend does not support the requested verified cleanup. */
  CleanupModeUnsupported: 'CleanupModeUnsupported',
  /** The member is being loaded with a copy of another lease's cluster. */
  Forking: 'Forking',
  /** The cluster of the lease in `spec.from` cannot be copied; the message says why. */
  ForkFailed: 'ForkFailed',
  /** The chosen member changed before it could be reserved for the lease, so Kobe tries the next one. */
  BindLost: 'BindLost',
  /** The cluster of the lease is lost; the message says why. */
  InstanceVanished: 'InstanceVanished',
  /** An operator replica shut down and closed a connection to the leased cluster. The client got an error. */
  ReplicaStopped: 'ReplicaStopped',
  /** An operator replica shut down during an `exec` or `attach` session and could not tell the client. The command's result is unknown. */
  ExitCodeLost: 'ExitCodeLost',
  /** The ended lease is not deleted until somebody acknowledges the record of its cleanup with `kobe receipt LEASE --ack`. */
  ReceiptUnacknowledged: 'ReceiptUnacknowledged',

  // Lease: why it waits
  /** Every member is leased and the pool is at its limit. */
  AllLeased: 'AllLeased',
  /** The requester's AccessPolicy does not allow this pool. */
  NotAllowed: 'NotAllowed',
  /** The requester has reached its lease limit. */
  QuotaReached: 'QuotaReached',
  /** Other leases of the requester's team hold, or are next to get, all the clusters that the pool's `maxLeasedPerTeam` allows. */
  TeamLimit: 'TeamLimit',
  /** The host has no room for another member. */
  HostFull: 'HostFull',
  /** The lease needs an up-to-date member, but all free members are outdated. `minReadyDuringUpgrade` keeps Kobe from replacing them yet. */
  UpgradeFloor: 'UpgradeFloor',
  /** The pool creates no member for the lease, for example because the pool is being deleted, or because it is paused and the lease asks for the newest template. */
  Paused: 'Paused',
  /** Only outdated members are free, and the lease does not accept outdated members. */
  OnlyStale: 'OnlyStale',
  /** The pool has no free members and cannot create any. */
  PoolExhausted: 'PoolExhausted',
  /** The pool has fewer usable members than it should have. */
  Degraded: 'Degraded',
} as const
