/** Made by `npm run generate` out of the routes of the HTTP API; never edit it by hand. */

/** What each operation takes and answers. */
export type Operations = {
  /** Request a cluster. */
  createLease: {
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    body: LeaseRequest
    answer: CreatedLease
  }
  /** List your leases. */
  listLeases: {
    query?: {
      /** Only the leases with this alias. */
      alias?: string
      /** Also list other callers' leases in the pools that you may use, without their `metadata`. Your AccessPolicy rule must list `view` under `leases`. */
      all?: 'true' | 'false'
    }
    /** Oldest first. */
    answer: ListedLease[]
  }
  /** Get a lease. */
  getLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    query?: {
      /** Wait up to this long (at most `60s`) for the lease to leave Pending. */
      wait?: string
    }
    answer: Lease
  }
  /** Extend a lease. */
  extendLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    /** An extension. */
    body: {
      /** Time to add, such as `30m`. Required, here or as `extendTtl`. */
      extend_ttl?: string
      /** Alias of `extend_ttl`. */
      extendTtl?: string
      idempotencyKey?: string | null
    }
    answer: ExtendedLease
  }
  /** Release a lease. */
  releaseLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    query?: {
      /** The result of the job that used the lease. `kobe pool history` shows the totals for each version of the pool's template. */
      job?: 'passed' | 'failed'
      /** Release the lease only while it is in the queue. If it has got a cluster, the request is refused. */
      if_phase?: 'Pending'
      /** If you end somebody else's lease, your reason in one line. The holder of the lease sees this text. */
      reason?: string
    }
  }
  /** Keep a cluster for inspection. */
  keepLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
      /** The result of the job that used the lease. `kobe pool history` shows the totals for each version of the pool's template. */
      job?: 'passed' | 'failed'
    }
    body: {
      /** How long to keep the cluster from now, such as `30m`. */
      ttl: string
    }
    answer: ExtendedLease
  }
  /** Release the lease of a request. */
  releaseLeaseByKey: {
    params: {
      /** The idempotency key of your request. */
      key: string
    }
  }
  /** Send a heartbeat. */
  heartbeatLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: Heartbeat
  }
  /** Follow a lease. */
  watchLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
  }
  /** Replace the token of a lease. */
  replaceLeaseToken: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: Lease
  }
  /** Leave a request in the queue without waiting for it. */
  stopWaiting: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
  }
  /** Get the diagnostics summary of a lease. */
  getLeaseDiagnostics: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: LeaseDiagnostics
  }
  /** Download the diagnostics of a lease. */
  downloadLeaseDiagnostics: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: {
      [k: string]: unknown
    }
  }
  /** Preview the next reconcile of a lease. */
  planLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: LeasePlan
  }
  /** Explain the state of a lease. */
  explainLease: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    answer: LeaseExplanation
  }
  /** Get the teardown receipt of a lease. */
  getReceipt: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
    query?: {
      /** Wait up to this long (at most `60s`). */
      wait?: string
    }
    answer: Receipt
  }
  /** Acknowledge a teardown receipt. */
  acknowledgeReceipt: {
    params: {
      /** Id of the lease, or the alias of one of your active leases. */
      id: string
    }
  }
  /** List the pools you may use. */
  listPools: {
    /** By name. */
    answer: Pool[]
  }
  /** Get a pool. */
  getPool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: Pool
  }
  /** Explain the state of a pool. */
  explainPool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolExplanation
  }
  /** Get how well a pool has served its leases, and suggested settings. */
  getPoolUsage: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolUsage
  }
  /** Get the hours for which teams have held the clusters of a pool. */
  getPoolHours: {
    params: {
      /** Name of the pool. */
      name: string
    }
    query?: {
      /** The first day in UTC, as `YYYY-MM-DD`. Default: the period has 30 days. */
      from?: string
      /** The last day. Default: today. */
      to?: string
    }
    answer: PoolHours
  }
  /** Preview the next reconcile of a pool. */
  planPool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolPlan
  }
  /** List the active leases of a pool. */
  listPoolLeases: {
    params: {
      /** Name of the pool. */
      name: string
    }
    /** Oldest first. */
    answer: LeaseSummary[]
  }
  /** Get the state of a pool's upgrade. */
  getPoolStatus: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolUpgrade
  }
  /** List the revisions of a pool. */
  getPoolHistory: {
    params: {
      /** Name of the pool. */
      name: string
    }
    /** Oldest first. */
    answer: PoolRevision[]
  }
  /** Keep a pool on the revision that served before its unfinished upgrade. */
  pausePool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    query?: {
      /** The `digest` from the preview route. If the pool has changed since that preview, the request does nothing. */
      planDigest?: string
    }
    answer: PoolCommandResult
  }
  /** Preview what `pause` would do to a pool. */
  previewPoolPause: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolCommandPreview
  }
  /** End the pause of a pool. */
  resumePool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    query?: {
      /** The `digest` from the preview route. If the pool has changed since that preview, the request does nothing. */
      planDigest?: string
    }
    answer: PoolCommandResult
  }
  /** Preview what `resume` would do to a pool. */
  previewPoolResume: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolCommandPreview
  }
  /** Replace the members of a pool with new ones of the same template. */
  restartPool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolCommandResult
  }
  /** Pin a pool to an earlier revision, or end the pin. */
  undoPool: {
    params: {
      /** Name of the pool. */
      name: string
    }
    query?: {
      /** The `digest` from the preview route. If the pool has changed since that preview, the request does nothing. */
      planDigest?: string
    }
    body: {
      /** The earlier revision from which the pool builds members instead of its spec. Default: the last working revision that differs from the current one. Repeating an undo without `to` changes nothing. */
      to?: number
      /** Cancel the undo, so that the pool builds members from its spec again. */
      clear?: boolean
    }
    answer: PoolCommandResult
  }
  /** Preview what `undo` would do to a pool. */
  previewPoolUndo: {
    params: {
      /** Name of the pool. */
      name: string
    }
    answer: PoolCommandPreview
  }
  /** Preview whether applying ClusterPools and BootstrapConfigs would replace members. */
  diffPools: {
    body: {
      /**
       * ClusterPools and BootstrapConfigs.
       *
       * @minItems 1
       * @maxItems 200
       */
      objects: {
        [k: string]: unknown
      }[]
    }
    answer: PoolDiff
  }
  /** List quarantined members. */
  listQuarantine: {
    /** Oldest first. */
    answer: QuarantinedMember[]
  }
  /** Get a quarantined member. */
  getQuarantine: {
    params: {
      /** Name of the member. */
      name: string
    }
    answer: QuarantinedMember
  }
  /** Retry the cleanup of a quarantined member. */
  retryQuarantine: {
    params: {
      /** Name of the member. */
      name: string
    }
    answer: QuarantinedMember
  }
  /** Give up the proof for a quarantined member. */
  releaseQuarantine: {
    params: {
      /** Name of the member. */
      name: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    body: {
      /** Why you release the member. The text must not be blank. */
      reason: string
    }
    answer: QuarantinedMember
  }
  /** List the clusters you may see. */
  listClusters: {
    answer: ClusterList
  }
  /** Register an existing cluster. */
  createCluster: {
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    body: ClusterRequest
    answer: RegisteredCluster
  }
  /** Get a cluster and its nodes. */
  getCluster: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    answer: ClusterDetail
  }
  /** Unregister a cluster. */
  deleteCluster: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    answer: Cluster
  }
  /** Preview a rollout. */
  planRollout: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** Maximum unavailable workers per group: a number or a percentage. Default: the group's setting. */
      maxUnavailable?: string
      /** Whether the only worker may be taken down. Default `false`. */
      allowLastWorker?: 'true' | 'false'
    }
    answer: RolloutPlan
  }
  /** Preview a rollout with other settings, an upgrade or a scale. */
  planRolloutOfSettings: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    /** An operation to preview. Nothing is stored and no node is changed. */
    body: {
      /** The operation to preview. Default `Rollout`. */
      type?: 'Rollout' | 'Upgrade' | 'Scale'
      /** For an upgrade, the full Kubernetes version, such as `1.34.2`. */
      version?: string
      /** For an upgrade, accept that a control plane of one or two nodes is interrupted. */
      allowApiDowntime?: boolean
      /** For an upgrade, skip the check for API versions that the target version no longer serves. */
      allowRemovedApis?: boolean
      /** For an upgrade, abandon the target version of an unfinished upgrade. */
      allowNewTarget?: boolean
      /** For a scaling operation, the worker group, if there are several. */
      group?: string
      /** For a scaling operation, the desired number of workers in the group. */
      size?: number
      /**
       * For a scaling operation, the workers to remove, instead of `size`.
       *
       * @minItems 1
       * @maxItems 512
       *
       * Items: Node name, machine name or machine ID.
       */
      nodes?: string[]
      /** Settings keyed by group name or by type (`control`, `worker`, `etcd`). Omitted settings are unchanged. */
      settings?: {
        [k: string]: NodeSettingsChange
      }
      /** Overrides how many workers per group may be unavailable at once: a number, or a percentage such as `10%`. */
      maxUnavailable?: number | string
      /** Allow taking down the cluster's only worker, which causes downtime. Default false. */
      allowLastWorker?: boolean
      /** For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values. */
      orderBy?: string
      selector?: NodeSelector
      /**
       * Only the nodes of these groups.
       *
       * @minItems 1
       * @maxItems 64
       *
       * Items: A group name or node type.
       */
      groups?: string[]
      overrides?: Overrides
      restart?: RestartRequest
    }
    answer: RolloutPlan
  }
  /** Store settings without touching a node. */
  setClusterSettings: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    /** Settings to store. Nodes change only in a later rollout. */
    body: {
      /** Settings keyed by group name or by type (`control`, `worker`, `etcd`). Omitted settings are unchanged. */
      groups: {
        [k: string]: NodeSettingsChange
      }
    }
    answer: Cluster
  }
  /** Replace a cluster's kubeconfig. */
  setClusterKubeconfig: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    /** New credentials for the same cluster. */
    body: {
      /** The new kubeconfig, under the same rules as when you register a cluster. It must have the same server or the same CA as the current kubeconfig. */
      kubeconfig: string
    }
    answer: RegisteredCluster
  }
  /** Replace outdated nodes. */
  rotateCluster: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    body: RotationRequest
    answer: Operation
  }
  /** Preview a rotation. */
  planRotation: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    body: RotationRequest
    answer: RolloutPlan
  }
  /** Freeze a cluster. */
  freezeCluster: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    /** A freeze. */
    body: {
      /** Why the cluster is frozen. The default names the caller. */
      reason?: string
    }
    answer: Cluster
  }
  /** Unfreeze a cluster. */
  unfreezeCluster: {
    params: {
      /** Name of the cluster. */
      name: string
    }
    query?: {
      /** Also lift the freezes of other requesters, and those that were created as ConfigMaps. */
      all?: 'true' | 'false'
      /** The freezes that you have seen, as `NAME@SINCE` with commas between them. If the request would lift another one, it is refused. */
      shown?: string
    }
    /** The cluster, with the freezes that still hold. */
    answer: {
      /** Name of the cluster. */
      name: string
      /** UID of the ManagedCluster; distinguishes it from a later one with the same name. */
      uid: string
      /** When it was registered (RFC 3339). */
      createdAt?: string
      /** Lifecycle state of the cluster. */
      state:
        | 'Created'
        | 'Running'
        | 'Alert'
        | 'Updating'
        | 'Upgrading'
        | 'Scaling'
        | 'Starting'
        | 'Stopping'
        | 'Stopped'
        | 'Recovering'
        | 'Error'
        | 'Destroying'
      /** The machine provider. */
      provider: string
      /** The operation that holds the cluster, if any. */
      operation?: {
        /** Name of the operation. */
        name: string
        /** Operation type. */
        type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
        /** When it acquired the cluster (RFC 3339). */
        since: string
      }
      /** The previous operation. */
      lastOperation?: {
        /** Name of the operation. */
        name: string
        /** How it ended. */
        phase: 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
        /** When it released the cluster (RFC 3339). */
        endedAt: string
      }
      /** If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects. */
      frozen?: string
      /** Its freeze objects. */
      freezes?: Freeze[]
      /** `Rotate` while a rollout runs and nothing freezes it. */
      rotation?: 'Freeze' | 'Rotate'
      policy?: ClusterPolicy
      /** The groups, in the order of the ManagedCluster. */
      groups: NodeGroup[]
      /**
       * Last results of the health checks.
       *
       * Items: The last result of one check.
       */
      healthChecks?: {
        /** Name of the check. */
        name: string
        /** The check's result, or `Unknown` if it has no recent one. */
        result: 'Passing' | 'Failing' | 'Unknown'
        /** Why the check is not passing. */
        message?: string
        /** When `result` last changed. A change of the operator's leader resets this time. */
        since: string
      }[]
      /** Kubernetes version of the oldest kubelet. */
      version?: string
      /** Target of an upgrade that is running or unfinished. */
      upgradingTo?: string
      /** Total capacity of the control and worker machines. */
      capacity?: {
        /** CPU cores. */
        cpu: number
        /** Memory as a Kubernetes quantity. */
        memory: string
      }
      /** Why the last operation stopped and which nodes failed; absent after a success. */
      lastError?: string
      /**
       * The first few nodes and machines that match no group.
       *
       * Items: Name.
       */
      ungrouped?: string[]
      /**
       * Other registrations of the same Kubernetes cluster that you may view.
       *
       * Items: Name.
       */
      sameClusterAs?: string[]
      /** Absent when there are none. */
      conditions?: Condition[]
      /** The freezes that were lifted. */
      lifted?: Freeze[]
    }
  }
  /** List operations on the clusters you may see. */
  listOperations: {
    query?: {
      /** Only operations on this cluster. */
      cluster?: string
      /** Maximum number of results; default 50. */
      limit?: string
    }
    answer: OperationList
  }
  /** Start an operation on a cluster. */
  createOperation: {
    query?: {
      /** How to handle unknown body fields: ignore them, list them in a `Warning` header, or reject the request. Default `Warn`. */
      fieldValidation?: 'Ignore' | 'Warn' | 'Strict'
    }
    body: OperationRequest
    answer: Operation
  }
  /** Get an operation. */
  getOperation: {
    params: {
      /** Name of the operation. */
      name: string
    }
    query?: {
      /** Wait up to this long (at most `60s`) for the operation to end. */
      wait?: string
    }
    answer: Operation
  }
  /** Explain the state of an operation. */
  explainOperation: {
    params: {
      /** Name of the operation. */
      name: string
    }
    answer: OperationExplanation
  }
  /** Get the timeline of an operation. */
  getOperationReport: {
    params: {
      /** Name of the operation. */
      name: string
    }
    answer: OperationReport
  }
  /** Cancel an operation after the nodes in progress. */
  cancelOperation: {
    params: {
      /** Name of the operation. */
      name: string
    }
    query?: {
      /** Also end the wait for a node that does not come back or join. That node stays out of service. */
      stopWaiting?: 'true' | 'false'
    }
    answer: Operation
  }
  /** Follow an operation. */
  watchOperation: {
    params: {
      /** Name of the operation. */
      name: string
    }
  }
  /** Get the server status. */
  getStatus: {
    answer: ServerStatus
  }
  /** Check the installation. */
  getDoctor: {
    /** The report. */
    answer: {
      /**
       * By area.
       *
       * Items: The outcome of one check.
       */
      findings: {
        /** The area. */
        check: 'operator' | 'rights' | 'crds' | 'certificates' | 'policies' | 'host' | 'pools' | 'clusters'
        /** What was checked, such as `pool ci`. */
        subject: string
        /** `note` needs no action. `unchecked`: the check could not be made. */
        result: 'ok' | 'note' | 'warning' | 'error' | 'unchecked'
        /** What was found, or why it could not be checked. */
        message: string
        /** What to do. */
        fix?: string
        attention?: AttentionItem
      }[]
    }
  }
  /** How to log in with OpenID Connect. */
  getAuthDiscovery: {
    /** The login. */
    answer: {
      /** URL of the issuer. */
      issuer: string
      /** ID of a public client. */
      clientId: string
      /** The audience to ask for; absent if it is the client ID. */
      audience?: string
      /**
       * The scopes to ask for.
       *
       * Items: One scope.
       */
      scopes: string[]
    }
  }
  /** Where a browser logs in. */
  getOidcAuthorization: {
    /** The login. */
    answer: {
      /** URL of the issuer. */
      issuer: string
      /** ID of a public client. */
      clientId: string
      /** The audience to ask for; absent if it is the client ID. */
      audience?: string
      /**
       * The scopes to ask for.
       *
       * Items: One scope.
       */
      scopes: string[]
      /** Where the code flow begins. */
      authorizationEndpoint: string
    }
  }
  /** Get a browser's tokens from the issuer. */
  redeemOidcGrant: {
    /** Either the three fields of a code, or `refreshToken`. */
    body: {
      /** The authorization code. */
      code?: string
      /** The PKCE verifier of the authorization code. */
      codeVerifier?: string
      /** The address to which the issuer sent the authorization code. */
      redirectUri?: string
      /** The refresh token from an earlier response of `POST /oidc/token`. */
      refreshToken?: string
    }
    /** The issuer's tokens. */
    answer: {
      /** The bearer token for this API. */
      idToken: string
      /** Renews it. */
      refreshToken?: string
    }
  }
  /** Revoke a browser's refresh token at the issuer. */
  revokeOidcToken: {
    /** What to revoke. */
    body: {
      /** The refresh token from an earlier response of `POST /oidc/token`. */
      refreshToken: string
    }
    /** The result. */
    answer: {
      /** False if the issuer has no revocation endpoint. */
      revoked: boolean
    }
  }
  /** Get the collections that the web page shows. */
  getOverview: {
    query: {
      /** Comma-separated names out of attention, pools, members, leases, clusters, operations, nodes, events. */
      collections: string
      /** Only the `events` of this cluster. The collection `nodes` is empty unless you name a cluster. */
      cluster?: string
      /** Only the `events` that are warnings. */
      warnings?: 'true' | 'false'
      /** Only the `events` that contain each of these words. Put `!` before a word to exclude the events that contain it. */
      filter?: string
      /** Only the `events` of this pool. */
      pool?: string
    }
    answer: Overview
  }
  /** Follow the collections that the web page shows. */
  watchOverview: {
    query: {
      /** Comma-separated names out of attention, pools, members, leases, clusters, operations, nodes, events. */
      collections: string
      /** Only the `events` of this cluster. The collection `nodes` is empty unless you name a cluster. */
      cluster?: string
      /** Only the `events` that are warnings. */
      warnings?: 'true' | 'false'
      /** Only the `events` that contain each of these words. Put `!` before a word to exclude the events that contain it. */
      filter?: string
      /** Only the `events` of this pool. */
      pool?: string
    }
  }
  /** Make a link that logs a browser in once. */
  createLoginLink: {
    /** A link. */
    answer: {
      /** Append it to the endpoint. */
      path: string
    }
  }
  /** Exchange a login link for a session token. */
  redeemLoginLink: {
    /** The secret part of a link. */
    body: {
      /** The part of the login link after `#login=`. */
      code: string
    }
    /** A credential. */
    answer: {
      /** A bearer token with the rights of the one that made the link. It ends when Kobe stops. */
      token: string
    }
  }
}

