/** Runs the API machinery specs of the upstream e2e suite against leased members of `kobe up`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ensureKubectl } from '../../../scripts/assets/kubectl.ts'
import { ensureE2eSuite } from '../../../scripts/assets/kubernetes-from-source.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { kubectl, ROOT } from '../../support/run.ts'
import { listSpecs, runSpecs, type SpecResult, type Target } from './e2e-suite.ts'
import { documentedExceptions, FOCUS, judge, SKIP, SPEC_COUNT } from './verdict.ts'

export interface Options {
  /** A regular expression. Only the specs whose title matches it run. */
  readonly focus?: string
  /** Prints the log of each failed spec. */
  readonly verbose?: boolean
}

export type Say = (line: string) => void

interface Run {
  readonly program: string
  readonly focus: RegExp
  readonly say: Say
  readonly show: (result: SpecResult) => void
}

const POOL = 'ci-small'
/** Most specs only wait. Each member runs one spec at a time, which the specs marked `[Serial]` need. */
const MEMBERS = 6
const DIFFERENCES = join(ROOT, 'docs', 'reference', 'control-plane-differences.md')

/** Returns the exit code. */
export async function runUpstream(options: Options, say: Say): Promise<number> {
  const focus = new RegExp(options.focus ?? '')
  const tools = ensureKubectl(ROOT)
  if ('skipped' in tools) throw new Error(`The specs need kubectl: ${tools.skipped}`)
  const program = ensureE2eSuite()
  const kobe = createTestKobe()
  const show = ({ title, state, seconds, log }: SpecResult): void => {
    say(`${state.padEnd(7)} ${String(seconds).padStart(3)} s  ${title}`)
    if (options.verbose && state !== 'passed') say(log)
  }
  const results = await runOnMembers(kobe, { program, focus, say, show }).finally(() => kobe.dispose())
  const exceptions = documentedExceptions(readFileSync(DIFFERENCES, 'utf8'))
  const { lines, isGood } = judge(results, exceptions, options.focus !== undefined)
  say(`\n${lines.join('\n')}`)
  return isGood ? 0 : 1
}

async function runOnMembers(kobe: TestKobe, { program, focus, say, show }: Run): Promise<SpecResult[]> {
  await kobe.up()
  const lease = async (): Promise<Target> => {
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', POOL, '--fresh')
    return { program, kubeconfig: kubeconfigPath, dir: kobe.dir }
  }
  const first = await lease()
  const titles = await chooseSpecs(first, focus)
  const size = Math.min(MEMBERS, Math.ceil(titles.length / 4))
  await resizePool(kobe, size)
  const targets = [first]
  while (targets.length < size) targets.push(await lease())
  say(`Running ${titles.length} specs on ${size} leased clusters.`)
  const shareOf = (member: number): string[] => titles.filter((_, index) => index % size === member)
  // Every program must have ended before its cluster is taken away.
  const shares = targets.map((target, member) => runSpecs(target, shareOf(member), show))
  await Promise.allSettled(shares)
  return (await Promise.all(shares)).flat().sort((a, b) => a.title.localeCompare(b.title))
}

async function chooseSpecs(target: Target, focus: RegExp): Promise<string[]> {
  const all = await listSpecs(target, FOCUS, SKIP)
  if (all.length !== SPEC_COUNT) {
    throw new Error(`FOCUS and SKIP select ${all.length} specs instead of ${SPEC_COUNT}:\n${all.join('\n')}`)
  }
  const titles = all.filter((title) => focus.test(title))
  if (titles.length === 0) throw new Error(`No title of the ${SPEC_COUNT} specs matches ${focus}.`)
  return titles
}

async function resizePool({ hostKubeconfig }: TestKobe, maxClusters: number): Promise<void> {
  const patch = JSON.stringify({ spec: { size: null, scaling: { minReady: 0, maxClusters } } })
  await kubectl(hostKubeconfig, [
    'patch',
    'clusterpool',
    POOL,
    '--namespace=kobe-system',
    '--type=merge',
    '--patch',
    patch,
  ])
}
