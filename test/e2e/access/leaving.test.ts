/** Somebody leaves while holding a lease, and the administrator of `kobe up` ends it. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type SharedServer, startSharedServer } from '../../support/harness/shared-server.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, NODE, ROOT, run, start } from '../../support/run.ts'

describe.runIf(needs('kubectl'))("somebody else's lease", { timeout: 120_000 }, () => {
  let server: SharedServer
  beforeAll(async () => {
    server = await startSharedServer()
    await server.addUser('ann')
    await server.addUser('bob')
  }, 120_000)
  afterAll(() => server?.close())

  test('outlives its policy until the administrator ends it, which cuts its watch', async () => {
    const { kobe } = server
    const { id, kubeconfigPath: written } = await server.lease('ann', '--ttl', '20h')
    // The users of this test share a home, where the administrator's release also removes the file.
    const kubeconfigPath = join(kobe.dir, 'on-anns-laptop')
    copyFileSync(written, kubeconfigPath)
    const watch = start(KUBECTL, ['--kubeconfig', kubeconfigPath, 'get', 'namespaces', '-w'], { env: kobe.env })
    await eventually('the watch is open', 30_000, async () => watch.output().includes('kube-system'))
    const events = await server.open('GET', `/v1/leases/${id}/events`, { token: 'token-of-ann' }).response
    await server.host('delete accesspolicy/ann secret/ann')
    expect(Buffer.concat(await events.toArray()).toString()).toContain('"phase":"Bound"')
    await kubectl(kubeconfigPath, ['create', 'configmap', 'still-here'], { env: kobe.env })

    expect(await kobe.cliOk('list')).not.toContain(id)
    expect(await kobe.cliOk('list', '--all-users')).toMatch(new RegExp(`${id}.*ann`))
    await kobe.cliOk('release', id, '--reason', 'left the company')

    await eventually('the watch ends', 10_000, async () => watch.child.exitCode !== null)
    const refused = await run(KUBECTL, ['--kubeconfig', kubeconfigPath, 'get', 'namespaces'], { env: kobe.env })
    expect(refused.code).not.toBe(0)
    expect(refused.stderr).toContain('ended by administrator local-admin (policy local-admin): left the company')
    expect(kobe.log()).toMatch(new RegExp(`"audit":"lease.revoke","lease":"${id}".*"identity":"local-admin"`))
  })

  test('fails the job that uses it, although the job can no longer ask the API', async () => {
    const { kobe } = server
    await server.addUser('dee')
    const words = [
      'with-lease',
      'shared',
      '--token-file',
      'dee.token',
      '--',
      'sh',
      '-c',
      'echo "$KOBE_LEASE_ID"; sleep 400',
    ]
    const job = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...words], { cwd: kobe.dir, env: kobe.env })
    const [id = ''] = await eventually('the job begins', 60_000, async () => /^lease-\w+$/m.exec(job.output()) ?? false)
    await server.host('delete accesspolicy/dee secret/dee')
    await eventually('the token is refused', 10_000, async () => (await server.as('dee', 'list')).code !== 0)
    await kobe.cliOk('release', id, '--reason', 'left the company')
    expect(await job.exited).toBe(125)
    expect(job.output()).toMatch(/the cluster is gone\n {2}why: .*left the company/)
    expect(job.output()).not.toContain('could not be released')
  })

  test('stays hidden from other users, and its holder learns who ended it', async () => {
    await server.addUser('cy')
    const { id } = await server.lease('cy')
    const [foreign, missing] = [
      await server.as('bob', 'release', id),
      await server.as('bob', 'release', 'lease-000000000000'),
    ]
    expect([foreign.code, foreign.stderr.replaceAll(id, 'lease-000000000000')]).toEqual([missing.code, missing.stderr])
    expect(foreign.stdout).toContain("or it is someone else's")
    expect((await server.as('bob', 'list', '--all-users')).stderr).toContain('under `leases`')
    expect((await server.as('cy', 'list')).stdout).toContain('Bound')

    const events = await server.open('GET', `/v1/leases/${id}/events`, { token: 'token-of-cy' }).response
    await server.kobe.cliOk('release', id)
    expect(Buffer.concat(await events.toArray()).toString()).toMatch(/ended by administrator local-admin.*event: gone/s)
    expect((await server.as('cy', 'explain', 'lease', id, '-o', 'wide')).stdout).toContain(
      'ended by administrator local-admin',
    )
  })
})
