/** Converts CloudStack's map parameters, such as `nodeofferings`, which have one entry per node type, into settings of node groups. */
import type { ManagedCluster, NodeSettings } from '../../api/v1alpha1/managed-cluster.ts'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import type { Refusal, SettingsChanges } from '../../core/nodes/state/cluster-insight.ts'
import { SettingsRefusedError } from '../clusters/refusals.ts'
import { ApiError } from '../errors.ts'
import { invalidParameter } from './errors.ts'
import { type CommandParameters, parseCount, parseList } from './parameters.ts'

interface SettingsMap {
  readonly name: string
  readonly field: keyof NodeSettings
  /** The key under which a map entry has its value, followed by the aliases of that key. */
  readonly keys: readonly string[]
  parse(value: string): NodeSettings[keyof NodeSettings]
}

const MAPS: readonly SettingsMap[] = [
  { name: 'nodeofferings', field: 'offering', keys: ['offering'], parse: (value) => value },
  {
    name: 'noderootdisksizes',
    field: 'rootDiskSizeGB',
    keys: ['size', 'rootdisksize'],
    parse: (value) => parseCount('noderootdisksizes', value),
  },
  { name: 'nodeaffinitygroups', field: 'affinityGroups', keys: ['affinitygroup'], parse: parseList },
]

/**
 * Returns the requested settings by group name, or undefined if there are none. An entry for a node type applies to
 * every group of that type.
 */
export function settingsOf(params: CommandParameters, { spec }: ManagedCluster): SettingsChanges | undefined {
  const offering = params.text('serviceofferingid')
  const changes = new Map<string, NodeSettings>(
    spec.nodeGroups.flatMap(({ name }) => (offering === undefined ? [] : [[name, { offering }]])),
  )
  for (const map of MAPS) {
    for (const [type, value] of valuesByType(params, map)) {
      const groups = spec.nodeGroups.filter((group) => group.type === type)
      if (groups.length === 0) throw invalidParameter(map.name, `the cluster has no node group of type ${type}`)
      for (const { name } of groups) changes.set(name, { ...changes.get(name), [map.field]: map.parse(value) })
    }
  }
  return changes.size === 0 ? undefined : Object.fromEntries(changes)
}

function valuesByType(params: CommandParameters, { name, keys }: SettingsMap): Map<string, string> {
  const values = new Map<string, string>()
  for (const entry of params.entries(name)) {
    const [value] = keys.flatMap((key) => entry.get(key) ?? [])
    if (value === undefined || entry.size !== 2) throw invalidParameter(name, `each entry needs node and ${keys[0]}`)
    const type = NODE_TYPES.find((known) => known === entry.get('node')?.toLowerCase())
    if (type === undefined) throw invalidParameter(name, `node must be one of ${NODE_TYPES.join(', ')}`)
    if (values.has(type)) throw invalidParameter(name, `node ${type} is given twice`)
    values.set(type, value)
  }
  return values
}

/**
 * Prefixes the message of a 409 or 422 error with the CloudStack parameter that caused it. A refused setting gets the
 * name of its own parameter, and any other such error gets `parameter`.
 */
export function blame(error: unknown, parameter: string): unknown {
  if (error instanceof SettingsRefusedError)
    return new ApiError(error.reason, { detail: error.refusals.map(withParameters).join('; ') })
  if (!(error instanceof ApiError) || (error.status !== 409 && error.status !== 422)) return error
  return new ApiError(error.reason, { detail: `${parameter}: ${error.details.detail ?? error.message}` })
}

function withParameters({ fields = [], message }: Refusal): string {
  const names = MAPS.filter(({ field }) => fields.includes(field)).map(({ name }) => name)
  return names.length === 0 ? message : `${names.join(', ')}: ${message}`
}
