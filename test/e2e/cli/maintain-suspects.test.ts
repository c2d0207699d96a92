/** What `kobe node maintain` does about a node that an aborted run has left as suspect. */
import { beforeAll, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { expectEnd, expectFinished, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { WORKERS } from '../../support/harness/services-world.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

const status = (world: Awaited<ReturnType<typeof startMaintainWorld>>) =>
  world.shell(`kobe node status --context ${world.config['current-context']}`)

/** The first patch of worker-2 takes its GPUs away, and that run is aborted. */
async function startAfterAbort(isInterrupted = false) {
  const world = await startMaintainWorld(cli)
  const offer = (name: string, count: number) =>
    world.client.patch(
      NODES,
      { name },
      { type: 'merge', body: { status: { allocatable: { 'nvidia.com/gpu': `${count}` } } } },
      { subresource: 'status' },
    )
  for (const node of WORKERS) await offer(node, 4)
  world.script('worker-2', 'hold')
  const run = world.maintain('--node worker-2 --node-timeout 15s')
  await run.runsFor('worker-2')
  await offer('worker-2', 0)
  world.release('worker-2')
  if (isInterrupted) {
    await run.says('worker-2 offers 0')
    run.child.kill('SIGINT')
    await expectEnd(run, 130)
  } else {
    await expectEnd(run, 9, 'Suspect: worker-2.')
    await expectEnd(status(world), 0, '0 of 1 node done')
  }
  await expectEnd({ ended: world.abort() }, 0, 'worker-2 stays suspect until you uncordon it')
  world.write('ran', '')
  return { ...world, offer }
}

describe.concurrent('after an abort', { timeout: 400_000 }, () => {
  test('a patched node that has died is named everywhere, and no printed line goes on with the same command', async () => {
    await using world = await startMaintainWorld(cli, { workers: 4 })
    world.script('worker-4', 'hold')
    const run = world.maintain('--context prod')
    await run.runsFor('worker-4')
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.neverReady]: 'true' })
    await run.reaches('worker-1 is down', async () => !hasReadyCondition(await world.node('worker-1')))
    world.release('worker-4')
    expect(await expectEnd(run, 9, 'whether the command has taken worker-1 down')).not.toContain('--skip')
    await expectEnd(status(world), 0, 'Not Ready now: worker-1.')
    const doubt = 'worker-1 went down after the command of this run'
    await expectEnd(world.maintain('--resume --skip worker-1 --dry-run'), 0, doubt)
    await expectEnd({ ended: world.abort() }, 0, doubt, 'has also run on worker-2, worker-3')
  })

  test('a new run must take or skip the suspect node, and compares it with its state before the first patch', async () => {
    await using world = await startAfterAbort()
    const refused = 'an earlier run has probably broken worker-2'
    await expectEnd(world.maintain('--scheduled'), 11, refused)
    await expectEnd(world.maintain('--node worker-1'), 11, refused, '--skip worker-2')
    await expectEnd(world.maintain('--node worker-1 --skip worker-2'), 0)
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-1'], ['worker-2']])

    const cause = 'worker-2 offers 0 nvidia.com/gpu instead of 4'
    await expectEnd(world.maintain("--only-if 'test {node} != worker-2' --node-timeout 15s"), 9, cause)
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-1', 'worker-2'], ['worker-2']])
  })

  test('a node that had lost its GPUs when the run was cancelled is suspect too', async () => {
    await using world = await startAfterAbort(true)
    await expectEnd(world.maintain('--node-timeout 15s'), 9, 'worker-2 offers 0 nvidia.com/gpu instead of 4')
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-2'], ['worker-2']])
  })

  test('a node on which the first moved pod failed when the run was cancelled is suspect too', async () => {
    await using world = await startMaintainWorld(cli)
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: 'true' })
    const run = world.maintain()
    await run.says('ImagePullBackOff')
    run.child.kill('SIGINT')
    await expectEnd(run, 130)
    await expectEnd({ ended: world.abort() }, 0, 'worker-1 stays suspect until you uncordon it')
    await expectEnd(world.maintain('--scheduled'), 11, 'an earlier run has probably broken worker-1')
    expect(world.ran()).toEqual(['worker-1'])
  })

  test('the status names a node that was uncordoned by hand, and is still out of the load balancers', async () => {
    await using world = await startAfterAbort()
    await world.client.patch(NODES, { name: 'worker-2' }, { type: 'merge', body: { spec: { unschedulable: null } } })
    await expectEnd(status(world), 0, 'out of the load balancers: worker-2', 'load-balancers- --context prod')
  })

  test('--assume-done accepts a node that was repaired by hand', async () => {
    await using world = await startAfterAbort()
    await expectEnd(world.maintain('--assume-done worker-1'), 2, 'worker-1 is not suspect')
    await world.offer('worker-2', 4)
    await expectFinished(world, world.maintain('--assume-done worker-2'), ['worker-1', 'worker-3'])
  })
})
