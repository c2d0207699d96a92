/** Runs controller-runtime's own tests on real binaries and under `kobe envtest` of the built package, and compares them spec by spec. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { ENVTEST_PACKAGES, ensureEnvtestSuites, suiteProgram } from '../../../scripts/assets/controller-runtime.ts'
import { assetsDir } from '../../../scripts/assets/kubernetes.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { NODE, ok, run } from '../../support/run.ts'

const STARTS = 5
/** Its cases are plain Go tests. Half of them download an old Kubernetes. */
const PLAIN_PACKAGE = 'client/apiutil'
const PLAIN_FLAGS = ['-test.v', '-test.skip=Test(LazyRestMapperProvider|ApiMachinery)/aggregatedDiscovery=false']

type Say = (line: string) => void

interface Side {
  /** The words before a test program. */
  readonly prefix: readonly string[]
  readonly passed: Set<string>
  readonly repeated: Set<string>
  readonly startSeconds: number[]
  cpuSeconds: number
}

/** Returns the exit code. Times are printed but not judged, because they depend on the machine. */
export async function runEnvtest(say: Say): Promise<number> {
  const [suites, assets] = [ensureEnvtestSuites(), assetsDir()]
  if (typeof suites !== 'string') throw new Error(suites.skipped)
  if (assets === undefined) throw new Error('no kube-apiserver and etcd: run `npm run assets`')
  const work = mkdtempSync(join(tmpdir(), 'kobe-conformance-'))
  try {
    const variables = [
      `KUBEBUILDER_ASSETS=${assets}`,
      'USE_EXISTING_CLUSTER=false',
      'KUBEBUILDER_CONTROLPLANE_START_TIMEOUT=2m',
      `TMPDIR=${work}`,
    ]
    const side = (...words: string[]): Side => ({
      prefix: [...variables, ...words],
      passed: new Set(),
      repeated: new Set(),
      startSeconds: [],
      cpuSeconds: 0,
    })
    const [real, ours] = [side(), side(NODE, await installPackage(work), 'envtest', '--')]
    for (const name of ENVTEST_PACKAGES) {
      const counts = [await runPackage(real, suites, name, work), await runPackage(ours, suites, name, work)]
      say(`${name}: ${counts[0]} pass on real binaries, ${counts[1]} on Kobe`)
    }
    for (let round = 0; round < STARTS; round += 1)
      for (const { prefix, startSeconds } of [real, ours])
        startSeconds.push(Number(await ok('env', [...prefix, join(suites, 'start')])))
    return conclude(real, ours, say)
  } finally {
    rmSync(work, { recursive: true, force: true, maxRetries: 5 })
  }
}

async function runPackage(side: Side, suites: string, name: string, work: string): Promise<number> {
  const [program, report] = [suiteProgram(suites, name), join(work, 'report.json')]
  const flags = name === PLAIN_PACKAGE ? PLAIN_FLAGS : ['-ginkgo.seed=1', `-ginkgo.json-report=${report}`]
  rmSync(report, { force: true })
  const { stdout, stderr } = await run('sh', ['-c', 'env "$@"; times', 'sh', ...side.prefix, program, ...flags], {
    cwd: dirname(program),
    timeoutMs: 900_000,
  })
  await endLeftovers(work)
  // The specs of one package share a port and do not wait for it to be closed. That ends their program without a report, on either side.
  if (!existsSync(report) && /^panic: /m.test(stderr) && !side.repeated.has(name)) {
    console.error(
      `${name} is run once more, because its program crashed under ${side.prefix.join(' ')}:\n${stderr.slice(-2000)}`,
    )
    side.repeated.add(name)
    return await runPackage(side, suites, name, work)
  }
  // `times` ends with the user and system time of all children.
  for (const [, minutes, seconds] of [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2))
    side.cpuSeconds += 60 * Number(minutes) + Number(seconds)
  const passed = existsSync(report) ? passedSpecs(report) : (stdout.match(/(?<=--- PASS: )\S+/g) ?? [])
  if (passed.length === 0) throw new Error(`no test of ${name} passed:\n${(stdout + stderr).slice(-4000)}`)
  for (const [spec, copies] of Map.groupBy(passed, String))
    for (const index of copies.keys()) side.passed.add(`${name}: ${spec} #${index + 1}`)
  return passed.length
}

/** One package leaves its real servers running. Only servers of this run keep their files in its folder. */
async function endLeftovers(work: string): Promise<void> {
  const lines = (await ok('ps', ['-eww', '-o', 'pid=,args='])).split('\n')
  const pids = lines.filter((line) => line.includes(`-dir=${work}/`)).map((line) => String(Number.parseInt(line, 10)))
  if (pids.length > 0) await run('kill', ['-KILL', ...pids])
}

interface SpecReport {
  readonly ContainerHierarchyTexts: readonly string[] | null
  readonly LeafNodeText: string
  readonly LeafNodeType: string
  readonly State: string
}

function passedSpecs(report: string): string[] {
  const specs: SpecReport[] = JSON.parse(readFileSync(report, 'utf8'))[0].SpecReports
  return specs
    .filter((spec) => spec.LeafNodeType === 'It' && spec.State === 'passed')
    .map((spec) => [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText].join(' '))
}

function conclude(real: Side, ours: Side, say: Say): number {
  const compare = (what: string, of: (side: Side) => number) =>
    say(
      `${what}: ${of(real).toFixed(2)} s on real binaries, ${of(ours).toFixed(2)} s on Kobe (${(of(ours) / of(real)).toFixed(2)})`,
    )
  const failed = [...real.passed].filter((spec) => !ours.passed.has(spec))
  for (const spec of failed) say(`fails only on Kobe: ${spec}`)
  compare('CPU time, with the test programs', ({ cpuSeconds }) => cpuSeconds)
  compare('Median start', ({ startSeconds }) => startSeconds.toSorted((a, b) => a - b)[STARTS >> 1] ?? 0)
  say(`${real.passed.size - failed.length} of ${real.passed.size}`)
  return failed.length === 0 ? 0 : 1
}
