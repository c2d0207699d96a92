/** Defines the ManagedCluster kind, which represents an existing cluster whose nodes Kobe updates a few at a time. */

import { type Static, Type } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  duration,
  flag,
  list,
  name,
  object,
  optional,
  stringMap,
  text,
  withRules,
} from '../field.ts'
import { type InputWithStatus, kindSchema, type ObjectWithStatus } from '../kind.ts'
import { AwsSettingsSchema } from './aws-settings.ts'
import { StoredCloudStackSchema } from './cloudstack-settings.ts'
import { ClusterApiSettingsSchema, SAME_CLUSTER_RULE } from './cluster-api-settings.ts'
import { HealthChecksSchema } from './health-check.ts'
import { MakeRoomSchema } from './make-room.ts'
import { ManagedClusterStatusSchema } from './managed-cluster-status.ts'
import { NodeGroupsSchema, RepairSchema } from './node-group.ts'
import { HooksSchema } from './node-jobs.ts'
import { NotificationsSchema } from './notifications.ts'
import { RebootSettingsSchema, WebhookSettingsSchema } from './provider-settings.ts'
import { PolicySchema } from './rotation-policy.ts'

export { type Batch, type BatchNode, MAX_BATCH } from './batch-status.ts'
export type { NodeHealthCheck } from './health-check.ts'
export type {
  GroupStatus,
  ManagedClusterStatus,
  OperationLock,
  Outcome,
} from './managed-cluster-status.ts'
export type { NodeGroup, NodeSelector, NodeSettings, NodeType } from './node-group.ts'

export const PROVIDER_TYPES = ['reboot', 'webhook', 'simulated', 'cloudstack', 'awsAutoScaling', 'clusterApi'] as const
export type ProviderType = (typeof PROVIDER_TYPES)[number]

const ConnectionSchema = withRules(
  object('How to connect to the cluster. Set exactly one of `kubeconfigSecretRef` and `inCluster`.', {
    kubeconfigSecretRef: optional(
      object('The Secret that holds a kubeconfig under the key `kubeconfig`.', { name: name('Name of the Secret.') }),
    ),
    inCluster: optional(flag('Manage the cluster that the operator runs in.')),
    endpoints: defaulted(
      list(
        'Additional API servers with the same credentials and CA. Kobe probes the current server every 5 s, and switches to a working server if the current one is not ready or takes over 4 s to answer. With no other server to use, Kobe waits 20 s for an answer.',
        name('URL, https.'),
        {
          maxItems: 16,
        },
      ),
      [],
    ),
  }),
  [
    {
      rule: 'has(self.kubeconfigSecretRef) != (has(self.inCluster) && self.inCluster)',
      message: 'connection needs exactly one of kubeconfigSecretRef and inCluster: true',
      reason: 'FieldValueInvalid',
    },
  ],
)

/** Each provider's block is named after its type, and is parsed by that provider. */
const ProviderSchema = withRules(
  object('The machine provider.', {
    type: choice(PROVIDER_TYPES, 'Provider type.'),
    reboot: optional(RebootSettingsSchema),
    webhook: optional(WebhookSettingsSchema),
    simulated: optional(
      object('Simulated machines for simulated nodes, stored in a ConfigMap.', {
        configMap: defaulted(name('Name of the ConfigMap that holds the machines.', { maxLength: 253 }), 'machines'),
        scalingGroups: optional(
          flag('If true, each simulated group launches and names its own machines, like Auto Scaling groups.'),
        ),
      }),
    ),
    cloudstack: optional(StoredCloudStackSchema),
    awsAutoScaling: optional(AwsSettingsSchema),
    clusterApi: optional(ClusterApiSettingsSchema),
  }),
  [
    ...PROVIDER_TYPES.map((type) => ({
      rule: `self.type == '${type}' || !has(self.${type})`,
      message: `provider.${type} is only for type ${type}`,
      reason: 'FieldValueForbidden' as const,
      fieldPath: `.${type}`,
    })),
    {
      rule: "self.type != 'webhook' || has(self.webhook)",
      message: 'type webhook needs provider.webhook with url and secretRef',
      reason: 'FieldValueRequired',
      fieldPath: '.webhook',
    },
    SAME_CLUSTER_RULE,
  ],
)

export const DEFAULT_JOB_TIMEOUT = '24h'

export const DEFAULT_LOAD_BALANCER_DELAY = '60s'

/** The constraints of a duration field that may be zero, such as `0s`. Fields that are declared with `duration` must be positive. */
const DURATION_OR_ZERO = { pattern: '^([0-9]{1,4}[ms]|[0-9]{1,2}h){1,3}$', maxLength: 15 }

const ON_DRAIN_TIMEOUT = ['Fail', 'Skip', 'Force'] as const

