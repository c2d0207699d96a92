/** Previews what an edit of its manifest would do to a running pool. */

import { MAX_REVISIONS } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import { hasFallback, holdsForAddons } from '../addon-workloads.ts'
import type { PoolFacts } from '../facts.ts'
import { gatherFacts } from '../gather-facts.ts'
import { ignoredSettings } from '../ignored-settings.ts'
import { newPoolWarnings } from '../new-pool-warnings.ts'
import type { KnownHash, PoolObserved } from '../observed.ts'
import { describeSchedule } from '../schedule.ts'
import { changedPaths } from '../spec-change.ts'
import { whyFloorUnreachable } from '../unreachable-floor.ts'
import { unsupportedMessage } from '../unsupported.ts'
import { driftedCount } from '../upgrade.ts'
import { currentRevision, isSameContent } from './history.ts'
import { reappliedChanges } from './pin.ts'

interface EditPreview {
  readonly rolls: boolean
  readonly changes: string[]
  /** The number of outdated members that are not leased, which the upgrade would replace. */
  readonly idle: number
  /** The number of members that would be replaced when their leases end. */
  readonly leased: number
  readonly estimateSeconds?: number
  readonly notes: string[]
  /** Those of the notes that report a probable mistake in the manifest. */
  readonly warnings?: string[]
  /** The reason why no member could be built from the edited template, if there is one. */
  readonly problem?: string
}

const NO_ROLL: EditPreview = { rolls: false, changes: [], idle: 0, leased: 0, notes: [] }

/** Returns the effects of changing a pool from `before` to `after`. `before` is undefined for a pool that does not exist yet. */
export function previewEdit(before: PoolObserved | undefined, after: PoolObserved, now: number): EditPreview {
  const { specHash, pool } = after
  const facts = gatherFacts(after, now)
  if (specHash.state !== 'known') return { ...NO_ROLL, problem: specHash.message }
  if (facts.unsupported.length > 0)
    return { ...NO_ROLL, problem: unsupportedMessage(pool.spec.backend.type, facts.unsupported) }
  const preview =
    before === undefined
      ? {
          ...NO_ROLL,
          notes: [
            'the pool is new',
            ...sizingNotes(undefined, facts),
            ...newPoolWarnings(pool).map(({ message }) => message),
          ],
        }
      : previewChange(before, facts, specHash)
  const ignored = ignoredSettings(facts)?.message
  return ignored !== undefined && preview.notes.includes(ignored) ? { ...preview, warnings: [ignored] } : preview
}

function previewChange(before: PoolObserved, facts: PoolFacts, specHash: KnownHash): EditPreview {
  const { pool } = facts.observed
  const old = before.specHash.state === 'known' ? before.specHash : undefined
  const notes = sideEffects(before, facts)
  const changes =
    old?.inputs && specHash.inputs ? changedPaths(old.inputs, specHash.inputs) : currentRevision(facts.history)?.changes
  if (specHash.hash !== (old?.hash ?? pool.status?.currentSpecHash)) return rollOf(facts, changes ?? [], notes)
  if (old === undefined || old.gates === specHash.gates) return { ...NO_ROLL, notes }
  return { ...NO_ROLL, changes: changes ?? [], notes: [...notes, ...gatesNotes(facts)] }
}

function gatesNotes({ proof, history, observed }: PoolFacts): string[] {
  if (history.pause !== undefined) return [PAUSED]
  if (!proof.triesGates) return []
  const risk = hasFallback(observed.pool.spec) ? '' : '; without a fallback, a gate that never passes stops new jobs'
  return [`the readiness gates change, so one extra member tries them, and no member is replaced${risk}`]
}

/**
 * Describes the edit's effects other than replacing members: on a pin, on the pool's size and on its stored templates.
 * It also warns if the template has failed or was undone before.
 */
