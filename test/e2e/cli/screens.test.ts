/** Whole screens of a terminal, compared with the reviewed files in `screens/`. To renew those, run vitest with `--update`, and read them. */

import { dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, type TestContext, test } from 'vitest'
import { DAEMON_SETS, DEPLOYMENTS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { runApp } from '../../support/fixtures/demo-workloads.ts'
import { type FastDemo, startFastDemo } from '../../support/harness/fast-demo.ts'
import type { MaintainWorld } from '../../support/harness/maintain-world.ts'
import { startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { poolManifest, shop, startRevisionsWorld } from '../../support/harness/revisions-world.ts'
import { onTerminal, readTerminal } from '../../support/harness/terminal.ts'
import { NODE, type Running, start, until } from '../../support/run.ts'

let pools: Awaited<ReturnType<typeof startRevisionsWorld>>
beforeAll(async () => {
  pools = await startRevisionsWorld()
}, 180_000)
afterAll(() => pools?.stop())

/** Replaces the names and times that differ from run to run. */
const steady = (screen: string): string =>
  screen
    .replace(/\d\d:\d\d:\d\d/g, '10:15:41')
    .replace(/(?<=127\.0\.0\.1:)\d+/g, '46443')
    .replace(/\b(\d+m )?\d+( ?s)\b/g, 'N$2')
    // A drain may end between two updates.
    .replaceAll('(command', '(drain Ns, command')
    // A stage that takes less than a second is not listed.
    .replace(/ \((drain|change) Ns(, change Ns)?\)/g, '')
    // After what needs attention, `kobe status` names the version and a temporary folder.
    .replace(/\n\nEndpoint .*/s, '')
    .replace(/(?<=maintain-)[\da-f]{8}/g, '8e186c2b')
    .replace(/(?<=\b(op|rotate)-)[\da-f]{12}/g, '8e186c2b4a42')
    .replace(/\d{4}-\d\d-\d\dT/g, '2026-03-02T')
    .replace(/-[b-df-hj-np-tv-xz\d]{10}-[a-z\d]{5}\b/g, '-5c9d7f6b8d-x2x4q')
    .replace(/(?<=not over) +|(?<=LASTED) +/g, '   ')

/** `cause` must stand on the screen exactly once. Without an exit code, the command is still running when it shows that. */
async function compare({ expect, task }: TestContext, run: Running, cause: string, code?: number): Promise<void> {
  const unwrapped = (text: string) => text.replace(/\s+/g, ' ')
  if (code !== undefined) expect(await run.exited, (await readTerminal(run.output())).all).toBe(code)
  let shown = await readTerminal(run.output())
  await until(`the screen says ${cause}`, async () => {
    shown = await readTerminal(run.output())
    return run.child.exitCode !== null || unwrapped(shown.screen).includes(cause)
  }).finally(() => run.child.kill())
  await expect(`${steady(task.name === 'help' ? shown.all : shown.screen)}\n`).toMatchFileSnapshot(
    `screens/${task.name.replaceAll(' ', '-')}.txt`,
  )
  expect(shown.overflows).toBe('')
  expect(unwrapped(shown.screen).split(cause), shown.screen).toHaveLength(2)
}

const kobe = (line: string, { dir, env } = pools.kobe) =>
  start('sh', ['-c', `exec ${onTerminal(`'${NODE}' '${pools.bin}' ${line}`)}`], { cwd: dir, env })

test('help', (context) => compare(context, kobe('--help'), 'Global options', 0))

describe('kobe node maintain', { timeout: 300_000 }, () => {
  const maintain = (world: MaintainWorld, flags = '') =>
    world.shell(onTerminal(`kobe node maintain --yes --settle-time 0s --soak 0s ${flags} -- ./patch.sh {node}`))
  const pinned = { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } }

  async function closeBudget({ client }: MaintainWorld): Promise<void> {
    const metadata = { name: 'web', namespace: 'default' }
    await client.create(DISRUPTION_BUDGETS, {
      metadata,
      spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'web' } } },
    })
    await until(
      'the budget has a status',
      async () => (await client.get(DISRUPTION_BUDGETS, metadata)).status?.expectedPods === 3,
    )
  }

  test('question', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    const web = { name: 'web', namespace: 'default' }
    await world.deploy('admin', {})
    await world.client.patch(DEPLOYMENTS, web, { type: 'merge', body: { spec: { replicas: 63 } } })
    await until('64 pods run', async () => (await world.client.get(DEPLOYMENTS, web)).status?.readyReplicas === 63)
    const run = world.shell(onTerminal('kobe node maintain -- ./patch.sh {node}'))
    await run.says('[y/N]')
    await compare(context, run, 'without a Ready pod for a while: Deployment default/admin')
  })

  test('nodes good', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    world.write('patch.sh', `${world.read('patch.sh')}echo 12 packages upgraded; hold`)
    const run = maintain(world, '--reboots')
    for (const node of ['worker-1', 'worker-2', 'worker-3']) {
      await run.says(`${node}  running patch.sh`)
      await world.reboot(node)
      world.release(node)
    }
    await compare(context, run, '3 of 3 nodes done', 0)
  })

  test('nodes blocked', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    await closeBudget(world)
    await compare(context, maintain(world, '--node worker-1'), 'budget default/web allows no eviction')
  })

  test('drain failed', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    await closeBudget(world)
    await compare(
      context,
      maintain(world, '--node worker-1 --drain-timeout 2s'),
      'budget default/web allows no eviction',
      9,
    )
  })

  test('command failed with an outage', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    await world.deploy('ledger', pinned)
    world.script('worker-1', 'echo "E: No space left on device"; exit 100')
    await compare(context, maintain(world, '--node worker-1'), 'exited with 100', 9)
  })

  test('bad patch', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: 'true' })
    world.script('worker-1', 'hold')
    const run = maintain(world, '--node-timeout 20s')
    await run.says('running patch.sh')
    world.release('worker-1')
    await compare(context, run, 'ImagePullBackOff', 9)
  })

  test('no reboot', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    await compare(context, maintain(world, '--reboots --node-timeout 10s'), 'new boot ID', 9)
  })

  test('pod without a controller', async (context) => {
    await using world = await startMaintainWorld(pools.bin)
    const metadata = { name: 'debug', namespace: 'default' }
    await world.client.create(PODS, { metadata, spec: { ...pinned, containers: [{ name: 'shell', image: 'shell' }] } })
    await until('the pod runs', async () => hasReadyCondition(await world.client.get(PODS, metadata)))
    await compare(context, maintain(world, '--node worker-1'), '2 pods left', 9)
  })
})

