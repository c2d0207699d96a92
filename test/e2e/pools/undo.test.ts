/**
 * An undo holds, from the built package and while jobs keep leasing. Most of the time goes into waiting for timeouts, so the tests run side
 * by side on one Kobe, each with pools and files of its own.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { EVENTS, SECRETS } from '../../../src/api/builtin/core.ts'
import type { Revision } from '../../../src/api/v1alpha1/pool-revisions.ts'
import { helm } from '../../support/harness/helm.ts'
import {
  BASE_JOB,
  baseConfig,
  MISTYPED_GATE,
  namespace,
  poolManifest,
  type RevisionsWorld,
  shop,
  startRevisionsWorld,
} from '../../support/harness/revisions-world.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, type Result, run, until } from '../../support/run.ts'
import { commandsUnder } from '../install/support.ts'

const POD = { hasPod: true }
const FALLBACK = { upgradePolicy: { fallback: 'LastWorking' } }
/** Members that work have to start within this time too, also on a busy machine. */
const FAIL_SOON = { creatingTimeout: '10s' }

const versions = (jobs: Result[]) => [...new Set(jobs.map(({ stdout }) => stdout))]
const failure = (code: number, text: RegExp) => ({ code, stderr: expect.stringMatching(text) })

let world: RevisionsWorld

/** Three members that time out can take longer than the minute that the harness gives a command. */
const cli = (...args: string[]) =>
  run(NODE, [world.bin, ...args], { cwd: world.kobe.dir, env: world.kobe.env, timeoutMs: 300_000 })
const pool = (...args: string[]) => world.kobe.cliOk('pool', ...args)
const wait = (name: string) => cli('pool', 'status', name, '--wait', '--timeout=4m')
const history = (name: string) => world.kobe.json<Revision[]>('pool', 'history', name)
const baseOf = (name: string) => world.kobe.cliOk('with-lease', name, '--', ...BASE_JOB)
const condition = (name: string, type: string) => findCondition(world.status(name)?.conditions, type)

function fileOf(object: object): string {
  const path = join(world.kobe.dir, `${randomUUID()}.yaml`)
  writeFileSync(path, JSON.stringify(object))
  return path
}

const host = (...args: string[]) =>
  kubectl(world.kobe.hostKubeconfig, ['-n', namespace, ...args], { env: world.kobe.env })
const send = (verb: string, object: object) => host(verb, '--validate=false', '-f', fileOf(object))
const edit = (name: string, spec: object) => send('apply', poolManifest(name, spec))

/** The output is on one line, because the CLI wraps its notes. */
async function diff(object: object) {
  const { code, stdout, stderr } = await cli('pool', 'diff', '-f', fileOf(object))
  return { code, text: (stdout + stderr).replace(/\s+/g, ' ') }
}

async function roll(name: string, spec: object): Promise<void> {
  await edit(name, spec)
  expect(await wait(name)).toMatchObject({ code: 0 })
}

async function attention(name: string) {
  const status = await world.kobe.json<{ attention?: { pool?: string; reason: string }[] }>('status')
  return (status.attention ?? []).filter((entry) => entry.pool === name)
}

async function warnings(name: string, reason: string): Promise<(string | undefined)[]> {
  const { items } = await world.running().host.list(EVENTS)
  return items
    .filter((one) => one.involvedObject?.name === name && one.type === 'Warning' && one.reason === reason)
    .map(({ message }) => message)
}

const membersOf = (name: string, phase = 'Ready') =>
  world
    .running()
    .members.list()
    .filter(({ spec, status }) => spec.poolRef?.name === name && status?.phase === phase)
    .map(({ metadata }) => metadata.uid)
    .sort()

async function readyMembers(name: string, count: number) {
  await until(`pool ${name} has ${count} Ready members`, () => membersOf(name).length === count, 90_000)
  return membersOf(name)
}

/** The guide's commands that need Helm or an empty cluster are left out, because Kobe stays installed. */
function followGuide(folder: string, heading: string): Promise<string> {
  const commands = commandsUnder('back-up-and-restore.md', heading).replace(
    /^(helm|kubectl create namespace) .*\n/gm,
    '',
  )
  return shellOk(world.kobe, `set -o pipefail\ncd ${folder}\n${commands}`, { KUBECONFIG: world.kobe.hostKubeconfig })
}

async function secretsOf(name: string) {
  const { items } = await world.running().host.list(SECRETS, { namespace })
  return items.filter(({ metadata }) => metadata.name.startsWith(`pool-${name}-template`))
}

