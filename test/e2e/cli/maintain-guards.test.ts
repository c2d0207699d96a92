/** How `kobe node maintain` guards against its command, its connection and the clock. It runs from the built package, on simulated nodes. */
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { DAEMON_SETS, DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import { startCuttingProxy } from '../../support/fakes/cutting-proxy.ts'
import type { MaintainWorld } from '../../support/harness/maintain-world.ts'
import {
  ANSIBLE_STAND_IN,
  expectEnd,
  expectFinished,
  installCli,
  startMaintainWorld,
} from '../../support/harness/maintain-world.ts'
import { blocksOf, commandsIn, expectPrinted, isCommands } from '../../support/harness/manual.ts'
import { WORKERS } from '../../support/harness/services-world.ts'
import { needs } from '../../support/needs.ts'
import { ok, until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

const readyPods = async ({ client }: MaintainWorld) =>
  (await client.list(PODS, { labelSelector: 'app=web' })).items.filter(
    (pod) => hasReadyCondition(pod) && !pod.metadata.deletionTimestamp,
  )

describe.concurrent('kobe node maintain', { timeout: 400_000 }, () => {
  test('the guide: a bad patch stops at its first node, which a corrected command repairs', async () => {
    await using world = await startMaintainWorld(cli)
    const [patch, repair] = blocksOf('docs/guides/patch-nodes.md')
      .filter(isCommands)
      .filter(({ heading }) => heading === 'Recover from a bad patch')
    const start = (block: typeof patch) =>
      world.shell(commandsIn(block!)[0]!.replace('maintain', 'maintain --yes --settle-time 0s --soak 0s'))
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: 'true' })
    expectPrinted(patch!, await expectEnd(start(patch), 9, '\n\nNo workload went down. Suspect: worker-1.\n'))
    expect([world.ran(), await world.cordoned(), (await readyPods(world)).length]).toEqual([
      ['worker-1'],
      ['worker-1'],
      3,
    ])
    await expectEnd(world.maintain('--resume'), 11, '--resume --retry worker-1')
    expect((await world.shell('kobe node check').ended).output).toMatch(
      /worker-1 +it is cordoned as suspect, because its last change/,
    )
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: null })
    world.write('patch-v2.sh', world.read('patch.sh'))
    const resumed = start(repair)
    await expectFinished(world, resumed, ['worker-1', ...WORKERS])
    expectPrinted(repair!, resumed.output())
  })

  test('SIGTERM and a later --abort both say that a moved pod fails', async () => {
    await using world = await startMaintainWorld(cli)
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: 'true' })
    const run = world.maintain()
    await run.says('not run on worker-1')
    run.child.kill('SIGTERM')
    await expectEnd(run, 143, 'its last state was: ')
    const { output } = await world.shell('kobe node maintain --abort --yes').ended
    expect(output).toMatch(/interrupted before its moved pods were known to run.* not run on worker-1/)
  })

  test('a first Node that vanishes stops the run, and a resume goes on without it', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold; exit 255')
    const run = world.maintain()
    await run.runsFor('worker-1')
    await world.client.delete(NODES, { name: 'worker-1' })
    world.release('worker-1')
    await expectEnd(run, 9, 'its Node was deleted and has not registered again')
    await expectEnd(world.maintain('--resume'), 0, '2 of 3 nodes done. Vanished: worker-1.')
  })

  test('--until starts no further node, and leaves a run that can be resumed', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'hold')
    const run = world.maintain('--until 90s')
    await run.says('Context prod')
    const end = Date.now() + 90_000
    await until('the time is up', () => Date.now() > end, 120_000)
    world.release('worker-1')
    await expectEnd(run, 5, 'Pending: worker-2, worker-3.', '--resume')
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-1'], ['ConfigMap']])
    const resumed = world.maintain('--resume --soak 10s')
    await expectFinished(world, resumed)
    expect(resumed.output()).toContain('must stay Ready until')
  })

  test('after its connections have fallen silent, it lists anew and keeps the last Ready replica', async () => {
    await using world = await startMaintainWorld(cli)
    await using proxy = await startCuttingProxy(world.host.url)
    world.config.clusters[0].cluster.server = `https://127.0.0.1:${proxy.port}`
    world.script('worker-1', 'hold')
    const run = world.maintain()
    await run.runsFor('worker-1')
    await run.reaches(
      'web has recovered',
      async () => (await readRun(world.client))?.record?.cluster?.operation?.workloads?.[0]?.recovered,
    )
    const [last, ...others] = (await readyPods(world)).sort((a, b) => a.spec.nodeName!.localeCompare(b.spec.nodeName!))
    async function setUnready(value: string | null): Promise<void> {
      const body = { metadata: { annotations: { [POD_ANNOTATIONS.neverReady]: value } } }
      for (const { metadata } of others) await world.client.patch(PODS, metadata, { type: 'merge', body })
    }
    proxy.hang(true)
    await setUnready('true')
    await run.says('the lock cannot be renewed')
    proxy.hang(false)
    world.release('worker-1')
    await run.says('Deployment default/web has 1 of 3 pods Ready')
    expect([await readyPods(world), world.ran()]).toEqual([[last], ['worker-1']])
    await setUnready(null)
    await expectFinished(world, run)
    expect(run.output()).toContain('Not watched for gaps')
  })

  test('a command that reboots another node stops the run, and a resume accepts that', async () => {
    await using world = await startMaintainWorld(cli)
    await expectEnd(
      world.shell('kobe node maintain --yes -- ./patch.sh {name}'),
      2,
      '{name}, which is not a known parameter',
    )
    world.script('worker-1', 'hold')
    const run = world.shell('kobe node maintain --yes --settle-time 0s --soak 0s -- ./patch.sh')
    await run.runsFor('worker-1')
    await world.reboot('worker-3')
    world.release('worker-1')
    await expectEnd(run, 9, 'the command has neither {node} nor {address}', 'worker-3 rebooted without being drained')
    expect(world.ran()).toEqual(['worker-1'])
    await expectFinished(world, world.maintain('--resume'))
  })

  test('a playbook that would skip a node is refused before the first cordon', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('bin/ansible-playbook', ANSIBLE_STAND_IN)
    world.write('hosts.ini', 'worker-1\nworker-2\n')
    const play = (flags: string) => world.shell(`kobe node maintain ${flags} -- ansible-playbook patch.yml -l {node}`)
    await expectEnd(play('--yes'), 11, 'worker-3: it lists no play for this node')
    await expectEnd(play('--dry-run --skip-host-check'), 0)
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test('--only-if chooses the nodes, is not stored, and does not run again on a resume', async () => {
    await using world = await startMaintainWorld(cli)
    await expectEnd(
      world.maintain(`--only-if 'sh -c "echo no route >&2; exit 255"'`),
      11,
      'worker-1: it exited with 255 (no route)',
    )
    await expectEnd(world.maintain(`--only-if 'tail -f /dev/null' --ask-timeout 1s`), 11, 'ended at --ask-timeout')
    await expectEnd(world.maintain(`--only-if 'false | true'`), 2, 'has no shell')
    const crash = world.maintain(`--only-if 'sh -c "echo No module named apt >&2; exit 1"'`)
    const refusal = await expectEnd(crash, 11, 'worker-1: it exited with 1 (No module named apt)', 'LogLevel=ERROR')
    expect(refusal).not.toContain('--skip')
    world.write('ask.sh', '#!/bin/sh\n[ "$1 $2" = \'worker-2 is $current\' ]')
    world.script('worker-2', 'exit 1')
    await expectEnd(world.maintain(`--only-if './ask.sh {node} "is $current"'`), 9, 'says: worker-1, worker-3.')
    expect(JSON.stringify((await readRun(world.client))?.object)).not.toMatch(/ask\.sh|\$current/)
    world.script('worker-2', '')
    await expectEnd(world.maintain('--resume --only-if false'), 0, '1 of 1 node done.')
    expect(world.ran()).toEqual(['worker-2', 'worker-2'])
  })

  test('the result says which nodes rebooted, joined and vanished, and `node report` finds it', async () => {
    await using world = await startMaintainWorld(cli, { workers: 4 })
    const { spec } = await world.client.get(DAEMON_SETS, { name: 'agent', namespace: 'default' })
    const metadata = { labels: { app: 'lone' } }
    const template = {
      metadata,
      spec: { ...spec.template.spec, nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } },
    }
    await world.client.create(DAEMON_SETS, {
      metadata: { name: 'lone', namespace: 'default' },
      spec: { selector: { matchLabels: metadata.labels }, template },
    })
    world.script('worker-2', 'hold; exit 255')
    const variables = { XDG_CONFIG_HOME: 'config' }
    const run = world.maintain('--node worker-1 --node worker-2 --node worker-4', variables)
    await run.runsFor('worker-2')
    await world.client.delete(NODES, { name: 'worker-4' })
    await world.client.create(NODES, { metadata: { name: 'new-1' } })
    await world.reboot('worker-2')
    world.release('worker-2')
    const counts = '2 of 3 nodes done. Vanished: worker-4. Joined during the run, and not maintained: new-1.'
    const output = await expectEnd(run, 0, counts)
    expect(output).toMatch(/^worker-1: not rebooted; /m)
    expect(output).toMatch(/^worker-2: rebooted; /m)
    expect(output).not.toContain('Without a Ready pod')
    await expectEnd(
      world.shell(`kobe node report ${/maintain-\w{8}/.exec(output)![0]}`, variables),
      0,
      counts,
      '## Before and after',
    )
  })

  test('the check names the control nodes or checks them, and a hopeless run on the only worker is refused', async () => {
    await using world = await startMaintainWorld(cli, { workers: 1, control: 3 })
    await expectEnd(world.shell('kobe node check'), 13, '--group control: control-1, control-2, control-3')
    expect((await world.shell('kobe node check --group control').ended).output).toContain('Restarting 3 nodes')
    const metadata = { name: 'web', namespace: 'default' }
    await world.client.patch(DEPLOYMENTS, metadata, { type: 'merge', body: { spec: { replicas: 2 } } })
    await world.client.create(DISRUPTION_BUDGETS, {
      metadata,
      spec: { selector: { matchLabels: { app: 'web' } }, minAvailable: 1 },
    })
    await until('both pods are Ready', async () => (await readyPods(world)).length === 2)
    await expectEnd(world.maintain('--allow-last-worker'), 11, 'would have no place')
  })
})

