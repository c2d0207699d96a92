/** What must hold for the result of an upgrade, a pause and an undo. It shares no code with the planners. */

import { isDeleting } from '../../../src/api/resource.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { PoolStatus } from '../../../src/api/v1alpha1/pool-status.ts'
import { digestOfGates } from '../../../src/controllers/pool/spec-inputs.ts'
import { decodeHistory } from '../../../src/controllers/pool/template-secret.ts'
import type { PoolObserved } from '../../../src/core/pool/observed.ts'
import { recordFor } from '../../../src/core/pool/revisions/restore.ts'
import { sameStatus } from '../../../src/core/status-equality.ts'
import { scaling } from '../../support/fixtures/builders.ts'
import { NEVER_WORKS } from './broken-templates.ts'
import type { WorldConfig } from './config.ts'
import { ageOf } from './encode-status.ts'
import { withSizeInForce } from './schedule.ts'
import { contentOf, gateNamed, hasBadGate, named, type World } from './world.ts'

const revisionOf = (status: PoolStatus | undefined, wanted = status?.revision) =>
  status?.revisions?.find(({ number }) => number === wanted)

const isReady = (status: PoolStatus | undefined): boolean =>
  status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true

/** No upgrade is complete before its template has worked. The digest of a template is its version. */
export function resultViolations({ pool, instances }: PoolObserved, status: PoolStatus): Array<string | false> {
  const { template = '', specHash, outcome, number } = revisionOf(status) ?? {}
  const hadMember =
    pool.status?.workingSpecHash === specHash ||
    instances.some((one) => one.status?.specHash === specHash && one.status?.readySince)
  const hasWorked = hadMember && !NEVER_WORKS.has(template) && !hasBadGate(pool.spec)
  const has = (reason: string) => status.conditions?.some((condition) => condition.reason === reason) === true
  const isStalled = status.conditions?.some(({ type }) => type === 'Stalled')
  // A pool that an earlier release has reported as Ready keeps that condition.
  const becomesReady = isReady(status) && (!isReady(pool.status) || pool.status?.trial?.first === true)
  const claimsSuccess = outcome === 'Complete' || (number !== 1 && has('UpgradeComplete'))
  return [
    claimsSuccess && !hasWorked && `Result: the upgrade to ${template} is complete before its template has worked`,
    status.workingSpecHash === specHash && !hadMember && `Result: ${template} has worked without a member`,
    outcome === 'Untried' && status.consecutiveFailures > 0 && 'Result: an upgrade is untried after a failure',
    has('UpgradeFailed') &&
      status.workingSpecHash === specHash &&
      !hasBadGate(pool.spec) &&
      'Result: a template that works has failed',
    becomesReady &&
      status.workingSpecHash === undefined &&
      outcome !== 'Untried' &&
      'Result: a pool is Ready before any template has worked',
    outcome === 'Failed' && !isStalled && !isDeleting(pool) && 'Result: a failed revision is not Stalled',
    status.pin !== undefined &&
      pool.metadata.deletionTimestamp === undefined &&
      !isStalled &&
      'Undo: a pinned pool counts as current',
  ]
}

/** Whether an undo or a pause keeps the member from leases. */
export function isWithdrawn(status: PoolStatus | undefined, member: ClusterInstance): boolean {
  const own =
    status?.revisions?.filter(
      ({ specHash, gates }) => specHash === member.status?.specHash && gates === member.status.gates,
    ) ?? []
  const paused = status?.pause?.revision
  if (own.length === 0 || own.some(({ number }) => number === (paused ?? status?.revision))) return false
  return own.at(-1)?.undone === true || own.some(({ number }) => number > (paused ?? Number.POSITIVE_INFINITY))
}

export function brokenPromise({ promised, instances, pool, clusters }: World, member: string): string | undefined {
  const { metadata, status } = named(instances, member) ?? {}
  const hash = status?.specHash
  if (promised?.neverAddon !== undefined && clusters.get(metadata?.uid ?? '')?.holds === promised.neverAddon)
    return 'Undo: a lease gets the undone addon, although its owner has neither edited nor cleared it'
  if (promised?.never !== undefined && hash === promised.never)
    return 'Undo: a lease gets a member of the undone revision'
  const place = (wanted: string | undefined) =>
    pool?.status?.revisions?.findIndex(({ specHash }) => specHash === wanted) ?? 0
  return promised?.only && place(hash) > place(promised.only)
    ? 'Pause: a lease gets a member of a later revision'
    : undefined
}

const BAD_GATE = gateNamed('never')

/** The pool with the template that it should serve. */
export function asServed({ pool: stored, shared }: World): ClusterPool | undefined {
  if (stored === undefined) return undefined
  const pool = withSizeInForce(stored)
  const { spec, status } = pool
  const withVersion = (version: string) => ({ ...spec, cluster: { ...spec.cluster, version } })
  if (status === undefined || (status.pause ?? status.pin) === undefined)
    return { ...pool, spec: withVersion(spec.cluster.version + contentOf(shared)) }
  const { template = '', restart, gates } = revisionOf(status, status.pause?.revision) ?? {}
  const readinessGates = gates === digestOfGates(BAD_GATE) ? BAD_GATE.readinessGates : []
  return { ...pool, spec: { ...withVersion(template), readinessGates }, status: { ...status, restart } as PoolStatus }
}

