/** Commands against a server whose answers each test writes. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type CliBench, inTurn, json, startCliBench } from '../../test/support/harness/cli-bench.ts'
import type { CliIo } from './cli-io.ts'
import { Interrupt } from './interrupt.ts'

const ID = 'lease-aabbccddeeff'
const KUBECONFIG = `clusters: [{name: c, cluster: {server: "https://127.0.0.1:1/connect/${ID}"}}]
users: [{name: u, user: {token: guest-secret}}]
contexts: [{name: x, context: {cluster: c, user: u}}]
`
const PENDING = { id: ID, phase: 'Pending', profile: 'ci', queue_position: 2, reason: 'AllLeased', estimate_seconds: 9 }
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', kubeconfig: KUBECONFIG, alias: 'dev' }
const POOL = {
  name: 'ci',
  phase: 'Healthy',
  ready: 2,
  leased: 0,
  creating: 0,
  recycling: 0,
  unhealthy: 0,
  quarantined: 0,
  queueDepth: 0,
}
const POLICY = { mode: 'fixed', ttl: '2h', warmTarget: 2 }

let bench: CliBench
let dir: string
let answers: CliBench['answers']

beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/status': json(200, { auth: { sessions: [{ identity: 'ann' }] } }),
    'GET /v1/leases': json(200, []),
    'POST /v1/leases': json(202, PENDING),
    [`GET /v1/leases/${ID}`]: json(200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
    'GET /v1/pools': json(200, [{ ...POOL, policy: POLICY }]),
    'GET /v1/pools/ci': json(200, { ...POOL, policy: POLICY }),
  })
  ;({ dir, answers } = bench)
})
afterEach(() => bench[Symbol.asyncDispose]())

const kobeWith = (io: Partial<CliIo>, ...argv: string[]) => bench.kobeWith(io, ...argv)
const kobe = (...argv: string[]) => bench.kobe(...argv)
const sent = (line: string) => bench.sent(line)
const bodyOf = (line: string) => bench.bodyOf(line)

describe('a lease with a pending fork', () => {
  const refused = json(409, { error: 'A fork of the lease is still pending', reason: 'fork_pending' })
  const released: typeof refused = (_, response) => response.writeHead(204).end()

  test('is refused by release, and waited for by with-lease', async () => {
    answers[`DELETE /v1/leases/${ID}`] = inTurn(refused, refused, released)
    expect(await kobe('release', ID)).toMatchObject({ code: 1, stderr: expect.stringContaining('`kobe wait <fork>`') })
    expect((await kobe('with-lease', 'ci', '--', 'true')).code).toBe(0)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(3)
  })

  test('is purged after the fork', async () => {
    const fork = { ...PENDING, id: 'lease-000000000000', from: ID }
    answers['GET /v1/leases'] = json(200, [BOUND, fork])
    answers[`DELETE /v1/leases/${fork.id}`] = released
    expect(JSON.parse((await kobe('purge', '--yes', '-o', 'json')).stdout).releasedLeases).toEqual([fork.id, ID])
  })
})

describe('waiting for a lease', () => {
  beforeEach(() => {
    answers[`GET /v1/leases/${ID}`] = inTurn(json(200, PENDING), json(200, PENDING), json(200, BOUND))
  })

  test('says place, reason and estimate once per change, on stderr', async () => {
    const { stderr } = await kobe('lease', 'ci')
    expect(stderr).toBe(`${ID}: place 2 in the queue - AllLeased - about 9s\n`)
  })

  test('with -o json each line of stderr is JSON, and stdout is one value without a credential', async () => {
    answers[`GET /v1/leases/${ID}`] = inTurn(json(200, PENDING), json(200, BOUND))
    const { stdout, stderr } = await kobe('lease', 'ci', '-o', 'json')
    expect(
      stderr
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    ).toEqual([
      expect.objectContaining({
        event: 'progress',
        id: ID,
        queue_position: 2,
        reason: 'AllLeased',
        estimate_seconds: 9,
      }),
    ])
    expect(JSON.parse(stdout)).toMatchObject({ id: ID, kubeconfigPath: expect.any(String) })
    expect(stdout + stderr).not.toContain('secret')
  })

  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ] as const)('%s gives the request up and ends with code %i', async (signal, code) => {
    answers[`GET /v1/leases/${ID}`] = () => bench.interrupt.abort(new Interrupt(signal))
    for (const argv of [
      ['lease', 'ci'],
      ['with-lease', 'ci', '--', 'true'],
    ]) {
      const before = sent(`DELETE /v1/leases/${ID}`).length
      bench.interrupt = new AbortController()
      expect((await kobe(...argv)).code).toBe(code)
      expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(before + 1)
    }
  })

  test.each([
    ['Unsupported', 0, 'AllLeased', 8],
    ['Unsupported', 1, 'QuotaReached', 0],
    ['FloorNeverSatisfied', 0, 'Warming', 0],
    ['FloorNeverSatisfied', 1, 'UpgradeFloor', 8],
  ])('pool stalled by %s with %i ready, lease waits for %s: exit code %i', async (stall, ready, reason, code) => {
    answers['GET /v1/pools/ci'] = json(200, { ...POOL, ready, stalled: { reason: stall, message: 'cause' } })
    answers[`GET /v1/leases/${ID}`] = inTurn(json(200, { ...PENDING, reason }), json(200, BOUND))
    expect((await kobe('lease', 'ci')).code).toBe(code)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(code === 0 ? 0 : 1)
  })

  test('--wait-timeout leaves the lease in its place and says how to go on', async () => {
    answers[`GET /v1/leases/${ID}`] = json(200, PENDING)
    const { code, stderr } = await kobe('lease', 'ci', '--wait-timeout', '1s')
    expect(code).toBe(5)
    expect(stderr).toContain('AllLeased')
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(0)
  })
})

describe('lease', () => {
  test('--dotenv keeps lines of others, replaces its own, and keeps the mode', async () => {
    writeFileSync(join(dir, '.env'), 'A=1\nexport KUBECONFIG=old', { mode: 0o640 })
    await kobe('lease', 'ci', '--dotenv', '.env')
    await kobe('lease', 'ci', '--dotenv', '.env')
    const path = join(dir, '.kube', 'kobe-ci-aabbccdd.yaml')
    expect(readFileSync(join(dir, '.env'), 'utf8')).toBe(
      `A=1\nexport KUBECONFIG=${path}\nKOBE_LEASE_ID=${ID}\nKOBE_POOL=ci\nKOBE_CLUSTER=c-1\n`,
    )
    expect(statSync(join(dir, '.env')).mode & 0o777).toBe(0o640)
  })

  test.each([
    ['export KUBECONFIG=~/work.yaml', 'warning: replaced `export KUBECONFIG=~/work.yaml` in .env'],
    ['KUBECONFIG="users:\n  secret"', 'warning: replaced KUBECONFIG in .env'],
    ['KUBECONFIG=/home/ann/.kube/kobe-ci-01234567.yaml', undefined],
    ['KUBECONFIG=', undefined],
  ])("--dotenv warns of replacing %j only if it is the user's own", async (line, warning) => {
    writeFileSync(join(dir, '.env'), `${line}\n`)
    const warningOf = async (file: string) =>
      /warning: [^;]*/.exec((await kobe('lease', 'ci', '--kubeconfig', file, '--dotenv', '.env')).stderr)?.[0]
    expect([await warningOf('a b'), await warningOf('c')]).toEqual([warning, undefined])
  })

  test("--dotenv quotes for a shell, but not in GitHub's file, to which it only appends", async () => {
    const heredoc = 'NOTE<<END\nKUBECONFIG=text\nEND\n'
    writeFileSync(join(dir, 'github'), heredoc)
    const env = { HOME: dir, KOBE_ENDPOINT: bench.server.url, GITHUB_ENV: join(dir, 'github') }
    const written = async (file: string, ...flags: string[]) => {
      await kobeWith({ env }, 'lease', 'ci', '--kubeconfig', 'a b', '--dotenv', file, ...flags)
      return readFileSync(join(dir, file), 'utf8')
    }
    expect(await written('shell')).toContain(`KUBECONFIG='${dir}/a b'\n`)
    expect(await written('plain', '--dotenv-format', 'plain')).toContain(`KUBECONFIG=${dir}/a b\n`)
    expect(await written('github')).toContain(`${heredoc}KUBECONFIG=${dir}/a b\n`)
  })

  test("--dotenv leaves other variables' lines alone, and ends its own as a shell needs them", async () => {
    const others = 'A=1\r\nNOTE="first\nKOBE_POOL=inside\nlast"\n'
    writeFileSync(join(dir, '.env'), `${others}KUBECONFIG=old\r\n`)
    await kobe('lease', 'ci', '--kubeconfig', 'k', '--dotenv', '.env')
    expect(readFileSync(join(dir, '.env'), 'utf8')).toBe(
      `${others}KUBECONFIG=${dir}/k\nKOBE_LEASE_ID=${ID}\nKOBE_POOL=ci\nKOBE_CLUSTER=c-1\n`,
    )
  })

  test.each([[[]], [['--kubeconfig', 'own']]])('--dotenv refuses a kubeconfig, with the flags %j', async (flags) => {
    const own =
      '# mine\napiVersion: v1\nkind: Config\nclusters:\n  - name: prod\n    cluster: {server: https://prod.test}\n'
    writeFileSync(join(dir, 'own'), own)
    const { code, stderr } = await kobe('lease', 'ci', '--dotenv', 'own', ...flags)
    expect([code, stderr]).toEqual([2, expect.stringContaining('own is a kubeconfig')])
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
    expect(readFileSync(join(dir, 'own'), 'utf8')).not.toMatch(/KUBECONFIG=|kobe-ci/)
  })

  test('a --dotenv that cannot be written leaves neither a lease nor a kubeconfig', async () => {
    expect((await kobe('lease', 'ci', '--kubeconfig', 'k', '--dotenv', '.')).code).toBe(1)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
    expect(existsSync(join(dir, 'k'))).toBe(false)
  })

  test('--verified, --fresh, --metadata and --idle-timeout reach the server', async () => {
    const options = [
      '--verified',
      '--fresh',
      '--metadata',
      'commit=1a2b',
      '--metadata',
      'job=7',
      '--idle-timeout',
      '90s',
    ]
    await kobe('lease', 'ci', ...options)
    expect(bodyOf('POST /v1/leases')).toMatchObject({
      cleanup_mode: 'VerifiedDestroy',
      allow_stale: false,
      metadata: { commit: '1a2b', job: '7' },
      idle_timeout: '90s',
    })
  })

  test('--verified on a pool that cannot prove it says what to do', async () => {
    answers['POST /v1/leases'] = json(422, {
      error: 'The pool does not support it',
      reason: 'cleanup_mode_unsupported',
    })
    const { code, stderr } = await kobe('lease', 'ci', '--verified')
    expect(code).toBe(1)
    expect(stderr).toContain('fix: remove --verified')
  })

  test('--ensure takes the lease of that name, extended if asked, and makes none', async () => {
    answers['GET /v1/leases'] = json(200, [{ ...BOUND, kubeconfig: undefined }])
    answers[`PATCH /v1/leases/${ID}`] = json(200, { expires_at: '2030-01-01T00:00:00Z' })
    expect((await kobe('lease', 'ci', '--name', 'dev', '--ensure', '--ttl', '1h')).code).toBe(0)
    expect(bodyOf(`PATCH /v1/leases/${ID}`)).toMatchObject({ extend_ttl: '1h' })
    expect(sent('POST /v1/leases')).toHaveLength(0)
  })

  test('--ensure with --from takes only a fork of that lease', async () => {
    const base = { ...BOUND, id: 'lease-000000000000', alias: 'base' }
    const ensure = () => kobe('lease', '--from', 'base', '--name', 'dev', '--ensure')
    answers['GET /v1/leases'] = json(200, [base, BOUND])
    expect(await ensure()).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`dev is not a fork of ${base.id}`),
    })
    answers['GET /v1/leases'] = json(200, [base, { ...BOUND, from: base.id }])
    expect((await ensure()).code).toBe(0)
    expect(sent('POST /v1/leases')).toHaveLength(0)
  })

  test('--ensure uses a lease that may not be extended any more, and says so', async () => {
    answers['GET /v1/leases'] = json(200, [{ ...BOUND, kubeconfig: undefined }])
    answers[`PATCH /v1/leases/${ID}`] = json(400, { error: 'Maximum extensions reached' })
    const { code, stderr } = await kobe('lease', '--name', 'dev', '--ensure', '--ttl', '1h')
    expect(code).toBe(0)
    expect(stderr).toContain('not extended: Maximum extensions reached')
  })

  test('uses the only pool by default; with several, prompts on a terminal and fails in a script', async () => {
    expect((await kobe('lease')).code).toBe(0)
    expect(bodyOf('POST /v1/leases').profile).toBe('ci')
    answers['GET /v1/pools'] = json(
      200,
      [POOL, { ...POOL, name: 'other' }].map((pool) => ({ ...pool, policy: POLICY })),
    )
    expect((await kobe('lease')).code).toBe(2)
    expect((await kobeWith({ ask: async () => '2' }, 'lease')).code).toBe(0)
    expect(JSON.parse(sent('POST /v1/leases').at(-1)?.body ?? '').profile).toBe('other')
  })

  test('records every kubeconfig when several commands run at once', async () => {
    const ids = ['1', '2', '3', '4', '5'].map((digit) => `lease-${digit.repeat(12)}`)
    for (const id of ids)
      answers[`GET /v1/leases/${id}`] = json(200, { ...BOUND, id, kubeconfig: KUBECONFIG.replace(ID, id) })
    answers['POST /v1/leases'] = inTurn(...ids.map((id) => json(202, { ...PENDING, id })))
    await Promise.all(ids.map(() => kobe('lease', 'ci')))
    const { stdout } = await kobe('purge', '-o', 'json')
    expect(JSON.parse(stdout).removedKubeconfigs).toHaveLength(5)
  })
})

