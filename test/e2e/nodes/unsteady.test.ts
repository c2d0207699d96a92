/** A long run with nobody beside it: through an unsteady proxy, on a schedule, and with any kubeconfig that kubectl reads. */

import { beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { CONFIG_MAPS, SERVICES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { startUnsteadyProxy } from '../../support/fakes/unsteady-proxy.ts'
import { kubeconfigText } from '../../support/fixtures/kubeconfig.ts'
import { KUBECONFIGS, startWitness } from '../../support/harness/kubeconfig-table.ts'
import { expectEnd, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, NODE, run } from '../../support/run.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

const workers = (count: number): string[] => Array.from({ length: count }, (_, index) => `worker-${index + 1}`)

describe.concurrent('kobe node maintain', { timeout: 600_000 }, () => {
  test('finishes 30 nodes through a proxy that throttles, expires tokens and closes idle connections', async () => {
    await using world = await startMaintainWorld(cli, { workers: 30 })
    // If this machine stalls for half of `idleMs`, the proxy cuts even a short watch, and Kobe rightly reports what it has missed.
    const unsteadiness = { throttlesEvery: 20, tokenSeconds: 7, idleMs: 16_000 }
    using proxy = await startUnsteadyProxy(stringify(world.config), unsteadiness)
    // The plugin names no expiry, so only a 401 tells Kobe that a token is old.
    const exec = { command: 'sh', args: ['-c', 'echo "{\\"status\\":{\\"token\\":\\"$(date +%s)\\"}}"'] }
    world.write('unsteady.yaml', kubeconfigText(proxy.cluster.server, { exec }, proxy.cluster))
    // While this command waits, no pod changes, so the watch of pods is idle too.
    world.script('worker-1', 'hold')
    const patching = world.maintain('--kubeconfig unsteady.yaml --max-unavailable 5 --soak 1s')
    await patching.runsFor('worker-1')
    const { expired } = proxy.counts
    await patching.reaches(
      'two more tokens have expired, and the watch of pods has been cut and has adapted',
      () => proxy.counts.expired >= expired + 2 && proxy.counts.closed > 0 && proxy.counts.shortPodWatches > 0,
    )
    world.release('worker-1')
    const output = await expectEnd(patching, 0, '30 of 30 nodes done.')
    expect(output).not.toMatch(/Not watched|^kobe: /m)
    expect([world.ran().toSorted(), await world.leftovers()]).toEqual([workers(30).toSorted(), []])
    expect(proxy.counts.throttled).toBeGreaterThan(10)
    expect(proxy.counts.podLists).toBe(1)
  })

  test('--scheduled finishes after --until, a failed drain and kill -9, and patches each node once', async () => {
    await using world = await startMaintainWorld(cli, { workers: 4 })
    world.write('needs-patch', '#!/bin/sh\n! grep -qx "$1" ran')
    const tonight = (until = '1h', variables = {}, drainTimeout = '2m') =>
      world.maintain(
        `--scheduled --only-if './needs-patch {node}' --until ${until} --drain-timeout ${drainTimeout} --soak 0s`,
        variables,
      )
    const budget = { namespace: 'default', name: 'closed' }
    const closeBudget = () =>
      world.client.create(DISRUPTION_BUDGETS, { metadata: budget, spec: { maxUnavailable: 0, selector: {} } })

    world.write('ran', '')
    world.script('worker-1', 'hold')
    const late = tonight('40s')
    await late.says('Context prod')
    const startedAt = Date.now()
    await late.runsFor('worker-1')
    await late.reaches('the time has passed', () => Date.now() > startedAt + 41_000)
    world.release('worker-1')
    await expectEnd(late, 5, 'with 3 nodes to go', 'repeat your command line;')

    await closeBudget()
    await expectEnd(
      tonight('1h', {}, '3s'),
      9,
      'Continuing the run',
      'running --only-if for 4 nodes',
      'the run has failed',
    )
    const killed = tonight()
    await killed.says('draining')
    killed.child.kill('SIGKILL')
    await killed.ended
    await expectEnd(world.maintain('--scheduled --node worker-2'), 11, 'an unfinished run with other selectors')
    await world.client.delete(DISRUPTION_BUDGETS, budget)

    await expectEnd(
      tonight('1h', { KOBE_NODE_NAME: 'worker-4' }),
      0,
      'Only worker-4 is left, because Kobe is running on it.',
    )
    await expectEnd(tonight('1h', { KOBE_NODE_NAME: 'worker-4' }), 0, 'Only worker-4 is left')
    await expectEnd(tonight(), 0, '1 of 1 node done.')
    await expectEnd(tonight(), 0, 'Nothing to roll.')
    expect([world.ran().toSorted(), await world.leftovers()]).toEqual([workers(4), []])
  })

  test("--scheduled leaves somebody's run alone, and refuses what --resume refuses", async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'exit 1')
    await expectEnd(world.maintain(), 9, 'the run has failed')
    await expectEnd(world.maintain('--scheduled'), 11, 'an unfinished run that --scheduled did not begin')
    await expectEnd({ ended: world.abort() }, 0)
    world.script('worker-2', 'hold')
    const killed = world.maintain('--scheduled --node worker-2')
    await killed.runsFor('worker-2')
    killed.child.kill('SIGKILL')
    await expectEnd(
      world.maintain('--scheduled --node worker-2'),
      11,
      'may still be running',
      'add --resume with --retry worker-2',
    )
    await expectEnd(world.maintain('--scheduled --accept-damage'), 2, 'add --resume to accept the damage once')
    expect(world.ran()).toEqual(['worker-1', 'worker-2'])
  })

  test('--scheduled warns when it continues a run with another program', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'exit 1')
    await expectEnd(world.maintain('--scheduled --node worker-1'), 9, 'the run has failed')
    const other = world.shell('kobe node maintain --yes --settle-time 0s --scheduled --node worker-1 -- true')
    await expectEnd(other, 0, 'and continues with true')
  })

  test('--scheduled refuses another program once a node is finished', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'exit 1')
    await expectEnd(world.maintain('--scheduled --soak 0s'), 9, 'the run has failed')
    const other = (flags: string) => world.shell(`kobe node maintain --yes --settle-time 0s --soak 0s ${flags} -- true`)
    await expectEnd(other('--scheduled'), 11, 'whose finished nodes got patch.sh and not true', '--resume')
    await expectEnd(other('--scheduled --resume'), 0, '3 of 3 nodes done')
  })

  test('--scheduled gives finished nodes another turn, after the others, when its arguments have changed', async () => {
    await using world = await startMaintainWorld(cli)
    const tonight = (script: string) =>
      world.shell(`kobe node maintain --yes --settle-time 0s --soak 0s --scheduled -- sh ${script} {node}`)
    world.write('old.sh', '[ "$1" != worker-2 ]')
    await expectEnd(tonight('old.sh'), 9, '1 of 3 nodes done')
    expect(JSON.stringify((await world.client.get(CONFIG_MAPS, RUN_OBJECT)).data)).not.toContain('old.sh')
    expect(await expectEnd(tonight('old.sh'), 9, '1 of 3 nodes done')).not.toContain('another turn')
    await expectEnd(tonight('patch.sh'), 0, 'get another turn at the end: worker-1', '3 of 3 nodes done')
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-2', 'worker-3', 'worker-1'], []])
  })

  test.each(['--scheduled', ''])(
    'a resume with other arguments names the nodes that a run %s has finished before',
    async (flag) => {
      await using world = await startMaintainWorld(cli)
      const run = (flags: string, script: string) =>
        world.shell(`kobe node maintain --yes --settle-time 0s --soak 0s ${flags} -- sh ${script} {node}`)
      world.write('old.sh', '[ "$1" != worker-2 ]')
      await expectEnd(run(flag, 'old.sh'), 9, '1 of 3 nodes done')
      expect(await expectEnd(run('--resume', 'old.sh'), 9, '1 of 3 nodes done')).not.toContain('other arguments')
      expect(await expectEnd(run('--resume --retry-changed --dry-run', 'patch.sh'), 0)).not.toContain('other arguments')
      await expectEnd(
        run('--resume', 'patch.sh'),
        0,
        'unless you add --retry NODE or --retry-changed: worker-1',
        '3 of 3 nodes done. Outdated: worker-1. An outdated node got an earlier command. To give it',
      )
    },
  )

  test('a machine that has joined under the name of a finished node does not count as done', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'exit 1')
    await expectEnd(world.maintain('--scheduled --soak 0s'), 9, '1 of 3 nodes done')
    const { name, labels = {} } = (await world.node('worker-1')).metadata
    await world.client.delete(NODES, { name })
    await world.client.create(NODES, {
      metadata: { name, labels, annotations: { [NODE_ANNOTATIONS.kubelet]: 'simulated' } },
    })
    await world.sim.until('worker-1 is Ready', async () => hasReadyCondition(await world.node(name)))
    world.script('worker-2', '')
    const counts = '2 of 3 nodes done. Vanished: worker-1. Joined during the run, and not maintained: worker-1.'
    expect(await expectEnd(world.maintain('--scheduled --soak 0s'), 0, counts)).not.toContain('--reboots')
  })

  test('a cordon that a colleague has set anew during the turn of a node stays', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const patching = world.maintain('--node worker-1 --soak 0s')
    await patching.runsFor('worker-1')
    // Kobe is stopped, so that it does not renew its own cordon in between.
    patching.child.kill('SIGSTOP')
    for (const unschedulable of [null, true])
      await world.client.patch(
        NODES,
        { name: 'worker-1' },
        { type: 'merge', body: { spec: { unschedulable } } },
        { fieldManager: 'kubectl' },
      )
    patching.child.kill('SIGCONT')
    world.release('worker-1')
    await expectEnd(patching, 0, 'worker-1 stays cordoned')
    expect(await world.leftovers()).toEqual(['worker-1: cordon'])
  })

  test('a node whose command has failed stays out of the load balancers until it is back in service', async () => {
    await using world = await startMaintainWorld(cli)
    const spec = { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 80 }] }
    await world.client.create(SERVICES, { metadata: { name: 'web', namespace: 'default' }, spec })
    const label = 'node.kubernetes.io/exclude-from-external-load-balancers'
    const isExcluded = async () => label in ((await world.node('worker-1')).metadata.labels ?? {})
    const patch = (node: string) => world.maintain(`--node ${node} --soak 0s --load-balancer-delay 1s`)
    world.script('worker-1', 'exit 1')
    await expectEnd(patch('worker-1'), 9, `${label}-`)
    expect(await isExcluded()).toBe(true)
    await expectEnd({ ended: world.abort() }, 0, `${label}-`)
    await expectEnd(patch('worker-2'), 0)
    expect(await isExcluded()).toBe(true)

    await world.client.patch(NODES, { name: 'worker-1' }, { type: 'merge', body: { spec: { unschedulable: null } } })
    expect((await world.shell('kobe node check').ended).output).toMatch(/worker-1.*load balancers/)
    await expectEnd(patch('worker-3'), 0)
    expect(await world.leftovers()).toEqual([])
  })

  test('the advice for a node that stays down after its command leads on', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const stopped = world.maintain('--soak 0s --node-timeout 20s')
    await stopped.runsFor('worker-1')
    await world.lose('worker-1')
    world.release('worker-1')
    const advice = ['bring worker-1 back', '--resume --skip worker-1']
    expect(await expectEnd(stopped, 9, ...advice)).not.toMatch(/--no-reboots|repair\.unreadyWorkers/)
    await expectEnd(world.maintain('--resume --skip worker-1 --node-timeout 2m'), 0, 'Skipped: worker-1.')
    expect(world.ran()).toEqual(['worker-1', 'worker-2', 'worker-3'])
  })

  test('the advice for a node that is down and holds its drain leads on', async () => {
    await using world = await startMaintainWorld(cli)
    await world.lose('worker-1')
    const budget = { name: 'web', namespace: 'default' }
    const spec = { maxUnavailable: 0, selector: { matchLabels: { app: 'web' } } }
    await world.client.create(DISRUPTION_BUDGETS, { metadata: budget, spec })
    const flags = '--soak 0s --drain-timeout 5s --label kubernetes.io/hostname=worker-1'
    await expectEnd(world.maintain(flags), 9, 'worker-1 has been unreachable', 'delete its Node and resume')
    await world.client.delete(NODES, { name: 'worker-1' })
    await expectEnd(world.maintain('--resume'), 0)
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test('--order-by takes one value after another, as its plan says, and names an uncordon', async () => {
    await using world = await startMaintainWorld(cli, { workers: 5 })
    const patchNode = (name: string, body: object) => world.client.patch(NODES, { name }, { type: 'merge', body })
    for (const [node, rack] of Object.entries({ 2: 'r10', 3: 'r2', 4: 'r10', 5: 'r1' }))
      await patchNode(`worker-${node}`, { metadata: { labels: { rack } } })
    const flags = '--order-by rack --max-unavailable 3 --soak 0s'
    const plan = JSON.parse(await expectEnd(world.maintain(`${flags} --dry-run -o json`), 0))
    const batches = plan.batches.map(({ nodes }: { nodes: { name: string }[] }) => nodes.map(({ name }) => name).sort())
    expect(batches).toEqual([['worker-5'], ['worker-3'], ['worker-2', 'worker-4'], ['worker-1']])
    const patching = world.maintain(`${flags} --load-balancer-delay 3s`)
    await patching.reaches('worker-5 is cordoned', async () => (await world.cordoned()).includes('worker-5'))
    await patchNode('worker-5', { spec: { unschedulable: null } })
    await expectEnd(
      patching,
      0,
      'by the label rack: r1, r2, r10, and then 1 node without it',
      'somebody has uncordoned worker-5',
    )
    const [first, second, ...rest] = world.ran()
    expect([[first], [second], rest.slice(0, 2).sort(), rest.slice(2)]).toEqual(batches)
  })
})

describe.runIf(needs('kubectl'))('kubectl and Kobe send the same request', { timeout: 60_000 }, () => {
  test.each(Object.keys(KUBECONFIGS))('with %s', async (name) => {
    await using witness = await startWitness()
    const { file, isRefused } = witness.write(name)
    const env = { HOME: witness.directory }
    await run(KUBECTL, ['--kubeconfig', file, 'get', '--raw', '/api/v1/nodes'], { env })
    const ofKubectl = witness.takeFirstRequest()
    const { stderr } = await run(NODE, [cli, 'node', 'check', '--kubeconfig', file], { env })
    expect(witness.takeFirstRequest(), stderr).toEqual(ofKubectl)
    expect(ofKubectl === undefined).toBe(isRefused)
  })
})
