/** The specification of a member for a launcher to start. */
import type { TokenRecord } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { Isolation, NodeSettings, SimulationSettings, Storage } from '../records/member-record.ts'

export interface LaunchSpec {
  /** Name of its folder; letters, digits, `-` and `.`. */
  readonly name: string
  /** A member with the same name and another UID is never touched. */
  readonly uid: string
  /** If its files are gone it fails with code `FilesMissing` instead of being created. */
  readonly mustExist?: boolean
  /** Default `process`. */
  readonly isolation?: Isolation
  readonly storage: Storage
  /** What `/version` reports, such as `v1.36.3`. */
  readonly version?: string
  /** Address to listen on. Default `127.0.0.1`. */
  readonly host?: string
  /** Default 0: the system picks one, and the member keeps it. */
  readonly port?: number
  readonly tokens?: readonly TokenRecord[]
  /** See `MemberRecord`. */
  readonly simulatedNodes?: number
  readonly simulation?: SimulationSettings
  /** Required to create a member with the isolation `container`. */
  readonly node?: NodeSettings
  /** See `MemberRecord`. */
  readonly strictWebhooks?: true
  /** See `MemberRecord`. */
  readonly strictOwners?: true
  /** See `MemberRecord`. */
  readonly awaitsAddons?: true
  /** A new member starts with this copy, if the file exists. */
  readonly copy?: { readonly id: string; readonly path: string }
  /** Further names and addresses in the serving certificate, beside `host`, 127.0.0.1, ::1 and localhost. */
  readonly extraSans?: readonly string[]
}