test.runIf(process.platform === 'linux')(
  'a home in which nobody can make a folder is named, with what to set',
  async () => {
    const place = { env: { HOME: '/proc', KOBE_ENDPOINT: bench.server.url, KOBE_TOKEN: 'api-secret' } }
    const { code, stderr } = await kobeWith(place, 'lease', 'ci')
    expect(code).toBe(1)
    expect(stderr).toContain('kobe: cannot write to /proc/.config/kobe\n  why: ENOENT')
    expect(stderr).toMatch(/fix: .*XDG_CONFIG_HOME or HOME/)
  },
)

describe('list', () => {
  test('shows why a bound lease is not ready', async () => {
    answers['GET /v1/leases'] = json(200, [{ ...BOUND, ready: false, message: 'its node is lost' }])
    expect((await kobe('list')).stdout).toMatch(new RegExp(`Bound \\(not ready\\).*\\n\\n${ID}: its node is lost\\n$`))
  })

  test('an administrator sees whose a lease is, and ends it with a reason', async () => {
    expect((await kobe('release', ID, '--reason', 'left')).stdout).toBe(`${ID} released\n`)
    answers['GET /v1/leases'] = json(200, [{ ...BOUND, requester: 'bob', policy: 'team' }])
    expect((await kobe('list', '-A')).stdout).toMatch(/REQUESTER +POLICY\n.* bob +team\n$/)
    expect(bench.server.requests.slice(-3, -1).map(({ query }) => String(query))).toEqual(['reason=left', 'all=true'])
  })

  test('says of a lease with an idle timeout that it may end early, and with -o wide when it was last used', async () => {
    const expires_at = new Date(Date.now() + 90 * 60_000 + 5_000).toISOString()
    const idle = { ...BOUND, expires_at, idle_timeout: '20s', last_heartbeat: '2026-01-05T12:00:00Z' }
    answers['GET /v1/leases'] = json(200, [idle, { ...BOUND, expires_at }])
    const { stdout } = await kobe('list', '-o', 'wide')
    expect(stdout).toMatch(/ 1h 30m, 20s unused .* 2026-01-05T12:00:00Z /)
    expect(stdout).toMatch(/ 1h 30m {2}/)
  })
})