// These tests share one demo, and run in order.
describe('operations of a managed cluster', { timeout: 300_000 }, () => {
  const RESUME = '`kobe node rollout demo --resume`'
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  const inDemo = (line: string): Running => kobe(line, demo.kobe)

  beforeAll(async () => {
    demo = await startFastDemo(cleanup, { root: dirname(dirname(pools.bin)) })
    // Where the demo's pods run differs from one start to the next, and so would the screens.
    for (const one of (await demo.client.list(DEPLOYMENTS)).items) await demo.client.delete(DEPLOYMENTS, refOf(one))
    for (const one of (await demo.client.list(STATEFUL_SETS)).items) await demo.client.delete(STATEFUL_SETS, refOf(one))
    for (const one of (await demo.client.list(DAEMON_SETS)).items) await demo.client.delete(DAEMON_SETS, refOf(one))
    await until(
      'the pods are gone',
      async () => (await demo.client.list(PODS, { namespace: 'default' })).items.length === 0,
    )
  }, 180_000)
  afterAll(() => cleanup.disposeAsync())

  test('rollout failed', async (context) => {
    await demo.script({ [CLOUD_ANNOTATIONS.refuseStart]: 'worker-2' })
    await compare(context, inDemo('node rollout demo --restart --group workers --max-unavailable 1'), RESUME, 9)
  })

  test('rollout failed in node status', async (context) => {
    await until('the cluster is released', async () => (await demo.cluster()).status?.operation === undefined)
    expect((await demo.cli('node rollout demo --restart --node worker-9')).code).toBe(11)
    expect((await demo.cli('node rollout demo --group workers --root-disk 1')).code).toBe(11)
    await compare(context, inDemo('node status demo'), RESUME, 0)
  })

  test('rollout failed in node explain', (context) => compare(context, inDemo('node explain demo'), RESUME, 0))

  test('rollout failed in status', (context) => compare(context, inDemo('status'), RESUME, 0))

  test('rollout failed in node report', async ({ task }) => {
    const { output } = await demo.cli('node report demo')
    const facts = output.slice(0, output.indexOf('\n## '))
    await expect(steady(facts)).toMatchFileSnapshot(`screens/${task.name.replaceAll(' ', '-')}.txt`)
    expect(facts).toContain(RESUME)
  })

  test('rollout resumed', async (context) => {
    await demo.script({ [CLOUD_ANNOTATIONS.refuseStart]: null })
    const before = (await demo.node('worker-1')).status?.nodeInfo?.bootID
    await compare(context, inDemo('node rollout demo --resume'), 'has succeeded', 0)
    expect((await demo.node('worker-1')).status?.nodeInfo?.bootID).toBe(before)
    await demo.idle()
  })

  test('stop question', (context) => compare(context, inDemo('cluster stop demo'), 'Continue? [y/N]'))

  const FORCE = 'node rotate demo --image v2 --node worker-1 --force-drain-after 5s'

  test('forced drain question', async (context) => {
    const labels = { app: 'ledger' }
    await demo.patchNode('worker-1', { metadata: { labels } })
    await runApp(demo, 'ledger', { nodeSelector: labels })
    const metadata = { name: 'ledger', namespace: 'default' }
    await demo.client.create(DISRUPTION_BUDGETS, {
      metadata,
      spec: { maxUnavailable: 0, selector: { matchLabels: labels } },
    })
    await until('the plan knows the budget', async () =>
      (await demo.cli(`${FORCE} --dry-run`)).output.includes('budget default/ledger'),
    )
    await compare(context, inDemo(FORCE), 'Continue? [y/N]')
  })

  test('forced drain', async (context) => {
    await compare(context, inDemo(`${FORCE} --yes`), 'deleted default/ledger-0 despite budget default/ledger', 0)
    expect((await demo.cli('node report demo')).output).toContain('| `default/ledger-0` | `default/ledger` |')
  })
})

describe('kobe pool status --wait', { timeout: 300_000 }, () => {
  async function upgrade(name: string, spec: object): Promise<Running> {
    await pools.roll(name, shop('v1'))
    await pools.apply(poolManifest(name, spec))
    return kobe(`pool status ${name} --wait`)
  }

  test('pool good', async (context) => compare(context, await upgrade('ci', shop('v2')), 'has rolled out', 0))

  test('pool blocked', async (context) =>
    compare(context, await upgrade('shop', shop('stuck', { hasPod: true })), 'ImagePullBackOff'))

  test('pool failed', async (context) => {
    const addons = [{ name: 'shop', manifest: '{apiVersion: v1, kind: ConfigMpa, metadata: {name: settings}}' }]
    await compare(context, await upgrade('dev', { addons }), 'members in a row', 8)
  })
})
