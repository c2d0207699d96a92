/** A patch that exits with 0 and leaves its node unable to start pods, on real kubelets that serve requests. */
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { createMaintainer, expectEnd, installCli, leftoversIn } from '../../support/harness/maintain-world.ts'
import {
  deployServices,
  FIRST_WORKERS,
  FIVE_SERVICES,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { say } from '../../support/say.ts'

describe.runIf(needs('kubectl', 'cluster'))('a bad patch on real workers', () => {
  test('costs one node and no request, and a corrected command finishes the run', {
    timeout: 2 * PATIENCE_MS,
  }, async () => {
    await using cleanup = new AsyncDisposableStack()
    const { cli } = cleanup.use(await installCli())
    const bare = await startServiceNodes(cleanup)
    const services = cleanup.use(await deployServices(bare, FIVE_SERVICES))
    const user = cleanup.use(createMaintainer(cli, readFileSync(bare.cluster.kubeconfigPath, 'utf8')))
    /** Edits the network settings in the node's own /run. With an MTU that no interface accepts, no sandbox can be created. */
    const patchWith = (edit: string): void => {
      for (const node of FIRST_WORKERS)
        user.script(node, `sed -i '${edit}' ${bare.machines.runFile(node, 'cni/pods.conflist')}`)
    }

    const seen = await services.measure(async () => {
      patchWith('s/"isGateway"/"mtu": 1, &/')
      const output = await expectEnd(
        user.maintain(FIRST_WORKERS.map((name) => `--node ${name}`).join(' ')),
        9,
        'FailedCreatePodSandBox',
      )
      say(output)
      expect(output).toContain('\n\nNo workload went down. Suspect: node2.\n')
      expect(user.ran()).toEqual(['node2'])
      await services.untilReady()
      expect((await leftoversIn(bare.client)).filter((one) => one.endsWith(': cordon'))).toEqual(['node2: cordon'])
      patchWith('s/"mtu": 1, //')
      say(await expectEnd(user.maintain('--resume --retry node2'), 0, '3 of 3 nodes done.'))
    })

    for (const { name, requests, failures } of seen) say(`${name}: ${failures.length} of ${requests} requests failed`)
    expect(seen.filter(({ requests, failures }) => requests === 0 || failures.length > 0)).toEqual([])
    // The order after the retry depends on where the scheduler has put the workloads that Kobe has yet to try.
    const [first, retried, ...others] = user.ran()
    expect([first, retried, others.toSorted()]).toEqual(['node2', 'node2', ['node3', 'node4']])
    expect(await leftoversIn(bare.client)).toEqual([])
  })
})
