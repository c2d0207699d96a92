/** What must hold for the result of an upgrade, a pause and an undo. It shares no code with the planners. */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { PoolStatus } from '../../../src/api/v1alpha1/pool-status.ts'
import type { PoolObserved } from '../../../src/core/pool/observed.ts'
import { scaling } from '../../support/fixtures/builders.ts'
import { NEVER_WORKS } from './broken-templates.ts'
import type { WorldConfig } from './config.ts'
import { ageOf } from './encode-status.ts'
import { named, type World } from './world.ts'

const revisionOf = (status: PoolStatus | undefined, wanted = status?.revision) =>
  status?.revisions?.find(({ number }) => number === wanted)

/** No upgrade is complete before its template has worked. The digest of a template is its version. */
export function resultViolations({ pool, instances }: PoolObserved, status: PoolStatus): Array<string | false> {
  const { template = '', specHash, outcome, number } = revisionOf(status) ?? {}
  const hadMember =
    pool.status?.workingSpecHash === specHash ||
    instances.some((one) => one.status?.specHash === specHash && one.status?.readySince)
  const hasWorked = hadMember && !NEVER_WORKS.has(template)
  const has = (reason: string) => status.conditions?.some((condition) => condition.reason === reason) === true
  const claimsSuccess = outcome === 'Complete' || (number !== 1 && has('UpgradeComplete'))
  return [
    claimsSuccess && !hasWorked && `Result: the upgrade to ${template} is complete before its template has worked`,
    status.workingSpecHash === specHash && !hadMember && `Result: ${template} has worked without a member`,
    outcome === 'Untried' && status.consecutiveFailures > 0 && 'Result: an upgrade is untried after a failure',
    has('UpgradeFailed') && status.workingSpecHash === specHash && 'Result: a template that works has failed',
  ]
}

/** Whether an undo or a pause keeps the member from leases. */
export function isWithdrawn(status: PoolStatus | undefined, member: ClusterInstance): boolean {
  const own = status?.revisions?.filter(({ specHash }) => specHash === member.status?.specHash) ?? []
  const paused = status?.pause?.revision
  if (own.length === 0 || own.some(({ number }) => number === (paused ?? status?.revision))) return false
  return own.at(-1)?.undone === true || own.some(({ number }) => number > (paused ?? Number.POSITIVE_INFINITY))
}

export function brokenPromise({ promised, instances, pool }: World, member: string): string | undefined {
  const hash = named(instances, member)?.status?.specHash
  if (promised?.never !== undefined && hash === promised.never)
    return 'Undo: a lease gets a member of the undone revision'
  const place = (wanted: string | undefined) =>
    pool?.status?.revisions?.findIndex(({ specHash }) => specHash === wanted) ?? 0
  return promised?.only && place(hash) > place(promised.only)
    ? 'Pause: a lease gets a member of a later revision'
    : undefined
}

/** The pool with the template that it should serve. */
export function asServed(pool: ClusterPool): ClusterPool {
  const { spec, status } = pool
  if (status === undefined || (status.pause ?? status.pin) === undefined) return pool
  const { template = '', restart } = revisionOf(status, status.pause?.revision) ?? {}
  return {
    ...pool,
    spec: { ...spec, cluster: { ...spec.cluster, version: template } },
    status: { ...status, restart } as PoolStatus,
  }
}

/** What an instance's reconcile reads of the revisions. */
export const revisionInputs = (pool: ClusterPool | undefined): unknown[] => {
  const { revision, restart, pin, fallback, upgrade } = pool?.status ?? {}
  return [revision, restart, pin?.from, fallback?.revision, upgrade === undefined]
}

/** Only commands can tell the earlier revisions apart. */
export function encodeRevisions(
  { config, templates, promised, now }: World,
  { status }: ClusterPool,
  instances: readonly ClusterInstance[],
): string {
  const { trial, revisions = [], revision, pin, pause, restart } = status ?? {}
  const stored = (template?: string) => templates.some(({ metadata }) => metadata.name.endsWith(`-${template}`))
  const current = revisionOf(status)
  const always = [
    current?.outcome,
    revision === 1,
    stored(current?.template),
    stored(revisions.findLast(({ worked }) => worked)?.template),
    ageOf(trial?.unstartedSince, now),
    Boolean(trial?.failure),
  ]
  if (config.commands === undefined) return always.join()
  const history = revisions.map((one) => [one.specHash, one.outcome, one.worked, one.undone, stored(one.template)])
  const hashes = instances.map((one) => one.status?.specHash)
  return [
    always,
    history,
    hashes,
    status?.currentSpecHash,
    revision,
    pin?.from,
    pin?.template,
    pause?.revision,
    restart,
    promised?.only,
    promised?.never,
  ].join()
}

const ONE = { size: 1 }
const ADDON = { ...ONE, addons: [{ name: 'shop', manifest: 'v1' }] }
const TIGHT = { scaling: scaling({ minReady: 1, maxClusters: 2, queueTimeout: '1000h' }) }

export const SMALL_REVISION_WORLDS: readonly WorldConfig[] = [
  { name: 'small-undo', spec: ONE, budget: { edits: 1, commands: 1 }, edits: ['v2'], commands: ['undo', 'pause'] },
]

export const REVISION_WORLDS: readonly WorldConfig[] = [
  { name: 'undo-leased', spec: TIGHT, budget: { edits: 1, commands: 1, claims: 1 }, edits: ['v2'], commands: ['undo'] },
  {
    name: 'undo-crash',
    spec: ADDON,
    budget: { edits: 1, commands: 1, crashes: 1 },
    edits: ['stuck'],
    commands: ['undo'],
  },
  {
    name: 'undo-cleared',
    spec: TIGHT,
    budget: { edits: 1, commands: 2 },
    edits: ['v2', 'bad'],
    commands: ['undo', 'clear'],
  },
  { name: 'undo-edited', spec: TIGHT, budget: { edits: 2, commands: 1 }, edits: ['v1', 'v2'], commands: ['undo'] },
  {
    name: 'pause-leased',
    spec: TIGHT,
    budget: { edits: 1, commands: 1, claims: 1 },
    edits: ['v2'],
    commands: ['pause'],
  },
  {
    name: 'pause-undone',
    spec: ADDON,
    budget: { edits: 1, commands: 3 },
    edits: ['v2'],
    commands: ['pause', 'resume', 'undo'],
  },
  { name: 'restart-crash', spec: ONE, budget: { commands: 1, crashes: 1 }, commands: ['restart'] },
  {
    name: 'restart-pinned',
    spec: TIGHT,
    budget: { edits: 1, commands: 2 },
    edits: ['v2'],
    commands: ['restart', 'undo', 'pause'],
  },
]
