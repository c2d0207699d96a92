/** `kobe with-lease --local`, as a CI job in an empty folder uses it. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shell, TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, NODE, ROOT, start } from '../../support/run.ts'

type Job = TestKobe & { readonly temporary: string }

async function inEmptyFolder(use: (job: Job) => Promise<void>): Promise<void> {
  const kobe = createTestKobe()
  const temporary = join(kobe.dir, 'tmp')
  mkdirSync(temporary)
  try {
    await use({ ...kobe, temporary, env: { ...kobe.env, TMPDIR: temporary } })
  } finally {
    await kobe.dispose()
  }
}

/** The command prints its PID, and then waits. */
async function startWaitingJob({ dir, env }: Job) {
  const script = 'echo "job $$ started"; exec sleep 600'
  const args = [join(ROOT, 'bin', 'kobe.js'), 'with-lease', '--local', '--', 'sh', '-c', script]
  const running = start(NODE, args, { cwd: dir, env: { ...env, PATH: TOOL_PATH } })
  const line = /job (\d+) started/
  const [, pid] = await eventually('the job starts', 120_000, async () => line.exec(running.output()) ?? false)
  return { running, pid: Number(pid) }
}

function childrenOf(pid: number): number[] {
  const parentOf = (name: string) => {
    try {
      return /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${name}/status`, 'utf8'))?.[1]
    } catch {
      return undefined
    }
  }
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && parentOf(name) === String(pid))
    .map(Number)
}

test.runIf(needs('kubectl'))('installs a chart on Ready nodes, and leaves no file behind', { timeout: 240_000 }, () =>
  inEmptyFolder(async (job) => {
    const script = 'kubectl wait --for=condition=Ready node --all && helm create web && helm install web ./web --wait'
    const result = await shell(job, `kobe with-lease --local -- sh -c '${script}'`)
    expect(result, result.stderr).toMatchObject({ code: 0, stdout: expect.stringContaining('STATUS: deployed') })
    const files = readdirSync(job.dir, { recursive: true, encoding: 'utf8' })
    expect(files.filter((path) => /kobe/i.test(path))).toEqual([])
    expect(readdirSync(job.temporary)).toEqual([])
  }),
)

test('makes no member besides the one that it leases', { timeout: 240_000 }, () =>
  inEmptyFolder(async (job) => {
    // The counts of `kobe pools` may lag behind the lease. A spare member is either still planned or already listed.
    const script = 'kobe plan pool ci-small -o json && echo , && kobe explain pool ci-small -o json'
    const { stdout, stderr } = await shell(job, `kobe with-lease --local -- sh -c '${script}'`)
    const onlyMember = { members: [{ name: 'pool-ci-small-1' }] }
    expect(JSON.parse(`[${stdout}]`), stderr).toMatchObject([{ actions: [] }, onlyMember])
  }),
)

test('keeps two jobs apart, ignores any other Kobe, and returns the exit code', { timeout: 240_000 }, () =>
  inEmptyFolder(async (job) => {
    mkdirSync(job.stateDir)
    writeFileSync(join(job.stateDir, 'settings.json'), 'not ours')
    // Each job waits for the other, so both run at the same time.
    const script = (own: string, other: string) =>
      `kobe with-lease --local --name ${own} -- sh -c 'kubectl create namespace shared || exit 1
        touch ${own}; until [ -e ${other} ]; do sleep 0.1; done; kobe list -o json > ${own}.json; exit 7' || { code=$?; touch ${own}; exit $code; }`
    const elsewhere = { KOBE_ENDPOINT: 'not a URL', KOBE_TARGET: 'missing', KOBE_TOKEN: 'wrong' }
    const results = await Promise.all([
      shell(job, script('a', 'b'), elsewhere),
      shell(job, script('b', 'a'), elsewhere),
    ])
    expect(results).toMatchObject([{ code: 7 }, { code: 7 }])
    const aliases = (name: string) => readFileSync(join(job.dir, `${name}.json`), 'utf8').match(/"alias": "\w+"/g)
    expect([aliases('a'), aliases('b')]).toEqual([['"alias": "a"'], ['"alias": "b"']])
    expect(readdirSync(job.stateDir)).toEqual(['settings.json'])
    expect(readdirSync(job.temporary)).toEqual([])
  }),
)

test('takes back the leases of its command, and names a missing `--`', { timeout: 240_000 }, () =>
  inEmptyFolder(async (job) => {
    const [leased, mistyped] = await Promise.all([
      shell(job, 'kobe with-lease --local -- kobe lease ci-small --kubeconfig second'),
      shell(job, 'kobe with-lease --local kubectl get nodes'),
    ])
    expect(leased, leased.stderr).toMatchObject({ code: 0, stdout: expect.stringContaining('second') })
    expect(readdirSync(job.dir)).not.toContain('second')
    expect(mistyped).toMatchObject({ code: 125, stderr: expect.stringContaining('`--` must come before the command') })
  }),
)

test(
  'has no process beside the command, and cleans up after a signal and after a killed run',
  { timeout: 240_000 },
  () =>
    inEmptyFolder(async (job) => {
      const killed = await startWaitingJob(job)
      const folders = readdirSync(job.temporary)
      const { running, pid } = await startWaitingJob(job)
      expect(readdirSync(job.temporary)).toEqual(expect.arrayContaining(folders))
      for (const each of [killed.running.pid, killed.pid]) process.kill(each, 'SIGKILL')
      await killed.running.exited
      expect(await shell(job, 'kobe with-lease --local -- true')).toMatchObject({ code: 0 })
      const children = childrenOf(running.pid)
      running.child.kill('SIGHUP')
      expect(await running.exited).toBe(129)
      expect(children).toEqual([pid])
      expect(readdirSync(job.temporary)).toEqual([])
    }),
)
