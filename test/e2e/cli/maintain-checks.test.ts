/** The checks of `kobe node maintain` as real commands, from the built package. `integration/nodes/signals` has their rules. */

import { beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { expectEnd, expectFinished, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'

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
