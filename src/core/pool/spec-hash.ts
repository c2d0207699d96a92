/**
 * Computes the spec hash, 16 hex digits that identify what a member is built from. The hash has four inputs, called
 * sources:
 * - `spec`: the fields of the pool's spec that `template-fields.ts` lists as `rolls`.
 * - `operator`: the operator's configuration, for vkobe pools only.
 * - `bootstraps`: the content of each BootstrapConfig.
 * - `workload`: the backend's fingerprint of what it would create now.
 *
 * An addon's `holdUpgrade`, the order of keys and most explicitly written defaults do not affect the hash.
 */

import { K3S_DEFAULTS } from '../../api/v1alpha1/backend-k3s.ts'
import { VKOBE_DEFAULTS } from '../../api/v1alpha1/backend-vkobe.ts'
import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool, PoolSpec, SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isBranch } from '../status-equality.ts'
import { rollingFields, type ShapingSpec, shapingFields } from './template-fields.ts'

/**
 * The version of the hash algorithm.
 *
 * IMPORTANT: *any* change that gives the same manifest another hash needs a new version, and a `formerHash` for the
 * pools that it affects. Their members then get the new hash without being replaced.
 */
export const SPEC_HASH_VERSION = 1
/** The newest version of the hash algorithm. It differs only in how local charts are digested, so only pools with a local chart use it. */
export const LOCAL_CHART_HASH_VERSION = 2

interface OperatorHashConfig {
  /** The value of `KOBE_SYNC_IMAGE`. It affects only members of vkobe pools. */
  readonly kobeSyncImage?: string
}

interface BackendInput {
  readonly type: string
  readonly datastore: unknown
  readonly block: unknown
}

export interface Named {
  readonly name: string
}

/** The four inputs of the spec hash, as plain values. */
export interface SpecHashInputs {
  readonly spec: {
    readonly backend: BackendInput
    readonly cluster?: PoolSpec['cluster']
    readonly addons: readonly Named[]
    readonly bootstraps: readonly Named[]
    readonly [field: string]: unknown
  }
  readonly operator: unknown
  readonly bootstraps: readonly Named[]
  readonly workload: unknown
}

export interface SpecHashFacts {
  readonly pool: ClusterPool
  readonly operator: OperatorHashConfig
  /** The BootstrapConfigs that the pool names, in the order of its references. */
  readonly bootstraps: readonly BootstrapConfig[]
  /** The digest of each local Helm chart, keyed by the name of its addon. */
  readonly charts?: ReadonlyMap<string, string>
  /** The result of `Backend.fingerprint` for the pool's template. */
  readonly fingerprint: unknown
  /**
   * The pool's `status.restart`, which `kobe pool restart` sets in order to change the hash. It is undefined for a pool
   * that was never restarted, and then does not affect the hash.
   */
  readonly restart?: number | undefined
}

export function specHashInputs({
  pool,
  operator,
  bootstraps,
  charts,
  fingerprint,
  restart,
}: SpecHashFacts): SpecHashInputs {
  const { spec } = pool
  return {
    spec: {
      // Each field is hashed as it is written. The properties that follow normalize the fields that have several equivalent spellings.
      ...rollingFields(spec),
      backend: backendInput(spec.backend),
      cluster: { ...spec.cluster, agents: spec.cluster.agents ?? 0 },
      addons: spec.addons.map(({ holdUpgrade: _policy, ...addon }) =>
        charts?.has(addon.name) ? { ...addon, content: charts.get(addon.name) } : addon,
      ),
      bootstraps: spec.bootstraps.map((ref) => ({ ...ref, everyMember: ref.everyMember || undefined })),
      resources: resourcesInput(spec.resources),
      restart,
    },
    operator: spec.backend.type === 'vkobe' ? { kobeSyncImage: operator.kobeSyncImage ?? null } : {},
    bootstraps: bootstraps.map((config) => ({ name: config.metadata.name, spec: config.spec })),
    workload: fingerprint ?? null,
  }
}

/** Returns the canonical JSON text that is hashed. */
export const specHashText = (inputs: SpecHashInputs): string => canonicalJson(inputs)

/** Returns the spec hash of the inputs. `sha256Hex` must return the SHA-256 of a UTF-8 text in lowercase hex. */
export const specHash = (inputs: SpecHashInputs, sha256Hex: (text: string) => string): string =>
  sha256Hex(specHashText(inputs)).slice(0, 16)

/**
 * Returns a separate digest of each input of the spec hash. They show later which input has changed, without the inputs
 * themselves being stored.
 */
export function specHashSources(inputs: SpecHashInputs, sha256Hex: (text: string) => string): SpecHashSources {
  const digest = (source: unknown) => shortDigest(source, sha256Hex)
  return {
    version: SPEC_HASH_VERSION,
    spec: digest(inputs.spec),
    operator: digest(inputs.operator),
    bootstraps: digest(inputs.bootstraps),
    workload: digest(inputs.workload),
  }
}

