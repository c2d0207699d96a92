/** Request and response schemas of the cluster routes (camelCase). */
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { HealthCheckStatusSchema } from '../../api/v1alpha1/health-check.ts'
import { ManagedClusterSchema, PROVIDER_TYPES } from '../../api/v1alpha1/managed-cluster.ts'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import { NODE_STEPS, RestartSchema } from '../../api/v1alpha1/node-operation.ts'
import { CLUSTER_STATES, OPERATION_OUTCOMES, OPERATION_TYPES } from '../../api/v1alpha1/node-phases.ts'
import { RotationFields } from '../rotation/rotation-view.ts'
import { ConditionView } from '../server/condition-schema.ts'

const text = (description: string) => Type.String({ description })
const count = (description: string) => Type.Integer({ description, minimum: 0 })
const choice = <const V extends readonly string[]>(values: V, description: string) =>
  Type.Unsafe<V[number]>({ type: 'string', enum: [...values], description })
/** Checked against the schema of the kind, which `docs/reference/kinds.md` describes field by field. */
const partOfKind = (description: string) =>
  Type.Unsafe<Record<string, unknown>>({ type: 'object', description, additionalProperties: true })

/** As in the kind; a whole number or a percentage. */
const Amount = (description: string) =>
  Type.Unsafe<number | string>({ anyOf: [{ type: 'integer', minimum: 1 }, { type: 'string' }], description })

const SettingsView = Type.Object(
  {
    offering: Type.Optional(text("Machine size, in the provider's terms.")),
    rootDiskSizeGB: Type.Optional(Type.Integer({ description: 'Size of the root disk in GB.', minimum: 1 })),
    affinityGroups: Type.Optional(
      Type.Array(text('One group.'), {
        description: "The complete list of the machine's affinity groups.",
        maxItems: 64,
      }),
    ),
    image: Type.Optional(text('Image of the machine. Only a replacement changes it.')),
  },
  { description: 'Desired settings for every node in the group.', additionalProperties: false },
)

const removable = <T extends TSchema>(setting: T) =>
  Type.Optional(
    Type.Unsafe<Static<T> | null>({
      anyOf: [setting, { type: 'null' }],
      description: `${setting.description} \`null\` removes the setting.`,
    }),
  )

const SettingsChange = Type.Object(
  {
    offering: removable(SettingsView.properties.offering),
    rootDiskSizeGB: removable(SettingsView.properties.rootDiskSizeGB),
    affinityGroups: removable(SettingsView.properties.affinityGroups),
    image: removable(SettingsView.properties.image),
  },
  { description: 'Changes to the settings of a group.', additionalProperties: false },
)

export const SettingsByGroup = Type.Record(Type.String(), SettingsChange, {
  description: 'Settings keyed by group name or by type (`control`, `worker`, `etcd`). Omitted settings are unchanged.',
  minProperties: 1,
})
export type SettingsByGroup = Static<typeof SettingsByGroup>

export const SelectorBody = Type.Object(
  {
    matchLabels: Type.Optional(
      Type.Record(Type.String(), Type.String(), { description: 'Labels the Node must have.' }),
    ),
    zones: Type.Optional(
      Type.Array(text('One zone.'), { description: 'The machine must be in one of these zones.', maxItems: 64 }),
    ),
    names: Type.Optional(
      Type.Array(text('One name.'), {
        description: 'The Node or machine must have one of these names.',
        maxItems: 512,
      }),
    ),
  },
  { description: 'Selects the nodes that match all given criteria.', additionalProperties: false },
)

const { when, id, conditions, annotations } = RestartSchema.properties
const signals = ({ items, description = '' }: typeof conditions) =>
  Type.Optional(Type.Array(items, { description, maxItems: 16 }))

export const RestartBody = Type.Object(
  { when, conditions: signals(conditions), annotations: signals(annotations), id },
  { description: 'Also restart nodes whose settings are up to date.', additionalProperties: false },
)

export const MaxUnavailable = Amount(
  'Overrides how many workers per group may be unavailable at once: a number, or a percentage such as `10%`.',
)
export const AllowLastWorker = Type.Boolean({
  description: "Allow taking down the cluster's only worker, which causes downtime. Default false.",
})

