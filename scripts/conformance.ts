/**
 * Compares the embedded control plane with the recorded answers of a real kube-apiserver.
 * `npm run conformance [-- --record] [-- scenario...]`; `--record` needs the version that is recorded
 * (`npm run assets -- source`), or for the scenario `leased` a machine that can run the real test cluster.
 * `manifests` names the survey of mutated manifests; it and the scenarios `fromInstalledRelease` need only `npm run assets`.
 * `npm run conformance -- upstream [--focus REGEXP] [--verbose]` runs the upstream e2e suite instead, and `envtest` the tests of
 * controller-runtime. `updates` names the survey of changed fields, `rules` that of validation rules, `schemas` that of generated CRDs,
 * and `preconditions` that of PUTs to absent or replaced objects.
 * `npm run conformance -- network-policies [--focus REGEXP] [--verbose]` runs that suite's specs for NetworkPolicies on real pods.
 * `npm run conformance -- vkobe [--control-plane embedded|upstream|host] [--resume] [--focus REGEXP]` runs the conformance suite.
 * `npm run conformance -- controllers [--record] [scenario...]` compares the workload controllers with kube-controller-manager.
 * `npm run conformance -- pod-starts [--record [name...]]` compares which pods start on a strict member and on real kubelets.
 */

import { parseArgs } from 'node:util'
import {
  compareScenario,
  type ExpectedDifference,
  readExpectedDifferences,
  surprises,
  type Verdict,
} from '../test/conformance/compare.ts'
import { compareAnswers, recordAnswers, type SurveyName } from '../test/conformance/compare-answers.ts'
import { compareControllers } from '../test/conformance/controllers/compare.ts'
import { runEnvtest } from '../test/conformance/envtest/run-envtest.ts'
import { compareLeased, LEASED, recordLeased } from '../test/conformance/leased/compare-leased.ts'
import { compareSurvey, recordSurvey } from '../test/conformance/manifests/survey.ts'
import { runPodStarts } from '../test/conformance/pod-starts/compare.ts'
import { onRealServer, record } from '../test/conformance/record.ts'
import { SCENARIOS } from '../test/conformance/scenarios/index.ts'
import { startOurs } from '../test/conformance/servers.ts'
import { compareUpdates, recordUpdates } from '../test/conformance/updates/compare-updates.ts'
import { runNetworkPolicies } from '../test/conformance/upstream/run-network-policies.ts'
import { runUpstream } from '../test/conformance/upstream/run-upstream.ts'
import { runVkobe } from '../test/conformance/vkobe/run-vkobe.ts'
import { ROOT } from '../test/support/run.ts'
import { ensureKubectl } from './assets/kubectl.ts'

const say = (line: string): void => {
  process.stdout.write(`${line}\n`)
}

async function compareAll(names: readonly string[]): Promise<Verdict[]> {
  const ours = await startOurs()
  const verdicts: Verdict[] = []
  try {
    for (const scenario of chosen(names)) verdicts.push(...(await compareScenario(ours.endpoint, scenario)))
  } finally {
    await ours.stop()
  }
  return verdicts
}

function chosen(names: readonly string[]) {
  const active = SCENARIOS.filter(({ switchedOff }) => switchedOff === undefined)
  return names.length === 0 ? active : active.filter(({ name }) => names.includes(name))
}

function print(verdicts: readonly Verdict[], expected: readonly ExpectedDifference[]): number {
  const reasons = new Map(expected.map(({ scenario, request, reason }) => [`${scenario} ${request}`, reason]))
  for (const verdict of verdicts) printVerdict(verdict, reasons)
  const agree = verdicts.filter(({ differences }) => differences.length === 0).length
  const share = ((100 * agree) / Math.max(1, verdicts.length)).toFixed(1)
  if (verdicts.length > 0) say(`\n${agree} of ${verdicts.length} transcripts agree (${share} %)`)
  const unexpected = surprises(verdicts, expected).length
  if (unexpected > 0) say(`${unexpected} differ that test/conformance/expected-differences.json does not list`)
  return unexpected > 0 ? 1 : 0
}

function printVerdict({ scenario, request, differences }: Verdict, reasons: ReadonlyMap<string, string>): void {
  if (differences.length === 0) return
  const reason = reasons.get(`${scenario} ${request}`)
  say(`\n${scenario}: ${request}${reason === undefined ? '' : ` (expected: ${reason})`}`)
  for (const difference of differences.slice(0, 12)) say(`  ${difference}`)
  if (differences.length > 12) say(`  ... ${differences.length - 12} more`)
}

