/** The guide to single sign-on, against a new realm of Keycloak. */
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { judgeCommand } from '../../../scripts/assets/judges.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { expectPrinted, sectionOf } from '../../support/harness/manual.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT, run, start, until } from '../../support/run.ts'

const PASSWORD = 'only-for-this-test'
const MAPPER = { name: 'groups', protocol: 'openid-connect', protocolMapper: 'oidc-group-membership-mapper' }

describe.runIf(needs('kubectl', 'own-network', 'keycloak'))('Keycloak', { timeout: 300_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  const [server, user] = [createTestKobe(), createTestKobe()]
  const options = { cwd: user.dir, env: { ...user.env, BROWSER: 'true' } as Record<string, string> }
  const kobe = (...args: string[]) => run(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], options)
  let url: string

  const blocksUnder = (section: string) =>
    sectionOf('docs/guides/access.md', 'Let people log in with single sign-on')
      .filter(({ subheading }) => subheading === section)
      .map((block) => ({
        ...block,
        lines: block.lines.map((line) => line.replace('https://login.example.com', `${url}/realms/team`)),
      }))
  const follow = (section: string, env = {}) =>
    followGuide(blocksUnder(section), { cwd: user.dir, env: { ...options.env, PATH: TOOL_PATH, ...env } })

  /** Returns the path of what it has created. */
  async function administer(method: string, path: string, body: object): Promise<string> {
    const login = { client_id: 'admin-cli', grant_type: 'password', username: 'admin', password: PASSWORD }
    const form = { method: 'POST', body: new URLSearchParams(login) }
    const session = await (await fetch(`${url}/realms/master/protocol/openid-connect/token`, form)).json()
    const headers = { authorization: `Bearer ${Object(session).access_token}`, 'content-type': 'application/json' }
    const response = await fetch(`${url}/admin/realms${path}`, { method, headers, body: JSON.stringify(body) })
    expect(response.ok, await response.text()).toBe(true)
    return response.headers.get('location')?.split('/admin/realms')[1] ?? ''
  }

  async function logIn() {
    const login = start(NODE, [join(ROOT, 'bin', 'kobe.js'), 'login'], options)
    const address = () => /^ {2}(http\S+)\n/m.exec(login.output())?.[1]
    await until('it prints an address', () => address() ?? login.child.exitCode !== null)
    const page = await fetch(address() ?? expect.fail(login.output()))
    const action = /action="([^"]+)"/.exec(await page.text())![1]!.replaceAll('&amp;', '&')
    const cookies = page.headers.getSetCookie().map((cookie) => cookie.split(';')[0])
    const body = new URLSearchParams({ username: 'ada', password: PASSWORD })
    await fetch(action, { method: 'POST', headers: { cookie: cookies.join('; ') }, body })
    return { code: await login.exited, output: login.output() }
  }

  beforeAll(async () => {
    for (const each of [server, user]) cleanup.defer(() => each.dispose())
    const [port] = await freePorts()
    url = `http://127.0.0.1:${port}`
    const home = join(server.dir, 'keycloak')
    cpSync(dirname(dirname(judgeCommand('keycloak')![0])), home, { recursive: true })
    const flags = [`--http-port=${port}`, '--http-enabled=true', '--hostname-strict=false', '--cache=local']
    const keycloak = start(join(home, 'bin', 'kc.sh'), ['start', '--optimized', ...flags], {
      env: {
        HOME: home,
        JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true',
        DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${home}/none`,
        KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
        KC_BOOTSTRAP_ADMIN_PASSWORD: PASSWORD,
      },
    })
    cleanup.defer(async () => {
      // The script passes this signal on to Java.
      keycloak.child.kill('SIGTERM')
      await keycloak.exited
    })
    await server.up(['--no-pool'])
    options.env['KOBE_ENDPOINT'] = JSON.parse(readFileSync(join(server.stateDir, 'client.json'), 'utf8')).endpoint
    const isUp = async () => keycloak.child.exitCode !== null || (await fetch(`${url}/realms/master`)).ok
    await until('Keycloak answers', isUp, 600_000)
    expect(keycloak.child.exitCode, keycloak.output()).toBeNull()
  }, 900_000)
  afterAll(() => cleanup.disposeAsync())

  test('a refused login names each missing step, and the login then works, is renewed and ends', async () => {
    await administer('POST', '', { realm: 'team', enabled: true })
    await administer('POST', '/team/groups', { name: 'developers' })
    const client = await administer('POST', '/team/clients', {
      clientId: 'kobe-cli',
      publicClient: true,
      redirectUris: ['http://localhost:8329/callback'],
      attributes: { 'pkce.code.challenge.method': 'S256' },
    })
    const person = { username: 'ada', email: 'ada@example.com', firstName: 'Ada', lastName: 'L', enabled: true }
    const credentials = [{ type: 'password', value: PASSWORD }]
    const ada = await administer('POST', '/team/users', { ...person, groups: ['developers'], credentials })
    await follow('Apply a policy', { KUBECONFIG: server.hostKubeconfig })
    const status = async () => await (await fetch(`${options.env['KOBE_ENDPOINT']}/.well-known/kunobi-auth`)).text()
    await until('Kobe offers the login', async () => (await status()).includes('kobe-cli'))
    const refusal = (words: RegExp) => ({ code: 3, output: expect.stringMatching(words) })

    expect(await logIn()).toEqual(refusal(/`groups` is missing/))
    const config = { 'claim.name': 'groups', 'id.token.claim': 'true', 'full.path': 'true' }
    const mapper = await administer('POST', `${client}/protocol-mappers/models`, { ...MAPPER, config })
    expect(await logIn()).toEqual(refusal(/`groups` is \["\/developers"\]/))
    const id = mapper.split('/').at(-1)
    await administer('PUT', mapper, { ...MAPPER, id, config: { ...config, 'full.path': 'false' } })
    expect(await logIn()).toEqual(refusal(/`email` is not verified/))
    await administer('PUT', ada, { ...person, emailVerified: true })
    const { code, output } = await logIn()
    expect(code, output).toBe(0)
    expectPrinted(blocksUnder('Log in')[0]!, output)

    const [file = ''] = globSync(join(user.dir, '.config/kobe/logins/*.json'))
    const stored = () => JSON.parse(readFileSync(file, 'utf8'))
    const first = stored()
    writeFileSync(file, JSON.stringify({ ...first, renewAt: 0 }))
    await follow('Check that it worked')
    expect(stored().idToken).not.toBe(first.idToken)
    await follow('Log out')
    expect(await kobe('pools')).toMatchObject({ code: 3 })
  })
})