describe('explain and plan of a lease', () => {
  const at = '2026-01-05T12:00:00Z'
  const notes = [{ reason: 'Warming', message: 'members are being created', level: 'Debug' }]
  const upcoming = [{ kind: 'QueueTimeout', at: '2026-01-05T12:05:00Z', message: 'it gives up' }]

  test('explain shows the cause and the deadlines, and debug notes with -o wide', async () => {
    const because = { reason: 'Warming', message: 'members are being created' }
    const all = [...notes, { reason: 'Probing', message: 'a detail', level: 'Debug' }]
    answers[`GET /v1/leases/${ID}/explain`] = json(200, { ...PENDING, because, at, notes: all, upcoming })
    const { stdout } = await kobe('explain', 'lease', ID)
    expect(stdout).toMatch(/^Reason +Warming: members are being created$/m)
    expect(stdout).toMatch(/^QueueTimeout +2026-01-05T12:05:00Z +5m +it gives up$/m)
    expect(stdout).not.toContain('a detail')
    expect((await kobe('explain', 'lease', ID, '-o', 'wide')).stdout).toMatch(/it gives up\n\n- Probing: a detail\n$/)
  })

  test('plan lists the steps of the next reconcile', async () => {
    const actions = [{ kind: 'ProbeCandidate', cluster: 'pool-ci-1', message: 'it is probed' }]
    const plan = { id: ID, phase: 'Pending', next_phase: 'Bound', at, actions, notes, upcoming }
    answers[`GET /v1/leases/${ID}/plan`] = json(200, plan)
    const { stdout } = await kobe('plan', 'lease', ID)
    expect(stdout).toMatch(/^Phase +Pending, next Bound$/m)
    expect(stdout).toMatch(/^ProbeCandidate +pool-ci-1 +it is probed$/m)
    expect(JSON.parse((await kobe('plan', 'lease', ID, '-o', 'json')).stdout)).toEqual(plan)
  })
})

