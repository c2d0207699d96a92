/** `kobe node maintain` with two nodes at a time, on real kubelets that serve requests. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createMaintainer, installCli, leftoversIn } from '../../support/harness/maintain-world.ts'
import { deployServices, FIRST_WORKERS, startServiceNodes } from '../../support/harness/real-nodes/services.ts'
import { DRIVER, driverEnv, PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { say } from '../../support/say.ts'

const WORKERS = [...FIRST_WORKERS, 'node5']

/**
 * The second node to begin stays off until all others are back. If Kobe waited for that node's batch, the last one would
 * never begin.
 *
 * IMPORTANT: it runs on this machine, so it may call only the harness.
 */
const PATCH = `set -e
${DRIVER} stop "$1"
if ! mkdir first 2>/dev/null && mkdir second 2>/dev/null; then
  until [ "$(wc -l <finished)" -eq ${WORKERS.length - 1} ]; do sleep 1; done
  echo "$1" >slow
fi
${DRIVER} start "$1"
echo "$1" >>finished
`

test.runIf(needs('kubectl', 'cluster'))(
  'the other nodes finish before a slow one, and no request fails',
  { timeout: 2 * PATIENCE_MS },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const { cli } = cleanup.use(await installCli())
    const bare = await startServiceNodes(cleanup, undefined, WORKERS)
    const services = cleanup.use(
      await deployServices(bare, [
        { name: 'web', kind: 'Deployment', pods: 4, startSeconds: 3 },
        { name: 'api', kind: 'Deployment', pods: 2, startSeconds: 5 },
      ]),
    )
    const user = cleanup.use(createMaintainer(cli, readFileSync(bare.cluster.kubeconfigPath, 'utf8')))
    user.write('patch.sh', PATCH)
    const nodes = WORKERS.map((name) => `--node ${name}`).join(' ')
    const line = `kobe node maintain --context prod --yes --reboots --max-unavailable 2 ${nodes} -- sh patch.sh {node}`

    const seen = await services.measure(async () => {
      const { code, output } = await user.shell(line, driverEnv(bare)).ended
      say(output)
      expect(code, output).toBe(0)
    })

    expect(user.read('finished').trim().split('\n').at(-1)).toBe(user.read('slow').trim())
    for (const { name, requests, failures } of seen) say(`${name}: ${failures.length} of ${requests} requests failed`)
    expect(seen.filter(({ requests, failures }) => requests === 0 || failures.length > 0)).toEqual([])
    expect(bare.names.map((name) => bare.machines.boots(name).length)).toEqual([1, 2, 2, 2, 2])
    expect([services.unsettled(), await leftoversIn(bare.client)]).toEqual([[], []])
  },
)
