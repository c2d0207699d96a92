/**
 * Quota slots that a replica reserves in advance for a principal that sends many requests, so that most of them need no write of
 * the admission record. A spare slot is an entry without a lease name. Every replica counts it against the quota until it is used
 * or returned, so the quota is never exceeded.
 */
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'

/** How long a slot can be used. Unused slots are then returned. */
export const SPARE_SLOT_MS = 2_000
/** Requests that follow each other within this time form a streak. */
const STREAK_GAP_MS = 500
/** For shorter streaks, returning the slots would cost more writes than they save. */
const MIN_STREAK = 4
const MAX_SLOTS = 64
/** The slots of a replica that crashes count for another minute, so they take only a small part of the free quota. */
const MAX_SHARE = 0.25

/** Whether another replica may still return this entry. */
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

  /** Returns the entries to reserve, given how many more leases the principal may have. */
  plan(room: number, now: number, newId: () => string): AdmissionEntry[] {
    const wanted = this.#streak < MIN_STREAK ? 0 : Math.min(MAX_SLOTS, 2 * this.#streak, room * MAX_SHARE)
    return Array.from({ length: wanted < MIN_STREAK ? 0 : wanted }, () => ({ id: newId(), lease: '', at: now }))
  }

  /** Call when the record holds the entries. `cap` is the quota that they were checked against. */
  reserved(slots: readonly AdmissionEntry[], cap: number): void {
    this.#slots = [...slots]
    this.#cap = cap
  }

  /** Returns undefined if no slot is left, or if the slots are too old or were reserved under another quota. */
  take(cap: number, now: number): AdmissionEntry | undefined {
    const isUsable = cap === this.#cap && now - (this.#slots[0]?.at ?? 0) < SPARE_SLOT_MS
    return isUsable ? this.#slots.pop() : undefined
  }

  /** Gives up the unused slots and returns them. */
  release(): AdmissionEntry[] {
    return this.#slots.splice(0)
  }
}
