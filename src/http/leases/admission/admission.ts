/**
 * Admits new leases under each caller's quota, which is exact across replicas. Concurrent requests of one caller are
 * batched: a burst costs one write of the caller's admission record plus one write per lease, and rejected requests
 * cost no write. A steady stream of requests uses quota that was reserved in advance (spare slots).
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import type { PolicyFinder } from '../../../core/access/lease-grant.ts'
import { ownerKey } from '../../../core/access/owner.ts'
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'
import { type Candidate, type Decision, nameFor } from '../../../core/lease/admission/decide.ts'
import { checkPool } from '../../../core/lease/admission/preflight.ts'
import type { LeaseRequest } from '../../../core/lease/admission/request.ts'
import { isRefusal } from '../../../core/lease/admission/request.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError, toApiError } from '../../errors.ts'
import type { LeaseStore } from '../lease-store.ts'
import { type AdmissionLine, createAdmissionLine } from './admission-line.ts'
import { type AdmissionRecords, createAdmissionRecords } from './admission-record.ts'
import { createLeaseWriter, type LeaseWriter } from './create-lease.ts'
import { reserve } from './reserve.ts'
import { SPARE_SLOT_MS, SpareSlots } from './spare-slots.ts'

export interface Admitted {
  readonly lease: ClusterLease
  /** False if the lease was created by an earlier request with the same idempotency key. */
  readonly created: boolean
}

export interface Admission {
  /** Checks a request against the pool and the caller's quota, and creates its lease. @throws ApiError if the request is refused. */
  admit(request: LeaseRequest, pool: ClusterPool | undefined): Promise<Admitted>
  /** Gives back the quota that this replica has reserved but not used, and waits at most a second for those writes. */
  close(): Promise<void>
}

interface QueuedRequest {
  readonly candidate: Candidate
  resolve(admitted: Admitted): void
  reject(error: unknown): void
}

interface Line {
  waiting: QueuedRequest[]
  readonly memory: AdmissionLine
  readonly spares: SpareSlots
  /** True if the admission record still lists reserved quota slots that this replica has given up, and so must be rewritten. */
  hasSlotsToReturn: boolean
  cancelReturn?: () => void
  running: boolean
}

type Deps = Pick<
  HttpDeps,
  'client' | 'clock' | 'log' | 'namespace' | 'random' | 'supportsVerifiedDestroy' | 'supportsFork'
> & {
  readonly store: LeaseStore
  readonly findPolicy?: PolicyFinder
  /** Returns the pools that a caller may use, so that one can be suggested when the requested pool does not exist. */
  readonly poolsOf?: (principal: LeaseRequest['principal']) => readonly ClusterPool[]
}

interface Round {
  readonly deps: Deps
  readonly records: AdmissionRecords
  readonly writer: LeaseWriter
  readonly key: string
  readonly line: Line
}

/** The number of callers in memory above which the state of idle callers is evicted. */
const MAX_IDLE_PRINCIPALS = 1_000

function sweep(lines: Map<string, Line>, now: number): void {
  for (const [key, line] of lines) {
    const idle = !line.running && line.waiting.length === 0
    if (idle && line.memory.isSpent(now)) lines.delete(key)
  }
}

export function createAdmission(deps: Deps): Admission {
  const records = createAdmissionRecords(deps.client, deps.namespace, deps.findPolicy)
  const writer = createLeaseWriter(deps)
  const lines = new Map<string, Line>()

  return {
    admit(request, pool) {
      const key = ownerKey(request.principal)
      if (lines.size > MAX_IDLE_PRINCIPALS) sweep(lines, deps.clock.now())
      const line = lines.getOrInsertComputed(key, () => newLine(deps.store))
      line.spares.countRequest(deps.clock.now())
      const candidate = candidateOf(deps, request, pool)
      const answer = new Promise<Admitted>((resolve, reject) => line.waiting.push({ candidate, resolve, reject }))
      inBackground(deps, run({ deps, records, writer, key, line }))
      return answer
    },
    async close() {
      const done = new AbortController()
      const returned = Promise.all([...lines].map(([key, line]) => returnSlots({ deps, records, writer, key, line })))
      await Promise.race([returned, deps.clock.after(1_000, done.signal)])
      done.abort()
    },
  }
}

function newLine(store: LeaseStore): Line {
  const memory = createAdmissionLine(store.wasDeleted)
  return { waiting: [], memory, spares: new SpareSlots(), hasSlotsToReturn: false, running: false }
}

async function returnSlots(round: Round): Promise<void> {
  releaseSpareSlots(round)
  await run(round)
}

async function run(round: Round): Promise<void> {
  const { deps, line } = round
  if (line.running) return
  line.running = true
  while (line.waiting.length > 0 || line.hasSlotsToReturn) {
    const batch = line.waiting.splice(0).filter((waiting) => !admitToSpareSlot(round, waiting))
    if (batch.length === 0 && !line.hasSlotsToReturn) break
    releaseSpareSlots(round)
    await admitBatch(round, batch).catch((cause: unknown) => {
      if (batch.length === 0) deps.log.warn({ err: cause }, 'cannot return unused quota; it is free again in a minute')
      for (const waiting of batch) waiting.reject(new ApiError('admission_busy', { retryAfterSeconds: 1, cause }))
    })
    line.hasSlotsToReturn = false
    if (line.spares.size > 0)
      line.cancelReturn = deps.clock.setTimer(SPARE_SLOT_MS, () => inBackground(deps, returnSlots(round)))
  }
  line.running = false
}

