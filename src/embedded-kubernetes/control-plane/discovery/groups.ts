/** Arranges resource definitions by group and version, in the order in which discovery lists them. */
import { memoize } from '../../../base/memoize.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { compareVersions } from './version-order.ts'

export interface Group {
  /** The name of the API group, which is empty for the core group. */
  readonly name: string
  /** The served versions, with the preferred version first. */
  readonly versions: readonly GroupVersion[]
}

export interface GroupVersion {
  readonly version: string
  /** The resources of this version, sorted by plural name. */
  readonly definitions: readonly ResourceDefinition[]
}

export interface Subresource {
  readonly name: string
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly verbs: readonly string[]
}

/**
 * Returns the API groups in discovery order. Built-in groups keep the order of `definitions`, which is kube-apiserver's
 * priority order. Custom groups follow, sorted by name, each with its most stable and newest version first.
 */
export const groupsOf: (definitions: readonly ResourceDefinition[]) => readonly Group[] = memoize(arrange)

function arrange(definitions: readonly ResourceDefinition[]): Group[] {
  const byGroup = Map.groupBy(definitions, ({ group }) => group)
  const builtin = new Set(definitions.filter(({ origin }) => origin === 'builtin').map(({ group }) => group))
  const custom = [...byGroup.keys()].filter((group) => !builtin.has(group)).sort()
  return [...builtin, ...custom].map((name) => toGroup(name, byGroup.get(name) ?? []))
}

function toGroup(name: string, definitions: readonly ResourceDefinition[]): Group {
  const byVersion = Map.groupBy(definitions, ({ version }) => version)
  const isBuiltin = definitions.some(({ origin }) => origin === 'builtin')
  const versions = isBuiltin ? [...byVersion.keys()] : [...byVersion.keys()].sort(compareVersions)
  return {
    name,
    versions: versions.map((version) => ({
      version,
      definitions: (byVersion.get(version) ?? []).toSorted((left, right) => (left.plural < right.plural ? -1 : 1)),
    })),
  }
}

const STATUS_VERBS = ['get', 'patch', 'update']

/** Returns the subresources of a resource. They are sorted by name for a built-in kind, and `status` comes first for a custom kind. */
export function resourcesOf({ subresources, group, version, kind, origin }: ResourceDefinition): Subresource[] {
  const found: Subresource[] = Object.entries(subresources.other ?? {}).map(([name, other]) => ({ name, ...other }))
  if (subresources.status) found.push({ name: 'status', group, version, kind, verbs: STATUS_VERBS })
  if (subresources.scale) {
    found.push({ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: STATUS_VERBS })
  }
  return origin === 'custom' ? found : found.sort((left, right) => (left.name < right.name ? -1 : 1))
}
