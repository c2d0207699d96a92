/** Backend vkobe on a real cluster of three nodes, by the chart. All parts share the cluster and the installation. */

import { afterAll, beforeAll, beforeEach, describe } from 'vitest'
import { ensureLaterImage } from '../../../support/harness/images.ts'
import { CONTROL_PLANES, startVkobeWorld, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { needs } from '../../../support/needs.ts'
import { contractTests } from './contract.ts'
import { controlPlaneTests } from './control-plane.ts'
import { dataTests } from './data.ts'
import { guideTests } from './guide.ts'
import { hostNodeTests } from './host-nodes.ts'
import { poolTests } from './pools.ts'

describe.runIf(needs('kubectl', 'any-cluster', 'control-plane-images', 'image'))('vkobe', { timeout: TEST_MS }, () => {
  const ownsNodes = needs('cluster')
  let started: VkobeWorld
  const world = (): VkobeWorld => started

  beforeAll(async () => {
    started = await startVkobeWorld({ images: [ensureLaterImage('next')] })
  }, TEST_MS)
  beforeEach(({ onTestFailed }) => onTestFailed(() => started.report()))
  afterAll(() => started?.dispose(), TEST_MS)

  describe.each(CONTROL_PLANES)('with the control plane %s', (controlPlane) => {
    controlPlaneTests(world, controlPlane)
    contractTests(world, controlPlane, ownsNodes)
    dataTests(world, controlPlane)
  })
  hostNodeTests(world, ownsNodes)
  guideTests(world)
  // These come last, because they upgrade the chart.
  poolTests(world, ownsNodes)
})
