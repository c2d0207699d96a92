/**
 * The spec hash: 16 hex digits over everything that shapes a member. Four sources:
 * 1 what the user wrote that shapes a member; 2 operator configuration (vkobe pools only); 3 the content of each BootstrapConfig;
 * 4 the workload the backend would make now. `template-fields.ts` says which fields of the spec count. An addon's `holdUpgrade`, the
 * order of keys and spelled-out defaults make no difference.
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
 * The version of the algorithm below. IMPORTANT: *any* change that gives the same manifest another hash needs a new version, and
 * `formerHash` for the pools that it affects. Their members are then stamped again, and no pool is rolled.
 */
export const SPEC_HASH_VERSION = 1
/** Differs only in the digest of local charts, so only pools with one use it. It is the newest version. */
export const LOCAL_CHART_HASH_VERSION = 2

interface OperatorHashConfig {
  /** `KOBE_SYNC_IMAGE`; shapes members of vkobe pools only. */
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

/** The four sources, as plain values. */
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
  /** The digest of each local chart, by the name of its addon. */
  readonly charts?: ReadonlyMap<string, string>
  /** `Backend.fingerprint` of the pool's backend and template. */
  readonly fingerprint: unknown
  /** `status.restart`. A pool that was never restarted has none, and so keeps its hash. */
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
      // A field counts as it is written, unless a line below makes its equivalent spellings equal.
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

/** The text that is hashed. */
export const specHashText = (inputs: SpecHashInputs): string => canonicalJson(inputs)

/** `sha256Hex` returns the SHA-256 of a UTF-8 text in lower case hex. */
export const specHash = (inputs: SpecHashInputs, sha256Hex: (text: string) => string): string =>
  sha256Hex(specHashText(inputs)).slice(0, 16)

/** Returns a digest of each source, which shows later which one changed without storing the inputs. */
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
 * Identifies what the user wrote, whichever Kobe builds it. It takes the backend as written, because some of its fields reach the spec
 * hash only through the fingerprint. IMPORTANT: a release that gives the same manifest another digest ends every pin.
 */
export function templateDigest(
  { spec, bootstraps }: SpecHashInputs,
  backend: PoolSpec['backend'],
  sha256Hex: (text: string) => string,
): string {
  return shortDigest([{ ...spec, backend, restart: undefined }, bootstraps], sha256Hex)
}

/** The parts of `templateDigest`, which tell a pin who has edited the template. */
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

/** Identifies the fields that only shape new members, which are the readiness gates. */
export const gatesDigest = (spec: ShapingSpec, sha256Hex: (text: string) => string): string =>
  shortDigest(shapingFields(spec), sha256Hex)

const shortDigest = (value: unknown, sha256Hex: (text: string) => string): string =>
  sha256Hex(canonicalJson(value)).slice(0, 16)

/** Only the block of the chosen backend shapes a member. Its block may be left out: then its defaults hold. */
function backendInput(backend: PoolSpec['backend']): BackendInput {
  const { type, datastore, k3s, capi, vkobe, vcluster, embedded } = backend
  const blocks: Record<string, unknown> = {
    k3s: { ...K3S_DEFAULTS, ...k3s },
    capi: capi && { ...capi, namespacePerMember: capi.namespacePerMember || undefined },
    // `controlPlane` counts through the backend's fingerprint, which knows its default.
    vkobe: { ...VKOBE_DEFAULTS, ...vkobe, controlPlane: undefined, metricsApi: vkobe?.metricsApi || undefined },
    vcluster: vcluster ?? {},
    // `workloads` and `nodes` count through the backend's fingerprint, which knows their default.
    embedded: { isolation: embedded?.isolation ?? 'process', storage: embedded?.storage ?? 'sqlite' },
  }
  return { type, datastore, block: blocks[type] }
}

/** A limit without a request is its request; a quantity may be written as a number. */
function resourcesInput(resources: PoolSpec['resources']): unknown {
  const limits = quantities(resources?.limits)
  return { limits, requests: { ...limits, ...quantities(resources?.requests) } }
}

const quantities = (map: Record<string, string | number> | undefined): Record<string, string> =>
  Object.fromEntries(Object.entries(map ?? {}).map(([name, quantity]) => [name, String(quantity)]))

export type SpecSource = keyof SpecHashInputs

/** One place where two sets of inputs differ. */
export interface InputChange {
  readonly source: SpecSource
  /** Where in the source, such as `cluster.version` or `addons[0].url`. */
  readonly path: string
  /** Absent if the value was added. */
  readonly before?: unknown
  /** Absent if the value was removed. */
  readonly after?: unknown
}

export const SPEC_SOURCES = ['spec', 'operator', 'bootstraps', 'workload'] as const satisfies readonly SpecSource[]

/** Why two hashes differ: every changed leaf, source by source. Empty when the inputs mean the same. */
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
