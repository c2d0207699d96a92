/** Defines Kobe's labels, annotations, finalizers and derived object names. All of them are part of the public interface. */
import { GROUP } from './resources.ts'

export const Label = {
  /** The standard label for the tool that manages an object. The operator sets it to `OPERATOR_NAME`. */
  managedBy: 'app.kubernetes.io/managed-by',
  /** The name of the pool, on its ClusterInstances and on the Secrets that store its templates. */
  pool: `${GROUP}/pool`,
  /** The name of the ClusterInstance, on objects that are created for it, such as its pods and its kubeconfig Secret. */
  cluster: `${GROUP}/cluster`,
  /** The UID of the ClusterInstance, on the objects that a backend creates for it. */
  instanceUid: `${GROUP}/instance-uid`,
  /** The role of a member's pods, such as `server` or `agent`. The label is on those pods and on objects that belong to them. */
  role: `${GROUP}/role`,
  /**
   * The namespace of a vkobe member's own pod. The label is on the host namespace that runs the member's workloads, and
   * on its RBAC bindings.
   */
  memberNamespace: `${GROUP}/member-namespace`,
  /**
   * The namespace of the pool, on the namespace that is created for a capi member. `memberNamespace` cannot be used for
   * this, because the vkobe backend would delete the namespace as an orphan.
   */
  poolNamespace: `${GROUP}/pool-namespace`,
  /** The name of the ClusterInstance, on bootstrap Jobs and on the pods and Secrets that Kobe creates for Velero. */
  instance: `${GROUP}/instance`,
  /** The name of the BootstrapConfig, on bootstrap Jobs. */
  bootstrap: `${GROUP}/bootstrap`,
  /**
   * The UID of the golden member, which is the member that a snapshot is taken from. The label is on the pods and
   * Secrets that Kobe creates for Velero.
   */
  snapshot: `${GROUP}/snapshot`,
  /** Set this label to `true` on a Velero BackupStorageLocation to let pools store their snapshots there. */
  allowSnapshots: `${GROUP}/allow-snapshots`,
  /** The name of the pool, on ClusterLeases. */
  profile: `${GROUP}/profile`,
  /** The 64-bit FNV-1a hash of the requester's identity, as 16 hex digits, on ClusterLeases. */
  requesterHash: `${GROUP}/requester-hash`,
  /** The alias of a ClusterLease, if the lease has one. */
  alias: `${GROUP}/alias`,
  /** The first 32 hex digits of the idempotency key's hash, on a ClusterLease that was requested with such a key. */
  idempotencyKey: `${GROUP}/idempotency-key`,
  /** The name of the pool, on the ConfigMaps that stand for the places of a team under its `maxLeasedPerTeam`. */
  teamPlace: `${GROUP}/team-place`,
  /** The label that makes a ConfigMap a request to replace nodes (`rotate`) or to stop node operations (`freeze`). */
  trigger: `${GROUP}/trigger`,
  /** The name of a ManagedCluster's fleet. Automatic mode updates the clusters of one fleet in successive waves. */
  fleet: `${GROUP}/fleet`,
  /** This label is `true` on a NodeOperation that automatic mode has started. */
  automatic: `${GROUP}/automatic`,
  /** The name of the health check, on its Jobs and their pods. */
  healthCheck: `${GROUP}/health-check`,
  /** The UID of the ManagedCluster, on the Jobs of its health checks and their pods. */
  managedCluster: `${GROUP}/managed-cluster`,
  /**
   * The label that shows a Node's progress in a rotation, which is a rollout that replaces nodes. It is also the key of
   * the PreferNoSchedule taint on the nodes that have yet to be replaced.
   */
  rotation: `${GROUP}/rotation`,
  /** The UID of the pod for which a placeholder holds room, on its Job and its pod. */
  placeholderFor: `${GROUP}/placeholder-for`,
  /** The UID of that pod's controller, on a placeholder. Placeholders use it to keep apart as their pods must. */
  placeholderGroup: `${GROUP}/placeholder-group`,
  /** The standard Kubernetes label that takes a Node out of the load balancers of Services. */
  excludeFromLoadBalancers: 'node.kubernetes.io/exclude-from-external-load-balancers',
} as const