/** One thing that needs a person. */
export type AttentionItem = {
  /** Identifies the entry for as long as it lasts. */
  name: string
  /** A `note` is a state that a person has chosen, or that harms nothing. */
  severity: 'error' | 'warning' | 'note'
  /** What is the matter. */
  title: string
  /** Stable code of the cause. */
  reason: string
  /** Why. */
  cause: string
  /**
   * The first 50 objects that it affects.
   *
   * Items: One object.
   */
  objects: {
    /** Its kind. */
    kind: string
    /** Its name. */
    name: string
  }[]
  /** When it began (RFC 3339), if that is known. */
  since?: string
  /** What to do before the command. */
  advice?: string
  /** The next command. */
  command: string
  /** The pool that it belongs to. */
  pool?: string
  /** The managed cluster that it belongs to. */
  cluster?: string
}

/** The CI job that holds the lease, from `job` and `run` of its metadata. */
export type CiJob = {
  /** Name of the job. */
  name: string
  /** Address of its run on GitHub or GitLab. */
  url: string
}

/** One cluster. */
export type Cluster = {
  /** Name of the cluster. */
  name: string
  /** UID of the ManagedCluster; distinguishes it from a later one with the same name. */
  uid: string
  /** When it was registered (RFC 3339). */
  createdAt?: string
  /** Lifecycle state of the cluster. */
  state:
    | 'Created'
    | 'Running'
    | 'Alert'
    | 'Updating'
    | 'Upgrading'
    | 'Scaling'
    | 'Starting'
    | 'Stopping'
    | 'Stopped'
    | 'Recovering'
    | 'Error'
    | 'Destroying'
  /** The machine provider. */
  provider: string
  /** The operation that holds the cluster, if any. */
  operation?: {
    /** Name of the operation. */
    name: string
    /** Operation type. */
    type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
    /** When it acquired the cluster (RFC 3339). */
    since: string
  }
  /** The previous operation. */
  lastOperation?: {
    /** Name of the operation. */
    name: string
    /** How it ended. */
    phase: 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
    /** When it released the cluster (RFC 3339). */
    endedAt: string
  }
  /** If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects. */
  frozen?: string
  /** Its freeze objects. */
  freezes?: Freeze[]
  /** `Rotate` while a rollout runs and nothing freezes it. */
  rotation?: 'Freeze' | 'Rotate'
  policy?: ClusterPolicy
  /** The groups, in the order of the ManagedCluster. */
  groups: NodeGroup[]
  /**
   * Last results of the health checks.
   *
   * Items: The last result of one check.
   */
  healthChecks?: {
    /** Name of the check. */
    name: string
    /** The check's result, or `Unknown` if it has no recent one. */
    result: 'Passing' | 'Failing' | 'Unknown'
    /** Why the check is not passing. */
    message?: string
    /** When `result` last changed. A change of the operator's leader resets this time. */
    since: string
  }[]
  /** Kubernetes version of the oldest kubelet. */
  version?: string
  /** Target of an upgrade that is running or unfinished. */
  upgradingTo?: string
  /** Total capacity of the control and worker machines. */
  capacity?: {
    /** CPU cores. */
    cpu: number
    /** Memory as a Kubernetes quantity. */
    memory: string
  }
  /** Why the last operation stopped and which nodes failed; absent after a success. */
  lastError?: string
  /**
   * The first few nodes and machines that match no group.
   *
   * Items: Name.
   */
  ungrouped?: string[]
  /**
   * Other registrations of the same Kubernetes cluster that you may view.
   *
   * Items: Name.
   */
  sameClusterAs?: string[]
  /** Absent when there are none. */
  conditions?: Condition[]
}

/** One cluster with its nodes. */
export type ClusterDetail = {
  /** Name of the cluster. */
  name: string
  /** UID of the ManagedCluster; distinguishes it from a later one with the same name. */
  uid: string
  /** When it was registered (RFC 3339). */
  createdAt?: string
  /** Lifecycle state of the cluster. */
  state:
    | 'Created'
    | 'Running'
    | 'Alert'
    | 'Updating'
    | 'Upgrading'
    | 'Scaling'
    | 'Starting'
    | 'Stopping'
    | 'Stopped'
    | 'Recovering'
    | 'Error'
    | 'Destroying'
  /** The machine provider. */
  provider: string
  /** The operation that holds the cluster, if any. */
  operation?: {
    /** Name of the operation. */
    name: string
    /** Operation type. */
    type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
    /** When it acquired the cluster (RFC 3339). */
    since: string
  }
  /** The previous operation. */
  lastOperation?: {
    /** Name of the operation. */
    name: string
    /** How it ended. */
    phase: 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
    /** When it released the cluster (RFC 3339). */
    endedAt: string
  }
  /** If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects. */
  frozen?: string
  /** Its freeze objects. */
  freezes?: Freeze[]
  /** `Rotate` while a rollout runs and nothing freezes it. */
  rotation?: 'Freeze' | 'Rotate'
  policy?: ClusterPolicy
  /** The groups, in the order of the ManagedCluster. */
  groups: NodeGroup[]
  /**
   * Last results of the health checks.
   *
   * Items: The last result of one check.
   */
  healthChecks?: {
    /** Name of the check. */
    name: string
    /** The check's result, or `Unknown` if it has no recent one. */
    result: 'Passing' | 'Failing' | 'Unknown'
    /** Why the check is not passing. */
    message?: string
    /** When `result` last changed. A change of the operator's leader resets this time. */
    since: string
  }[]
  /** Kubernetes version of the oldest kubelet. */
  version?: string
  /** Target of an upgrade that is running or unfinished. */
  upgradingTo?: string
  /** Total capacity of the control and worker machines. */
  capacity?: {
    /** CPU cores. */
    cpu: number
    /** Memory as a Kubernetes quantity. */
    memory: string
  }
  /** Why the last operation stopped and which nodes failed; absent after a success. */
  lastError?: string
  /**
   * The first few nodes and machines that match no group.
   *
   * Items: Name.
   */
  ungrouped?: string[]
  /**
   * Other registrations of the same Kubernetes cluster that you may view.
   *
   * Items: Name.
   */
  sameClusterAs?: string[]
  /** Absent when there are none. */
  conditions?: Condition[]
  /** In the order of the groups, then by name. */
  nodes: Node[]
}

/** The clusters you may see. */
export type ClusterList = {
  /** By name. */
  clusters: Cluster[]
}

/** Present in automatic mode, with `policy.restarts` and in a fleet. */
export type ClusterPolicy = {
  /** Whether drift starts operations. */
  mode: 'Manual' | 'Automatic'
  /** Set if nodes that request a restart get one, whatever the mode. */
  automaticRestarts?: boolean
  /** Value of the label `kobe.kunobi.ninja/fleet`. */
  fleet?: string
  /** Its wave in the fleet. */
  wave: number
  /** Stable reason code; absent until the current spec has been evaluated. */
  reason?: string
  /** What is outdated, and what the next operation waits for. */
  message?: string
  /** Since when the cluster has been up to date and healthy (RFC 3339). */
  settledSince?: string
  /** In a fleet: every state but `Healthy` counts against its limit. */
  fleetState?: 'Healthy' | 'Starting' | 'Rolling' | 'Unhealthy' | 'Unknown'
  /** In a fleet: whether a restart is due or running. */
  restarting?: boolean
  /** If due work is blocked: since when, and by what. */
  blocked?: string
  /** When the next maintenance window opens (RFC 3339); absent while one is open. */
  nextWindow?: string
  /** The same for display, also in the time zone of the window. */
  nextWindowText?: string
}

/** An existing cluster whose nodes Kobe should manage. Set exactly one of `kubeconfig`, `kubeconfigSecret` and `inCluster`. */
export type ClusterRequest = {
  /** Name of the cluster; a DNS label. */
  name: string
  /** Labels of the ManagedCluster. */
  labels?: {
    [k: string]: string
  }
  /** Annotations of the ManagedCluster. */
  annotations?: {
    [k: string]: string
  }
  /** The cluster's kubeconfig. Stored in a Secret and never returned. It must not use `exec`, `auth-provider` or file paths. At most 256 KiB and 5,000 YAML tokens. */
  kubeconfig?: string
  /** Name of a Secret that holds the kubeconfig under the key `kubeconfig`. Use this field instead of uploading the kubeconfig. */
  kubeconfigSecret?: string
  /** Manage the cluster that the operator runs in, without a kubeconfig. */
  inCluster?: boolean
  /**
   * Other API servers of the cluster, tried in turn while the first is down.
   *
   * @maxItems 16
   *
   * Items: URL, https.
   */
  endpoints?: string[]
  /** The machine provider: `type`, plus a settings block of the same name. */
  provider: {
    /** Provider type. */
    type: 'reboot' | 'webhook' | 'simulated' | 'cloudstack' | 'awsAutoScaling' | 'clusterApi'
    [k: string]: unknown
  }
  /** The signing secret for provider `webhook`; replaces `provider.webhook.secretRef`. Kept in a Secret and never shown again. */
  webhookSecret?: string
  /** CA certificates of the webhook, in PEM; replaces `provider.webhook.caSecretRef`. */
  webhookCa?: string
  /**
   * The groups, as in `spec.nodeGroups` of a ManagedCluster.
   *
   * @maxItems 64
   *
   * Items: One group.
   */
  nodeGroups: {
    /** Name of the group. */
    name: string
    /** Role of the group's nodes. */
    type: 'control' | 'worker' | 'etcd'
    selector?: NodeSelector
    settings?: NodeSettings
    /** Maximum number of unavailable nodes. Default 1. */
    maxUnavailable?: number | string
  }[]
  /** As `spec.drain` of a ManagedCluster. */
  drain?: {
    [k: string]: unknown
  }
  /** How long the turn of one node may take. Default `1800s`. */
  nodeTimeout?: string
  /**
   * As `spec.healthChecks` of a ManagedCluster.
   *
   * @maxItems 32
   *
   * Items: One check.
   */
  healthChecks?: {
    [k: string]: unknown
  }[]
  /**
   * As `spec.hooks` of a ManagedCluster.
   *
   * @maxItems 16
   *
   * Items: One hook.
   */
  hooks?: {
    [k: string]: unknown
  }[]
  /** As `spec.pace` of a ManagedCluster. */
  pace?: {
    [k: string]: unknown
  }
  /**
   * Order of the groups. Default: etcd, control, worker.
   *
   * Items: A type or the name of a group.
   */
  order?: string[]
  /** As `spec.policy` of a ManagedCluster. */
  policy?: {
    [k: string]: unknown
  }
  /**
   * As `spec.notifications` of a ManagedCluster.
   *
   * @maxItems 8
   *
   * Items: One receiver.
   */
  notifications?: {
    [k: string]: unknown
  }[]
}

/** One aspect of the state of the object. */
export type Condition = {
  /** Aspect. */
  type: string
  /** True, False or Unknown. */
  status: string
  /** Stable code. */
  reason: string
  /** A sentence. */
  message: string
  /** When the status last changed. */
  lastTransitionTime: string
  [k: string]: unknown
}

/** The new lease, or the existing one with the same idempotency key. */
export type CreatedLease = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Name of the pool. */
  profile: string
  /** The requester's team, if its AccessPolicy rule names one. */
  team?: string
  /** Id of the lease that this one is a fork of. */
  from?: string
  /** Name of the cluster, once bound. */
  cluster_name?: string
  /** While Bound: where the cluster's Ingresses are served, if its pool gives it a name. */
  url?: string
  /** When the lease ends unless it is extended (RFC 3339). */
  expires_at?: string
  /** The lease ends early after this much idle time. */
  idle_timeout?: string
  /** When its holder left the cluster for inspection (RFC 3339). */
  kept_at?: string
  /** Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout. */
  last_heartbeat?: string
  /** Place in the queue, 1 being next; absent when not queued. */
  queue_position?: number
  /** Download URL of the diagnostics, once the lease has ended. */
  diagnostics_url?: string
  /** Absent for a standard cleanup. */
  cleanup_mode?: 'VerifiedDestroy'
  /** The alias, if there is one. */
  alias?: string
  job?: CiJob
  /** The metadata from the request. */
  metadata?: {
    [k: string]: unknown
  }
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** While Pending: estimated remaining wait, if known. */
  estimate_seconds?: number
  estimate_basis?: EstimateBasis
  /**
   * The leases that use up its team's limit, as far as you may view them. Lists leave it out.
   *
   * Items: The ID of a lease.
   */
  waits_for?: string[]
  /** While Pending: seconds until the pool's queueTimeout expires the request. */
  queue_timeout_seconds?: number
  /** The granted TTL, if it is shorter than requested. */
  effective_ttl?: string
}

