/**
 * Prints the simulation report of an embedded cluster, for `kobe with-lease` and the GitHub Action. The report lists
 * what waits, and what a real cluster would have done differently. Other clusters have no report, so nothing is printed
 * for them.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { NODE_API } from '../../../api/node-api.ts'
import {
  FINAL_WAIT_MS,
  type Finding,
  NO_CONTROLLER,
  NO_EFFECT,
  SIMULATION_REPORT_PATH,
  type SimulationReport,
  type Waiting,
  WOULD_NOT_START,
} from '../../../api/simulation-report.ts'
import { isRecord } from '../../../base/is-record.ts'
import { plural } from '../../../base/plural.ts'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import { someOf } from '../../../base/some-of.ts'
import { KobeError } from '../../../client/errors.ts'
import { accessOf } from '../../../client/keep-alive.ts'
import { targetOf } from '../../../client/probe-cluster.ts'
import { exchange } from '../../../client/transport.ts'

type Say = (line: string) => void
type Lease = Parameters<typeof accessOf>[0]

const POLL_MS = 2_000
const LIMITS = { timeoutMs: 2 * FINAL_WAIT_MS.strict, maxResponseBytes: 4 << 20 }
const MAX_LINES = 20

/**
 * Fetches the cluster's simulation report. Returns a KobeError if the cluster does not answer or returns a 5xx status,
 * and undefined if it has no report.
 */
async function readReport(
  lease: Lease,
  path: string,
  signal?: AbortSignal,
): Promise<SimulationReport | KobeError | undefined> {
  const access = accessOf(lease)
  if (!URL.canParse(access.server)) return undefined
  try {
    const request = { method: 'GET', path, signal, ...LIMITS } as const
    const { status, body } = await exchange(targetOf(access), request)
    if (status >= 500) return new KobeError('unreachable', `the cluster answered with status ${status}`)
    return status === 200 && isReport(body) ? body : undefined
  } catch (error) {
    if (error instanceof KobeError) return error
    if (signal?.aborted) return undefined
    throw error
  }
}

/**
 * Fetches the report at the end of a job. `NODE_API.report` is tried second, because a cluster that runs the real
 * kube-apiserver cannot serve `SIMULATION_REPORT_PATH`.
 */
const readFinalReport = async (lease: Lease, signal?: AbortSignal): ReturnType<typeof readReport> =>
  (await readReport(lease, `${SIMULATION_REPORT_PATH}?final`, signal)) ??
  (await readReport(lease, NODE_API.report, signal))

const isReport = (body: unknown): body is SimulationReport =>
  isRecord(body) && Array.isArray(body['waiting']) && Array.isArray(body['passed'])

/** The messages that have already been printed to the job's log, and need not be repeated. */
export type Told = Set<string>

/**
 * Returns one line for each distinct cause, with the objects that it affects. A cause that is already in `told` is
 * abbreviated to its reason and "as above".
 */
function describe(findings: readonly Finding[], told: Told): string[] {
  const byCause = new Map(findings.map((one) => [`${one.reason}: ${one.message}`, one]))
  const lines = [...byCause].slice(0, MAX_LINES).map(([cause, { reason, message }]) => {
    const subjects = findings
      .filter((one) => one.reason === reason && one.message === message)
      .map(({ subject }) => subject)
    const line = `${told.has(message) ? `${reason}, as above` : cause} (${someOf(subjects, MAX_LINES)})`
    told.add(message)
    return line
  })
  return byCause.size > MAX_LINES ? [...lines, `and ${byCause.size - MAX_LINES} more`] : lines
}

/** Returns whether the cluster is in strict mode, or undefined if it does not answer. */
export async function isStrictCluster(lease: Lease, signal: AbortSignal): Promise<boolean | undefined> {
  const report = await readReport(lease, SIMULATION_REPORT_PATH, signal)
  return report instanceof KobeError ? undefined : report?.strict === true
}

/**
 * Polls the cluster's simulation report, and prints once why each custom object is waiting. On a strict cluster, it
 * does the same for workloads. Returns a function that stops the polling. That function resolves to whether the cluster
 * is strict, or to undefined if the cluster never answered.
 */
