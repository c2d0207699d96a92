import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { startWorldHost } from '../../support/harness/operator-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

describe.runIf(needs('kubectl'))('kobe down --purge', () => {
  test('warns of what stays on an external host, and its advice removes that', async () => {
    await using cleanup = new AsyncDisposableStack()
    const server = cleanup.adopt(await startWorldHost(), (it) => it.stop())
    const hostKubeconfig = join(cleanup.adopt(createTestKobe(), (it) => it.dispose()).dir, 'host.yaml')
    writeFileSync(hostKubeconfig, server.kubeconfig)
    const kobe = cleanup.adopt(createTestKobe({ hostKubeconfig }), (it) => it.dispose())
    const host = (...args: string[]) => kubectl(hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
    const objects = () => host('get', 'clusterleases,clusterpools,clusterinstances', '-o=name')
    await kobe.up()
    const { id } = await kobe.json<{ id: string }>('lease', 'ci-small')

    expect(await kobe.cli('down')).toMatchObject({ code: 0, stderr: expect.not.stringContaining('warning') })
    expect(await kobe.cli('down', '--purge')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('pools and leases are still there'),
    })
    expect(await host('get', 'kobe', '-A')).toContain(id)
    await host('get', 'accesspolicy/local-admin', 'secret/kobe-local-admin')

    await kobe.up()
    await host('delete', 'clusterleases,clusterpools', '--all')
    await expect.poll(objects, { timeout: 30_000 }).toBe('')
  })
})
