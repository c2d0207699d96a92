/** Defines the JSON file that configures the syncer, `kobe sync`, in the pod of a vkobe member. */
import type { Toleration } from '../../api/builtin/pod.ts'

/** What the pool lets its guests do on the host. */
export interface SyncPolicy {
  /** Selects the host nodes that guests see and run their pods on. By default, that is all nodes. */
  readonly nodeSelector?: Readonly<Record<string, string>>
  /** The tolerations that are added to every host pod. Of a guest pod's own tolerations, only those for node outages are copied. */
  readonly tolerations?: readonly Toleration[]
  readonly priorityClassName?: string
  readonly runtimeClassName?: string
  /** The host's StorageClasses that claims may use; the first is the default. Default: only the host's default class. */
  readonly storageClasses?: readonly string[]
  /** Whether to set `imagePullPolicy: Always`, so that a pod must be authorized to pull an image even if the node has it already. */
  readonly alwaysPullImages?: boolean
  /**
   * The image of the init container that adds a pod's fully qualified name to /etc/hosts. It needs a shell, and every
   * node must be able to pull it. If it is not set, that name is not added.
   */
  readonly hostsImage?: string | undefined
  /** Whether the host assigns a user ID to each container and refuses any other, as OpenShift does. */
  readonly hostAssignsUsers?: boolean
  /** Service types that keep their type on the host. The others become ClusterIP there. Default: none. */
  readonly serviceTypes?: readonly ('NodePort' | 'LoadBalancer')[]
  /** Whether LoadBalancer Services get node ports even if `serviceTypes` does not allow NodePort. */
  readonly loadBalancerNodePorts?: boolean
  /** The annotations that are added to each host copy of type LoadBalancer. */
  readonly loadBalancerAnnotations?: Readonly<Record<string, string>>
}

/** How the host's ingress controller serves the guest's Ingresses. The annotation fields mean the same as in the pool's `ingress`. */
export interface IngressSettings {
  /** The member's DNS host name. A guest's Ingress may use this name, or `PREFIX-` followed by it. */
  readonly host: string
  readonly className?: string | undefined
  /** The Gateway to attach to. If it is set, the syncer creates HTTPRoutes on the host instead of Ingresses. */
  readonly gateway?: { readonly name: string; readonly namespace: string; readonly sectionName?: string } | undefined
  /** Whether the host's ingress controller terminates TLS, with a certificate of its own. */
  readonly tls: boolean
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly allowedAnnotations?: readonly string[] | undefined
  readonly ignoredAnnotations?: readonly string[] | undefined
}

export interface MetricsApiSettings {
  readonly port: number
  /** The path of the CA that signed the client certificate with which the guest's API server calls aggregated APIs. */
  readonly clientCaFile: string
}

export interface SyncerSettings {
  /** The path of a kubeconfig with full rights in the guest. */
  readonly guestKubeconfig: string
  /** The path of a kubeconfig for the host. By default, the pod's ServiceAccount is used. */
  readonly hostKubeconfig?: string
  /** The host namespace for the guest's pods. The member's own pod and objects are not in it. */
  readonly hostNamespace: string
  /** The name of the ConfigMap in `hostNamespace` that owns the syncer's host objects, except for claims. The syncer creates it. */
  readonly owner: string
  /** The cluster IP of the host Service at which pods reach the guest's API, on port 443. */
  readonly apiIp: string
  /** The cluster IP of the host Service at which pods reach the guest's DNS, on port 53. */
  readonly dnsIp: string
  /** The guest's cluster domain. Default `cluster.local`. */
  readonly clusterDomain?: string
  /** The name at which the guest's API server reaches the syncer, such as `localhost`. The certificate must carry it. */
  readonly syncerHost: string
  /** Where the syncer listens. `health` serves `/readyz`, `/healthz` and `/metrics` over plain HTTP. */
  readonly ports: { readonly health: number; readonly kubelet: number; readonly webhook: number; readonly dns: number }
  /**
   * The paths of the syncer's serving certificate, its key and the CA, as PEM. The same CA must have signed the kubelet
   * client certificate of the guest's API server.
   */
  readonly tls: { readonly certFile: string; readonly keyFile: string; readonly caFile: string }
  readonly policy: SyncPolicy
  /** How Ingresses are served. If this is not set, they are not copied to the host. */
  readonly ingress?: IngressSettings | undefined
  /** Where the syncer serves `metrics.k8s.io`. If this is not set, the guest does not have that API. */
  readonly metricsApi?: MetricsApiSettings | undefined
}

export const clusterDomainOf = ({ clusterDomain = 'cluster.local' }: Pick<SyncerSettings, 'clusterDomain'>): string =>
  clusterDomain
