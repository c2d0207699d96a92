/** Detects upgrade policies under which no outdated member can ever be replaced without going below `minReadyDuringUpgrade` (the floor). */
import type { PoolFacts } from './facts.ts'

/**
 * Returns why no member can be replaced without going below `minReadyDuringUpgrade`, and what to change. It returns
 * undefined if an upgrade can proceed.
 */
export function whyFloorUnreachable({ options }: PoolFacts): string | undefined {
  const { warm, ceiling, floor, maxSurge } = options
  // This is the largest possible number of members above the warm target. The pool's member limit can allow fewer than `maxSurge`.
  const room = Math.min(maxSurge, Math.max(0, ceiling - warm))
  if (warm === 0 || floor < warm + room) return undefined
  const surge =
    room < maxSurge
      ? `maxSurge is ${maxSurge}, of which ${room} fit under the pool's limit of ${ceiling},`
      : `maxSurge is ${maxSurge}`
  const raise = room < maxSurge ? 'maxClusters' : 'maxSurge'
  return `${surge} and minReadyDuringUpgrade (${floor}) is not below the desired number of Ready members (${warm}); raise ${raise} or lower minReadyDuringUpgrade`
}