describe('diagnostics', () => {
  const stored = {
    url: `https://kobe/v1/leases/${ID}/diagnostics/bundle`,
    lease_id: ID,
    captured_at: '2026-01-05T12:00:00Z',
    kept_until: '2026-01-12T12:00:00Z',
    bytes: 42,
    complete: true,
  }
  beforeEach(() => {
    answers[`GET /v1/leases/${ID}/diagnostics`] = json(200, stored)
    const logs = [{ namespace: '../..', pod: 'web', container: 'c', text: 'hello\n' }]
    answers[`GET /v1/leases/${ID}/diagnostics/bundle`] = json(200, { lease_id: ID, resources: { events: [] }, logs })
  })

  test('of a lease that has ended are found by its name, and nothing is written unless asked for', async () => {
    const taken = { ...BOUND, id: 'lease-of-the-same-name' }
    answers['GET /v1/leases'] = json(200, [taken, { ...BOUND, phase: 'Expired' }])
    const { code, stdout } = await kobe('diagnostics', 'dev')
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^Kept until +2026-01-12T12:00:00Z$/m)])
    expect(sent(`GET /v1/leases/${ID}/diagnostics/bundle`)).toHaveLength(0)
  })

  test('are written into a folder named after the lease, and not a second time without --force', async () => {
    const { stdout } = await kobe('diagnostics', ID, '--output-dir', 'out', '-o', 'json')
    const folder = join(dir, 'out', ID)
    expect(JSON.parse(stdout)).toEqual({
      ...stored,
      folder,
      files: ['bundle.json', 'resources/events.json', 'logs/____web_c.log'].map((name) => join(folder, name)),
    })
    expect(readFileSync(join(folder, 'logs', '____web_c.log'), 'utf8')).toBe('hello\n')
    const again = await kobe('diagnostics', ID, '--output-dir', 'out')
    expect([again.code, again.stderr]).toEqual([1, expect.stringContaining('bundle.json already exists')])
    expect((await kobe('diagnostics', ID, '--output-dir', 'out', '--force')).code).toBe(0)
  })

  test('are asked for when the lease is made', async () => {
    await kobe('lease', 'ci', '--no-wait', '--diagnostics')
    expect(bodyOf('POST /v1/leases').diagnostics).toBe(true)
    answers[`GET /v1/leases/${ID}/diagnostics`] = json(404, { error: 'none', reason: 'diagnostics_not_found' })
    const { code, stderr } = await kobe('diagnostics', ID)
    expect([code, stderr]).toEqual([4, expect.stringContaining('fix: diagnostics are captured when a lease ends')])
  })
})