/** `performance.md` has the figures for a gigabyte. */
const FLOOD_MB = Number(process.env['KOBE_TEST_FLOOD_MB'] ?? 100)
const RUN = 'kobe node maintain --yes --settle-time 0s --soak 0s'

async function expectFloodSurvived(
  world: MaintainWorld,
  title: string,
  command: string,
  reader: string,
): Promise<void> {
  world.script(
    'worker-1',
    `yes 'Unpacking a package with a long name over its older version' | head -c ${FLOOD_MB}000000`,
  )
  world.script('worker-3', 'echo the last line; grep VmHWM /proc/$PPID/status >peak')
  world.write('run', `ulimit -d 2000000; { ${command} -- ./patch.sh {node}; echo "exit $?" >&2; } | ${reader}`)
  const output = await expectEnd(world.shell('sh run'), 0, 'exit 0')
  expect(output).not.toContain('the lock cannot be renewed')
  expect([world.ran(), await world.leftovers()]).toEqual([WORKERS, []])
  const peakMb = Number(/\d+/.exec(world.read('peak'))?.[0]) / 1000
  say(`${FLOOD_MB} MB into ${title}: Kobe needs ${Math.round(peakMb)} MB`)
  expect(peakMb).toBeLessThan(400)
}

async function mountFullFolder({ dir }: MaintainWorld): Promise<AsyncDisposable & { path: string }> {
  const path = join(dir, 'tmp')
  await ok('sh', [
    '-c',
    'mkdir "$0"; mount -t tmpfs -o size=64k tmpfs "$0" && head -c 65536 /dev/zero >"$0/filler"',
    path,
  ])
  return {
    path,
    async [Symbol.asyncDispose]() {
      await ok('umount', ['-l', path])
    },
  }
}

