/** Decides a batch of one caller's lease requests, and reserves their quota in the caller's admission record. */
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
  /** The `ownerKey` of the caller whose requests are being decided. */
  readonly key: string
  readonly line: { readonly memory: AdmissionLine; readonly spares: SpareSlots; readonly hasSlotsToReturn: boolean }
}

/** The number of write conflicts after which the client is asked to retry. */
const CONTENTION_LIMIT = 8

/**
 * Decides each request of a batch and writes the admission record, retrying on conflicts with other replicas. Returns
 * undefined after too many conflicts.
 */
export async function reserve(round: Reserving, batch: readonly Candidate[]): Promise<Decision[] | undefined> {
  const { deps, key, line } = round
  const { store, clock } = deps
  const known = line.memory.known({ leases: store.ofRequester(key), upTo: store.knownUpTo() }, clock.now())
  const decisions = known === undefined ? undefined : decideFrom(round, known, batch)
  if (known !== undefined && decisions?.every(needsNoReading) && (await record(round, known, batch, decisions))) {
    return decisions
  }
  for (let conflicts = 0; conflicts < CONTENTION_LIMIT;) {
    const reading = await read(round)
    const exact = decideFrom(round, reading, batch)
    // The quota looks full, but it includes slots that another replica has reserved and is about to use or give back.
    // Wait for that before refusing the request.
    if (exact.some(isOverQuota) && reading.open.some((entry) => mayBeReturned(entry, clock.now())))
      await clock.after(SPARE_SLOT_MS / 8)
    else if (await record(round, reading, batch, exact)) return exact
    else conflicts += 1
  }
  return undefined
}

const isOverQuota = (decision: Decision): boolean =>
  decision.kind === 'refused' && decision.refusal.reason === 'quota_exhausted'

/**
 * Reports whether a decision may be made from cached state. Any other decision, such as a refusal, might rest on a
 * lease that has already ended or on a stale entry of the admission record.
 */
const needsNoReading = ({ kind }: Decision): boolean => kind === 'admitted' || kind === 'existing'

function decideFrom({ deps }: Reserving, { leases, open }: AdmissionReading, batch: readonly Candidate[]): Decision[] {
  return decide(batch, { leases, pending: open, now: deps.clock.now() })
}

/**
 * Writes the admitted leases to the admission record, with spare quota slots for later requests. Returns false if
 * another replica wrote first.
 */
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
  // IMPORTANT: read the record before listing the leases. In the other order, a lease could be created and leave the
  // record between the two reads, and so not be counted.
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
  // Leases that were created with kubectl in this caller's name count too. They lack the label, so they are taken from the cache.
  const others = deps.store.ofRequester(key).filter(({ metadata }) => metadata.labels?.[Label.requesterHash] !== hash)
  return { items: [...items.filter((lease) => ownerOf(lease) === key), ...others], resourceVersion }
}
