import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CliBench, inTurn, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'
import type { CliIo } from '../../cli-io.ts'
import { Interrupt } from '../../interrupt.ts'

const ID = 'lease-aabbccddeeff'
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', kubeconfig: 'kind: Config\n' }

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/pools': json(200, [{ name: 'ci', ready: 1 }]),
    'POST /v1/leases': json(202, BOUND),
    [`GET /v1/leases/${ID}`]: json(200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
  })
  writeFileSync(join(bench.dir, 'job.sh'), 'echo "$@" > arguments')
})
afterEach(() => bench[Symbol.asyncDispose]())

test.each([
  ['ci --ttl 5m -- sh job.sh -o json', '-o json'],
  ['--ttl 5m ci sh job.sh -o json --ttl 9m --help', '-o json --ttl 9m --help'],
  ['ci --ttl 5m sh job.sh exec -- ls', 'exec -- ls'],
  ['--ttl 5m -- sh job.sh -- -q', '-- -q'],
  ['--ttl 5m -- ci sh job.sh x', 'x'],
])('`with-lease %s` gives the command `%s`', async (line, received) => {
  const { code, stderr } = await bench.kobe('with-lease', ...line.split(' '))
  expect(code, stderr).toBe(0)
  expect(bench.bodyOf('POST /v1/leases')).toMatchObject({ profile: 'ci', ttl: '5m' })
  expect(readFileSync(join(bench.dir, 'arguments'), 'utf8')).toBe(`${received}\n`)
})

test.each([
  ['-- sh job.sh', 125, 'kobe with-lease <pool> -- <command>'],
  ['ci --tll 5m -- sh job.sh', 2, "unknown option '--tll'"],
  ['ci --strict -- sh job.sh', 2, '--strict needs --local'],
  ['ci --no-strict -- sh job.sh', 2, '--no-strict needs --local'],
  ['--local --no-strict --fail-on-references -- sh job.sh', 2, 'only a strict cluster checks references'],
  ['--local --ignore-network-policies -- sh job.sh', 2, 'needs --containers or --kubernetes'],
  ['--local --target other -- sh job.sh', 2, '--local and --target cannot be used together'],
  ['--local --keep-on-failure 5m -- sh job.sh', 2, 'use --report-dir instead'],
  ['--local --receipt proof.json -- sh job.sh', 2, '--local and --receipt cannot be used together'],
])('`with-lease %s` beside two pools runs nothing', async (line, code, message) => {
  bench.answers['GET /v1/pools'] = json(200, [{ name: 'ci' }, { name: 'large' }])
  const result = await bench.kobe('with-lease', ...line.split(' '))
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(message) })
  expect(existsSync(join(bench.dir, 'arguments'))).toBe(false)
})

test('a cluster that cannot be read or kept is released, and the exit code stands', async () => {
  const result = await bench.kobe('with-lease', 'ci', '--keep-on-failure=5m', '--', 'sh', '-c', 'exit 7')
  expect(result).toMatchObject({ code: 7, stderr: expect.stringMatching(/no report.*could not be kept.* released/s) })
})

const WAITING = { subject: 'Pod a/b', reason: 'FailedMount', message: 'no secret' }

test.each([
  [{ waiting: [{ ...WAITING, cannotStart: true }] }, 0, 1, 'error: still waiting: FailedMount, as above (Pod a/b)'],
  [{ waiting: [{ ...WAITING, cannotStart: true, isDeleted: true }] }, 7, 7, 'error: deleted while it waited'],
  [{ waiting: [{ ...WAITING, cannotStart: false }] }, 0, 0, 'warning: still waiting: FailedMount, as above (Pod a/b)'],
  [{ waiting: [{ ...WAITING, cannotStart: true }], strict: false }, 0, 0, 'released'],
  [{ isIncomplete: true }, 0, 125, 'the command succeeded, but not every pod was checked'],
  [{ isIncomplete: true, strict: false }, 0, 0, 'warning: the cluster was still changing'],
])('the report %j turns the exit code %i into %i', async (report, given, code, line) => {
  bench.answers[`GET /v1/leases/${ID}`] = json(200, {
    ...BOUND,
    kubeconfig: ` server: ${bench.server.url}\n token: t\n`,
  })
  bench.answers['GET /simulation'] = json(200, { strict: true, waiting: [], passed: [], ...report })
  const result = await bench.kobe('with-lease', 'ci', '--', 'sh', '-c', `exit ${given}`)
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(line) })
})

function leaseSimulated(strict: boolean, ...laterReports: ReturnType<typeof json>[]): void {
  const kubeconfig = ` server: ${bench.server.url}\n token: t\n`
  bench.answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, kubeconfig })
  bench.answers['GET /simulation'] = inTurn(json(200, { strict, waiting: [], passed: [] }), ...laterReports)
}

test.each([
  [true, 503, 125],
  [true, 404, 125],
  [true, 200, 125],
  [false, 503, 0],
])('with strict %s, a final answer %i without a report gives exit code %i', async (strict, status, code) => {
  leaseSimulated(strict, json(status, {}))
  expect(await bench.kobe('with-lease', 'ci', '--', 'true')).toMatchObject({ code })
})

test.each([
  [true, 143],
  [false, 0],
])('with strict %s, a command that succeeds after SIGTERM gives exit code %i', async (strict, code) => {
  leaseSimulated(strict)
  const onSignal: CliIo['onSignal'] = () => {
    bench.interrupt.abort(new Interrupt('SIGTERM'))
    return () => undefined
  }
  expect(await bench.kobeWith({ onSignal }, 'with-lease', 'ci', '--', 'true')).toMatchObject({ code })
})

