/** Defines the request and response schemas of the cluster routes, whose field names are in camelCase. */

import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { HealthCheckStatusSchema } from '../../api/v1alpha1/health-check.ts'
import { ManagedClusterSchema, PROVIDER_TYPES } from '../../api/v1alpha1/managed-cluster.ts'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import { NODE_STEPS } from '../../api/v1alpha1/node-operation.ts'
import { CLUSTER_STATES, OPERATION_OUTCOMES, OPERATION_TYPES } from '../../api/v1alpha1/node-phases.ts'
import { RestartSchema } from '../../api/v1alpha1/rollout-fields.ts'
import { RotationFields } from '../rotation/rotation-view.ts'
import { array, ConditionView, count } from '../server/schema.ts'

/**
 * Returns a schema that accepts any object. The value is validated later against the ManagedCluster's own schema, which
 * `docs/reference/kinds.md` describes field by field.
 */
const partOfKind = (description: string) =>
  Type.Unsafe<Record<string, unknown>>({ type: 'object', description, additionalProperties: true })

/** Returns the schema of a value that is either a whole number or a percentage, like `maxUnavailable` in a ManagedCluster. */
const Amount = (description: string) =>
  Type.Unsafe<number | string>({ anyOf: [{ type: 'integer', minimum: 1 }, { type: 'string' }], description })

const SettingsView = object(
  'Desired settings for every node in the group.',
  {
    offering: optional(text("Machine size, in the provider's terms.")),
    rootDiskSizeGB: optional(Type.Integer({ description: 'Size of the root disk in GB.', minimum: 1 })),
    affinityGroups: optional(
      array("The complete list of the machine's affinity groups.", text('One group.'), { maxItems: 64 }),
    ),
    image: optional(text('Image of the machine. Only a replacement changes it.')),
  },
  { title: 'NodeSettings', additionalProperties: false },
)

const removable = <T extends TSchema>(setting: T) =>
  optional(
    Type.Unsafe<Static<T> | null>({
      anyOf: [setting, { type: 'null' }],
      description: `${setting.description} \`null\` removes the setting.`,
    }),
  )

const SettingsChange = object(
  'Changes to the settings of a group.',
  {
    offering: removable(SettingsView.properties.offering),
    rootDiskSizeGB: removable(SettingsView.properties.rootDiskSizeGB),
    affinityGroups: removable(SettingsView.properties.affinityGroups),
    image: removable(SettingsView.properties.image),
  },
  { title: 'NodeSettingsChange', additionalProperties: false },
)

export const SettingsByGroup = Type.Record(Type.String(), SettingsChange, {
  description: 'Settings keyed by group name or by type (`control`, `worker`, `etcd`). Omitted settings are unchanged.',
  minProperties: 1,
})
export type SettingsByGroup = Static<typeof SettingsByGroup>

export const SelectorBody = object(
  'Selects the nodes that match all given criteria.',
  {
    matchLabels: optional(Type.Record(Type.String(), Type.String(), { description: 'Labels the Node must have.' })),
    zones: optional(array('The machine must be in one of these zones.', text('One zone.'), { maxItems: 64 })),
    names: optional(array('The Node or machine must have one of these names.', text('One name.'), { maxItems: 512 })),
  },
  { title: 'NodeSelector', additionalProperties: false },
)

const { when, id, conditions, annotations } = RestartSchema.properties
const signals = ({ items, description = '' }: typeof conditions) =>
  optional(array(description, items, { maxItems: 16 }))

export const RestartBody = object(
  'Also restart nodes whose settings are up to date.',
  { when, conditions: signals(conditions), annotations: signals(annotations), id },
  { title: 'RestartRequest', additionalProperties: false },
)

export const MaxUnavailable = Amount(
  'Overrides how many workers per group may be unavailable at once: a number, or a percentage such as `10%`.',
)
export const AllowLastWorker = flag(
  "Allow taking down the cluster's only worker, which causes downtime. Default false.",
)