describe.concurrent("Kobe's own trouble does not hurt the command", { timeout: 240_000 }, () => {
  test.runIf(process.platform === 'linux').each([
    ['a pipe', '', 'tail -c 20000'],
    ['a pipe that is not read', '', '{ while [ -e patch.sh ] && [ ! -s peak ]; do sleep 0.2; done; tail -c 20000; }'],
    [
      'a slow pipe, as JSON',
      '-o json',
      '{ while [ -e patch.sh ] && [ ! -s peak ]; do head -c 50000 >/dev/null; sleep 0.2; done; tail -c 20000; }',
    ],
  ])('a flood of output into %s', async (title, flags, reader) => {
    await using world = await startMaintainWorld(cli)
    await expectFloodSurvived(world, title, `${RUN} ${flags}`, reader)
  })

  test.runIf(needs('root'))('a flood of output while the temporary folder is full', async () => {
    await using world = await startMaintainWorld(cli)
    await using full = await mountFullFolder(world)
    await expectFloodSurvived(
      world,
      'a pipe, with a full temporary folder',
      `TMPDIR='${full.path}' ${RUN}`,
      'tail -c 20000',
    )
  })

  test.runIf(needs('root'))('a full temporary folder, also for --only-if and the checks', async () => {
    await using world = await startMaintainWorld(cli)
    await using full = await mountFullFolder(world)
    world.write('talk', '#!/bin/sh\nset -e; seq 100000; echo finished >/dev/stderr\n')
    world.script('worker-1', './talk')
    const run = world.maintain('--only-if ./talk --healthy-if ./talk --soak 1s', { TMPDIR: full.path })
    await expectFinished(world, run)
    expect(run.output()).toContain('worker-1 | 100000\n')
    expect(run.output()).toContain('worker-1 | finished\n')
  })

  test('a command prints on after Kobe is killed, and the time in which Kobe is suspended does not count', async () => {
    await using world = await startMaintainWorld(cli)
    const print = 'head -c 2000000 /dev/zero | tr "\\0" x'
    world.script('worker-1', `kill -STOP $PPID; (sleep 11; kill -CONT $PPID) & ${print}`)
    world.script('worker-2', `kill -KILL $PPID; ${print} && echo yes >survived`)
    const run = world.maintain('--command-timeout 10s')
    expect(await run.exited, run.output().slice(-1_000)).toBe(-1)
    await until('the command ends', () => world.read('survived'))
    expect((await readRun(world.client))?.record?.commands.get('worker-1')?.outcome).toBe(0)
  })

  test('a run under nohup goes on after a hangup', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'kill -HUP $PPID')
    await expectEnd(world.shell(`nohup ${RUN} -- ./patch.sh {node} >log 2>&1`), 0)
    expect(world.read('log')).toContain('3 of 3 nodes done.')
  })

  test.runIf(process.platform === 'linux')('without nohup, a hangup stops a run that prints to a file', async () => {
    await using world = await startMaintainWorld(cli)
    world.script('worker-1', 'kill -HUP $PPID')
    const line = `${RUN} -- ./patch.sh {node} >log 2>&1`
    await expectEnd(world.shell(`script --quiet --return --command '${line}' /dev/null`), 129)
    expect(world.read('log')).toContain('Pending: worker-2, worker-3.')
  })
})
