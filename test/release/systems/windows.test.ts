/** The client commands of the built package, on the Node.js of Windows under Wine. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { npmPackageDir } from '../../../scripts/assets/npm-tarball.ts'
import { WINDOWS_NODE } from '../../../scripts/assets/other-systems.ts'
import { bundlePackage } from '../../../scripts/bundle/bundle-package.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, ROOT } from '../../support/run.ts'

describe.runIf(needs('kubectl', 'own-network', 'windows-node'))('on Windows', { timeout: 300_000 }, () => {
  const [server, user] = [createTestKobe(), createTestKobe()]
  const env: Record<string, string> = { WINEDEBUG: '-all', WINEDLLOVERRIDES: 'mscoree,mshtml=', SHELL: '', DISPLAY: '' }

  /** Node.js cannot use the pipes of Linux as its standard streams. */
  async function kobe(args: string) {
    const node = join(npmPackageDir(WINDOWS_NODE), 'bin', 'node.exe')
    const { code } = await shell(user, `wine '${node}' node_modules/kobe/dist/main.js ${args} <in >out 2>&1`, env)
    return { code, output: readFileSync(join(user.dir, 'out'), 'utf8') }
  }

  beforeAll(async () => {
    await Promise.all([server.up(), installPackage(user.dir)])
    // Wine runs only an older Node.js, so the test bundles the code for that one and bypasses the launcher's check.
    await bundlePackage(ROOT, join(user.dir, 'node_modules', 'kobe', 'dist'), `node${WINDOWS_NODE.version}`)
    const { endpoint, token } = JSON.parse(readFileSync(join(server.stateDir, 'client.json'), 'utf8'))
    Object.assign(env, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
    await shellOk(user, 'touch in; wine winecfg -v win10 >/dev/null 2>&1', env)
  }, 600_000)
  afterAll(async () => {
    await shell(user, 'wineserver --kill; wineserver --wait', env)
    await Promise.all([server.dispose(), user.dispose()])
  })

  test('a lease is taken, listed, extended and released', async () => {
    const leased = await kobe('lease ci-small --name mine --kubeconfig lease.yaml')
    expect(leased).toMatchObject({ code: 0, output: expect.stringContaining('$env:KUBECONFIG') })
    expect(await kubectl(join(user.dir, 'lease.yaml'), ['get', 'namespace', 'default'])).toContain('Active')
    expect(await kobe('list')).toMatchObject({ code: 0, output: expect.stringContaining('mine') })
    for (const command of ['status', 'doctor', 'extend mine --ttl 10m', 'release mine'])
      expect(await kobe(command)).toMatchObject({ code: 0 })
    expect(existsSync(join(user.dir, 'lease.yaml'))).toBe(false)
  })

  test('with-lease runs a batch file, and returns its exit code', async () => {
    writeFileSync(join(user.dir, 'job.cmd'), '@if exist "%KUBECONFIG%" echo has %KOBE_LEASE_ID%\r\n@exit /b 7\r\n')
    const result = await kobe('with-lease ci-small -- job.cmd')
    expect(result).toMatchObject({ code: 7, output: expect.stringMatching(/has lease-[\s\S]*released/) })
  })

  test('a server is refused, with the advice to use WSL', async () => {
    expect(await kobe('up')).toMatchObject({ code: 1, output: expect.stringContaining('WSL') })
  })
})
