/** Defines the schema of `spec.backend.vkobe` in a ClusterPool. */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  DNS_LABEL,
  defaulted,
  flag,
  list,
  name,
  notImplemented,
  object,
  optional,
  quantityMap,
  stringMap,
  text,
} from '../field.ts'
import { BlockEgressSchema, EgressRuleSchema, K3sSchema } from './backend-k3s.ts'
import { TolerationSchema } from './cluster-template.ts'

/** The defaults of `spec.backend.vkobe`. Kobe also uses them when the whole block is omitted. */
export const VKOBE_DEFAULTS = {
  version: '1.32',
  syncers: ['pods', 'services', 'configmaps', 'secrets', 'endpoints', 'ingresses'],
  proxyPort: 8443,
  metricsPort: 9090,
  imageRepository: 'registry.k8s.io',
  storeLimit: '512Mi',
  networkPolicy: true,
}

export const DEFAULT_CONTROLLERS: readonly string[] = [
  'deployment',
  'replicaset',
  'statefulset',
  'daemonset',
  'job',
  'cronjob',
  'namespace',
  'serviceaccount',
  'garbagecollector',
]

const PORT = { minimum: 1, maximum: 65_535 }

const GuestsSchema = object('How the pods that users create in a member (the guest cluster) run on the host.', {
  nodeSelector: optional(
    stringMap('Labels of the host nodes that a member sees and runs its pods on. Default: all nodes.'),
  ),
  tolerations: optional(
    list(
      "Tolerations added to every pod on the host. A pod's own tolerations are ignored, except for `not-ready` and `unreachable`.",
      TolerationSchema,
    ),
  ),
  priorityClassName: optional(name("The host's PriorityClass that every guest pod gets.")),
  runtimeClassName: optional(name("The host's RuntimeClass that every guest pod gets.")),
  storageClasses: optional(
    list(
      "StorageClasses of the host that claims may use; the first is the default. Default: the host's default class.",
      name('Name of a StorageClass.'),
    ),
  ),
  loadBalancerAnnotations: optional(
    stringMap('Annotations for the Service that Kobe creates on the host for each LoadBalancer Service of a guest.'),
  ),
  alwaysPullImages: optional(
    flag(
      'Sets `imagePullPolicy: Always`, so that a pod needs pull credentials even for an image that is cached on its node.',
    ),
  ),
  hostsImage: optional(
    name(
      "Image of the init container that writes a pod's fully qualified DNS name into /etc/hosts. The image must have `sh` and need no pull secret. Default: Kobe's image, if it needs no pull secret and matches the architecture.",
    ),
  ),
})

const LimitRangeSchema = object('The LimitRange for the containers of a guest.', {
  default: optional(quantityMap('Limits of a container that sets none.')),
  defaultRequest: optional(quantityMap('Requests of a container that sets none.')),
  max: optional(quantityMap('Highest limits of a container.')),
})

const ControllerSchema = object(
  'Where requests come from: the pods of a namespace, or addresses.',
  {
    namespace: optional(name('Namespace of the ingress controller.', { pattern: DNS_LABEL, maxLength: 63 })),
    cidr: optional(
      name('Address range of a load balancer, or of the nodes if the ingress controller uses `hostNetwork`.'),
    ),
  },
  // An empty rule is rejected, because it would admit traffic from anywhere. The API server prunes a rule with only a
  // misspelt key to an empty one.
  { minProperties: 1 },
)

const IngressSchema = object(
  "Gives each lease a URL, at which the host's ingress controller serves the leased cluster's Ingresses.",
  {
    domain: name(
      "Each member gets a host name directly under this domain. Point the DNS record `*.DOMAIN` at the host's ingress controller.",
      {
        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
        maxLength: 189,
      },
    ),
    className: optional(name("The host's IngressClass for the guest's Ingresses. Set either this or `gateway`.")),
    gateway: optional(
      object(
        "The host's Gateway that serves the guest's Ingresses as HTTPRoutes. It must allow routes from the namespaces of guests.",
        {
          name: name('Its name.', { maxLength: 253 }),
          namespace: name('Its namespace.', { pattern: DNS_LABEL, maxLength: 63 }),
          sectionName: optional(
            name("Name of the Gateway's listener to use. Default: every listener that accepts the route.", {
              maxLength: 253,
            }),
          ),
        },
      ),
    ),
    allowFrom: optional(
      list(
        "Sources that the NetworkPolicy lets reach the guest's pods. Required with `networkPolicy`.",
        ControllerSchema,
      ),
    ),
    scheme: defaulted(
      choice(['https', 'http'], 'Scheme of the URL. With `https`, the controller needs a certificate for `*.DOMAIN`.'),
      'https',
    ),
    port: optional(count('Port in the URL. Default: that of the scheme.', PORT)),
    annotations: optional(stringMap('Annotations for every Ingress or HTTPRoute on the host.')),
    allowedAnnotations: optional(
      list("Annotations that are copied from a guest's Ingress to the host.", name('A whole key.')),
    ),
    ignoredAnnotations: optional(
      list(
        "Annotations that a member's Ingress may have, but that Kobe does not copy to the host. Kobe refuses an Ingress with an annotation that the pool lists nowhere.",
        name('A key, or its beginning followed by `*`.'),
      ),
    ),
  },
)

