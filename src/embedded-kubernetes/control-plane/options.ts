/** Options and result of `startControlPlane`. */
import type { ObjectView } from '../../base/object-view.ts'
import type { WebhookOptions } from './admission/webhook/access.ts'
import type { DamagedObject } from './store/persistence.ts'

export type { DamagedObject } from './store/persistence.ts'

export interface ControlPlaneOptions {
  /** Address to listen on. Default `127.0.0.1`. */
  readonly host?: string
  /** Default 0: the system picks one; `ControlPlane.port` says which. */
  readonly port?: number
  /** What `/version` reports, such as `v1.36.3`. Default: the version that the built-in schemas were generated from. */
  readonly version?: string
  /** With `{ type: 'sqlite', path }`, every acknowledged write survives a kill. `{ type: 'memory' }` keeps nothing. */
  readonly storage: { readonly type: 'memory' } | SqliteStorage
  /** Size of all stored objects, as JSON, beyond which clients cannot add to them. Default: no limit. */
  readonly storageLimitBytes?: number
  /** Serving certificate and key, PEM. `createPki` makes them; a parent process makes them once and passes them on. */
  readonly tls: { readonly cert: string; readonly key: string }
  /** CA (PEM) whose client certificates are trusted: CN is the user, each O a group. Also published as `kube-root-ca.crt` data. */
  readonly clientCa: string
  /** Static bearer tokens. */
  readonly tokens?: readonly TokenRecord[]
  /**
   * The private key (PKCS #8 PEM; EC P-256 or RSA) that signs ServiceAccount tokens. By default, one is generated on first use and kept in
   * storage.
   */
  readonly serviceAccountKey?: string
  /** Give every namespace the ConfigMap `kube-root-ca.crt` and the ServiceAccount `default`, as a controller manager would. Default true. */
  readonly furnishNamespaces?: boolean
  /** Delete the dependents of deleted owners and the content of deleted namespaces. Without it, a namespace stays Terminating. Default true. */
  readonly garbageCollection?: boolean
  /** Fill aggregated ClusterRoles, token Secrets and the status of quotas and admission policies, as a controller manager would. Default true. */
  readonly controllers?: boolean
  readonly admissionPlugins?: AdmissionSwitches
  /** The IPv4 range of cluster IPs, from /12 to /29. By default they come from `10.96.0.0/12`, and a Service may ask for any other. */
  readonly serviceRange?: string
  /** The issuer and default audience of ServiceAccount tokens. Default `https://kubernetes.default.svc.cluster.local`. */
  readonly serviceAccountIssuer?: string
  /** Objects for a new store. They are stored once and as given, without defaults or validation. A store that exists gains nothing. */
  readonly initialObjects?: () => readonly InitialObject[]
  /**
   * The answer of another server to `POST /copy`. This server starts with those objects. It replaces the storage file, which no other
   * server may have open.
   */
  readonly copy?: Buffer
  /**
   * Lets `system:masters` save and replace all objects at `/content`. It must call `replace`, and stop the caller's controllers meanwhile,
   * because they would act on a mix of old and new objects.
   */
  readonly onReplace?: (replace: () => Promise<void>) => Promise<void>
  /** Its result is served at `/simulation`, for the holder of a cluster with simulated pods. */
  readonly simulationReport?: (isFinal: boolean) => Promise<object>
  /** Set it if pods really run. The server then mounts their tokens, and passes requests on to their kubelet and their Services. */
  readonly containers?: ContainerOptions
  /** Where admission and conversion webhooks may be called. Default: nowhere. */
  readonly webhooks?: WebhookOptions
  /** How many past events per resource a watch can resume from before it gets a 410. Default 1024. */
  readonly watchHistory?: number
  /** Called for failures that no request can report (a broken background step). Default: nothing. */
  readonly onError?: (error: unknown, context: string) => void
}

