/**
 * The checks of `kobe node maintain` as real commands, and kubectl in and beside a run, from the built package.
 * `integration/nodes/signals` has the rules of the checks.
 */

import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import {
  expectEnd,
  expectFinished,
  grantRunRoles,
  installCli,
  type MaintainWorld,
  startMaintainWorld,
} from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

/** It notes each call, and fails while the file `NAME.red` has content. */
const CHECK = `#!/bin/sh
echo "$1 $2 $KOBE_KUBE_CONTEXT $(cat ran 2>/dev/null | wc -l)" >>asked
if [ -s "$1.red" ]; then echo measuring; cat "$1.red" >&2; exit 3; fi
`

describe.concurrent('the checks of kobe node maintain', { timeout: 300_000 }, () => {
  test('refuse a run that they could not judge, before any change', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('check', CHECK)
    world.write('p99.red', 'p99 is 937ms')
    await expectEnd(
      world.maintain("--healthy-if './check p99'"),
      11,
      '--healthy-if (check): it exited with 3: p99 is 937ms',
    )
    await expectEnd(world.maintain("--next-if './check p99 {node}'"), 11, 'not changed yet', '(check) for worker-1')
    await expectEnd(world.maintain("--healthy-if 'sleep 60' --ask-timeout 1s"), 11, 'it was ended at --ask-timeout')
    await expectEnd(world.maintain("--healthy-if './check {node}'"), 2, 'use --next-if')
    await expectEnd(world.maintain('--next-if ./missing'), 2, './missing was not found')
    await expectEnd(world.maintain('--recovery-timeout 1m'), 2, 'has no effect without --next-if')
    expect([world.ran(), await world.leftovers()]).toEqual([[], []])
  })

  test('show their last line, stay out of the cluster, and are demanded by a resume', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('check', CHECK)
    world.script('worker-1', 'echo "token hunter2 was refused" >dns.red')
    const checks = "--healthy-if './check p99 swordfish' --next-if './check dns {node}' --soak 1s --recovery-timeout 2s"
    await expectEnd(
      world.maintain(`${checks} --report first.md`),
      9,
      'Suspect: worker-1',
      'was: token hunter2 was refused',
    )
    const { client } = world
    const stored = [await client.get(CONFIG_MAPS, RUN_OBJECT), await client.list(NODES), await client.list(EVENTS)]
    expect(JSON.stringify(stored) + world.read('first.md')).not.toMatch(/hunter2|swordfish|\.\/check/)
    expect(world.read('first.md')).toMatch(/`check #2` \| `worker-1` \| fails: `it exited with 3`/)
    expect(world.read('asked')).toMatch(/^p99 swordfish prod +0\ndns worker-1 prod +0\n/)

    world.script('worker-1', ': >dns.red')
    await expectEnd(world.maintain('--resume --retry worker-1'), 11, '1 check of --healthy-if and 1 check of --next-if')
    const resumed = world.maintain(`--resume --retry worker-1 ${checks}`)
    await expectFinished(world, resumed, ['worker-1', 'worker-1', 'worker-2', 'worker-3'])
    expect(resumed.output()).toContain('Judged by readiness and check #1, check #2.')
  })

  test('a resume keeps --ask-timeout', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('check', CHECK)
    world.script('worker-1', 'echo HEALTH_WARN >ceph.red')
    await expectEnd(world.maintain("--next-if './check ceph' --recovery-timeout 8s --ask-timeout 3s"), 9, 'HEALTH_WARN')
    await expectEnd(world.maintain("--resume --next-if 'sleep 20'"), 9, 'ended at --ask-timeout')
  })

  test('a dry run of a resume says that the run would wait for them, also if no node is left', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('check', CHECK)
    world.script('worker-1', 'echo HEALTH_WARN >ceph.red')
    const options =
      "--node worker-1 --healthy-if './check p99' --next-if './check ceph' --soak 1s --recovery-timeout 2s"
    await expectEnd(world.maintain(`--scheduled ${options}`), 9, 'HEALTH_WARN')
    world.write('p99.red', 'p99 is 937ms')
    for (const mode of ['--scheduled', '--resume']) {
      const dryRun = world.maintain(`${mode} ${options} --dry-run`)
      const output = await expectEnd(dryRun, 0, 'the run would wait before it ends', 'p99 is 937ms', 'HEALTH_WARN')
      expect(output).not.toContain('Nothing to roll')
    }
    for (const file of ['p99.red', 'ceph.red']) world.write(file, '')
    const output = await expectEnd(world.maintain(`--scheduled ${options} --dry-run`), 0, 'the run is unfinished')
    expect([output.includes('would wait before it ends'), world.ran()]).toEqual([false, ['worker-1']])
  })

  test('a resume without them says that it judged by readiness alone', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('check', CHECK)
    world.script('worker-1', 'echo HEALTH_WARN >ceph.red')
    await expectEnd(world.maintain("--next-if './check ceph' --recovery-timeout 2s"), 9, 'raise --recovery-timeout')
    expect(await world.cordoned()).toEqual([])
    const resumed = world.maintain('--resume --without-checks')
    await expectFinished(world, resumed)
    expect(resumed.output()).toContain('Judged by readiness alone.')
  })

  test('a resumed run names a workload that has been down since its first part', async () => {
    await using world = await startMaintainWorld(cli)
    await world.deploy('pg', { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } })
    await world.annotate('worker-1', { [NODE_ANNOTATIONS.noImage]: 'true' })
    await expectEnd(world.maintain('--node-timeout 8s'), 9, 'Down: Deployment default/pg')
    const output = await expectEnd(world.maintain('--resume --node-timeout 5s'), 9, '\nDown: Deployment default/pg.')
    expect(output).not.toMatch(/No workload went down|is back/)
    expect((await world.client.list(PODS, { labelSelector: 'app=pg' })).items).toHaveLength(1)
  })

  test.runIf(needs('kubectl'))('an uncordon that a policy refuses ends the run, and a resume finishes it', async () => {
    await using world = await startMaintainWorld(cli)
    world.write('policy.yaml', KEEP_CORDONED)
    await expectEnd(world.shell('kubectl apply -f policy.yaml'), 0)
    await expectEnd(world.maintain('--node-timeout 8s'), 9, 'refuses to uncordon its Node', 'only admins may uncordon')
    await expectEnd(world.shell('kubectl delete -f policy.yaml'), 0)
    await expectFinished(world, world.maintain('--resume --node-timeout 1m'))
  })
})