export const CreateClusterBody = Type.Object(
  {
    name: text('Name of the cluster; a DNS label.'),
    labels: Type.Optional(Type.Record(Type.String(), Type.String(), { description: 'Labels of the ManagedCluster.' })),
    annotations: Type.Optional(Type.Record(Type.String(), Type.String(), { description: 'Its annotations.' })),
    kubeconfig: Type.Optional(
      text(
        "The cluster's kubeconfig. Stored in a Secret and never returned. It must not use `exec`, `auth-provider` or file paths. At most 256 KiB and 5,000 YAML tokens.",
      ),
    ),
    kubeconfigSecret: Type.Optional(
      text('Name of a Secret that holds the kubeconfig under the key `kubeconfig`, instead of the text.'),
    ),
    inCluster: Type.Optional(
      Type.Boolean({ description: 'Manage the cluster that the operator runs in, without a kubeconfig.' }),
    ),
    endpoints: Type.Optional(
      Type.Array(text('URL, https.'), {
        description: 'Other API servers of the cluster, tried in turn while the first is down.',
        maxItems: 16,
      }),
    ),
    provider: Type.Unsafe<{ type: (typeof PROVIDER_TYPES)[number]; [block: string]: unknown }>({
      type: 'object',
      description: 'The machine provider: `type`, plus a settings block of the same name.',
      properties: { type: { type: 'string', enum: [...PROVIDER_TYPES], description: 'Provider type.' } },
      required: ['type'],
      additionalProperties: true,
    }),
    webhookSecret: Type.Optional(
      text(
        'The signing secret for provider `webhook`; replaces `provider.webhook.secretRef`. Kept in a Secret and never shown again.',
      ),
    ),
    webhookCa: Type.Optional(text('CA certificates of the webhook, in PEM; replaces `provider.webhook.caSecretRef`.')),
    nodeGroups: Type.Array(
      Type.Object(
        {
          name: text('Name of the group.'),
          type: choice(NODE_TYPES, "Role of the group's nodes."),
          selector: Type.Optional(SelectorBody),
          settings: Type.Optional(SettingsView),
          maxUnavailable: Type.Optional(Amount('Maximum number of unavailable nodes. Default 1.')),
        },
        { description: 'One group.' },
      ),
      { description: 'The groups, as in `spec.nodeGroups` of a ManagedCluster.', maxItems: 64 },
    ),
    drain: Type.Optional(partOfKind('As `spec.drain` of a ManagedCluster.')),
    nodeTimeout: Type.Optional(text('How long one batch may take. Default `1800s`.')),
    healthChecks: Type.Optional(
      Type.Array(partOfKind('One check.'), {
        description: 'As `spec.healthChecks` of a ManagedCluster.',
        maxItems: 32,
      }),
    ),
    pace: Type.Optional(partOfKind('As `spec.pace` of a ManagedCluster.')),
    order: Type.Optional(
      Type.Array(text('A type or the name of a group.'), {
        description: 'Order of the groups. Default: etcd, control, worker.',
      }),
    ),
    policy: Type.Optional(partOfKind('As `spec.policy` of a ManagedCluster.')),
    notifications: Type.Optional(
      Type.Array(partOfKind('One receiver.'), {
        description: 'As `spec.notifications` of a ManagedCluster.',
        maxItems: 8,
      }),
    ),
  },
  {
    description:
      'An existing cluster whose nodes Kobe should manage. Set exactly one of `kubeconfig`, `kubeconfigSecret` and `inCluster`.',
  },
)
export type CreateClusterBody = Static<typeof CreateClusterBody>

const { connection: _flattened, ...SPEC_FIELDS } = ManagedClusterSchema.properties.spec.properties

/** The body with the kind's own schemas in place of the parts that the OpenAPI document leaves open. */
export const CREATE_CLUSTER_FIELDS = Type.Object({ ...CreateClusterBody.properties, ...SPEC_FIELDS })
export const SPEC_FIELD_NAMES: readonly string[] = Object.keys(SPEC_FIELDS)

export const StoreSettingsBody = Type.Object(
  { groups: SettingsByGroup },
  { description: 'Settings to store. Nodes change only in a later rollout.' },
)
export type StoreSettingsBody = Static<typeof StoreSettingsBody>

const GroupView = Type.Object(
  {
    name: text('Name of the group.'),
    type: choice(NODE_TYPES, "Role of the group's nodes."),
    nodes: Type.Optional(count('Number of nodes. All counts are absent until the cluster is first observed.')),
    ready: Type.Optional(count('Available nodes.')),
    outOfDate: Type.Optional(count('Nodes that differ from the settings of the group.')),
    unavailable: Type.Optional(count('Nodes that are unavailable for any reason.')),
    settings: SettingsView,
    maxUnavailable: Amount('Maximum number of unavailable nodes.'),
  },
  { description: 'One group.' },
)

