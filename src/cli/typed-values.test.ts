/** Names and durations as people type them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../test/support/harness/cli-bench.ts'

const LEASE = { id: 'lease-aabbccddeeff', phase: 'Pending', profile: 'ci' }
const CREATE = 'POST /v1/leases'

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({ [CREATE]: json(202, LEASE), 'GET /v1/leases': json(200, []) })
})
afterEach(() => bench[Symbol.asyncDispose]())

test.each([
  ['PR-123', 'pr-123'],
  ['feature/login', 'feature-login'],
  ['job_42', 'job-42'],
  ['_a.b_', 'a-b'],
  [`${'a'.repeat(62)}-b`, 'a'.repeat(62)],
])('the alias %s is refused before any request, and the suggested one is accepted', async (typed, valid) => {
  const { code, stderr } = await bench.kobe('lease', 'ci', '--name', typed)
  expect([code, stderr]).toEqual([2, expect.stringContaining(`fix: use --name ${valid}\n`)])
  expect(bench.server.requests).toEqual([])
  expect((await bench.kobe('lease', 'ci', '--name', valid, '--no-wait')).code).toBe(0)
  expect(bench.bodyOf(CREATE)).toMatchObject({ alias: valid })
})

test.each(['', '///'])('the alias %j, of which nothing is valid, gets an example', async (typed) => {
  const { code, stderr } = await bench.kobe('lease', 'ci', '--name', typed)
  expect([code, stderr]).toEqual([2, expect.stringContaining('such as job-42')])
})

test.each([
  ['30min', '30m'],
  ['2 hours', '2h'],
  ['1hr 30mins', '1h30m'],
  ['45sec', '45s'],
  ['1d', '24h'],
  ['1.5h', '1h30m'],
  ['2 days', '48h'],
  ['90s', '90s'],
])('the duration %j is sent as %s', async (typed, sent) => {
  expect((await bench.kobe('lease', 'ci', '--ttl', typed, '--idle-timeout', typed, '--no-wait')).code).toBe(0)
  expect(bench.bodyOf(CREATE)).toMatchObject({ ttl: sent, idle_timeout: sent })
})

test.each(['30', '1 month', '5ms', '0min', '2 min utes'])('the duration %j is refused', async (typed) => {
  const { code, stderr } = await bench.kobe('lease', 'ci', '--ttl', typed)
  expect([code, stderr]).toEqual([2, expect.stringContaining('is not a duration')])
})

test.each([
  [404, { reason: 'pool_not_found', error: "Profile 'profile' not found" }, 4, "pool 'profile' not found"],
  [403, { reason: 'pool_forbidden', error: "Profile 'ci' not allowed" }, 3, "pool 'ci' not allowed"],
  [400, { reason: 'invalid_profile', error: 'Invalid profile name' }, 2, 'Invalid pool name'],
])('a %i %j speaks of a pool', async (status, body, exitCode, text) => {
  bench.answers[CREATE] = json(status, body)
  const { code, stderr } = await bench.kobe('lease', 'ci')
  expect([code, stderr]).toEqual([exitCode, expect.stringContaining(`kobe: ${text}`)])
})

test('releasing nothing succeeds, but other commands still need a lease', async () => {
  const { code, stdout } = await bench.kobe('release', 'job-1', '-o', 'json')
  expect([code, JSON.parse(stdout)]).toEqual([0, { status: 'not_found' }])
  expect((await bench.kobe('release')).code).toBe(0)
  expect((await bench.kobe('extend', 'job-1')).code).toBe(4)
})

test('a release fails if the leases cannot be listed', async () => {
  bench.answers['GET /v1/leases'] = json(401, { error: 'Unauthorized' })
  expect((await bench.kobe('release', 'job-1')).code).toBe(3)
})

test.each([
  ['ada', /fix: get another token from its issuer/],
  ['system:serviceaccount:ci:runner', /create the token with `--audience kobe`/],
])('a refused JWT of %s is not called wrong, because one of its claims may be the cause', async (sub, fix) => {
  bench.answers['GET /v1/leases'] = json(401, { error: 'Unauthorized', detail: 'the claim `groups` is missing' })
  const file = join(bench.dir, 'jwt')
  const claims = Buffer.from(JSON.stringify({ sub, aud: ['kobee'] })).toString('base64url')
  writeFileSync(file, `eyJhbGciOiJub25lIn0.${claims}.c2ln`, { mode: 0o600 })
  const { stderr } = await bench.kobe('list', '--token-file', file)
  expect(stderr).toContain('`groups` is missing')
  expect(stderr).toMatch(fix)
  expect(stderr).toContain(`the subject "${sub}" and the audience ["kobee"]`)
})

const SECRET = 'Zx81Kq0pLm3Vt7Rw5Yb2Nc4Hd6Jf9Gs0'

test.each([
  `list --token-file ${SECRET}`,
  `list --tokn=${SECRET}`,
  `node check --kubeconfig ${SECRET}`,
  `cluster create prod --provider cloudstack --in-cluster --cloudstack-secret ${SECRET}`,
  `cluster create prod --provider reboot --kubeconfig-secret ${SECRET}`,
  `node maintain --dry-run --kubeconfig none --notify slack=env:https://hooks.example/${SECRET}`,
  `node maintain --dry-run --kubeconfig none --notify slack=file:https://hooks.example/${SECRET}`,
  `node maintain --dry-run --kubeconfig none --notify pagerduty=env:${SECRET}`,
])('kobe %s is refused, and the secret is neither printed nor sent', async (line) => {
  const { code, stdout, stderr } = await bench.kobe(...line.split(' '))
  expect([code, bench.server.requests], stderr).toEqual([2, []])
  expect(stdout + stderr).not.toContain(SECRET)
})

test('a file of --notify with two addresses is refused', async () => {
  const file = join(bench.dir, 'hooks')
  writeFileSync(file, 'https://a.example/1\nhttps://b.example/2\n')
  const { stderr } = await bench.kobe(
    'node',
    'maintain',
    '--dry-run',
    '--kubeconfig=none',
    `--notify=slack=file:${file}`,
  )
  expect(stderr).toContain('it must contain one http(s) URL')
})

test.each(['maintain', 'retire', 'check', 'drill', 'status', 'freeze', 'unfreeze', 'cancel'])(
  'kobe node %s refuses a second --context or --kubeconfig',
  async (command) => {
    for (const flag of ['--context', '--kubeconfig']) {
      const { code, stderr } = await bench.kobe('node', command, flag, 'a', flag, 'b')
      expect([code, stderr]).toEqual([2, expect.stringContaining(`${flag} is given more than once`)])
    }
  },
)