export function followSimulation(lease: Lease, say: Say, told: Told = new Set()): () => Promise<boolean | undefined> {
  const stop = new AbortController()
  const sayNews = ({ waiting, strict }: SimulationReport): void => {
    const news = waiting.filter(({ reason, message }) => (strict || reason === NO_CONTROLLER) && !told.has(message))
    for (const line of describe(news, told)) say(`waiting: ${line}`)
    for (const line of remedies(news, told)) say(line)
  }
  let isStrict: boolean | undefined
  let timer: NodeJS.Timeout | undefined
  async function poll(): Promise<void> {
    const report = await readReport(lease, SIMULATION_REPORT_PATH, stop.signal)
    if (stop.signal.aborted) return
    // A failed poll is silently retried, because the lease's keep-alive already reports a cluster that does not answer.
    if (!(report instanceof KobeError)) {
      isStrict ??= report?.strict === true
      if (report === undefined) return
      sayNews(report)
    }
    timer = setTimeout(poll, POLL_MS)
  }
  const first = poll()
  return async () => {
    await Promise.race([first, pause(POLL_MS, undefined, { ref: false })])
    stop.abort()
    clearTimeout(timer)
    return isStrict
  }
}

/** The reasons for which a job fails although its command has succeeded. */
export const STRICT_FAILURES = {
  podCannotStart: 'a pod could not start, which fails a job on a strict cluster',
  brokenReference: 'a reference leads nowhere, and the cluster is set to fail a job for that',
  noVerdict: 'not every pod was checked, which fails a job on a strict cluster',
  noEffect: 'the job has used a feature without effect, and is set to fail for that',
  unread: "the cluster's features without effect could not be read, and the job is set to fail for those",
} as const
type StrictFailure = keyof typeof STRICT_FAILURES
type Levels = Record<'fail' | 'warn' | 'inform', Say>

interface ReportOptions {
  readonly isStrict: boolean | undefined
  /** Whether the use of a feature that does nothing in this cluster fails the job. */
  readonly failOnNoEffect: boolean | undefined
  readonly told?: Told
  readonly signal?: AbortSignal
}

/**
 * Prints what a real cluster would have done differently, and returns the reason to fail the job, if there is one. If
 * the report cannot be read, the job fails only if `isStrict`, which was determined earlier, or `failOnNoEffect` is true.
 */
export async function reportSimulation(
  lease: Lease,
  levels: Levels,
  { isStrict, failOnNoEffect, signal, told = new Set() }: ReportOptions,
): Promise<StrictFailure | undefined> {
  const report = await readFinalReport(lease, signal)
  if (report === undefined || report instanceof KobeError)
    return withoutReport(report, levels, { isStrict, failOnNoEffect })
  const fatal = failOnNoEffect ? report.passed.filter(({ reason }) => reason === NO_EFFECT) : []
  const hasStopped = printReport(
    { ...report, passed: report.passed.filter((one) => !fatal.includes(one)) },
    levels,
    told,
  )
  for (const line of describe(fatal, told)) levels.fail(line)
  if (hasStopped) return 'podCannotStart'
  if (report.failOnReferences && report.references?.length) return 'brokenReference'
  if (fatal.length > 0) return 'noEffect'
  return report.strict && report.isIncomplete ? 'noVerdict' : undefined
}

function withoutReport(
  error: KobeError | undefined,
  { warn }: Levels,
  { isStrict, failOnNoEffect }: ReportOptions,
): StrictFailure | undefined {
  if (error !== undefined) warn(`the cluster's warnings could not be read: ${error.message}`)
  else if (failOnNoEffect)
    warn('nothing was checked for features without effect, because only embedded clusters report them')
  if (isStrict) return 'noVerdict'
  return failOnNoEffect && error !== undefined ? 'unread' : undefined
}

