/** A new pool whose addon is broken, a leased cluster that hangs, and a pool in back-off, with the built package. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { helm } from '../../support/harness/helm.ts'
import {
  namespace,
  poolManifest,
  type RevisionsWorld,
  shop,
  startRevisionsWorld,
} from '../../support/harness/revisions-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, until } from '../../support/run.ts'

const OWN_PROCESS = { backend: { type: 'embedded', embedded: { isolation: 'process', storage: 'sqlite' } } }

describe.runIf(needs('kubectl'))('a pool tells the truth', { timeout: 300_000 }, () => {
  let world: RevisionsWorld
  const attention = async () => (await world.kobe.json<{ attention?: object[] }>('status')).attention ?? []
  const client = (): { endpoint: string; token: string } =>
    JSON.parse(readFileSync(join(world.kobe.stateDir, 'client.json'), 'utf8'))
  const get = (path: string) =>
    fetch(client().endpoint + path, { headers: { authorization: `Bearer ${client().token}` } })

  beforeAll(async () => {
    world = await startRevisionsWorld()
  }, 300_000)
  afterEach(() =>
    kubectl(world.kobe.hostKubeconfig, ['-n', namespace, 'delete', 'clusterpools', '--all', '--wait=false']),
  )
  afterAll(() => world?.stop())

  test("Helm's --wait fails for a first template whose addon is broken, and passes once it is corrected", async () => {
    const chart = join(world.kobe.dir, 'pools')
    mkdirSync(join(chart, 'templates'), { recursive: true })
    writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: pools, version: 1.0.0}')
    const deploy = (version: string, timeout: string) => {
      const pool = poolManifest('fresh', { ...shop(version, { hasPod: true }), creatingTimeout: '12s' })
      writeFileSync(join(chart, 'templates', 'pool.yaml'), `---\n${JSON.stringify(pool, null, 1)}`)
      return helm(world.kobe.hostKubeconfig, 'upgrade', '--install', 'pools', chart, '--wait', `--timeout=${timeout}`)
    }
    const installed = deploy('stuck', '30s').then(() => 'succeeded', String)
    await until('the pool exists', () => world.status('fresh'))
    await using jobs = world.traffic('fresh')
    await until(
      'the pool is Stalled',
      () => findCondition(world.status('fresh')?.conditions, 'Stalled')?.reason === 'TemplateFailed',
      60_000,
    )
    for (let job = 0; job < 3; job += 1) {
      expect(await jobs.next(1)).toMatchObject([{ code: 0, stdout: 'stuck' }])
      expect(await attention()).toMatchObject([
        { severity: 'error', reason: 'TemplateFailed', cause: expect.stringContaining('ImagePull') },
      ])
      expect(await (await get('/metrics')).text()).toMatch(/^kobe_pool_addon_not_started.profile="fresh".* 1$/m)
    }
    expect(await world.kobe.cliOk('pools')).toMatch(/^fresh +TemplateFailed /m)
    expect(await installed).toMatch(/ClusterPool.*fresh.*Failed/s)

    await deploy('1', '2m')
    expect(world.status('fresh')?.revisions).toMatchObject([{ outcome: 'Failed' }, { worked: true }])
    expect(await jobs.next(1)).toMatchObject([{ stdout: '1' }])
    expect(await attention()).toEqual([])
  })

  test('a job is told of an addon that has not started, long before the first template has failed', async () => {
    await world.apply(poolManifest('first', shop('stuck', { hasPod: true })))
    await until(
      'the addon is seen to fail',
      () => findCondition(world.status('first')?.conditions, 'Notice')?.reason === 'AddonNotStarted',
    )
    expect(await world.kobe.cli('with-lease', 'first', '--', 'true')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/warning: revision 1 of pool first has not worked yet.*ImagePull/),
    })
  })

  test("the control characters of an addon's name reach neither the metrics nor the conditions", async () => {
    const [addon] = shop('stuck', { hasPod: true }).addons
    await world.apply(poolManifest('red', { addons: [{ ...addon, name: 'x\u001b[31mRED\u0007\r' }] }))
    const notice = () => findCondition(world.status('red')?.conditions, 'Notice')?.message
    await expect.poll(notice, { timeout: 60_000 }).toContain('addon x [31mRED')
    const metrics = await (await get('/metrics')).text()
    expect(metrics).toContain('addon="x [31mRED "')
    const messages = world.status('red')?.conditions?.map(({ message }) => message)
    expect(`${metrics}${messages}`).toMatch(/^[ -~\n]+$/)
  })

  test("a paused member's lease says so, and recovers with its data", async () => {
    await world.roll('paused', OWN_PROCESS)
    const kubeconfig = join(world.kobe.dir, 'paused.yaml')
    const { id } = await world.kobe.json<{ id: string }>('lease', 'paused', '--kubeconfig', kubeconfig)
    await kubectl(kubeconfig, ['create', 'configmap', 'work', '--from-literal=step=7'])
    const lease = async () => await (await get(`/v1/leases/${id}`)).json()
    const { pid } = JSON.parse(
      readFileSync(join(world.kobe.stateDir, 'members', 'pool-paused-1', 'ready.json'), 'utf8'),
    ).process
    process.kill(pid, 'SIGSTOP')
    try {
      await expect
        .poll(lease, { timeout: 60_000 })
        .toMatchObject({ phase: 'Bound', ready: false, reason: 'NotAnswering' })
      expect(await attention()).toMatchObject([{ reason: 'NotAnswering', objects: [{ name: 'pool-paused-1' }] }])
    } finally {
      process.kill(pid, 'SIGCONT')
    }
    await expect.poll(lease, { timeout: 30_000 }).toMatchObject({ phase: 'Bound', ready: true })
    expect(await kubectl(kubeconfig, ['get', 'configmap', 'work', '-o=jsonpath={.data.step}'])).toBe('7')
    expect(await attention()).toEqual([])
    await world.kobe.cliOk('release', id)
  })

  test('a job with a timeout gets the member of the next attempt, and one without exits with 8', async () => {
    const gate = { readinessGates: [{ type: 'CRDExists', name: 'nope.example.com' }] }
    const scaling = (creatingTimeout: string) => ({
      scaling: { creatingTimeout, failureBackoff: { base: '1s', multiplier: 3, max: '9s' } },
    })
    await world.apply(poolManifest('late', { ...gate, ...scaling('1s') }))
    await until('the pool is Failing', () => world.status('late')?.phase === 'Failing', 120_000)
    expect(await world.kobe.cli('lease', 'late')).toMatchObject({
      code: 8,
      stderr: expect.stringContaining('members in a row have failed'),
    })
    // The count is read from the API server, because a watch could lag behind the command's exit.
    const failures = async () =>
      Number(
        await kubectl(world.kobe.hostKubeconfig, [
          '-n',
          namespace,
          'get',
          'clusterpool/late',
          '-o=jsonpath={.status.consecutiveFailures}',
        ]),
      )
    const before = await failures()
    const { code, stderr } = await world.kobe.cli('lease', 'late', '--wait-timeout=2m')
    expect(await failures(), 'failures when the command has exited').toBeGreaterThan(before)
    expect(code, stderr).toBe(8)
    const waiting = world.kobe.cli('with-lease', 'late', '--wait-timeout=2m', '--', 'true')
    await until('its lease is queued', () => world.status('late')?.queueDepth)
    await world.apply(poolManifest('late', scaling('2m')))
    expect(await waiting).toMatchObject({ code: 0 })
  })
})
