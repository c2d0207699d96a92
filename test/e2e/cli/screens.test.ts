/** Whole screens of a terminal, compared with the reviewed files in `screens/`. To renew those, run vitest with `--update`, and read them. */

import { afterAll, beforeAll, describe, type TestContext, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { NODE_ANNOTATIONS } from '../../../src/simulation/annotations.ts'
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
    .replace(/(?<=maintain-)[\da-f]{8}/g, '8e186c2b')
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

const kobe = (line: string) =>
  start('sh', ['-c', `exec ${onTerminal(`'${NODE}' '${pools.bin}' ${line}`)}`], {
    cwd: pools.kobe.dir,
    env: pools.kobe.env,
  })

test('help', (context) => compare(context, kobe('--help'), 'Global options', 0))

describe('kobe node maintain', { timeout: 300_000 }, () => {
  const maintain = (world: MaintainWorld, flags = '') =>
    world.shell(onTerminal(`kobe node maintain --yes --settle-time 0s ${flags} -- ./patch.sh {node}`))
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
    await compare(context, maintain(world, '--node worker-1'), 'DrainFailed', 9)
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