/** Prints a simulation report, and returns true if the cluster is strict and has a pod that could not start. */
function printReport(report: SimulationReport, { fail, warn, inform }: Levels, told: Told): boolean {
  const { notice, strict, isIncomplete, passed, references = [] } = report
  if (notice !== undefined) warn(notice)
  // On a strict cluster, waiting pods are reported even after a successful command, because Helm does not wait for every pod.
  const waiting = strict ? report.waiting : []
  const stopped = waiting.filter(({ cannotStart }) => cannotStart)
  const others = waiting.filter(({ cannotStart }) => !cannotStart)
  for (const line of [...describeWaiting(others, told), ...describe(passed, told)]) warn(line)
  if (passed.some(({ reason }) => reason === WOULD_NOT_START))
    warn('on Kubernetes this would not start; on a strict cluster it does not start here either, and fails the job')
  if (isIncomplete) warn('the cluster was still changing, so not every pod was checked; let the job wait for its pods')
  for (const line of [...describeGuesses(passed), ...describeCounts(report), ...describeSkips(report)]) inform(line)
  const level = report.failOnReferences ? fail : warn
  for (const line of describe(references, told)) level(line)
  for (const line of describeWaiting(stopped, told)) fail(line)
  for (const line of remedies([...stopped, ...references], told)) inform(line)
  return stopped.length > 0
}

const describeWaiting = (waiting: readonly Waiting[], told: Told): string[] => [
  ...describe(
    waiting.filter(({ isDeleted }) => !isDeleted),
    told,
  ).map((line) => `still waiting: ${line}`),
  ...describe(
    waiting.filter(({ isDeleted }) => isDeleted),
    told,
  ).map((line) => `deleted while it waited: ${line}`),
]

function describeCounts({ jobs, tests }: SimulationReport): string[] {
  if (jobs + tests === 0) return []
  const counts = [...(jobs > 0 ? [plural(jobs, 'Job')] : []), ...(tests > 0 ? [plural(tests, 'Helm test')] : [])]
  return [`${counts.join(' and ')} ${jobs + tests === 1 ? 'was' : 'were'} only simulated: no container ran`]
}

function describeSkips({ skippedWebhooks = {} }: SimulationReport): string[] {
  const skips = Object.entries(skippedWebhooks).map(([name, calls]) => `${name} (${plural(calls, 'call')})`)
  return skips.length === 0 ? [] : [`webhooks were skipped, because no container ran: ${someOf(skips, MAX_LINES)}`]
}

function declaring(flag: string, findings: readonly Finding[]): string | undefined {
  const entries = [...new Set(findings.flatMap(({ declarations = [] }) => declarations))].sort()
  return entries.length === 0 ? undefined : `${flag} ${entries.map(shellQuoted).join(',')}`
}

function describeGuesses(passed: readonly Finding[]): string[] {
  const flag = declaring('--assume-present', passed)
  return flag
    ? [`a misspelt name is assumed too; check these names, and declare them with \`--declared-only ${flag}\``]
    : []
}

/**
 * Returns `fix:` lines that suggest `--assume-present` and `--assume-ready`. With these flags, the user declares what
 * an operator would have created or made Ready in a real cluster.
 */
function remedies(findings: readonly Finding[], told: Told): string[] {
  const missing = findings.filter(({ reason }) => reason !== NO_CONTROLLER)
  const present = declaring('--assume-present', missing)
  const ready = declaring(
    '--assume-ready',
    findings.filter(({ reason }) => reason === NO_CONTROLLER),
  )
  const writer = missing.find((one) => one.writer)?.writer ?? 'something else'
  const how = (flag: string, field: string) =>
    `pass \`${flag}\` to \`kobe with-lease --local\` (in a pool: backend.embedded.${field}), or run real pods with --containers`
  const lines = [
    ...(present
      ? [`fix: correct the reference; or, if ${writer} would provide it, ${how(present, 'assumePresent')}`]
      : []),
    ...(ready ? [`fix: to mark such objects Ready, ${how(ready, 'assumeReady')}`] : []),
  ].filter((line) => !told.has(line))
  for (const line of lines) told.add(line)
  return lines
}