/** An error. */
export type Error = {
  /** What happened, in a sentence. */
  error: string
  /** Why, and what to do. */
  detail?: string
  /** Stable code. */
  reason:
    | 'invalid_json'
    | 'bad_request'
    | 'invalid_idempotency_key'
    | 'invalid_period'
    | 'invalid_wait'
    | 'login_refused'
    | 'unauthorized'
    | 'doctor_forbidden'
    | 'route_not_found'
    | 'auth_discovery_not_found'
    | 'request_timeout'
    | 'body_too_large'
    | 'unsupported_media_type'
    | 'invalid_request'
    | 'idempotency_mismatch'
    | 'server_busy'
    | 'rate_limited'
    | 'headers_too_large'
    | 'internal'
    | 'starting'
    | 'issuer_unavailable'
    | 'kubernetes_unavailable'
    | 'invalid_alias'
    | 'invalid_ttl'
    | 'ttl_too_short'
    | 'lease_not_bound'
    | 'extension_budget_exhausted'
    | 'extension_too_long'
    | 'extension_refused'
    | 'leases_forbidden'
    | 'lease_not_found'
    | 'diagnostics_not_found'
    | 'alias_in_use'
    | 'lease_ended'
    | 'lease_changed'
    | 'fork_pending'
    | 'conflict_retryable'
    | 'cleanup_mode_unsupported'
    | 'fork_refused'
    | 'quota_exhausted'
    | 'receipts_unacknowledged'
    | 'admission_busy'
    | 'receipt_not_found'
    | 'receipt_not_final'
    | 'invalid_profile'
    | 'pool_forbidden'
    | 'pool_not_found'
    | 'pool_exhausted'
    | 'capacity_blocked'
    | 'pool_deleting'
    | 'pool_paused'
    | 'upgrades_forbidden'
    | 'pool_command_refused'
    | 'pool_changed'
    | 'diff_forbidden'
    | 'invalid_manifest'
    | 'quarantine_forbidden'
    | 'quarantine_not_found'
    | 'quarantine_not_retryable'
    | 'cluster_forbidden'
    | 'cluster_not_found'
    | 'cluster_exists'
    | 'too_many_clusters'
    | 'cluster_busy'
    | 'maintenance_unfinished'
    | 'cluster_state_refused'
    | 'freezes_changed'
    | 'frozen_by_policy'
    | 'invalid_kubeconfig'
    | 'credentials_refused'
    | 'selector_refused'
    | 'settings_refused'
    | 'cluster_unreachable'
    | 'operation_not_found'
    | 'operation_ended'
    | 'plan_changed'
    | 'operation_unsupported'
    | 'scale_refused'
    | 'upgrade_refused'
    | 'operation_not_started'
    | 'login_links_unavailable'
    | 'login_link_invalid'
  /** The part of the request at fault. */
  field?: string
}

/** The inputs of the estimate. */
export type EstimateBasis = {
  /** From the creation of a cluster until it is Ready. */
  creations: {
    /** Mean of the recent cluster creation times in the pool. */
    seconds?: number
    /** How many recent cluster creation times in the pool were measured. */
    samples: number
  }
  /** From binding to end. Without samples, leases are assumed to run until they expire. */
  holds: {
    /** Mean of the recent lease durations in the pool. */
    seconds?: number
    /** How many recent lease durations in the pool were measured. */
    samples: number
  }
  /** Members being created or about to be replaced. */
  coming: number
  /** Clusters that come free when their leases end. */
  leased: number
}

/** The extended lease. */
export type ExtendedLease = {
  /** The new expiry (RFC 3339). */
  expires_at: string
  /** Set if the pool is being deleted, which waits for this lease. */
  warning?: string
}

/** A freeze object. */
export type Freeze = {
  /** Name of the ConfigMap. */
  name: string
  /** Reason for the freeze. */
  reason: string
  /** Who requested it, if the object says so. */
  requestedBy?: string
  /** When it was created (RFC 3339). */
  since?: string
}

/** The heartbeat was recorded. */
export type Heartbeat = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** When the lease ends unless it is extended; a heartbeat does not move it. */
  expires_at?: string
  /** The moment that was recorded (RFC 3339). */
  last_heartbeat: string
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
}

/** One lease. */
export type Lease = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Name of the pool. */
  profile: string
  /** The requester's team, if its AccessPolicy rule names one. */
  team?: string
  /** Id of the lease that this one is a fork of. */
  from?: string
  /** Name of the cluster, once bound. */
  cluster_name?: string
  /** While Bound: where the cluster's Ingresses are served, if its pool gives it a name. */
  url?: string
  /** When the lease ends unless it is extended (RFC 3339). */
  expires_at?: string
  /** The lease ends early after this much idle time. */
  idle_timeout?: string
  /** When its holder left the cluster for inspection (RFC 3339). */
  kept_at?: string
  /** Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout. */
  last_heartbeat?: string
  /** Place in the queue, 1 being next; absent when not queued. */
  queue_position?: number
  /** Download URL of the diagnostics, once the lease has ended. */
  diagnostics_url?: string
  /** Absent for a standard cleanup. */
  cleanup_mode?: 'VerifiedDestroy'
  /** The alias, if there is one. */
  alias?: string
  job?: CiJob
  /** The metadata from the request. */
  metadata?: {
    [k: string]: unknown
  }
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** While Pending: estimated remaining wait, if known. */
  estimate_seconds?: number
  estimate_basis?: EstimateBasis
  /**
   * The leases that use up its team's limit, as far as you may view them. Lists leave it out.
   *
   * Items: The ID of a lease.
   */
  waits_for?: string[]
  /** While Pending: seconds until the pool's queueTimeout expires the request. */
  queue_timeout_seconds?: number
  /** While Bound: a complete kubeconfig. Holds a credential of this lease; it ends with the lease. */
  kubeconfig?: string
  /** For somebody else's lease: why you do not get its kubeconfig, now or once it is Bound. */
  kubeconfig_withheld?: string
  /** While Bound: the spec hash of the template that the cluster was built from. */
  spec_hash?: string
  /** While Bound: the spec hash of the pool's current template. */
  pool_spec_hash?: string
  /** While Bound: why the cluster is not known to be of the pool's current template. */
  outdated?: string
  /** While Bound: an addon that had not started in this cluster, whose template has never worked. */
  warning?: string
  /** Absent when there are none. */
  conditions?: Condition[]
  /** When it was requested (RFC 3339). */
  created_at?: string
  /** When it was bound (RFC 3339). */
  bound_at?: string
  /** How long the cluster is kept once bound. */
  ttl?: string
  /** How many times it was extended. */
  extensions?: number
  /** Proof of a verified cleanup. */
  teardown_receipt?: {
    [k: string]: unknown
  }
}

/** A deadline that applies unless something else happens first. */
export type LeaseDeadline = {
  /** What happens then. */
  kind: 'QueueTimeout' | 'NextAttempt' | 'Expires' | 'IdleTimeout' | 'LatestEnd' | 'DiagnosticsTimeout' | 'Removed'
  /** When (RFC 3339). */
  at: string
  /** A sentence. */
  message: string
}

/** Diagnostics of a lease. */
export type LeaseDiagnostics = {
  /** Download URL of the bundle; takes the same credential. */
  url: string
  /** Id of the lease. */
  lease_id: string
  /** When it was captured (RFC 3339). */
  captured_at: string
  /** When it is removed at the latest (RFC 3339). */
  kept_until: string
  /** Size of the bundle. */
  bytes: number
  /** False if a size or time limit truncated the bundle, which lists what was omitted. */
  complete: boolean
}

/** Why a lease is waiting, bound or ended, and its upcoming deadlines. Contains no credential. */
export type LeaseExplanation = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Name of the pool. */
  profile: string
  /** The requester's team, if its AccessPolicy rule names one. */
  team?: string
  /** Id of the lease that this one is a fork of. */
  from?: string
  /** Name of the cluster, once bound. */
  cluster_name?: string
  /** While Bound: where the cluster's Ingresses are served, if its pool gives it a name. */
  url?: string
  /** When the lease ends unless it is extended (RFC 3339). */
  expires_at?: string
  /** The lease ends early after this much idle time. */
  idle_timeout?: string
  /** When its holder left the cluster for inspection (RFC 3339). */
  kept_at?: string
  /** Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout. */
  last_heartbeat?: string
  /** Place in the queue, 1 being next; absent when not queued. */
  queue_position?: number
  /** Download URL of the diagnostics, once the lease has ended. */
  diagnostics_url?: string
  /** Absent for a standard cleanup. */
  cleanup_mode?: 'VerifiedDestroy'
  /** The alias, if there is one. */
  alias?: string
  job?: CiJob
  /** The metadata from the request. */
  metadata?: {
    [k: string]: unknown
  }
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** While Pending: estimated remaining wait, if known. */
  estimate_seconds?: number
  estimate_basis?: EstimateBasis
  /**
   * The leases that use up its team's limit, as far as you may view them. Lists leave it out.
   *
   * Items: The ID of a lease.
   */
  waits_for?: string[]
  /** While Pending: seconds until the pool's queueTimeout expires the request. */
  queue_timeout_seconds?: number
  /** For somebody else's lease: why you do not get its kubeconfig, now or once it is Bound. */
  kubeconfig_withheld?: string
  /** While Bound: the spec hash of the template that the cluster was built from. */
  spec_hash?: string
  /** While Bound: the spec hash of the pool's current template. */
  pool_spec_hash?: string
  /** While Bound: why the cluster is not known to be of the pool's current template. */
  outdated?: string
  /** While Bound: an addon that had not started in this cluster, whose template has never worked. */
  warning?: string
  /** Absent when there are none. */
  conditions?: Condition[]
  /** When it was requested (RFC 3339). */
  created_at?: string
  /** When it was bound (RFC 3339). */
  bound_at?: string
  /** How long the cluster is kept once bound. */
  ttl?: string
  /** How many times it was extended. */
  extensions?: number
  /** Why the lease is in this phase. */
  because: {
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
    /** Since when (RFC 3339); absent: it is about to be recorded. */
    since?: string
  }
  /** When the plan was computed (RFC 3339). */
  at: string
  /** Upcoming deadlines, soonest first. */
  upcoming: LeaseDeadline[]
  /** The planner's current notes on the lease. */
  notes: Note[]
}

/** A read-only preview of the lease's next reconcile. */
export type LeasePlan = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Lifecycle phase of the lease. */
  next_phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /**
   * Actions of the next reconcile, in order.
   *
   * Items: One step.
   */
  actions: {
    /** The action. */
    kind:
      | 'AddFinalizer'
      | 'RemoveFinalizer'
      | 'ProbeCandidate'
      | 'TakePlace'
      | 'LeavePlace'
      | 'RecordIntent'
      | 'ReserveInstance'
      | 'CreateConnectToken'
      | 'CaptureDiagnostics'
      | 'DeleteConnectToken'
      | 'DeleteLease'
    /** The affected cluster; absent if the action is on the lease itself. */
    cluster?: string
    /** A sentence. */
    message: string
  }[]
  /** Seconds until the next scheduled reconcile; absent if only an event triggers one. */
  next_look_seconds?: number
  /** When the plan was computed (RFC 3339). */
  at: string
  /** Upcoming deadlines, soonest first. */
  upcoming: LeaseDeadline[]
  /** The planner's current notes on the lease. */
  notes: Note[]
}

/** A request for a cluster. Unknown fields are named in a `Warning` header. */
export type LeaseRequest = {
  /** Name of the pool to lease from. Required, here or as `pool`, unless `from` is given. */
  profile?: string
  /** Alias of `profile`. */
  pool?: string
  from?: string | null
  ttl?: string | null
  alias?: string | null
  metadata?: /** Arbitrary data, returned unchanged. */
  {
    [k: string]: unknown
  } | null
  idempotencyKey?: string | null
  cleanup_mode?:
    /** How the cluster is destroyed afterwards. Default `Standard`. */
    ('Standard' | 'VerifiedDestroy') | null
  allow_stale?: boolean | null
  diagnostics?: boolean | null
  idle_timeout?: string | null
  awaited?: boolean | null
  wait_seconds?: number | null
}

/** One lease in a list. */
export type LeaseSummary = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Name of the pool. */
  profile: string
  /** The requester's team, if its AccessPolicy rule names one. */
  team?: string
  /** Id of the lease that this one is a fork of. */
  from?: string
  /** Name of the cluster, once bound. */
  cluster_name?: string
  /** While Bound: where the cluster's Ingresses are served, if its pool gives it a name. */
  url?: string
  /** When the lease ends unless it is extended (RFC 3339). */
  expires_at?: string
  /** The lease ends early after this much idle time. */
  idle_timeout?: string
  /** When its holder left the cluster for inspection (RFC 3339). */
  kept_at?: string
  /** Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout. */
  last_heartbeat?: string
  /** Place in the queue, 1 being next; absent when not queued. */
  queue_position?: number
  /** Download URL of the diagnostics, once the lease has ended. */
  diagnostics_url?: string
  /** Absent for a standard cleanup. */
  cleanup_mode?: 'VerifiedDestroy'
  /** The alias, if there is one. */
  alias?: string
  job?: CiJob
  /** The metadata from the request. */
  metadata?: {
    [k: string]: unknown
  }
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** While Pending: estimated remaining wait, if known. */
  estimate_seconds?: number
  estimate_basis?: EstimateBasis
  /**
   * The leases that use up its team's limit, as far as you may view them. Lists leave it out.
   *
   * Items: The ID of a lease.
   */
  waits_for?: string[]
  /** While Pending: seconds until the pool's queueTimeout expires the request. */
  queue_timeout_seconds?: number
  /** Identity of the requester; only for own leases. */
  requester?: string
}

/** One lease in a list. */
export type ListedLease = {
  /** Id of the lease. */
  id: string
  /** Lifecycle phase of the lease. */
  phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
  /** Name of the pool. */
  profile: string
  /** The requester's team, if its AccessPolicy rule names one. */
  team?: string
  /** Id of the lease that this one is a fork of. */
  from?: string
  /** Name of the cluster, once bound. */
  cluster_name?: string
  /** While Bound: where the cluster's Ingresses are served, if its pool gives it a name. */
  url?: string
  /** When the lease ends unless it is extended (RFC 3339). */
  expires_at?: string
  /** The lease ends early after this much idle time. */
  idle_timeout?: string
  /** When its holder left the cluster for inspection (RFC 3339). */
  kept_at?: string
  /** Last heartbeat (RFC 3339). With `idle_timeout`, use of the cluster counts too, and is recorded at most four times per timeout. */
  last_heartbeat?: string
  /** Place in the queue, 1 being next; absent when not queued. */
  queue_position?: number
  /** Download URL of the diagnostics, once the lease has ended. */
  diagnostics_url?: string
  /** Absent for a standard cleanup. */
  cleanup_mode?: 'VerifiedDestroy'
  /** The alias, if there is one. */
  alias?: string
  job?: CiJob
  /** The metadata from the request. */
  metadata?: {
    [k: string]: unknown
  }
  /** While Bound: false when the cluster is down. It may come back. */
  ready?: boolean
  /** Why the lease waits (such as `Warming` or `AllLeased`), why its cluster is not ready, or why it has ended (`InstanceVanished` if its cluster was lost). */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** While Pending: estimated remaining wait, if known. */
  estimate_seconds?: number
  estimate_basis?: EstimateBasis
  /**
   * The leases that use up its team's limit, as far as you may view them. Lists leave it out.
   *
   * Items: The ID of a lease.
   */
  waits_for?: string[]
  /** While Pending: seconds until the pool's queueTimeout expires the request. */
  queue_timeout_seconds?: number
  /** Identity of the requester. */
  requester?: string
  /** The AccessPolicy of the requester. */
  policy?: string
}