/**
 * Returns a digest of the template as the user wrote it, which does not depend on the Kobe release. It includes the
 * backend settings as written, because the spec hash covers some of them only through the backend's fingerprint.
 *
 * IMPORTANT: a release that gives the same manifest another digest ends the pin of every pool that `kobe pool undo` has
 * pinned.
 */
export function templateDigest(
  { spec, bootstraps }: SpecHashInputs,
  backend: PoolSpec['backend'],
  sha256Hex: (text: string) => string,
): string {
  return shortDigest([{ ...spec, backend, restart: undefined }, bootstraps], sha256Hex)
}

/** Separate digests of a template's parts. A pin uses them to tell an edit of the pool's spec from an edit of a BootstrapConfig. */
export interface TemplateParts {
  /** The digest of the template in the pool's own spec. */
  readonly spec: string
  readonly bootstraps: readonly { readonly name: string; readonly digest: string }[]
}

export function templateParts(
  inputs: SpecHashInputs,
  backend: PoolSpec['backend'],
  sha256Hex: (text: string) => string,
): TemplateParts {
  return {
    spec: templateDigest({ ...inputs, bootstraps: [] }, backend, sha256Hex),
    bootstraps: inputs.bootstraps.map((config) => ({ name: config.name, digest: shortDigest(config, sha256Hex) })),
  }
}

/** Returns a digest of the fields that affect only new members, which are the readiness gates. */
export const gatesDigest = (spec: ShapingSpec, sha256Hex: (text: string) => string): string =>
  shortDigest(shapingFields(spec), sha256Hex)

const shortDigest = (value: unknown, sha256Hex: (text: string) => string): string =>
  sha256Hex(canonicalJson(value)).slice(0, 16)

/**
 * Returns the backend settings that go into the spec hash. Only the settings of the selected backend type count, with
 * its defaults filled in.
 */
function backendInput(backend: PoolSpec['backend']): BackendInput {
  const { type, datastore, k3s, capi, vkobe, vcluster, embedded } = backend
  const blocks: Record<string, unknown> = {
    k3s: { ...K3S_DEFAULTS, ...k3s },
    capi: capi && { ...capi, namespacePerMember: capi.namespacePerMember || undefined },
    // `controlPlane` is left out here. It reaches the hash through the backend's fingerprint, which applies its default.
    vkobe: { ...VKOBE_DEFAULTS, ...vkobe, controlPlane: undefined, metricsApi: vkobe?.metricsApi || undefined },
    vcluster: vcluster ?? {},
    // `workloads` and `nodes` are left out here. They reach the hash through the backend's fingerprint, which applies their defaults.
    embedded: { isolation: embedded?.isolation ?? 'process', storage: embedded?.storage ?? 'sqlite' },
  }
  return { type, datastore, block: blocks[type] }
}

/**
 * Normalizes resources for hashing. A missing request defaults to its limit, and a quantity that is written as a number
 * becomes a string.
 */
function resourcesInput(resources: PoolSpec['resources']): unknown {
  const limits = quantities(resources?.limits)
  return { limits, requests: { ...limits, ...quantities(resources?.requests) } }
}

const quantities = (map: Record<string, string | number> | undefined): Record<string, string> =>
  Object.fromEntries(Object.entries(map ?? {}).map(([name, quantity]) => [name, String(quantity)]))

export type SpecSource = keyof SpecHashInputs

/** One field in which two sets of hash inputs differ. */
export interface InputChange {
  readonly source: SpecSource
  /** The path of the field within its source, such as `cluster.version` or `addons[0].url`. */
  readonly path: string
  /** The old value. It is absent if the field was added. */
  readonly before?: unknown
  /** The new value. It is absent if the field was removed. */
  readonly after?: unknown
}

export const SPEC_SOURCES = ['spec', 'operator', 'bootstraps', 'workload'] as const satisfies readonly SpecSource[]

/** Returns every field in which two sets of hash inputs differ. The list is empty if the inputs are equivalent. */
export function explainDrift(before: SpecHashInputs, after: SpecHashInputs): InputChange[] {
  return SPEC_SOURCES.flatMap((source) =>
    differences(before[source], after[source], '').map((change) => ({ source, ...change })),
  )
}

type Difference = Omit<InputChange, 'source'>

export function differences(before: unknown, after: unknown, path: string): Difference[] {
  if (canonicalJson(before) === canonicalJson(after)) return []
  if (!isBranch(before) || !isBranch(after) || Array.isArray(before) !== Array.isArray(after)) {
    return [omitUndefined({ path, before, after })]
  }
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort()
  const below = (key: string): string =>
    Array.isArray(before) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`
  return keys.flatMap((key) => differences(before[key], after[key], below(key)))
}
