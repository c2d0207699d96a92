/** `kobe login` and `kobe logout`. No other file of this tier may use the fixed port of the browser's redirect. */
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { opensshProgram } from '../../../../scripts/assets/openssh.ts'
import { examplePolicy } from '../../../support/fixtures/login-policies.ts'
import { createSshKey, type TestKey } from '../../../support/fixtures/ssh-keys.ts'
import { type LoginServer, startLoginServer } from '../../../support/harness/login-server.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, KUBECTL, NODE, ok, ROOT, run, start } from '../../../support/run.ts'

const KOBE = join(ROOT, 'bin', 'kobe.js')

describe.runIf(needs('kubectl', 'openssh'))('kobe login', () => {
  let server: LoginServer
  let key: TestKey
  beforeAll(async () => {
    server = await startLoginServer()
    key = await createSshKey(join(server.kobe.dir, 'key'), 'grace')
    await server.add(examplePolicy('people', { issuer: server.issuer.url }))
    await server.add(examplePolicy('ssh', { authorizedKeys: [key.publicKey], requireSignedBody: true }))
  }, 120_000)
  afterAll(() => server[Symbol.asyncDispose]())

  function newUser(variables: Record<string, string> = {}) {
    const home = mkdtempSync(join(tmpdir(), 'kobe-user-'))
    onTestFinished(() => rmSync(home, { recursive: true }))
    const browser = join(home, 'browser')
    writeFileSync(browser, '#!/bin/sh\necho "$1" > "$HOME/opened"\n', { mode: 0o755 })
    const own = { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), BROWSER: browser, SSH_AUTH_SOCK: '' }
    const env = { ...server.kobe.env, ...own, KOBE_ENDPOINT: server.endpoint, ...variables }
    const kobe = (...args: string[]) => run(NODE, [KOBE, ...args], { cwd: home, env })
    const file = () => globSync(join(home, '.config/kobe/logins/*.json'))[0]!
    return {
      home,
      env,
      kobe,
      file,
      stored: () => JSON.parse(readFileSync(file(), 'utf8')),
      you: async () => /You:?\s+(\S+)/.exec((await kobe('status')).stdout)?.[1],
      async logIn(name: string, ...flags: string[]) {
        const running = start(NODE, [KOBE, 'login', ...flags], { cwd: home, env })
        onTestFinished(() => {
          running.child.kill()
        })
        const printed = () => /^ {2}(http\S+)\n/m.exec(running.output())?.[1]
        await eventually('it prints an address', 60_000, async () => printed() ?? running.child.exitCode !== null)
        const url = printed() ?? expect.fail(running.output())
        await server.issuer.visit(url, name)
        return { url, code: await running.exited, output: running.output() }
      },
    }
  }
  const tokenRequests = () => server.issuer.requests.filter((path) => path === '/token').length

  test('in the browser; commands at once share one renewal; logout revokes it', async () => {
    const user = newUser()
    expect(await user.kobe('pools')).toMatchObject({ code: 3, stderr: expect.stringContaining('`kobe login`') })
    const { url, code, output } = await user.logIn('ada')
    expect([code, output]).toEqual([0, expect.stringContaining('as ada@example.com')])
    expect(
      await eventually('a browser opens', 30_000, async () => readFileSync(join(user.home, 'opened'), 'utf8') || false),
    ).toBe(`${url}\n`)
    expect(statSync(user.file()).mode & 0o777).toBe(0o600)
    expect(output).not.toContain(user.stored().idToken)

    const [first, before] = [user.stored(), tokenRequests()]
    writeFileSync(user.file(), JSON.stringify({ ...first, renewAt: 0 }))
    expect(await Promise.all([user.you(), user.you()])).toEqual(['ada@example.com', 'ada@example.com'])
    expect(tokenRequests() - before).toBe(1)

    // This machine takes the token for fresh, and the server does not.
    const expired = await server.issuer.sign({ aud: 'kobe-cli', exp: 1 })
    writeFileSync(user.file(), JSON.stringify({ ...user.stored(), idToken: expired }))
    expect(await user.kobe('pools')).toMatchObject({ code: 0 })

    const [path, last] = [user.file(), user.stored()]
    expect(JSON.parse((await user.kobe('logout', '-o', 'json')).stdout)).toMatchObject({
      loggedOut: true,
      revoked: true,
    })
    expect(existsSync(path)).toBe(false)
    writeFileSync(path, JSON.stringify({ ...last, renewAt: 0 }))
    const refused = await user.kobe('pools')
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringMatching(/invalid_grant.*run `kobe login`/s) })
  })

  test('by device code; an issuer that is down is named, and does not keep anybody from logging out', async () => {
    const user = newUser()
    expect(await user.logIn('ada', '--device')).toMatchObject({ code: 0, output: expect.stringContaining('as ada@') })
    writeFileSync(user.file(), JSON.stringify({ ...user.stored(), renewAt: 0 }))
    server.issuer.state = 'down'
    onTestFinished(() => {
      server.issuer.state = 'up'
    })
    expect(await user.kobe('pools')).toMatchObject({ code: 6, stderr: expect.stringContaining(server.issuer.url) })
    server.issuer.state = 'overloaded'
    const { stderr } = await user.kobe('list')
    expect(stderr).toContain('the issuer answers with status 503')
    expect(stderr).not.toContain('private CA')
    expect(await user.kobe('logout')).toMatchObject({ code: 0, stderr: expect.stringContaining('did not revoke') })
    expect(user.file()).toBeUndefined()
  })

  test('another login revokes the refresh token that it replaces', async () => {
    const user = newUser()
    const renew = (login: object) => {
      writeFileSync(user.file(), JSON.stringify({ ...login, renewAt: 0 }))
      return user.kobe('pools')
    }
    await user.logIn('ada')
    const first = user.stored()
    await user.logIn('ada')
    expect(await renew(user.stored())).toMatchObject({ code: 0 })
    const second = user.stored()
    expect(await user.kobe('login', '--ssh-key', join(server.kobe.dir, 'key'))).toMatchObject({ code: 0 })
    for (const login of [first, second]) expect((await renew(login)).stderr).toContain('invalid_grant')
  })

  test('somebody whom no rule covers is told so, and nothing is stored', async () => {
    const user = newUser()
    expect(await user.logIn('eve')).toMatchObject({ code: 3, output: expect.stringContaining('no rule matches') })
    expect(user.file()).toBeUndefined()
  })

  test('with a key file, also for requests with a body and for waits', async () => {
    const user = newUser()
    expect(await user.kobe('login', '--ssh')).toMatchObject({ code: 3, stderr: expect.stringContaining('ssh-add') })
    const rsa = await createSshKey(join(server.kobe.dir, 'rsa'), 'grace', '-t', 'rsa', '-b', '2048')
    expect((await user.kobe('login', '--ssh-key', rsa.path)).stderr).toContain('accepts only Ed25519')
    expect((await user.kobe('login', '--ssh-key', key.path)).stdout).toContain('as grace.')
    const leased = await user.kobe('with-lease', 'ci-small', '--', KUBECTL, 'get', 'namespaces')
    expect(leased).toMatchObject({ code: 0, stdout: expect.stringContaining('kube-system') })
    writeFileSync(user.file(), '{')
    expect(await user.kobe('logout')).toMatchObject({ code: 0 })
  })

  test("with the agent's key that the server accepts; only the user's own target signs without a login", async () => {
    const socket = join(server.kobe.dir, 'agent')
    const agent = start(opensshProgram('ssh-agent')!, ['-D', '-a', socket])
    onTestFinished(() => {
      agent.child.kill()
    })
    await eventually('the agent listens', 30_000, async () => agent.output().includes('Agent pid'))
    const user = newUser({ SSH_AUTH_SOCK: socket })
    const add = ({ path }: TestKey) => ok(opensshProgram('ssh-add')!, [path], { env: user.env })
    await add(await createSshKey(join(user.home, 'ecdsa'), 'other type', '-t', 'ecdsa'))
    const stranger = await createSshKey(join(user.home, 'stranger'), 'stranger')
    await add(stranger)
    expect(await user.kobe('login', '--ssh')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining(stranger.fingerprint),
    })
    await add(key)

    const target = { endpoint: server.endpoint, auth: 'ssh', ssh_fingerprint: key.fingerprint }
    mkdirSync(join(user.home, '.config', 'kobe'), { recursive: true })
    writeFileSync(join(user.home, '.config', 'kobe', 'config.json'), JSON.stringify({ targets: { mine: target } }))
    const fields = Object.entries(target).map(([name, value]) => `${name} = "${value}"`)
    writeFileSync(join(user.home, '.kobe.toml'), ['[targets.project]', ...fields].join('\n'))
    const codes = ['mine', 'project'].map(async (name) => (await user.kobe('pools', '--target', name)).code)
    expect(await Promise.all(codes)).toEqual([0, 3])

    expect((await user.kobe('login', '--ssh')).stdout).toContain('as grace.')
    expect(await user.kobe('pools', '--target', 'project')).toMatchObject({ code: 0 })
  })
})
