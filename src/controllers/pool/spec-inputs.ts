/**
 * Computes each pool's spec hash, and keeps the hash's inputs in memory so that a change can be described in detail.
 * After a restart, the digests in the status still identify which input changed.
 */

import { hash as digest } from 'node:crypto'
import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Backend } from '../../backends/backend.ts'
import { errorMessage } from '../../base/error-message.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { once } from '../../base/once.ts'
import type { SpecHashState, Template } from '../../core/pool/observed.ts'
import { withTemplate } from '../../core/pool/revisions/serving.ts'
import { describedInputs } from '../../core/pool/spec-change.ts'
import {
  gatesDigest,
  LOCAL_CHART_HASH_VERSION,
  SPEC_HASH_VERSION,
  type SpecHashInputs,
  specHash,
  specHashInputs,
  specHashSources,
  templateDigest,
  templateParts,
} from '../../core/pool/spec-hash.ts'
import type { ShapingSpec } from '../../core/pool/template-fields.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import { objectKey } from '../../kube/object-key.ts'
import { createLocalCharts, type LocalCharts, localPathsOf } from './chart-digest.ts'

interface HashSources {
  readonly caches: { readonly bootstraps: Pick<Informer<BootstrapConfig>, 'get'> }
  readonly operator: { readonly syncImage?: string }
  readonly backends: ReadonlyMap<string, Backend>
}

/**
 * Remembers the inputs of a `build`, which is a spec hash with the digest of its readiness gates. If the pool's status
 * has a different build, returns that build's inputs, provided they are still remembered.
 */
type CompareInputs = (pool: ClusterPool, build: string, inputs: SpecHashInputs) => SpecHashInputs | undefined

export interface SpecInputs {
  /** Returns the spec hash of the template in the pool's spec. */
  hashOf(pool: ClusterPool, sources: HashSources): SpecHashState
  /** Returns the spec hash that the pool would have with this template and this value of `status.restart`. */
  hashOfTemplate(
    pool: ClusterPool,
    template: Template,
    sources: HashSources,
    restart: number | undefined,
  ): SpecHashState
  /** Drops the inputs remembered for a deleted pool. */
  forget(key: string): void
}

/** The number of templates whose inputs are remembered for each pool: the previous one and the current one. */
const KEPT = 2

export function createSpecInputs(readsLocalCharts = false): SpecInputs {
  const digests = readsLocalCharts
    ? createLocalCharts()
    : { digestOf: refuseLocalChart, formerDigestOf: refuseLocalChart }
  const known = new Map<string, ReadonlyMap<string, SpecHashInputs>>()
  const compare: CompareInputs = (pool, build, inputs) => {
    const key = objectKey(pool)
    const before = known.get(key) ?? new Map<string, SpecHashInputs>()
    const others = [...before].filter(([other]) => other !== build)
    known.set(key, new Map([...others.slice(1 - KEPT), [build, inputs]]))
    const current = `${pool.status?.currentSpecHash}/${pool.status?.currentGates}`
    return current === build ? undefined : before.get(current)
  }
  return {
    hashOf: (pool, sources) => currentHash(sources, pool, { compare, digests, restart: pool.status?.restart }),
    hashOfTemplate(pool, { spec, bootstrapConfigs }, { operator, backends }, restart) {
      const get = (_namespace: string | undefined, name: string) =>
        bootstrapConfigs.find(({ metadata }) => metadata.name === name)
      const sources = { operator, backends, caches: { bootstraps: { get } } }
      return currentHash(sources, withTemplate(pool, spec), { digests, restart })
    },
    forget: (key) => {
      known.delete(key)
    },
  }
}

function refuseLocalChart(): never {
  throw new Error(
    'only `kobe up` reads local charts and values files; push the chart to a repository, and use valuesYaml',
  )
}

type Digests = Pick<LocalCharts, 'digestOf' | 'formerDigestOf'>

/**
 * Returns the digest of each addon's local chart and values file, by addon name.
 * @throws an Error that names the addon if its files cannot be read
 */
function chartDigests({ spec }: ClusterPool, digestOf: (path: string) => string): Map<string, string> {
  const digests = new Map<string, string>()
  for (const addon of spec.addons) {
    try {
      const paths = localPathsOf(addon)
      if (paths.length > 0) digests.set(addon.name, paths.map(digestOf).join())
    } catch (cause) {
      const message = `the chart of addon ${addon.name} cannot be read, so no member is created or upgraded: ${errorMessage(cause)}`
      throw new Error(message, { cause })
    }
  }
  return digests
}

interface HashOptions {
  readonly compare?: CompareInputs
  readonly digests: Digests
  readonly restart: number | undefined
}

/**
 * Computes a pool's spec hash. If a BootstrapConfig or chart cannot be read, it returns state `unreadable` instead of a
 * different hash, so that no member is wrongly considered outdated.
 */
function currentHash(deps: HashSources, pool: ClusterPool, { compare, digests, restart }: HashOptions): SpecHashState {
  let charts: Map<string, string>
  try {
    charts = chartDigests(pool, digests.digestOf)
  } catch (error) {
    return { state: 'unreadable', reason: Reason.BootstrapUnreadable, message: errorMessage(error) }
  }
  const found: BootstrapConfig[] = []
  for (const { name } of pool.spec.bootstraps) {
    const config = deps.caches.bootstraps.get(pool.metadata.namespace, name)
    if (config === undefined) {
      const message = `BootstrapConfig ${name} does not exist in namespace ${pool.metadata.namespace}, so no member is created or upgraded; create it or remove it from spec.bootstraps`
      return { state: 'unreadable', reason: Reason.BootstrapUnreadable, message }
    }
    found.push(config)
  }
  const { syncImage } = deps.operator
  const { backend, cluster } = pool.spec
  const facts = {
    pool,
    operator: syncImage === undefined ? {} : { kobeSyncImage: syncImage },
    bootstraps: found,
    charts,
    restart,
    fingerprint: deps.backends.get(backend.type)?.fingerprint(backend, cluster, pool.metadata.annotations),
  }
  const formerHash = (): string | undefined => {
    try {
      return specHash(specHashInputs({ ...facts, charts: chartDigests(pool, digests.formerDigestOf) }), sha256Hex)
    } catch {
      // Releases that used hash version 1 could not read these files either, so no member has a version 1 hash of them.
      return undefined
    }
  }
  const version = charts.size > 0 ? LOCAL_CHART_HASH_VERSION : SPEC_HASH_VERSION
  const inputs = specHashInputs(facts)
  const hash = specHash(inputs, sha256Hex)
  const described = describedInputs(inputs, pool.spec)
  return omitUndefined({
    state: 'known',
    hash,
    version,
    formerHash: charts.size > 0 ? once(formerHash) : undefined,
    sources: { ...specHashSources(inputs, sha256Hex), version },
    digest: templateDigest(inputs, backend, sha256Hex),
    gates: digestOfGates(pool.spec),
    parts: once(() => templateParts(inputs, backend, sha256Hex)),
    inputs: described,
    previousInputs: compare?.(pool, `${hash}/${digestOfGates(pool.spec)}`, described),
  })
}

const sha256Hex = (text: string): string => digest('sha256', text)

export const digestOfGates: (spec: ShapingSpec) => string = memoize((spec: ShapingSpec) => gatesDigest(spec, sha256Hex))