test('SIGTERM writes the report within the grace period, although the cluster stops answering', async () => {
  const kubeconfig = ` server: ${bench.server.url}\n token: t\n`
  bench.answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, kubeconfig })
  bench.answers['GET /api/v1/pods'] = json(200, { items: [{ metadata: { name: 'db' }, status: { phase: 'Pending' } }] })
  bench.answers['GET /api/v1/services'] = () => undefined
  const onSignal: CliIo['onSignal'] = (listener) => {
    bench.interrupt.abort(new Interrupt('SIGTERM'))
    listener('SIGTERM')
    return () => undefined
  }
  const flags = ['--report-dir=r', '--grace-period=2s', '--keep-on-failure=5m']
  const { code, stderr } = await bench.kobeWith({ onSignal }, 'with-lease', 'ci', ...flags, '--', 'sleep', '60')
  expect([code, stderr]).toEqual([143, expect.stringMatching(/not ready: pods db: Pending.* released/s)])
  const { omitted } = JSON.parse(readFileSync(join(bench.dir, 'r', ID, 'bundle.json'), 'utf8'))
  expect(omitted).toContain('services: the time was over')
})

test.each([
  ['ReplicaStopped', 0],
  ['ExitCodeLost', 125],
])('a session that was cut with the reason %s is reported, and the exit code is %i', async (reason, code) => {
  const conditions = [{ type: 'SessionCut', status: 'True', reason, message: 'a replica of Kobe stopped' }]
  bench.answers[`GET /v1/leases/${ID}`] = inTurn(json(200, BOUND), json(200, { ...BOUND, conditions }))
  const result = await bench.kobe('with-lease', 'ci', '--', 'true')
  expect(result).toMatchObject({ code, stderr: expect.stringContaining('was cut (a replica of Kobe stopped)') })
})

test('says that the cluster is outdated, also with --quiet', async () => {
  bench.answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, outdated: 'it was built from an earlier template' })
  expect(await bench.kobe('with-lease', 'ci', '--quiet', '--', 'true')).toMatchObject({
    code: 0,
    stderr: `kobe: warning: the cluster of ${ID} is outdated: it was built from an earlier template\n`,
  })
})

test.each([
  ['--quiet', 125, /limit.*--wait-for-quota/s],
  ['--wait-for-quota', 0, /waiting for quota/],
  ['--wait-for-quota --wait-timeout=1s', 125, /waiting for quota.*kobe: Concurrent lease limit/s],
])('at the quota, `with-lease %s` exits with %i', async (flags, code, stderr) => {
  const refused = json(429, { error: 'Concurrent lease limit (2) reached', reason: 'quota_exhausted' })
  bench.answers['POST /v1/leases'] = inTurn(refused, refused, refused, json(202, BOUND))
  const result = await bench.kobe('with-lease', 'ci', ...flags.split(' '), '--', 'true')
  expect(result).toMatchObject({ code, stderr: expect.stringMatching(stderr) })
})

test.each([
  [{ failing: 'chart "shop" 9.9.9 not found' }, /pool ci is stalled: CreateFailed.*9.9.9 not found/s],
  [{}, /not ready in time.*fix the pool/s],
])('a pool in backoff with %j ends the wait with fitting advice', async (pool, stderr) => {
  bench.answers[`GET /v1/leases/${ID}`] = json(200, { id: ID, phase: 'Pending', profile: 'ci', reason: 'Backoff' })
  bench.answers['GET /v1/pools/ci'] = json(200, { name: 'ci', ready: 0, ...pool })
  const result = await bench.kobe('with-lease', 'ci', '--wait-timeout=3s', '--', 'true')
  expect(result).toMatchObject({ code: 125, stderr: expect.stringMatching(stderr) })
  expect(bench.sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
})

test.each([
  ['new', '--fresh', 0, /^$/],
  ['old', '--ttl=1h', 0, /warning: db.kobe is outdated/],
  ['old', '--fresh', 125, /db.kobe is outdated.*save it again/s],
  [undefined, '--fresh', 0, /warning: db.kobe was saved by an earlier release/],
])('a file of the template %s, opened with %s, exits with %i', async (saved, flag, code, stderr) => {
  const lease = {
    ...BOUND,
    kubeconfig: ` server: ${bench.server.url}\n token: t\n`,
    spec_hash: saved,
    pool_spec_hash: 'new',
  }
  bench.answers[`GET /v1/leases/${ID}`] = json(200, lease)
  for (const method of ['GET', 'HEAD', 'PUT']) bench.answers[`${method} /content`] = json(200, { format: 1 })
  expect(await bench.kobe('save', ID, 'db.kobe')).toMatchObject({ code: 0 })
  const result = await bench.kobe('with-lease', 'ci', '--quiet', '--from-file=db.kobe', flag, '--', 'true')
  expect(result).toMatchObject({ code, stderr: expect.stringMatching(stderr) })
  expect(bench.sent('PUT /content')).toHaveLength(code === 0 ? 1 : 0)
})

test('stops waiting for `kobe up` if none starts', async () => {
  const result = await bench.kobeWith({ env: { HOME: bench.dir } }, 'with-lease', '--wait-timeout', '1h', '--', 'true')
  expect(result).toMatchObject({
    code: 125,
    stderr: expect.stringMatching(/waiting for `kobe up`.*kobe: no endpoint/s),
  })
})
