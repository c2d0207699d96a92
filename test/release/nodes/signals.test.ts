/** Patches that leave pods Ready but hurt their service, against the shipped checks, on real kubelets that serve requests. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { createCephCluster } from '../../support/fixtures/ceph-cluster.ts'
import { expectEnd, leftoversIn } from '../../support/harness/maintain-world.ts'
import { type Block, blockUnder, expectPrinted } from '../../support/harness/manual.ts'
import {
  type Deployed,
  deployServices,
  FIRST_WORKERS,
  type Service,
} from '../../support/harness/real-nodes/services.ts'
import { type SignalsWorld, startSignalsWorld } from '../../support/harness/real-nodes/signals.ts'
import { DRIVER, PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const SHOP: Service = { name: 'shop', kind: 'Deployment', pods: 3, startSeconds: 1, usesDns: true }
/** A load balancer calls it on every node that lacks the label for exclusion. */
const INGRESS: Service = { ...SHOP, name: 'ingress', kind: 'DaemonSet' }
/** It resolves no names, so a patch that drops DNS does not hurt it. */
const BLOG: Service = { ...SHOP, name: 'blog', usesDns: false }
/** By name, its only node would be patched last. */
const LATE_SHOP: Service = { ...SHOP, startsOn: 'node4' }

/** It has no probe, and crashes eight seconds after it has found the file that the patch creates on its node. */
const fragile = (name: string, more: Partial<Service>): Service => ({
  ...{ name, kind: 'Deployment', pods: 3, startSeconds: 0, isUnserved: true },
  prelude: `trap 'exit 1' USR1; (until [ -e /machine/breaks-${name} ]; do sleep 1; done; sleep 8; kill -USR1 1) &`,
  ...more,
})

const NODES = FIRST_WORKERS.map((name) => `--node ${name}`).join(' ')
const QUICKLY = '--yes --settle-time 0s --soak 10s'
const WINDOW = '--window 8s'
const P99 = `./checks/p99-below 300ms service=shop ${WINDOW}`
const ERROR_RATE = `./checks/error-rate-below 1% service=shop ${WINDOW}`
const PROBE = "--next-if './checks/pod-network-works {node} --peer default/shop'"
const ALL_CHECKS = [
  `--healthy-if '${P99}'`,
  `--healthy-if '${ERROR_RATE}'`,
  '--next-if ./checks/ceph-is-healthy',
  PROBE,
].join(' ')
const JUDGED_BY_ALL = 'Judged by readiness and p99-below, error-rate-below, ceph-is-healthy, pod-network-works.'
const HEALTHY_CEPH = { health: 'HEALTH_OK', lastChecked: '2026-01-01T10:00:00Z' }

/** Returns the command line that an error prints below its fix. */
const advisedLine = (output: string): string =>
  /^ {2}fix: .*\n {4}(kobe .*)$/m.exec(output)?.[1] ?? expect.fail(`no command line follows the fix:\n${output}`)

