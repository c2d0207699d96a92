/** Two `kobe operator` processes on different nodes of the cluster that they manage. The tests run in order. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { OPERATOR_NAME } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { ensureLocalAdmin } from '../../../src/cli/local-kobe/seed.ts'
import type { RolloutPlan } from '../../../src/cli/nodes/plan-table.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { type ScriptedServer, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { bindLocalVolume, holdDrain, untilOperationSays } from '../../support/fixtures/demo-workloads.ts'
import { PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { NAMESPACE, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'
import { NODE, ROOT, run, start, until } from '../../support/run.ts'

const BIN = join(ROOT, 'bin/kobe.js')

/** A replica finds its pod by its host name, which only a container could really change. */
const withHostname = (name: string): string =>
  `--import=data:text/javascript,import os from "node:os"; import module from "node:module"; os.hostname = () => "${name}"; module.syncBuiltinESMExports()`

describe('two replicas', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: NodesWorld
  let shop: ScriptedServer
  let shopStatus = 200
  let leader: Awaited<ReturnType<typeof startReplica>>
  let follower: typeof leader

  async function startReplica(cwd: string, nodeName: string) {
    const name = `kobe-on-${nodeName}`
    const spec = { nodeName, containers: [{ name: 'operator', image: 'kobe' }] }
    await world.client.create(PODS, { metadata: { name, namespace: NAMESPACE }, spec })
    const token = await ensureLocalAdmin(world.client, NAMESPACE)
    const args = 'operator --kubeconfig host --http-port 0 --https-port 0 --no-install-crds'.split(' ')
    const operator = start(NODE, [withHostname(name), BIN, ...args], {
      cwd,
      env: { HOME: cwd, KOBE_NODE_NAME: nodeName },
    })
    const kill = async () => {
      operator.child.kill('SIGKILL')
      await operator.exited
    }
    cleanup.defer(kill)
    const endpoint = await until(`${name} serves`, () => /"http":"([^"]+)"/.exec(operator.output())?.[1])
    const env = { HOME: cwd, XDG_CONFIG_HOME: cwd, KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token, NO_COLOR: '1' }
    const cli = (line: string) => run(NODE, [BIN, ...line.split(' ')], { cwd, env, timeoutMs: PATIENCE_MS })
    return { kill, cli }
  }

  beforeAll(async () => {
    world = cleanup.use(await startNodesWorld({ size: { control: 1, workers: 5, etcd: 0 } }))
    shop = cleanup.use(await startScriptedServer((_, response) => response.writeHead(shopStatus).end()))
    const cwd = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-replicas-')), (it) => rmSync(it, { recursive: true }))
    writeFileSync(join(cwd, 'host'), world.kubeconfig)
    leader = await startReplica(cwd, 'worker-1')
    await world.settled()
    follower = await startReplica(cwd, 'worker-2')
  }, 2 * PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const plans = () =>
    Promise.all(
      [leader, follower].map(async ({ cli }) => {
        const { stdout } = await cli('node plan demo --restart --group workers --max-unavailable 1 -o json')
        const { batches }: RolloutPlan = JSON.parse(stdout)
        return batches.map(({ nodes, waitsFor }) => ({ node: nodes[0]?.name, waitsFor }))
      }),
    )
  const untilCheck = (result: string) =>
    until(`the check is ${result}`, async () => (await world.cluster()).status?.healthChecks?.[0]?.result === result)

  test("both plan the leader's node last, and from the leader's results of a health check", async () => {
    await world.patchCluster({
      // The replicas' pods have no controller here, which would otherwise put both of their nodes last.
      drain: { force: true },
      healthChecks: [{ name: 'shop', type: 'http', http: { url: `${shop.url}/up?key=k3y` } }],
    })
    await untilCheck('Passing')
    const batches = [2, 3, 4, 5, 1].map((number) => ({ node: `worker-${number}`, waitsFor: [] }))
    expect(await plans()).toEqual([batches, batches])

    shopStatus = 503
    // An idle cluster is checked every 30 s, and at once when the check is edited.
    await world.patchCluster({ healthChecks: [{ name: 'shop', type: 'http', http: { url: `${shop.url}/?key=k3y` } }] })
    await untilCheck('Failing')
    const cause = `${shop.url} answers 503, not 200`
    const held = batches.with(0, { node: 'worker-2', waitsFor: [expect.stringContaining(cause) as never] })
    const [previews, { stdout }] = await Promise.all([plans(), follower.cli('cluster show demo')])
    expect(previews).toEqual([held, held])
    expect(stdout).toMatch(new RegExp(`^shop +Failing +\\S+ +${cause}$`, 'm'))
    expect(JSON.stringify((await world.cluster()).status)).not.toContain('k3y')
    shopStatus = 200
  })

  test('a restart that a check paused during the drain fails naming that check', async () => {
    const release = await holdDrain(world, 'slow', 'worker-3')
    const rollout = follower.cli('node rollout demo --restart --node worker-3')
    await untilOperationSays(world, 'default/slow-0')
    shopStatus = 503
    await untilOperationSays(world, 'paused: health check shop')
    await world.patchCluster({ nodeTimeout: '1s' })
    expect((await rollout).code).toBe(9)
    expect(await until('the error is stored', async () => (await world.cluster()).status?.lastError)).toContain(
      'health check shop',
    )
    await world.patchCluster({ nodeTimeout: '5m', healthChecks: [] })
    await release()
  })

  test('writes to an operation as it begins are not shown as a failing health check', async () => {
    await world.patchCluster({ healthChecks: [{ name: 'apps', type: 'workloads' }] })
    await untilCheck('Passing')
    const operations = createInformer(world.client, NODE_OPERATIONS)
    const messages = new Set<string | undefined>()
    operations.on(({ object }) => messages.add(object.status?.message))
    await operations.start(cleanup.adopt(new AbortController(), (it) => it.abort()).signal)
    const ref = { name: 'busy', namespace: NAMESPACE }
    await world.begin(ref.name, { restart: { when: 'Always' }, selector: { names: ['worker-4'] } })
    let writes = 0
    await until('the first batch starts', async () => {
      const body = { metadata: { labels: { write: String(writes++) } } }
      await world.client.patch(NODE_OPERATIONS, ref, { type: 'merge', body })
      return (await world.cluster()).status?.operation?.batch ?? (await world.operation(ref.name)).status?.finishedAt
    })
    expect((await world.ended(ref.name, PATIENCE_MS)).status?.phase).toBe('Succeeded')
    expect([...messages].join('\n')).not.toMatch(/conflict|has been modified/i)
    await world.patchCluster({ healthChecks: [] })
  })

  test('a replica that takes over during a drain does not terminate the only copy of a volume', async () => {
    const release = await holdDrain(world, 'ledger', 'worker-5')
    const rotation = follower.cli('node rotate demo --image v2 --node worker-5')
    await untilOperationSays(world, 'default/ledger-0')
    await leader.kill()
    await bindLocalVolume(world, 'ledger', 'worker-5')
    await release()
    // Spares the follower the wait for the dead leader's Lease to expire.
    await world.client.delete(LEASES, { name: OPERATOR_NAME, namespace: NAMESPACE })
    const { code, stdout, stderr } = await rotation
    expect([code, stdout + stderr]).toEqual([9, expect.stringContaining('only copy of volume ledger')])
    const node = (await world.nodes()).find(({ metadata }) => metadata.name === 'worker-5')
    expect(node?.spec).not.toHaveProperty('unschedulable', true)
  })
})
