import { earliest } from '../base/earliest.ts'

/** When to look again: the earliest of several moments that lie ahead. */
export function requeueAt(now: number, moments: readonly (number | undefined)[]): number | undefined {
  const next = earliest(...moments.filter((moment) => moment !== undefined && moment > now))
  return next === undefined ? undefined : next - now
}