function sideEffects(before: PoolObserved, facts: PoolFacts): string[] {
  const { pool, pinned } = facts.observed
  const { revisions = [] } = pool.status ?? {}
  const kept = pool.spec.upgradePolicy?.keptTemplates ?? MAX_REVISIONS
  const same = revisions.findLast((revision) => isSameContent(revision, currentRevision(facts.history)))
  const fate = same?.outcome === 'Failed' ? 'has failed' : same?.undone && 'was undone'
  return [
    before.pinned && (pinned ? pinStays(facts) : pinEnds(facts)),
    fate && `this is the template of revision ${same?.number}, which ${fate}`,
    ...sizingNotes(gatherFacts(before, facts.now), facts),
    kept < (before.pool.spec.upgradePolicy?.keptTemplates ?? MAX_REVISIONS) &&
      `keptTemplates falls to ${kept}, so older templates are deleted, and no undo can return to them`,
  ].filter((note) => typeof note === 'string')
}

function pinStays({ history: { revision, pin } }: PoolFacts): string {
  const waiting = (pin?.bootstraps ?? []).filter((config) => config.waiting).map(({ name }) => name)
  const edits = waiting.length === 0 ? '' : `, so the edit of BootstrapConfig ${someOf(waiting)} waits until it ends`
  return `the pin of revision ${revision} stays${edits}`
}

function pinEnds({ observed }: PoolFacts): string {
  const reapplied = reappliedChanges(observed)
  const back = reapplied.length === 0 ? '' : `, and what was undone comes back: ${someOf(reapplied)}`
  return `the pin of revision ${observed.pool.status?.revision} ends${back}`
}

/** Describes a changed size or schedule, and the settings that the edit leaves without effect. */
function sizingNotes(before: PoolFacts | undefined, after: PoolFacts): string[] {
  const [was, is] = [before, after].map((facts) => (facts ? describeSchedule(facts.observed.pool.spec).join('; ') : ''))
  const ignored = ignoredSettings(after)?.message
  return [
    was !== is && (is ? `the schedule keeps this many members Ready: ${is}` : 'the schedule is removed'),
    before && sizeChange(before.options.warm, after),
    ignored !== (before && ignoredSettings(before)?.message) && ignored,
  ].filter((note) => typeof note === 'string')
}

function sizeChange(warm: number, { observed, options, by }: PoolFacts): string | undefined {
  if (warm === options.warm) return undefined
  const isKept =
    options.warm < warm &&
    observed.pool.spec.upgradePolicy?.maxRecycling === 0 &&
    by.ready.some(({ drifted }) => drifted)
  const caveat = isKept ? ', but the outdated ones stay while maxRecycling is 0' : ''
  return `the number of Ready members changes from ${warm} to ${options.warm}${caveat}`
}

const PAUSED = 'the pool is paused, so the edit waits for `kobe pool resume`'

function rollOf(facts: PoolFacts, changes: string[], notes: string[]): EditPreview {
  const leased = facts.by.leased.filter(({ drifted }) => drifted).length
  const idle = driftedCount(facts) - leased
  const wait = whyItWaits(facts)
  return omitUndefined({
    rolls: true,
    changes,
    idle,
    leased,
    estimateSeconds: wait === undefined ? estimateSeconds(facts, idle) : undefined,
    notes: [...new Set(notes.concat(wait ?? [], ignoredSettings(facts)?.message ?? []))],
  })
}

function whyItWaits(facts: PoolFacts): string | undefined {
  if (facts.history.pause !== undefined) return PAUSED
  if (facts.options.maxRecycling === 0) return 'maxRecycling is 0, so idle members stay until jobs have used them'
  const never = whyFloorUnreachable(facts)
  return never && `the upgrade would stall: ${never}`
}

const ADDON_CHECK_SECONDS = 5

/**
 * Estimates how many seconds it takes to replace `idle` members. It assumes that new members start as fast as the
 * existing ones did, and that the members of a batch start in parallel.
 */
function estimateSeconds({ members, options, observed }: PoolFacts, idle: number): number | undefined {
  const starts = members.flatMap(({ createdAt, readySince }) =>
    readySince === undefined ? [] : readySince - createdAt,
  )
  if (starts.length === 0 || idle === 0) return undefined
  const seconds = Math.max(1, starts.reduce((sum, ms) => sum + ms) / starts.length / 1000)
  const { warm, floor, maxSurge, ceiling, maxConcurrentCreates } = options
  const batch = Math.max(1, Math.min(Math.min(warm + maxSurge, ceiling) - floor, maxConcurrentCreates))
  return Math.ceil(Math.ceil(idle / batch) * seconds) + (holdsForAddons(observed.pool.spec) ? ADDON_CHECK_SECONDS : 0)
}
