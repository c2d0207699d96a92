/**
 * Reserves slots of a caller's lease quota in advance when the caller sends many requests, so that most of them need no
 * write of the admission record. A spare slot is an entry of the record without a lease name. Every replica counts it
 * against the quota until it is used or given back, so the quota is never exceeded.
 * If a replica crashes, the caller cannot use the slots that the replica has reserved for up to a minute.
 */
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'

/** How long a reserved slot can be used. After that, unused slots are given back. */
export const SPARE_SLOT_MS = 2_000
/** Requests that follow each other within this time form a streak. */
const STREAK_GAP_MS = 500
/**
 * The shortest streak of requests for which slots are reserved. For a shorter one, giving them back would cost more
 * writes than they save.
 */
const MIN_STREAK = 4
const MAX_SLOTS = 64
/**
 * The largest fraction of a caller's free quota that is reserved. It is small because the slots of a replica that
 * crashes keep counting for a minute.
 */
const MAX_SHARE = 0.25

/** Reports whether an entry is a spare slot that is so recent that the replica that reserved it may still give it back. */
export const mayBeReturned = ({ lease, at }: AdmissionEntry, now: number): boolean =>
  lease === '' && Math.abs(now - at) < 2 * SPARE_SLOT_MS

export class SpareSlots {
  #slots: AdmissionEntry[] = []
  #cap = 0
  #streak = 0
  #requestedAt = 0

  get size(): number {
    return this.#slots.length
  }

  countRequest(now: number): void {
    this.#streak = now - this.#requestedAt < STREAK_GAP_MS ? this.#streak + 1 : 1
    this.#requestedAt = now
  }

  /** Returns the spare slots to add to the admission record. `room` is how many more leases the caller may have. */
  plan(room: number, now: number, newId: () => string): AdmissionEntry[] {
    const wanted = this.#streak < MIN_STREAK ? 0 : Math.min(MAX_SLOTS, 2 * this.#streak, room * MAX_SHARE)
    return Array.from({ length: wanted < MIN_STREAK ? 0 : wanted }, () => ({ id: newId(), lease: '', at: now }))
  }

  /** Makes `slots` available, once they have been written to the admission record. `cap` is the quota that they were checked against. */
  reserved(slots: readonly AdmissionEntry[], cap: number): void {
    this.#slots = [...slots]
    this.#cap = cap
  }

  /** Takes one slot. Returns undefined if none is left, or if the slots are too old or were reserved under another quota than `cap`. */
  take(cap: number, now: number): AdmissionEntry | undefined {
    const isUsable = cap === this.#cap && now - (this.#slots[0]?.at ?? 0) < SPARE_SLOT_MS
    return isUsable ? this.#slots.pop() : undefined
  }

  /** Removes the unused slots and returns them to the caller of this method. */
  release(): AdmissionEntry[] {
    return this.#slots.splice(0)
  }
}
