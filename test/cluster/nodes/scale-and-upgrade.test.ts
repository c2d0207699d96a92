/** Upgrade and scale of workers with real kubelets, through provider `webhook`, while a Service takes requests. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { previousKubernetes, programOf, testKubernetes } from '../../../scripts/assets/kubernetes.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { deployWorkload, MIN_AVAILABLE } from '../../support/harness/real-nodes/workload.ts'
import { PATIENCE_MS, type RealNodes, startRealNodes } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { eventually, ok } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const WORKERS = ['node1', 'node2', 'node3', 'node4']
const [FAILED, REFUSED] = [9, 11]

describe.runIf(needs('kubectl', 'cluster', 'previous-kubelet'))(`real workers`, { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  let startWitness: Awaited<ReturnType<typeof deployWorkload>>
  let witness: Awaited<ReturnType<typeof startWitness>>

  const versions = () =>
    world.nodes
      .list()
      .filter(hasReadyCondition)
      .map(({ status }) => status?.nodeInfo?.kubeletVersion)

  /** Makes the program available to the driver, and returns its version. */
  async function offerKubelet(path: string): Promise<string> {
    const version = (await ok(path, ['--version'])).trim().replace('Kubernetes ', '')
    mkdirSync(join(world.machines.dir, 'kubelets'), { recursive: true })
    symlinkSync(path, join(world.machines.dir, 'kubelets', version))
    return version
  }

  beforeAll(async () => {
    world = await startRealNodes(cleanup, WORKERS)
    const old = await offerKubelet(programOf(previousKubernetes(), 'kubelet'))
    const env = { ...process.env, CLUSTER_DIR: world.machines.dir, KOBE_KUBERNETES_VERSION: old }
    for (const name of WORKERS) await ok(join(world.kobe.dir, 'driver.sh'), ['upgrade', `vm-${name}`], { env })
    await eventually(
      `all workers run ${old}`,
      180_000,
      async () => versions().filter((one) => one === old).length === WORKERS.length,
    )
    startWitness = await deployWorkload(world)
    await world.register('webhook')
    await world.patchSpec('lab', { provider: { webhook: { allowUpgrade: true, allowTerminate: true } } })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())
  beforeEach(async () => {
    witness = await startWitness()
  }, PATIENCE_MS)
  afterEach(async () => {
    await witness.stop()
    const { requests, failures, fewestPods, mostNodesOut } = witness.seen
    say(`${requests} requests, ${failures.length} failed; at least ${fewestPods} pods ready`)
    expect(failures).toEqual([])
    expect(requests).toBeGreaterThan(0)
    expect(fewestPods).toBeGreaterThanOrEqual(MIN_AVAILABLE)
    expect(mostNodesOut).toBe(1)
    expect(world.cordoned()).toEqual([])
  })

  test('their kubelets go to the next minor version without a reboot', async () => {
    const minor = Number(testKubernetes().split('.')[1])
    const boots = world.countBoots()
    const upgradeTo = (version: string) => world.cli(`cluster upgrade lab --to ${version} --max-unavailable 1`)
    expect(await upgradeTo(`1.${minor + 1}.0`)).toEqual({
      code: REFUSED,
      output: expect.stringContaining('newer than the API server'),
    })
    expect(await upgradeTo(`1.${minor}.99`)).toEqual({
      code: FAILED,
      output: expect.stringContaining(`there is no kubelet v1.${minor}.99`),
    })
    expect(versions()).toEqual(WORKERS.map(() => expect.stringContaining(previousKubernetes())))

    expect((await upgradeTo(await offerKubelet(programOf(testKubernetes(), 'kubelet')))).code).toBe(0)
    expect(versions()).toEqual(WORKERS.map(() => expect.stringContaining(testKubernetes())))
    expect(boots()).toEqual([0, 0, 0, 0])
  })

  test('one is removed and another is added', async () => {
    expect((await world.cli('cluster scale lab --remove node3')).code).toBe(0)
    expect(world.node('node3')).toBeUndefined()
    expect(world.machines.runs('node3')).toBe(false)
    expect((await world.cli('cluster scale lab --size 4')).code).toBe(0)
    expect(versions()).toHaveLength(4)
  })
})
