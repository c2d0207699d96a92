/**
 * Admits new leases, with exact quotas across replicas. Concurrent requests of one principal are batched: a burst costs one
 * write of the admission record plus one per lease, and rejections cost none.
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import type { PolicyFinder } from '../../../core/access/lease-grant.ts'
import { ownerKey, ownerOf } from '../../../core/access/owner.ts'
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'
import { type Candidate, type Decision, decide } from '../../../core/lease/admission/decide.ts'
import { checkPool } from '../../../core/lease/admission/preflight.ts'
import type { LeaseRequest } from '../../../core/lease/admission/request.ts'
import { isRefusal } from '../../../core/lease/admission/request.ts'
import { requesterHash } from '../../../core/lease/admission/requester-hash.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError, toApiError } from '../../errors.ts'
import type { LeaseStore } from '../lease-store.ts'
import { type AdmissionLine, type AdmissionReading, createAdmissionLine } from './admission-line.ts'
import { type AdmissionRecords, createAdmissionRecords } from './admission-record.ts'
import { createLeaseWriter, type LeaseWriter } from './create-lease.ts'

export interface Admitted {
  readonly lease: ClusterLease
  /** False if an earlier request with the same idempotency key created it. */
  readonly created: boolean
}

export interface Admission {
  /** Rejects with `ApiError`. */
  admit(request: LeaseRequest, pool: ClusterPool | undefined): Promise<Admitted>
}

interface QueuedRequest {
  readonly candidate: Candidate
  resolve(admitted: Admitted): void
  reject(error: unknown): void
}

interface Line {
  waiting: QueuedRequest[]
  readonly memory: AdmissionLine
  running: boolean
}

type Deps = Pick<HttpDeps, 'client' | 'clock' | 'log' | 'namespace' | 'random' | 'supportsVerifiedDestroy'> & {
  readonly store: LeaseStore
  readonly findPolicy?: PolicyFinder
}

interface Round {
  readonly deps: Deps
  readonly records: AdmissionRecords
  readonly writer: LeaseWriter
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

/** Write conflicts to tolerate before asking the client to retry. */
const CONTENTION_LIMIT = 8

export function createAdmission(deps: Deps): Admission {
  const records = createAdmissionRecords(deps.client, deps.namespace, deps.findPolicy)
  const writer = createLeaseWriter(deps)
  const lines = new Map<string, Line>()

  const run = async (key: string, line: Line): Promise<void> => {
    line.running = true
    while (line.waiting.length > 0) {
      const batch = line.waiting
      line.waiting = []
      try {
        await admitBatch({ deps, records, writer, line }, key, batch)
      } catch (error) {
        const refusal = new ApiError('admission_busy', { retryAfterSeconds: 1, cause: error })
        for (const waiting of batch) waiting.reject(refusal)
      }
    }
    line.running = false
  }

  return {
    admit(request, pool) {
      const key = ownerKey(request.principal)
      if (lines.size > MAX_IDLE_PRINCIPALS) sweep(lines, deps.clock.now())
      const line: Line = lines.get(key) ?? { waiting: [], memory: createAdmissionLine(), running: false }
      lines.set(key, line)
      const candidate = candidateOf(deps, request, pool)
      const answer = new Promise<Admitted>((resolve, reject) => line.waiting.push({ candidate, resolve, reject }))
      if (!line.running) run(key, line).catch((error: unknown) => deps.log.error({ err: error }, 'admission stopped'))
      return answer
    },
  }
}

function candidateOf(deps: Deps, request: LeaseRequest, pool: ClusterPool | undefined): Candidate {
  const supportsVerifiedDestroy = deps.supportsVerifiedDestroy ?? (() => false)
  return {
    request,
    nameHex: deps.random.hex(6),
    entryId: deps.random.hex(6),
    checkPool: () => checkPool({ request, pool, now: deps.clock.now(), supportsVerifiedDestroy }),
  }
}

/** Eventually settles every request in the batch, or throws before settling any. Does not wait for the leases. */
async function admitBatch(round: Round, key: string, batch: readonly QueuedRequest[]): Promise<void> {
  const decisions = await reserve(round, key, batch)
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

/** Decides and writes the record, retrying on conflicts with other replicas. */
async function reserve(round: Round, key: string, batch: readonly QueuedRequest[]): Promise<Decision[] | undefined> {
  const { deps, line } = round
  const { store, clock } = deps
  const known = line.memory.known({ leases: store.ofRequester(key), upTo: store.knownUpTo() }, clock.now())
  const decisions = known === undefined ? undefined : decideFrom(round, known, batch)
  if (known !== undefined && decisions?.every(needsNoReading) && (await record(round, key, known, decisions))) {
    return decisions
  }
  for (let attempt = 0; attempt < CONTENTION_LIMIT; attempt += 1) {
    const reading = await read(round, key, batch)
    const exact = decideFrom(round, reading, batch)
    if (await record(round, key, reading, exact)) return exact
  }
  return undefined
}

/** Any other decision may rest on an ended lease or a stale entry. */
const needsNoReading = ({ kind }: Decision): boolean => kind === 'admitted' || kind === 'existing'

function decideFrom({ deps }: Round, { leases, open }: AdmissionReading, batch: readonly QueuedRequest[]): Decision[] {
  const candidates = batch.map(({ candidate }) => candidate)
  return decide(candidates, { leases, pending: open, now: deps.clock.now() })
}

/** Records the admissions. False on a conflict with another replica. */
async function record(
  round: Round,
  key: string,
  reading: AdmissionReading,
  decisions: readonly Decision[],
): Promise<boolean> {
  const { records, line } = round
  const admitted = decisions.flatMap((decision) => (decision.kind === 'admitted' ? [decision.entry] : []))
  if (admitted.length === 0) return true
  const written = await records.write(key, reading.record, [...reading.open, ...admitted])
  if (written === undefined) line.memory.lost()
  else line.memory.wrote(written, reading)
  return written !== undefined
}

async function read(
  { deps, records, line }: Round,
  key: string,
  batch: readonly QueuedRequest[],
): Promise<AdmissionReading> {
  const settledBefore = line.memory.settledNow()
  // IMPORTANT: the record before the list; the proof in admission-record.ts rests on this order.
  const found = await records.read(key)
  const list = await leasesOf(deps, key, batch)
  return line.memory.fresh(found, list, { settledBefore, now: deps.clock.now() })
}

async function leasesOf(deps: Deps, key: string, batch: readonly QueuedRequest[]) {
  const identity = batch[0]?.candidate.request.principal.identity ?? ''
  const hash = requesterHash(identity)
  const labelSelector = `${Label.requesterHash}=${hash}`
  const { items, resourceVersion } = await deps.client.list(CLUSTER_LEASES, {
    namespace: deps.namespace,
    labelSelector,
  })
  // Leases created with kubectl under a policy's name count too, and lack the label.
  const others = deps.store.ofRequester(key).filter(({ metadata }) => metadata.labels?.[Label.requesterHash] !== hash)
  return { items: [...items.filter((lease) => ownerOf(lease) === key), ...others], resourceVersion }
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
