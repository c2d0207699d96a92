/** `kobe node maintain` from the built package, on simulated nodes. The tests mostly wait, so they run side by side. */
import { beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import { startCuttingProxy } from '../../support/fakes/cutting-proxy.ts'
import type { MaintainRun, MaintainWorld } from '../../support/harness/maintain-world.ts'
import {
  ANSIBLE_STAND_IN,
  awaitPoll,
  createMaintainer,
  expectEnd,
  expectFinished,
  grantRunRoles,
  installCli,
  leftOutOfService,
  startMaintainWorld,
} from '../../support/harness/maintain-world.ts'
import { commandsOutside, expectPrinted } from '../../support/harness/manual.ts'
import { pinnedTo, RESTART, startServicesWorld, WORKERS } from '../../support/harness/services-world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

async function kill(run: MaintainRun): Promise<void> {
  run.child.kill('SIGKILL')
  await run.exited
}

const setCordon = ({ client }: MaintainWorld, name: string, unschedulable: boolean) =>
  client.patch(NODES, { name }, { type: 'merge', body: { spec: { unschedulable } } })

const addBarePod = ({ client }: MaintainWorld, nodeName: string) =>
  client.create(PODS, {
    metadata: { name: 'bare', namespace: 'default' },
    spec: { nodeName, containers: [{ name: 'bare', image: 'bare' }] },
  })

const WITH_RETRY = ['worker-1', 'worker-2', 'worker-2', 'worker-3']

describe.concurrent('kobe node maintain', { timeout: 480_000 }, () => {
  test('after kill -9 in a drain, another home folder goes on with the same nodes', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const run = world.maintain()
    await run.runsFor('worker-1')
    const metadata = { name: 'web', namespace: 'default' }
    const { items } = await world.client.list(PODS, {
      labelSelector: 'app=web',
      fieldSelector: 'spec.nodeName=worker-2',
    })
    const setFinalizers = (finalizers: string[]) =>
      world.client.patch(
        PODS,
        { ...metadata, name: items[0]!.metadata.name },
        { type: 'merge', body: { metadata: { finalizers } } },
      )
    await setFinalizers(['example.com/hold'])
    world.release('worker-1')
    await run.says('worker-2  draining')
    await kill(run)
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-1'], ['worker-2']])
    expect((await readRun(world.client))?.record?.cluster?.operation?.workloads).toMatchObject([{ ready: 3 }])
    await setFinalizers([])
    await expectFinished(world, world.maintain('--resume'))
  })

  test('after kill -9 in a command, the command lives on, and the user has to decide', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'hold; echo still printing && echo yes >survived')
    const run = world.maintain()
    await run.runsFor('worker-2')
    await kill(run)
    world.release('worker-2')
    await until('the command ends', () => world.read('survived'))
    await expectEnd(
      world.maintain('--resume'),
      11,
      'the outcome is unknown',
      '--retry worker-2 or --assume-done worker-2',
    )
    const status = world.shell('kobe node status --context prod')
    await expectEnd(status, 0, 'does not answer', 'it may still be running', 'taints, labels')
    await expectEnd(world.maintain('--resume --assume-done worker-3'), 2, 'worker-3 has no unfinished command')
    expect(await world.cordoned()).toEqual(['worker-2'])
    await expectFinished(world, world.maintain('--resume --assume-done worker-2 --retry worker-1'), [
      'worker-1',
      'worker-2',
      'worker-1',
      'worker-3',
    ])
  })

  test('--report is written after a failure too, and a resume does not overwrite it', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'exit 3')
    await expectEnd(world.maintain('--report absent/report.md'), 1, 'absent/report.md')
    await expectEnd(world.maintain('--report report.md'), 9)
    await expectEnd(world.maintain('--resume --report report.md'), 2, 'name another file')
    expect(world.read('report.md')).toMatch(
      /run patch.sh for it.*`worker-1` \| `workers` \| Done .*`worker-2` \| `workers` \| Failed /s,
    )
    expect(world.read('report.md')).not.toMatch(/at=|the user of context/)
    await expectFinished(world, world.maintain('--resume --assume-done worker-2 --report report.json'))
    const turns: { name: string; outcome: string }[] = JSON.parse(world.read('report.json')).nodes
    expect(turns.filter(({ outcome }) => outcome === 'Done').map(({ name }) => name)).toEqual(WORKERS)
  })

  test('after kill -9 in the wait, a node that is Ready but silent is still awaited', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'hold')
    const run = world.maintain()
    await run.runsFor('worker-2')
    await world.power('worker-2', 'off')
    world.release('worker-2')
    await run.reaches(
      'the outcome is stored',
      async () => (await readRun(world.client))?.record?.commands.get('worker-2')?.outcome === 0,
    )
    await kill(run)
    const resumed = world.maintain('--resume')
    await resumed.says('worker-2  waiting: its kubelet has not reported back yet')
    expect(resumed.output()).toContain('worker-2: its kubelet has not reported back yet: the run would wait')
    expect(resumed.output()).not.toContain('worker-2  running patch.sh')
    // A kubelet that starts can renew its Lease before it reports the new boot ID.
    const body = { spec: { renewTime: new Date().toISOString().replace('Z', '000Z') } }
    await world.client.patch(LEASES, { namespace: NODE_LEASE_NAMESPACE, name: 'worker-2' }, { type: 'merge', body })
    await awaitPoll(world, resumed)
    expect((await readRun(world.client))?.record?.commands.get('worker-2')).not.toHaveProperty('alive')
    expect(await world.cordoned()).toEqual(['worker-2'])
    await world.power('worker-2', 'on')
    await expectFinished(world, resumed)
    expect(resumed.output()).toMatch(/worker-2 {2}done in .*, rebooted/)
  })

  test('a run without its API or its lock starts nothing more, and ends no command', async () => {
    await using world = await startMaintainWorld(cli)
    await using proxy = await startCuttingProxy(world.host.url)
    world.config.clusters[0].cluster.server = `https://127.0.0.1:${proxy.port}`
    for (const node of WORKERS) world.script(node, 'hold; echo finished')
    const run = world.maintain()
    await run.runsFor('worker-1')
    proxy.refuse(true)
    proxy.cutAll()
    await run.says('the lock cannot be renewed')
    world.release('worker-1')
    await run.says('worker-1 | finished')
    proxy.refuse(false)
    await run.runsFor('worker-2')
    await world.client.patch(LEASES, RUN_OBJECT, { type: 'merge', body: { spec: { holderIdentity: 'ada' } } })
    await run.says('ada has taken the lock')
    world.release('worker-2')
    await expectEnd(run, 6, 'worker-2 | finished', 'worker-2 was left cordoned: its command exited with 0')
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-1', 'worker-2'], ['worker-2']])
  })

  test('a failed command runs once, keeps its node cordoned, and is not stored', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'read line || (: </dev/tty) || echo "no input for $1 $2 $KOBE_NODE_ADDRESS" >&2; exit 2')
    const { address } = (await world.node('worker-2')).status!.addresses![0]!
    const selector = '--label kubernetes.io/os=linux'
    await expectEnd(
      world.maintain(selector),
      9,
      `worker-2 | no input for worker-2 at=${address} ${address}`,
      'worker-2 stays cordoned',
      'worker-2: its command exited with 2',
    )
    expect([world.ran(), await world.cordoned()]).toEqual([['worker-1', 'worker-2'], ['worker-2']])
    expect(JSON.stringify(await world.client.get(CONFIG_MAPS, RUN_OBJECT))).not.toMatch(/patch\.sh|no input/)
    await expectEnd(world.maintain(), 11, 'this cluster has an unfinished run')
    await expectEnd(world.maintain('--resume --zone a'), 2, 'other selectors')
    world.script('worker-2', '')
    await expectFinished(world, world.maintain(`--resume ${selector}`), WITH_RETRY)
  })

  test('a command that hangs is ended with its children, and --abort leaves its node out of service', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', "(trap 'echo yes >ended; exit' TERM; hold) & hold")
    await expectEnd(world.maintain('--command-timeout 3s'), 9, 'its command was ended at --command-timeout')
    expect(world.read('ended')).toBe('yes\n')
    await expectEnd({ ended: world.abort() }, 0, 'worker-1 stays cordoned')
    const left = (await world.leftovers()).sort()
    expect([world.ran(), left]).toEqual([['worker-1'], leftOutOfService('worker-1').sort()])
  })

  test('a lost cordon is set again, and the result names the pods that arrived', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const run = world.maintain('--node worker-1')
    await run.runsFor('worker-1')
    await setCordon(world, 'worker-1', false)
    await run.reaches('the cordon is back', async () => (await world.cordoned()).includes('worker-1'))
    await addBarePod(world, 'worker-1')
    const named = 'worker-1 (pods that may be interrupted: default/bare)'
    await run.says(`somebody uncordoned a node in progress: ${named}`)
    world.release('worker-1')
    await expectEnd(run, 0, `Uncordoned too early by somebody else: ${named}`)
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-1'], []])
  })

  test('a node with an earlier cordon is reported while it is unfinished, and as cordoned when it is done', async () => {
    await using world = await startMaintainWorld(cli)
    await setCordon(world, 'worker-1', true)
    world.script('worker-1', 'exit 1')
    await expectEnd(world.maintain('--node worker-1'), 9)
    expect((await world.shell('kobe node check -o json').ended).output).toMatch(/unfinished run.*--resume.*--abort/)
    world.script('worker-1', '')
    const output = await expectEnd(world.maintain('--resume'), 0, 'worker-1 stays cordoned: it is done')
    expect(output).not.toContain('Uncordoning')
    expect(await world.leftovers()).toEqual(['worker-1: cordon'])
  })

  test('the options --if-annotation and --if-condition choose the nodes', async () => {
    await using world = await startMaintainWorld(cli)
    await world.annotate('worker-1', { 'example.com/patch': 'true' })
    const body = { status: { conditions: [{ type: 'Outdated', status: 'True' }] } }
    await world.client.patch(NODES, { name: 'worker-3' }, { type: 'strategic', body }, { subresource: 'status' })
    await expectEnd(world.maintain('--if-annotation example.com/patch --if-condition Outdated'), 0, '2 of 2 nodes done')
    expect(world.ran()).toEqual(['worker-1', 'worker-3'])
  })

  test('the options --force and --load-balancer-delay reach the drain', async () => {
    await using world = await startMaintainWorld(cli)
    await addBarePod(world, 'worker-1')
    await expectEnd(world.maintain('--node worker-1'), 9, 'default/bare')
    await world.abort()
    await world.maintain('--node worker-1 --force --load-balancer-delay 10m').says('load balancers get 10m')
    const { items } = await world.client.list(PODS, { fieldSelector: 'metadata.name=bare' })
    expect([world.ran(), items]).toEqual([[], []])
  })

  test('the option --allow-unready-workers goes on beside a NotReady worker', async () => {
    await using world = await startMaintainWorld(cli, { workers: 4 })
    await world.power('worker-4', 'off')
    const body = { status: { conditions: [{ type: 'Ready', status: 'False' }] } }
    await world.client.patch(NODES, { name: 'worker-4' }, { type: 'strategic', body }, { subresource: 'status' })
    const flags = '--node worker-1 --max-unavailable 2'
    await expectEnd(world.maintain(`${flags} --node-timeout 2s`), 9, 'not Ready: worker-4')
    await expectEnd(world.maintain(`${flags} --allow-unready-workers`), 0, '1 of 1 node done')
  })

  test('with --reboots, exit code 255 needs a new boot ID, and so does exit code 0', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'exit 255')
    const run = world.maintain('--reboots')
    await run.says('its command exited with 255, and it has not reported a new boot ID yet')
    await world.reboot('worker-1')
    await run.says('its command exited with 0, and')
    run.child.kill('SIGTERM')
    await expectEnd(run, 143, '1 of 3 nodes done')
    await expectEnd(
      world.maintain('--resume --node-timeout 2s'),
      9,
      'has not reported a new boot ID',
      'worker-2 stays cordoned',
    )
    await expectFinished(world, world.maintain('--resume --node-timeout 5m --no-reboots'))
  })

  test('if the first node reboots late, it is still cordoned, and the others get the same time', async () => {
    await using world = await startMaintainWorld(cli)
    const run = world.maintain('--settle-time 1h')
    for (const node of WORKERS) {
      await run.says(`${node}  waiting: it stays cordoned for 1h`)
      expect(await world.cordoned()).toEqual([node])
      await world.reboot(node)
    }
    await expectFinished(world, run)
  })

  test('a finished node that goes down stops the run as suspect, and the user decides about it', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-2', 'hold')
    const run = world.maintain()
    await run.runsFor('worker-2')
    await world.reboot('worker-1')
    world.release('worker-2')
    await expectEnd(run, 9, 'worker-1 went down after being uncordoned', 'Suspect: worker-1. Pending: worker-3.')
    await expectEnd(world.maintain('--resume'), 11, 'the command has probably broken worker-1')
    await expectFinished(world, world.maintain('--resume --assume-done worker-1'))
  })

  test('of two runs at once, one is refused, as is an abort', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const runs = [world.maintain(), world.maintain()]
    const loser = await Promise.race(runs.map((run) => run.exited.then(() => run)))
    await expectEnd(loser, 11)
    await expectEnd({ ended: world.abort() }, 11, 'another run is working on this cluster')
    world.release('worker-1')
    await expectFinished(world, runs.find((run) => run !== loser)!)
  })

  test("a run and an operator's rollout exclude each other, and the operator leaves a failed node out", async () => {
    await using world = await startServicesWorld()
    await using user = createMaintainer(cli, world.kubeconfig)
    await world.run('web', { replicas: 3 })
    await world.patchCluster({ pace: { bakeTime: '1h' } })
    await world.begin('first', RESTART)
    await world.saying('bake time')
    await expectEnd(user.maintain(), 11, 'another operation of Kobe')
    await world.patchCluster({ pace: { bakeTime: null } })
    await world.ended('first')
    user.script('worker-1', 'hold; exit 1')
    const run = user.maintain()
    await run.runsFor('worker-1')
    expect(await world.operate('second')).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('`kobe node maintain` or `retire` is working'),
    })
    const { refused, notes } = await world.plan()
    expect(refused?.reason).toBe('MaintenanceUnfinished')
    expect(notes.map(({ reason }) => reason)).not.toContain('LeftoverReleased')
    const marked = (await world.nodes()).filter(({ metadata }) => metadata.annotations?.[Annotation.rolloutOwner])
    expect(marked.map(({ metadata }) => metadata.name)).toEqual(['worker-1', 'worker-3'])
    user.release('worker-1')
    await expectEnd(run, 9)
    expect(await world.operate('third')).toMatchObject({
      phase: 'Succeeded',
      result: { leftOut: [{ name: 'worker-1', reason: 'MaintenanceUnfinished' }] },
    })
    expect((await world.nodes()).map(({ spec }) => spec?.unschedulable === true)).toEqual([true, false, false])
  })

  test('a hangup finishes the node in progress, and a second Ctrl-C ends its command', async () => {
    await using world = await startMaintainWorld(cli)
    for (const node of ['worker-1', 'worker-2']) world.script(node, 'hold')
    const first = world.maintain()
    await first.runsFor('worker-1')
    first.child.kill('SIGHUP')
    await first.says('cancel requested')
    world.release('worker-1')
    await expectEnd(first, 129, 'Pending: worker-2, worker-3.')
    expect(await world.leftovers()).toEqual(['ConfigMap'])
    const second = world.maintain('--resume')
    await second.runsFor('worker-2')
    second.child.kill('SIGINT')
    await second.says('press Ctrl-C again')
    await second.reaches(
      'it ends the command',
      () => second.output().includes('ending the commands') || !second.child.kill('SIGINT'),
    )
    await expectEnd(second, 130, 'worker-2 stays cordoned: its command was ended by a signal')
    world.release('worker-2')
    await expectFinished(world, world.maintain('--resume --retry worker-2'), WITH_RETRY)
  })

  test('a workload that the run has left short holds every resume, until the damage is accepted', async () => {
    await using world = await startMaintainWorld(cli)
    await world.deploy('pinned', pinnedTo('worker-1'))
    world.script('worker-1', 'hold')
    // Without the flag, the taint would make the node suspect.
    const run = world.maintain('--allow-taint example.com/broken')
    await run.runsFor('worker-1')
    const body = { spec: { taints: [{ key: 'example.com/broken', effect: 'NoSchedule' }] } }
    await world.client.patch(NODES, { name: 'worker-1' }, { type: 'merge', body })
    world.release('worker-1')
    await run.says('prod: waiting:')
    run.child.kill('SIGINT')
    await expectEnd(run, 130)
    await expectEnd(world.maintain('--resume --node-timeout 2s'), 9, 'Deployment default/pinned has 0 of 1 pod Ready')
    expect(world.ran()).toEqual(['worker-1'])
    await expectEnd(
      world.shell('kobe node maintain --abort --dry-run'),
      0,
      'had not recovered: Deployment default/pinned',
    )
    await expectFinished(world, world.maintain('--resume --node-timeout 5m --accept-damage'))
  })

  test('a blocked drain runs no command, and gives its node back', async () => {
    await using world = await startMaintainWorld(cli)
    const metadata = { name: 'web', namespace: 'default' }
    await world.client.create(DISRUPTION_BUDGETS, {
      metadata,
      spec: { selector: { matchLabels: { app: 'web' } }, maxUnavailable: 0 },
    })
    await expectEnd(world.maintain('--drain-timeout 2s'), 9, 'default/web')
    expect([world.ran(), await world.cordoned()]).toEqual([[], []])
  })

  test('it leaves out its own node, takes several at once after the first, and prints JSON', async () => {
    await using world = await startMaintainWorld(cli, { workers: 4, control: 1 })
    await world.annotate('worker-1', { [Annotation.restartRequired]: 'true' })
    world.script('worker-2', 'hold; printf patched')
    world.script('worker-3', 'touch worker-2.go')
    const output = await expectEnd(world.maintain('-o json --max-unavailable 2', { KOBE_NODE_NAME: 'worker-4' }), 9)
    const events = output
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(events[0].plan).toMatchObject({ cluster: 'prod', server: world.host.url, leftOut: [{ node: 'worker-4' }] })
    expect(events).toContainEqual({ event: 'output', node: 'worker-2', stream: 'stdout', line: 'patched' })
    expect(events.find(({ event }) => event === 'result')).toMatchObject({
      done: WORKERS,
      notDone: ['worker-4'],
      cordoned: [],
      resumable: false,
    })
    expect(await world.leftovers()).toEqual([`worker-1: ${Annotation.restartRequired}`])
  })

  test('what it refuses changes nothing', async () => {
    await using world = await startMaintainWorld(cli, { control: 3 })
    await expectEnd(world.shell('kobe node maintain -- ./patch.sh'), 2, 'package locks', 'add --yes')
    await expectEnd(world.shell('kobe node maintain --yes -- ./pacth.sh'), 2, './pacth.sh was not found')
    await expectEnd(world.maintain('--if-required'), 2, "only Kobe's pods")
    await expectEnd(world.maintain('--context dev'), 2, 'has no context dev', '--context: prod')
    await expectEnd(world.maintain('--node control-1'), 11, 'add --group control')
    await expectEnd(world.maintain('--group control'), 11, 'cannot be shown to spare a control node')
    await world.power('worker-3', 'off')
    const body = { status: { addresses: [{ type: 'InternalIP', address: '-v' }] } }
    await world.client.patch(NODES, { name: 'worker-3' }, { type: 'merge', body }, { subresource: 'status' })
    await expectEnd(world.maintain(), 11, 'worker-3 reports "-v", which is not a plain address')
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test.runIf(needs('kubectl'))(
    'the shipped roles are enough, also with a token that is replaced meanwhile',
    async () => {
      await using world = await startMaintainWorld(cli)
      const { sim, config } = world
      async function logIn(): Promise<void> {
        await sim.kubectl('delete', 'serviceaccount', 'maintainer', '--ignore-not-found')
        await sim.kubectl('create', 'serviceaccount', 'maintainer')
        const token = (await sim.kubectl('create', 'token', 'maintainer')).trim()
        world.write('credential', JSON.stringify({ status: { token } }))
      }
      await logIn()
      const exec = { command: 'sh', args: ['-c', 'echo enter the code 1234 >&2; cat credential'] }
      world.write('user.yaml', stringify({ users: [{ name: config.users[0].name, user: { exec } }] }))
      world.write('cluster.yaml', `${stringify(config)}---\n`)
      const files = { KUBECONFIG: 'missing.yaml:user.yaml:cluster.yaml' }
      await expectEnd(
        world.maintain('', files),
        3,
        'enter the code 1234',
        'create pods/eviction',
        'get leases.coordination.k8s.io in kube-node-lease',
      )
      await grantRunRoles(sim, 'maintainer')
      await expectEnd(
        world.maintain('--make-room', files),
        3,
        'create jobs.batch in kube-system',
        'deploy/rbac/maintain.yaml',
      )
      const room = 'create rolebinding room --clusterrole kobe-maintain-make-room --serviceaccount default:maintainer'
      await sim.kubectl('-n', 'kube-system', ...room.split(' '))
      await expectEnd(world.maintain('--make-room --room-namespace typo --dry-run'), 11, 'namespaces "typo" not found')
      world.script('worker-2', 'hold')
      const run = world.maintain('--make-room', files)
      await run.runsFor('worker-2')
      await logIn()
      world.release('worker-2')
      await expectFinished(world, run)
      expect(run.output().match(/enter the code/g)!.length).toBeGreaterThan(1)
      expect(run.output()).not.toMatch(/may not|forbidden/i)
    },
  )

  test('the guide works with stand-ins for Ansible and ssh', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('bin/ansible-playbook', ANSIBLE_STAND_IN)
    world.write('hosts.ini', WORKERS.join('\n'))
    world.write(
      'bin/ssh',
      `#!/bin/sh
      for remote; do :; done
      case $remote in *dnf*) ./patch.sh; exit 255;; */reboot-required) [ $KOBE_NODE = worker-2 ];; *) sh -c "$remote";; esac`,
    )
    world.write('bin/needs-restarting', '#!/bin/sh\n[ $KOBE_NODE != worker-2 ]')
    const blocks = commandsOutside('docs/guides/patch-nodes.md', 'Recover from a bad patch')
    world.write('checks/p99-below', '#!/bin/sh\n[ "$*" = "300ms service=shop" ]')
    const inReadme = 'kobe node maintain --context prod -- ansible-playbook -i hosts.ini patch.yml --limit {node}'
    await expectFinished(world, world.shell(inReadme.replace('maintain', 'maintain --yes --settle-time 0s --soak 0s')))
    for (const block of blocks) {
      const line = block.lines.join('\n')
      const fails = block.output?.includes('kobe: the run has failed') === true
      world.script('worker-2', fails ? 'exit 1' : '')
      world.write('ran', '')
      const run = world.shell(line.replace('maintain', '$& --yes --settle-time 0s --soak 1s'))
      if (line.includes('--reboots')) for (const node of WORKERS) await run.runsFor(node).then(() => world.reboot(node))
      const output = await expectEnd(run, fails ? 9 : 0)
      expectPrinted(block, output.replace(world.host.url, 'https://prod.example.com:6443'))
    }
    expect(await world.leftovers()).toEqual([])
  })
})