/** The admission plugins that can be switched, by their names in kube-apiserver. */
export const ADMISSION_PLUGINS = [
  'LimitRanger',
  'ServiceAccount',
  'TaintNodesByCondition',
  'PodSecurity',
  'DefaultStorageClass',
  'StorageObjectInUseProtection',
  'OwnerReferencesPermissionEnforcement',
  'PersistentVolumeClaimResize',
  'RuntimeClass',
  'DefaultIngressClass',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionWebhook',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionWebhook',
  'ResourceQuota',
] as const

/**
 * All are on by default, except OwnerReferencesPermissionEnforcement, and three that need controllers: TaintNodesByCondition and, without `containers`, ServiceAccount and
 * StorageObjectInUseProtection.
 * Unless ServiceAccount is set to false, a pod without an account still gets the name `default`.
 */
export type AdmissionSwitches = { readonly [Name in (typeof ADMISSION_PLUGINS)[number]]?: boolean }

/** PEM. */
interface ClientCredentials {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export interface ContainerOptions {
  /** The one kubelet that answers for all nodes. `ca` has signed its certificate. */
  readonly kubelet: ClientCredentials & { readonly host: string; readonly port: number }
  /** The kubelet runs only this cluster's pods, so `nodes/NAME/proxy` may lead to its machine. Default false. */
  readonly hasOwnNode?: boolean
  /** Called with `namespace/name` when a session with input accepts a WebSocket protocol that cannot end that input. */
  readonly onWebSocketInput?: (pod: string) => void
  /** With this certificate, whose CN is `user`, the server tells aggregated APIs who is calling. `ca` has signed it. */
  readonly frontProxy: ClientCredentials & { readonly user: string }
  /** Aggregated APIs that run beside the server, by the `namespace/name` of their Service. No object can lead to such an address. */
  readonly localApis?: Readonly<Record<string, { readonly host: string; readonly port: number }>> | undefined
}

export interface InitialObject {
  /** Such as `nodes` or `storageclasses.storage.k8s.io`. */
  readonly resource: string
  readonly object: {
    readonly apiVersion: string
    readonly kind: string
    readonly metadata: { readonly name: string; readonly namespace?: string }
  }
}

interface SqliteStorage {
  readonly type: 'sqlite'
  readonly path: string
  /** If true, a missing or empty file is an error instead of a new store. Set it if objects were stored before. Default false. */
  readonly mustExist?: boolean
  /** If true, acknowledged writes also survive a power cut, and each waits for the disk. Default false. */
  readonly durable?: boolean
}

export interface TokenRecord {
  readonly token: string
  readonly user: string
  readonly groups: readonly string[]
}

export interface ControlPlane {
  readonly host: string
  readonly port: number
  /** `https://host:port` */
  readonly url: string
  /**
   * Stored objects that were found damaged, at this start or earlier. Lists omit them, and a get returns an error instead of NotFound,
   * until they are recreated or deleted.
   */
  readonly damaged: readonly DamagedObject[]
  /**
   * A message for the user if a damaged write-ahead log has lost acknowledged writes. Every start reports it, until the file that it
   * names is deleted. `onError` gets it too; without `onError`, it is a warning of the process.
   */
  readonly lostWrites?: string | undefined
  /** Whether the store was created with `initialObjects`, at this start or an earlier one. */
  readonly hasInitialObjects: boolean
  /**
   * Calls `listener` once, as soon as an object of one of the resources (`pods`, `deployments.apps`) is stored; at once if there
   * already is one. For controllers that should start only when they have work. Unchanged initial objects and the Service
   * `default/kubernetes` do not count.
   */
  onFirstObject(resources: readonly string[], listener: () => void): void
  /** Resolves when any object is next created, changed or deleted. */
  nextWrite(): Promise<void>
  /** The stored objects. After they have been replaced, ask again. */
  objects(): ObjectView<object>
  /** Ends watches, closes connections and the store. */
  close(): Promise<void>
}
