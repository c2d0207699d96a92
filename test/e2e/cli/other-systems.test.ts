/** Kobe in a Node.js that reports another system. Scripts that record their arguments stand in for that system's programs. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../support/harness/cli-bench.ts'
import { NODE, ok, ROOT, run, start, until } from '../../support/run.ts'

const KOBE = join(ROOT, 'bin', 'kobe.js')
const ID = 'lease-aabbccddeeff'
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', kubeconfig: 'kind: Config\n' }

const as = (platform: string) =>
  `--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'${platform}'})`
const evaluate = (platform: string, module: string, code: string, env: Record<string, string> = {}) =>
  ok(NODE, [as(platform), '-e', `import(${JSON.stringify(join(ROOT, module))}).then(async (it) => ${code})`], { env })

let bench: CliBench
let env: Record<string, string>
beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/pools': json(200, [{ name: 'ci', ready: 1 }]),
    'POST /v1/leases': json(202, BOUND),
    [`GET /v1/leases/${ID}`]: json(200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
  })
  const { dir, server } = bench
  env = { HOME: dir, XDG_CONFIG_HOME: dir, PATH: dir, KOBE_ENDPOINT: server.url, KOBE_TOKEN: 'token' }
})
afterEach(() => bench[Symbol.asyncDispose]())

/** Returns a function that reads the arguments of its last call. */
function standIn(name: string, then = ''): () => string[] {
  const path = join(bench.dir, name)
  mkdirSync(join(path, '..'), { recursive: true })
  writeFileSync(path, `#!/bin/sh\nprintf '%s\\n' "$@" > '${path}.called'\n${then}\n`, { mode: 0o755 })
  return () => readFileSync(`${path}.called`, 'utf8').trimEnd().split('\n')
}

