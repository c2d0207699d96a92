/** Backend vkobe by the chart and the image. All parts share the installation. test/release/backends/vkobe has the rest. */
import { afterAll, beforeAll, beforeEach, describe } from 'vitest'
import { CONTROL_PLANES, startVkobeWorld, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { needs } from '../../../support/needs.ts'
import { isolationTests } from './isolation.ts'
import { leaseTests } from './lease.ts'
import { netTests } from './net.ts'
import { podTests } from './pods.ts'

describe.runIf(needs('kubectl', 'any-cluster', 'control-plane-images', 'image'))('vkobe', { timeout: TEST_MS }, () => {
  let started: VkobeWorld
  const world = (): VkobeWorld => started

  beforeAll(async () => {
    started = await startVkobeWorld({ nodes: 2 })
  }, TEST_MS)
  beforeEach(({ onTestFailed }) => onTestFailed(() => started.report()))
  afterAll(() => started?.dispose(), TEST_MS)

  describe.each(CONTROL_PLANES)('with the control plane %s', (controlPlane) => {
    leaseTests(world, controlPlane)
    podTests(world, controlPlane)
    netTests(world, controlPlane)
    isolationTests(world, controlPlane)
  })
})
