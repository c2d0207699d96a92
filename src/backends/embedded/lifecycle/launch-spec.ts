/** Defines the specification from which a launcher starts a member. */
import type { TokenRecord } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { Isolation, NodeSettings, SimulationSettings, Storage } from '../records/member-record.ts'

export interface LaunchSpec {
  /** The member's name, which is also the name of its folder. It may contain letters, digits, `-` and `.`. */
  readonly name: string
  /** The member's UID. If an existing member has the same name and another UID, `ensure` fails and leaves that member alone. */
  readonly uid: string
  /** If true, a member whose files are gone fails with the code `FilesMissing` instead of being created again. */
  readonly mustExist?: boolean
  /** Whether the member runs in its own process (the default), in the shared process or in a container. */
  readonly isolation?: Isolation
  readonly storage: Storage
  /** The version that `/version` reports, such as `v1.36.3`. */
  readonly version?: string
  /** The address to listen on. The default is `127.0.0.1`. */
  readonly host?: string
  /** The port to listen on. The default, 0, selects a free port, which the member keeps across restarts. */
  readonly port?: number
  readonly tokens?: readonly TokenRecord[]
  /** The number of simulated nodes. With 0, the member simulates no workloads. */
  readonly simulatedNodes?: number
  readonly simulation?: SimulationSettings
  /** The settings of the member's container. They are required to create a member with the isolation `container`. */
  readonly node?: NodeSettings
  /** Makes calls to a webhook behind a Service fail, instead of being skipped. */
  readonly strictWebhooks?: true
  /** Enables the admission plugin OwnerReferencesPermissionEnforcement. */
  readonly strictOwners?: true
  /**
   * Whether addons will be applied to the new member. At its first start, the simulation of workloads then waits for a
   * pause in the writes, so that it does not slow the addons down.
   */
  readonly awaitsAddons?: true
  /** The snapshot that a new member starts with, if its file exists. */
  readonly copy?: { readonly id: string; readonly path: string }
  /** Further names and addresses for the serving certificate, besides `host`, 127.0.0.1, ::1 and localhost. */
  readonly extraSans?: readonly string[]
}
