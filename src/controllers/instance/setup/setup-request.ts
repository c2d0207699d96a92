/** The input of `MemberSetup.check`. */
import type { BootstrapConfig } from '../../../api/v1alpha1/bootstrap-config.ts'
import type { Addon } from '../../../api/v1alpha1/cluster-template.ts'
import type { ReadinessGate } from '../../../api/v1alpha1/pool-policy.ts'
import type { BackendCapabilities, Snapshots } from '../../../backends/backend.ts'

export interface BootstrapRequest {
  readonly name: string
  readonly params: Readonly<Record<string, string>>
  /** Restored members run it again, so it does not depend on the snapshot. */
  readonly everyMember?: boolean | undefined
  /** Undefined if the BootstrapConfig does not exist, or not yet. */
  readonly config: BootstrapConfig | undefined
}

export interface SetupRequest {
  /** The UID of the ClusterInstance, under which progress is remembered. */
  readonly uid: string
  /** Name of the ClusterInstance. */
  readonly name: string
  readonly namespace: string
  /** Admin kubeconfig of the member, YAML. */
  readonly kubeconfig: string
  readonly addons: readonly Addon[]
  /** Equal for the members of one template of one pool, which share their turns at Helm. */
  readonly template?: string
  /** How long the member may take to become Ready. Default: 10 minutes. */
  readonly timeoutMs?: number | undefined
  /** The gates in order. An empty list checks nothing; the caller must supply the backend's defaults. */
  readonly readinessGates: readonly ReadinessGate[]
  readonly bootstraps: readonly BootstrapRequest[]
  /** Nothing but the setup writes to the member, so there is no use in waiting for a namespace or a kind. */
  readonly isSelfContained?: boolean
  readonly capabilities: BackendCapabilities
  /** Set for a golden member, whose setup warns of what its snapshot will not hold. */
  readonly lossOf?: Snapshots['lossOf'] | undefined
  /** Called once for each part of an addon or bootstrap that is left out, and for each warning of the member. */
  readonly onWarning?: (message: string) => void
}