export const Annotation = {
  /**
   * This annotation is `true` on a pool that was created from `--pool-file`. In such a pool, a manifest whose namespace
   * or CRD is missing fails at once, because nothing else will create them.
   */
  selfContained: `${GROUP}/self-contained`,
  /** The ID of a lease's entry in the admission record, on a ClusterLease that was created through the HTTP API. */
  admission: `${GROUP}/admission`,
  /** The caller who registered a ManagedCluster through the HTTP API, as `<policy>/<identity>`. */
  registeredBy: `${GROUP}/registered-by`,
  /**
   * The SHA-256 of the revoked token, on a ClusterLease that the operator has ended. It lets Kobe recognize the former
   * holder and tell them why the lease ended.
   */
  revokedToken: `${GROUP}/revoked-token-sha256`,
  /** A user sets this annotation on a ClusterLease to acknowledge its teardown receipt, which allows the lease to be deleted. */
  teardownReceiptAcknowledged: `${GROUP}/teardown-receipt-acknowledged`,
  /**
   * A user sets this annotation on a quarantined ClusterInstance to give up verifying its cleanup. The value is the
   * reason, which is kept for auditing.
   */
  quarantineRelease: `${GROUP}/quarantine-release`,
  /** The caller who released a ClusterInstance from quarantine through the HTTP API. */
  quarantineReleasedBy: `${GROUP}/quarantine-released-by`,
  /** Each new value of this annotation on a quarantined ClusterInstance makes Kobe retry the cleanup at once. */
  quarantineRetry: `${GROUP}/quarantine-retry`,
  /** Each new value of this annotation on a ClusterPool requests a new snapshot. */
  refreshSnapshot: 'kunobi.ninja/refresh-snapshot',
  /** The name of the addon that installed a workload, on that workload inside a member. */
  addon: `${GROUP}/addon`,
  /** The UID of the member whose snapshot Velero has restored. The annotation is on the restored member's `kube-system` namespace. */
  restoredFrom: `${GROUP}/restored-from`,
  /**
   * The time at which Kobe last asked the host cluster to retry creating a pod that it had refused. The annotation is
   * on the member's StatefulSet.
   */
  retriedAt: `${GROUP}/retried-at`,
  /** The digest of a member's NetworkPolicies as Kobe last applied them. The annotation is on the policies themselves. */
  appliedPolicies: `${GROUP}/applied-policies`,
  /** The boot ID that a Node had when an operation began to work on it. Other code calls this annotation the node's mark. */
  rolloutBootId: `${GROUP}/rollout-boot-id`,
  /** The equivalent of `rolloutBootId` for the Nodes of CloudStack clusters, under the name that CloudStack itself uses. */
  cloudstackRolloutBootId: 'cloudstack.apache.org/rollout-boot-id',
  /** Kobe sets this annotation on a Node in the same write as `spec.unschedulable`, to tell its own cordon from anybody else's. */
  cordonedBy: `${GROUP}/cordoned-by`,
  /**
   * The equivalent of `rolloutBootId` for `kobe node maintain`. The key differs so that an operator never mistakes the
   * Node for one that its own operation left unfinished.
   */
  maintenanceBootId: `${GROUP}/maintenance-boot-id`,
  /** The equivalent of `cordonedBy` for `kobe node maintain`. The key differs so that an operator treats the cordon as somebody else's. */
  maintenanceCordon: `${GROUP}/maintenance-cordon`,
  /** A JSON value on the Lease of `kobe node maintain` and `retire`, with the freezes and the cancellation that people have requested. */
  runRequests: `${GROUP}/run-requests`,
  /** A JSON value that a Node keeps from its last turn in `kobe node maintain`: when, for how long, by whom, why, and how it ended. */
  lastMaintenance: `${GROUP}/last-maintenance`,
  /** On a Node that a run has left cordoned: the changes, with commas between them, that have to succeed before Kobe lifts that cordon. */
  cordonedFor: `${GROUP}/cordoned-for`,
  /** A JSON list on a Node, with the last turn and the last success of each change of `kobe node maintain`. */
  receipts: `${GROUP}/change-receipts`,
  /**
   * Marks a Node that `kobe node retire` has finished with. The value is a comma-separated list: `cordon` if the run
   * cordoned the node, `load-balancers` if it took the node out of the load balancers, and `command` if a command ran.
   */
  retired: `${GROUP}/retired`,
  /** A JSON value on a Node that says which ManagedCluster and operation are working on the node, and until when they have reserved it. */
  rolloutOwner: `${GROUP}/rollout-owner`,
  /**
   * The time at which Kobe took a Node out of the load balancers. If the Node is excluded but lacks this annotation,
   * somebody else excluded it.
   */
  excludedAt: `${GROUP}/excluded-at`,
  /**
   * The UIDs of the DaemonSets whose pods did not become Ready again on a Node. The node stays out of the load
   * balancers until those pods are Ready. The value `checks` waits for the node's checks, and `cordon` for its uncordon.
   */
  excludedFor: `${GROUP}/excluded-for`,
  /**
   * A timestamp with which a user accepts the damage that earlier operations have left in a ManagedCluster. It covers
   * the operations that began by that time. Kobe then stops waiting for their failed hooks, and for the workloads that
   * they left with too few Ready pods.
   */
  acceptDamage: `${GROUP}/accept-damage`,
  /** The cluster autoscaler's own annotation, which keeps it from removing a Node. */
  scaleDownDisabled: 'cluster-autoscaler.kubernetes.io/scale-down-disabled',
  /**
   * Kobe sets this annotation on a Node in the same write as `scaleDownDisabled`, to record that it was Kobe who
   * disabled the scale-down.
   */
  scaleDownDisabledBy: `${GROUP}/scale-down-disabled-by`,
  /** Karpenter's own annotation, which keeps it from removing a Node. */
  karpenterDoNotDisrupt: 'karpenter.sh/do-not-disrupt',
  /** Kobe sets this annotation on a Node in the same write as `karpenterDoNotDisrupt`, to record that it was Kobe who set that one. */
  karpenterGuardBy: `${GROUP}/karpenter-guard-by`,
  /** Karpenter's own annotation, which keeps it from replacing an unhealthy Node. Its repairs ignore `karpenterDoNotDisrupt`. */
  karpenterDoNotRepair: 'karpenter.sh/do-not-repair',
  /** Kobe sets this annotation on a Node in the same write as `karpenterDoNotRepair`, to record that it was Kobe who set that one. */
  repairGuardBy: `${GROUP}/repair-guard-by`,
  /** The ManagedCluster that keeps a Node cordoned, because a change by one of its operations has probably broken the node. */
  suspectedBy: `${GROUP}/suspected-by`,
  /** Set with `suspectedBy`: the taints, resources and unready DaemonSets of the Node before that change, with which a repair is compared. */
  beforeChange: `${GROUP}/before-change`,
  /** Anybody can set this annotation on a Node to request a restart. Kobe removes it after the restart. */
  restartRequired: `${GROUP}/restart-required`,
  /** The ID of the last rolling restart that a Node has completed. */
  restartId: `${GROUP}/restart-id`,
  /** Who requested a NodeOperation: a caller of the HTTP API, a trigger ConfigMap, or automatic mode. */
  requestedBy: `${GROUP}/requested-by`,
  /**
   * The rotate request that created a NodeOperation, as JSON. It includes the image to store in the ManagedCluster once
   * the operation has locked the cluster.
   */
  rotateRequest: `${GROUP}/rotate-request`,
  /** A JSON value on a `rotate` trigger ConfigMap that records what Kobe has done about the ConfigMap's current data. */
  triggerStatus: `${GROUP}/trigger-status`,
  /** Who cancelled a NodeOperation, or why Kobe cancelled it by itself. */
  cancelReason: `${GROUP}/cancel-reason`,
  /**
   * Two hashes in the form `<key>.<request>`, on a NodeOperation that was requested with an idempotency key. The first
   * covers the caller and the key, and the second covers the request.
   */
  idempotency: `${GROUP}/idempotency`,
  /** This annotation on a Node or a pod asks node operations not to disrupt it. Any value other than `false` counts. */
  doNotDisrupt: `${GROUP}/do-not-disrupt`,
  /**
   * If this annotation is `false` on a workload, a DaemonSet, or a pod of another controller, node operations do not
   * wait for those pods to be Ready.
   */
  waitForReady: `${GROUP}/wait-for-ready`,
  /**
   * Says whether a DaemonSet's pod is evicted before its machine is ended, so that it can stop in order. The default is
   * `true`, except for pods with a system-critical priority.
   */
  evictDaemon: `${GROUP}/evict-before-termination`,
  /** The value `cloudstack` marks a NodeOperation that was requested through the CloudStack API. */
  requestedThrough: `${GROUP}/requested-through`,
  /**
   * If this annotation is `true` on a Deployment, a drain restarts the Deployment instead of evicting its pod, so that
   * the new pod is Ready before the old one stops.
   */
  startFirst: `${GROUP}/start-first`,
  /** The pod template annotation with which `kubectl rollout restart` starts a rollout. */
  restartedAt: 'kubectl.kubernetes.io/restartedAt',
  /** The annotation in which Kubernetes stores a Deployment's revision number. */
  deploymentRevision: 'deployment.kubernetes.io/revision',
  /**
   * Marks a Machine that Cluster API began to delete while it was outdated. Kobe's hook holds up the deletion until a
   * rotation replaces the Machine.
   */
  heldForRotation: `${GROUP}/held-for-rotation`,
  /**
   * A JSON value on a NodeOperation that counts, for each workload, the pods that were already crashing or Pending when
   * the operation began.
   */
  troubledBefore: `${GROUP}/troubled-before`,
  /**
   * Tracks the migration of embedded pools and instances that were created before the field `workloads` existed. The
   * value is `pending` until that field is set to `none`, and then `done`.
   */
  workloadsMigration: `${GROUP}/workloads-migration`,
} as const