export const CreateClusterBody = object(
  'An existing cluster whose nodes Kobe should manage. Set exactly one of `kubeconfig`, `kubeconfigSecret` and `inCluster`.',
  {
    name: text('Name of the cluster; a DNS label.'),
    labels: optional(Type.Record(Type.String(), Type.String(), { description: 'Labels of the ManagedCluster.' })),
    annotations: optional(
      Type.Record(Type.String(), Type.String(), { description: 'Annotations of the ManagedCluster.' }),
    ),
    kubeconfig: optional(
      text(
        "The cluster's kubeconfig. Stored in a Secret and never returned. It must not use `exec`, `auth-provider` or file paths. At most 256 KiB and 5,000 YAML tokens.",
      ),
    ),
    kubeconfigSecret: optional(
      text(
        'Name of a Secret that holds the kubeconfig under the key `kubeconfig`. Use this field instead of uploading the kubeconfig.',
      ),
    ),
    inCluster: optional(flag('Manage the cluster that the operator runs in, without a kubeconfig.')),
    endpoints: optional(
      array('Other API servers of the cluster, tried in turn while the first is down.', text('URL, https.'), {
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
    webhookSecret: optional(
      text(
        'The signing secret for provider `webhook`; replaces `provider.webhook.secretRef`. Kept in a Secret and never shown again.',
      ),
    ),
    webhookCa: optional(text('CA certificates of the webhook, in PEM; replaces `provider.webhook.caSecretRef`.')),
    nodeGroups: array(
      'The groups, as in `spec.nodeGroups` of a ManagedCluster.',
      object('One group.', {
        name: text('Name of the group.'),
        type: choice(NODE_TYPES, "Role of the group's nodes."),
        selector: optional(SelectorBody),
        settings: optional(SettingsView),
        maxUnavailable: optional(Amount('Maximum number of unavailable nodes. Default 1.')),
      }),
      { maxItems: 64 },
    ),
    drain: optional(partOfKind('As `spec.drain` of a ManagedCluster.')),
    nodeTimeout: optional(text('How long the turn of one node may take. Default `1800s`.')),
    healthChecks: optional(
      array('As `spec.healthChecks` of a ManagedCluster.', partOfKind('One check.'), { maxItems: 32 }),
    ),
    hooks: optional(array('As `spec.hooks` of a ManagedCluster.', partOfKind('One hook.'), { maxItems: 16 })),
    pace: optional(partOfKind('As `spec.pace` of a ManagedCluster.')),
    order: optional(
      array('Order of the groups. Default: etcd, control, worker.', text('A type or the name of a group.')),
    ),
    policy: optional(partOfKind('As `spec.policy` of a ManagedCluster.')),
    notifications: optional(
      array('As `spec.notifications` of a ManagedCluster.', partOfKind('One receiver.'), { maxItems: 8 }),
    ),
  },
  { title: 'ClusterRequest' },
)
export type CreateClusterBody = Static<typeof CreateClusterBody>

const { connection: _flattened, ...SPEC_FIELDS } = ManagedClusterSchema.properties.spec.properties

/**
 * All fields that a registration may contain, for finding unknown ones. Where `CreateClusterBody` accepts any object,
 * this schema has the ManagedCluster's own fields.
 */
export const CREATE_CLUSTER_FIELDS = Type.Object({ ...CreateClusterBody.properties, ...SPEC_FIELDS })
export const SPEC_FIELD_NAMES: readonly string[] = Object.keys(SPEC_FIELDS)

export const StoreSettingsBody = object('Settings to store. Nodes change only in a later rollout.', {
  groups: SettingsByGroup,
})
export type StoreSettingsBody = Static<typeof StoreSettingsBody>

const GroupView = object(
  'One group.',
  {
    name: text('Name of the group.'),
    type: choice(NODE_TYPES, "Role of the group's nodes."),
    nodes: optional(count('Number of nodes. All counts are absent until the cluster is first observed.')),
    ready: optional(count('Available nodes.')),
    outOfDate: optional(count('Nodes that differ from the settings of the group.')),
    unavailable: optional(count('Nodes that are unavailable for any reason.')),
    settings: SettingsView,
    maxUnavailable: Amount('Maximum number of unavailable nodes.'),
  },
  { title: 'NodeGroup' },
)

const clusterFields = {
  name: text('Name of the cluster.'),
  uid: text('UID of the ManagedCluster; distinguishes it from a later one with the same name.'),
  createdAt: optional(text('When it was registered (RFC 3339).')),
  state: choice(CLUSTER_STATES, 'Lifecycle state of the cluster.'),
  provider: text('The machine provider.'),
  operation: optional(
    object('The operation that holds the cluster, if any.', {
      name: text('Name of the operation.'),
      type: choice(OPERATION_TYPES, 'Operation type.'),
      since: text('When it acquired the cluster (RFC 3339).'),
    }),
  ),
  lastOperation: optional(
    object('The previous operation.', {
      name: text('Name of the operation.'),
      phase: choice(OPERATION_OUTCOMES, 'How it ended.'),
      endedAt: text('When it released the cluster (RFC 3339).'),
    }),
  ),
  ...RotationFields.properties,
  groups: array('The groups, in the order of the ManagedCluster.', GroupView),
  healthChecks: optional(array('Last results of the health checks.', Type.Omit(HealthCheckStatusSchema, ['specHash']))),
  version: optional(text('Kubernetes version of the oldest kubelet.')),
  upgradingTo: optional(text('Target of an upgrade that is running or unfinished.')),
  capacity: optional(
    object('Total capacity of the control and worker machines.', {
      cpu: count('CPU cores.'),
      memory: text('Memory as a Kubernetes quantity.'),
    }),
  ),
  lastError: optional(text('Why the last operation stopped and which nodes failed; absent after a success.')),
  ungrouped: optional(array('The first few nodes and machines that match no group.', text('Name.'))),
  sameClusterAs: optional(
    array('Other registrations of the same Kubernetes cluster that you may view.', text('Name.')),
  ),
  conditions: optional(array('Absent when there are none.', ConditionView)),
}

export const Unread = object(
  "Set while the provider does not answer. The node's differences are then the last known ones.",
  {
    cause: text('Why its machine cannot be read.'),
    knownAt: optional(text('When it was last read (RFC 3339). Without this field, its differences are unknown.')),
  },
)

const NodeView = object(
  'One node.',
  {
    name: text('Node name, or the machine name if it has no Node.'),
    group: text('Name of its group.'),
    type: choice(NODE_TYPES, 'Node type.'),
    zone: optional(text('Zone of its machine.')),
    machine: optional(
      text(
        'Machine state, such as `Running` or `Stopped`; absent if the provider is unreachable or has no such machine.',
      ),
    ),
    ready: optional(flag('Whether its Node is Ready; absent if it has no Node or the cluster is unreachable.')),
    cordon: optional(
      choice(['none', 'ours', 'foreign'], 'Who cordoned it: `ours` for an operation, `foreign` for anyone else.'),
    ),
    marked: optional(flag('Whether an operation has marked it.')),
    outOfDate: array('Why a rollout would restart it; empty if it is up to date.', text('One difference.')),
    unread: optional(Unread),
    restartRequired: optional(text('How it requests a restart; absent if it does not.')),
    step: optional(choice(NODE_STEPS, 'Its step in the current operation.')),
    since: optional(text('When it entered that step (RFC 3339).')),
    waitingFor: optional(text('What that step waits for, or why it failed.')),
  },
  { title: 'Node' },
)

export const ClusterView = object('One cluster.', clusterFields, { title: 'Cluster' })
export type ClusterView = Static<typeof ClusterView>

export const RegisteredCluster = object(
  'One cluster, after its kubeconfig was tried.',
  {
    ...clusterFields,
    warning: optional(text('Why Kobe cannot read the cluster yet.')),
  },
  { title: 'RegisteredCluster' },
)

export const ClusterDetail = object(
  'One cluster with its nodes.',
  {
    ...clusterFields,
    nodes: array('In the order of the groups, then by name.', NodeView),
  },
  { title: 'ClusterDetail' },
)
export type ClusterDetail = Static<typeof ClusterDetail>

export const ClusterList = object(
  'The clusters you may see.',
  { clusters: array('By name.', ClusterView) },
  { title: 'ClusterList' },
)
export type ClusterList = Static<typeof ClusterList>
