/** Decides when `kobe with-lease` reports on its cluster: after the command has failed, or as soon as a signal ends the job. */

import { resolve } from 'node:path'
import type { LeasedCluster } from '../../../client/leased-cluster.ts'
import type { CommandContext } from '../../define-command.ts'
import { interruptCode } from '../../interrupt.ts'
import { EXIT } from '../../user-error.ts'
import { followSimulation, reportSimulation, STRICT_FAILURES, type Told } from './simulation-report.ts'

interface FailureOptions {
  readonly dir: string | undefined
  /** How long to keep the cluster after a failure (`--keep-on-failure`). */
  readonly keep: string | undefined
  readonly gracePeriodMs: number
  /** Whether the options make the cluster strict. If it is undefined, the cluster's pool decides, and the cluster has to be asked. */
  readonly strict: boolean | undefined
  readonly failOnNoEffect: boolean
}

interface JobReport {
  /**
   * Prints what an embedded cluster's simulation accepted although Kubernetes would not have, and returns the job's
   * exit code. On a strict cluster, that can turn a success into a failure.
   */
  afterCommand(exitCode: number): Promise<number>
  /**
   * Prints the failure report and applies `--keep-on-failure`. Returns true if the cluster is kept, which it never is
   * after a signal, because a cancelled job has not failed.
   */
  afterFailure(): Promise<boolean>
  /** Stops watching the job, and waits for a report that is in progress. Call it before releasing the cluster, which the report reads. */
  finish(): Promise<void>
}

const EXIT_CODES = {
  podCannotStart: EXIT.failure,
  brokenReference: EXIT.failure,
  noEffect: EXIT.failure,
  noVerdict: EXIT.withLease,
  unread: EXIT.withLease,
} as const

/**
 * The fraction of the grace period that the report may spend on reading the cluster. The rest is for writing the files
 * and releasing the cluster.
 */
const READING_SHARE = 0.7

/**
 * Watches a job, and returns the hooks that report on its cluster. After a signal, the report starts without waiting
 * for the command to exit, because a CI job that times out is killed soon after the signal.
 */
export function watchJob(
  { output, signal, cwd }: CommandContext,
  cluster: LeasedCluster,
  { dir, keep, gracePeriodMs, strict, failOnNoEffect }: FailureOptions,
): JobReport {
  const say = (line: string) => output.note(`kobe: ${line}`)
  const load = () => import('./failure-report.ts')
  const stop = new AbortController()
  const told: Told = new Set()
  let report: Promise<void> | undefined
  let timer: NodeJS.Timeout | undefined
  const start = (): Promise<void> => {
    report ??= load().then(({ reportFailure }) =>
      reportFailure(cluster, dir && resolve(cwd, dir), say, { stop: stop.signal, told }),
    )
    return report
  }
  const onSignal = (): void => {
    // A plain Ctrl-C gets no report. With `--report-dir` every signal does, because GitHub Actions also ends a job with SIGINT.
    const isWanted = dir !== undefined || interruptCode(signal) === EXIT.terminated
    timer = setTimeout(() => stop.abort(), isWanted ? Math.min(gracePeriodMs * READING_SHARE, 60_000) : 0)
    if (isWanted) report = start()
  }
  signal.addEventListener('abort', onSignal)
  const stopFollowing = followSimulation(cluster, say, told)
  /**
   * Returns the exit code after a signal, which leaves no time to check the pods. A successful command then counts as a
   * success only if nothing in the cluster's report could have failed it.
   */
  const withoutVerdict = (exitCode: number, isStrict: boolean | undefined): number => {
    if (exitCode !== EXIT.ok || (isStrict === false && !failOnNoEffect)) return exitCode
    say('the command succeeded, but a signal ended the job before its pods were checked')
    return interruptCode(signal)
  }
  return {
    async afterCommand(exitCode) {
      const isStrict = (await stopFollowing()) ?? strict
      if (signal.aborted) return withoutVerdict(exitCode, isStrict)
      const fail = (line: string) => say(`error: ${line}`)
      const warn = (line: string) => say(`warning: ${line}`)
      const inform = (line: string) => output.hint(`kobe: ${line}`)
      const failure = await reportSimulation(
        cluster,
        { fail, warn, inform },
        { isStrict, failOnNoEffect, signal, told },
      )
      if (exitCode !== EXIT.ok) return exitCode
      if (signal.aborted) return interruptCode(signal)
      if (failure === undefined) return EXIT.ok
      say(`the command succeeded, but ${STRICT_FAILURES[failure]}`)
      return EXIT_CODES[failure]
    },
    async afterFailure() {
      if (!signal.aborted) await start()
      if (keep === undefined || signal.aborted) return false
      return await (await load()).reportKeeping(cluster.id, cluster.keep(keep), say)
    },
    async finish() {
      await stopFollowing()
      signal.removeEventListener('abort', onSignal)
      await report
      clearTimeout(timer)
    },
  }
}

/**
 * Reports to Kobe whether the job passed or failed. A job that a signal has cancelled is not reported, because it says
 * nothing about the cluster.
 */
export function reportJob({ signal }: CommandContext, cluster: LeasedCluster, exitCode: number, loss: unknown): void {
  if (!signal.aborted) cluster.reportJob(exitCode === 0 && loss === undefined ? 'passed' : 'failed')
}