describe.runIf(needs('kubectl', 'cluster', 'prometheus'))('checks on real workers', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: SignalsWorld
  let reportCeph: Awaited<ReturnType<typeof createCephCluster>>

  beforeAll(async () => {
    world = await startSignalsWorld(cleanup)
    reportCeph = await createCephCluster(world.client)
    await reportCeph(HEALTHY_CEPH)
  }, PATIENCE_MS)
  afterEach(() => world.reset())
  afterAll(() => cleanup.disposeAsync(), PATIENCE_MS)

  const maintain = (flags: string) => world.shell(`kobe node maintain ${QUICKLY} ${flags} -- ./patch.sh {node}`)
  const probePods = () => world.cluster.kubectl(['get', 'pods', '--selector=kobe-probe', '--output=name'])
  const cordons = async () => (await leftoversIn(world.client)).filter((one) => one.endsWith(': cordon'))

  /** Deploys the services, calls them during `work`, and returns the requests that failed. */
  async function failuresDuring(list: readonly Service[], work: (services: Deployed) => Promise<unknown>) {
    await using services = await deployServices(world, list)
    const seen = await services.measure(() => work(services))
    for (const { name, requests, failures } of seen) {
      say(`${name}: ${failures.length} of ${requests} requests failed`)
      expect(requests).toBeGreaterThan(0)
    }
    return seen.flatMap(({ name, failures }) => failures.map((failure) => `${name}: ${failure}`))
  }

  /** Runs a block of the guide on this cluster's nodes, with shorter waits, and compares its output with the page. */
  async function follow(block: Block, code: number): Promise<string> {
    const line = block.lines
      .join('\n')
      .replace('kobe node maintain', `$& ${QUICKLY} ${NODES}`)
      .replaceAll('service=shop', `$& ${WINDOW}`)
      .replaceAll('worker-1', 'node2')
    world.user.write('block.sh', line)
    const output = await expectEnd(world.shell('sh -e block.sh'), code)
    say(output)
    const asInGuide = output.replace(/\bnode(\d)\b/g, (_, number) => `worker-${number - 1}`)
    expectPrinted(block, asInGuide)
    return output
  }

  /**
   * Runs a patch that hurts only `shop`, and expects it to stop after these nodes, at the cost of one pod that moves
   * back. Returns the output, and the node on which that pod suffered.
   */
  async function hurtShop(services: Deployed, patched: readonly string[]) {
    expect(services.nodesOf('shop')).toEqual(['node4'])
    await world.untilPasses(ERROR_RATE)
    world.usePatch('dropsDns')
    const run = maintain(`${NODES} --healthy-if '${ERROR_RATE}'`)
    const arrivals = await services.arrivalsDuring('shop', () => run.ended)
    const output = await expectEnd(run, 9)
    say(output)
    const [suspect = ''] = arrivals
    expect(world.user.ran()).toEqual(patched)
    expect(
      arrivals.map((node) => patched.includes(node)),
      'one pod meets the patch, and moves back',
    ).toEqual([true, false])
    expect(services.nodesOf('shop').filter((node = '') => patched.includes(node))).toEqual([])
    expect([await cordons(), services.unsettled()]).toEqual([[`${suspect}: cordon`], []])
    expect(output).toMatch(/\n\n(Suspect: \w+\. )?A service check failed\./)
    expect(output).toContain(`Suspect: ${suspect}.`)
    expect(output).toContain(`why: the service suffered while moved pods ran on ${suspect}, and recovered`)
    expect(output).not.toContain('No workload went down')
    expect(advisedLine(output), 'the check reads as it was typed').toContain(`--healthy-if '${ERROR_RATE}'`)
    await expectEnd(world.shell(ERROR_RATE), 0)
    return { output, suspect }
  }

  /** Corrects the patch, runs the line in a shell, and expects the run to finish with a healthy service. */
  async function recoverWith(line: string, services: Deployed): Promise<void> {
    world.usePatch('none')
    say(await expectEnd(world.shell(line), 0, '3 of 3 nodes done.', 'Judged by readiness and error-rate-below.'))
    await expectEnd(world.shell(ERROR_RATE), 0, 'is 0%')
    expect([services.unsettled(), await leftoversIn(world.client)]).toEqual([[], []])
  }

  test('without checks, a patch that drops DNS reaches every node, and the result says that it judged by readiness alone', async () => {
    world.usePatch('dropsDns')
    const failures = await failuresDuring([SHOP], async () => {
      say(await expectEnd(maintain(NODES), 0, '3 of 3 nodes done.', 'Judged by readiness alone'))
    })
    expect(failures).not.toEqual([])
  })

  test.each([
    ['dropsDns', 'a pod on node2 cannot resolve kubernetes.default.svc.cluster.local in'],
    ['cutsOffOtherNodes', 'a pod on node2 cannot connect to default/shop on other nodes'],
  ] as const)('with the probe, the patch %s costs one node and no request', async (patch, cause) => {
    world.usePatch(patch)
    const failures = await failuresDuring([SHOP, INGRESS], async (services) => {
      const output = await expectEnd(maintain(`${NODES} ${PROBE} --recovery-timeout 35s`), 9, 'Suspect: node2.', cause)
      say(output)
      expect(output, "the probe's own pod is no obstacle").not.toContain('kobe-probe')
      await until('the probe has left no pod', async () => (await probePods()) === '', 30_000)
      expect([world.user.ran(), await cordons(), services.unsettled()]).toEqual([['node2'], ['node2: cordon'], []])
    })
    expect(failures).toEqual([])
  })

  test('the guide: a slow patch costs one node, the latency returns by itself, and a corrected patch finishes the run', async () => {
    const section = (heading: string) => blockUnder('stop-when-service-suffers.md', heading)
    const failures = await failuresDuring([SHOP], async (services) => {
      await world.untilPasses(P99)
      await follow(section('Try the checks'), 0)

      world.usePatch('slow')
      await follow(section('Patch with the checks'), 9)
      expect([world.user.ran(), await cordons()]).toEqual([['node2'], ['node2: cordon']])
      expect([services.nodesOf('shop'), services.unsettled()]).toEqual([['node3', 'node4'], []])
      say(await expectEnd(world.shell(P99), 0, 'p99 over'))

      world.usePatch('none')
      await follow(section('Continue with a corrected patch'), 0)
    })
    expect(failures).toEqual([])
    expect([world.user.ran(), await leftoversIn(world.client)]).toEqual([['node2', ...FIRST_WORKERS], []])
  })

  test('a patch that hurts only a service on the last node costs one node and one pod, and the printed line finishes the run', async () => {
    const failures = await failuresDuring([BLOG, LATE_SHOP], async (services) => {
      expect(services.nodesOf('blog')).toEqual(FIRST_WORKERS)
      const { output } = await hurtShop(services, ['node2'])
      await recoverWith(advisedLine(output), services)
    })
    expect(world.user.ran().toSorted()).toEqual(['node2', ...FIRST_WORKERS])
    expect(new Set(failures.map((failure) => failure.split(':')[0]))).toEqual(new Set(['shop']))
  })

  test('a patch that hurts only a service whose trial comes late costs one pod, and the advice corrects every changed node', async () => {
    // With two untried workloads, node3 goes before the node of shop.
    const others = ['blog', 'wiki'].map((name) => ({ ...BLOG, name, pods: 2, startsOn: 'node3' }))
    const failures = await failuresDuring([...others, LATE_SHOP], async (services) => {
      const { output, suspect } = await hurtShop(services, ['node2', 'node3'])
      const other = suspect === 'node2' ? 'node3' : 'node2'
      expect(output).toContain(`1 other node has the same change: ${other}`)
      await recoverWith(advisedLine(output), services)
    })
    expect(world.user.ran().slice(2).toSorted()).toEqual(FIRST_WORKERS)
    expect(new Set(failures.map((failure) => failure.split(':')[0]))).toEqual(new Set(['shop']))
  })

  test.each([
    ['queue consumers on the last node', fragile('consumer', { startsOn: 'node4' }), 'default/consumer-'],
    [
      'a log shipper',
      fragile('shipper', { kind: 'DaemonSet' }),
      'DaemonSet default/shipper is not Ready again on node2',
    ],
  ])(
    'at the default soak, a patch that crashes %s costs one node, also after --abort',
    { timeout: 2 * PATIENCE_MS },
    async (_, victim, cause) => {
      const flag = `/var/lib/machine/breaks-${victim.name}`
      const patchWith = (program: string): void => {
        for (const node of FIRST_WORKERS)
          world.user.script(node, `${world.machines.enter(node)} sh -c 'mkdir -p /var/lib/machine; ${program} ${flag}'`)
      }
      const line = `kobe node maintain --yes --settle-time 0s ${NODES} -- ./patch.sh {node}`
      await using services = await deployServices(world, [BLOG, victim])
      patchWith('touch')
      say(await expectEnd(world.shell(line), 9, 'Suspect: node2.', cause, '--resume --retry node2'))
      expect([world.user.ran(), await cordons()]).toEqual([['node2'], ['node2: cordon']])
      expect(services.nodesOf(victim.name)).toContain('node4')

      say(await expectEnd({ ended: world.user.abort() }, 0, 'node2 stays cordoned'))
      const output = await expectEnd(world.shell(line), 9, 'Suspect: node2.', cause)
      say(output)
      expect([world.user.ran(), await cordons()]).toEqual([['node2', 'node2'], ['node2: cordon']])

      patchWith('rm -f')
      say(await expectEnd(world.shell(advisedLine(output)), 0, '3 of 3 nodes done.'))
      expect([services.unsettled(), await leftoversIn(world.client)]).toEqual([[], []])
    },
  )

  test('after kill -9 in the wait for a check, a resume needs the checks again', async () => {
    world.usePatch('none')
    const waits = 'waiting: the recovery check ceph-is-healthy fails'
    const warn = `'{"status":{"ceph":{"health":"HEALTH_WARN"}}}'`
    world.user.script('node2', `kubectl -n rook-ceph patch cephcluster rook-ceph --type=merge -p ${warn}`)
    const failures = await failuresDuring([SHOP], async () => {
      await world.untilPasses(P99)
      const run = maintain(`${NODES} ${ALL_CHECKS}`)
      await run.says(waits)
      run.child.kill('SIGKILL')
      say((await run.ended).output)
      expect(run.child.signalCode).toBe('SIGKILL')

      say(await expectEnd(maintain('--resume'), 11, 'has checks that this command line lacks', '--without-checks'))
      const resumed = maintain(`--resume ${ALL_CHECKS}`)
      await resumed.says(waits)
      expect(world.user.ran()).toEqual(['node2'])
      await reportCeph(HEALTHY_CEPH)
      say(await expectEnd(resumed, 0, '3 of 3 nodes done.', JUDGED_BY_ALL))
    })
    expect([failures, world.user.ran(), await leftoversIn(world.client)]).toEqual([[], FIRST_WORKERS, []])
  })

  test('a good patch that restarts each node passes with all checks', async () => {
    await reportCeph(HEALTHY_CEPH)
    for (const node of FIRST_WORKERS) world.user.script(node, `'${DRIVER}' stop ${node} && '${DRIVER}' start ${node}`)
    const failures = await failuresDuring([SHOP, INGRESS], async () => {
      await world.untilPasses(P99)
      say(await expectEnd(maintain(`${NODES} --reboots ${ALL_CHECKS}`), 0, '3 of 3 nodes done.', JUDGED_BY_ALL))
    })
    expect([failures, world.user.ran(), await leftoversIn(world.client)]).toEqual([[], FIRST_WORKERS, []])
  })
})
