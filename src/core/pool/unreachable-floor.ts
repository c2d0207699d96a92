/** Detects upgrade policies under which no outdated member can be replaced without violating the floor. */
import type { PoolFacts } from './facts.ts'

/** Returns why the floor is unreachable and what to change, or undefined if an upgrade can proceed. */
export function whyFloorUnreachable({ options }: PoolFacts): string | undefined {
  const { warm, ceiling, floor, maxSurge } = options
  // The largest possible number of members above the warm target. The ceiling can be a tighter limit than `maxSurge`.
  const room = Math.min(maxSurge, Math.max(0, ceiling - warm))
  if (warm === 0 || floor < warm + room) return undefined
  const surge =
    room < maxSurge
      ? `maxSurge is ${maxSurge}, of which ${room} fit under the pool's limit of ${ceiling},`
      : `maxSurge is ${maxSurge}`
  const raise = room < maxSurge ? 'maxClusters' : 'maxSurge'
  return `${surge} and the floor (${floor}) is not below the warm target (${warm}); raise ${raise} or lower minReadyDuringUpgrade`
}
