/** Defines all resources that a Kubernetes API server of the pinned release serves by default, in discovery order. */
import type { ResourceDefinition, StorageConversion, Subresources } from '../registry/resource-definition.ts'
import { builtinColumns } from '../table/columns/index.ts'
import { completeStrategy } from './complete-strategy.ts'
import { autoscalerFromStorage, autoscalerToStorage } from './convert-autoscaler.ts'
import { strategyOf } from './kinds/index.ts'
import { createPodStrategy } from './kinds/pod/strategy.ts'
import { createServiceStrategy } from './kinds/service/strategy.ts'
import type { PriorityClasses } from './priority-classes.ts'
import { REF_PREFIX, resolveBuiltin } from './schemas.ts'
import { selectableFields, selectableValue } from './selectable-fields.ts'
import type { AddressLookup } from './service-addresses.ts'
import { type ResourceRow, resourceTable } from './tables.ts'

let definitions: readonly ResourceDefinition[] | undefined

/**
 * Returns the definitions of the built-in resources, as the same array on every call. The schemas of a group version
 * are read from disk when `schema()` is first called for it.
 */
export function builtinResources(): readonly ResourceDefinition[] {
  definitions ??= resourceTable().groupVersions.flatMap(({ group, version, resources }) =>
    resources.map((row) => toDefinition(group, version, row)),
  )
  return definitions
}

const CONVERSIONS: Readonly<Record<string, StorageConversion>> = {
  'autoscaling/v1/HorizontalPodAutoscaler': { fromStorage: autoscalerFromStorage, toStorage: autoscalerToStorage },
}

function toDefinition(group: string, version: string, row: ResourceRow): ResourceDefinition {
  const name = resourceTable().kinds[`${group}/${version}/${row.kind}`] ?? ''
  const ref = `${REF_PREFIX}${name}`
  const conversion = CONVERSIONS[`${group}/${version}/${row.kind}`]
  return {
    group,
    version,
    kind: row.kind,
    listKind: `${row.kind}List`,
    plural: row.plural,
    singular: row.singular,
    shortNames: row.shortNames ?? [],
    categories: row.categories ?? [],
    namespaced: row.namespaced,
    verbs: row.verbs,
    subresources: toSubresources(row),
    schema: () => resolveBuiltin(ref),
    resolve: resolveBuiltin,
    columns: builtinColumns(group, row.kind),
    origin: 'builtin',
    ...deprecationOf(group, version, row.kind),
    storageVersion: storageVersion(group),
    prune: true,
    selectableFields: selectableFields(group, row.kind),
    selectableValue: (path) => selectableValue(group, row.kind, path),
    ...(conversion && { conversion }),
    strategy: completeStrategy(name, strategyOf(group, row.kind)),
  }
}

const DEPRECATED: Readonly<Record<string, string>> = {
  '/v1/ComponentStatus': 'v1 ComponentStatus is deprecated in v1.19+',
  '/v1/Endpoints': 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
}

function deprecationOf(group: string, version: string, kind: string): { deprecationWarning?: string } {
  const deprecationWarning = DEPRECATED[`${group}/${version}/${kind}`]
  return deprecationWarning === undefined ? {} : { deprecationWarning }
}

/** Returns the version in which a group's objects are stored, which is the version that discovery lists first. */
function storageVersion(group: string): string {
  const preferred = resourceTable().groupVersions.find((candidate) => candidate.group === group)
  if (preferred === undefined) throw new Error(`the built-in group ${group} has no version`)
  return preferred.version
}

const SCALE = {
  specReplicasPath: '.spec.replicas',
  statusReplicasPath: '.status.replicas',
  labelSelectorPath: '.status.selector',
}

function toSubresources({ subresources = [] }: ResourceRow): Subresources {
  const names = new Set(subresources.map(({ name }) => name))
  const others = subresources.filter(({ name }) => name !== 'status' && name !== 'scale')
  return {
    ...(names.has('status') && { status: true }),
    ...(names.has('scale') && { scale: SCALE }),
    ...(others.length > 0 && {
      other: Object.fromEntries(
        others.map(({ name, group, version, kind, verbs }) => [name, { group, version, kind, verbs }]),
      ),
    }),
  }
}

/**
 * Returns the Pod definition with a strategy that takes each pod's priority from the PriorityClasses in `classes`. If
 * `namesAccount` is true, the strategy also defaults `serviceAccountName`.
 */
export function withPriorityClasses(
  definition: ResourceDefinition,
  classes: PriorityClasses,
  namesAccount: boolean,
): ResourceDefinition {
  return {
    ...definition,
    strategy: completeStrategy('io.k8s.api.core.v1.Pod', createPodStrategy(classes, namesAccount)),
  }
}

/** Returns the Service definition with an allocator that keeps cluster IPs and node ports unique. */
export function withServiceAddresses(definition: ResourceDefinition, addresses: AddressLookup): ResourceDefinition {
  return { ...definition, strategy: completeStrategy('io.k8s.api.core.v1.Service', createServiceStrategy(addresses)) }
}
