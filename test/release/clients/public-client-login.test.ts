/** The published command line client logs in to our server, with an SSH key and with OIDC. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { KOBECTL_VERSION, kobectlPath } from '../../../scripts/assets/kobectl.ts'
import { opensshProgram } from '../../../scripts/assets/openssh.ts'
import { examplePolicy } from '../../support/fixtures/login-policies.ts'
import { createSshKey } from '../../support/fixtures/ssh-keys.ts'
import { type LoginServer, startLoginServer } from '../../support/harness/login-server.ts'
import { needs } from '../../support/needs.ts'
import { eventually, ok, run, start } from '../../support/run.ts'

const CLIENT = kobectlPath()!

describe.runIf(needs('kobectl', 'kubectl', 'openssh'))(`the published client ${KOBECTL_VERSION}`, () => {
  let server: LoginServer
  beforeAll(async () => {
    server = await startLoginServer()
    await server.add(examplePolicy('people', { issuer: server.issuer.url }))
  })
  afterAll(() => server[Symbol.asyncDispose]())

  function newUser(name: string, auth: string) {
    const home = join(server.kobe.dir, name)
    for (const folder of ['.config/kobe', '.ssh', 'bin']) mkdirSync(join(home, folder), { recursive: true })
    const config = { current_target: 'ours', targets: { ours: { endpoint: server.endpoint, auth } } }
    writeFileSync(join(home, '.config/kobe/config.json'), JSON.stringify(config))
    writeFileSync(join(home, 'bin/xdg-open'), '#!/bin/sh\necho "$1" > "$HOME/opened"\n', { mode: 0o755 })
    const PATH = [join(home, 'bin'), process.env['PATH']].join(delimiter)
    const env = {
      HOME: home,
      XDG_CONFIG_HOME: join(home, '.config'),
      NO_COLOR: '1',
      PATH,
      SSH_AUTH_SOCK: join(home, 'agent'),
    }
    return { home, options: { cwd: home, env } }
  }

  async function leaseAs(identity: string, { options }: ReturnType<typeof newUser>): Promise<void> {
    const json = async (...args: string[]) => JSON.parse(await ok(CLIENT, [...args, '-o', 'json'], options))
    const { id } = await json('lease', 'ci-small', '--ttl', '30m')
    expect((await json('status')).leases).toMatchObject([{ id, phase: 'Bound' }])
    const all = await server.admin.call('listLeases', { query: { all: 'true' } })
    expect(all.find((lease) => lease.id === id)).toMatchObject({ requester: identity })
    expect(await json('extend', id, '--ttl', '15m')).toMatchObject({ leaseId: id })
    expect(await json('release', id)).toMatchObject({ status: 'released' })
  }

  test('leases, extends and releases with a key of the SSH agent', async () => {
    const user = newUser('grace', 'ssh')
    const key = await createSshKey(join(user.home, '.ssh', 'id_ed25519'), 'grace')
    await server.add(examplePolicy('ssh', { authorizedKeys: [key.publicKey] }))
    const agent = start(opensshProgram('ssh-agent')!, ['-D', '-a', user.options.env.SSH_AUTH_SOCK])
    onTestFinished(() => {
      agent.child.kill()
    })
    await eventually('the agent takes the key', 30_000, () => ok(opensshProgram('ssh-add')!, [key.path], user.options))
    // On first use it asks whether to trust the server's audience.
    await ok(CLIENT, ['status'], { ...user.options, input: 'y\n' })
    await leaseAs('grace', user)
  })

  test.each(['login --device', 'login'])('does the same after `%s`, until `logout`', async (command) => {
    const user = newUser(`ada-${command.length}`, 'oidc')
    const login = start(CLIENT, command.split(' '), user.options)
    onTestFinished(() => {
      login.child.kill()
    })
    const opened = join(user.home, 'opened')
    const url = await eventually('it shows or opens an address', 60_000, async () => {
      if (login.child.exitCode !== null) throw new Error(login.output())
      return /^ *(http\S+)\n/m.exec(existsSync(opened) ? readFileSync(opened, 'utf8') : login.output())?.[1]
    })
    await server.issuer.visit(url, 'ada')
    expect(await login.exited, login.output()).toBe(0)
    await leaseAs('ada@example.com', user)
    await ok(CLIENT, ['logout'], user.options)
    expect((await run(CLIENT, ['lease', 'ci-small', '-o', 'json'], user.options)).stdout).toContain('login is required')
  })
})
