/** Template changes while jobs use the pool, on embedded members. The release tier runs them on real nodes, with an upgrade of Kobe. */
import { cpSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, ROOT } from '../../support/run.ts'

const POLL = { timeout: 120_000, interval: 100 }
const namespace = 'kobe-system'
const APP = join(ROOT, 'test', 'assets', 'app-chart')
const WRONG_IMAGE = { image: 'app:typo', podAnnotations: { 'sim.kobe.kunobi.ninja/no-image': 'true' } }
const STUCK = /Deployment default\/app has not started: pod app-\S+: ImagePullBackOff: .*app:typo/

const settings = (version: string, name = 'settings') => ({
  name: 'settings',
  manifest: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { version } }),
})
const app = (chart: object = {}) => ({ name: 'app', chart: { path: APP, ...chart } })

describe.runIf(needs('kubectl'))('a changed template', { timeout: 300_000 }, () => {
  let kobe: TestKobe
  let host: ClosableKubeClient

  async function start(): Promise<void> {
    await kobe.up()
    host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
  }

  function setPool(name: string, addons: object[], rest: object = {}): Promise<unknown> {
    const backend = { type: 'embedded', embedded: { isolation: 'shared' } }
    const spec = { size: 1, backend, cluster: { version: 'v1.36.0' }, addons, ...rest }
    const body = { apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterPool', metadata: { name }, spec }
    return host.patch(CLUSTER_POOLS, { namespace, name }, { type: 'apply', body }, { fieldManager: 'test' })
  }

  /** Undefined until the operator has seen the pool's spec. */
  async function statusOf(name: string): Promise<PoolStatus | undefined> {
    const { metadata, status } = await host.get(CLUSTER_POOLS, { namespace, name })
    return status?.observedGeneration === metadata.generation ? status : undefined
  }
  const noticeOf = async (name: string) => findCondition((await statusOf(name))?.conditions, 'Notice')?.message
  const membersOf = async (pool: string): Promise<ClusterInstance[]> =>
    (await host.list(CLUSTER_INSTANCES, { namespace, labelSelector: `kobe.kunobi.ninja/pool=${pool}` })).items
  const untilWorks = (name: string) =>
    expect
      .poll(() => statusOf(name), POLL)
      .toSatisfy((status?: PoolStatus) => Boolean(status?.ready) && status?.workingSpecHash === status?.currentSpecHash)

  /** Prints the version of the cluster's settings, and fails if one of its Deployments does not start. */
  const job = (pool: string): Promise<string> =>
    kobe.cliOk(
      'with-lease',
      pool,
      '--',
      'sh',
      '-ec',
      'for it in $(kubectl get deployments -o name); do kubectl wait "$it" --for=condition=Available --timeout=60s >&2; done; kubectl get configmap settings -o jsonpath={.data.version}',
    )

  beforeAll(async () => {
    kobe = createTestKobe()
    Object.assign(kobe.env, { PATH: [dirname(KUBECTL), process.env['PATH']].join(delimiter) })
    await start()
  }, 240_000)
  afterAll(async () => {
    host?.close()
    await kobe.dispose()
  })

  test('fails no job of a pool with a fallback, and gives none a broken cluster', async () => {
    const change = (...addons: object[]) => setPool('ci', addons, { upgradePolicy: { fallback: 'LastWorking' } })
    /** Two jobs at once are more than the pool holds, so it has to be refilled. */
    const jobs = () => Promise.all([job('ci'), job('ci')])
    await change(settings('1'))
    await untilWorks('ci')

    const [during] = await Promise.all([jobs(), change(settings('2'))])
    expect(during.join()).toMatch(/^[12],[12]$/)
    await expect.poll(() => statusOf('ci'), POLL).toMatchObject({ drifted: 0, ready: 1 })

    await change(settings('3', 'Bad_Name'))
    await expect.poll(() => noticeOf('ci'), POLL).toMatch(/Bad_Name.*refilled from the last template that worked/)
    expect(await jobs()).toEqual(['2', '2'])
    expect((await statusOf('ci'))?.consecutiveFailures).toBeGreaterThan(0)

    expect((await Promise.all([job('ci'), change(settings('2'))]))[0]).toBe('2')
    await expect.poll(() => statusOf('ci'), POLL).toMatchObject({ drifted: 0, consecutiveFailures: 0 })

    await change(settings('4'), app({ values: WRONG_IMAGE }))
    expect(await jobs()).toEqual(['2', '2'])
    await expect.poll(() => noticeOf('ci'), POLL).toMatch(STUCK)
  })

  test('whose image is wrong replaces no working member, until its addon opts out', async () => {
    await setPool('held', [settings('1'), app()])
    await untilWorks('held')
    const [old] = await membersOf('held')

    await setPool('held', [settings('2'), app({ values: WRONG_IMAGE })])
    const notice = new RegExp(
      `${STUCK.source}.*the upgrade is waiting; .kobe pool undo held. returns to revision 1; .* set holdUpgrade: false`,
    )
    await expect.poll(() => noticeOf('held'), POLL).toMatch(notice)
    expect((await kobe.cli('doctor')).stdout.replace(/\s+/g, ' ')).toMatch(STUCK)
    expect(await statusOf('held')).toMatchObject({ ready: 1, drifted: 1 })
    expect((await membersOf('held')).map(({ metadata }) => metadata.uid)).toContain(old?.metadata.uid)
    expect(await job('held')).toBe('1')

    const { currentSpecHash } = (await statusOf('held')) ?? {}
    await setPool('held', [settings('2'), { ...app({ values: WRONG_IMAGE }), holdUpgrade: false }])
    await expect.poll(() => statusOf('held'), POLL).toMatchObject({ currentSpecHash, workingSpecHash: currentSpecHash })
    expect(String(await noticeOf('held'))).not.toContain('held;')
  })

  test('that waits for its pods names the one that is stuck, and lets another pool fill', async () => {
    await setPool('waiting', [app({ wait: true, values: WRONG_IMAGE })], { size: 4, maxConcurrentCreates: 4 })
    // Helm has ended in each of them, so they hold no slot.
    const stuck = async () =>
      (await membersOf('waiting')).filter(
        ({ status }) => STUCK.test(status?.message ?? '') && !status?.message?.includes('Helm'),
      )
    await expect.poll(stuck, POLL).toHaveLength(4)
    await expect.poll(() => noticeOf('waiting'), POLL).toMatch(STUCK)
    await setPool('other', [app()])
    await expect.poll(() => statusOf('other'), POLL).toMatchObject({ ready: 1 })
    for (const name of ['waiting', 'other', 'held']) await host.delete(CLUSTER_POOLS, { namespace, name })
  })

  test('keeps its fallback over a restart, which skips no hook of a chart that was being installed', async () => {
    const path = join(kobe.dir, 'hooked')
    cpSync(APP, path, { recursive: true })
    const hook = JSON.parse(settings('hook').manifest)
    hook.metadata.annotations = { 'helm.sh/hook': 'post-install' }
    writeFileSync(join(path, 'templates', 'hook.yaml'), JSON.stringify(hook))
    const values = { podAnnotations: { 'sim.kobe.kunobi.ninja/ready-delay': '8s' } }
    await setPool('hooked', [app({ path, values, wait: true })])
    await expect.poll(() => noticeOf('hooked'), POLL).toMatch(/Helm is installing its chart: Deployment default\/app/)

    host.close()
    await kobe.cliOk('down')
    await start()
    expect(await Promise.all([job('hooked'), job('ci'), job('ci')])).toEqual(['hook', '2', '2'])
    expect(await statusOf('hooked')).toMatchObject({ failures: [] })
  })
})
