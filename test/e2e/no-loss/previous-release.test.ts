/** What the previous release left in a state folder, and the kubeconfigs that it wrote, work with this one. */
import { spawnSync } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { createTestKobe, ON_REAL_HOST } from '../../support/kobe.ts'
import { eventually, hasKubectl, kubectl, NODE, ok, ROOT, start } from '../../support/run.ts'

const RELEASE = '2a887e5'
/** A shallow clone does not have it. */
const hasRelease = spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: ROOT }).status === 0

test.runIf(hasKubectl && hasRelease && !ON_REAL_HOST && process.env['KOBE_E2E_LONG'] === '1')(
  `a state folder and kubeconfigs made by ${RELEASE} keep working`,
  { timeout: 300_000 },
  async () => {
    const release = openBaseline(RELEASE)
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose().finally(release.remove))
    const options = { cwd: kobe.dir, env: kobe.env }
    const main = join(release.root, 'bin', 'kobe.js')
    const old = start(NODE, [main, 'up', '--http-port', '0', '--https-port', '0'], options)
    await eventually(
      'the old release is ready',
      120_000,
      async () => old.child.exitCode !== null || old.output().includes('Kobe is ready'),
    )
    expect(old.output()).toContain('Kobe is ready')
    const lease = JSON.parse(await ok(NODE, [main, 'lease', 'ci-small', '--idle-timeout', '1h', '-o', 'json'], options))
    const guest = (...args: string[]) => kubectl(lease.kubeconfigPath, args, options)
    await guest('create', 'configmap', 'work', '--from-literal=by=old')
    const hostKubeconfig = join(kobe.dir, 'old-host.kubeconfig')
    copyFileSync(kobe.hostKubeconfig, hostKubeconfig)
    const expectIntact = async (label: string): Promise<void> => {
      const read = () => guest('get', 'configmap', 'work', '-o', 'jsonpath={.data.by}')
      expect(await eventually('the leased cluster responds', 60_000, read)).toBe('old')
      await guest('label', 'configmap', 'work', `${label}=yes`)
      expect(await kubectl(hostKubeconfig, ['get', 'clusterlease', lease.id, '-n', 'kobe-system'], options)).toContain(
        'Bound',
      )
    }

    // First the processes of the old release are adopted, then its files are opened by new ones.
    old.child.kill('SIGKILL')
    await old.exited
    await kobe.up()
    await expectIntact('adopted')
    await kobe.cliOk('down')
    await kobe.up()
    await expectIntact('reopened')

    await kobe.cliOk('release', lease.id)
    const fresh = JSON.parse(await ok(NODE, [main, 'lease', 'ci-small', '-o', 'json'], options))
    expect(await kubectl(fresh.kubeconfigPath, ['get', 'namespaces'], options)).toContain('default')
  },
)
