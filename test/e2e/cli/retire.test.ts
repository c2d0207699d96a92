/** The command line of `kobe node retire`, from the built package. `integration/nodes/retire` has its rules. */

import { beforeAll, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { expectEnd, installCli, type MaintainWorld, startMaintainWorld } from '../../support/harness/maintain-world.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

const retire = (world: MaintainWorld, line: string) => world.shell(`kobe node retire --yes ${line}`)
const TWO_NODES = '--node worker-1 --node worker-2 --soak 0s'

describe.concurrent('kobe node retire', { timeout: 300_000 }, () => {
  test('refuses what it cannot do, before any change', async () => {
    await using world = await startMaintainWorld(cli, { control: 1 })
    await world.sim.world.addNode({ name: 'odd', providerID: 'cloud:///zone/--all' })
    await expectEnd(retire(world, ''), 2, 'no nodes are chosen')
    await expectEnd(retire(world, '--label pool=typo'), 11, 'matches the selector')
    await expectEnd(retire(world, '--node worker-1 --node typo'), 11, 'there is no node typo')
    await expectEnd(retire(world, '--node worker-1 --node control-1'), 11, 'only workers can be retired')
    await expectEnd(retire(world, '--node worker-1 --replace'), 2, 'the command is missing')
    await expectEnd(retire(world, "--node worker-1 --next-if 'true {node}'"), 2, 'a retired node does not return')
    await expectEnd(retire(world, '--node odd -- ./patch.sh {machine}'), 11, 'whose last part is not a plain name')
    await expectEnd(world.shell('kobe node check --label pool=typo'), 2, 'no node matches the selector')
    await expectEnd(world.shell('kobe node check --node worker-2'), 0, 'Restarting 1 worker')
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test('does not call an unreachable node empty until its machine is said to be off', async () => {
    await using world = await startMaintainWorld(cli)
    await world.lose('worker-1')
    await expectEnd(retire(world, '--node worker-1 --dry-run -- true'), 0, 'your command must end its machine')
    const stopped = await expectEnd(
      retire(world, '--node worker-1'),
      9,
      'may still run there',
      '--assume-done worker-1',
    )
    expect(stopped).not.toContain('may be deleted')
    await expectEnd(retire(world, '--resume'), 9, 'switch its machine off first')
    await expectEnd(retire(world, '--resume --assume-done worker-1'), 0, 'may be deleted: worker-1.')
    expect(await world.cordoned()).toEqual(['worker-1'])
  })

  test.for([
    { command: '', advice: 'delete its Node or resume' },
    { command: '-- ./patch.sh {node}', advice: 'delete its Node and resume' },
  ])('the advice to $advice leads on if the node is down', async ({ command, advice }) => {
    await using world = await startMaintainWorld(cli)
    await world.lose('worker-1')
    const spec = { maxUnavailable: 0, selector: { matchLabels: { app: 'web' } } }
    await world.client.create(DISRUPTION_BUDGETS, { metadata: { name: 'web', namespace: 'default' }, spec })
    const stopped = retire(world, `--label kubernetes.io/hostname=worker-1 --soak 0s --drain-timeout 5s ${command}`)
    await expectEnd(stopped, 9, 'has been unreachable', advice)
    await world.client.delete(NODES, { name: 'worker-1' })
    await expectEnd(retire(world, `--resume ${command}`), 0)
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test('passes the provider ID, names a late joiner, and runs no command twice', async () => {
    await using world = await startMaintainWorld(cli)
    const labels = { pool: 'old' }
    await world.client.patch(NODES, { name: 'worker-1' }, { type: 'merge', body: { metadata: { labels } } })
    world.script('worker-1', 'echo "got $1 of $KOBE_NODE_PROVIDER_ID"; hold')
    const line = '--label pool=old --soak 0s -- ./patch.sh {machine}'
    const run = retire(world, line)
    await run.runsFor('worker-1')
    await world.sim.world.addNode({ name: 'late', labels })
    world.release('worker-1')
    const id = (await world.node('worker-1')).spec?.providerID ?? ''
    const output = await expectEnd(run, 0, `got ${id.split('/').at(-1)} of ${id}`, 'and not retired: late')
    expect(output).toMatch(/\nThe emptied nodes may be deleted: worker-1. Keep late, which may have pods.\n$/)
    await expectEnd(retire(world, line), 0, 'may be deleted: late.')
    await expectEnd(retire(world, line), 11, 'an earlier run has already retired')
    expect([world.ran(), await world.cordoned()]).toEqual([
      ['worker-1', 'late'],
      ['late', 'worker-1'],
    ])
  })

  test('after kill -9, only a retirement with the command and a decision goes on', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const killed = retire(world, `${TWO_NODES} -- ./patch.sh {node}`)
    await killed.runsFor('worker-1')
    killed.child.kill('SIGKILL')
    await world.client.delete(NODES, { name: 'worker-1' })
    await expectEnd(world.maintain(), 11, '`kobe node retire --resume`')
    await expectEnd({ ended: world.abort() }, 11, 'an unfinished run of `kobe node retire`')
    await expectEnd(retire(world, '--abort --node worker-3'), 2, 'the unfinished run has other selectors')
    await expectEnd(retire(world, '--abort --dry-run'), 0, 'the command may still be running')
    await expectEnd(retire(world, '--resume'), 11, 'has a command that this command line lacks')
    await expectEnd(retire(world, '--resume -- ./patch.sh {node}'), 11, 'add --assume-done worker-1')
    await expectEnd(retire(world, '--resume --assume-done worker-1 -- ./patch.sh {node}'), 0, '2 of 2 nodes done.')
    await expectEnd(retire(world, '--abort --node worker-2'), 0, 'A command has started for worker-2')
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-1', 'worker-2'], []])
  })
})
