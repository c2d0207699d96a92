/** Defines and validates `spec.provider.clusterApi` of a ManagedCluster. */
import { isRecord } from '../../base/is-record.ts'
import { object, optional, type Rule, stringMap, text } from '../field.ts'

/**
 * This schema requires no field and keeps unknown ones, because objects that are already stored may have a block of any
 * shape. `parseClusterApiSettings` validates the block instead.
 */
export const ClusterApiSettingsSchema = object(
  'Machines of a Cluster API cluster whose objects are in the host cluster: docs/guides/cluster-api-machines.md.',
  {
    clusterName: optional(text('Required. Name of the Cluster. It cannot be changed.', { maxLength: 63 })),
    clusterNamespace: optional(text('Required. Namespace of the Cluster. It cannot be changed.', { maxLength: 63 })),
    machineDeployments: optional(
      stringMap(
        "Required. Maps the name of each node group to the name of its MachineDeployment. With a ClusterClass, the name in the Cluster's topology works too.",
      ),
    ),
  },
  { 'x-kubernetes-preserve-unknown-fields': true },
)

const namesCluster = (provider: string): string =>
  `has(${provider}.clusterApi) && has(${provider}.clusterApi.clusterName) && has(${provider}.clusterApi.clusterNamespace)`
const keeps = (field: string): string => `self.clusterApi.${field} == oldSelf.clusterApi.${field}`

/**
 * The rule on `spec.provider` that forbids pointing it at another Cluster. After such a change, Kobe could not find the
 * old Cluster's Machines to remove its hook annotation from them.
 */
export const SAME_CLUSTER_RULE: Rule = {
  rule: `!(${namesCluster('oldSelf')}) || (${namesCluster('self')} && ${keeps('clusterName')} && ${keeps('clusterNamespace')})`,
  message:
    'the Cluster of provider clusterApi cannot be changed: delete the ManagedCluster, which takes its hooks off the Machines, and create it again',
  reason: 'FieldValueForbidden',
}

export interface ClusterPlace {
  readonly name: string
  readonly namespace: string
}

type Invalid = (field: string, message: string) => Error

export const isObjectName = (value: unknown): value is string =>
  typeof value === 'string' && /^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$/.test(value)

/**
 * Returns the name and namespace of the Cluster in a `clusterApi` block, or undefined if either is missing or invalid.
 * The rest of the block need not be valid.
 */
export function clusterPlaceOf(block: unknown): ClusterPlace | undefined {
  const { clusterName: name, clusterNamespace: namespace } = isRecord(block) ? block : {}
  return isObjectName(name) && isObjectName(namespace) ? { name, namespace } : undefined
}

/**
 * Validates a `spec.provider.clusterApi` block, and returns its settings.
 * @throws the error that `invalid` creates for the first problem, if the block is invalid.
 */
export function parseClusterApiSettings(
  block: unknown,
  invalid: Invalid,
): ClusterPlace & { readonly machineDeployments: Readonly<Record<string, string>> } {
  const refuse = (key: string, why: string): Error => {
    const field = `provider.clusterApi.${key.slice(0, 80)}`
    return invalid(field, `${field} ${why}`)
  }
  const { clusterName, clusterNamespace: _checkedBelow, machineDeployments, ...rest } = isRecord(block) ? block : {}
  const [unknown] = Object.keys(rest)
  if (unknown !== undefined) throw refuse(unknown, 'is not a known field')
  const place = clusterPlaceOf(block)
  if (place === undefined)
    throw refuse(
      isObjectName(clusterName) ? 'clusterNamespace' : 'clusterName',
      'must be a Kubernetes name (--capi-cluster NAMESPACE/NAME)',
    )
  const names = isRecord(machineDeployments) ? Object.values(machineDeployments) : []
  if (names.length === 0 || !names.every(isObjectName))
    throw refuse('machineDeployments', 'must name the MachineDeployment of a node group (--capi-group workers=NAME)')
  if (new Set(names).size < names.length) throw refuse('machineDeployments', 'names a MachineDeployment twice')
  return { ...place, machineDeployments: machineDeployments as Record<string, string> }
}
