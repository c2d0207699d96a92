import { expect, test } from 'vitest'
import { toVersion } from '../../explore/pools/disturbances.ts'
import { filledPool } from '../../explore/sequences/timed-world.ts'
import { MINUTE } from '../../support/fixtures/builders.ts'

test.for([1, 2, 3, 4, 5, 6, 7, 8])(
  'size %i: Ready never falls below the floor, and every member is replaced or the pool says why not',
  async (size) => {
    for (const maxSurge of [0, 1, 2]) {
      for (let floor = 0; floor <= size; floor += 1) {
        const name = `surge ${maxSurge}, floor ${floor}`
        const upgradePolicy = { maxRecycling: 1, maxSurge, minReadyDuringUpgrade: floor }
        const world = await filledPool({ size, upgradePolicy })
        world.edit(toVersion('v2'))
        const { leastReady } = await world.advance(10 * MINUTE)
        expect(leastReady, name).toBeGreaterThanOrEqual(floor)
        const stalled = world.status.conditions?.some(({ reason }) => reason === 'FloorNeverSatisfied') ?? false
        expect(stalled, name).toBe(maxSurge === 0 && floor === size)
        expect(world.versions('ready'), name).toEqual(Array(size).fill(stalled ? 'v1' : 'v2'))
        if (maxSurge > 0) expect(leastReady, name).toBeGreaterThan(0)
      }
    }
  },
)
