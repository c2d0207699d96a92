/** What the pod of a vkobe member hands to `kobe sync`, as one JSON file. */
import type { Toleration } from '../../api/builtin/pod.ts'

/** What the pool lets its guests do on the host. */
export interface SyncPolicy {
  /** The host nodes that guests see and run on. Default: all. */
  readonly nodeSelector?: Readonly<Record<string, string>>
  /** Added to every host pod. A guest's own tolerations do not open tainted nodes. */
  readonly tolerations?: readonly Toleration[]
  readonly priorityClassName?: string
  readonly runtimeClassName?: string
  /** The host's StorageClasses that claims may use; the first is the default. Default: only the host's default class. */
  readonly storageClasses?: readonly string[]
  /** Makes every pod prove that it may pull its images, even if a node has them already. */
  readonly alwaysPullImages?: boolean
  /** An image with a shell that every node can pull. Without one, a pod's full name is not in its /etc/hosts. */
  readonly hostsImage?: string | undefined
  /** The host gives each container a user, and refuses any other, as OpenShift does. */
  readonly hostAssignsUsers?: boolean
  /** Service types that keep their type on the host. The others become ClusterIP there. Default: none. */
  readonly serviceTypes?: readonly ('NodePort' | 'LoadBalancer')[]
  /** Load balancers get node ports even without the type NodePort. */
  readonly loadBalancerNodePorts?: boolean
  /** For the host copy of each load balancer. */
  readonly loadBalancerAnnotations?: Readonly<Record<string, string>>
}

/** How the host's ingress controller serves the guest. The annotations are as in the pool's `ingress`. */
export interface IngressSettings {
  /** The member's name. A guest may also use it with a prefix. */
  readonly host: string
  readonly className?: string | undefined
  /** With it, the host gets HTTPRoutes instead of Ingresses. */
  readonly gateway?: { readonly name: string; readonly namespace: string; readonly sectionName?: string } | undefined
  /** Whether the controller ends TLS, with a certificate of its own. */
  readonly tls: boolean
  readonly annotations?: Readonly<Record<string, string>> | undefined
  readonly allowedAnnotations?: readonly string[] | undefined
  readonly ignoredAnnotations?: readonly string[] | undefined
}

export interface MetricsApiSettings {
  readonly port: number
  /** Path of the CA of the certificate with which the guest's API server calls aggregated APIs. */
  readonly clientCaFile: string
}

export interface SyncerSettings {
  /** Path of a kubeconfig with all rights in the guest. */
  readonly guestKubeconfig: string
  /** Path of a kubeconfig for the host. Default: the pod's ServiceAccount. */
  readonly hostKubeconfig?: string
  /** The host namespace that holds the guest's pods, and nothing of the member itself. */
  readonly hostNamespace: string
  /** Name of the ConfigMap in that namespace that owns all that the syncer creates. The syncer creates it. */
  readonly owner: string
  /** The cluster IP of the host Service at which pods reach the guest's API, on port 443. */
  readonly apiIp: string
  /** The cluster IP of the host Service at which pods reach the guest's DNS, on port 53. */
  readonly dnsIp: string
  /** Default `cluster.local`. */
  readonly clusterDomain?: string
  /** The name at which the guest's API server reaches the syncer, such as `localhost`. The certificate must carry it. */
  readonly syncerHost: string
  /** Where the syncer listens. `health` serves `/readyz`, `/healthz` and `/metrics` over plain HTTP. */
  readonly ports: { readonly health: number; readonly kubelet: number; readonly webhook: number; readonly dns: number }
  /** Paths of PEM files. The CA has signed this serving certificate and the API server's kubelet client certificate. */
  readonly tls: { readonly certFile: string; readonly keyFile: string; readonly caFile: string }
  readonly policy: SyncPolicy
  /** Without it, Ingresses stay in the guest. */
  readonly ingress?: IngressSettings | undefined
  /** Without it, the guest has no `metrics.k8s.io`. */
  readonly metricsApi?: MetricsApiSettings | undefined
}

export const clusterDomainOf = ({ clusterDomain = 'cluster.local' }: Pick<SyncerSettings, 'clusterDomain'>): string =>
  clusterDomain