/** One node. */
export type Node = {
  /** Node name, or the machine name if it has no Node. */
  name: string
  /** Name of its group. */
  group: string
  /** Node type. */
  type: 'control' | 'worker' | 'etcd'
  /** Zone of its machine. */
  zone?: string
  /** Machine state, such as `Running` or `Stopped`; absent if the provider is unreachable or has no such machine. */
  machine?: string
  /** Whether its Node is Ready; absent if it has no Node or the cluster is unreachable. */
  ready?: boolean
  /** Who cordoned it: `ours` for an operation, `foreign` for anyone else. */
  cordon?: 'none' | 'ours' | 'foreign'
  /** Whether an operation has marked it. */
  marked?: boolean
  /**
   * Why a rollout would restart it; empty if it is up to date.
   *
   * Items: One difference.
   */
  outOfDate: string[]
  /** Set while the provider does not answer. The node's differences are then the last known ones. */
  unread?: {
    /** Why its machine cannot be read. */
    cause: string
    /** When it was last read (RFC 3339). Without this field, its differences are unknown. */
    knownAt?: string
  }
  /** How it requests a restart; absent if it does not. */
  restartRequired?: string
  /** Its step in the current operation. */
  step?:
    | 'Claimed'
    | 'Provisioning'
    | 'Marking'
    | 'Cordoning'
    | 'Draining'
    | 'Stopping'
    | 'Changing'
    | 'Starting'
    | 'Restarting'
    | 'Upgrading'
    | 'LeavingEtcd'
    | 'Terminating'
    | 'Verifying'
    | 'Uncordoning'
    | 'Restoring'
    | 'Failed'
    | 'Skipped'
  /** When it entered that step (RFC 3339). */
  since?: string
  /** What that step waits for, or why it failed. */
  waitingFor?: string
}

/** One group. */
export type NodeGroup = {
  /** Name of the group. */
  name: string
  /** Role of the group's nodes. */
  type: 'control' | 'worker' | 'etcd'
  /** Number of nodes. All counts are absent until the cluster is first observed. */
  nodes?: number
  /** Available nodes. */
  ready?: number
  /** Nodes that differ from the settings of the group. */
  outOfDate?: number
  /** Nodes that are unavailable for any reason. */
  unavailable?: number
  settings: NodeSettings
  /** Maximum number of unavailable nodes. */
  maxUnavailable: number | string
}

/** Selects the nodes that match all given criteria. */
export type NodeSelector = {
  /** Labels the Node must have. */
  matchLabels?: {
    [k: string]: string
  }
  /**
   * The machine must be in one of these zones.
   *
   * @maxItems 64
   *
   * Items: One zone.
   */
  zones?: string[]
  /**
   * The Node or machine must have one of these names.
   *
   * @maxItems 512
   *
   * Items: One name.
   */
  names?: string[]
}

/** Desired settings for every node in the group. */
export type NodeSettings = {
  /** Machine size, in the provider's terms. */
  offering?: string
  /** Size of the root disk in GB. */
  rootDiskSizeGB?: number
  /**
   * The complete list of the machine's affinity groups.
   *
   * @maxItems 64
   *
   * Items: One group.
   */
  affinityGroups?: string[]
  /** Image of the machine. Only a replacement changes it. */
  image?: string
}

/** Changes to the settings of a group. */
export type NodeSettingsChange = {
  /** Machine size, in the provider's terms. `null` removes the setting. */
  offering?: string | null
  /** Size of the root disk in GB. `null` removes the setting. */
  rootDiskSizeGB?: number | null
  /** The complete list of the machine's affinity groups. `null` removes the setting. */
  affinityGroups?: string[] | null
  /** Image of the machine. Only a replacement changes it. `null` removes the setting. */
  image?: string | null
}

/** One decision, or one decision not to act, and why. */
export type Note = {
  /** Stable code. */
  reason: string
  /** Human-readable explanation. */
  message: string
  /** `Warning` needs attention; `Debug` is detail. */
  level: 'Info' | 'Warning' | 'Debug'
  /** The affected member; absent for the pool itself. */
  about?: string
  /** When an earlier note was first made (RFC 3339). */
  at?: string
}

/** An operation on a cluster's nodes. */
export type Operation = {
  /** Name of the operation. */
  name: string
  /** UID of the NodeOperation. */
  uid: string
  /** Name of the cluster. */
  cluster: string
  /** Operation type. */
  type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
  /** How settings are applied; absent means the provider's default. */
  strategy?: 'Restart' | 'Replace'
  /** Phase of the operation. */
  phase: 'Pending' | 'Running' | 'Frozen' | 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
  /** Whether the operation has finished. */
  ended: boolean
  /** The request was turned down before it changed anything. */
  refused?: boolean
  /** The cluster's state during the operation. */
  state?:
    | 'Created'
    | 'Running'
    | 'Alert'
    | 'Updating'
    | 'Upgrading'
    | 'Scaling'
    | 'Starting'
    | 'Stopping'
    | 'Stopped'
    | 'Recovering'
    | 'Error'
    | 'Destroying'
  /** Stable reason code for its current state. */
  reason?: string
  /** Human-readable status. */
  message?: string
  /** What to do about a failure or a freeze, as a sentence with commands in backticks. */
  remedy?: string
  /** How you can go on from it. It is set only for the cluster's last operation, and for a frozen rotation. */
  recovery?: {
    /** A rollout with the same request continues it, as `kobe node rollout --resume` does. */
    resume?: boolean
    /**
     * The last settings that worked. A rollout or rotation to them takes it back.
     *
     * @maxItems 50
     *
     * Items: The settings of one group. Those that need no change are absent.
     */
    goBack?: {
      /** Name of the group. */
      group: string
      /** The image. It is set only for an operation that replaces machines. */
      image?: string
      /** The machine size. */
      offering?: string
      /** The size of the smallest root disk. Disks that have grown keep their size. */
      rootDiskSizeGB?: number
      /**
       * The affinity groups.
       *
       * @maxItems 64
       *
       * Items: Name of a group.
       */
      affinityGroups?: string[]
    }[]
    /** It was cancelled before every node had its change. */
    cutShort?: boolean
  }
  /** Set while the operation takes no further node down. */
  hold?: {
    /** `Waiting` and `WaitingForJobs` delay the next batch. `Paused` suspends the running batch. `Frozen` stops the operation until somebody unfreezes the cluster. */
    kind: 'Waiting' | 'WaitingForJobs' | 'Paused' | 'Frozen'
    /** What the operation waits for. */
    cause: string
    /** If a drain has failed: a stable code for its main cause, such as `BudgetExhausted`, `VolumeAttached` or `NodeDown`. */
    obstacle?: string
    /** When this kind of wait began. */
    since: string
    /**
     * If a failure has frozen a rotation: the settings to which you can return.
     *
     * @maxItems 50
     *
     * Items: The settings of one group. Those that need no change are absent.
     */
    formerSettings?: {
      /** Name of the group. */
      group: string
      /** The image. It is set only for an operation that replaces machines. */
      image?: string
      /** The machine size. */
      offering?: string
      /** The size of the smallest root disk. Disks that have grown keep their size. */
      rootDiskSizeGB?: number
      /**
       * The affinity groups.
       *
       * @maxItems 64
       *
       * Items: Name of a group.
       */
      affinityGroups?: string[]
    }[]
  }
  /** Outages during the operation, whatever their cause: a workload or Service had no Ready pod, or a database lost its majority. */
  gaps?: {
    /**
     * The 50 longest outages (gaps). While the operation runs, ongoing ones are listed too.
     *
     * @maxItems 500
     *
     * Items: One outage of a workload or Service.
     */
    items?: {
      /** UID of the workload or Service. */
      uid: string
      /** Its kind, namespace and name. */
      name: string
      /** What the workload or Service lacked. `EveryPod`: a Ready pod. `Majority`: a majority of Ready members. `LoadBalancer`: a Ready pod on a node in the load balancers, which `externalTrafficPolicy: Local` needs. */
      loses: 'EveryPod' | 'Majority' | 'LoadBalancer'
      /** For `Majority`: how many Ready members form a majority. */
      majority?: number
      /** For a Service: the workload of its last pod. */
      workload?: string
      /** When the outage began. */
      since: string
      /** How long the outage lasted. Absent until the outage or the operation ends. */
      seconds?: number
      /** Whether the outage still lasts. The operator keeps checking after the operation has ended. */
      ongoing?: boolean
      /**
       * The first ten nodes that were in progress when the outage began.
       *
       * @maxItems 10
       *
       * Items: Name of the node.
       */
      nodes: string[]
      /** Whether the operation's initial plan predicted the outage. Absent if that plan is not known. */
      foreseen?: boolean
    }[]
    /**
     * Workloads of other operators, and their Services, whose pods somebody else deleted and that got no new ones. They have probably been scaled to zero, which is no outage.
     *
     * @maxItems 50
     *
     * Items: One outage of a workload or Service.
     */
    stopped?: {
      /** UID of the workload or Service. */
      uid: string
      /** Its kind, namespace and name. */
      name: string
      /** What the workload or Service lacked. `EveryPod`: a Ready pod. `Majority`: a majority of Ready members. `LoadBalancer`: a Ready pod on a node in the load balancers, which `externalTrafficPolicy: Local` needs. */
      loses: 'EveryPod' | 'Majority' | 'LoadBalancer'
      /** For `Majority`: how many Ready members form a majority. */
      majority?: number
      /** For a Service: the workload of its last pod. */
      workload?: string
      /** When the outage began. */
      since: string
      /** How long the outage lasted. Absent until the outage or the operation ends. */
      seconds?: number
      /** Whether the outage still lasts. The operator keeps checking after the operation has ended. */
      ongoing?: boolean
      /**
       * The first ten nodes that were in progress when the outage began.
       *
       * @maxItems 10
       *
       * Items: Name of the node.
       */
      nodes: string[]
      /** Whether the operation's initial plan predicted the outage. Absent if that plan is not known. */
      foreseen?: boolean
    }[]
    /** How many further outages are not listed in `items`. */
    omitted?: number
    /**
     * Periods in which Kobe may have missed an outage, because it was not running or could not reach the cluster.
     *
     * @maxItems 50
     *
     * Items: One period.
     */
    unwatched?: {
      /** The earliest time at which Kobe may have stopped watching. */
      since: string
      /** When Kobe began to watch again. */
      until: string
    }[]
    /** The time up to which this record is complete. */
    watchedUntil: string
  }
  /**
   * The first 500 pods that a forced drain deleted despite a disruption budget.
   *
   * @maxItems 500
   *
   * Items: One pod.
   */
  forcedPods?: {
    /** Its UID. */
    uid: string
    /** Its namespace and name. */
    name: string
    /** Namespace and name of the PodDisruptionBudget that did not allow its eviction. */
    budget: string
  }[]
  /** Set when the operation ends. Each list has at most 50 entries. */
  result?: {
    /** The outcome in brief. `status.message` may add details. */
    summary: string
    /** Why the operation did not succeed. */
    cause?: string
    /** If a drain has failed: a stable code for its main cause, such as `BudgetExhausted`, `VolumeAttached` or `NodeDown`. */
    obstacle?: string
    /** Names the workloads that are down and the nodes that are probably broken, and counts the nodes left out. Absent if there are none. */
    headline?: string
    /**
     * The health checks that a successful operation had to pass. If the list is empty, Kobe checked only that nodes and pods were Ready.
     *
     * @maxItems 50
     *
     * Items: Name of a health check.
     */
    judgedBy?: string[]
    /**
     * Nodes that the change has probably broken.
     *
     * @maxItems 50
     *
     * Items: Name of the node.
     */
    suspects?: string[]
    /** Whether a workload that failed on the suspect nodes has not worked on any changed node, so that all of them may have the fault. */
    isChangeInDoubt?: boolean
    /**
     * After a failed or cancelled rollout: the settings to which you can return.
     *
     * @maxItems 50
     *
     * Items: The settings of one group. Those that need no change are absent.
     */
    formerSettings?: {
      /** Name of the group. */
      group: string
      /** The image. It is set only for an operation that replaces machines. */
      image?: string
      /** The machine size. */
      offering?: string
      /** The size of the smallest root disk. Disks that have grown keep their size. */
      rootDiskSizeGB?: number
      /**
       * The affinity groups.
       *
       * @maxItems 64
       *
       * Items: Name of a group.
       */
      affinityGroups?: string[]
    }[]
    /**
     * Nodes that the operation left out.
     *
     * @maxItems 50
     *
     * Items: One node.
     */
    leftOut?: {
      /** Name of the node. */
      name: string
      /** Stable code. */
      reason: string
      /** Why. */
      message: string
    }[]
    /**
     * Planned nodes that somebody else deleted during the operation.
     *
     * @maxItems 50
     *
     * Items: Name of the node.
     */
    deleted?: string[]
    /**
     * Workloads whose pods the scheduler preempted to make room for the replacements of evicted pods.
     *
     * @maxItems 50
     *
     * Items: Its kind, namespace and name.
     */
    preempted?: string[]
    /**
     * Running Jobs and other pods whose work was cut short by a drain.
     *
     * @maxItems 50
     *
     * Items: Its kind, namespace and name.
     */
    endedJobs?: string[]
  }
  /** When it was requested (RFC 3339). */
  createdAt?: string
  /** When it acquired the cluster (RFC 3339). */
  startedAt?: string
  /** When it ended (RFC 3339). */
  endedAt?: string
  progress?: OperationProgress
  /** Nodes that are in progress, failed or skipped. */
  nodes: OperationNode[]
  /** Estimated completion time (RFC 3339). */
  eta?: string
  /** Estimated remaining time, in milliseconds. */
  etaMs?: number
  /** While the operation is frozen, how long the remaining nodes will probably take. */
  secondsLeft?: number
  /** While a cancelled operation finishes its nodes, when the last of them times out (RFC 3339). */
  deadline?: string
  /** Why it failed. */
  lastError?: string
  /** Maximum unavailable workers per group, if the request set it. */
  maxUnavailable?: unknown
  /** Maximum extra nodes per group, if the request of a rotation set it. */
  maxSurge?: number | string
  /** Whether the only worker may be taken down. */
  allowLastWorker: boolean
  /** For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values. */
  orderBy?: string
  restart?: RestartRequest
  selector?: NodeSelector
  /**
   * Only the nodes of these groups.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: A group name or node type.
   */
  groups?: string[]
  overrides?: Overrides
  /** For an upgrade, the full Kubernetes version, such as `1.34.2`. */
  version?: string
  /** For a scaling operation, the worker group, if there are several. */
  group?: string
  /** For a scaling operation, the desired number of workers in the group. */
  size?: number
  /** The operation does not proceed until its settings are stored. */
  storingSettings?: boolean
  /** Cancellation was requested; it stops after the nodes in progress. */
  cancelRequested: boolean
  /** Who cancelled it, or why its settings were not stored. */
  cancelReason?: string
  /** The requester's identity; absent if it was not created through this API. */
  requestedBy?: string
}

