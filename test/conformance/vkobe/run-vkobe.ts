/** Runs the Kubernetes conformance suite through leases of vkobe members, on a test cluster of two nodes. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ensureConformanceImages } from '../../../scripts/assets/conformance-images.ts'
import { ensureControlPlaneImages } from '../../../scripts/assets/control-plane-images.ts'
import { ensureKubectl } from '../../../scripts/assets/kubectl.ts'
import { ensureE2eSuite } from '../../../scripts/assets/kubernetes-from-source.ts'
import { whyNoCluster, whyNotOnGivenCluster } from '../../../scripts/cluster/clusters.ts'
import { ON_DEMAND, startVkobeWorld, type VkobeWorld } from '../../support/harness/vkobe/world.ts'
import { ROOT } from '../../support/run.ts'
import { listSpecs, runSpecs, type SpecResult, type Target } from '../upstream/e2e-suite.ts'
import { EXCEPTIONS } from './exceptions.ts'
import { HOST_GUARD } from './host-guard.ts'
import { type Lane, lanesOf } from './lanes.ts'
import {
  isAsExpected,
  isStarted,
  judge,
  type Recorded,
  SPEC_COUNT,
  SUBJECTS,
  type Subject,
  specsOf,
} from './verdict.ts'

const OPTIONS = {
  'control-plane': { type: 'string', default: 'embedded' },
  focus: { type: 'string', default: '' },
  resume: { type: 'boolean', default: false },
} as const

const QUOTA = { services: '250', 'services.nodeports': '20' }
/**
 * Three serial specs make 100 pods only to see them collected, which would stall a small machine. Another needs 15 to run.
 * The spec on endpoint latency makes 201 Services, beside those that earlier specs have left and the host has not removed yet.
 */
const QUOTAS = { shared: QUOTA, serial: { ...QUOTA, pods: '15', services: '450' }, listed: QUOTA }

/** With their usual small requests, the members would get no more of a busy node than any of their pods. */
const CPU = { shared: '600m', serial: '500m', listed: '20m' }

interface Run extends Omit<Target, 'kubeconfig'> {
  readonly subject: Subject
  readonly record: (result: SpecResult) => void
}

/** Returns the exit code. */
export async function runVkobe(args: string[], say: (line: string) => void): Promise<number> {
  const { values } = parseArgs({ args, options: OPTIONS })
  const subject = SUBJECTS.find((name) => name === values['control-plane'])
  if (subject === undefined) throw new Error(`--control-plane must be one of ${SUBJECTS.join(', ')}.`)
  const focus = new RegExp(values.focus)
  const program = ensurePrograms()
  const dir = join(ROOT, '.cache', 'conformance', subject)
  if (!values.resume) rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  const titles = await listSpecs({ program, kubeconfig: join(dir, 'none'), dir }, String.raw`\[Conformance\]`)
  if (titles.length !== SPEC_COUNT) throw new Error(`The suite has ${titles.length} specs instead of ${SPEC_COUNT}.`)
  const specs = specsOf(titles, EXCEPTIONS, subject).filter(({ title }) => focus.test(title))
  if (specs.length === 0) throw new Error(`No title of the ${SPEC_COUNT} specs matches ${focus}.`)

  const file = join(dir, 'results.jsonl')
  const results = readResults(file)
  const open = specs.filter((spec) => isStarted(spec, subject) && !isAsExpected(spec, results.get(spec.title)))
  const commit = execFileSync('git', ['describe', '--always', '--dirty', '--exclude=*'], { cwd: ROOT })
    .toString()
    .trim()
  const record = ({ log, ...result }: SpecResult): void => {
    appendFileSync(file, `${JSON.stringify({ ...result, commit })}\n`)
    const logFile = join(dir, `${titles.indexOf(result.title)}.log`)
    if (result.state !== 'passed') writeFileSync(logFile, log)
    const where = result.state === 'passed' ? '' : ` (${logFile})`
    say(`${result.state.padEnd(11)} ${String(result.seconds).padStart(3)} s  ${result.title}${where}`)
  }
  const stop = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stop.abort())
  say(`Running ${open.length} specs. After an interrupt, --resume runs those without the expected result.`)
  const begin = Date.now()
  if (open.length > 0) await runLanes(lanesOf(open), { program, dir, subject, record, signal: stop.signal })
  const { lines, isGood } = judge(specs, readResults(file), subject)
  say(`\nThis run took ${Math.round((Date.now() - begin) / 60_000)} min.\n${lines.join('\n')}`)
  return isGood ? 0 : 1
}

/** Returns the path of the suite. */
function ensurePrograms(): string {
  const missing = whyNoCluster() ?? whyNotOnGivenCluster()
  if (missing !== undefined) throw new Error(`The conformance run needs a test cluster of its own: ${missing}.`)
  for (const tool of [ensureKubectl(ROOT), ensureControlPlaneImages()]) {
    if (tool !== undefined && 'skipped' in tool) throw new Error(tool.skipped)
  }
  return ensureE2eSuite()
}

/** The last result of each spec. */
function readResults(file: string): Map<string, Recorded> {
  const lines = readFileSync(file, { encoding: 'utf8', flag: 'a+' }).split('\n').filter(Boolean)
  return new Map(lines.map((line): Recorded => JSON.parse(line)).map((result) => [result.title, result]))
}

async function runLanes(lanes: readonly Lane[], run: Run): Promise<void> {
  const world = await startVkobeWorld({
    nodes: 2,
    images: ensureConformanceImages(),
    settings: ['resources.requests.cpu=400m'],
  })
  try {
    await world.apply(...HOST_GUARD)
    const running: Promise<unknown>[] = []
    for (const [pool, own] of Map.groupBy(lanes, (lane) => lane.pool)) {
      const kubeconfig = await kubeconfigFor(world, pool, run.subject)
      const shares = own.map(({ titles, limitMs }) => runSpecs({ ...run, kubeconfig, limitMs }, titles, run.record))
      // A lane that breaks leaves specs without a result, which fails the run. The others go on.
      running.push(...shares.map((share) => share.catch((error) => run.signal?.aborted || console.error(error))))
      // The host is one cluster, so its serial specs must wait for the others.
      if (run.subject === 'host') await Promise.all(running)
    }
    await Promise.all(running)
    await world.report()
  } finally {
    await world.dispose()
  }
}

async function kubeconfigFor(world: VkobeWorld, pool: Lane['pool'], controlPlane: Subject): Promise<string> {
  if (controlPlane === 'host') return world.cluster.kubeconfigPath
  await world.makePool(pool, {
    ...ON_DEMAND,
    resources: { requests: { cpu: CPU[pool] } },
    vkobe: { controlPlane, quota: QUOTAS[pool] },
  })
  return (await world.lease(pool, `--name=${pool}`, '--ttl=2h')).kubeconfigPath
}
