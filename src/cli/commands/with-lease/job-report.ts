/** When `with-lease` reports on its cluster: after the command has failed, or as soon as a signal ends the job. */

import { resolve } from 'node:path'
import type { LeasedCluster } from '../../../client/leased-cluster.ts'
import type { CommandContext } from '../../define-command.ts'
import { interruptCode } from '../../interrupt.ts'
import { EXIT } from '../../user-error.ts'
import { followSimulation, reportSimulation, STRICT_FAILURES, type Told } from './simulation-report.ts'

interface FailureOptions {
  readonly dir: string | undefined
  /** How long to keep the cluster. */
  readonly keep: string | undefined
  readonly gracePeriodMs: number
  /** `--strict`. Without it, only the cluster can say whether it is strict. */
  readonly strict: boolean | undefined
}

interface JobReport {
  /** Says what the simulation of an embedded cluster has let through. Returns the job's exit code. */
  afterCommand(exitCode: number): Promise<number>
  /** Returns whether the cluster is kept. A job that was cancelled has not failed. */
  afterFailure(): Promise<boolean>
  /** Waits for a report in progress, which needs the cluster. */
  finish(): Promise<void>
}

const EXIT_CODES = { podCannotStart: EXIT.failure, brokenReference: EXIT.failure, noVerdict: EXIT.withLease } as const

/** The rest of the grace period is for writing the files and releasing the cluster. */
const READING_SHARE = 0.7

/** A job that times out gets a signal and is killed soon after, so its report cannot wait for the command to exit. */
export function watchJob(
  { output, signal, cwd }: CommandContext,
  cluster: LeasedCluster,
  { dir, keep, gracePeriodMs, strict }: FailureOptions,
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
    // Somebody who presses Ctrl-C wants no summary, but GitHub also ends a job with SIGINT.
    const isWanted = dir !== undefined || interruptCode(signal) === EXIT.terminated
    timer = setTimeout(() => stop.abort(), isWanted ? Math.min(gracePeriodMs * READING_SHARE, 60_000) : 0)
    if (isWanted) report = start()
  }
  signal.addEventListener('abort', onSignal)
  const stopFollowing = followSimulation(cluster, say, told)
  /** A signal leaves no time for a verdict, so only a cluster that is known not to be strict lets the job pass. */
  const withoutVerdict = (exitCode: number, isStrict: boolean | undefined): number => {
    if (exitCode !== EXIT.ok || isStrict === false) return exitCode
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
      const failure = await reportSimulation(cluster, { fail, warn, inform }, { isStrict, signal, told })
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

/** A job that was cancelled says nothing about its cluster. */
export function reportJob({ signal }: CommandContext, cluster: LeasedCluster, exitCode: number, loss: unknown): void {
  if (!signal.aborted) cluster.reportJob(exitCode === 0 && loss === undefined ? 'passed' : 'failed')
}
