/** Defines the schema of `spec.backend.k3s` in a ClusterPool. */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  DNS_LABEL,
  defaulted,
  flag,
  keyedList,
  list,
  name,
  object,
  optional,
  withRules,
} from '../field.ts'

/** The defaults of `spec.backend.k3s`. Kobe also uses them when the whole block is omitted. */
export const K3S_DEFAULTS = {
  image: 'rancher/k3s',
  imagePullPolicy: 'IfNotPresent',
  serviceCidr: '10.243.0.0/20',
  clusterCidr: '10.248.0.0/20',
  networkPolicy: true,
} as const

const NAMESPACE = { pattern: DNS_LABEL, maxLength: 63 }
const IPV4_CIDR = { pattern: '^([0-9]{1,3}\\.){3}[0-9]{1,3}/([12]?[0-9]|3[0-2])$' }

export const EgressRuleSchema = object(
  'One destination. Without `cidr` and `namespace`, it matches every address.',
  {
    cidr: optional(name('Address range, such as `10.20.0.0/24`.')),
    namespace: optional(
      name(
        'A namespace of the host cluster whose pods the member may reach. Other members stay unreachable, even in this namespace.',
        NAMESPACE,
      ),
    ),
    ports: optional(
      list(
        'Allowed TCP ports. Port 53 also allows UDP. Default: all traffic.',
        count('One port.', { minimum: 1, maximum: 65_535 }),
      ),
    ),
  },
  // An empty rule is rejected, because it would allow all egress. The API server prunes a rule with only a misspelt key to an empty one.
  { minProperties: 1 },
)

export const BlockEgressSchema = list(
  "Address ranges to block besides the private ones, such as public addresses of the host's pods or nodes.",
  name('Address range, such as `2001:db8:1::/56`.', {
    pattern:
      '^(([0-9]{1,3}\\.){3}[0-9]{1,3}/([1-9]|[12][0-9]|3[0-2])|[0-9a-f]*:[0-9a-f:]+/([4-9]|[1-9][0-9]|1[01][0-9]|12[0-8]))$',
  }),
)

const RegistrySchema = object('The login or the CA for one registry or mirror.', {
  host: name('Host of the registry, with its port if it has one, such as `mirror.example:5000`.', {
    pattern: '^[^/@\\s]+$',
    maxLength: 260,
  }),
  secretRef: name(
    "A Secret in the namespace of the members' pods. The keys `username` and `password`, or `.dockerconfigjson`, give the login, and `ca.crt` gives the CA. Lease holders can read them.",
  ),
})

const ImageArchivesSchema = withRules(
  object('A folder of image archives that every node imports when it starts, such as the air-gap archive of k3s.', {
    claimName: optional(
      name(
        "A volume claim with the archives, in the namespace of the members' pods. Many pods must be able to mount it read-only.",
      ),
    ),
    hostPath: optional(name('A folder on every host node that runs members.', { pattern: '^/' })),
  }),
  [{ rule: 'has(self.claimName) != has(self.hostPath)', message: 'set either claimName or hostPath' }],
)

export const K3sSchema = object('k3s: servers and agents in privileged pods of the host cluster.', {
  image: defaulted(
    name('Image repository, without a tag. The tag is `cluster.version`, with `+` replaced by `-`.'),
    K3S_DEFAULTS.image,
  ),
  imagePullPolicy: defaulted(
    choice(['Always', 'IfNotPresent', 'Never'], 'When the host pulls the image.'),
    K3S_DEFAULTS.imagePullPolicy,
  ),
  imagePullSecrets: optional(
    list(
      'Pull secrets in the namespace of the pods.',
      object('One pull secret.', { name: name('Name of the Secret.') }),
    ),
  ),
  namespace: optional(
    name("Namespace of the members' pods, which must allow privileged pods. Default: the pool's namespace.", NAMESPACE),
  ),
  serviceCidr: defaulted(
    name('Service range inside a member. Must not overlap a range of the host.', IPV4_CIDR),
    K3S_DEFAULTS.serviceCidr,
  ),
  clusterCidr: defaulted(
    name('Pod range inside a member. Must not overlap a range of the host.', IPV4_CIDR),
    K3S_DEFAULTS.clusterCidr,
  ),
  networkPolicy: defaulted(
    flag('Give each member a NetworkPolicy that blocks its traffic to private and link-local addresses.'),
    K3S_DEFAULTS.networkPolicy,
  ),
  allowEgress: optional(list('Further destinations that the NetworkPolicy allows.', EgressRuleSchema)),
  blockEgress: optional(BlockEgressSchema),
  registries: optional(keyedList("Logins and CAs with which a member's nodes pull images.", RegistrySchema, ['host'])),
  imageArchives: optional(ImageArchivesSchema),
})

export type EgressRule = Static<typeof EgressRuleSchema>