/** It notes how many nodes kubectl sees in three ways, and then switches the context, which no other command may feel. */
const COUNT_NODES = `#!/bin/sh
count() { (cd / && kubectl "$@" get nodes -o name | grep -c .); }
echo "$1 $2 $(count) $(count --context "$KOBE_KUBE_CONTEXT") $(count --context "$KOBE_CALLER_CONTEXT")" >>counts
echo "$KUBECONFIG" | cut -d: -f1 >>files
kubectl config use-context dev
`

function kubeconfigOf(worlds: Record<string, MaintainWorld>, current: string): string {
  const all = Object.entries(worlds)
  return stringify({
    'current-context': current,
    contexts: all.map(([name]) => ({ name, context: { cluster: name, user: name } })),
    clusters: all.map(([name, { config }]) => ({ ...config.clusters[0], name })),
    users: all.map(([name, { config }]) => ({ ...config.users[0], name })),
  })
}

/** Returns the kubectl commands in the messages of a run, each by its first words. Hooks exist only in the operator. */
function advisedCommands(): Set<string> {
  const sources = [
    'cli/commands/node/{maintain,run}/*',
    'runs/*',
    'kube/client/connection',
    'cli/host/user-cluster',
    'api/causes',
    'core/{maintain,nodes}/**/*',
  ]
  const patterns = sources.map((source) => `src/${source}.ts`)
  const code = globSync(patterns, { cwd: ROOT })
    .filter((path) => !/(\.test|with-hooks)\.ts$/.test(path))
    .flatMap((path) => readFileSync(join(ROOT, path), 'utf8').split('\n'))
    .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
  return new Set(code.join('\n').match(/(?<=` *kubectl )[a-z]+( [a-z][a-z-]*)?/g))
}

async function newToken({ sim }: MaintainWorld): Promise<string> {
  await sim.kubectl('create', 'serviceaccount', 'maintainer')
  return (await sim.kubectl('create', 'token', 'maintainer')).trim()
}

/** Returns the variables of somebody who has only the shipped roles. */
async function asMaintainer(world: MaintainWorld, user: object): Promise<Record<string, string>> {
  await grantRunRoles(world.sim, 'maintainer')
  world.write('maintainer.yaml', stringify({ ...world.config, users: [{ name: world.config.users[0].name, user }] }))
  return { KUBECONFIG: 'maintainer.yaml' }
}

describe.runIf(needs('kubectl')).concurrent('kubectl and a run', { timeout: 300_000 }, () => {
  test.each([
    ['maintain', "--settle-time 0s --only-if './count only-if {context}'", ['check', 'command', 'only-if']],
    ['retire', '', ['check', 'command']],
  ])('in the commands of %s, it reaches the cluster of the run', async (verb, flags, callers) => {
    await using prod = await startMaintainWorld(cli)
    await using dev = await startMaintainWorld(cli, { workers: 1 })
    const kubeconfig = kubeconfigOf({ dev, prod }, 'dev')
    prod.write('both.yaml', kubeconfig)
    prod.write('count', COUNT_NODES)
    const options = `--yes --context prod --node worker-1 --soak 1s --healthy-if './count check {context}' ${flags}`
    const run = prod.shell(`kobe node ${verb} ${options} -- ./count command {context}`, { KUBECONFIG: 'both.yaml' })
    await expectEnd(run, 0, 'kubectl uses prod, and not your current context dev')
    const linesOf = (name: string) => [...new Set(prod.read(name).trim().split('\n'))].sort()
    expect(linesOf('counts')).toEqual(callers.map((caller) => `${caller} prod 3 3 1`))
    expect(new Set(linesOf('files').map((file) => existsSync(dirname(file))))).toEqual(new Set([false]))
    expect(prod.read('both.yaml')).toBe(kubeconfig)
  })

  test('every command that a run advises works under the shipped roles', async () => {
    await using world = await startMaintainWorld(cli)
    const variables = await asMaintainer(world, { token: await newToken(world) })
    const [pod] = await world.sim.pods('app=web')
    await world.sim.kubectl('cordon', 'worker-1')
    await world.sim.kubectl('label', 'node', 'worker-1', 'excluded=true')
    const operands = {
      uncordon: 'worker-1',
      'label node': 'worker-1 excluded-',
      'describe pod': pod!.metadata.name,
      'get nodes': '',
      'get volumeattachments': '',
      'config get-contexts': '',
    }
    expect(advisedCommands()).toEqual(new Set(Object.keys(operands)))
    for (const [command, rest] of Object.entries(operands))
      expect(await expectEnd(world.shell(`kubectl ${command} ${rest}`, variables), 0)).not.toMatch(/forbidden/i)
    expect(await world.cordoned()).toEqual([])
  })

  test('a run itself needs no right to get nodes, which earlier roles lack', async () => {
    await using world = await startMaintainWorld(cli)
    const variables = await asMaintainer(world, { token: await newToken(world) })
    const patch = JSON.stringify([{ op: 'replace', path: '/rules/0/verbs', value: ['list', 'watch', 'patch'] }])
    await world.sim.kubectl('patch', 'clusterrole', 'kobe-maintain', '--type=json', '-p', patch)
    await expectEnd(world.shell('kubectl get node worker-1', variables), 1, 'Forbidden')
    await expectFinished(world, world.maintain('', variables))
  })

  test('a run whose login has expired says so, and goes on after the next login', async () => {
    await using world = await startMaintainWorld(cli)
    const logIn = async () => world.write('credential', JSON.stringify({ status: { token: await newToken(world) } }))
    await logIn()
    const variables = await asMaintainer(world, { exec: { command: 'cat', args: ['credential'] } })
    world.script('worker-1', 'hold')
    const run = world.maintain('', variables)
    await run.runsFor('worker-1')
    await world.sim.kubectl('delete', 'serviceaccount', 'maintainer')
    await run.says('log in again')
    await logIn()
    await run.says('connected again')
    world.release('worker-1')
    await expectFinished(world, run)
  })
})

const KEEP_CORDONED = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: keep-cordoned}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes]}]
  validations:
    - expression: "!has(oldObject.spec.unschedulable) || has(object.spec.unschedulable)"
      message: only admins may uncordon
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: keep-cordoned}
spec: {policyName: keep-cordoned, validationActions: [Deny]}
`

test('control nodes that lack a change are named by its run, and counted by its status', {
  timeout: 300_000,
}, async () => {
  await using world = await startMaintainWorld(cli, { workers: 2, control: 1 })
  const lacks = '1 control node lacks the change without --group control: control-1'
  const output = await expectEnd(world.maintain('--change CVE-1'), 0, `2 of 2 nodes done. ${lacks}`)
  expect(output).toContain(`Warning     ${lacks}`)
  expect(output.replace(/\s+/g, ' ')).toContain('an edit of ./patch.sh counts as a new command')
  expect(await expectEnd(world.maintain('--change CVE-1 --group workers'), 0)).not.toContain('control node')
  const status = 'kobe node status --context prod --change CVE-1 --fail-on-overdue'
  await expectEnd(
    world.shell(status),
    13,
    '2 of 3 nodes have CVE-1',
    'lacks CVE-1: control-1',
    'kobe node maintain --context prod --change CVE-1',
    '--group control',
  )
  await expectEnd(world.shell(`${status} --group workers`), 0, '2 of 2 nodes have CVE-1')
})
