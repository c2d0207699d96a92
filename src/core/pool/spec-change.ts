/** Reports once which source of the spec hash changed, which explains every rolling upgrade. */

import type { SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'
import type { Note } from '../plan.ts'
import { driftOf, type Stamp } from './drift.ts'
import type { PoolObserved } from './observed.ts'
import { type InputChange, LOCAL_CHART_HASH_VERSION, SPEC_SOURCES, type SpecSource } from './spec-hash.ts'

/** A readable description of each source. */
const MEANING: Readonly<Record<SpecSource, string>> = {
  spec: 'the spec of the pool',
  operator: 'KOBE_SYNC_IMAGE of the operator',
  bootstraps: 'the content of its BootstrapConfigs',
  workload: 'what the backend makes of it',
}

/** Longer values are cut, in characters. */
const VALUE_LENGTH = 60

/** Returns nothing if no source changed, or if the digests are unknown or come from an algorithm of a later release. */
export function changedSources(before: SpecHashSources | undefined, after: SpecHashSources | undefined): SpecSource[] {
  if (before === undefined || after === undefined || before.version > LOCAL_CHART_HASH_VERSION) return []
  return SPEC_SOURCES.filter((source) => before[source] !== after[source])
}

/** The status holds the digests of the previous template, so each change is reported once, even across restarts. */
export function specChangedNotes({ pool, specHash }: PoolObserved): Note[] {
  if (specHash.state !== 'known') return []
  const sources = changedSources(pool.status?.specHashSources, specHash.sources)
  if (sources.length === 0) return []
  const stamp = omitUndefined<Stamp>({
    hash: pool.status?.currentSpecHash,
    version: pool.status?.specHashSources?.version,
  })
  if (driftOf(stamp, specHash) === 'incomparable') return []
  const what = sources.map((source) => `${source} (${MEANING[source]})`).join(' and ')
  const message = `Spec changed: ${what}${detail(specHash.changes ?? [])}; spec hash ${pool.status?.currentSpecHash ?? 'unknown'} -> ${specHash.hash}`
  return [{ reason: Reason.SpecChanged, message, level: 'Info' }]
}

const detail = (changes: readonly InputChange[]): string =>
  changes.length === 0 ? '' : `: ${someOf(changes.map(describeChange))}`

/** Such as `cluster.version "v1.36.0" -> "v1.36.1"`. */
export function describeChange(change: InputChange): string {
  const { source, path, before, after } = withoutSecrets(change)
  const where = source === 'spec' ? path : `${source}${path === '' ? '' : ` ${path}`}`
  if (before === undefined && after === undefined) return where
  return `${where} ${valueText(before)} -> ${valueText(after)}`
}

/** Manifests, parameters, arguments and free-form blocks may contain secrets, so only their path is shown. */
export function withoutSecrets(change: InputChange): InputChange {
  const { source, path } = change
  const plain = source === 'operator' || (source === 'spec' && PLAIN.test(path))
  return plain ? change : { source, path }
}

const PLAIN =
  /^(cluster\.(?!serverArgs|registryMirrors)|resources\.|backend\.type$|backend\.block\.(isolation|storage)$)/

function valueText(value: unknown): string {
  if (value === undefined) return 'nothing'
  const text = JSON.stringify(value)
  return text.length > VALUE_LENGTH ? `${text.slice(0, VALUE_LENGTH)}...` : text
}