/** Explanation of an operation's state. */
export type OperationExplanation = {
  operation: Operation
  /** What it is doing or waiting for, and why. */
  notes: Note[]
}

/** Operations on clusters that you may see. */
export type OperationList = {
  /** Newest first. */
  operations: Operation[]
}

/** A node that is in progress, failed or skipped. */
export type OperationNode = {
  /** Name of the node. */
  name: string
  /** Name of its group. */
  group: string
  /** Its current step. */
  step:
    | 'Claimed'
    | 'Provisioning'
    | 'Marking'
    | 'Cordoning'
    | 'Draining'
    | 'Stopping'
    | 'Changing'
    | 'Starting'
    | 'Restarting'
    | 'Upgrading'
    | 'LeavingEtcd'
    | 'Terminating'
    | 'Verifying'
    | 'Uncordoning'
    | 'Restoring'
    | 'Failed'
    | 'Skipped'
  /** When it entered that step (RFC 3339). */
  since: string
  /** What it waits for, or why it failed. */
  waitingFor?: string
  /** The progress of its drain, without the pods and causes. */
  summary?: string
  /** The pods that its drain has yet to move. */
  podsLeft?: number
  /** The main obstacle to the node's drain, or why the node failed. */
  cause?: {
    /** Stable code. */
    reason: string
    /**
     * Up to three of the pods or volume claims that the cause is about.
     *
     * @maxItems 3
     *
     * Items: `namespace/name`
     */
    objects?: string[]
    /** A description of the cause, and how to fix it. */
    message?: string
  }
  /** Estimated remaining time in milliseconds, if known. */
  estimateMs?: number
}

/** Node counts; absent until the operation acquires its cluster. */
export type OperationProgress = {
  /** Nodes that the operation covers. */
  total: number
  /** Nodes that the operation has updated. */
  done: number
  /** Nodes not started yet. */
  outOfDate: number
  /** Nodes in progress. */
  inFlight: number
  /** Nodes that failed. */
  failed: number
  /** Skipped nodes. */
  skipped: number
  /** Completed batches. */
  batches?: number
}

/** What an operation did, and when. */
export type OperationReport = {
  operation: Operation
  /** What was asked for. */
  request: string
  /**
   * How the nodes differed from what was wanted; at most 20.
   *
   * Items: A group and one difference.
   */
  changes: string[]
  /** When the timeline begins (RFC 3339). */
  from: string
  /** How long it lasted, or has lasted so far. */
  durationMs: number
  /** If a gap outlasts the operation: when this report was made, in milliseconds after `from`. */
  openUntilMs?: number
  /**
   * By their start. A node that was tried again is listed again.
   *
   * Items: One time that a node was in progress.
   */
  nodes: {
    /** Name of the node. */
    name: string
    /** Name of its group. */
    group: string
    /** `Unchanged`: it returned to service before its machine was touched. `Unknown`: its end was not recorded. */
    outcome: 'Done' | 'InProgress' | 'Failed' | 'Skipped' | 'Unchanged' | 'Unknown'
    /** When it began, in milliseconds after `from`. */
    startMs: number
    /** How long it lasted, or has lasted so far. */
    durationMs: number
    /**
     * In order. A step is listed again when it waits for something else.
     *
     * Items: One step.
     */
    steps: {
      /** The step. */
      step:
        | 'Claimed'
        | 'Provisioning'
        | 'Marking'
        | 'Cordoning'
        | 'Draining'
        | 'Stopping'
        | 'Changing'
        | 'Starting'
        | 'Restarting'
        | 'Upgrading'
        | 'LeavingEtcd'
        | 'Terminating'
        | 'Verifying'
        | 'Uncordoning'
        | 'Restoring'
        | 'Failed'
        | 'Skipped'
      /** When it began, in milliseconds after `from`. */
      startMs: number
      /** How long it lasted, or has lasted so far. */
      durationMs: number
      /** What it waited for, or why it failed. */
      reason?: string
    }[]
  }[]
  /**
   * When the operation took no further node down.
   *
   * Items: One hold.
   */
  holds: {
    /** `Waiting` and `WaitingForJobs` delay the next batch. `Paused` suspends the running batch. `Frozen` stops the operation until somebody unfreezes the cluster. */
    kind: 'Waiting' | 'WaitingForJobs' | 'Paused' | 'Frozen'
    /** What it waited for. */
    cause: string
    /** When it began, in milliseconds after `from`. */
    startMs: number
    /** How long it lasted, or has lasted so far. */
    durationMs: number
  }[]
  /**
   * The first verdict of each health check, and each change of it; at most the last 300.
   *
   * Items: One verdict.
   */
  checks?: {
    /** Name of the check. */
    name: string
    /** The node, if the check judges each node on its own. */
    node?: string
    /** When it began, in milliseconds after `from`. */
    startMs: number
    /** Whether the check passed from then on. */
    passed: boolean
    /** Why it failed. */
    message?: string
  }[]
  /**
   * What the report lacks.
   *
   * Items: A sentence.
   */
  omissions: string[]
}

/** A run over the nodes of a cluster. `settings`, `restart`, `selector` and `groups` are for a Rollout only; `maxUnavailable`, `allowLastWorker` and `orderBy` also for an Upgrade; `overrides` also for a Scale. */
export type OperationRequest = {
  /** Name of the cluster. */
  cluster: string
  /** The action. */
  type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
  /** Settings keyed by group name or by type (`control`, `worker`, `etcd`). Omitted settings are unchanged. */
  settings?: {
    [k: string]: NodeSettingsChange
  }
  /** Overrides how many workers per group may be unavailable at once: a number, or a percentage such as `10%`. */
  maxUnavailable?: number | string
  /** Allow taking down the cluster's only worker, which causes downtime. Default false. */
  allowLastWorker?: boolean
  /** For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values. */
  orderBy?: string
  selector?: NodeSelector
  /**
   * Only the nodes of these groups.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: A group name or node type.
   */
  groups?: string[]
  overrides?: Overrides
  restart?: RestartRequest
  /** For an upgrade, the full Kubernetes version, such as `1.34.2`. */
  version?: string
  /** For an upgrade, accept that a control plane of one or two nodes is interrupted. */
  allowApiDowntime?: boolean
  /** For an upgrade, skip the check for API versions that the target version no longer serves. */
  allowRemovedApis?: boolean
  /** For an upgrade, abandon the target version of an unfinished upgrade. */
  allowNewTarget?: boolean
  /** For a scaling operation, the worker group, if there are several. */
  group?: string
  /** For a scaling operation, the desired number of workers in the group. */
  size?: number
  /**
   * For a scaling operation, the workers to remove, instead of `size`.
   *
   * @minItems 1
   * @maxItems 512
   *
   * Items: Node name, machine name or machine ID.
   */
  nodes?: string[]
  /** The `digest` from the preview route. If the plan has changed since that preview, nothing starts. */
  planDigest?: string
  /** Repeating a request with the same key and body returns the same operation. Also accepted as the `Idempotency-Key` header. */
  idempotencyKey?: string
}

/** Safety rules that this operation ignores. The caller needs the verb `set` beside that of the operation, and the audit log records the overrides. */
export type Overrides = {
  /** Continue even if earlier operations left workloads with too few Ready pods, or hooks that failed. */
  acceptDamage?: boolean
  /** Evict pods even if they fit on no node. Where a drained node returns, Kobe first waits up to five minutes for an autoscaler before it evicts the last Ready pod of a workload. */
  allowNoRoom?: boolean
  /** Do not wait for the replacements of evicted pods, or for DaemonSet pods on a restarted node, to become Ready. */
  allowPendingPods?: boolean
  /** For provider `reboot`: restart a node even while a package manager or a shutdown inhibitor holds a lock. */
  ignoreLocks?: boolean
  /**
   * Extended resources, huge pages and devices that the change is meant to take away. The operation stops if a changed or new node offers less of any other.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: Name of a resource, such as `nvidia.com/gpu`, or of the driver of ResourceSlices.
   */
  allowLostResources?: string[]
  /**
   * Taints that nodes may gain through the restart or upgrade. Any other new taint that keeps pods away stops the operation.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: Key of a taint.
   */
  allowTaints?: string[]
  /**
   * The data that you accept to lose. Otherwise Kobe does not remove the only copy of a volume, or move a pod away from it.
   *
   * @minItems 1
   * @maxItems 512
   *
   * Items: The name of a PersistentVolume, or the `namespace/name` of a StatefulSet for its `hostPath` folders and `emptyDir` volumes.
   */
  discardVolumes?: string[]
  /**
   * Health checks of the cluster that need not pass.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: Name of a health check.
   */
  skipHealthChecks?: string[]
}