describe('purge', () => {
  beforeEach(async () => {
    await kobe('lease', 'ci')
    answers['GET /v1/leases'] = json(200, [{ ...BOUND, kubeconfig: undefined }])
  })

  test('asks a person, and a script has to say --yes', async () => {
    expect((await kobe('purge')).code).toBe(2)
    expect((await kobeWith({ ask: async () => 'n' }, 'purge')).code).toBe(1)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(0)
    expect((await kobeWith({ ask: async () => 'y' }, 'purge')).code).toBe(0)
    expect(existsSync(join(dir, '.kube', 'kobe-ci-aabbccdd.yaml'))).toBe(false)
  })

  test('--orphans-only leaves leases that live, their files, and files that are not its own', async () => {
    mkdirSync(join(dir, '.kube'), { recursive: true })
    writeFileSync(join(dir, '.kube', 'kobe-mine-00000000.yaml'), 'server: https://somewhere/connect/lease-other')
    expect(JSON.parse((await kobe('purge', '--orphans-only', '-o', 'json')).stdout)).toEqual({
      releasedLeases: [],
      removedKubeconfigs: [],
    })
    answers['GET /v1/leases'] = json(200, [])
    const { stdout } = await kobe('purge', '--orphans-only')
    expect(stdout).toBe(`${join(dir, '.kube', 'kobe-ci-aabbccdd.yaml')} removed\n`)
    expect(existsSync(join(dir, '.kube', 'kobe-mine-00000000.yaml'))).toBe(true)
  })
})

