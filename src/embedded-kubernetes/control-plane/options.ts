/** Options and result of `startControlPlane`. */
import type { ObjectView } from '../../base/object-view.ts'
import type { WebhookOptions } from './admission/webhook/access.ts'
import type { DamagedObject } from './store/persistence.ts'

export type { DamagedObject } from './store/persistence.ts'

export interface ControlPlaneOptions {
  /** The address to listen on. The default is `127.0.0.1`. */
  readonly host?: string
  /** The port to listen on. The default, 0, selects a free port, which `ControlPlane.port` reports. */
  readonly port?: number
  /**
   * The Kubernetes version that `/version` reports, such as `v1.36.3`. The default is the version that the built-in
   * schemas were generated from.
   */
  readonly version?: string
  /**
   * Where objects are stored. With `{ type: 'sqlite', path }`, every acknowledged write survives if the process is
   * killed. With `{ type: 'memory' }`, nothing outlives the server.
   */
  readonly storage: { readonly type: 'memory' } | SqliteStorage
  /**
   * The limit on the total size of all stored objects, as JSON. Creates and large updates that would exceed it are
   * refused, and small updates may exceed it a little. By default there is no limit.
   */
  readonly storageLimitBytes?: number
  /**
   * The server's certificate and private key, in PEM format. `createPki` makes them, and a parent process can do that
   * once and pass them on.
   */
  readonly tls: { readonly cert: string; readonly key: string }
  /**
   * The CA, in PEM format, whose client certificates are trusted. A certificate's CN is the user, and each O is a
   * group. The CA is also published in the ConfigMap `kube-root-ca.crt`.
   */
  readonly clientCa: string
  /** The static bearer tokens that the server accepts, each with its user and groups. */
  readonly tokens?: readonly TokenRecord[]
  /**
   * The private key (PKCS #8 PEM; EC P-256 or RSA) that signs ServiceAccount tokens. By default, one is generated on first use and kept in
   * storage.
   */
  readonly serviceAccountKey?: string
  /**
   * Whether every namespace gets the ConfigMap `kube-root-ca.crt` and the ServiceAccount `default`, as a controller
   * manager would create them. The default is true.
   */
  readonly furnishNamespaces?: boolean
  /**
   * Whether the server deletes the dependents of deleted owners and the contents of deleted namespaces. If it does not,
   * a deleted namespace stays Terminating. The default is true.
   */
  readonly garbageCollection?: boolean
  /**
   * Whether the server fills in aggregated ClusterRoles, token Secrets and the status of quotas and admission policies,
   * as a controller manager would. The default is true.
   */
  readonly controllers?: boolean
  readonly admissionPlugins?: AdmissionSwitches
  /** The IPv4 range of cluster IPs, from /12 to /29. By default they come from `10.96.0.0/12`, and a Service may ask for any other. */
  readonly serviceRange?: string
  /** The issuer and default audience of ServiceAccount tokens. The default is `https://kubernetes.default.svc.cluster.local`. */
  readonly serviceAccountIssuer?: string
  /**
   * Returns the objects that a new store starts with. They are stored once and as given, without defaults or
   * validation. Nothing is added to an existing store.
   */
  readonly initialObjects?: () => readonly InitialObject[]
  /**
   * The response of another server to `POST /copy`. This server starts with the objects in that copy. They replace the
   * storage file, which no other server may have open.
   */
  readonly copy?: Buffer
  /**
   * If this is set, members of `system:masters` can save and replace all objects at `/content`. The function must call
   * `replace`, and stop your own controllers while that runs, because they would act on a mix of old and new objects.
   */
  readonly onReplace?: (replace: () => Promise<void>) => Promise<void>
  /**
   * Returns the report that the server serves at `/simulation`, for the user of a cluster with simulated pods.
   * `isFinal` is true if the request has the query parameter `final`.
   */
  readonly simulationReport?: (isFinal: boolean) => Promise<object>
  /**
   * Called before a NetworkPolicy is created or updated. Returns the warning for the client if nothing would enforce
   * the policy.
   */
  readonly onNetworkPolicy?: (write: { namespace: string; name: string; dryRun: boolean }) => string | undefined
  /**
   * Set this if pods run in real containers. The server then mounts ServiceAccount tokens into pods, and forwards
   * requests to their kubelet and their Services.
   */
  readonly containers?: ContainerOptions
  /** The addresses at which admission and conversion webhooks may be called. By default, none may be called. */
  readonly webhooks?: WebhookOptions
  /**
   * The maximum number of past events that are kept for each resource. A watch that needs an event that was dropped
   * gets a 410. The default is 1024.
   */
  readonly watchHistory?: number
  /** Returns the time for timestamps in objects, in epoch milliseconds. The default is this machine's clock. */
  readonly now?: () => number
  /** Called with errors that no response can report, such as a failure of the garbage collector. By default they are ignored. */
  readonly onError?: (error: unknown, context: string) => void
}

