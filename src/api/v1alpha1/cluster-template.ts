/** Defines the fields of a ClusterPool from which its members are built: `spec.cluster`, resources, addons and bootstraps. */
import type { Static } from '@sinclair/typebox'
import {
  anyObject,
  choice,
  count,
  DNS_LABEL,
  defaulted,
  flag,
  keyedList,
  list,
  longCount,
  mapOf,
  name,
  notImplemented,
  object,
  optional,
  quantityMap,
  stringMap,
  text,
  withRules,
} from '../field.ts'

const TAINT_EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'] as const

const PersistenceSchema = object('Keeps the data of the control plane on a volume claim.', {
  storageType: optional(text('With `emptyDir`, no claim is created. Any other value, such as `dynamic`, creates one.')),
  storageClassName: optional(text("Storage class of the claim. Default: the host cluster's default class.")),
  storageRequestSize: optional(text('Size of the claim. Default: `10Gi`.')),
})

const ExposeSchema = object('How the API server of a member is reached from outside the host cluster.', {
  exposeType: name('Type of the Service, such as `ClusterIP`, `NodePort` or `LoadBalancer`.'),
  ingressClassName: optional(notImplemented(text('Class of the Ingress.'), 'no Ingress is created')),
  nodePort: optional(
    count('Fixed node port; chosen by the host cluster when left out.', { minimum: 1, maximum: 65_535 }),
  ),
})

const TaintSchema = object('One taint of the nodes of a member.', {
  key: name('Key of the taint.'),
  value: optional(text('Value of the taint.')),
  effect: choice(TAINT_EFFECTS, 'What happens to pods that do not tolerate the taint.'),
})

const SelectorSchema = object('Which nodes of the host cluster the pods of a member may run on.', {
  matchLabels: optional(stringMap('Labels a node must have, with these values.')),
  matchExpressions: optional(
    list(
      'Further requirements; all must hold.',
      object('One requirement on a label.', {
        key: name('Label key.'),
        operator: choice(['In', 'NotIn', 'Exists', 'DoesNotExist'], 'How the label is compared with the values.'),
        values: optional(list('Values for `In` and `NotIn`.', text('One value.'))),
      }),
    ),
  ),
})

export const TolerationSchema = object('One toleration of the pods of a member.', {
  key: optional(text('Key of the taint; empty with operator `Exists` tolerates every taint.')),
  operator: optional(choice(['Exists', 'Equal'], 'How the taint is compared; `Equal` when left out.')),
  value: optional(text('Value of the taint, for `Equal`.')),
  effect: optional(choice(TAINT_EFFECTS, 'Effect of the taint; every effect when left out.')),
  tolerationSeconds: optional(longCount('Seconds to tolerate a `NoExecute` taint. Default: forever.')),
})

const PlacementSchema = object('Where in the host cluster the pods of a member run.', {
  node: optional(
    object('Requirements on the host nodes that run the pods of a member.', {
      selector: optional(SelectorSchema),
      tolerations: defaulted(list('Tolerations of the pods.', TolerationSchema), []),
    }),
  ),
  intraInstance: optional(
    object("Placement of a member's pods relative to each other.", {
      mode: choice(
        ['Any', 'SameHost'],
        "With `SameHost`, a member's agent pods run on the same host node as its server pod.",
      ),
    }),
  ),
  interInstance: optional(
    object('Placement of members relative to each other.', {
      spread: optional(
        object('Spreads the server pods of different members over host nodes or zones.', {
          strength: choice(['Preferred', 'Required'], 'Whether spreading is required or only preferred.'),
          topologyKey: defaulted(name('Node label that defines the topology domains.'), 'kubernetes.io/hostname'),
        }),
      ),
    }),
  ),
})

const SharedMountSchema = object(
  'Makes the kubelet directory a shared mount, which storage drivers need. Enabled by default.',
  {
    server: defaulted(flag('Whether servers get the shared mount.'), true),
    agents: defaulted(flag('Whether agents get the shared mount.'), true),
    hostPathRoot: defaulted(
      notImplemented(name('Directory on the host.'), 'no host path is mounted'),
      '/var/lib/kobe/leases',
    ),
  },
)

