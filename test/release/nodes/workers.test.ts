/** Rollouts over four workers with real kubelets. Each test stands alone: pick one with `-t`. */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { renderRebootJob } from '../../../src/providers/reboot/reboot-job.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { SAFE_REBOOT } from '../../support/harness/real-nodes/machines.ts'
import { deployWorkload, MIN_AVAILABLE } from '../../support/harness/real-nodes/workload.ts'
import { PATIENCE_MS, PROVIDERS, type RealNodes, startRealNodes } from '../../support/harness/real-nodes/world.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const WORKERS = ['node1', 'node2', 'node3', 'node4']
const FAILED = 9

describe.runIf(needs('kubectl', 'cluster'))(`real workers`, { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  let startWitness: Awaited<ReturnType<typeof deployWorkload>>
  let witness: Awaited<ReturnType<typeof startWitness>>
  let boots: () => number[]

  beforeAll(async () => {
    world = await startRealNodes(cleanup, WORKERS)
    startWitness = await deployWorkload(world)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())
  beforeEach(async () => {
    witness = await startWitness()
    boots = world.countBoots()
  }, PATIENCE_MS)

  // Whatever else a test shows: the Service answered, and budgets held.
  afterEach(async () => {
    await witness.stop()
    await world.unregister()
    const { requests, failures, fewestPods, mostNodesOut } = witness.seen
    say(
      `${requests} requests, ${failures.length} failed; at least ${fewestPods} pods ready; at most ${mostNodesOut} nodes out`,
    )
    expect(failures).toEqual([])
    expect(requests).toBeGreaterThan(0)
    expect(fewestPods).toBeGreaterThanOrEqual(MIN_AVAILABLE)
    expect(mostNodesOut).toBeLessThanOrEqual(2)
    expect(world.cordoned()).toEqual([])
  })

  const reportsLastBoot = (name: string) =>
    world.node(name)?.status?.nodeInfo?.bootID === world.machines.boots(name).at(-1)

  async function repair(name: string): Promise<void> {
    await world.cluster.startNode(name)
    for (const flag of ['dead', 'deleted']) rmSync(join(world.machines.dir, name, flag), { force: true })
    await until(`${name} is back`, () => reportsLastBoot(name) && hasReadyCondition(world.node(name)))
  }

  test('webhook: every machine gets its new memory limit, two at a time', async () => {
    await world.followGuide('webhook', 'Register the cluster')
    expect((await world.cli('node rollout lab --group workers --offering huge')).output).toContain(
      'offerings are 1G to 9G',
    )
    await world.followGuide('webhook', 'Roll')
    expect(boots()).toEqual([1, 1, 1, 1])
    expect(WORKERS.filter(reportsLastBoot)).toEqual(WORKERS)
    for (const name of WORKERS) expect(world.machines.memoryLimit(name)).toBe(4 * 2 ** 30)
    expect(witness.seen.mostNodesOut).toBe(2)
    expect(await world.kobe.cliOk('cluster', 'show', 'lab')).toMatch(/Capacity +[1-9]/)
    expect(world.kobe.log()).not.toContain('whsec_')
  })

  test('reboot: first the nodes that ask for it, then every node, two at a time', async () => {
    writeFileSync(world.machines.runFile('node2', 'reboot-required'), '')
    await world.followGuide('reboot', 'Register the cluster')
    await world.followGuide('reboot', 'Restart only the nodes that ask for it')
    expect(boots()).toEqual([0, 1, 0, 0])
    await world.followGuide('reboot', 'Restart every node')
    expect(boots()).toEqual([1, 2, 1, 1])
    expect(WORKERS.filter(reportsLastBoot)).toEqual(WORKERS)
    expect(witness.seen.mostNodesOut).toBe(2)
    await world.followGuide('reboot', 'Restart only the nodes that ask for it')
    expect(boots()).toEqual([1, 2, 1, 1])
    await world.patchSpec('prod', { provider: { reboot: { markerFile: null } } })
    await until(
      'nothing of Kobe is left in the cluster',
      async () => (await world.client.list(PODS, { namespace: 'kube-system' })).items.length === 0,
    )
  })

  test('reboot: by the guide for users of kured, a node that asks for it restarts unattended', async () => {
    const [manifest, ...blocks] = blocksOf('docs/guides/move-from-kured.md')
    const cluster = parse(manifest!.lines.join('\n'))
    // There is no Prometheus here, and the test cannot wait for a window.
    const { healthChecks: _, policy, provider, ...spec } = cluster.spec
    const reboot = { ...provider.reboot, ...SAFE_REBOOT }
    cluster.spec = { ...spec, policy: { restarts: policy.restarts }, provider: { ...provider, reboot } }
    writeFileSync(join(world.kobe.dir, manifest!.file!), JSON.stringify(cluster))
    const env = { ...world.kobe.env, PATH: TOOL_PATH, KUBECONFIG: world.kobe.hostKubeconfig }
    const follow = (section: string) =>
      followGuide(
        blocks.filter(({ heading }) => heading.startsWith(section)),
        { cwd: world.kobe.dir, env },
      )
    const untilPrints = (command: string, text: string) =>
      until(text, async () => (await world.kobe.cliOk(...command.split(' '))).includes(text), 180_000)

    writeFileSync(world.machines.runFile('node2', 'reboot-required'), '')
    await follow('Register')
    await untilPrints('cluster show prod', 'restart required')
    await follow('Compare')
    expect(boots()).toEqual([0, 0, 0, 0])
    await follow('Hand over')
    await untilPrints('node status prod', 'has succeeded')
    await follow('Check')
    expect(boots()).toEqual([0, 1, 0, 0])
    await follow('Go back')
  })

  test('reboot: a command that fails, or a pod that is denied, gives the node back and says why', async () => {
    await world.register('reboot')
    const inhibitor = world.machines.runFile('node4', 'inhibit-restart')
    writeFileSync(inhibitor, 'a backup is running')
    const rollout = () => world.cli('node rollout lab --restart --node node4')
    expect(await rollout()).toEqual({ code: FAILED, output: expect.stringContaining('a backup is running') })
    rmSync(inhibitor)
    const label = (value: string) =>
      world.cluster.kubectl(['label', 'namespace', 'kube-system', `pod-security.kubernetes.io/enforce${value}`])
    await label('=baseline')
    expect(await rollout().finally(() => label('-'))).toEqual({
      code: FAILED,
      output: expect.stringContaining('violates PodSecurity'),
    })
    expect(boots()).toEqual([0, 0, 0, 0])
  })

  test('reboot: a Job that starts after its deadline, or in a later boot, restarts nothing', async () => {
    const settings = { ...SAFE_REBOOT, namespace: 'default', timeout: '5m' }
    const node = world.node('node1')!
    await world.client.create(JOBS, renderRebootJob(settings, node, Date.now() - 600_000))
    await world.client.create(
      JOBS,
      renderRebootJob(settings, { ...node, status: { nodeInfo: { bootID: 'earlier' } } }, Date.now()),
    )
    const exitCodes = async () =>
      (await world.client.list(PODS, { namespace: 'default', labelSelector: 'job-name' })).items
        .map(({ status }) => status?.containerStatuses?.[0]?.state?.terminated?.exitCode)
        .sort()
    await expect.poll(exitCodes, { timeout: 60_000 }).toEqual([0, 64])
    expect(boots()).toEqual([0, 0, 0, 0])
    await world.cluster.kubectl(['delete', 'jobs', '--all'])
  })

  test.each(PROVIDERS)(
    '%s: a node that does not come back stops the rollout, and the next one gives it back',
    async (provider) => {
      // Emptied beforehand, so that the short timeout is spent on the machine.
      await world.cluster.kubectl(['drain', 'node1', '--ignore-daemonsets'])
      await world.cluster.kubectl(['uncordon', 'node1'])
      await world.register(provider, { nodeTimeout: '20s' })
      world.machines.flag('node1', 'dead')
      const restart = `node rollout lab --restart --restart-id dead-${provider} --max-unavailable 1`
      expect(await world.cli(restart)).toEqual({
        code: FAILED,
        output: expect.stringMatching(/node1 +failed.*why: node1: /s),
      })
      expect(world.machines.runs('node1')).toBe(false)
      expect(world.cordoned()).toEqual(['node1'])
      await repair('node1')
      expect((await world.cli(`${restart} --node node1`)).code).toBe(0)
      expect(boots()).toEqual([1, 0, 0, 0])
    },
  )

  test.each(PROVIDERS)('%s: a node that is deleted in its turn is noted, and the rollout goes on', async (provider) => {
    await world.register(provider)
    world.machines.flag('node1', 'dead')
    const rollout = world.cli('node rollout lab --restart --max-unavailable 1 --node node1 --node node2')
    await until('node1 is down', () => !world.machines.runs('node1'))
    world.machines.flag('node1', 'deleted')
    await world.client.delete(NODES, { name: 'node1' })
    expect(await rollout).toEqual({ code: 0, output: expect.stringMatching(/node1.*(gone|deleted)/i) })
    expect(boots()).toEqual([0, 1, 0, 0])
    await repair('node1')
  })

  test.each(PROVIDERS)('%s: with the operator killed at every step, each node restarts once', async (provider) => {
    await world.register(provider)
    const change = provider === 'webhook' ? '--group workers --offering 3G' : '--restart'
    const progress = () =>
      WORKERS.map(
        (name) =>
          `${world.cordoned().includes(name) ? 'cordoned' : 'open'}/${world.machines.runs(name) && reportsLastBoot(name) ? 'up' : 'down'}`,
      ).join(' ')
    const isDone = () => world.cordoned().length === 0 && !boots().includes(0)
    expect((await world.cli(`node rollout lab ${change} --no-wait`)).code).toBe(0)
    let kills = 0
    while (!isDone()) {
      const before = progress()
      say(`kill -9 number ${++kills} at: ${before}`)
      await world.killAndRestartOperator()
      await until('the rollout moves', () => progress() !== before || isDone())
    }
    expect((await world.cli('node status lab --follow')).code).toBe(0)
    expect(kills).toBeGreaterThanOrEqual(4)
    expect(boots()).toEqual([1, 1, 1, 1])
  })
})
