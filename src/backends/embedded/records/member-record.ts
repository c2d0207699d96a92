/**
 * What is written down about a member, in its own folder:
 *
 * | file | written by | what |
 * |---|---|---|
 * | `member.json` | launcher | what it is and which launch is the present one: the truth |
 * | `pki/*.pem` | launcher | keys and certificates |
 * | `ready.json` | the member | it answers: process and port. Valid only for the launch that it names |
 * | `failure.json` | the member | why the launch that it names could not start |
 * | `data.sqlite*` | the member | its objects, storage `sqlite` |
 * | `copy.txt` | launcher | the objects that it starts with, until it has answered |
 * | `announcement.txt` | a member in a container | the port of its link, once it is ready; the launcher then writes `ready.json` |
 * | `log.txt`, `log.1.txt` | the member | what it printed; bounded |
 *
 * This file is loaded by the members too: it imports nothing heavy.
 */

import type { TokenRecord } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { Engine } from '../container-engine/engine.ts'
import type { PullSettings } from '../container-engine/suitable-engine.ts'
import type { ProcessIdentity } from '../processes/process-identity.ts'

export type Isolation = 'process' | 'shared' | 'container'
export type Storage = 'sqlite' | 'memory'

export interface Launch {
  /** A random ID on the process's command line. The process exits when the record names another one. */
  readonly id: string
  /** Epoch milliseconds. */
  readonly at: number
  /** The process that hosts the member. Recorded when it first becomes ready. */
  readonly process?: ProcessIdentity
}

/** The fields of `spec.backend.embedded` with these names, unless they have their default. */
export interface SimulationSettings {
  readonly strict?: true
  readonly assumePresent?: readonly string[]
  readonly assumeReady?: readonly string[]
  readonly declaredOnly?: true
  readonly failOnReferences?: true
  /** Set only in a strict cluster, because any other skips by default. */
  readonly unservedWebhooks?: 'skip'
  readonly nodeLabels?: Readonly<Record<string, string>>
  readonly nodeResources?: Readonly<Record<string, string>>
}

/** Where a member with the isolation `container` runs. */
export interface NodeRuntime {
  readonly engine: Engine
  /** The engine's own. Records of earlier releases have none. */
  readonly architecture?: string
  /** The name of the node image. */
  readonly image: string
  readonly pulls?: PullSettings
  /** A random ID, because two Kobes on one engine may have the same state path. Records of earlier releases have none. */
  readonly owner?: string
}

export interface NodeSettings extends NodeRuntime {
  /** The real path of the state directory, which labels the container. */
  readonly stateDir: string
  /** Those of the pool, which come before the engine's. */
  readonly registryMirrors?: PullSettings['mirrors']
  /** Set if the control plane is Kubernetes' own. */
  readonly upstream?: { readonly workers: number } | undefined
  /** The pool's flags for that control plane's API server, each as `--NAME=VALUE`. */
  readonly serverArgs?: readonly string[] | undefined
}

/** What the launcher and the program in such a container agree on. */
export const NODE_CONTAINER = { apiPort: 6443, startTimeoutMs: 300_000 } as const

export interface MemberRecord {
  readonly schema: 1
  readonly name: string
  readonly uid: string
  readonly isolation: Isolation
  readonly storage: Storage
  /** What `/version` reports, such as `v1.36.3`. */
  readonly version?: string
  readonly host: string
  /** 0 until the member is first ready. The port is then kept, because kubeconfigs contain it. */
  readonly port: number
  readonly tokens: readonly TokenRecord[]
  /** Nodes that simulate its workloads. 0: a workload only gets an Event. Absent: workloads are left alone, as on the host. */
  readonly simulatedNodes?: number
  readonly simulation?: SimulationSettings
  readonly node?: NodeSettings
  /** A webhook behind a Service fails instead of being passed over. */
  readonly strictWebhooks?: true
  /** The admission plugin OwnerReferencesPermissionEnforcement is on. */
  readonly strictOwners?: true
  /** Until `everReady`, its simulation lets the addons be applied first. */
  readonly awaitsAddons?: true
  /** The addresses and CIDR ranges at which it may call webhooks. A running member reads it again for each call. */
  readonly webhookAllow?: readonly string[]
  /** Names the copy that its objects came from. Until `everReady`, each start loads that copy again. */
  readonly copyOf?: string
  readonly desired: 'Running' | 'Stopped' | 'Destroyed'
  readonly launch?: Launch
  /** The member has been ready, so it may be in use and hold data. */
  readonly everReady: boolean
  /** The number of crashes since the last stable launch. */
  readonly crashes: number
  /** Not started again before this time, epoch milliseconds. */
  readonly nextStartAt: number
  readonly lastCrash?: { readonly code: FailureCode; readonly message: string }
  /** Set once the member has failed permanently. */
  readonly failure?: { readonly code: string; readonly message: string }
}

export interface ReadyRecord {
  readonly launch: string
  readonly process: ProcessIdentity
  readonly port: number
  /** Describes each damaged object, if there are any. */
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
  /** The name of a Podman container's volume. */
  volume: 'volume',
  log: 'log.txt',
  previousLog: 'log.1.txt',
  pki: 'pki',
} as const

/** Objects are held in memory with either storage, and a shared process that runs out of it loses all its members. */
export const STORAGE_LIMIT_BYTES = { shared: 128 << 20, process: 1024 << 20, container: 1024 << 20 } as const

export const pkiFile = {
  caCert: 'ca.crt.pem',
  caKey: 'ca.key.pem',
  servingCert: 'serving.crt.pem',
  servingKey: 'serving.key.pem',
  adminCert: 'admin.crt.pem',
  adminKey: 'admin.key.pem',
} as const

/** A member's file has unexpected content, so something else has changed it. */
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
