/** The types of the input of `MemberSetup.check`. */
import type { BootstrapConfig } from '../../../api/v1alpha1/bootstrap-config.ts'
import type { Addon } from '../../../api/v1alpha1/cluster-template.ts'
import type { ReadinessGate } from '../../../api/v1alpha1/pool-policy.ts'
import type { BackendCapabilities, Snapshots } from '../../../backends/backend.ts'

export interface BootstrapRequest {
  readonly name: string
  readonly params: Readonly<Record<string, string>>
  /**
   * Whether the bootstrap also runs in members that are restored from a snapshot. If so, it does not matter what the
   * snapshot keeps of it.
   */
  readonly everyMember?: boolean | undefined
  /** The BootstrapConfig of this name, or undefined if it does not exist. */
  readonly config: BootstrapConfig | undefined
}

export interface SetupRequest {
  /** The UID of the ClusterInstance, under which progress is remembered. */
  readonly uid: string
  /** Name of the ClusterInstance. */
  readonly name: string
  readonly namespace: string
  /** The member's admin kubeconfig, as YAML. */
  readonly kubeconfig: string
  readonly addons: readonly Addon[]
  /**
   * A key that is the same for all members built from one template of one pool. The limited Helm processes are shared
   * fairly among these keys.
   */
  readonly template?: string
  /** How long the member may take to become Ready. Default: 10 minutes. */
  readonly timeoutMs?: number | undefined
  /** The gates in order. An empty list checks nothing; the caller must supply the backend's defaults. */
  readonly readinessGates: readonly ReadinessGate[]
  readonly bootstraps: readonly BootstrapRequest[]
  /** Whether only this setup writes to the member. A missing namespace or kind then fails at once, because nothing else will create it. */
  readonly isSelfContained?: boolean
  readonly capabilities: BackendCapabilities
  /**
   * Returns a warning about what a snapshot would lose of an object. It is set only for a golden member, which is set
   * up in order to be saved as a snapshot.
   */
  readonly lossOf?: Snapshots['lossOf'] | undefined
  /** Called once for each distinct warning, such as about a bootstrap file that is skipped, or from the member's API server. */
  readonly onWarning?: (message: string) => void
}
