/**
 * Every test command: `node scripts/tests/index.ts COMMAND [NAME...] [OPTION...]`. CONTRIBUTING.md lists the options.
 * It fetches the tools that the chosen files need, and ends with a line `N passed, N failed`, followed by the skips if there are any.
 * Exit code 1: something failed. Exit code 2: wrong arguments, such as a name that matches no file.
 */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { errorMessage } from '../../src/base/error-message.ts'
import { useKubernetes } from '../assets/kubernetes.ts'
import { provideTool, type ToolName } from '../assets/tools.ts'
import { useReleasedNodeImage } from '../node-image/build-inputs.ts'
import { readLastRun, saveFailed, saveFinished, saveLastRun, saveUnfinished } from './history.ts'
import { LOOPBACK_ONLY } from './loopback-only.ts'
import { beginPasses } from './passes.ts'
import { filesAndChecksIn, type Stage } from './phases.ts'
import type { Result } from './reporter.ts'
import { parseRequest, type Request } from './request.ts'
import { giveSecondChance } from './second-chance.ts'
import { onSharedCluster, sharesCluster } from './shared-cluster.ts'
import { type ToolReasons, toolsOf } from './skips.ts'
import { runStaticChecks, runVitest } from './steps.ts'
import { printChoice, summarise } from './summary.ts'
import { filesOf, QUICK_TIERS, ROOT, TIER_NAMES, type TierName } from './tiers.ts'
import { addTimes, MEASURED, noTimes, RECORD, readTimes } from './times.ts'

const LOW_PRIORITY = ['nice', '-n', '5']
const TOOLS_IN_OWN_NETWORK: readonly ToolName[] = ['cluster-api', 'karpenter', 'own-network']

const missingTools: ToolReasons = {}
const times = noTimes()

const secondsSince = (began: number): number => Math.round((performance.now() - began) / 1000)
const isClean = ({ failures, skipped }: Result): boolean => failures.length + skipped.length === 0
const hasFailed = (results: readonly Result[]): boolean => results.some(({ failures }) => failures.length > 0)

function provide(tools: readonly ToolName[]): void {
  for (const tool of tools) {
    if (tool in missingTools) continue
    const began = performance.now()
    try {
      missingTools[tool] = provideTool(tool)
    } catch (error) {
      missingTools[tool] = errorMessage(error)
    }
    if (missingTools[tool] !== undefined) console.log(`Tests that need ${tool} are skipped: ${missingTools[tool]}`)
    // A tool that was in the cache must not replace the time of its build.
    else if (secondsSince(began) > 2) times.tools[tool] = secondsSince(began)
  }
}

function reportersFor(tiers: readonly TierName[], hasNames: boolean): string[] {
  if (hasNames) return ['verbose']
  const isQuick = tiers.every((tier) => QUICK_TIERS.includes(tier))
  return isQuick ? ['minimal', join(import.meta.dirname, 'progress-reporter.ts')] : ['default']
}

/** Files that share a cluster get a run of their own. So do those that need a network namespace with only loopback. */
async function runFiles(
  tiers: readonly TierName[],
  files: readonly string[],
  { hasNames, testNamePattern, update }: Request,
  priority: readonly string[] = [],
): Promise<Result[]> {
  const args = reportersFor(tiers, hasNames).map((reporter) => `--reporter=${reporter}`)
  if (testNamePattern !== undefined) args.push(`--testNamePattern=${testNamePattern}`)
  if (update) args.push('--update=all')
  const equipped = files.filter((file) => toolsOf(file).every((tool) => missingTools[tool] === undefined))
  const sharing = equipped.filter(sharesCluster)
  const apart = equipped.filter((file) => toolsOf(file).some((tool) => TOOLS_IN_OWN_NETWORK.includes(tool)))
  const others = files.filter((file) => !sharing.includes(file) && !apart.includes(file))
  const total = tiers.flatMap(filesOf).length
  const run = async (some: readonly string[], prefix: readonly string[] = []): Promise<Result[]> =>
    some.length === 0
      ? []
      : await runVitest(tiers, some.length === total ? args : [...args, ...some], [...priority, ...prefix])
  return [
    ...(sharing.length === 0 ? [] : await onSharedCluster(sharing, (prefix) => run(sharing, prefix))),
    ...(await run(others)),
    ...(await run(apart, LOOPBACK_ONLY)),
  ]
}

function noteTimes(stage: string, results: readonly Result[], run: { seconds: number; isWhole: boolean }): void {
  for (const { name, seconds, cpuSeconds } of results.filter(isClean))
    if (cpuSeconds !== undefined) times.files[name] = [seconds, cpuSeconds]
  if (run.isWhole) times.stages[stage] = run.seconds
  const recorded = run.isWhole && readTimes(RECORD).stages[stage]
  console.log(`== ${stage} took ${run.seconds} s${recorded ? ` (recorded: ${recorded} s)` : ''}`)
}

/**
 * Returns the function that records the passes of a run. The gate records none, so that it leaves its checkout as it is. A pass on another
 * version of Kubernetes says nothing of the usual one.
 */
