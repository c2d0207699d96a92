import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { kubeconfigText } from '../../../../test/support/fixtures/kubeconfig.ts'
import { type CliBench, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'
import { renderLeaseKubeconfig } from '../../../http/leases/lease-kubeconfig.ts'
import { openStateDir, stateDirAt } from '../../../operator/start/state-dir.ts'
import { UserError } from '../../user-error.ts'

const caOf = (name: string) => `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`
const OWN = 'kind: Config\ncontexts:\n  - name: prod\n    context: {cluster: prod}\ncurrent-context: prod\n'

let bench: CliBench
const read = (name: string) => readFileSync(join(bench.dir, name), 'utf8')

beforeEach(async () => {
  bench = await startCliBench({ 'GET /v1/status': json(200, { auth: { sessions: [{ identity: 'ann' }] } }) })
  const { tls } = openStateDir(join(bench.dir, '.kobe'))
  mkdirSync(tls)
  writeFileSync(join(tls, 'ca.crt'), caOf('this'))
})
afterEach(() => bench[Symbol.asyncDispose]())

/** Every lease comes from the same address. */
async function lease(digit: string, ca: string, ...flags: string[]): Promise<void> {
  const id = `lease-${digit.repeat(12)}`
  const access = { leaseName: id, clusterName: 'c', publicUrl: bench.server.url, caPem: caOf(ca), token: digit }
  const bound = { id, phase: 'Bound', profile: 'ci', kubeconfig: renderLeaseKubeconfig(access) }
  bench.answers['POST /v1/leases'] = json(202, bound)
  bench.answers[`GET /v1/leases/${id}`] = json(200, bound)
  expect(await bench.kobe('lease', 'ci', ...flags)).toMatchObject({ code: 0 })
}

test('only --purge takes back leases, and only those of this Kobe', { timeout: 60_000 }, async () => {
  writeFileSync(join(bench.dir, 'cfg'), OWN)
  await lease('1', 'this', '--kubeconfig', 'cfg')
  await lease('2', 'this')
  await lease('3', 'earlier')
  const kept = () => ['2', '3'].map((digit) => existsSync(join(bench.dir, '.kube', `kobe-ci-${digit.repeat(8)}.yaml`)))

  expect(await bench.kobe('down')).toMatchObject({ code: 0 })
  expect(kept()).toEqual([true, true])

  expect(await bench.kobe('down', '--purge')).toMatchObject({ code: 0 })
  expect(kept()).toEqual([false, true])
  expect(read('cfg')).toContain('current-context: prod')
  expect(read('cfg')).not.toContain('kobe')
  expect(JSON.parse(read('.config/kobe/state.json')).kubeconfigs).toMatchObject([{ id: 'lease-333333333333' }])
})

test.each(['cfg', '.config/kobe/state.json'])('a damaged %s is only a warning', async (name) => {
  await lease('1', 'this', '--kubeconfig', 'cfg')
  writeFileSync(join(bench.dir, name), '{ lease-111111111111: [')
  expect(await bench.kobe('down', '--purge')).toMatchObject({ code: 0, stderr: expect.stringContaining('warning: ') })
  expect(existsSync(join(bench.dir, '.kobe'))).toBe(false)
})

test.each([
  [['members'], true],
  [['members', 'host'], false],
  [[], false],
])('a purge of %j warns of another host: %s', async (folders, warns) => {
  for (const name of folders) mkdirSync(join(bench.dir, '.kobe', name))
  const { code, stderr } = await bench.kobe('down', '--purge')
  expect([code, stderr.includes('another host')]).toEqual([0, warns])
})

test.each([
  ['{"storage": "memory"}', 'that were in memory are gone'],
  ['{"storage": "sqlite"}', 'the state is kept'],
  ['{', 'the state is kept'],
])('after a crash with the settings %s, it reports "%s"', async (settings, report) => {
  writeFileSync(join(bench.dir, '.kobe', 'settings.json'), settings)
  expect(await bench.kobe('down')).toMatchObject({ code: 0, stdout: expect.stringContaining(report) })
})

const HELD = { id: 'lease-1', holder: 'bob', pool: 'ci', expiresAt: '2020-01-01T00:00:00Z', storage: 'sqlite' }
const writeSettings = (settings: object) =>
  writeFileSync(join(bench.dir, '.kobe', 'settings.json'), JSON.stringify(settings))

test.each([
  ['a script', undefined, [], true],
  ['a terminal that answers no', 'n', [], false],
  ['a terminal that answers yes', 'y', [], true],
  ['a terminal, with --yes', 'n', ['--yes'], true],
])('a purge from %s names the leases of others first', async (_from, answer, flags, isPurged) => {
  writeSettings({ leases: [HELD] })
  const io = answer === undefined ? {} : { ask: async () => answer }
  const { code, stderr } = await bench.kobeWith(io, 'down', '--purge', ...flags)
  expect(stderr).toContain('lease-1 of bob, pool ci')
  expect([code, existsSync(join(bench.dir, '.kobe'))]).toEqual(isPurged ? [0, false] : [1, true])
})

test.each([
  ['missing', undefined],
  ['empty', ''],
  ['from a crash', '{"seeded": true, "namespace": "kobe-system", "nodeWork": {"clusters": [], "operations": []}}'],
])('a purge asks if the settings are %s, and so do not list the leases', async (_how, settings) => {
  const dir = stateDirAt(join(bench.dir, '.kobe'))
  mkdirSync(join(dir.members, 'pool-ci-1'), { recursive: true })
  if (settings !== undefined) writeFileSync(dir.settingsFile, settings)
  const purge = (answer: string) => bench.kobeWith({ ask: async () => answer }, 'down', '--purge')
  expect(await purge('n')).toMatchObject({ code: 1, stderr: expect.stringContaining('cannot be read') })
  expect(existsSync(dir.members)).toBe(true)
  expect(await purge('y')).toMatchObject({ code: 0 })
  expect(existsSync(dir.path)).toBe(false)
})

test('a cluster in memory is named, and never discarded from a subfolder', async () => {
  const status = { phase: 'Bound', clusterName: 'm' }
  const lease = { metadata: { name: 'lease-1' }, spec: { poolRef: 'ci', requester: { identity: 'bob' } }, status }
  const createdWith = { backend: { type: 'embedded', embedded: { storage: 'memory' } } }
  const path = 'GET /apis/kobe.kunobi.ninja/v1alpha1/namespaces/kobe-system'
  bench.answers[`${path}/clusterleases`] = json(200, { items: [lease] })
  bench.answers[`${path}/clusterinstances`] = json(200, {
    items: [{ metadata: { name: 'm' }, status: { createdWith } }],
  })
  const dir = stateDirAt(join(bench.dir, '.kobe'))
  writeFileSync(dir.hostKubeconfig, kubeconfigText(bench.server.url))
  writeFileSync(dir.lockFile, '')
  mkdirSync(join(bench.dir, 'sub'))
  const below = await bench.kobeWith({ cwd: join(bench.dir, 'sub') }, 'down', '--yes')
  expect(below).toMatchObject({ code: 2, stderr: expect.stringMatching(/lease-1 of bob.*parent folder/s) })
  expect(await bench.kobe('down')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('but not the clusters of 1 lease'),
  })
})