/** The requested collections, limited to what the caller may see. Items are in no order. */
export type Overview = {
  /** What needs a person. */
  attention?: AttentionItem[]
  /**
   * The pools that you may use.
   *
   * Items: One pool.
   */
  pools?: {
    /** Name of the pool. */
    name: string
    /** Summary; absent before the first observation. */
    phase?: 'Healthy' | 'ScalingUp' | 'ScalingDown' | 'Backoff' | 'Failing' | 'Idle' | 'Quarantined'
    /** Members that are warm and free. */
    ready: number
    /** Members that are bound to a lease. */
    leased: number
    /** Members being created. */
    creating: number
    /** Members that are being destroyed. */
    recycling: number
    /** Members that failed. */
    unhealthy: number
    /** Members whose cleanup could not be proven. */
    quarantined: number
    /** Pending leases. */
    queueDepth: number
    /** Members made from an earlier template; absent when there are none. */
    outdated?: number
    notice?: PoolNotice
    stalled?: PoolStall
    /** The last error, if three or more members of the current template have failed in a row with an error. */
    failing?: string
    /** Set from a failure to create a member until one is Ready. */
    backoff?: {
      /** Members that have failed in a row. */
      failures: number
      /** Why the last one failed. */
      lastFailure?: string
      /** When the pool tries again (RFC 3339). A past time means that it need not wait. */
      nextAttemptAt?: string
    }
    /** Number of the current revision. */
    revision?: number
    /** Why the upgrade has failed. The pool still serves leases, so this is not part of `stalled`. */
    failedUpgrade?: string
    /** Why the current template counts as failed, also if it is the pool's first. */
    failedTemplate?: string
    /** While the current template has not worked: the revision that an undo returns to. */
    undoTo?: number
    /** An edit has not been read yet, or the pool waits for its template to work. */
    unproven?: boolean
    /** No member has tried the edited template, because the pool needs none or has no place for one. */
    untried?: boolean
    /** Set after an undo: which revision the pool uses in place of its spec. */
    pinned?: string
    /** Set during a pause: which revision the pool serves. */
    paused?: string
    schedule?: PoolSchedule
    forecast?: PoolForecast
    policy: PoolPolicy
    /** Type of its backend. */
    backend: string
    /** Kubernetes version of the revision that it serves. */
    version: string
    /** The most members that it may have. */
    limit: number
    /** Whether pods run in its members. */
    pods: 'real' | 'simulated' | 'none'
    /**
     * What new members get, in order.
     *
     * Items: An addon's name, with the name and version of a chart from a repository.
     */
    addons: string[]
    /** Ready members that an upgrade must leave. */
    floor: number
    /** The index in `schedule.windows` of the line that applies now. */
    windowInForce?: number
    /** The planner's current notes, one for each reason. */
    notes: Note[]
    /**
     * What the caller may do with it.
     *
     * Items: One verb.
     */
    may: ('lease' | 'undo' | 'pause' | 'resume')[]
  }[]
  /**
   * Their members.
   *
   * Items: One member of a pool.
   */
  members?: {
    /** Name of the ClusterInstance. */
    name: string
    /** Name of its pool. */
    pool: string
    /** The counter of the pool that includes it. */
    state: 'creating' | 'ready' | 'leased' | 'recycling' | 'unhealthy' | 'quarantined'
    /** Number of its revision; absent if that is not in the history. */
    revision?: number
    /** It was made from an earlier template. */
    outdated?: boolean
    /** When it entered its phase (RFC 3339). */
    since: string
    /** What delays it, or why it failed. */
    message?: string
  }[]
  /**
   * Your leases, and with `view` under `leases` everybody's in your pools.
   *
   * Items: One lease.
   */
  leases?: {
    /** Id of the lease. */
    name: string
    /** Name of its pool. */
    pool: string
    /** Lifecycle phase of the lease. */
    phase: 'Pending' | 'Bound' | 'Released' | 'Expired' | 'Recycling' | 'Quarantined'
    job?: CiJob
    /** Identity of the requester. */
    holder: string
    /** The alias, if there is one. */
    alias?: string
    /** The holder's team, if its AccessPolicy rule names one. */
    team?: string
    /** Id of the lease that it was forked from. */
    from?: string
    /** Its cleanup mode is `VerifiedDestroy`. */
    verified?: boolean
    /** Name of the cluster, once bound. */
    member?: string
    /** While Bound: where the cluster's Ingresses are served. */
    url?: string
    /** When it was requested (RFC 3339). */
    createdAt?: string
    /** When it was bound (RFC 3339). */
    boundAt?: string
    /** When it ends unless it is extended (RFC 3339). */
    expiresAt?: string
    /** Its holder has left the cluster for inspection after a failure. */
    kept?: boolean
    /** Place in the queue, 1 being next. */
    queuePosition?: number
    /** While Bound: false when the cluster is down. */
    ready?: boolean
    /** Why it waits, why its cluster is not ready, or why it has ended. */
    message?: string
    /** It has ended, and its holder did not release it. */
    endedUnasked?: boolean
    /** Whether the caller holds it. */
    own: boolean
    /** How often the caller may still extend it. */
    extensionsLeft?: number
    /**
     * What the caller may do with it.
     *
     * Items: One verb.
     */
    may: ('use' | 'extend' | 'fork' | 'release')[]
  }[]
  /**
   * The clusters that you may view.
   *
   * Items: One managed cluster.
   */
  clusters?: {
    /** Name of the cluster. */
    name: string
    /** UID of the ManagedCluster; distinguishes it from a later one with the same name. */
    uid: string
    /** When it was registered (RFC 3339). */
    createdAt?: string
    /** Lifecycle state of the cluster. */
    state:
      | 'Created'
      | 'Running'
      | 'Alert'
      | 'Updating'
      | 'Upgrading'
      | 'Scaling'
      | 'Starting'
      | 'Stopping'
      | 'Stopped'
      | 'Recovering'
      | 'Error'
      | 'Destroying'
    /** The machine provider. */
    provider: string
    /** The operation that holds the cluster, if any. */
    operation?: {
      /** Name of the operation. */
      name: string
      /** Operation type. */
      type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
      /** When it acquired the cluster (RFC 3339). */
      since: string
    }
    /** The previous operation. */
    lastOperation?: {
      /** Name of the operation. */
      name: string
      /** How it ended. */
      phase: 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
      /** When it released the cluster (RFC 3339). */
      endedAt: string
    }
    /** If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects. */
    frozen?: string
    /** Its freeze objects. */
    freezes?: Freeze[]
    /** `Rotate` while a rollout runs and nothing freezes it. */
    rotation?: 'Freeze' | 'Rotate'
    policy?: ClusterPolicy
    /** The groups, in the order of the ManagedCluster. */
    groups: NodeGroup[]
    /**
     * Last results of the health checks.
     *
     * Items: The last result of one check.
     */
    healthChecks?: {
      /** Name of the check. */
      name: string
      /** The check's result, or `Unknown` if it has no recent one. */
      result: 'Passing' | 'Failing' | 'Unknown'
      /** Why the check is not passing. */
      message?: string
      /** When `result` last changed. A change of the operator's leader resets this time. */
      since: string
    }[]
    /** Kubernetes version of the oldest kubelet. */
    version?: string
    /** Target of an upgrade that is running or unfinished. */
    upgradingTo?: string
    /** Total capacity of the control and worker machines. */
    capacity?: {
      /** CPU cores. */
      cpu: number
      /** Memory as a Kubernetes quantity. */
      memory: string
    }
    /** Why the last operation stopped and which nodes failed; absent after a success. */
    lastError?: string
    /**
     * The first few nodes and machines that match no group.
     *
     * Items: Name.
     */
    ungrouped?: string[]
    /**
     * Other registrations of the same Kubernetes cluster that you may view.
     *
     * Items: Name.
     */
    sameClusterAs?: string[]
    /** Absent when there are none. */
    conditions?: Condition[]
    /**
     * What the caller may do with it.
     *
     * Items: One verb.
     */
    may: ('view' | 'create' | 'set' | 'rollout' | 'power' | 'destroy')[]
  }[]
  /**
   * Their operations.
   *
   * Items: One operation.
   */
  operations?: {
    /** Name of the operation. */
    name: string
    /** UID of the NodeOperation. */
    uid: string
    /** Name of the cluster. */
    cluster: string
    /** Operation type. */
    type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
    /** How settings are applied; absent means the provider's default. */
    strategy?: 'Restart' | 'Replace'
    /** Phase of the operation. */
    phase: 'Pending' | 'Running' | 'Frozen' | 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
    /** Whether the operation has finished. */
    ended: boolean
    /** The request was turned down before it changed anything. */
    refused?: boolean
    /** The cluster's state during the operation. */
    state?:
      | 'Created'
      | 'Running'
      | 'Alert'
      | 'Updating'
      | 'Upgrading'
      | 'Scaling'
      | 'Starting'
      | 'Stopping'
      | 'Stopped'
      | 'Recovering'
      | 'Error'
      | 'Destroying'
    /** Stable reason code for its current state. */
    reason?: string
    /** Human-readable status. */
    message?: string
    /** What to do about a failure or a freeze, as a sentence with commands in backticks. */
    remedy?: string
    /** How you can go on from it. It is set only for the cluster's last operation, and for a frozen rotation. */
    recovery?: {
      /** A rollout with the same request continues it, as `kobe node rollout --resume` does. */
      resume?: boolean
      /**
       * The last settings that worked. A rollout or rotation to them takes it back.
       *
       * @maxItems 50
       *
       * Items: The settings of one group. Those that need no change are absent.
       */
      goBack?: {
        /** Name of the group. */
        group: string
        /** The image. It is set only for an operation that replaces machines. */
        image?: string
        /** The machine size. */
        offering?: string
        /** The size of the smallest root disk. Disks that have grown keep their size. */
        rootDiskSizeGB?: number
        /**
         * The affinity groups.
         *
         * @maxItems 64
         *
         * Items: Name of a group.
         */
        affinityGroups?: string[]
      }[]
      /** It was cancelled before every node had its change. */
      cutShort?: boolean
    }
    /** Set while the operation takes no further node down. */
    hold?: {
      /** `Waiting` and `WaitingForJobs` delay the next batch. `Paused` suspends the running batch. `Frozen` stops the operation until somebody unfreezes the cluster. */
      kind: 'Waiting' | 'WaitingForJobs' | 'Paused' | 'Frozen'
      /** What the operation waits for. */
      cause: string
      /** If a drain has failed: a stable code for its main cause, such as `BudgetExhausted`, `VolumeAttached` or `NodeDown`. */
      obstacle?: string
      /** When this kind of wait began. */
      since: string
      /**
       * If a failure has frozen a rotation: the settings to which you can return.
       *
       * @maxItems 50
       *
       * Items: The settings of one group. Those that need no change are absent.
       */
      formerSettings?: {
        /** Name of the group. */
        group: string
        /** The image. It is set only for an operation that replaces machines. */
        image?: string
        /** The machine size. */
        offering?: string
        /** The size of the smallest root disk. Disks that have grown keep their size. */
        rootDiskSizeGB?: number
        /**
         * The affinity groups.
         *
         * @maxItems 64
         *
         * Items: Name of a group.
         */
        affinityGroups?: string[]
      }[]
    }
    /** Outages during the operation, whatever their cause: a workload or Service had no Ready pod, or a database lost its majority. */
    gaps?: {
      /**
       * The 50 longest outages (gaps). While the operation runs, ongoing ones are listed too.
       *
       * @maxItems 500
       *
       * Items: One outage of a workload or Service.
       */
      items?: {
        /** UID of the workload or Service. */
        uid: string
        /** Its kind, namespace and name. */
        name: string
        /** What the workload or Service lacked. `EveryPod`: a Ready pod. `Majority`: a majority of Ready members. `LoadBalancer`: a Ready pod on a node in the load balancers, which `externalTrafficPolicy: Local` needs. */
        loses: 'EveryPod' | 'Majority' | 'LoadBalancer'
        /** For `Majority`: how many Ready members form a majority. */
        majority?: number
        /** For a Service: the workload of its last pod. */
        workload?: string
        /** When the outage began. */
        since: string
        /** How long the outage lasted. Absent until the outage or the operation ends. */
        seconds?: number
        /** Whether the outage still lasts. The operator keeps checking after the operation has ended. */
        ongoing?: boolean
        /**
         * The first ten nodes that were in progress when the outage began.
         *
         * @maxItems 10
         *
         * Items: Name of the node.
         */
        nodes: string[]
        /** Whether the operation's initial plan predicted the outage. Absent if that plan is not known. */
        foreseen?: boolean
      }[]
      /**
       * Workloads of other operators, and their Services, whose pods somebody else deleted and that got no new ones. They have probably been scaled to zero, which is no outage.
       *
       * @maxItems 50
       *
       * Items: One outage of a workload or Service.
       */
      stopped?: {
        /** UID of the workload or Service. */
        uid: string
        /** Its kind, namespace and name. */
        name: string
        /** What the workload or Service lacked. `EveryPod`: a Ready pod. `Majority`: a majority of Ready members. `LoadBalancer`: a Ready pod on a node in the load balancers, which `externalTrafficPolicy: Local` needs. */
        loses: 'EveryPod' | 'Majority' | 'LoadBalancer'
        /** For `Majority`: how many Ready members form a majority. */
        majority?: number
        /** For a Service: the workload of its last pod. */
        workload?: string
        /** When the outage began. */
        since: string
        /** How long the outage lasted. Absent until the outage or the operation ends. */
        seconds?: number
        /** Whether the outage still lasts. The operator keeps checking after the operation has ended. */
        ongoing?: boolean
        /**
         * The first ten nodes that were in progress when the outage began.
         *
         * @maxItems 10
         *
         * Items: Name of the node.
         */
        nodes: string[]
        /** Whether the operation's initial plan predicted the outage. Absent if that plan is not known. */
        foreseen?: boolean
      }[]
      /** How many further outages are not listed in `items`. */
      omitted?: number
      /**
       * Periods in which Kobe may have missed an outage, because it was not running or could not reach the cluster.
       *
       * @maxItems 50
       *
       * Items: One period.
       */
      unwatched?: {
        /** The earliest time at which Kobe may have stopped watching. */
        since: string
        /** When Kobe began to watch again. */
        until: string
      }[]
      /** The time up to which this record is complete. */
      watchedUntil: string
    }
    /**
     * The first 500 pods that a forced drain deleted despite a disruption budget.
     *
     * @maxItems 500
     *
     * Items: One pod.
     */
    forcedPods?: {
      /** Its UID. */
      uid: string
      /** Its namespace and name. */
      name: string
      /** Namespace and name of the PodDisruptionBudget that did not allow its eviction. */
      budget: string
    }[]
    /** Set when the operation ends. Each list has at most 50 entries. */
    result?: {
      /** The outcome in brief. `status.message` may add details. */
      summary: string
      /** Why the operation did not succeed. */
      cause?: string
      /** If a drain has failed: a stable code for its main cause, such as `BudgetExhausted`, `VolumeAttached` or `NodeDown`. */
      obstacle?: string
      /** Names the workloads that are down and the nodes that are probably broken, and counts the nodes left out. Absent if there are none. */
      headline?: string
      /**
       * The health checks that a successful operation had to pass. If the list is empty, Kobe checked only that nodes and pods were Ready.
       *
       * @maxItems 50
       *
       * Items: Name of a health check.
       */
      judgedBy?: string[]
      /**
       * Nodes that the change has probably broken.
       *
       * @maxItems 50
       *
       * Items: Name of the node.
       */
      suspects?: string[]
      /** Whether a workload that failed on the suspect nodes has not worked on any changed node, so that all of them may have the fault. */
      isChangeInDoubt?: boolean
      /**
       * After a failed or cancelled rollout: the settings to which you can return.
       *
       * @maxItems 50
       *
       * Items: The settings of one group. Those that need no change are absent.
       */
      formerSettings?: {
        /** Name of the group. */
        group: string
        /** The image. It is set only for an operation that replaces machines. */
        image?: string
        /** The machine size. */
        offering?: string
        /** The size of the smallest root disk. Disks that have grown keep their size. */
        rootDiskSizeGB?: number
        /**
         * The affinity groups.
         *
         * @maxItems 64
         *
         * Items: Name of a group.
         */
        affinityGroups?: string[]
      }[]
      /**
       * Nodes that the operation left out.
       *
       * @maxItems 50
       *
       * Items: One node.
       */
      leftOut?: {
        /** Name of the node. */
        name: string
        /** Stable code. */
        reason: string
        /** Why. */
        message: string
      }[]
      /**
       * Planned nodes that somebody else deleted during the operation.
       *
       * @maxItems 50
       *
       * Items: Name of the node.
       */
      deleted?: string[]
      /**
       * Workloads whose pods the scheduler preempted to make room for the replacements of evicted pods.
       *
       * @maxItems 50
       *
       * Items: Its kind, namespace and name.
       */
      preempted?: string[]
      /**
       * Running Jobs and other pods whose work was cut short by a drain.
       *
       * @maxItems 50
       *
       * Items: Its kind, namespace and name.
       */
      endedJobs?: string[]
    }
    /** When it was requested (RFC 3339). */
    createdAt?: string
    /** When it acquired the cluster (RFC 3339). */
    startedAt?: string
    /** When it ended (RFC 3339). */
    endedAt?: string
    progress?: OperationProgress
    /** Nodes that are in progress, failed or skipped. */
    nodes: OperationNode[]
    /** Estimated completion time (RFC 3339). */
    eta?: string
    /** While the operation is frozen, how long the remaining nodes will probably take. */
    secondsLeft?: number
    /** While a cancelled operation finishes its nodes, when the last of them times out (RFC 3339). */
    deadline?: string
    /** Why it failed. */
    lastError?: string
    /** Maximum unavailable workers per group, if the request set it. */
    maxUnavailable?: unknown
    /** Maximum extra nodes per group, if the request of a rotation set it. */
    maxSurge?: number | string
    /** Whether the only worker may be taken down. */
    allowLastWorker: boolean
    /** For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values. */
    orderBy?: string
    restart?: RestartRequest
    selector?: NodeSelector
    /**
     * Only the nodes of these groups.
     *
     * @minItems 1
     * @maxItems 64
     *
     * Items: A group name or node type.
     */
    groups?: string[]
    overrides?: Overrides
    /** For an upgrade, the full Kubernetes version, such as `1.34.2`. */
    version?: string
    /** For a scaling operation, the worker group, if there are several. */
    group?: string
    /** For a scaling operation, the desired number of workers in the group. */
    size?: number
    /** The operation does not proceed until its settings are stored. */
    storingSettings?: boolean
    /** Cancellation was requested; it stops after the nodes in progress. */
    cancelRequested: boolean
    /** Who cancelled it, or why its settings were not stored. */
    cancelReason?: string
    /** The requester's identity; absent if it was not created through this API. */
    requestedBy?: string
    /**
     * What the caller may do with it.
     *
     * Items: One verb.
     */
    may: ('cancel' | 'stopWaiting' | 'resume' | 'goBack')[]
  }[]
  /**
   * The nodes of `cluster`.
   *
   * Items: One node.
   */
  nodes?: {
    /** Node name, or the machine name if it has no Node. */
    name: string
    /** Name of its group. */
    group: string
    /** Zone of its machine. */
    zone?: string
    /** Whether its Node is Ready; absent if it has no Node or the cluster is unreachable. */
    ready?: boolean
    /** State of its machine, unless the machine is running and its Node is Ready. */
    machine?: string
    /** For an extra machine of a rotation: the node that it replaces, while that still exists. */
    replaces?: string
    /** Whether it is cordoned. */
    cordoned?: boolean
    /** Why a rollout would restart it; absent if it is up to date. */
    outdated?: string
    /** Set while the provider does not answer. The node's differences are then the last known ones. */
    unread?: {
      /** Why its machine cannot be read. */
      cause: string
      /** When it was last read (RFC 3339). Without this field, its differences are unknown. */
      knownAt?: string
    }
  }[]
  /**
   * The newest 300 Events about the objects above.
   *
   * Items: One Event.
   */
  events?: {
    /** Name of the Event. */
    name: string
    /** When it last happened (RFC 3339). */
    at: string
    /** Kind of the object that it is about. */
    kind: string
    /** Name of that object. */
    about: string
    /** The pool that the object belongs to. */
    pool?: string
    /** The managed cluster that the object belongs to. */
    cluster?: string
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
    /** Whether it needs attention. */
    warning: boolean
    /** How often it happened. */
    count: number
  }[]
}

/** One pool. */
export type Pool = {
  /** Name of the pool. */
  name: string
  /** Summary; absent before the first observation. */
  phase?: 'Healthy' | 'ScalingUp' | 'ScalingDown' | 'Backoff' | 'Failing' | 'Idle' | 'Quarantined'
  /** Members that are warm and free. */
  ready: number
  /** Members that are bound to a lease. */
  leased: number
  /** Members being created. */
  creating: number
  /** Members that are being destroyed. */
  recycling: number
  /** Members that failed. */
  unhealthy: number
  /** Members whose cleanup could not be proven. */
  quarantined: number
  /** Pending leases. */
  queueDepth: number
  /** Members made from an earlier template; absent when there are none. */
  outdated?: number
  notice?: PoolNotice
  stalled?: PoolStall
  /** The last error, if three or more members of the current template have failed in a row with an error. */
  failing?: string
  /** Set from a failure to create a member until one is Ready. */
  backoff?: {
    /** Members that have failed in a row. */
    failures: number
    /** Why the last one failed. */
    lastFailure?: string
    /** When the pool tries again (RFC 3339). A past time means that it need not wait. */
    nextAttemptAt?: string
  }
  /** Number of the current revision. */
  revision?: number
  /** Why the upgrade has failed. The pool still serves leases, so this is not part of `stalled`. */
  failedUpgrade?: string
  /** Why the current template counts as failed, also if it is the pool's first. */
  failedTemplate?: string
  /** While the current template has not worked: the revision that an undo returns to. */
  undoTo?: number
  /** An edit has not been read yet, or the pool waits for its template to work. */
  unproven?: boolean
  /** No member has tried the edited template, because the pool needs none or has no place for one. */
  untried?: boolean
  /** Set after an undo: which revision the pool uses in place of its spec. */
  pinned?: string
  /** Set during a pause: which revision the pool serves. */
  paused?: string
  schedule?: PoolSchedule
  forecast?: PoolForecast
  policy: PoolPolicy
}

/** What the command would do. Nothing was changed. */
export type PoolCommandPreview = {
  /** Name of the pool. */
  name: string
  /** A sentence. */
  message: string
  /**
   * What it cannot do, such as bringing back a moved image tag.
   *
   * Items: A sentence.
   */
  warnings: string[]
  /**
   * What would happen to members and jobs.
   *
   * Items: A sentence.
   */
  effects: string[]
  /** Stands for the pool and the result. Pass it as `planDigest` to get only this result. */
  digest: string
}