describe('wait', () => {
  test('for a pool ends when one of the states holds', async () => {
    answers['GET /v1/pools/ci'] = json(200, { ...POOL, phase: 'ScalingUp', policy: POLICY })
    expect((await kobe('wait', 'pool', 'ci', '--for', 'healthy', '--for', 'ready=2')).code).toBe(0)
  })

  test.each([
    ['pool', 'ci'],
    ['lease', ID],
  ])('for a %s ends at once where the pool is stalled, and names what has to change', async (kind, name) => {
    answers[`GET /v1/leases/${ID}`] = json(200, PENDING)
    const stalled = { reason: 'InvalidVersion', message: 'v9 is not served; set spec.cluster.version' }
    answers['GET /v1/pools/ci'] = json(200, { ...POOL, phase: 'Failing', ready: 0, stalled, policy: POLICY })
    const { code, stderr } = await kobe('wait', kind, name, '--timeout', '1m')
    expect(code).toBe(8)
    expect(stderr).toContain('kobe: pool ci is stalled: InvalidVersion\n  why: v9 is not served')
  })

  test('for the end of a lease is over when it is gone', async () => {
    answers[`GET /v1/leases/${ID}`] = inTurn(json(200, BOUND), json(404, { error: 'Lease not found' }))
    expect((await kobe('wait', 'lease', ID, '--for', 'ended')).code).toBe(0)
  })

  test('--kubeconfig writes the file of a lease that was made without waiting', async () => {
    const path = join(dir, 'k.yaml')
    expect((await kobe('wait', 'lease', ID, '--kubeconfig', path)).code).toBe(0)
    expect(readFileSync(path, 'utf8')).toContain('guest-secret')
  })
})

