import { expect, test } from 'vitest'
import { explore } from '../../explore/engine/explore.ts'
import { SCALE_UPGRADE_WORLDS, scaleUpgradeModel } from '../../explore/scale-upgrade/scale-upgrade-model.ts'

test.for(SCALE_UPGRADE_WORLDS)('$name: no invariant breaks, and every state leads to a clean end', async (config) => {
  const { violations, complete, converges, states } = await explore(scaleUpgradeModel(config))
  expect({ violations, complete, converges }).toEqual({ violations: [], complete: true, converges: true })
  expect(states).toBeGreaterThan(100)
})