function hasTools(): boolean {
  const tools = ensureKubectl(ROOT)
  if ('skipped' in tools) say(`The scenario ${LEASED} is skipped: ${tools.skipped}`)
  return !('skipped' in tools)
}

async function surveyManifests(recordFirst: boolean): Promise<number> {
  if (recordFirst) await onRealServer(false, recordSurvey)
  const ours = await startOurs()
  const result = await compareSurvey(ours.endpoint).finally(() => ours.stop())
  for (const line of result.surprises) say(`  ${line}`)
  say(
    `${result.sameStatus} of ${result.total} mutated manifests get the status that ${result.gitVersion} gave; ${result.sameFields} also name the same fields`,
  )
  return result.surprises.length > 0 ? 1 : 0
}

async function surveyUpdates(recordFirst: boolean): Promise<number> {
  if (recordFirst) await recordUpdates()
  const { gitVersion, total, differences } = await compareUpdates()
  for (const { name, real, ours, topic } of differences)
    say(`${name}\n  real ${real}\n  ours ${ours}${topic ? `\n  expected: ${topic}` : ''}`)
  const agree = total - differences.length
  const lax = differences.filter(({ isLax }) => isLax).length
  say(
    `${agree} of ${total} updates agree with ${gitVersion} (${((100 * agree) / total).toFixed(2)} %); ${lax} are accepted although it refuses them`,
  )
  return differences.some(({ topic }) => topic === undefined) ? 1 : 0
}

const surveyOf = (name: SurveyName) => async (recordFirst: boolean) => {
  if (recordFirst) await recordAnswers(name)
  const { gitVersion, total, differences } = await compareAnswers(name)
  for (const { request, real, ours, topic } of differences)
    say(`${request}\n  real ${real}\n  ours ${ours}${topic ? `\n  expected: ${topic}` : ''}`)
  const agree = total - differences.length
  const verdicts = differences.filter(({ isOtherVerdict }) => isOtherVerdict).length
  say(
    `${agree} of ${total} requests of ${name} agree with ${gitVersion} (${((100 * agree) / total).toFixed(2)} %); ${verdicts} are accepted by only one server`,
  )
  return differences.some(({ topic }) => topic === undefined) ? 1 : 0
}

const SURVEYS = {
  manifests: surveyManifests,
  updates: surveyUpdates,
  rules: surveyOf('rules'),
  schemas: surveyOf('schemas'),
  preconditions: surveyOf('preconditions'),
}

async function recordAll(names: readonly string[], leased: boolean): Promise<void> {
  if (chosen(names).length > 0) await record(chosen(names), say)
  if (leased) await recordLeased()
}

function upstream(run: typeof runUpstream, args: string[]): Promise<number> {
  const { values } = parseArgs({ args, options: { focus: { type: 'string' }, verbose: { type: 'boolean' } } })
  return run(values, say)
}

async function main(args: string[]): Promise<number> {
  const { values, positionals } = parseArgs({ args, options: { record: { type: 'boolean' } }, allowPositionals: true })
  if (positionals[0] === 'controllers')
    return await compareControllers(positionals.slice(1), values.record === true, say)
  if (positionals[0] === 'pod-starts') return await runPodStarts(positionals.slice(1), values.record === true, say)
  const known = [...chosen([]).map(({ name }) => name), LEASED, ...Object.keys(SURVEYS)]
  const unknown = positionals.find((name) => !known.includes(name))
  if (unknown !== undefined) {
    console.error(
      `There is no scenario "${unknown}". Use ${known.join(', ')}, or controllers, pod-starts, upstream, network-policies, vkobe or envtest on its own.`,
    )
    return 2
  }
  const isChosen = (name: string) => positionals.length === 0 || positionals.includes(name)
  const leased = isChosen(LEASED) && hasTools()
  if (values.record) await recordAll(positionals, leased)
  const verdicts = [...(await compareAll(positionals)), ...(leased ? await compareLeased() : [])]
  let code = print(verdicts, await readExpectedDifferences())
  for (const [name, survey] of Object.entries(SURVEYS)) if (isChosen(name)) code |= await survey(values.record === true)
  return code
}

const args = process.argv.slice(2)
if (args.join(' ') === 'envtest') process.exitCode = await runEnvtest(say)
else if (args[0] === 'network-policies') process.exitCode = await upstream(runNetworkPolicies, args.slice(1))
else if (args[0] === 'vkobe') process.exitCode = await runVkobe(args.slice(1), say)
else process.exitCode = await (args[0] === 'upstream' ? upstream(runUpstream, args.slice(1)) : main(args))