export const ClusterTemplateSchema = object('The template for each member.', {
  version: name(
    'Kubernetes version. Backend k3s takes a k3s version such as `v1.34.3+k3s1`, or just `v1.34.3` with the image `rancher/k3s`. Backend vkobe takes `1.38` or `v1.38.0`. Backend capi uses it for the control plane and the workers. Backend embedded only reports this version at `/version`, and really runs it only with `controlPlane: upstream`.',
    { maxLength: 128 },
  ),
  servers: defaulted(count('Number of control plane nodes.', { minimum: 1 }), 1),
  agents: optional(count('Number of worker nodes; none when left out. Backend k3s only.')),
  serverArgs: defaulted(
    list(
      'Extra arguments of the control plane server. For backend embedded with `controlPlane: upstream`, these are kube-apiserver flags, and `--feature-gates` applies to every component.',
      text('One argument.'),
    ),
    [],
  ),
  persistence: optional(PersistenceSchema),
  expose: optional(ExposeSchema),
  taints: optional(
    list(
      "Taints for a member's nodes; for backend k3s, only for its servers. Omit it for the distribution's defaults; an empty list means none.",
      TaintSchema,
    ),
  ),
  placement: optional(PlacementSchema),
  clusterDomain: optional(
    name('DNS domain of the host cluster, for names of Services; `cluster.local` when left out.'),
  ),
  registryMirrors: optional(
    mapOf(
      'Image registries and the mirrors to pull from instead. For backend k3s, and for embedded members with containers.',
      list('Mirror endpoints in order of preference.', text('URL of a mirror, without a login.')),
    ),
  ),
  kubeletSharedMount: optional(SharedMountSchema),
})

export const ResourcesSchema = object(
  'Compute resources of each server and agent pod of a member; for backend vkobe, of its API server.',
  {
    limits: optional(quantityMap('Limits, by resource name. A missing request defaults to the limit.')),
    requests: optional(quantityMap('Requests, by resource name.')),
  },
)

const ChartSchema = withRules(
  object('A Helm chart, installed as a release named after the addon. It takes precedence over `manifest` and `url`.', {
    repository: optional(
      text(
        'URL of a chart repository, or `oci://` and the registry path without the name of the chart. It must not contain credentials.',
        {
          pattern: '^(https?|oci)://[^@\\s]+$',
          maxLength: 2048,
        },
      ),
    ),
    name: optional(text('Name of the chart in the repository.', { pattern: '^[A-Za-z0-9][-A-Za-z0-9._]*$' })),
    version: optional(
      text('Exact version of the chart, so that all members are alike.', {
        pattern: '^v?[0-9]+[.][0-9]+[.][0-9]+([-+][-+.A-Za-z0-9]+)?$',
      }),
    ),
    secretRef: optional(
      name(
        "A Secret in the pool's namespace with the repository's login, its `ca.crt`, or both. The login is `username` and `password`, or `.dockerconfigjson`.",
      ),
    ),
    path: optional(name('Under `kobe up`: the folder or archive of a chart, relative to where Kobe was started.')),
    valuesFile: optional(name('Under `kobe up`: a values file, relative to where Kobe was started.')),
    valuesYaml: optional(
      text(
        'The text of a values file, which overrides `valuesFile`. Use it to set a value to `null`, because `kubectl apply` drops a `null` from `values`.',
      ),
    ),
    values: optional(anyObject('Helm values, which override `valuesYaml`. Lease holders can read all values.')),
    wait: optional(
      flag("If true, a member becomes Ready only when all pods of the release's workloads are Ready. Default: false."),
    ),
  }),
  [
    {
      rule: 'has(self.path) ? !(has(self.repository) || has(self.name) || has(self.version) || has(self.secretRef)) : has(self.repository) && has(self.name) && has(self.version)',
      message: 'give either repository, name and version, or path',
    },
  ],
)

const AddonSchema = object('Manifests or a chart, installed into each member before it is Ready.', {
  name: name('Name of the addon, unique in the list.'),
  namespace: optional(
    text('Namespace of the release, or of objects that name none. Kobe creates it. Default: `default`.', {
      pattern: DNS_LABEL,
      maxLength: 63,
    }),
  ),
  chart: optional(ChartSchema),
  holdUpgrade: optional(
    flag(
      "Whether Kobe keeps a pool's old members after a template change until this addon's workloads have started in a new member. Editing this field replaces no member. Default: true.",
    ),
  ),
  manifest: optional(text('Kubernetes manifests as YAML text. Takes precedence over `url`.')),
  url: optional(
    text('https URL of the manifests. Private, loopback and link-local addresses are refused.', { maxLength: 2048 }),
  ),
})

export const AddonsSchema = keyedList('Addons to install into each member, in this order.', AddonSchema, ['name'])

const BootstrapRefSchema = object('One BootstrapConfig and its parameters.', {
  name: name('Name of a BootstrapConfig in the same namespace.'),
  params: defaulted(stringMap('Values for the `{{name}}` parameters of the BootstrapConfig.'), {}),
  everyMember: optional(
    flag(
      'Runs the bootstrap also in members restored from a snapshot, for example so that each generates its own Secrets.',
    ),
  ),
})

export const BootstrapsSchema = keyedList(
  'BootstrapConfigs to run in each new member, in this order.',
  BootstrapRefSchema,
  ['name'],
)

export type ClusterTemplate = Static<typeof ClusterTemplateSchema>
export type Resources = Static<typeof ResourcesSchema>
export type Addon = Static<typeof AddonSchema>
export type Chart = Static<typeof ChartSchema>