/** What an instance's reconcile reads of the revisions. */
export const revisionInputs = (pool: ClusterPool | undefined): unknown[] => {
  const { revision, restart, pin, fallback, upgrade, currentGates } = pool?.status ?? {}
  return [currentGates, revision, restart, pin?.from, fallback?.revision, upgrade === undefined]
}

/** Only commands can tell the earlier revisions apart. */
export function encodeRevisions(
  { config, templates, promised, shared, now }: World,
  { spec, status }: ClusterPool,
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
    Boolean(trial?.workload),
    // Whether a write of the history to the Secrets is still to come.
    templates.every((secret) => {
      const digest = secret.metadata.name.split('-').at(-1) ?? ''
      return sameStatus(decodeHistory(secret).record, recordFor(status ?? {}, digest))
    }),
  ]
  const editsGates = config.edits?.some((edit) => /gate/i.test(edit))
  if (config.commands === undefined && !editsGates) return always.join()
  const history = revisions.map((one) => [
    one.specHash,
    one.gates,
    one.outcome,
    one.worked,
    one.undone,
    stored(one.template),
  ])
  const hashes = instances.map((one) => [one.status?.specHash, one.status?.gates])
  return [
    always,
    history,
    hashes,
    status?.currentSpecHash,
    revision,
    pin?.from,
    pin?.template,
    pin?.bootstraps?.map(({ waiting }) => waiting),
    status?.currentGates,
    spec.readinessGates[0]?.name,
    contentOf(shared),
    pause?.revision,
    restart,
    promised?.only,
    promised?.never,
    promised?.neverAddon,
    promised?.endsWithShared,
  ].join()
}

const ONE = { size: 1 }
const ADDON = { ...ONE, addons: [{ name: 'shop', manifest: 'v1' }] }
const FALLBACK = { upgradePolicy: { maxSurge: 1, maxRecycling: 1, fallback: 'LastWorking' } } as const
const TIGHT = { scaling: scaling({ minReady: 1, maxClusters: 2, queueTimeout: '1000h' }) }

export const SMALL_REVISION_WORLDS: readonly WorldConfig[] = [
  { name: 'small-undo', spec: ONE, budget: { edits: 1, commands: 1 }, edits: ['v2'], commands: ['undo', 'pause'] },
  { name: 'small-gate', spec: ONE, budget: { edits: 1 }, edits: ['gate', 'badGate'] },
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
  {
    name: 'undo-shared',
    spec: { ...ADDON, ...TIGHT },
    shared: true,
    rolledOut: 'v2',
    budget: { edits: 1, commands: 1, claims: 1 },
    commands: ['undo'],
  },
  { name: 'undo-repeated', spec: TIGHT, budget: { edits: 2, commands: 2 }, edits: ['v2', 'bad'], commands: ['undo'] },
  {
    name: 'undo-resized',
    spec: ONE,
    rolledOut: 'v2',
    budget: { edits: 1, commands: 1, claims: 1 },
    edits: ['shrink'],
    commands: ['undo'],
  },
  {
    name: 'gate-undone',
    spec: ONE,
    budget: { edits: 1, commands: 1, claims: 1 },
    edits: ['gate', 'badGate'],
    commands: ['undo', 'pause'],
  },
  {
    name: 'gate-fallback',
    spec: { ...ONE, ...FALLBACK },
    budget: { edits: 1, claims: 1 },
    edits: ['gate', 'badGate'],
  },
  {
    name: 'gate-mended',
    spec: { ...ONE, ...FALLBACK },
    budget: { edits: 2 },
    edits: ['gate', 'badGate', 'noGate', 'v2'],
  },
  { name: 'gate-crash', spec: { ...ONE, ...FALLBACK }, budget: { edits: 1, crashes: 1 }, edits: ['gate', 'badGate'] },
  { name: 'gate-lagging', spec: ONE, budget: { edits: 2, lags: 1 }, edits: ['gate', 'badGate'], lagging: ['pool'] },
  {
    name: 'pause-shrunk',
    spec: { size: 2 },
    budget: { edits: 2, commands: 1 },
    edits: ['v2', 'shrink'],
    commands: ['pause'],
  },
  { name: 'held-shrunk', spec: { ...ADDON, size: 2 }, budget: { edits: 2 }, edits: ['stuck', 'bad', 'shrink'] },
  { name: 'fallback-shrunk', spec: { ...FALLBACK, size: 2 }, budget: { edits: 2 }, edits: ['bad', 'shrink'] },
  { name: 'restart-crash', spec: ONE, budget: { commands: 1, crashes: 1 }, commands: ['restart'] },
  {
    name: 'restart-pinned',
    spec: TIGHT,
    budget: { edits: 1, commands: 2 },
    edits: ['v2'],
    commands: ['restart', 'undo', 'pause'],
  },
]
