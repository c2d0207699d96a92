import { earliest } from '../base/earliest.ts'

/** Returns the delay until the earliest of these times that is still in the future. */
export function requeueAt(now: number, moments: readonly (number | undefined)[]): number | undefined {
  const next = earliest(...moments.filter((moment) => moment !== undefined && moment > now))
  return next === undefined ? undefined : next - now
}