/** The admission plugins that can be turned on or off, by their names in kube-apiserver. */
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
 * Turns admission plugins on or off. All are on by default, except OwnerReferencesPermissionEnforcement and three that
 * need controllers: TaintNodesByCondition and, unless `containers` is set, ServiceAccount and
 * StorageObjectInUseProtection. A pod that names no ServiceAccount still gets the name `default`, unless ServiceAccount
 * is explicitly set to false.
 */
export type AdmissionSwitches = { readonly [Name in (typeof ADMISSION_PLUGINS)[number]]?: boolean }

/** A CA certificate, a client certificate and its private key, all in PEM format. */
interface ClientCredentials {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export interface ContainerOptions {
  /**
   * The address of the single kubelet that serves all nodes, and the credentials for calling it. `ca` is the CA of the
   * kubelet's certificate.
   */
  readonly kubelet: ClientCredentials & { readonly host: string; readonly port: number }
  /**
   * Whether the kubelet runs only this cluster's pods. Only then may `nodes/NAME/proxy` forward requests to its
   * machine. The default is false.
   */
  readonly hasOwnNode?: boolean
  /**
   * Called with a pod's `namespace/name` when an exec or attach request with stdin accepts version 4 of the WebSocket
   * protocol as well as version 5. Version 4 cannot signal the end of the input.
   */
  readonly onWebSocketInput?: (pod: string) => void
  /**
   * The client certificate with which the server authenticates to aggregated APIs, to tell them who is calling. Its CN
   * is `user`, and `ca` has signed it.
   */
  readonly frontProxy: ClientCredentials & { readonly user: string }
  /**
   * The addresses of aggregated APIs that run next to the server, keyed by the `namespace/name` of their Service. They
   * are given here because the server refuses local addresses that come from a stored object.
   */
  readonly localApis?: Readonly<Record<string, { readonly host: string; readonly port: number }>> | undefined
}

export interface InitialObject {
  /** The object's resource with its API group, such as `nodes` or `storageclasses.storage.k8s.io`. */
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
  /** If true, a missing or empty file is an error instead of a new store. Set it if objects were stored before. The default is false. */
  readonly mustExist?: boolean
  /** If true, acknowledged writes also survive a power cut, because each write waits for the disk. The default is false. */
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
  /** The server's URL, in the form `https://host:port`. */
  readonly url: string
  /**
   * Stored objects that were found damaged, at this start or earlier. Lists omit them, and a get returns an error instead of NotFound,
   * until they are recreated or deleted.
   */
  readonly damaged: readonly DamagedObject[]
  /**
   * A message for the user if a damaged write-ahead log has lost acknowledged writes. Every start reports it, until the
   * file that the message names is deleted. It is also passed to `onError`, or emitted as a process warning if there is
   * no `onError`.
   */
  readonly lostWrites?: string | undefined
  /** Whether the store was created with `initialObjects`, at this start or an earlier one. */
  readonly hasInitialObjects: boolean
  /**
   * Calls `listener` once, as soon as an object of one of the resources (such as `pods` or `deployments.apps`) is
   * stored, or immediately if there already is one. Use it for controllers that should start only when they have work.
   * Unchanged initial objects and the Service `default/kubernetes` do not count.
   */
  onFirstObject(resources: readonly string[], listener: () => void): void
  /** Resolves when any object is next created, changed or deleted. */
  nextWrite(): Promise<void>
  /**
   * Returns a view of the stored objects. Call it again after the objects have been replaced through `/content`,
   * because the view belongs to the old store.
   */
  objects(): ObjectView<object>
  /** Ends all watches, and closes the connections and the store. */
  close(): Promise<void>
}