describe('config', () => {
  const environment = { env: { HOME: '', XDG_CONFIG_HOME: '' } }
  const config = (...argv: string[]) => {
    environment.env = { HOME: dir, XDG_CONFIG_HOME: join(dir, 'config') }
    return kobeWith(environment, 'config', ...argv)
  }

  test('set, use, list, current, view, remove: private files, tokens never shown', async () => {
    await config('set', 'ci', '--endpoint', bench.server.url, '--token', 'api-secret', '--global')
    await config('set', 'here', '--endpoint', 'http://here')
    for (const path of [join(dir, 'config', 'kobe', 'config.json'), join(dir, '.kobe.toml')]) {
      expect(statSync(path).mode & 0o777).toBe(0o600)
    }
    expect((await config('use', 'ci')).code).toBe(0)
    expect((await config('current')).stdout).toBe('ci\n')
    const list = await config('list')
    expect(list.stdout).toMatch(/^\* +ci +http:.* token /m)
    expect(list.stdout).toMatch(/^ +here +http:\/\/here +none /m)
    const view = await config('view')
    expect(list.stdout + view.stdout).not.toContain('secret')
    expect((await kobeWith({ ...environment }, 'list')).code).toBe(0)
    expect(bench.server.requests.at(-1)?.headers.authorization).toBe('Bearer api-secret')
    expect((await config('remove', 'ci', '--global')).code).toBe(0)
    expect((await config('use', 'ci')).code).toBe(2)
  })

  test('a changed endpoint does not inherit the token of the old one', async () => {
    await config('set', 'ci', '--endpoint', 'http://old', '--token', 'api-secret', '--global')
    await config('set', 'ci', '--endpoint', 'http://new', '--global')
    expect(readFileSync(join(dir, 'config', 'kobe', 'config.json'), 'utf8')).not.toContain('secret')
  })

  test('export and import carry targets from one machine to another', async () => {
    await config('set', 'ci', '--endpoint', 'http://x', '--token', 't', '--global')
    await config('export', 'out.json')
    expect(statSync(join(dir, 'out.json')).mode & 0o777).toBe(0o600)
    rmSync(join(dir, 'config'), { recursive: true })
    expect((await config('import', 'out.json')).stdout).toContain('1 target imported')
    expect((await config('list')).stdout).toContain('http://x')
  })
})

test('status with a token that is not accepted still says what the endpoint is', async () => {
  answers['GET /v1/status'] = json(200, { version: '1.2.3', auth: { methods: [], sessions: [] }, pools: [] })
  answers['GET /v1/pools'] = json(401, { error: 'Unauthorized' })
  answers['GET /v1/leases'] = json(401, { error: 'Unauthorized' })
  const { code, stdout, stderr } = await kobe('status')
  expect(code).toBe(3)
  expect(stdout).toMatch(/Version +1\.2\.3/)
  expect(stderr).toContain('kobe: Unauthorized')
})