const DrainSchema = object('How pods are moved off a node before it goes down.', {
  timeout: defaulted(
    duration('How long the drain of a node may take. `nodeTimeout` can end the drain earlier.'),
    '300s',
  ),
  retryInterval: defaulted(duration('Interval between eviction attempts for one pod.'), '5s'),
  gracePeriodSeconds: defaulted(
    Type.Integer({
      description: "Pod grace period in seconds; -1 uses each pod's own.",
      format: 'int32',
      minimum: -1,
      maximum: 2_147_483_647,
    }),
    -1,
  ),
  deleteEmptyDirData: defaulted(
    flag(
      'Whether pods that use an emptyDir may be evicted, which loses the data in that volume. This does not accept the loss of the data of a StatefulSet, as `overrides.discardVolumes` does.',
    ),
    true,
  ),
  force: defaulted(flag('Whether pods without a controller may be evicted.'), false),
  waitCompleted: optional(
    object(
      'Every operation postpones a node until its long jobs have finished. Long jobs are pods whose eviction would fail their Job for good, and pods that are labelled `kobe.kunobi.ninja/drain: wait-completed` or selected by `matchLabels`. Without this field, the default timeout applies.',
      {
        matchLabels: optional(stringMap('Pods with all of these labels are long jobs too.')),
        timeout: defaulted(
          duration(
            'How long Kobe waits for long jobs before it evicts them. An automatic retry does not restart this timeout.',
          ),
          DEFAULT_JOB_TIMEOUT,
        ),
      },
    ),
  ),
  makeRoom: optional(MakeRoomSchema),
  loadBalancerDelay: optional(
    text(
      `Minimum time between excluding a node from load balancers and taking it down, so that they can stop sending it traffic. Default: ${DEFAULT_LOAD_BALANCER_DELAY} if the cluster has a Service of type LoadBalancer, otherwise \`0s\`.`,
      DURATION_OR_ZERO,
    ),
  ),
  onTimeout: defaulted(
    choice(
      ON_DRAIN_TIMEOUT,
      'What happens when a drain times out. `Fail`: fail the batch and uncordon the nodes that never went down. `Skip`: skip the node and report it. `Force`: delete the remaining pods, ignoring disruption budgets.',
    ),
    'Fail',
  ),
})

const CANARIES = ['One', 'OnePerZone', 'Off'] as const

const PaceSchema = object('Pacing between batches.', {
  canary: defaulted(
    choice(
      CANARIES,
      'How many nodes of a group Kobe updates first, as a test: one node, one per zone, or a normal batch (`Off`). `Off` also turns off `soakTime`, the test of an updated node with a single pod.',
    ),
    'One',
  ),
  consecutive: defaulted(
    count('How many times in a row each health check has to pass before the operation continues.', { minimum: 1 }),
    1,
  ),
  soakTime: optional(
    text(
      'Kobe tests an updated, new or remaining node by moving one pod to it. That pod must stay Ready for this long before Kobe moves more pods or ends a machine. Default: 1m if a health check has the role `Service`, and otherwise 30s.',
      DURATION_OR_ZERO,
    ),
  ),
  bakeTime: optional(duration('Minimum time between batches.')),
})

const ManagedClusterSpecSchema = withRules(
  object('Desired state of the cluster.', {
    connection: ConnectionSchema,
    provider: ProviderSchema,
    nodeGroups: NodeGroupsSchema,
    drain: defaulted(DrainSchema, {}),
    nodeTimeout: defaulted(duration('How long the turn of one node may take before it fails.'), '1800s'),
    healthChecks: defaulted(HealthChecksSchema, []),
    hooks: optional(HooksSchema),
    pace: defaulted(PaceSchema, {}),
    order: defaulted(
      list(
        'Rollout order, as group types or names. Unlisted groups go last, in the order etcd, control, worker. An entry can also be a pod label, as `label=value`: nodes that run such a pod go last in their group, in the order of these entries. If a node matches several labels, the last one counts.',
        name('A type, the name of a group, or a pod label.', { maxLength: 128 }),
        { maxItems: 64 },
      ),
      ['etcd', 'control', 'worker'],
    ),
    repair: optional(RepairSchema),
    policy: defaulted(PolicySchema, {}),
    notifications: optional(NotificationsSchema),
  }),
  [
    {
      rule: "self.order.all(o, o.contains('=') || o in ['etcd', 'control', 'worker'] || self.nodeGroups.exists(g, g.name == o))",
      message: 'order names the types etcd, control and worker, and groups of nodeGroups, or pod labels as label=value',
      reason: 'FieldValueInvalid',
      fieldPath: '.order',
    },
    {
      rule: "self.nodeGroups.all(g, !(g.name in ['etcd', 'control', 'worker']) || g.name == g.type)",
      message: 'a group may only be called etcd, control or worker when that is its type',
      reason: 'FieldValueInvalid',
      fieldPath: '.nodeGroups',
    },
    {
      rule: "!has(self.hooks) || self.hooks.all(h, !has(h.groups) || h.groups.all(n, n in ['control', 'worker'] || self.nodeGroups.exists(g, g.name == n)))",
      message: 'the groups of a hook are the types control and worker, and groups of nodeGroups',
      reason: 'FieldValueInvalid',
      fieldPath: '.hooks',
    },
  ],
)

export const ManagedClusterSchema = kindSchema(
  'An existing cluster whose nodes Kobe updates a few at a time.',
  ManagedClusterSpecSchema,
  ManagedClusterStatusSchema,
)

export type ManagedClusterSpec = Static<typeof ManagedClusterSpecSchema>
export interface ManagedCluster
  extends ObjectWithStatus<typeof ManagedClusterSpecSchema, typeof ManagedClusterStatusSchema> {}

export type ManagedClusterInput = InputWithStatus<typeof ManagedClusterSpecSchema, typeof ManagedClusterStatusSchema>
