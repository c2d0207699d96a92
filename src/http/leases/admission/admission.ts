/**
 * Admits new leases, with exact quotas across replicas. Concurrent requests of one principal are batched: a burst costs one
 * write of the admission record plus one per lease, and rejections cost none. A steady stream of requests uses spare slots.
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
  /** False if an earlier request with the same idempotency key created it. */
  readonly created: boolean
}

export interface Admission {
  /** Rejects with `ApiError`. */
  admit(request: LeaseRequest, pool: ClusterPool | undefined): Promise<Admitted>
  /** Returns the unused spare slots, and waits at most a second for that. */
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
  /** The record lists spare slots that this replica has given up. */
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
  /** For suggesting a name when the requested pool does not exist. */
  readonly poolsOf?: (principal: LeaseRequest['principal']) => readonly ClusterPool[]
}

interface Round {
  readonly deps: Deps
  readonly records: AdmissionRecords
  readonly writer: LeaseWriter
  readonly key: string
  readonly line: Line
}

/** Above this many principals, idle ones are evicted. */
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
      const line = lines.get(key) ?? newLine(deps.store)
      lines.set(key, line)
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

/** Returns false for a request that needs more than a quota check, such as one with an alias or a repeated one. */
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

/** The slots stop counting here at once, and on other replicas after the next write of the record. */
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
        supportsVerifiedDestroy,
        supportsFork: deps.supportsFork,
      }),
  }
}

/** Eventually settles every request in the batch, or throws before settling any. Does not wait for the leases. */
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
 * The replica that admitted this request is dead or slow. The slot is reserved for this name, so creating the lease here is
 * safe: if both do, the API server keeps one and both return it.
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
