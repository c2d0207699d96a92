/** Decides a batch of one principal's requests, and reserves their quota in the admission record. */
import { Label } from '../../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import { ownerOf } from '../../../core/access/owner.ts'
import { type Candidate, type Decision, decide } from '../../../core/lease/admission/decide.ts'
import { requesterHash } from '../../../core/lease/admission/requester-hash.ts'
import { isActive } from '../../../core/lease/lease-state.ts'
import type { HttpDeps } from '../../deps.ts'
import type { LeaseStore } from '../lease-store.ts'
import type { AdmissionLine, AdmissionReading } from './admission-line.ts'
import type { AdmissionRecords } from './admission-record.ts'
import { mayBeReturned, SPARE_SLOT_MS, type SpareSlots } from './spare-slots.ts'

interface Reserving {
  readonly deps: Pick<HttpDeps, 'client' | 'clock' | 'namespace' | 'random'> & { readonly store: LeaseStore }
  readonly records: AdmissionRecords
  /** The principal's `ownerKey`. */
  readonly key: string
  readonly line: { readonly memory: AdmissionLine; readonly spares: SpareSlots; readonly hasSlotsToReturn: boolean }
}

/** Write conflicts to tolerate before asking the client to retry. */
const CONTENTION_LIMIT = 8

/** Decides and writes the record, retrying on conflicts with other replicas. */
export async function reserve(round: Reserving, batch: readonly Candidate[]): Promise<Decision[] | undefined> {
  const { deps, key, line } = round
  const { store, clock } = deps
  const known = line.memory.known({ leases: store.ofRequester(key), upTo: store.knownUpTo() }, clock.now())
  const decisions = known === undefined ? undefined : decideFrom(round, known, batch)
  if (known !== undefined && decisions?.every(needsNoReading) && (await record(round, known, batch, decisions))) {
    return decisions
  }
  for (let conflicts = 0; conflicts < CONTENTION_LIMIT; ) {
    const reading = await read(round)
    const exact = decideFrom(round, reading, batch)
    // The spare slots of another replica are about to be used or returned. Only then is it known whether the quota is full.
    if (exact.some(isOverQuota) && reading.open.some((entry) => mayBeReturned(entry, clock.now())))
      await clock.after(SPARE_SLOT_MS / 8)
    else if (await record(round, reading, batch, exact)) return exact
    else conflicts += 1
  }
  return undefined
}

const isOverQuota = (decision: Decision): boolean =>
  decision.kind === 'refused' && decision.refusal.reason === 'quota_exhausted'

/** Any other decision may rest on an ended lease or a stale entry. */
const needsNoReading = ({ kind }: Decision): boolean => kind === 'admitted' || kind === 'existing'

function decideFrom({ deps }: Reserving, { leases, open }: AdmissionReading, batch: readonly Candidate[]): Decision[] {
  return decide(batch, { leases, pending: open, now: deps.clock.now() })
}

/** Records the admissions and reserves spare slots. Returns false on a conflict with another replica. */
async function record(
  round: Reserving,
  reading: AdmissionReading,
  batch: readonly Candidate[],
  decisions: readonly Decision[],
): Promise<boolean> {
  const { deps, records, key, line } = round
  const admitted = decisions.flatMap((decision) => (decision.kind === 'admitted' ? [decision.entry] : []))
  if (admitted.length === 0 && !line.hasSlotsToReturn) return true
  const entries = [...reading.open, ...admitted]
  const cap = batch[0]?.request.principal.rule.maxConcurrentLeases ?? 0
  const room = cap - entries.length - reading.leases.filter(isActive).length
  const spares = line.spares.plan(room, deps.clock.now(), () => deps.random.hex(6))
  const written = await records.write(key, reading.record, [...entries, ...spares])
  if (written === undefined) {
    line.memory.lost()
    return false
  }
  line.memory.wrote(written, reading)
  line.spares.reserved(spares, cap)
  return true
}

async function read({ deps, records, key, line }: Reserving): Promise<AdmissionReading> {
  const settledBefore = line.memory.settledNow()
  // IMPORTANT: the record before the list; the proof in admission-record.ts rests on this order.
  const found = await records.read(key)
  const list = await leasesOf(deps, key)
  return line.memory.fresh(found, list, { settledBefore, now: deps.clock.now() })
}

async function leasesOf(deps: Reserving['deps'], key: string) {
  const identity = key.slice(key.indexOf('/') + 1)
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