async function deletePool(name: string): Promise<void> {
  await host('delete', 'clusterpool', name)
  await until('its template Secrets are gone', async () => (await secretsOf(name)).length === 0, 60_000)
}

/** Backs up the configuration, deletes the pool and restores it. `changes` are made to its spec in the backup. */
async function backUpAndRestore(name: string, changes: object = {}): Promise<void> {
  const folder = join(world.kobe.dir, name)
  mkdirSync(folder)
  await followGuide(folder, 'Back up the configuration')
  const lost = [name, ...(await secretsOf(name)).map(({ metadata }) => metadata.name)]
  await deletePool(name)
  // All other objects still exist, so `kubectl create` would refuse them.
  for (const file of ['secrets.yaml', 'objects.yaml']) {
    const path = join(folder, 'kobe-backup', file)
    const list: { items: { metadata: { name: string }; spec?: object }[] } = parse(readFileSync(path, 'utf8'))
    const items = list.items
      .filter(({ metadata }) => lost.includes(metadata.name))
      .map((item) => (item.spec ? { ...item, spec: { ...item.spec, ...changes } } : item))
    writeFileSync(path, stringify({ ...list, items }, { version: '1.1' }))
  }
  await followGuide(folder, 'Restore the configuration')
}

describe.runIf(needs('kubectl'))('a pool', { timeout: 600_000, concurrent: true }, () => {
  beforeAll(async () => {
    world = await startRevisionsWorld()
  }, 300_000)
  afterAll(async () => {
    await world?.stop()
    expect(world?.belowFloor).toEqual([])
  })

  test('keeps its members when a mistyped gate fails, and an undo takes back only the gate', async () => {
    const good = { ...shop('2'), size: 2 }
    const mistyped = { ...good, ...MISTYPED_GATE, ...FAIL_SOON }
    await roll('gate', { ...shop('1'), size: 2 })
    await roll('gate', good)
    const before = await readyMembers('gate', 2)
    expect(await diff(poolManifest('gate', mistyped))).toEqual({
      code: 0,
      text: expect.stringMatching(/would not roll.*spec\.readinessGates.*no member is replaced/),
    })

    await edit('gate', mistyped)
    expect(await wait('gate')).toMatchObject(failure(8, /nope\.example\.com.*kobe pool undo gate/s))
    expect(membersOf('gate')).toEqual(before)
    expect((await history('gate')).slice(2)).toMatchObject([
      { number: 3, outcome: 'Failed', changes: [expect.stringContaining('spec.readinessGates')] },
    ])

    expect(await pool('undo', 'gate', '--wait')).toContain('Revision 2 of pool gate has rolled out')
    expect(membersOf('gate')).toEqual(before)
    // There are more jobs than members, so the last one needs a member that was made without the gate.
    await using jobs = world.traffic('gate')
    expect(versions(await jobs.next(2))).toEqual(['2'])
  })

  test('with the fallback gives every job a cluster while a mistyped gate fails', async () => {
    await roll('fallback', { ...shop('1'), ...FALLBACK })
    await using jobs = world.traffic('fallback')
    const all = jobs.fromNow()
    await edit('fallback', { ...shop('1'), ...FALLBACK, ...MISTYPED_GATE, ...FAIL_SOON })
    expect(await wait('fallback')).toMatchObject(failure(8, /nope\.example\.com/))
    await jobs.next(2)
    expect(versions(await all())).toEqual(['1'])
    expect(await history('fallback')).toMatchObject([{ outcome: 'Complete' }, { outcome: 'Failed' }])
  })

  test('that is pinned fails every rerun of Helm, and still serves its jobs and waits', async () => {
    const chart = join(world.kobe.dir, 'chart')
    mkdirSync(join(chart, 'templates'), { recursive: true })
    writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: pools, version: 1.0.0}')
    const deploy = (version: string, timeout = '2m') => {
      const manifest = poolManifest('helm', { ...shop(version, POD), ...FALLBACK, creatingTimeout: '15s' })
      writeFileSync(join(chart, 'templates', 'pool.yaml'), stringify(manifest))
      const args = ['upgrade', '--install', 'pools', chart, '--wait', `--timeout=${timeout}`]
      return helm(world.kobe.hostKubeconfig, ...args).catch(String)
    }
    expect(await deploy('1')).toContain('STATUS: deployed')
    expect(await wait('helm')).toMatchObject({ code: 0 })
    await using jobs = world.traffic('helm')
    expect(await deploy('stuck', '40s')).toContain('UPGRADE FAILED')

    expect(await pool('undo', 'helm', '--wait')).toContain('Revision 1 of pool helm has rolled out')
    const sinceUndo = jobs.fromNow()
    // A wait that merely runs out also fails Helm, so the message has to show that Helm saw the failure.
    expect(await deploy('stuck', '10s')).toMatch(/UPGRADE FAILED.*status: Failed/s)
    expect(condition('helm', 'Stalled')).toMatchObject({ status: 'True', reason: 'Pinned' })
    expect(await wait('helm')).toMatchObject(failure(10, /was undone/))
    expect(await cli('wait', 'pool', 'helm')).toMatchObject({ code: 0 })
    expect(await cli('pool', 'undo', 'helm', '--wait')).toMatchObject({ code: 0 })
    expect(versions(await sinceUndo())).toEqual(['1'])

    expect(await deploy('3')).toContain('STATUS: deployed')
    expect(await wait('helm')).toMatchObject({ code: 0 })
    expect(versions(await jobs.next(1))).toEqual(['3'])
  })

  test('stays pinned through an edit of a shared BootstrapConfig, and warns when its owner brings the addon back', async () => {
    const bootstraps = [{ name: 'base' }]
    await send('apply', baseConfig('base', 'old'))
    await Promise.all(['shared', 'neighbour'].map((name) => roll(name, { ...shop('1'), bootstraps })))
    await using jobs = world.traffic('shared')
    await roll('shared', { ...shop('faulty'), bootstraps })
    await pool('undo', 'shared')
    const sinceUndo = jobs.fromNow()

    expect((await diff(baseConfig('base', 'new'))).text).toMatch(
      /Pool shared would not roll.*BootstrapConfig base waits/,
    )
    await send('apply', baseConfig('base', 'new'))
    await until('the neighbour has seen the edit', () => world.status('neighbour')?.revision === 2)
    expect(await wait('neighbour')).toMatchObject({ code: 0 })
    expect(await Promise.all([baseOf('neighbour'), baseOf('shared')])).toEqual(['new', 'old'])
    expect(await pool('status', 'shared')).toMatch(/edit\s+of\s+BootstrapConfig\s+base\s+waits/)
    expect(await attention('shared')).toMatchObject([
      { reason: 'Pinned', cause: expect.stringContaining('BootstrapConfig base waits') },
    ])
    expect(await world.job('shared', '--fresh')).toMatchObject({ code: 0, stdout: '1' })
    expect(versions(await sinceUndo())).toEqual(['1'])

    const other = { name: 'other', manifest: '{apiVersion: v1, kind: Namespace, metadata: {name: other}}' }
    const careless = { addons: [...shop('faulty').addons, other], bootstraps }
    expect(await diff(poolManifest('shared', careless))).toEqual({
      code: 1,
      text: expect.stringMatching(/pin of revision 1 ends, and what was undone comes back: spec\.addons\[shop\]/),
    })
    await roll('shared', careless)
    const undone = expect.stringMatching(/still has what was undone: spec\.addons\[shop\]/)
    await until('a Warning Event', async () => (await warnings('shared', 'UndoneChangeReapplied')).length)
    expect(await warnings('shared', 'UndoneChangeReapplied')).toEqual([undone])
    expect(await attention('shared')).toContainEqual(
      expect.objectContaining({ severity: 'warning', reason: 'UndoneChangeReapplied', cause: undone }),
    )
    expect(await world.kobe.cliOk('status')).toContain('An undone change is back in pool shared')
    expect(versions(await jobs.next(1))).toEqual(['faulty'])
    expect(await baseOf('shared')).toBe('new')
  })

  test('ends its pin without a warning when the BootstrapConfig that was undone is corrected', async () => {
    const changeTo = async (value: string, revision: number) => {
      await send('apply', baseConfig('own', value))
      await until(`revision ${revision}`, () => world.status('corrected')?.revision === revision)
      expect(await wait('corrected')).toMatchObject({ code: 0 })
    }
    await send('apply', baseConfig('own', 'good'))
    await roll('corrected', { bootstraps: [{ name: 'own' }] })
    await changeTo('bad', 2)
    await pool('undo', 'corrected')
    expect(await baseOf('corrected')).toBe('good')
    await changeTo('better', 3)
    expect(await baseOf('corrected')).toBe('better')
    expect(await attention('corrected')).toEqual([])
  })

  test('keeps the good revision when a retried pipeline undoes again', async () => {
    await roll('retried', shop('1'))
    await roll('retried', shop('2'))
    await using jobs = world.traffic('retried')
    await roll('retried', shop('faulty'))
    // Two people answer the same alert.
    await Promise.all([pool('undo', 'retried'), pool('undo', 'retried')])
    const sinceUndo = jobs.fromNow()
    await edit('retried', shop('faulty'))
    expect(await wait('retried')).toMatchObject(failure(10, /was undone/))
    expect(await pool('undo', 'retried')).toMatch(/already pinned to revision 2.*--to/s)
    expect((await history('retried')).map(({ undone }) => undone === true)).toEqual([false, false, true])
    expect(versions(await sinceUndo())).toEqual(['2'])

    await pool('undo', 'retried', '--to=1')
    expect(versions(await jobs.next(1))).toEqual(['1'])
    await pool('undo', 'retried', '--clear', '--wait')
    expect(versions(await jobs.next(1))).toEqual(['faulty'])
  })

  test('warns when an old pipeline applies the undone manifest after the revert', async () => {
    for (const version of ['1', 'faulty']) await roll('stale', shop(version))
    await pool('undo', 'stale')
    await roll('stale', shop('1'))
    await edit('stale', shop('faulty'))
    const undone = /revision 3 still has what was undone: spec\.addons\[shop\]/
    expect(await wait('stale')).toMatchObject(failure(0, undone))
    await until('a Warning Event', async () => (await warnings('stale', 'UndoneChangeReapplied')).length)
    expect(await attention('stale')).toMatchObject([{ cause: expect.stringMatching(undone) }])
  })

  describe('that was pinned and is restored as the guide says', () => {
    async function pinned(name: string): Promise<void> {
      for (const version of ['1', '2', 'faulty']) await roll(name, shop(version))
      await pool('undo', name, '--wait')
      expect(await secretsOf(name)).toHaveLength(3)
    }
    async function expectAdopted(name: string): Promise<void> {
      const uid = world.running().pools.get(namespace, name)?.metadata.uid
      const isOwned = async () =>
        (await secretsOf(name)).every(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid))
      await until('the pool owns all of its template Secrets', isOwned, 60_000)
    }

    test('is pinned again, and has its whole history', async () => {
      const lasting = async () =>
        (await history('restored')).map(({ number, createdAt, changes, specHash, worked, undone }) => ({
          ...{ number, createdAt, changes, specHash, worked, undone },
        }))
      await pinned('restored')
      const before = await lasting()
      await backUpAndRestore('restored')
      {
        await using jobs = world.traffic('restored')
        const first = jobs.fromNow()
        expect(await world.job('restored')).toMatchObject({ code: 0, stdout: '2' })
        expect(await wait('restored')).toMatchObject(failure(10, /was undone/))
        expect(await lasting()).toEqual(before)
        expect(versions(await first())).toEqual(['2'])
        await expectAdopted('restored')
        await pool('undo', 'restored', '--to=1')
        expect(versions(await jobs.next(1))).toEqual(['1'])
      }
      await deletePool('restored')
    })

    test('follows another manifest, and can still be undone', async () => {
      await pinned('changed')
      await backUpAndRestore('changed', shop('4'))
      expect(await wait('changed')).toMatchObject({ code: 0, stdout: expect.stringContaining('Revision 4') })
      expect(await world.job('changed')).toMatchObject({ code: 0, stdout: '4' })
      expect(await attention('changed')).toEqual([])
      await expectAdopted('changed')
      expect(await pool('undo', 'changed')).toContain('pinned to revision 2')
      expect(await world.job('changed')).toMatchObject({ code: 0, stdout: '2' })
    })
  })

  // Jobs would use up the surplus, so none runs while these pools shrink.
  describe('that gets a smaller size', () => {
    test('shrinks during a pause', async () => {
      await roll('paused', { ...shop('1'), size: 3 })
      const before = await readyMembers('paused', 3)
      await pool('pause', 'paused')
      await edit('paused', { ...shop('2'), size: 3 })
      expect((await diff(poolManifest('paused', shop('2')))).text).toContain('Ready members changes from 3 to 1')
      await edit('paused', shop('2'))
      expect(before).toEqual(expect.arrayContaining(await readyMembers('paused', 1)))
      await edit('paused', { ...shop('2'), size: 0 })
      await readyMembers('paused', 0)
      expect(await world.job('paused')).toMatchObject({ code: 0, stdout: '1' })
    })

    test('shrinks in a failed upgrade to one member that works', async () => {
      await roll('failed', { ...shop('1', POD), size: 3 })
      const before = await readyMembers('failed', 3)
      await edit('failed', { ...shop('stuck', POD), ...FAIL_SOON, size: 3 })
      expect(await wait('failed')).toMatchObject(failure(8, /ImagePullBackOff/))
      expect(membersOf('failed')).toEqual(expect.arrayContaining(before))
      await edit('failed', { ...shop('stuck', POD), ...FAIL_SOON })
      const working = () => membersOf('failed').filter((uid) => before.includes(uid))
      await until('one member that works is left', () => working().length === 1, 90_000)
      expect(await world.job('failed')).toMatchObject({ code: 0, stdout: '1' })
    })

    test('keeps its outdated members with maxRecycling 0, and says why', async () => {
      const kept = { ...shop('2'), upgradePolicy: { maxRecycling: 0 } }
      await roll('kept', { ...shop('1'), size: 3 })
      const before = await readyMembers('kept', 3)
      await edit('kept', { ...kept, size: 3 })
      expect((await diff(poolManifest('kept', kept))).text).toMatch(/from 3 to 1, but .* stay while maxRecycling is 0/)
      await edit('kept', kept)
      const why = /keeps 3 Ready members although it needs 1, because maxRecycling is 0/
      await until('the notice says why', () => why.test(condition('kept', 'Notice')?.message ?? ''), 60_000)
      expect((await pool('status', 'kept')).replace(/\s+/g, ' ')).toMatch(why)
      expect(membersOf('kept')).toEqual(before)
      await roll('kept', shop('2'))
      await readyMembers('kept', 1)
    })
  })

  test('passes an edited gate with one extra member, and replaces none', async () => {
    await roll('passing', { ...shop('1'), size: 2 })
    const before = await readyMembers('passing', 2)
    await roll('passing', { ...shop('1'), size: 2, readinessGates: [{ type: 'NodesReady', count: 1 }] })
    expect(await history('passing')).toMatchObject([
      { outcome: 'Complete' },
      { outcome: 'Complete', worked: true, changes: [expect.stringContaining('spec.readinessGates')] },
    ])
    expect(await readyMembers('passing', 2)).toEqual(before)
  })

  test('that kubectl created is warned by diff of the addon that kubectl replace removes', async () => {
    const bare = poolManifest('created', {})
    await send('create', poolManifest('created', shop('1')))
    expect(await wait('created')).toMatchObject({ code: 0 })
    expect((await diff(bare)).text).toMatch(/the file lacks spec\.addons.*kubectl replace.*roll the pool/)
    await send('replace', bare)
    expect(await wait('created')).toMatchObject({ code: 0 })
    expect(await history('created')).toMatchObject([{}, { changes: [expect.stringContaining('spec.addons[shop]')] }])
  })

  test('is not healthy before the addons of its first template have started', async () => {
    await edit('first', { ...shop('stuck', POD), ...FAIL_SOON })
    const healthy = cli('pool', 'wait', 'first', '--timeout=4m')
    await pool('wait', 'first', '--for=ready')
    expect(await healthy).toMatchObject(failure(8, /ImagePullBackOff/))
    expect((await world.job('first')).stderr).toMatch(/warning: revision 1 of pool first has failed/)
    await edit('first', shop('1', POD))
    expect(await cli('pool', 'wait', 'first', '--timeout=4m')).toMatchObject({ code: 0 })
    expect(await world.job('first')).toMatchObject({ code: 0, stdout: '1' })
  })

  test('is not healthy while its only member is leased and the next is stuck at a gate', async () => {
    await roll('empty', { ...shop('1'), maxClusters: 1 })
    const { id } = await world.kobe.json<{ id: string }>('lease', 'empty')
    await edit('empty', { ...shop('1'), ...MISTYPED_GATE, maxClusters: 2 })
    await until('a member waits for the gate', () => condition('empty', 'Notice')?.reason === 'GateNotReady', 60_000)
    expect(await cli('pool', 'wait', 'empty', '--timeout=3s')).toMatchObject(failure(5, /nope\.example\.com/))
    await world.kobe.cliOk('release', id)
  })
})