const clusterFields = {
  name: text('Name of the cluster.'),
  uid: text('UID of the ManagedCluster; distinguishes it from a later one with the same name.'),
  createdAt: Type.Optional(text('When it was registered (RFC 3339).')),
  state: choice(CLUSTER_STATES, 'Lifecycle state of the cluster.'),
  provider: text('The machine provider.'),
  operation: Type.Optional(
    Type.Object(
      {
        name: text('Name of the operation.'),
        type: choice(OPERATION_TYPES, 'Operation type.'),
        since: text('When it acquired the cluster (RFC 3339).'),
      },
      { description: 'The operation that holds the cluster, if any.' },
    ),
  ),
  lastOperation: Type.Optional(
    Type.Object(
      {
        name: text('Name of the operation.'),
        phase: choice(OPERATION_OUTCOMES, 'How it ended.'),
        endedAt: text('When it released the cluster (RFC 3339).'),
      },
      { description: 'The previous operation.' },
    ),
  ),
  ...RotationFields.properties,
  groups: Type.Array(GroupView, { description: 'The groups, in the order of the ManagedCluster.' }),
  healthChecks: Type.Optional(
    Type.Array(Type.Omit(HealthCheckStatusSchema, ['specHash']), { description: 'Last results of the health checks.' }),
  ),
  version: Type.Optional(text('Kubernetes version of the oldest kubelet.')),
  upgradingTo: Type.Optional(text('Target of an upgrade that is running or unfinished.')),
  capacity: Type.Optional(
    Type.Object(
      { cpu: count('CPU cores.'), memory: text('Memory as a Kubernetes quantity.') },
      { description: 'Total capacity of the control and worker machines.' },
    ),
  ),
  lastError: Type.Optional(text('Why the last operation stopped and which nodes failed; absent after a success.')),
  ungrouped: Type.Optional(
    Type.Array(text('Name.'), { description: 'The first few nodes and machines that match no group.' }),
  ),
  sameClusterAs: Type.Optional(
    Type.Array(text('Name.'), { description: 'Other registrations of the same Kubernetes cluster that you may view.' }),
  ),
  conditions: Type.Optional(Type.Array(ConditionView, { description: 'Absent when there are none.' })),
}

const NodeView = Type.Object(
  {
    name: text('Node name, or the machine name if it has no Node.'),
    group: text('Name of its group.'),
    type: choice(NODE_TYPES, 'Operation type.'),
    zone: Type.Optional(text('Zone of its machine.')),
    machine: Type.Optional(
      text(
        'Machine state, such as `Running` or `Stopped`; absent if the provider is unreachable or has no such machine.',
      ),
    ),
    ready: Type.Optional(
      Type.Boolean({
        description: 'Whether its Node is Ready; absent if it has no Node or the cluster is unreachable.',
      }),
    ),
    cordon: Type.Optional(
      choice(['none', 'ours', 'foreign'], 'Who cordoned it: `ours` for an operation, `foreign` for anyone else.'),
    ),
    marked: Type.Optional(Type.Boolean({ description: 'Whether an operation has marked it.' })),
    outOfDate: Type.Array(text('One difference.'), {
      description: 'Why a rollout would restart it; empty if it is up to date.',
    }),
    restartRequired: Type.Optional(text('How it requests a restart; absent if it does not.')),
    step: Type.Optional(choice(NODE_STEPS, 'Its step in the current operation.')),
    since: Type.Optional(text('When it entered that step (RFC 3339).')),
    waitingFor: Type.Optional(text('What that step waits for, or why it failed.')),
  },
  { description: 'One node.' },
)

export const ClusterView = Type.Object(clusterFields, { description: 'One cluster.' })
export type ClusterView = Static<typeof ClusterView>

export const ClusterDetail = Type.Object(
  {
    ...clusterFields,
    nodes: Type.Array(NodeView, { description: 'In the order of the groups, then by name.' }),
  },
  { description: 'One cluster with its nodes.' },
)
export type ClusterDetail = Static<typeof ClusterDetail>

export const ClusterList = Type.Object(
  { clusters: Type.Array(ClusterView, { description: 'By name.' }) },
  { description: 'The clusters you may see.' },
)
export type ClusterList = Static<typeof ClusterList>