describe('on Windows', () => {
  beforeEach(() => {
    // cross-spawn splits this list at the delimiter of the real system.
    const PATHEXT = ['.exe', '.cmd'].join(delimiter)
    Object.assign(env, { comspec: join(bench.dir, 'cmd.exe'), PATHEXT, TEMP: bench.dir })
    writeFileSync(join(bench.dir, 'npm.cmd'), '@echo off\n')
  })
  const kobe = (...args: string[]) => run(NODE, [as('win32'), KOBE, ...args], { cwd: bench.dir, env })

  test.each([
    ['up', ''],
    ['down', ''],
    ['operator', ''],
    ['envtest', '-- make test'],
    ['with-lease --local', '-- npm test'],
  ])('`kobe %s` is refused in one sentence that points to WSL', async (command, rest) => {
    const { code, stderr } = await kobe(...`${command} ${rest}`.trim().split(' '))
    expect(code).not.toBe(0)
    expect(stderr).toBe(`kobe: \`kobe ${command}\` does not run on Windows, so run it in WSL\n`)
  })

  test.each([
    ["Kobe's tests", ['scripts/tests/index.ts', 'unit', 'no-such-test']],
    ['the action without an endpoint', ['action/generated/main.js']],
  ])('%s: the refusal points to WSL', async (_, [program, ...args]) => {
    const state = join(bench.dir, 'state')
    writeFileSync(state, '')
    const variables = {
      KOBE_ENDPOINT: '',
      GITHUB_ACTIONS: 'true',
      GITHUB_STATE: state,
      GITHUB_ENV: state,
      RUNNER_TEMP: bench.dir,
    }
    const result = await run(NODE, [as('win32'), join(ROOT, program!), ...args], { env: { ...env, ...variables } })
    expect(result.code).not.toBe(0)
    expect(result.stdout + result.stderr).toMatch(/not run on Windows, so .* in WSL/)
  })

  test('`kobe with-lease` finds a batch file, and runs it through cmd.exe with quoted arguments', async () => {
    const called = standIn('cmd.exe', 'exit 7')
    expect((await kobe('with-lease', 'ci', '--', 'npm', 'test', 'a & b')).code).toBe(7)
    expect(called().at(-1)).toBe(`""${join(bench.dir, 'npm.cmd')}" "test" "a & b""`)
  })

  test('`kobe with-lease` names an argument that cmd.exe cannot take, and releases the cluster', async () => {
    const result = await kobe('with-lease', 'ci', '--', 'npm', 'a\nb')
    expect(result).toMatchObject({ code: 126, stderr: expect.stringMatching(/npm cannot be run: .*line breaks/) })
    expect(bench.sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })

  test('`kobe with-lease` ends the subprocesses of its command too, and releases the cluster', async () => {
    standIn('cmd.exe', 'echo "running as $$"; exec /bin/sleep 60')
    const called = standIn('taskkill')
    const running = start(NODE, [as('win32'), KOBE, 'with-lease', 'ci', '--', 'npm', 'test'], { cwd: bench.dir, env })
    onTestFinished(() => {
      running.child.kill('SIGKILL')
    })
    const pid = await until('the command runs', () => /running as (\d+)\n/.exec(running.output())?.[1], 60_000)
    running.child.kill('SIGHUP')
    await running.exited
    expect(called()).toEqual(['/pid', pid, '/t', '/f'])
    expect(bench.sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })

  test('`kobe config edit` needs no sh', async () => {
    const called = standIn('cmd.exe')
    env['EDITOR'] = 'code --wait'
    expect((await kobe('config', 'edit')).code).toBe(0)
    expect(called().at(-1)).toContain(`code --wait "${join(bench.dir, 'kobe')}`)
  })

  test('the browser gets an address with its whole query', async () => {
    const url = 'https://login.example.com/authorize?client_id=kobe&state=1'
    // Here the backslashes of its path are part of one file name.
    env['SYSTEMROOT'] = join(bench.dir, 'Windows')
    const called = standIn(String.raw`Windows\System32\WindowsPowerShell\v1.0\powershell.exe`)
    await evaluate('win32', 'src/cli/commands/login/open-browser.ts', `it.openBrowser('${url}', {})`, env)
    expect(Buffer.from(called().at(-1)!, 'base64').toString('utf16le')).toContain(`Start '${url}'`)
  })

  test("the SSH agent is OpenSSH's, which sets no variable", async () => {
    const agent = await evaluate('win32', 'src/config.ts', 'console.log(it.readEnvironment({}).sshAgent)')
    expect(agent.trim()).toBe(String.raw`\\.\pipe\openssh-ssh-agent`)
  })
})

describe('on macOS', () => {
  const { pid } = process
  const startIn = async (TZ: string) =>
    (await ok('ps', ['-o', 'lstart=', '-p', String(pid)], { env: { TZ, LC_ALL: 'C' } })).trim().replace(/\s+/g, ' ')
  const holder = async (startTime: string) => {
    const lock = join(bench.dir, 'up.json')
    writeFileSync(lock, JSON.stringify({ pid, startTime }))
    return Number(
      await evaluate(
        'darwin',
        'src/cli/local-kobe/run-lock.ts',
        `console.log('%s', (await it.runningProcess('${lock}'))?.pid ?? 0)`,
      ),
    )
  }

  test('a process is recorded with its start in UTC', async () => {
    const code = `console.log((await it.identify(${pid})).startTime)`
    const recorded = (await evaluate('darwin', 'src/backends/embedded/processes/process-identity.ts', code)).trim()
    expect(recorded).toBe(`${await startIn('UTC0')} UTC`)
    expect(await holder(recorded)).toBe(pid)
  })

  test.each(['UTC0', 'NPT-5:45', 'HST10', 'LINT-14'])(
    'a Kobe that an earlier release started in the zone %s is found',
    async (zone) => {
      expect(await holder(await startIn(zone))).toBe(pid)
    },
  )

  test('another process with the recorded PID is not taken for Kobe', async () => {
    for (const other of [await startIn('ODD-0:00:01'), await startIn('FAR-15'), `${await startIn('CET-1')} UTC`])
      expect(await holder(other), other).toBe(0)
  })
})