/** What the command has changed. */
export type PoolCommandResult = {
  /** Name of the pool. */
  name: string
  /** A sentence. */
  message: string
  /**
   * What it cannot do, such as bringing back a moved image tag.
   *
   * Items: A sentence.
   */
  warnings: string[]
}

/** What applying the objects would do. */
export type PoolDiff = {
  /**
   * The given pools, and those that use a given BootstrapConfig.
   *
   * Items: One pool.
   */
  pools: {
    /** Name of the pool. */
    name: string
    /** Whether its spec hash would change. */
    rolls: boolean
    /**
     * What changed, without values.
     *
     * Items: The path of a field, or the source.
     */
    changes: string[]
    /** Members that would be replaced right away. */
    idle: number
    /** Members that would be replaced when their leases end. */
    leased: number
    /** How long the idle members would take, if new ones start as fast as they did. */
    estimateSeconds?: number
    /**
     * What else to know.
     *
     * Items: A sentence.
     */
    notes: string[]
    /**
     * Those of the notes that report a probable mistake, such as a setting without effect.
     *
     * Items: A sentence.
     */
    warnings?: string[]
    /** Why no member could be made from the template. */
    problem?: string
  }[]
}

/** The inputs of a pool's spec hash, and which members are outdated and why. */
export type PoolExplanation = {
  /** Name of the pool. */
  name: string
  /** Spec hash of the current template; absent until the pool is first observed. */
  specHash?: string
  /** The sources of the spec hash. */
  sources?: {
    /** Version of the digest algorithm. */
    version: number
    /** Digest of the pool's cluster template. */
    spec: string
    /** Digest of the operator settings that affect members. */
    operator: string
    /** Digest of the content of the BootstrapConfigs. */
    bootstraps: string
    /** Digest of what the backend would create now. */
    workload: string
  }
  notice?: PoolNotice
  schedule?: PoolSchedule
  forecast?: PoolForecast
  /** Why the pool cannot progress by itself; absent while it can. */
  stalled?: {
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
  }
  /**
   * By number.
   *
   * Items: One member.
   */
  members: {
    /** Name of the ClusterInstance. */
    name: string
    /** Phase of the member. */
    phase: string
    /** Spec hash at its creation. */
    specHash?: string
    /** Whether it was built from the current template. */
    state: 'current' | 'drifted' | 'unknown'
    /**
     * Sources that differ from the current template; empty if unknown.
     *
     * Items: Source of the spec hash.
     */
    changedSources: ('spec' | 'operator' | 'bootstraps' | 'workload')[]
    /**
     * Changes to cluster, backend and resources since its creation.
     *
     * Items: One difference. Values that may contain secrets are omitted.
     */
    changes: {
      /** Source of the spec hash. */
      source: 'spec' | 'operator' | 'bootstraps' | 'workload'
      /** Where in the source, such as `cluster.version`. */
      path: string
      /** The value when the member was created. */
      before?: unknown
      /** The pool's current value. */
      after?: unknown
    }[]
  }[]
  /** The planner's current notes on the pool. */
  notes: Note[]
}

/** The pool's forecast; absent if it has none. */
export type PoolForecast = {
  /** The share of requests that it aims to serve without a wait. */
  servedAtOnce: string
  /** Members that it asks for now. The pool keeps its own size if that is larger. */
  size: number
  /** What that number rests on. */
  message: string
}

/** The hours of a pool. */
export type PoolHours = {
  /** The first day. */
  from: string
  /** The last day. */
  to: string
  /** The record lacks what came before this time (RFC 3339). */
  completeSince: string
  /** True if the record lacks earlier hours because it was found damaged. */
  wasDamaged: boolean
  /** False if you may see only your own team. */
  hasAllTeams: boolean
  /**
   * The largest first.
   *
   * Items: The time of one team, with the leases that are still running.
   */
  teams: {
    /** Its name, or `POLICY/IDENTITY` for a caller without a team. Teams beyond the first 100 count as `(other)`. */
    team: string
    /** The time for which its leases held a cluster, added up. */
    heldSeconds: number
    /** The same in hours. */
    heldHours: number
  }[]
  /** The time that members spent Ready without a lease, added up. It belongs to no team. */
  idleHours: number
  /**
   * The days that have any hours, oldest first.
   *
   * Items: One day.
   */
  days: {
    /** Its date. */
    day: string
    /**
     * The largest first.
     *
     * Items: The time of one team, with the leases that are still running.
     */
    teams: {
      /** Its name, or `POLICY/IDENTITY` for a caller without a team. Teams beyond the first 100 count as `(other)`. */
      team: string
      /** The time for which its leases held a cluster, added up. */
      heldSeconds: number
      /** The same in hours. */
      heldHours: number
    }[]
    /** The time that members spent Ready without a lease, added up. It belongs to no team. */
    idleHours: number
  }[]
}

/** Why the pool waits or fails, or which settings it ignores; absent when there is nothing to report. */
export type PoolNotice = {
  /** Stable code. */
  reason: string
  /** The cause, and what to do. */
  message: string
}

/** A read-only preview of the pool's next reconcile. */
export type PoolPlan = {
  /** Name of the pool. */
  name: string
  /** When the plan was computed (RFC 3339). */
  at: string
  /**
   * Actions of the next reconcile, in order.
   *
   * Items: One step.
   */
  actions: {
    /** The action. */
    kind: 'AddFinalizer' | 'RemoveFinalizer' | 'CreateInstance' | 'RecycleInstance' | 'StampInstance'
    /** Name of the member; absent: the pool itself. */
    member?: string
    /** Why a member is recycled, such as `spec_drift` or `scale_down`. */
    reason?: string
    /** A sentence. */
    message: string
  }[]
  /** Reasons for the steps taken and skipped. */
  notes: Note[]
  /** Seconds until the next scheduled reconcile; absent if only an event triggers one. */
  nextLookSeconds?: number
  /** The change of the template that is being rolled out; absent when no member is outdated. */
  upgrade?: {
    /** Outdated members that are in use or usable, leased ones included. */
    remaining: number
    /** Minimum number of Ready members during the upgrade. */
    floor: number
    /** Maximum number of members recycled at once; 0 pauses the upgrade. */
    maxRecycling: number
    /** Maximum number of extra members during the upgrade, within the ceiling. */
    maxSurge: number
    /** When it started (RFC 3339); absent before its first reconcile. */
    startedAt?: string
  }
}

/** The pool's configuration. */
export type PoolPolicy = {
  /** How the pool is sized. */
  mode: 'fixed' | 'autoscaled'
  /** Default lease TTL. */
  ttl: string
  /** Members kept Ready now. */
  warmTarget: number
  /** Most members in any state, for both modes. */
  ceiling?: number
  /** Maximum number of members; autoscaled pools. */
  maxClusters?: number
  /** Ready count at which the pool scales up ahead of demand; autoscaled pools. */
  scaleUpThreshold?: number
  /** How long a surplus member stays idle; autoscaled pools. */
  scaleDownAfter?: string
  /** How long a lease may wait in the queue. */
  queueTimeout?: string
}

/** One change of the spec hash or of the readiness gates. */
export type PoolRevision = {
  /** Number of the revision. Numbers are never reused. */
  number: number
  /** When Kobe first saw the revision. */
  createdAt: string
  /** What caused the revision. `Kobe` means a change in the operator, not in the pool. */
  source: 'Initial' | 'Spec' | 'BootstrapConfig' | 'Restart' | 'Kobe'
  /**
   * What changed, without values.
   *
   * Items: The path of a field, or the source.
   */
  changes: string[]
  /** Set if the revision changed the Kubernetes version. */
  version?: {
    /** The version before. */
    from: string
    /** The version after. */
    to: string
  }
  /** Digest of what the revision builds members from. */
  specHash: string
  /** Digest of the template and its BootstrapConfigs. Restarting the pool or upgrading Kobe does not change it. */
  template: string
  /** Digest of the revision's readiness gates. */
  gates?: string
  /** The value of the counter `status.restart` in this revision. */
  restart?: number
  /** The result of the upgrade to this revision. */
  outcome: 'Progressing' | 'Untried' | 'Complete' | 'Failed' | 'Superseded'
  /** Whether a member of the revision has been Ready with its addons started. */
  worked?: boolean
  /** Whether `kobe pool undo` reverted the revision. Leases get no members of such a revision. */
  undone?: boolean
  /**
   * Changes that `kobe pool undo` had reverted and that this revision applies again.
   *
   * Items: The path of a field.
   */
  reapplied?: string[]
  /** The results of the commands that `kobe with-lease` ran on members of the revision. */
  jobs?: {
    /** Commands that exited with 0. */
    passed: number
    /** Commands that failed. */
    failed: number
  }
  /** Whether it is the current revision. */
  current: boolean
  /** Whether its template is stored, which an undo needs. */
  stored: boolean
}

/** The pool's schedule; absent if it has none. */
export type PoolSchedule = {
  /**
   * One line for each window, and one for the other times.
   *
   * Items: A size, and when it applies.
   */
  windows: string[]
  /** Members kept Ready now. It rises before a window opens. */
  size: number
  /** The size after the next change. */
  nextSize?: number
  /** When the size changes next (RFC 3339). */
  nextChangeAt?: string
  /** Set while the pool fills ahead of a window: when that window opens (RFC 3339). */
  fillingFor?: string
}

/** Why the pool cannot progress by itself; absent while it can. */
export type PoolStall = {
  /** Stable code. */
  reason: string
  /** What has to be fixed. */
  message: string
}

/** The state of a pool's upgrade. */
export type PoolUpgrade = {
  /** Name of the pool. */
  name: string
  /** Number of the current revision; absent while the template cannot be read. */
  revision?: number
  /** Digest of the template and its BootstrapConfigs. Restarting the pool or upgrading Kobe does not change it. */
  template?: string
  /** Digest of the revision's readiness gates. */
  gates?: string
  /** The result so far. */
  state: 'Progressing' | 'Paused' | 'Untried' | 'Complete' | 'Failed' | 'Stalled'
  /** The progress, or the cause of a failure. */
  message: string
  /** Stable code of the cause, if the state is `Stalled`. */
  reason?: string
  /**
   * What changed, without values.
   *
   * Items: The path of a field, or the source.
   */
  changes: string[]
  notice?: PoolNotice
  /** While the current template has not worked: the revision that an undo returns to. */
  undoTo?: number
  /** Set after an undo: which revision the pool uses in place of its spec. */
  pinned?: string
  /** Set during a pause: which revision the pool serves. */
  paused?: string
  /** Set if the current revision has brought back changes that were undone. */
  reapplied?: string
  /** Members that can be leased now. */
  ready: number
  /** Ready members that an upgrade must leave. */
  floor: number
  /**
   * The members by revision, newest first.
   *
   * Items: The members of one revision.
   */
  members: {
    /** Its number; absent if it is not in the history. */
    revision?: number
    /** Members that can be leased now. */
    ready: number
    /** Members that are bound to a lease. */
    leased: number
    /** Members being created. */
    creating: number
    /** Ready members that an undo or a pause keeps from leases. */
    withdrawn: number
  }[]
  /**
   * The outdated members that are leased.
   *
   * Items: One member.
   */
  holders: {
    /** Its name. */
    member: string
    /** Its revision. */
    revision?: number
    /** ID of its lease. */
    lease: string
    /** Who holds it; only for your own leases, or with `view` under `leases`. */
    holder?: string
    /** When the lease ends unless it is extended (RFC 3339). */
    expiresAt?: string
  }[]
}

/** How well a pool has served its leases, for at most a day. */
export type PoolUsage = {
  /** Start of the period (RFC 3339). */
  from: string
  /** End of the period (RFC 3339). */
  to: string
  /** Leases that were requested in it. */
  leases: number
  /** Leases that were bound within a second. */
  servedAtOnce: number
  /** Leases that expired in the queue. */
  timedOut: number
  /** The waits of the leases that were bound. */
  waitSeconds: {
    /** The median. */
    median: number
    /** The 95th percentile. */
    p95: number
    /** The longest. */
    longest: number
  }
  /** The time that members spent Ready without a lease, added up. */
  idleHours: number
  /** Leases that ended in the queue without a timeout. */
  cancelled: number
  /** Leases that still wait. */
  queued: number
  /** The most leases that were bound at once. */
  peakLeased: number
  /** The most leases that were bound or queued at once. */
  peakWanted: number
  /** The most members that the pool may have now. */
  limit: number
  /** The median time that a member took to become Ready. */
  startSeconds?: number
  /**
   * The members that served no lease.
   *
   * Items: The members that were thrown away for one cause.
   */
  waste?: {
    /** They failed to start, outlasted `creatingTimeout`, or were removed without a lease. */
    cause: 'Failed' | 'TimedOut' | 'NeverLeased'
    /** Their number. */
    members: number
    /** The time that their creation took, added up. */
    hours: number
  }[]
  /** How the same leases would have been served with a forecast and a size of at most 1. Absent if the pool has a forecast, or too little history. */
  withForecast?: {
    /** Leases in the prediction. */
    leases: number
    /** Leases that were bound within a second. */
    servedAtOnce: number
    /** Leases that expired in the queue. */
    timedOut: number
    /** The waits of the leases that were bound. */
    waitSeconds: {
      /** The median. */
      median: number
      /** The 95th percentile. */
      p95: number
      /** The longest. */
      longest: number
    }
    /** The time that members spent Ready without a lease, added up. */
    idleHours: number
  }
  /**
   * The last seven days, and the next one.
   *
   * Items: One hour.
   */
  week?: {
    /** Its start (RFC 3339). */
    from: string
    /** Leases that were requested in it. */
    requests?: number
    /** The mean number of Ready members. */
    idle?: number
    /** The largest size that a forecast expects for it, whether or not the pool has one. */
    forecast?: number
    /** The most members that the pool will keep Ready in it. For the present hour, this and `forecast` are the sizes now. */
    warm?: number
  }[]
  /**
   * Why leases waited, the worst first.
   *
   * Items: One cause of waits.
   */
  causes: {
    /** A field of the pool, such as `spec.maxConcurrentCreates`, or else the reason that the leases gave. */
    cause: string
    /** Leases that waited because of it. */
    leases: number
    /** Those of them that expired in the queue. */
    timedOut: number
  }[]
  /**
   * The cheapest first. Empty if the pool is sized well, or if too little is known.
   *
   * Items: One alternative to the current settings.
   */
  suggestions: {
    /** What it achieves. */
    goal: 'LongerTimeout' | 'ShorterQueue' | 'ServeAtOnce' | 'FewerIdle'
    /**
     * The fields to change together.
     *
     * Items: One field.
     */
    settings: {
      /** Its path. */
      field: string
      /** Its current value. */
      from: string
      /** The suggested value. */
      to: string
    }[]
    /** A kubectl command that applies them. */
    command: string
    /** How the same leases would have been served. */
    predicted: {
      /** Leases in the prediction. */
      leases: number
      /** Leases that were bound within a second. */
      servedAtOnce: number
      /** Leases that expired in the queue. */
      timedOut: number
      /** The waits of the leases that were bound. */
      waitSeconds: {
        /** The median. */
        median: number
        /** The 95th percentile. */
        p95: number
        /** The longest. */
        longest: number
      }
      /** The time that members spent Ready without a lease, added up. */
      idleHours: number
    }
  }[]
  /**
   * The period in at most 96 parts.
   *
   * Items: One part of the period.
   */
  intervals: {
    /** Its start (RFC 3339). */
    from: string
    /** The most leases that were bound at once. */
    leased: number
    /** The most leases that waited at once. */
    queued: number
    /** The most leases that were bound or queued at once. */
    wanted: number
    /** The mean number of Ready members. */
    idle: number
    /** Leases that expired in the queue. */
    timedOut: number
  }[]
  /** The latest revision, unless it is the first. */
  lastChange?: {
    /** When it was made (RFC 3339). */
    at: string
    /**
     * The first ten fields.
     *
     * Items: Its path.
     */
    fields: string[]
  }
}

