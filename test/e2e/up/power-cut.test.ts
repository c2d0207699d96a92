/** Every process is killed, and whatever was never synced is destroyed. `kobe up` starts, and has every confirmed write. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { isAlive, signalProcess } from '../../../src/backends/embedded/processes/process-identity.ts'
import { createTestKobe, ON_REAL_HOST } from '../../support/harness/kobe.ts'
import { poolSettled } from '../../support/harness/pool-settled.ts'
import { observeSyncs } from '../../support/harness/power-cut.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'

async function killApiServers(stateDir: string): Promise<void> {
  const files = readdirSync(stateDir, { recursive: true, encoding: 'utf8' })
  for (const file of files.filter((path) => basename(path) === 'ready.json')) {
    const identity = JSON.parse(readFileSync(join(stateDir, file), 'utf8')).process
    await signalProcess(identity, 'SIGKILL')
    await eventually(`the process of ${file} has ended`, 30_000, async () => !(await isAlive(identity)))
  }
}

describe.runIf(needs('kubectl') && process.platform === 'linux' && !ON_REAL_HOST)('a power cut', () => {
  test.each([
    ['empties the files that were not synced', false],
    ['also loses the names that were not synced', true],
  ])('that %s costs no confirmed write', async (_title, losesNames) => {
    const power = observeSyncs()
    const kobe = createTestKobe()
    onTestFinished(async () => {
      await kobe.dispose()
      power[Symbol.dispose]()
    })
    Object.assign(kobe.env, power.env)
    const first = await kobe.up()
    const lease = await kobe.json<{ id: string; kubeconfigPath: string }>('lease', 'ci-small')
    const kubeconfigs = [kobe.hostKubeconfig, lease.kubeconfigPath]
    await poolSettled(kobe, 'ci-small', { ready: 2, leased: 1 })
    for (const kubeconfig of kubeconfigs) await kubectl(kubeconfig, ['create', 'namespace', 'kept'], { env: kobe.env })

    first.child.kill('SIGKILL')
    await first.exited
    await killApiServers(kobe.stateDir)
    const harmed = power.cut(kobe.dir, { losesNames })
    say('harmed', harmed.filter((path) => !path.includes('cache')).join('\n'))
    expect(harmed).toContain(join('.kobe', 'operator.log'))

    const second = await kobe.up()
    expect(second.output()).not.toMatch(/was still running|has repaired|damage|lost its|has no CA|may not ignore/)
    for (const kubeconfig of kubeconfigs) {
      const get = () => kubectl(kubeconfig, ['get', 'namespace', 'kept', '-o', 'name'], { env: kobe.env })
      expect(await eventually(`the cluster of ${kubeconfig} has its namespace`, 40_000, get)).toBe('namespace/kept\n')
    }
    expect(await kobe.json('release', lease.id)).toMatchObject({
      status: 'released',
      removedKubeconfig: lease.kubeconfigPath,
    })
  })
})