test('on a terminal, a start asks about expired leases before it changes anything', async () => {
  writeSettings({ leases: [HELD] })
  const ask = () => Promise.reject(new UserError('the question was asked'))
  expect((await bench.kobeWith({ ask }, 'up', '--detach')).stderr).toMatch(
    /1 lease expired.*lease-1 of bob.*was asked/s,
  )
})

test('-o json prints JSON', async () => {
  const { stdout } = await bench.kobe('down', '-o', 'json')
  expect(JSON.parse(stdout)).toEqual({ stopped: false, message: expect.any(String) })
})

const DRAINING = {
  name: 'op-1',
  type: 'Rollout',
  cluster: 'prod',
  phase: 'Running',
  nodes: [{ name: 'w-1', step: 'Draining' }],
}

test.each([
  ['down', [DRAINING], /interrupts 1 unfinished.*op-1 of cluster prod, Running: w-1 \(Draining\)/s],
  ['down --purge', [DRAINING], /abandons 1 unfinished.*w-1 \(Draining\).*unregisters 1 cluster.*: prod/s],
  ['down --purge', [], /unregisters 1 cluster.*: prod/],
  ['down --purge', undefined, /may hold registered clusters/],
  ['up --detach', [DRAINING], /w-1 \(Draining\).*not started.*--cancel-operations/s],
])('on a terminal, `kobe %s` names what is at stake, and takes no for an answer', async (line, operations, named) => {
  writeSettings({ seeded: true, leases: [], nodeWork: operations && { clusters: ['prod'], operations } })
  const { code, stderr } = await bench.kobeWith({ ask: async () => 'n' }, ...line.split(' '))
  expect([code, stderr, existsSync(join(bench.dir, '.kobe'))]).toEqual([1, expect.stringMatching(named), true])
})

test('a stop that keeps its registered clusters does not ask', async () => {
  writeSettings({ leases: [], nodeWork: { clusters: ['prod'], operations: [] } })
  expect(await bench.kobeWith({ ask: async () => 'n' }, 'down')).toMatchObject({ code: 0, stderr: '' })
})

test('a yes does not cover a lease that was granted while the question was open', async () => {
  const hold = (...ids: string[]): void => {
    const leases = ids.map((id) => ({ id, holder: 'ann', pool: 'ci', expiresAt: '2099-01-01T00:00:00Z' }))
    writeFileSync(join(bench.dir, '.kobe', 'settings.json'), JSON.stringify({ leases }))
  }
  hold('lease-old')
  const answers = ['y', 'n']
  const ask = async (): Promise<string> => {
    hold('lease-old', 'lease-new')
    return answers.shift() ?? ''
  }
  const { code, stderr } = await bench.kobeWith({ ask }, 'down', '--purge')
  expect(stderr).toMatch(/This has changed while you were asked.*lease-new/s)
  expect([code, answers, existsSync(join(bench.dir, '.kobe'))]).toEqual([1, [], true])
})
