/** The one case of `--containers` in CI. `test/release/containers` has the others, and Podman. */
import { expect, test } from 'vitest'
import { startEngineWorld } from '../../support/harness/engine-world.ts'
import { sectionOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'

test.runIf(needs('docker'))('the guide passes its test, and leaves nothing', { timeout: 400_000 }, async () => {
  await using world = await startEngineWorld('docker')
  const before = await world.inventory()
  await world.follow(sectionOf('docs/guides/run-your-image.md', 'Test the image in a temporary cluster'))
  expect(await world.inventory()).toBe(before)
})
