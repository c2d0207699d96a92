/** Defines the ClusterPool kind, which keeps identical clusters ready to be leased. */

import type { Static } from '@sinclair/typebox'
import { count, defaulted, duration, flag, object, optional, withRules } from '../field.ts'
import { type InputWithStatus, kindSchema, type ObjectWithStatus } from '../kind.ts'
import { BackendSchema } from './backend.ts'
import { AddonsSchema, BootstrapsSchema, ClusterTemplateSchema, ResourcesSchema } from './cluster-template.ts'
import {
  DiagnosticsSchema,
  ForecastSchema,
  HealthCheckSchema,
  ReadinessGatesSchema,
  ScalingSchema,
  ScheduleSchema,
  SnapshotSchema,
  UpgradePolicySchema,
} from './pool-policy.ts'
import { PoolStatusSchema } from './pool-status.ts'

export type { Backend } from './backend.ts'
export type { ClusterTemplate, Resources } from './cluster-template.ts'

export type { FailureBackoff } from './pool-policy.ts'
export type {
  CreationFailure,
  CreationLimit,
  ForecastStatus,
  PoolStatus,
  ScheduleStatus,
  SnapshotStatus,
  SpecHashSources,
  UpgradeStatus,
} from './pool-status.ts'

const PoolTemplateSchema: typeof ClusterTemplateSchema = {
  ...ClusterTemplateSchema,
  description: `${ClusterTemplateSchema.description} Under \`kobe up\`, \`version\` defaults to the one that embedded members serve.`,
}

export const DEFAULT_POOL_SIZE = 3

const PoolSpecSchema = object('Desired state of the pool.', {
  size: defaulted(count('Number of members to keep Ready. Ignored when `scaling` is set.'), DEFAULT_POOL_SIZE),
  maxClusters: optional(
    count(
      'Maximum number of members of a fixed-size pool, including those that are leased or being destroyed. Default: `size` + 10, or 10 more than the size that `schedule` has put in force. Ignored when `scaling` is set.',
    ),
  ),
  ttl: defaulted(duration('Default lease duration.'), '2h'),
  maxTtl: optional(
    duration(
      "Maximum lease duration, including extensions. If the requester's AccessPolicy allows less, that applies. Default: no limit.",
    ),
  ),
  idleTimeout: optional(
    duration('How long a lease that asks for no idle timeout may go unused before it is released. Default: no limit.'),
  ),
  maxLeasedPerTeam: optional(
    count(
      'Maximum number of clusters that one team holds at a time. Further requests of that team wait in the queue. Default: no limit.',
      { minimum: 1 },
    ),
  ),
  allowUnisolated: optional(
    flag(
      'If true, a `vkobe` pool leases its clusters although the host does not enforce NetworkPolicies. Their pods can then reach every pod and node of the host.',
    ),
  ),
  // The default spells out `type`, because the API server checks it against the block's CEL rules before it applies nested defaults.
  backend: defaulted(BackendSchema, { type: 'k3s' }),
  // IMPORTANT: changing this default version affects existing pools. If a pool's manifest omits `cluster`, all of its
  // members are replaced the next time that the manifest replaces the stored object.
  cluster: defaulted(PoolTemplateSchema, { version: 'v1.34.3+k3s1' }),
  addons: defaulted(AddonsSchema, []),
  bootstraps: defaulted(BootstrapsSchema, []),
  resources: optional(ResourcesSchema),
  healthCheck: defaulted(HealthCheckSchema, {}),
  readinessGates: defaulted(ReadinessGatesSchema, []),
  scaling: optional(ScalingSchema),
  schedule: optional(ScheduleSchema),
  forecast: optional(ForecastSchema),
  queueTimeout: optional(duration('How long a lease may wait in the queue of a fixed-size pool. Default: no limit.')),
  creatingTimeout: optional(
    duration('How long a member of a fixed-size pool may take to become Ready before it is replaced. Default: `10m`.'),
  ),
  cleanupTimeout: optional(
    duration(
      "How long Kobe may take to confirm that a `VerifiedDestroy` lease's cluster is fully deleted. After that, the member becomes Quarantined. Default: `5m`.",
    ),
  ),
  upgradePolicy: defaulted(UpgradePolicySchema, {}),
  maxConcurrentCreates: optional(
    count(
      'Maximum concurrent member creations. Default: 4 for `k3s` and `vkobe`, 8 for `capi`, and 2 per core for `embedded` (1 per core with containers, 16 in a shared process).',
      { minimum: 1 },
    ),
  ),
  diagnostics: optional(DiagnosticsSchema),
  snapshot: optional(SnapshotSchema),
})

/**
 * The maximum length of a pool's name. It keeps a member's name, `pool-<name>-<n>`, within the 63 characters of a DNS
 * label for an `n` of up to seven digits.
 */
const POOL_NAME_MAX_LENGTH = 50

function hasContainers(pool: string): string {
  const backend = `${pool}.spec.backend`
  const isSet = `has(${pool}.spec) && has(${backend}) && has(${backend}.embedded) && has(${backend}.embedded.workloads)`
  return `(${isSet} && ${backend}.embedded.workloads == 'containers' && ${backend}.type == 'embedded')`
}

export const ClusterPoolSchema = withRules(
  kindSchema('Identical warm clusters, ready to be leased.', PoolSpecSchema, PoolStatusSchema),
  [
    {
      rule: `self.metadata.name.size() <= ${POOL_NAME_MAX_LENGTH} && self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')`,
      message: `the name of a pool is part of the names of its members: at most ${POOL_NAME_MAX_LENGTH} lower case letters, digits and dashes, beginning and ending with a letter or digit`,
      reason: 'FieldValueInvalid',
    },
    {
      rule: '!has(self.spec) || !has(self.spec.forecast) || has(self.spec.maxClusters) || has(self.spec.scaling)',
      message: 'a forecast needs spec.maxClusters, which limits what the pool can cost',
      reason: 'FieldValueRequired',
      fieldPath: '.spec.maxClusters',
    },
    // Who may lease from a pool with `workloads: containers` is decided from the pool's current spec. If the setting
    // could change, members that were built under the old setting would be leased under the wrong access rules.
    {
      rule: `${hasContainers('self')} == ${hasContainers('oldSelf')}`,
      message:
        'a pool cannot be changed to or from workloads: containers, because that changes who may lease from it; create a pool with another name',
      reason: 'FieldValueForbidden',
      fieldPath: '.spec.backend',
    },
  ],
)

export type PoolSpec = Static<typeof PoolSpecSchema>
export interface ClusterPool extends ObjectWithStatus<typeof PoolSpecSchema, typeof PoolStatusSchema> {}

export type ClusterPoolInput = InputWithStatus<typeof PoolSpecSchema, typeof PoolStatusSchema>
