/** A job whose cluster is lost fails and says why, with the real CLI and the client of programs. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { leaseCluster } from '../../../src/client/index.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shell } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, NODE, ROOT, start } from '../../support/run.ts'

const LOST = /why: .*is lost: its files are gone/

describe.runIf(needs('kubectl'))('the verdict of a job', () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
  })
  afterAll(() => kobe.dispose())

  const folderOf = (cluster: string) => join(kobe.stateDir, 'members', cluster)
  const pidOf = (cluster: string): number =>
    JSON.parse(readFileSync(join(folderOf(cluster), 'ready.json'), 'utf8')).process.pid
  const lose = (cluster: string) => rmSync(folderOf(cluster), { recursive: true, maxRetries: 5 })

  /** The script has begun when this returns. SIGUSR1 makes it exit with 0. */
  async function startJob(script: string, ...flags: string[]) {
    const command = ['sh', '-c', `trap 'exit 0' USR1; echo "job $KOBE_LEASE_ID $KOBE_CLUSTER $$"; ${script}`]
    const args = [join(ROOT, 'bin', 'kobe.js'), 'with-lease', 'ci-small', ...flags, '--', ...command]
    const job = start(NODE, args, { cwd: kobe.dir, env: kobe.env })
    const [, id = '', cluster = '', pid = ''] = await eventually(
      'the job begins',
      90_000,
      async () => /^job (\S+) (\S+) (\d+)$/m.exec(job.output()) ?? false,
    )
    return { ...job, id, cluster, shellPid: Number(pid) }
  }

  test("is the command's own while the cluster lives", async () => {
    expect((await shell(kobe, 'kobe with-lease ci-small -- kubectl get ns')).code).toBe(0)
    expect((await shell(kobe, "kobe with-lease ci-small -- sh -c 'exit 3'")).code).toBe(3)
  })

  test('is 125 with the cause when the cluster is lost, although the command handles SIGTERM and exits with 0', async () => {
    const job = await startJob('trap "echo stopped; exit 0" TERM; sleep 400 & wait', '--idle-timeout', '1h')
    lose(job.cluster)
    expect(await job.exited).toBe(125)
    expect(job.output()).toMatch(LOST)
    expect(job.output()).toMatch(/^stopped$/m)
    expect(job.output()).not.toContain('released')
    expect((await kobe.cli('list')).stderr).toMatch(new RegExp(`${job.id} has ended: .*is lost`))
  })

  test('is 125 when the command ends with 0 right after the loss', async () => {
    const job = await startJob('while :; do sleep 0.05; done')
    const pid = pidOf(job.cluster)
    lose(job.cluster)
    process.kill(pid, 'SIGKILL')
    process.kill(job.shellPid, 'SIGUSR1')
    expect(await job.exited).toBe(125)
    expect(job.output()).toMatch(LOST)
  })

  test('is 125 when the lease is released elsewhere, and a command that ignores SIGTERM is killed', async () => {
    const job = await startJob('trap "" TERM; sleep 400', '--grace-period', '1s')
    await kobe.cliOk('release', job.id)
    expect(await job.exited).toBe(125)
    expect(job.output()).toMatch(/the cluster is gone\n {2}why: .*released/is)
    expect(job.output()).toContain('killing sh and its subprocesses')
  })

  test('is 125 when the cluster hangs, which is reported while the command runs', async () => {
    const job = await startJob('while :; do sleep 0.05; done')
    const pid = pidOf(job.cluster)
    process.kill(pid, 'SIGSTOP')
    try {
      await eventually('the hang is reported', 60_000, async () => job.output().includes('is not ready'))
      process.kill(job.shellPid, 'SIGUSR1')
      expect(await job.exited).toBe(125)
      expect(job.output()).toMatch(/kobe: the cluster of \S+ is not ready\n {2}why: .+\n$/)
    } finally {
      await shell(kobe, `kill -CONT ${pid}`)
    }
  })

  test("reaches a program through the cluster's signal, and its scope rejects", async () => {
    const { endpoint, token } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    const scope = async () => {
      await using cluster = await leaseCluster({ pool: 'ci-small', endpoint, token })
      lose(cluster.clusterName)
      await eventually('the signal aborts', 60_000, async () => cluster.signal.aborted)
    }
    await expect(scope()).rejects.toMatchObject({ code: 'ended', why: expect.stringContaining('is lost') })
  })
})
