/** `kobe cluster scale` and `kobe cluster upgrade` on the demo cluster. The tests build on each other. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { Answer } from '../../../src/client/api.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { startNodeInvariants } from '../../support/checks/node-invariants.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { eventually, NODE, ROOT, run } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const namespace = 'kobe-system'
const MACHINES = { name: 'machines', namespace }
const [USAGE, FAILED, REFUSED] = [2, 9, 11]
const UP = ['--demo', 'nodes', '--no-pool']

describe('simulated nodes', { timeout: 300_000 }, () => {
  let kobe: TestKobe
  let operator: Awaited<ReturnType<TestKobe['up']>>
  let client: ClosableKubeClient

  async function up(): Promise<void> {
    operator = await kobe.up(UP)
    client?.close()
    client = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
  }
  beforeAll(async () => {
    kobe = createTestKobe()
    await up()
    await patchSpec({ drain: { retryInterval: '1s' } })
    await settled()
  })
  afterAll(async () => {
    client?.close()
    await kobe?.dispose()
  })

  async function cli(line: string, expectedCode = 0): Promise<string> {
    const options = { cwd: kobe.dir, env: kobe.env, timeoutMs: 280_000 }
    const { code, stdout, stderr } = await run(NODE, [`${ROOT}/bin/kobe.js`, ...line.split(' ')], options)
    say(`$ kobe ${line}`, stdout + stderr)
    expect(code, stdout + stderr).toBe(expectedCode)
    return stdout + stderr
  }
  const inject = (annotation: string, value: string | null) =>
    client.patch(CONFIG_MAPS, MACHINES, { type: 'merge', body: { metadata: { annotations: { [annotation]: value } } } })
  const patchSpec = (spec: object) =>
    client.patch(MANAGED_CLUSTERS, { name: 'demo', namespace }, { type: 'merge', body: { spec } })
  const nodes = async () => (await client.list(NODES)).items
  const cordoned = async () =>
    (await nodes()).filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata.name)
  const versions = async () => (await nodes()).map(({ status }) => status?.nodeInfo?.kubeletVersion)
  const workers = async () =>
    [...recordsOf(await client.get(CONFIG_MAPS, MACHINES)).values()].filter(({ type }) => type === 'worker')
  const settled = () =>
    eventually('the cluster is Running and its workloads are ready', 120_000, async () => {
      const { status } = await client.get(MANAGED_CLUSTERS, { name: 'demo', namespace })
      const { items } = await client.list(DISRUPTION_BUDGETS)
      return status?.state === 'Running' && items.every((one) => one.status?.disruptionsAllowed) && status
    })

  test('bad requests are refused with the reason', async () => {
    expect(await cli('cluster scale demo --size 0', USAGE)).toContain('--size 0')
    expect(await cli('cluster scale demo --remove control-1', REFUSED)).toContain('only workers')
    expect(await cli('cluster upgrade demo --to 1.38.0 --dry-run', REFUSED)).toContain('upgrade to 1.37 first')
  })

  test('a scale-down with one undrainable node restores everything and names it', async () => {
    const metadata = { name: 'unmanaged', namespace: 'default' }
    const pod = { metadata, spec: { nodeName: 'worker-4', containers: [{ name: 'app', image: 'app', resources: {} }] } }
    await client.create(PODS, pod)
    await client.patch(NODES, { name: 'worker-3' }, { type: 'merge', body: { spec: { unschedulable: true } } })
    await patchSpec({ drain: { timeout: '5s' } })
    const command = 'cluster scale demo --remove worker-3 --remove worker-4 --remove worker-5'
    expect(await cli(`${command} --dry-run`)).toMatch(
      /worker-4 +blocked +no controller would recreate default\/unmanaged/,
    )
    expect(await cli(command, FAILED)).toMatch(/worker-4: drain: .*default\/unmanaged/)
    expect((await settled()).lastError).toContain('worker-4')
    expect(await cordoned()).toEqual(['worker-3'])
    expect(JSON.stringify(await nodes())).not.toContain('rollout-boot-id')
    expect(await workers()).toHaveLength(5)
    await client.delete(PODS, metadata)
    await patchSpec({ drain: { timeout: '300s' } })
  })

  test('a scale-down by number removes the nodes of its dry run, within the disruption budgets', async () => {
    const plan = await kobe.json<Answer<'planRollout'>>('cluster', 'scale', 'demo', '--size', '3', '--dry-run')
    expect(plan.batches[0]?.nodes.map(({ name }) => name)).toEqual(['worker-3', 'worker-5'])
    const invariants = await startNodeInvariants(
      client,
      { workers: 2, control: 0, pods: { web: 5, api: 2, db: 2 } },
      namespace,
    )
    await cli('cluster scale demo --size 3').finally(invariants.stop)
    expect(invariants.violations).toEqual([])
    expect((await workers()).map(({ node }) => node)).toEqual(['worker-1', 'worker-2', 'worker-4'])
    expect(await nodes()).toHaveLength(6)
  })

  test('an upgrade that fails on the first control node, after the cluster-wide step, keeps its target', async () => {
    await settled()
    await inject(CLOUD_ANNOTATIONS.failUpgrade, 'control-1')
    expect(await cli('cluster upgrade demo --to 1.37.1', FAILED)).toContain('control-1: the provider could not upgrade')
    await settled()
    expect(await cli('cluster upgrade demo --to 1.36.4', REFUSED)).toContain('the upgrade to v1.37.1 is unfinished')
  })

  test('it resumes there, fails at node 3, takes no other target, and resumes without the finished nodes', async () => {
    await settled()
    await inject(CLOUD_ANNOTATIONS.failUpgrade, 'control-3')
    expect(await cli('cluster upgrade demo --to 1.37.1', FAILED)).toContain('control-3: the provider could not upgrade')
    await settled()
    expect(await versions()).toEqual(['v1.37.1', 'v1.37.1', ...Array(4).fill('v1.36.3')])
    expect(await cordoned()).toEqual([])
    expect(await cli('cluster show demo')).toMatch(/Upgrade to +v1.37.1/)
    expect(await cli('cluster upgrade demo --to 1.37.10', REFUSED)).toContain('the upgrade to v1.37.1 is unfinished')

    await inject(CLOUD_ANNOTATIONS.failUpgrade, null)
    const invariants = await startNodeInvariants(
      client,
      { workers: 2, control: 1, pods: { web: 5, api: 2, db: 2 } },
      namespace,
    )
    const output = await cli('cluster upgrade demo --to v1.37.1 --max-unavailable 2').finally(invariants.stop)
    expect(output).toContain('4 nodes updated')
    expect(output).not.toMatch(/control-[12]/)
    expect(invariants).toMatchObject({ violations: [], most: { workers: 2, control: 1 } })
    expect(await versions()).toEqual(Array(6).fill('v1.37.1'))
    expect((await settled()).upgrade).toBeUndefined()
  })

  test('1.37.1 is not 1.37.10', async () => {
    expect(await cli('cluster upgrade demo --to 1.37.10 --dry-run')).toMatch(/Nodes +6 in/)
    expect(await cli('cluster upgrade demo --to 1.37.1+build.2 --dry-run')).toMatch(/Nodes +0 in/)
  })

  test('a scale-up without capacity leaves no machine behind', async () => {
    await cli('cluster set demo --group workers --offering large')
    await inject(CLOUD_ANNOTATIONS.noRoom, 'large')
    expect(await cli('cluster scale demo --size 5', FAILED)).toContain('0 of 2 nodes added')
    await settled()
    expect(await workers()).toHaveLength(3)
    await inject(CLOUD_ANNOTATIONS.noRoom, null)
  })

  test('a scale-up uses the stored settings and the current version, and survives a killed operator', async () => {
    await inject(CLOUD_ANNOTATIONS.createTime, '1h')
    await cli('cluster scale demo --size 5 --no-wait')
    await eventually('the machines exist', 60_000, async () => (await workers()).length === 5)
    operator.child.kill('SIGKILL')
    await operator.exited
    await up()
    await inject(CLOUD_ANNOTATIONS.createTime, null)
    expect((await settled()).lastOperation?.phase).toBe('Succeeded')
    expect((await workers()).map(({ settings }) => settings.offering).sort()).toEqual([
      'large',
      'large',
      'small',
      'small',
      'small',
    ])
    expect(await versions()).toEqual(Array(8).fill('v1.37.1'))
  })

  test('a scaling group grows and shrinks without replacing what was removed', async () => {
    await patchSpec({ provider: { simulated: { scalingGroups: true } } })
    for (const size of [6, 5]) {
      await cli(`cluster scale demo --size ${size}`)
      await settled()
      expect(await workers()).toHaveLength(size)
    }
    expect(await cli('cluster scale demo --size 5')).toContain('already has 5')
  })
})
