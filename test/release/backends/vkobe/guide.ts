/** Runs the commands of the guide as they are printed. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { withOwnNames } from '../../../support/harness/given-cluster.ts'
import { blocksOf, commandsIn, expectPrinted, isCommands } from '../../../support/harness/manual.ts'
import { onTestedKubernetes } from '../../../support/harness/tested-version.ts'
import { TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { KUBECTL, ok, ROOT } from '../../../support/run.ts'

export function guideTests(world: () => VkobeWorld): void {
  it('gets a ready pool with the commands of the guide', async () => {
    const block = blocksOf('docs/guides/vkobe.md').find(isCommands)!
    const env = { KUBECONFIG: world().cluster.kubeconfigPath, PATH: `${dirname(KUBECTL)}:${process.env['PATH']}` }
    onTestFinished(() => world().removePool('ci-vkobe'), TEST_MS)
    const [cwd, example] = [world().kobe.dir, 'examples/pool-vkobe.yaml']
    mkdirSync(join(cwd, 'examples'))
    writeFileSync(join(cwd, example), onTestedKubernetes(withOwnNames(readFileSync(join(ROOT, example), 'utf8'))))
    const script = withOwnNames(commandsIn(block).join('\n'))
    expectPrinted(block, await ok('bash', ['-ec', script], { cwd, env, timeoutMs: TEST_MS }))
    expect(await world().ready('ci-vkobe')).toHaveLength(1)
  })
}
