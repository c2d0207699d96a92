/**
 * Reads the JSON files in `generated/` that describe the built-in kinds. Each file is read on first use, because most
 * processes serve only a few kinds.
 */
import { readFileSync } from 'node:fs'

export interface ResourceRow {
  readonly plural: string
  readonly singular: string
  readonly kind: string
  readonly namespaced: boolean
  readonly verbs: readonly string[]
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly subresources?: ReadonlyArray<{
    readonly name: string
    readonly group: string
    readonly version: string
    readonly kind: string
    readonly verbs: readonly string[]
  }>
}

interface ResourceTable {
  /** The upstream release that the tables were taken from, such as `v1.36.3`. */
  readonly kubernetes: string
  /** Groups in discovery order, each with its preferred version first. */
  readonly groupVersions: ReadonlyArray<{
    readonly group: string
    readonly version: string
    readonly resources: readonly ResourceRow[]
  }>
  /** The name of each kind's OpenAPI definition, which is also the name of its protobuf message, keyed by `group/version/Kind`. */
  readonly kinds: Readonly<Record<string, string>>
  /** The names of the OpenAPI definitions that occur only inside a `status`. */
  readonly statusOnly: readonly string[]
  /** For each definition, the optional fields that are serialized even when zero. */
  readonly alwaysWritten: Readonly<Record<string, readonly string[]>>
}

const files = new Map<string, unknown>()

/** Returns the parsed content of a JSON file in `generated/`. Each file is read only once. */
export function generated<T>(name: string): T {
  const read = (): unknown => JSON.parse(readFileSync(new URL(`../generated/${name}`, import.meta.url), 'utf8'))
  return files.getOrInsertComputed(name, read) as T
}

export const resourceTable = (): ResourceTable => generated<ResourceTable>('resources.json')

interface ServedRelease {
  /** The Kubernetes version, such as `v1.36.3`. */
  readonly version: string
  /** The served group versions and resources, such as `apps/v1` and `apps/v1/deployments`. */
  readonly apis: readonly string[]
  /** The default value of each feature gate in this Kubernetes release. */
  readonly featureGates: Readonly<Record<string, boolean>>
}

/** Returns the release of Kubernetes whose API the server implements. */
export function servedRelease(): ServedRelease {
  const { kubernetes, groupVersions } = resourceTable()
  const apis = groupVersions.flatMap(({ group, version, resources }) => {
    const name = group === '' ? version : `${group}/${version}`
    return [name, ...resources.map(({ plural }) => `${name}/${plural}`)]
  })
  return { version: kubernetes, apis, featureGates: generated('feature-gates.json') }
}

/** Reports whether an object's `apiVersion` and `kind` name a built-in kind. */
export function isBuiltinKind(apiVersion: string, kind: string): boolean {
  const groupVersion = apiVersion.includes('/') ? apiVersion : `/${apiVersion}`
  return Object.hasOwn(resourceTable().kinds, `${groupVersion}/${kind}`)
}

/** Splits a name such as `io.k8s.api.core.v1.Pod` into its file and its key in that file. */
export function splitName(name: string): { file: string; member: string } {
  const dot = name.lastIndexOf('.')
  return { file: `${name.slice(0, dot)}.json`, member: name.slice(dot + 1) }
}
