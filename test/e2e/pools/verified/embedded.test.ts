/** Receipts, quarantine and the audit log as a user of `kobe up` meets them. */
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { CleanupResult } from '../../../../src/client/wait-for-receipt.ts'
import { createTestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { kubectl } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const POLL = { timeout: 60_000, interval: 200 }

describe.runIf(needs('kubectl'))('VerifiedDestroy with embedded members', () => {
  let kobe: ReturnType<typeof createTestKobe>
  beforeAll(async () => {
    kobe = createTestKobe()
    Object.assign(kobe.env, { KOBE_LOG_LEVEL: 'error', KOBE_AUDIT_LOG: 'audit.log' })
    await kobe.up()
  })
  afterAll(() => kobe.dispose())

  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args])
  const lease = (...flags: string[]) =>
    kobe.json<{ id: string; cluster_name: string; kubeconfigPath: string }>('lease', 'ci-small', ...flags)
  const folderOf = (member: string) => join(kobe.stateDir, 'members', member)
  const pidOf = (member: string): number =>
    JSON.parse(readFileSync(join(folderOf(member), 'ready.json'), 'utf8')).process.pid
  const auditLog = () => readFileSync(join(kobe.dir, 'audit.log'), 'utf8')
  const auditOf = (id: string) =>
    auditLog()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .filter((line) => line.lease === id)

  test('the receipt covers a restarted process, and the audit log tells the story without a secret', async () => {
    const { id, cluster_name: member, kubeconfigPath } = await lease('--verified')
    const token = /token: "?(\w+)/.exec(readFileSync(kubeconfigPath, 'utf8'))![1]
    const pids = [pidOf(member)]
    process.kill(pids[0]!, 'SIGKILL')
    await expect.poll(() => kubectl(kubeconfigPath, ['get', 'ns', '-l', '!private']), POLL).toContain('default')
    pids.push(pidOf(member))
    await kobe.cliOk('extend', id, '--ttl', '5m')
    expect((await kobe.cli('receipt', id, '--ack')).code).toBe(12)
    await kobe.cliOk('release', id)
    say('$ kobe receipt --wait', await kobe.cliOk('receipt', '--wait'))
    const { checks } = (await kobe.json<CleanupResult>('receipt', id, '--ack')).receipt!
    expect(checks.map(({ subject }) => subject)).toEqual([
      'process',
      'port',
      'files',
      'process',
      'survivors',
      'kubeconfigSecret',
      'connectTokenSecret',
    ])
    expect(checks.filter(({ subject }) => subject === 'process').map(({ name }) => Number(name))).toEqual(pids)
    expect(existsSync(folderOf(member))).toBe(false)
    await host('wait', `clusterlease/${id}`, '--for=delete')
    const events = [
      'lease.create',
      'lease.bound',
      'connect',
      'lease.extend',
      'lease.release',
      'lease.ended',
      'cleanup.verified',
      'receipt.acknowledge',
    ]
    expect(new Set(auditOf(id).map(({ audit, identity }) => `${audit} ${identity}`))).toEqual(
      new Set(events.map((event) => `${event} local-admin`)),
    )
    const admin = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8')).token
    for (const secret of [token, admin, 'private']) expect(auditLog()).not.toContain(secret)
  })

  test('with-lease --receipt saves the proof and keeps the exit code; --ensure never downgrades', async () => {
    expect((await kobe.cli('with-lease', 'ci-small', '--receipt', 'proof.json', '--', 'sh', '-c', 'exit 3')).code).toBe(
      3,
    )
    expect(JSON.parse(readFileSync(join(kobe.dir, 'proof.json'), 'utf8')).state).toBe('verified')
    await lease('--name', 'plain')
    await expect(lease('--name', 'plain', '--ensure', '--verified')).rejects.toThrow('was leased without --verified')
    await expect(lease('--verified', '--diagnostics')).rejects.toThrow('diagnostics keep a copy')
  })

  test('a copy of the files quarantines the member; a release needs a reason and is audited', async () => {
    await host('patch', 'clusterpool', 'ci-small', '--type=merge', '-p={"spec":{"cleanupTimeout":"2s"}}')
    const { id, cluster_name: member } = await lease('--verified')
    cpSync(folderOf(member), folderOf('copy'), { recursive: true })
    await kobe.cliOk('release', id)
    await expect.poll(() => kobe.cliOk('quarantine', 'list'), POLL).toContain(member)
    // On a busy machine, the process may still be ending at the deadline. The findings change only with the next attempt.
    const afterRetry = () => kobe.cli('quarantine', 'retry', member).then(() => kobe.cliOk('quarantine', 'list'))
    await expect.poll(afterRetry, POLL).toMatch(/\ds +still_present +Directory .*copy: still exists/)
    await expect.poll(() => kobe.cliOk('pools'), POLL).toContain('Quarantined')
    expect(await kobe.cliOk('status', '-o', 'wide')).toMatch(
      /could not be verified: .+\n.*`kobe quarantine retry pool-/,
    )
    expect((await kobe.cli('receipt', id, '--ack')).stderr).toContain('not final')
    expect((await kobe.cli('quarantine', 'release', member)).stderr).toContain('needs a reason')
    await kobe.cliOk('quarantine', 'release', member, '--reason', 'kept for OPS-412')
    const abandoned = { reason: 'kept for OPS-412', by: 'local-admin/local-admin' }
    expect(auditOf(id).find(({ audit }) => audit === 'cleanup.abandoned').receipt).toMatchObject({
      outcome: 'quarantined',
      abandoned,
    })
    expect(auditOf(id).find(({ audit }) => audit === 'quarantine.release')).toMatchObject({
      identity: 'local-admin',
      reason: abandoned.reason,
    })
    expect(await kobe.cli('receipt', id, '--ack')).toMatchObject({
      code: 12,
      stdout: expect.stringContaining('OPS-412'),
    })
    await host('wait', `clusterlease/${id}`, '--for=delete')
    await expect.poll(() => kobe.cliOk('pools'), POLL).toContain('Healthy')
  })
})
