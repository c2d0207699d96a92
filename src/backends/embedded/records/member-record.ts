/**
 * Defines the files in a member's folder. Members load this module too, so it imports nothing heavy.
 * The main files that the launcher writes are:
 * - `member.json`: the member's settings and its current launch. This is the source of truth.
 * - `pki/*.pem`: the keys and certificates.
 * - `copy.txt`: the objects that the member starts with. It is kept until the member has answered.
 * The main files that the member writes are:
 * - `ready.json`: its process and port, once it answers. The file is valid only for the launch that it names.
 * - `failure.json`: why the launch that it names could not start.
 * - `data.sqlite*`: its objects, with storage `sqlite`.
 * - `announcement.txt`: for a container, the steps of its start and then its forwarded port. The launcher then writes
 *   `ready.json`.
 * - `log.txt` and `log.1.txt`: its output.
 */

import type { TokenRecord } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { Engine } from '../container-engine/engine.ts'
import type { PullSettings } from '../container-engine/suitable-engine.ts'
import type { ProcessIdentity } from '../processes/process-identity.ts'

export type Isolation = 'process' | 'shared' | 'container'
export type Storage = 'sqlite' | 'memory'

export interface Launch {
  /** A random ID of this start. A member's own process gets it on the command line. The member stops when its record names another ID. */
  readonly id: string
  /** The time of the start, in epoch milliseconds. */
  readonly at: number
  /** The process that hosts the member. It is recorded when the member becomes ready. */
  readonly process?: ProcessIdentity
}

/**
 * The simulation's settings, copied from the fields of `spec.backend.embedded` with the same names. Fields at their
 * defaults are left out.
 */
export interface SimulationSettings {
  readonly strict?: true
  readonly assumePresent?: readonly string[]
  readonly assumeReady?: readonly string[]
  readonly declaredOnly?: true
  readonly failOnReferences?: true
  /**
   * Makes a strict cluster skip webhooks that no pod serves. It is set only in a strict cluster, because other clusters
   * skip them by default.
   */
  readonly unservedWebhooks?: 'skip'
  readonly nodeLabels?: Readonly<Record<string, string>>
  readonly nodeResources?: Readonly<Record<string, string>>
}

/** The container engine and image with which a member of the isolation `container` runs. */
export interface NodeRuntime {
  readonly engine: Engine
  /** The engine's CPU architecture. Records from earlier releases have none. */
  readonly architecture?: string
  /** The name of the node image. */
  readonly image: string
  readonly pulls?: PullSettings
  /**
   * A random ID that separates the containers of two Kobe installations which use one engine and have the same state
   * path. Records from earlier releases have none.
   */
  readonly owner?: string
}

export interface NodeSettings extends NodeRuntime {
  /** The real path of the state directory. The container is labelled with it. */
  readonly stateDir: string
  /** The pool's registry mirrors, which are tried before the engine's. */
  readonly registryMirrors?: PullSettings['mirrors']
  /** The number of worker nodes. It is set only if the member runs the upstream Kubernetes control plane. */
  readonly upstream?: { readonly workers: number } | undefined
  /** The pool's flags for the upstream kube-apiserver, each as `--NAME=VALUE`. */
  readonly serverArgs?: readonly string[] | undefined
  /** Turns off Kobe's enforcement of NetworkPolicies. */
  readonly ignoresPolicies?: true | undefined
}

/** The API port and start timeout of a member's container. Both the launcher and the program in the container use them. */
export const NODE_CONTAINER = { apiPort: 6443, startTimeoutMs: 300_000 } as const

