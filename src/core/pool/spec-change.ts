/** Describes what has changed between two templates of a pool, so that every rolling upgrade can be explained. */

import type { ClusterPool, PoolSpec, SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'
import type { Note } from '../plan.ts'
import { driftOf, type Stamp } from './drift.ts'
import type { PoolObserved } from './observed.ts'
import type { History } from './revisions/history.ts'
import { currentRevision, hasNewGates } from './revisions/history.ts'
import type { Named, SpecHashInputs } from './spec-hash.ts'
import { differences, type InputChange, LOCAL_CHART_HASH_VERSION, SPEC_SOURCES, type SpecSource } from './spec-hash.ts'
import { shapingFields } from './template-fields.ts'

/** A readable description of each input of the spec hash. */
const MEANING: Readonly<Record<SpecSource, string>> = {
  spec: "the pool's template",
  operator: "the operator's KOBE_SYNC_IMAGE",
  bootstraps: 'a BootstrapConfig',
  workload: 'what the backend creates for a member',
}

const MAX_PATHS = 10
const MAX_PATH_LENGTH = 200

/**
 * Returns the inputs of the spec hash whose digests differ. The list is empty if the digests are unknown or were
 * written by a later release's algorithm.
 */
export function changedSources(before: SpecHashSources | undefined, after: SpecHashSources | undefined): SpecSource[] {
  if (before === undefined || after === undefined || before.version > LOCAL_CHART_HASH_VERSION) return []
  return SPEC_SOURCES.filter((source) => before[source] !== after[source])
}

/**
 * Returns a note that says what has changed in the template. The comparison is with the digests in the pool's status,
 * so each change is reported once, even across operator restarts.
 */
export function specChangedNotes({ pool, specHash }: PoolObserved, history: History): Note[] {
  if (specHash.state !== 'known') return []
  const sources = changedSources(pool.status?.specHashSources, specHash.sources)
  if (sources.length === 0)
    return hasNewGates(pool.status, specHash) ? [changeNote('the readiness gates', pool, history)] : []
  const stamp = omitUndefined<Stamp>({
    hash: pool.status?.currentSpecHash,
    version: pool.status?.specHashSources?.version,
  })
  if (driftOf(stamp, specHash) === 'incomparable') return []
  // What the backend creates follows from the other inputs, so it is named only if it has changed alone.
  const causes = sources.length > 1 ? sources.filter((source) => source !== 'workload') : sources
  return [changeNote(causes.map((source) => MEANING[source]).join(' and '), pool, history)]
}

const changeNote = (what: string, pool: ClusterPool, history: History): Note => ({
  reason: Reason.SpecChanged,
  message: describeChange(what, pool, history),
  level: 'Info',
})

function describeChange(what: string, { status }: ClusterPool, history: History): string {
  const { pin, revision } = history
  if (pin && revision === status?.revision) return `An undo has returned the pool to revision ${revision}`
  const { source, changes = [] } = currentRevision(history) ?? {}
  if (source === 'Restart') return `Revision ${revision} restarts the pool with the same template`
  return `Revision ${revision} changes ${what}${changes.length === 0 ? '' : `: ${someOf(changes)}`}`
}

/**
 * Returns the hash inputs with the readiness gates added, and with the backend fields that the hash covers only through
 * the backend's fingerprint. Reports of a change can then name these fields too.
 */
export function describedInputs(inputs: SpecHashInputs, spec: PoolSpec): SpecHashInputs {
  const { backend } = inputs.spec
  const written = spec.backend
  const blocks = [backend.block, new Map(Object.entries(written)).get(written.type)].filter(isRecord)
  const block = Object.assign({}, ...blocks)
  return { ...inputs, spec: { ...inputs.spec, ...shapingFields(spec), backend: { ...backend, block } } }
}

/** Returns the paths of the fields that differ, such as `spec.addons[shop].manifest`. Values are left out, because they may be secret. */
export const changedPaths = (before: SpecHashInputs, after: SpecHashInputs): string[] =>
  abridged(allPaths(before, after))

/**
 * Returns the old and new Kubernetes version, if it has changed. Unlike other values, the version is shown, because it
 * is not secret and is what users most want to know.
 */
export function changedVersion(before: SpecHashInputs, after: SpecHashInputs): Revision['version'] {
  const [from, to] = [before, after].map(({ spec }) => spec.cluster?.version.slice(0, MAX_PATH_LENGTH))
  return from === undefined || to === undefined || from === to ? undefined : { from, to }
}

/** Returns the changes that were undone (the differences between `pinned` and `undone`) and that the `edited` manifest still contains. */
export function remainingChanges(pinned: SpecHashInputs, undone: SpecHashInputs, edited: SpecHashInputs): string[] {
  return abridged(untouchedBy(allPaths(pinned, undone), allPaths(undone, edited)))
}

/**
 * Returns the `changes` that no `later` change has touched, where a change touches its own field and every field above
 * or below it. Reorderings of a list are the exception: they touch, and are touched by, only a reordering of the same
 * list.
 */
export function untouchedBy(changes: readonly string[], later: readonly string[]): string[] {
  const fieldOf = (change: string): string => change.replace(/ (added|removed|reordered)$/, '')
  const contains = (outer: string, inner: string): boolean =>
    inner === outer || inner.startsWith(`${outer}.`) || inner.startsWith(`${outer}[`)
  const edited = later.filter((change) => !change.endsWith(' reordered')).map(fieldOf)
  return changes.filter((change) => {
    const field = fieldOf(change)
    if (change.endsWith(' reordered')) return !later.includes(change)
    return !edited.some((other) => contains(field, other) || contains(other, field))
  })
}

function abridged(paths: readonly string[]): string[] {
  const shown = paths.slice(0, MAX_PATHS).map((path) => path.slice(0, MAX_PATH_LENGTH))
  return paths.length > MAX_PATHS ? [...shown, `${paths.length - MAX_PATHS} more`] : shown
}

function allPaths(before: SpecHashInputs, after: SpecHashInputs): string[] {
  const settings = ({ spec }: SpecHashInputs): object => {
    const { addons: _addons, bootstraps: _bootstraps, restart: _restart, ...fields } = spec
    const { block, ...backend } = spec.backend
    return { ...fields, backend: { ...backend, [backend.type]: block } }
  }
  const shared = (inputs: SpecHashInputs, other: SpecHashInputs): Named[] =>
    inputs.bootstraps
      .filter((config) => other.bootstraps.some(({ name }) => name === config.name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  return [
    ...differences(settings(before), settings(after), 'spec').map(({ path }) => path),
    ...changedItems('spec.addons', before.spec.addons, after.spec.addons),
    ...changedItems('spec.bootstraps', before.spec.bootstraps, after.spec.bootstraps),
    ...changedItems('BootstrapConfig', shared(before, after), shared(after, before)),
  ]
}

function changedItems(list: string, before: readonly Named[], after: readonly Named[]): string[] {
  const byName = (items: readonly Named[]) => new Map(items.map((item) => [item.name, item]))
  const old = byName(before)
  const now = byName(after)
  const paths = [...new Set([...old.keys(), ...now.keys()])].flatMap((name) => {
    if (old.has(name) !== now.has(name)) return `${list}[${name}] ${now.has(name) ? 'added' : 'removed'}`
    return differences(old.get(name), now.get(name), `${list}[${name}]`).map(({ path }) => path)
  })
  return paths.length === 0 && differences(before, after, list).length > 0 ? [`${list} reordered`] : paths
}

/**
 * Removes the values from a change unless its field is known to be harmless. Manifests, parameters, arguments and
 * free-form blocks may contain secrets, so only their path is shown.
 */
export function withoutSecrets(change: InputChange): InputChange {
  const { source, path } = change
  const plain = source === 'operator' || (source === 'spec' && PLAIN.test(path))
  return plain ? change : { source, path }
}

const PLAIN =
  /^(cluster\.(?!serverArgs|registryMirrors)|resources\.|backend\.type$|backend\.block\.(isolation|storage)$)/

const WITHOUT_PATHS: Readonly<Record<Revision['source'], string>> = {
  Initial: 'the first template',
  Spec: 'the spec',
  BootstrapConfig: 'a BootstrapConfig',
  Restart: 'kobe pool restart',
  Kobe: 'another version or setting of Kobe',
}

export const describeChanges = ({ changes, source }: Revision): string[] =>
  changes?.length ? changes : [WITHOUT_PATHS[source]]