/** A quarantined member. */
export type QuarantinedMember = {
  /** Name of the member. */
  name: string
  /** Name of its pool. */
  pool?: string
  /** The lease that last held it. */
  lease?: string
  /** When it was quarantined (RFC 3339). */
  since?: string
  /** `still_present`, `retained`, `unverifiable`, or `manual` if its phase was set by hand. */
  reason: string
  /** What is not proven gone, and why. */
  subjects: string[]
  /** Requested retries that failed. */
  retries: number
  /** A retry or release was requested and is not carried out yet. */
  pending: boolean
}

/** The verified cleanup of a lease. */
export type Receipt = {
  /** Id of the lease. */
  id: string
  /** `active`: the lease has not ended. `quarantined`: not proven yet, and still retried. `verified` and `abandoned` are final. */
  state: 'active' | 'destroying' | 'verified' | 'quarantined' | 'abandoned'
  /** Human-readable status. */
  message: string
  /** Whether the lease may be deleted once the receipt is final. */
  acknowledged: boolean
  /** The record of a verified cleanup: what is proven to be gone, and what is not. */
  receipt?: {
    /**
     * Schema version of the receipt.
     *
     * @default 1
     */
    schemaVersion: number
    /** UUID of the cleanup; equals the `bindingId` of the lease. */
    attemptId: string
    /** The lease whose cleanup this is. */
    lease: {
      /** Name of the object. */
      name: string
      /** UID of the object. */
      uid: string
    }
    /** The instance that was destroyed. */
    instance: {
      /** Name of the object. */
      name: string
      /** UID of the object. */
      uid: string
    }
    /** The pool of the instance. */
    pool: {
      /** Name of the object. */
      name: string
      /** UID of the object. */
      uid: string
    }
    /** Type of the backend. */
    backendType: 'k3s' | 'k0s' | 'capi' | 'vkobe' | 'vcluster' | 'embedded'
    /** SHA-256 of the backend block, in hex. */
    configDigest: string
    /** Spec hash of the instance. */
    instanceSpecDigest: string
    /** When the first attempt began. */
    startedAt: string
    /** When every part of the cluster was proven to be gone. */
    completedAt?: string
    /**
     * One entry for each part of the cluster that must be gone.
     *
     * Items: Verification result for one subject.
     *
     * @default []
     */
    checks: {
      /** The kind of thing that must be gone, such as `serverStatefulSet` or `process`. */
      subject: string
      /** Result of the check. `unknown` keeps the instance quarantined. */
      result: 'verified' | 'notApplicable' | 'unknown'
      /** Reason code, if the part is not proven to be gone. */
      reason?: string
      /**
       * Names or UIDs proven to be gone.
       *
       * Items: One name or UID.
       *
       * @default []
       */
      verified: string[]
      /** Kind of the object, if it is identified by UID. */
      kind?: string
      /** Namespace of the object. */
      namespace?: string
      /** Name of the object. */
      name?: string
      /** UID of the object. */
      uid?: string
      /** When Kobe checked that the part is gone. */
      at?: string
      /** How Kobe proved that the part is gone, or what was found instead. */
      how?: string
    }[]
    /**
     * How often somebody has run `kobe quarantine retry` for the member, plus one if an automatic retry has then succeeded.
     *
     * @default 0
     */
    retryCount: number
    /** Whether everything is proven to be gone. */
    outcome: 'verified' | 'quarantined'
    /** Set if the cleanup was given up before Kobe could confirm that everything is gone. */
    abandoned?: {
      /** When the cleanup was given up. */
      at: string
      /** Why. */
      reason: string
      /** Who released the quarantine through the HTTP API, as `<policy>/<identity>`. */
      by?: string
    }
  }
}

/** One cluster, after its kubeconfig was tried. */
export type RegisteredCluster = {
  /** Name of the cluster. */
  name: string
  /** UID of the ManagedCluster; distinguishes it from a later one with the same name. */
  uid: string
  /** When it was registered (RFC 3339). */
  createdAt?: string
  /** Lifecycle state of the cluster. */
  state:
    | 'Created'
    | 'Running'
    | 'Alert'
    | 'Updating'
    | 'Upgrading'
    | 'Scaling'
    | 'Starting'
    | 'Stopping'
    | 'Stopped'
    | 'Recovering'
    | 'Error'
    | 'Destroying'
  /** The machine provider. */
  provider: string
  /** The operation that holds the cluster, if any. */
  operation?: {
    /** Name of the operation. */
    name: string
    /** Operation type. */
    type: 'Rollout' | 'Upgrade' | 'Scale' | 'Start' | 'Stop' | 'Destroy'
    /** When it acquired the cluster (RFC 3339). */
    since: string
  }
  /** The previous operation. */
  lastOperation?: {
    /** Name of the operation. */
    name: string
    /** How it ended. */
    phase: 'Succeeded' | 'Failed' | 'Cancelled' | 'Superseded'
    /** When it released the cluster (RFC 3339). */
    endedAt: string
  }
  /** If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects. */
  frozen?: string
  /** Its freeze objects. */
  freezes?: Freeze[]
  /** `Rotate` while a rollout runs and nothing freezes it. */
  rotation?: 'Freeze' | 'Rotate'
  policy?: ClusterPolicy
  /** The groups, in the order of the ManagedCluster. */
  groups: NodeGroup[]
  /**
   * Last results of the health checks.
   *
   * Items: The last result of one check.
   */
  healthChecks?: {
    /** Name of the check. */
    name: string
    /** The check's result, or `Unknown` if it has no recent one. */
    result: 'Passing' | 'Failing' | 'Unknown'
    /** Why the check is not passing. */
    message?: string
    /** When `result` last changed. A change of the operator's leader resets this time. */
    since: string
  }[]
  /** Kubernetes version of the oldest kubelet. */
  version?: string
  /** Target of an upgrade that is running or unfinished. */
  upgradingTo?: string
  /** Total capacity of the control and worker machines. */
  capacity?: {
    /** CPU cores. */
    cpu: number
    /** Memory as a Kubernetes quantity. */
    memory: string
  }
  /** Why the last operation stopped and which nodes failed; absent after a success. */
  lastError?: string
  /**
   * The first few nodes and machines that match no group.
   *
   * Items: Name.
   */
  ungrouped?: string[]
  /**
   * Other registrations of the same Kubernetes cluster that you may view.
   *
   * Items: Name.
   */
  sameClusterAs?: string[]
  /** Absent when there are none. */
  conditions?: Condition[]
  /** Why Kobe cannot read the cluster yet. */
  warning?: string
}

/** Also restart nodes whose settings are up to date. */
export type RestartRequest = {
  /** `Always` (default): every selected node. `Required`: only nodes that request a restart, through their provider (a marker file), the condition `RebootRequired` or the annotation `kobe.kunobi.ninja/restart-required`. */
  when?: 'Always' | 'Required'
  /**
   * With `Required`: further Node conditions that request a restart when True.
   *
   * @maxItems 16
   *
   * Items: Condition type.
   */
  conditions?: string[]
  /**
   * With `Required`: further Node annotations that request a restart, unless their value is `false`.
   *
   * @maxItems 16
   *
   * Items: Annotation key.
   */
  annotations?: string[]
  /** An ID that is recorded on each restarted Node. Nodes that already have this ID are skipped, so reusing it resumes an interrupted restart. Default: the UID of the operation. */
  id?: string
}

/** A read-only preview of a rollout. */
export type RolloutPlan = {
  /** Name of the cluster. */
  cluster: string
  /** Stands for the nodes, their changes, the stored groups, the foreseen outages and a forced drain. Pass it as `planDigest` to start only this plan. */
  digest?: string
  /** State of the cluster. */
  state:
    | 'Created'
    | 'Running'
    | 'Alert'
    | 'Updating'
    | 'Upgrading'
    | 'Scaling'
    | 'Starting'
    | 'Stopping'
    | 'Stopped'
    | 'Recovering'
    | 'Error'
    | 'Destroying'
  /** Why a rollout cannot start now; absent if it can. */
  refused?: {
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
  }
  /** Whether the request would be accepted. While the cluster cannot be read, an accepted rollout waits. */
  canStart?: boolean
  /** What the rollout would do although it changes no node. */
  effect?: string
  /**
   * Every group.
   *
   * Items: One group.
   */
  groups: {
    /** Name of the group. */
    name: string
    /** Role of the group's nodes. */
    type: 'control' | 'worker' | 'etcd'
    /** Its nodes. */
    nodes: number
    /** Outdated nodes. */
    outOfDate: number
    /** Why the group is skipped although it is outdated. */
    skipped?: string
  }[]
  /**
   * In rollout order.
   *
   * Items: One batch.
   */
  batches: {
    /** Group of the nodes. */
    group: string
    /**
     * Nodes that are down together.
     *
     * Items: One node.
     */
    nodes: {
      /** Name of the node. */
      name: string
      /**
       * Why it is rolled.
       *
       * Items: One difference.
       */
      reasons: string[]
      /** An earlier operation left it stopped or marked. */
      leftover?: boolean
      /**
       * Obstacles to draining it.
       *
       * Items: An obstacle to draining the node.
       */
      findings: {
        /** What was found. */
        kind:
          | 'ZeroBudget'
          | 'ClosedBudget'
          | 'SeveralBudgets'
          | 'Unmanaged'
          | 'EmptyDir'
          | 'DaemonSetUnknown'
          | 'LongJob'
          | 'DoNotDisrupt'
          | 'LongGracePeriod'
          | 'MustStay'
          | 'NoRoom'
          | 'ToleratesCordon'
          | 'Denied'
          | 'Forbidden'
          | 'ServerError'
        /** The drain would fail on it. */
        blocks: boolean
        /**
         * The pods.
         *
         * Items: `namespace/name`.
         */
        pods: string[]
        /**
         * The PodDisruptionBudgets.
         *
         * Items: `namespace/name`.
         */
        budgets: string[]
        /** A sentence. */
        message: string
      }[]
      /**
       * Where its evicted pods would go. Absent if none is evicted. After the first 500 nodes of a plan, pods that fit are left out.
       *
       * Items: One pod.
       */
      pods?: {
        /** `namespace/name`. */
        pod: string
        /** `Waits`: it has a place only after the batch. `Unknown`: it depends on something that Kobe does not model. */
        verdict: 'Fits' | 'Waits' | 'DoesNotFit' | 'Unknown'
        /** A node on which it fits. The scheduler may prefer another one. */
        to?: string
        /** Why it does not fit, has to wait, or cannot be judged. */
        reason?: string
      }[]
    }[]
    /**
     * What the rollout would wait for before this batch.
     *
     * Items: A sentence.
     */
    waitsFor: string[]
    /** Estimated duration of the batch, in milliseconds. */
    estimateMs: number
  }[]
  /**
   * Every workload or Service that is expected to have a gap. The notes name only the first ones.
   *
   * Items: One gap.
   */
  gaps?: {
    /** `Kind namespace/name`. */
    workload: string
    /** What it will be without. */
    loses: 'EveryPod' | 'Majority'
    /** Why. */
    cause: string
    /** The change that would avoid it. */
    fix: string
  }[]
  /**
   * Outdated or stopped nodes that would be skipped.
   *
   * Items: One node.
   */
  leftOut: {
    /** Name of the node. */
    node: string
    /** Name of its group. */
    group?: string
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
  }[]
  /** Set if drains are forced: after this duration, pods are deleted regardless of disruption budgets. */
  forcesDrainAfter?: string
  /** Nodes in all batches. */
  totalNodes: number
  /** Estimated total duration, in milliseconds. */
  estimateMs: number
  /** The basis of the estimate. */
  estimateBasis: string
  /**
   * How the request changes the stored settings, even if no node has to change.
   *
   * Items: One change.
   */
  settingsChanges?: string[]
  /** True if the duration is unknown. Each `estimateMs` is then only a timeout. */
  estimateUnknown?: boolean
  /** Additional notes. */
  notes: Note[]
}

/** The desired settings and the pace of a rotation. Unknown fields are rejected. */
export type RotationRequest = {
  /** The target image. Default: the image and settings that are stored. */
  image?: string
  /**
   * Only these groups are rotated and get the image. Default: every group with a selected node.
   *
   * @minItems 1
   * @maxItems 64
   *
   * Items: A group name or node type.
   */
  groups?: string[]
  overrides?: Overrides
  /** Only the nodes that match all given criteria. */
  selector?: {
    /** Labels the Node must have. */
    matchLabels?: {
      [k: string]: string
    }
    /**
     * The machine must be in one of these zones.
     *
     * @maxItems 64
     *
     * Items: One zone.
     */
    zones?: string[]
    /**
     * The Node or machine must have one of these names.
     *
     * @maxItems 512
     *
     * Items: One name.
     */
    names?: string[]
  }
  /** Overrides how many workers per group may be unavailable at once: a number, or a percentage such as `10%`. */
  maxUnavailable?: number | string
  /** New nodes per group that join before old ones are drained: a number or a percentage. Default: `maxUnavailable`. */
  maxSurge?: number | string
  /** After this duration, remaining pods are deleted regardless of disruption budgets. */
  drainTimeout?: string
  /** Also replace machines created before this instant (RFC 3339). */
  createdBefore?: string
  /** Cordon every outdated node from the start. */
  cordonAllOld?: boolean
  /** Allow taking down the cluster's only worker, which causes downtime. Default false. */
  allowLastWorker?: boolean
  /** For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values. */
  orderBy?: string
  /** The `digest` from the preview route. If the plan has changed since that preview, nothing starts. */
  planDigest?: string
  /** Repeating a request with the same key and body returns the same operation. Also accepted as the `Idempotency-Key` header. */
  idempotencyKey?: string
}

/** Server information and the caller's identity. */
export type ServerStatus = {
  /** Version of this server. */
  version: string
  /** Authentication. */
  auth: {
    /**
     * What is accepted: by type, and for administrators also by policy.
     *
     * Items: One way to authenticate.
     */
    methods: {
      /** `token`, `serviceAccount`, `cloudstack`, `oidc` or `ssh`. */
      type: string
      /** Name of the AccessPolicy; for administrators only. */
      description?: string
      /** For `ssh`: the namespace of signatures. */
      audience?: string
    }[]
    /**
     * Empty for an anonymous caller.
     *
     * Items: The caller.
     */
    sessions: {
      /** How the caller authenticated. */
      method: string
      /** Who the caller is. */
      identity: string
      /** Items: Pattern of pool names. */
      pools: string[]
      /** The name of its team, if the caller may view the leases of that team and of no other. */
      viewsOnlyTeam?: string
    }[]
  }
  /**
   * Empty for an anonymous caller.
   *
   * Items: One pool the caller may use.
   */
  pools: {
    /** Name. */
    name: string
    /** Free members. */
    ready: number
    /** Leased members. */
    leased: number
    /** Members being created. */
    creating: number
    /** All three. */
    total: number
  }[]
  /** What needs a person, of what the caller may view; absent if nothing does. */
  attention?: AttentionItem[]
  /**
   * Problems for an administrator to check; absent if there are none.
   *
   * Items: One note.
   */
  notes?: {
    /** Stable code. */
    reason: string
    /** A sentence. */
    message: string
  }[]
}