export const Finalizer = {
  /** Keeps a ClusterInstance until its cluster has been cleaned up, or somebody has given up on the cleanup. */
  instanceCleanup: `${GROUP}/instance-cleanup`,
  /** Keeps a ClusterPool until its last member is gone. */
  poolCleanup: `${GROUP}/pool-cleanup`,
  /** Keeps a ClusterLease until the work that follows its end is done, such as cleaning up its cluster. */
  leaseCleanup: `${GROUP}/lease-cleanup`,
  /** Keeps a NodeOperation until it has released its nodes and its lock on the cluster. */
  nodeOperation: `${GROUP}/node-operation`,
  /**
   * Keeps a ManagedCluster until Kobe has removed what it put on the nodes or into the cluster. It is present only
   * while there is something to remove.
   */
  managedCluster: `${GROUP}/managed-cluster`,
} as const

/** The value of `app.kubernetes.io/managed-by`, the field manager of the operator's writes, and the name of its leader election Lease. */
export const OPERATOR_NAME = 'kobe-operator'
/** The namespace that holds the pools, unless another is configured. */
export const DEFAULT_NAMESPACE = 'kobe-system'
/** Key of the kubeconfig in the Secret of an instance. */
export const KUBECONFIG_KEY = 'kubeconfig'
/** Key of the token in the Secret of a bound lease. */
export const CONNECT_TOKEN_KEY = 'token'
/** Key of a static token in the Secret an AccessPolicy names. */
export const POLICY_TOKEN_KEY = 'token'
/** The label selector for the objects that the operator manages. */
export const MANAGED_BY_SELECTOR = `${Label.managedBy}=${OPERATOR_NAME}`

/** Returns the name of member number `n` of a pool. A pool never reuses a number. */
export const instanceName = (pool: string, n: number): string => `pool-${pool}-${n}`

/** Returns the number in a member's name, or undefined if the name does not have the form `pool-<pool>-<n>`. */
export function instanceIndex(pool: string, name: string): number | undefined {
  const prefix = `pool-${pool}-`
  const digits = name.startsWith(prefix) ? name.slice(prefix.length) : ''
  return /^[1-9][0-9]{0,14}$/.test(digits) ? Number(digits) : undefined
}

/** Returns the name of the Secret that holds an instance's admin kubeconfig. */
export const kubeconfigSecretName = (instance: string): string => `${instance}-kubeconfig`

/** Returns the name of the Secret that stores the pool's template with the given digest. */
export const templateSecretName = (pool: string, digest: string): string => `pool-${pool}-template-${digest}`

/** Returns the name of the Secret that holds the token for `/connect/<lease>`. */
export const connectTokenSecretName = (lease: string): string => `${lease}-connect-token`

/** Returns the name for a new lease. `hex` is 12 random hex digits. */
export const leaseName = (hex: string): string => `lease-${hex}`
