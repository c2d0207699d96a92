/** The PATH holds only a script, so no engine of this machine is reached. The release tests use real engines. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { processEnv } from '../../../config.ts'
import { proxyFlags } from './proxies.ts'
import { findSuitableEngine } from './suitable-engine.ts'

let bin: string

beforeEach(() => {
  bin = mkdtempSync(join(tmpdir(), 'kobe-bin-'))
  vi.stubEnv('PATH', bin)
  vi.stubEnv('DOCKER_CONFIG', bin)
  for (const name of ['KOBE_CONTAINER_ENGINE', 'DOCKER_HOST', 'DOCKER_TLS_VERIFY']) vi.stubEnv(name, '')
  for (const name of Object.keys(processEnv()).filter((one) => /_proxy$/i.test(one))) vi.stubEnv(name, '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(bin, { recursive: true })
})

function installDocker({ host = 'unix:///none', ...fields }: Record<string, unknown>): void {
  const info = JSON.stringify({ OSType: 'linux', Architecture: 'x86_64', ...fields })
  const script = `#!/bin/sh\ncase "$*" in context*) echo '${host}' ;; *' info '*) echo '${info}' ;; esac`
  writeFileSync(join(bin, 'docker'), script, { mode: 0o755 })
}

test('a local Docker is recorded with its socket', async () => {
  installDocker({})
  expect(await findSuitableEngine()).toMatchObject({ engine: { name: 'docker', host: 'unix:///none' }, warnings: [] })
})

test.each([
  ['another machine', { host: 'ssh://build.invalid' }],
  ['windows/x86_64', { OSType: 'windows' }],
  ['rootless', { SecurityOptions: ['name=seccomp', 'name=rootless'] }],
])('a Docker is refused for %s', async (why, answers) => {
  installDocker(answers)
  await expect(findSuitableEngine()).rejects.toThrow(why)
})

test.each([
  ['not been tested on arm64', { Architecture: 'aarch64' }],
  ['not been tested with Docker Desktop', { OperatingSystem: 'Docker Desktop' }],
  ["cannot use the daemon's proxy", { HttpsProxy: 'http://xxxxx:xxxxx@proxy.invalid' }],
])('a Docker gets the warning: %s', async (text, answers) => {
  installDocker(answers)
  expect((await findSuitableEngine()).warnings).toMatchObject([{ message: expect.stringContaining(text) }])
})

test.each(['http://127.0.0.1:3128', 'localhost:3128', 'http://ada:secret@[::1]:3128', 'socks5://127.0.1.1'])(
  'the proxy %s is left out, with a warning that shows no login',
  async (proxy) => {
    installDocker({})
    vi.stubEnv('https_proxy', proxy)
    vi.stubEnv('http_proxy', 'http://localhost.example.invalid:3128')
    const { engine, warnings } = await findSuitableEngine()
    expect(warnings).toMatchObject([{ message: expect.stringContaining('do not get https_proxy, because') }])
    expect(JSON.stringify(warnings)).not.toContain('secret')
    expect(proxyFlags(engine, '--env')).toEqual(['--env=http_proxy'])
    expect(proxyFlags({ name: 'podman' }, '--env')).toEqual(['--http-proxy=false', '--env=http_proxy'])
  },
)

test.each(['default', 'unix:///none'])("a loopback proxy for %s in Docker's config.json is left out", async (key) => {
  installDocker({})
  const own = { httpProxy: 'http://proxy.invalid', httpsProxy: 'http://127.0.0.1:3128' }
  writeFileSync(join(bin, 'config.json'), JSON.stringify({ proxies: { default: {}, [key]: own } }))
  const { engine, warnings } = await findSuitableEngine()
  expect(warnings).toMatchObject([{ message: expect.stringContaining("the proxy in Docker's config.json") }])
  expect(proxyFlags(engine, '--env')).toEqual(['--env=HTTPS_PROXY=', '--env=https_proxy='])

  vi.stubEnv('HTTPS_PROXY', 'http://proxy.invalid')
  expect((await findSuitableEngine()).warnings).toEqual([])
  expect(proxyFlags(engine, '--env')).toEqual(['--env=HTTPS_PROXY', '--env=https_proxy='])
})

test('a missing engine and an unknown one are refused', async () => {
  await expect(findSuitableEngine()).rejects.toThrow('there is no docker or podman on the PATH')
  vi.stubEnv('KOBE_CONTAINER_ENGINE', 'rkt')
  await expect(findSuitableEngine()).rejects.toThrow('use docker or podman')
})