function beginRecording(names: readonly string[], request: Request): (results: readonly Result[]) => void {
  const recorded = request.all ? names : names.filter((name) => name.startsWith('test/release/'))
  if (recorded.length === 0 || (request.testNamePattern ?? request.kubernetes) !== undefined) return () => undefined
  const record = beginPasses(recorded)
  return (results) => {
    // A failure outside of every file, such as an unhandled error, may have come from any of them.
    if (hasFailed(results.filter(({ name }) => !names.includes(name)))) return
    record(recorded.filter((name) => results.some((result) => result.name === name && isClean(result))))
  }
}

async function runStage(stage: Stage, request: Request): Promise<Result[]> {
  const { isChosen, testNamePattern } = request
  const files = stage.files.filter(isChosen)
  const checks = Object.entries(stage.checks ?? {}).filter(([name]) => isChosen(name) && testNamePattern === undefined)
  if (files.length + checks.length === 0) return []
  const began = performance.now()
  console.log(`\n== ${stage.name} (test files: ${files.length})`)
  provide(files.flatMap(toolsOf))
  // The time of a stage with one file is already recorded as that file's.
  const isWhole = files.length > 1 && files.length === stage.files.length && testNamePattern === undefined
  const started = [...files, ...checks.map(([name]) => name)]
  const recordPasses = beginRecording(started, request)
  const results = await Promise.all([
    runFiles(stage.tiers, files, request, stage.hasLowPriority ? LOW_PRIORITY : []),
    runStaticChecks(Object.fromEntries(checks)),
  ]).then((both) => both.flat())
  recordPasses(results)
  noteTimes(stage.name, results, { seconds: secondsSince(began), isWhole })
  // A run that is interrupted later keeps what it has found.
  saveFailed(results, started)
  if (testNamePattern === undefined) saveFinished(started)
  if (!request.lag && request.kubernetes === undefined) addTimes(MEASURED, times)
  return results
}

async function runPhases(request: Request): Promise<Result[]> {
  const results: Result[] = []
  const names = filesAndChecksIn(request.phases)
  if (request.testNamePattern === undefined) saveUnfinished(names.filter(request.isChosen))
  for (const phase of request.phases) {
    results.push(...(await Promise.all(phase.map((stage) => runStage(stage, request)))).flat())
    // What `npm test` finds is cheap to fix, and would fail many of the slow tests too.
    if (phase.some(({ checks }) => checks !== undefined) && hasFailed(results)) break
  }
  return results
}

/** Repetition ends with the first run that fails, so that its log is the last one. */
async function runRepeatedly(request: Request): Promise<readonly Result[]> {
  const results: Result[] = []
  for (let run = 1; run <= request.repeat && !hasFailed(results); run++) {
    if (request.repeat > 1) console.log(`\n== run ${run} of ${request.repeat}`)
    results.push(...(await runPhases(request)))
  }
  // Whoever repeats tests or makes state lag is looking for races.
  if (request.command !== 'ci' || request.repeat > 1 || request.lag || request.failed) return results
  const tiersOf = (file: string): TierName[] => TIER_NAMES.filter((tier) => filesOf(tier).includes(file))
  const failed = results.filter(({ failures }) => failures.length > 0).map(({ name }) => name)
  const recordPasses = beginRecording(failed, request)
  const final = await giveSecondChance(results, (file) => runFiles(tiersOf(file), [file], request))
  if (!hasFailed(final)) recordPasses(final)
  return final
}

/** @throws Error if this machine cannot do what the request asks for */
function prepare(request: Request): void {
  if (request.kubernetes !== undefined) useKubernetes(request.kubernetes)
  const files = filesAndChecksIn(request.phases).filter(request.isChosen)
  if (files.some((file) => file.startsWith('test/release/'))) useReleasedNodeImage()
  const whyNoHost = request.host === 'real' ? provideTool('kubernetes') : undefined
  if (whyNoHost !== undefined) throw new Error(`--host real needs kube-apiserver and etcd: ${whyNoHost}`)
  process.env['KOBE_TEST_HOST'] = request.host
  const preload = pathToFileURL(join(ROOT, 'test', 'support', 'lag', 'preload.mjs'))
  if (request.lag) process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`
}

async function main(args: string[]): Promise<number> {
  let request: Request
  try {
    if (process.platform === 'win32') throw new Error("Kobe's tests do not run on Windows, so run them in WSL.")
    request = parseRequest(args)
    prepare(request)
  } catch (error) {
    console.error(errorMessage(error))
    return 2
  }
  if (request.list) {
    printChoice(request)
    return 0
  }
  const before = request['after-npm-test'] ? readLastRun() : { results: [], missingTools: {}, seconds: 0 }
  const results = [...before.results, ...(await runRepeatedly(request))]
  const seconds = before.seconds + performance.now() / 1000
  const run = { results, missingTools: { ...before.missingTools, ...missingTools }, seconds }
  saveLastRun(run)
  return summarise(run, request)
}

process.exitCode = await main(process.argv.slice(2))