export const VkobeSchema = object('vkobe: a control plane in one pod, whose workload runs on the host cluster.', {
  controlPlane: optional(
    choice(
      ['upstream', 'embedded'],
      "The member's control plane. `upstream`: etcd, kube-apiserver and kube-controller-manager. `embedded`: Kobe's own, which is smaller and starts sooner. Default: upstream.",
    ),
  ),
  dataStoreRef: optional(
    object('A KobeStore that keeps the data of the members. Default: each member has its own etcd.', {
      name: name("Name of the KobeStore, in the pool's namespace."),
    }),
  ),
  version: optional(
    name(
      'Kubernetes version, which overrides `cluster.version`. The value `1.32` counts as unset, so write `v1.32` for that version.',
    ),
  ),
  syncers: defaulted(
    notImplemented(
      list('Kinds that are copied to the host cluster.', text('Plural name of a kind.')),
      'you cannot choose which kinds of objects Kobe copies to the host cluster',
    ),
    VKOBE_DEFAULTS.syncers,
  ),
  proxyPort: defaulted(count("Port of the API server in the member's pod.", PORT), VKOBE_DEFAULTS.proxyPort),
  metricsPort: defaulted(
    count("Port for the metrics and health checks of the syncer, which runs the member's pods on the host.", PORT),
    VKOBE_DEFAULTS.metricsPort,
  ),
  kcm: optional(
    object('The controller manager of the member.', {
      controllers: defaulted(
        list(
          'Controllers to run. If you keep the default list, all controllers run. Kobe turns some controllers on or off regardless, so that pods can run on the host.',
          text('Name of a controller.'),
        ),
        DEFAULT_CONTROLLERS,
      ),
    }),
  ),
  imageRepository: defaulted(
    name('Where the images `kube-apiserver`, `kube-controller-manager` and `etcd` are pulled from.'),
    VKOBE_DEFAULTS.imageRepository,
  ),
  imagePullPolicy: optional(
    choice(['Always', 'IfNotPresent', 'Never'], "When the host pulls the images of the member's pod."),
  ),
  imagePullSecrets: K3sSchema.properties.imagePullSecrets,
  storeLimit: defaulted(
    name("Size at which the member's own database refuses writes.", { pattern: '^[1-9][0-9]{0,4}[MG]i$' }),
    VKOBE_DEFAULTS.storeLimit,
  ),
  serviceCidr: optional(
    name(
      "The member's range of Service addresses, which must contain the host's range. Default: the host's ServiceCIDR (Kubernetes 1.33 or later).",
      {
        pattern: '^[0-9a-f.:]+/[0-9]+(,[0-9a-f.:]+/[0-9]+)?$',
      },
    ),
  ),
  guests: optional(GuestsSchema),
  ingress: optional(IngressSchema),
  metricsApi: optional(flag("Serves the host's metrics API in each guest, for `kubectl top` and autoscalers.")),
  quota: optional(quantityMap('The ResourceQuota of each guest on the host.')),
  limitRange: optional(LimitRangeSchema),
  networkPolicy: defaulted(
    flag(
      "Creates NetworkPolicies that block traffic from a member's control plane and pods to private and link-local addresses.",
    ),
    VKOBE_DEFAULTS.networkPolicy,
  ),
  allowEgress: optional(list("Further destinations that the guest's pods may reach.", EgressRuleSchema)),
  allowControlPlaneEgress: optional(
    list('Further destinations that the control plane pod may reach.', EgressRuleSchema),
  ),
  blockEgress: optional(BlockEgressSchema),
})

export type GuestIngress = Static<typeof IngressSchema>
export type VkobeSettings = Static<typeof VkobeSchema>