function inBackground({ log }: Deps, work: Promise<void>): void {
  work.catch((err: unknown) => log.error({ err }, 'admission stopped'))
}

/**
 * Admits a request with a quota slot that was reserved earlier, and reports whether it did. It does not if no slot is
 * left, or if the request needs more than a quota check, for example because it has an alias or repeats an earlier
 * request.
 */
function admitToSpareSlot(round: Round, { candidate, resolve, reject }: QueuedRequest): boolean {
  const { deps, line } = round
  const { request } = candidate
  const lease = nameFor(candidate)
  if (request.alias !== undefined || request.cleanupMode === 'VerifiedDestroy' || deps.store.peek(lease)) return false
  const pool = candidate.checkPool()
  if (isRefusal(pool)) return false
  const slot = line.spares.take(request.principal.rule.maxConcurrentLeases, deps.clock.now())
  if (slot !== undefined) create(round, request, { entry: { ...slot, lease }, pool }).then(resolve, reject)
  return slot !== undefined
}

/**
 * Gives up this replica's unused quota slots. They stop counting here at once, and on other replicas after the next
 * write of the admission record.
 */
function releaseSpareSlots({ deps, line }: Round): void {
  line.cancelReturn?.()
  for (const { id } of line.spares.release()) {
    line.memory.settle(id, { at: deps.clock.now() })
    line.hasSlotsToReturn = true
  }
}

function candidateOf(deps: Deps, request: LeaseRequest, pool: ClusterPool | undefined): Candidate {
  const supportsVerifiedDestroy = deps.supportsVerifiedDestroy ?? (() => false)
  const usablePools = () => deps.poolsOf?.(request.principal).map(({ metadata }) => metadata.name) ?? []
  return {
    request,
    nameHex: deps.random.hex(6),
    entryId: deps.random.hex(6),
    checkPool: () =>
      checkPool({
        request,
        pool,
        now: deps.clock.now(),
        usablePools,
        poolLeases: () => deps.store.ofPool(request.pool),
        supportsVerifiedDestroy,
        supportsFork: deps.supportsFork,
      }),
  }
}

/**
 * Decides a batch of requests and starts creating their leases, without waiting for that. Either every request's
 * promise settles eventually, or this function throws before settling any.
 */
async function admitBatch(round: Round, batch: readonly QueuedRequest[]): Promise<void> {
  const decisions = await reserve(
    round,
    batch.map(({ candidate }) => candidate),
  )
  if (decisions === undefined) {
    const error = new ApiError('admission_busy', {
      retryAfterSeconds: 1,
      detail: 'Other requests of yours are being admitted',
    })
    for (const waiting of batch) waiting.reject(error)
    return
  }
  for (const [index, { candidate, resolve, reject }] of batch.entries()) {
    const decision = decisions[index]
    if (decision !== undefined) outcomeOf(round, candidate, decision).then(resolve, reject)
  }
}

async function outcomeOf(round: Round, candidate: Candidate, decision: Decision): Promise<Admitted> {
  switch (decision.kind) {
    case 'refused':
      throw toApiError(decision.refusal)
    case 'existing':
      return { lease: decision.lease, created: false }
    case 'sameAs': {
      const lease = await round.writer.waitFor(decision.entry.lease, candidate.request)
      return lease === undefined ? await takeOver(round, candidate, decision.entry) : { lease, created: false }
    }
    case 'admitted':
      return await create(round, candidate.request, decision)
  }
}

/**
 * Creates a lease that another replica has admitted but not created, because it is dead or slow. This is safe because
 * the quota is already reserved under the lease's name: if both replicas create it, the API server keeps one and both
 * return that.
 */
async function takeOver(
  round: Round,
  { request, checkPool: check }: Candidate,
  entry: AdmissionEntry,
): Promise<Admitted> {
  const pool = check()
  if (isRefusal(pool)) throw toApiError(pool)
  return await create(round, request, { entry, pool })
}

async function create(
  { deps, writer, line }: Round,
  request: LeaseRequest,
  { entry, pool }: Pick<Extract<Decision, { kind: 'admitted' }>, 'entry' | 'pool'>,
): Promise<Admitted> {
  const { namespace, clock } = deps
  const outcome = await writer.create({ request, pool, name: entry.lease, namespace, admissionId: entry.id })
  const version = outcome.kind === 'there' ? outcome.lease.metadata.resourceVersion : undefined
  if (outcome.certain) line.memory.settle(entry.id, { at: clock.now(), version })
  if (outcome.kind === 'failed') throw outcome.error
  return { lease: outcome.lease, created: outcome.created }
}
