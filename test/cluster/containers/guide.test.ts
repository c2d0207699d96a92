/** The one case of `--containers` in CI. `test/release/containers` has the others, and Podman. */

import { expect, test } from 'vitest'
import { nodeKubernetes } from '../../../scripts/node-image/build-inputs.ts'
import { startEngineWorld } from '../../support/harness/engine-world.ts'
import { sectionOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'

test.runIf(needs('docker'))(
  'the guide passes its test, the kubelet has the version of its image, and nothing is left',
  { timeout: 400_000 },
  async () => {
    await using world = await startEngineWorld('docker')
    const before = await world.inventory()
    await world.follow(sectionOf('docs/guides/run-your-image.md', 'Test the image in a temporary cluster'))
    const kubelet = await world.sh(
      'kobe with-lease --local --containers -- kubectl get nodes -o jsonpath={..kubeletVersion}',
    )
    expect(kubelet).toBe(nodeKubernetes())
    expect(await world.inventory()).toBe(before)
  },
)