export interface MemberRecord {
  readonly schema: 1
  readonly name: string
  readonly uid: string
  readonly isolation: Isolation
  readonly storage: Storage
  /** The version that `/version` reports, such as `v1.36.3`. */
  readonly version?: string
  readonly host: string
  /**
   * The member's port. If the system is to pick it, it is 0 until the member is first ready. The port is then kept,
   * because kubeconfigs contain it.
   */
  readonly port: number
  readonly tokens: readonly TokenRecord[]
  /**
   * The number of nodes that simulate the member's workloads. With 0, a workload only gets an Event that explains why
   * nothing runs. If the field is absent, as for the host API server, workloads are ignored.
   */
  readonly simulatedNodes?: number
  readonly simulation?: SimulationSettings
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
  /** The addresses and CIDR ranges at which the member may call webhooks. A running member reads this field again for each call. */
  readonly webhookAllow?: readonly string[]
  /** The ID of the snapshot or fork that the member's objects came from. Until `everReady` is true, each start loads that copy again. */
  readonly copyOf?: string
  readonly desired: 'Running' | 'Stopped' | 'Destroyed'
  readonly launch?: Launch
  /** Whether the member has been ready, in which case it may be in use and hold data. Loading a snapshot or fork resets it. */
  readonly everReady: boolean
  /** The number of crashes since the last stable launch. */
  readonly crashes: number
  /** The earliest time of the next start, in epoch milliseconds. */
  readonly nextStartAt: number
  readonly lastCrash?: { readonly code: FailureCode; readonly message: string }
  /** The reason why the member has failed permanently, if it has. */
  readonly failure?: { readonly code: string; readonly message: string }
}

export interface ReadyRecord {
  readonly launch: string
  readonly process: ProcessIdentity
  readonly port: number
  /** A description of each stored object that is corrupt, if there are any. */
  readonly damaged?: readonly string[]
  /** The message for the user if the storage has lost acknowledged writes. */
  readonly lostWrites?: string
}

export type FailureCode =
  | 'PortTaken'
  | 'NoSpace'
  | 'NoPermission'
  | 'StorageCorrupt'
  | 'StorageTooNew'
  | 'StorageLocked'
  | 'StartFailed'
  | 'ContainerEnded'

export interface FailureRecord {
  readonly launch: string
  readonly code: FailureCode
  readonly message: string
}

export const memberFile = {
  record: 'member.json',
  ready: 'ready.json',
  failure: 'failure.json',
  data: 'data.sqlite',
  /** The API server leaves this file when its write-ahead log has lost writes. */
  damagedLog: 'data.sqlite.damaged-log',
  copy: 'copy.txt',
  announcement: 'announcement.txt',
  /** The file that holds the name of a Podman container's volume. */
  volume: 'volume',
  log: 'log.txt',
  previousLog: 'log.1.txt',
  pki: 'pki',
} as const

/**
 * The maximum size of a member's objects, for each isolation. Objects are held in memory with either storage type. The
 * limit for `shared` is lower, because a shared process that runs out of memory takes all its members down.
 */
export const STORAGE_LIMIT_BYTES = { shared: 128 << 20, process: 1024 << 20, container: 1024 << 20 } as const

export const pkiFile = {
  caCert: 'ca.crt.pem',
  caKey: 'ca.key.pem',
  servingCert: 'serving.crt.pem',
  servingKey: 'serving.key.pem',
  adminCert: 'admin.crt.pem',
  adminKey: 'admin.key.pem',
} as const

/** The error for a member's file whose content this version of Kobe cannot use. */
export class CorruptRecordError extends Error {
  override readonly name = 'CorruptRecordError'
  readonly code = 'CorruptRecord'
}

export function parseMemberRecord(text: string, path: string): MemberRecord {
  const value = parseObject(text, path)
  const complete =
    value['schema'] === 1 && ['name', 'uid', 'host', 'desired'].every((key) => typeof value[key] === 'string')
  if (!complete)
    throw new CorruptRecordError(`${path} is not a member record of this version: restore it or remove its folder`)
  return value as object as MemberRecord
}

export function parseReadyRecord(text: string, path: string): ReadyRecord {
  const value = parseObject(text, path)
  if (typeof value['launch'] !== 'string' || typeof value['port'] !== 'number' || typeof value['process'] !== 'object')
    throw new CorruptRecordError(`${path} is not a readiness record`)
  return value as object as ReadyRecord
}

export function parseFailureRecord(text: string, path: string): FailureRecord {
  const value = parseObject(text, path)
  if (typeof value['launch'] !== 'string' || typeof value['message'] !== 'string')
    throw new CorruptRecordError(`${path} is not a failure record`)
  return value as object as FailureRecord
}

function parseObject(text: string, path: string): Record<string, unknown> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    throw new CorruptRecordError(`${path} is not JSON: restore it or remove its folder`, { cause: error })
  }
  if (typeof value !== 'object' || value === null) throw new CorruptRecordError(`${path} holds no object`)
  return value as Record<string, unknown>
}
