/** `kobe pool` from the built package, while jobs keep leasing and Kobe is killed in between. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { EVENTS, SECRETS } from '../../../src/api/builtin/core.ts'
import type { Revision } from '../../../src/api/v1alpha1/pool-revisions.ts'
import { CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { encodeSecretData } from '../../../src/kube/secret-data.ts'
import { helm } from '../../support/harness/helm.ts'
import {
  manifestOf,
  namespace,
  PASSWORD,
  poolManifest,
  type RevisionsWorld,
  shop,
  startRevisionsWorld,
} from '../../support/harness/revisions-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, type Result, start, until } from '../../support/run.ts'

const POLL = { timeout: 120_000, interval: 300 }
const POD = { hasPod: true }
const versions = (jobs: Result[]) => [...new Set(jobs.map(({ stdout }) => stdout))]
const failure = (code: number, text: RegExp) => ({ code, stderr: expect.stringMatching(text) })

describe.runIf(needs('kubectl'))("a pool's upgrade", { timeout: 600_000 }, () => {
  let world: RevisionsWorld
  const pool = (...args: string[]) => world.kobe.cliOk('pool', ...args)
  const history = (name: string) => world.kobe.json<Revision[]>('pool', 'history', name)
  const attention = async () => (await world.kobe.json<{ attention?: object[] }>('status')).attention ?? []

  beforeAll(async () => {
    world = await startRevisionsWorld()
  }, 300_000)
  afterEach(async () => {
    await kubectl(world.kobe.hostKubeconfig, ['-n', namespace, 'delete', 'clusterpools', '--all', '--wait=false'])
    expect(world.belowFloor).toEqual([])
  })
  afterAll(() => world?.stop())

  test('to an addon that cannot start fails before the timeout of Helm, which rolls it back', async () => {
    const chart = join(world.kobe.dir, 'pools')
    mkdirSync(join(chart, 'templates'), { recursive: true })
    writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: pools, version: 1.0.0}')
    const deploy = (version: string) => {
      writeFileSync(
        join(chart, 'templates', 'pool.yaml'),
        `---\n${JSON.stringify(poolManifest('helm', { ...shop(version, POD), creatingTimeout: '20s' }), null, 1)}`,
      )
      return helm(
        world.kobe.hostKubeconfig,
        'upgrade',
        '--install',
        'pools',
        chart,
        '--wait',
        '--rollback-on-failure',
        '--timeout=75s',
      )
    }
    await deploy('1')
    expect((await world.wait('helm')).code).toBe(0)
    await using jobs = world.traffic('helm')
    const upgraded = deploy('stuck').then(() => 'succeeded', String)
    await until('its addon is seen not to start', () => world.status('helm')?.trial?.unstartedSince)
    await world.restart()
    await until(
      'the pool is Stalled',
      () => findCondition(world.status('helm')?.conditions, 'Stalled')?.reason === 'UpgradeFailed',
    )
    expect(await upgraded).toMatch(/UPGRADE FAILED.*rolled back/s)
    expect((await world.wait('helm')).code).toBe(0)
    expect((await history('helm')).map(({ outcome }) => outcome)).toEqual(['Complete', 'Failed', 'Complete'])
    expect(versions(await jobs.next(2))).toEqual(['1'])
  })

  test('that has failed is named to waits and jobs, with the undo first, and refuses no lease', async () => {
    await world.roll('stuck', shop('1', POD))
    const stuck = { ...shop('stuck', POD), creatingTimeout: '15s' }
    await world.apply(poolManifest('stuck', stuck))
    const cause = /ImagePullBackOff.*fix: run `kobe pool undo stuck`/s
    expect(await Promise.all([world.wait('stuck'), world.kobe.cli('wait', 'pool', 'stuck')])).toMatchObject([
      failure(8, cause),
      failure(8, cause),
    ])
    await pool('wait', 'stuck', '--for=ready')
    expect(await attention()).toMatchObject([
      { severity: 'error', reason: 'UpgradeFailed', command: 'kobe pool undo stuck' },
    ])
    const threeJobs = () => Promise.all([1, 2, 3].map(() => world.job('stuck')))
    expect(versions(await threeJobs())).toEqual(['1'])
    await world.apply(poolManifest('stuck', { ...stuck, upgradePolicy: { fallback: 'None' } }))
    const jobs = await threeJobs()
    const warned = failure(0, /warning: revision 2 of pool stuck has failed.*Pod default.web has not started/)
    expect(jobs.find(({ stdout }) => stdout !== '1')).toMatchObject(warned)
    // The same fault in the next revision must not count as one that the pool has always had.
    expect(await world.kobe.cli('pool', 'restart', 'stuck', '--wait')).toMatchObject(failure(8, cause))
    expect(await pool('undo', 'stuck', '--wait')).toContain('Revision 1 of pool stuck has rolled out')
  })

  test('completes under a standing queue of short jobs', async () => {
    await world.roll('busy', { ...shop('1', POD), maxClusters: 2 })
    await using jobs = world.traffic('busy', 4)
    await until('leases wait', () => world.status('busy')?.queueDepth)
    await world.apply(poolManifest('busy', { ...shop('2', POD), maxClusters: 2 }))
    await world.restart()
    expect(await world.wait('busy')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/Revision 2 of pool busy (has rolled out|is untried)/),
    })
    await until('it is complete', () => world.status('busy')?.revisions?.[1]?.outcome === 'Complete')
    expect(versions(await jobs.next(2))).toEqual(['2'])
  })

  test('that fails its jobs is named, and after its undo no job gets it', async () => {
    const spec = (version: string) => ({ ...shop(version), size: 2 })
    await world.roll('ci', spec('1'))
    await using jobs = world.traffic('ci', 2)
    await jobs.next(10)
    await world.roll('ci', spec('faulty'))
    await jobs.next(10)
    await expect
      .poll(attention, POLL)
      .toMatchObject([{ reason: 'JobsFailing', cause: expect.stringContaining('spec.addons[shop].manifest') }])

    expect(await pool('undo', 'ci')).toContain('pinned to revision 1')
    const afterUndo = jobs.next(6)
    await world.restart()
    expect(versions(await afterUndo)).toEqual(['1'])
    await kubectl(world.kobe.hostKubeconfig, [
      'apply',
      '--server-side',
      '-f',
      world.file(poolManifest('ci', spec('faulty'))),
    ])
    expect(await world.wait('ci')).toMatchObject(failure(10, /was undone/))
    expect(await world.job('ci', '--fresh')).toMatchObject({ code: 0, stdout: '1' })
    expect(await attention()).toMatchObject([{ title: 'Pool ci differs from its manifest' }])
    expect(await history('ci')).toMatchObject([
      { current: true, jobs: { failed: 0 } },
      { undone: true, jobs: { passed: 0 } },
    ])

    await world.roll('ci', spec('3'))
    expect(versions(await jobs.next(2))).toEqual(['3'])
    expect(await attention()).toEqual([])
  })

  test('waits during a pause, also for a later edit, and leaves a leased member alone', async () => {
    await world.roll('paused', { ...shop('1'), size: 2 })
    const held = await world.kobe.json<{ id: string; kubeconfigPath: string }>('lease', 'paused')
    await using jobs = world.traffic('paused')
    await pool('pause', 'paused')
    await world.apply(poolManifest('paused', { ...shop('2'), size: 2 }))
    const duringPause = jobs.next(5)
    await world.restart()
    expect(versions(await duringPause)).toEqual(['1'])
    expect(await world.job('paused', '--fresh')).toMatchObject(
      failure(125, /revision 2 waits for `kobe pool resume paused`/),
    )
    expect(await pool('status', 'paused')).toMatch(/State +Paused.*floor of 2.*local-admin +20\d\d-/s)
    await pool('resume', 'paused', '--wait')
    expect(versions(await jobs.next(2))).toEqual(['2'])
    expect(await kubectl(held.kubeconfigPath, ['get', 'configmap', 'settings', '-o=jsonpath={.data.version}'])).toBe(
      '1',
    )
    await world.kobe.cliOk('release', held.id)
  })

  test('shows no password and no holder to its users, who need a grant to change it', async () => {
    await world.roll('team', shop('1'))
    const { id } = await world.kobe.json<{ id: string }>('lease', 'team')
    await world.roll('team', shop('2'))
    const { host } = world.running()
    const token = 'a-token-of-a-developer-0123456789abcdef'
    await host.create(SECRETS, { metadata: { name: 'dev', namespace }, data: encodeSecretData({ token }) })
    const rules = [{ pools: ['team'], maxTtl: '1h', maxConcurrentLeases: 1, upgrades: ['resume'] }]
    await world.apply(manifestOf('AccessPolicy', 'dev', { auth: { token: { secretRef: 'dev' } }, rules }))
    writeFileSync(join(world.kobe.dir, 'token'), token)
    const developer = (...args: string[]) => world.kobe.cli('pool', ...args, '--token-file=token', '-ojson')
    await until('the policy applies', async () => (await developer('resume', 'team')).code === 0)

    const edit = ['diff', '-f', world.file(poolManifest('team', shop('3')))]
    for (const args of [['undo', 'team'], ['pause', 'team'], ['restart', 'team'], ['resume', 'other'], edit])
      expect((await developer(...args)).code, args.join(' ')).toBe(3)
    const { holders } = JSON.parse((await developer('status', 'team')).stdout)
    expect(holders).toEqual([{ member: expect.any(String), revision: 1, lease: id, expiresAt: expect.any(String) }])

    const answers: unknown[] = [await world.kobe.cli('pool', ...edit)]
    for (const verb of ['status', 'history', 'explain', 'plan', 'list', 'undo'])
      answers.push(await pool(verb, 'team', '-ojson'))
    answers.push(world.status('team'), await host.list(EVENTS), world.kobe.log())
    expect(JSON.stringify(answers)).not.toContain(PASSWORD)
    await expect
      .poll(world.kobe.log, POLL)
      .toMatch(/"audit":"pool.undo","pool":"team","revision":1,.*"identity":"local-admin"/)

    await host.delete(CLUSTER_POOLS, { namespace, name: 'team' })
    await until('the deletion is reported', () => world.status('team')?.phase === 'ScalingDown')
    const empty = start(NODE, [world.bin, 'wait', 'pool', 'team', '--for=empty'], {
      cwd: world.kobe.dir,
      env: world.kobe.env,
    })
    await until('it waits', () => empty.output().includes('waiting for empty'))
    expect(await world.kobe.cli('extend', id)).toMatchObject(failure(0, /pool team is being deleted/))
    await world.kobe.cliOk('release', id)
    expect(await empty.exited).toBe(0)
  })
})
