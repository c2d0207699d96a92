/** Builds the errors with which a process leaves a round, each with the ways on. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { RunError, unfinished } from '../maintain-request.ts'
import { describeRejection, type Rejection } from './decisions.ts'
import type { Trouble } from './judge-cluster.ts'
import type { RoundMark } from './round-mark.ts'

const REPEAT = 'then repeat your command line'

/** What the advice has to know of the user's line. */
export interface Wording {
  /** The line of `kobe node approve` for this file. */
  readonly approveLine: string
  readonly usesRoundStart: boolean
}

export function rejectedError(rejection: Rejection, { approveLine, usesRoundStart }: Wording): RunError {
  const correct = 'correct the command or its script'
  const retry = usesRoundStart
    ? 'add --retry-changed to take a new {round-start}'
    : 'add --retry-changed if you have corrected something else'
  const anew = `${(usesRoundStart ? [retry, correct] : [correct, retry]).join(', or ')}, either of which begins at the first wave`
  const approve = `if the command is not to blame, run \`${approveLine}\``
  const ways = rejection.digest === undefined ? [approve] : [anew, approve]
  return unfinished('Failed', 'the command is rejected, so no node gets it', {
    why: describeRejection(rejection),
    fix: ways.join('; '),
    reason: NodeReason.LastRestartFailed,
  })
}

export const failedRunError = (context: string, failure: string | undefined): RunError =>
  unfinished('Failed', `the run in ${context} has failed`, {
    why: failure,
    fix: `see \`kobe node status --context ${context}\`, and remove the cause; ${REPEAT}`,
    reason: NodeReason.LastRestartFailed,
  })

export function troubleError(context: string, { message, mayBeApproved }: Trouble, { approveLine }: Wording): RunError {
  const other = mayBeApproved ? `set that node aside with \`${approveLine}\`` : 'give the round up with --abort'
  return unfinished('Failed', 'no further node gets the change', {
    why: `${context} is not healthy: ${message}`,
    fix: `repair ${context}; ${REPEAT}, or ${other}`,
    reason: NodeReason.Unhealthy,
  })
}

export const silentError = (context: string, why: string | undefined): RunError =>
  unfinished('Lost', `${context} does not answer`, {
    why,
    fix: `check the connection with \`kubectl --context ${context} get nodes\`; ${REPEAT}`,
  })

export function unprovenError(context: string, wave: number, mark: RoundMark | undefined): RunError {
  if (mark?.bakesFrom === undefined)
    return unfinished('Failed', `the command has succeeded on no node in ${context}`, {
      why: 'each of its nodes is skipped, blocked or not selected, so a later wave would get an untested command',
      fix: `let one of its nodes get the command; ${REPEAT}`,
      reason: NodeReason.WaveWaiting,
    })
  return unfinished('Failed', `the change cannot be proven in ${context}`, {
    why: 'no pod that Kobe moved has run on a changed node there, so a later wave would get an untested command',
    fix: `run a replicated workload on two or more of its workers, or set \`requireProof: false\` for wave ${wave}`,
    reason: NodeReason.WaveWaiting,
  })
}

export const voidError = (context: string, wave: number, mark: RoundMark | undefined): RunError =>
  unfinished('Failed', `the proof in ${context} is void again`, {
    why: `${mark?.setback}, so they do not last through the bake time`,
    fix: `find out whether the command makes them go; if it does not, give wave ${wave} \`requireProof: false\`, or approve a shorter \`bakeTime\``,
    reason: NodeReason.WaveWaiting,
  })

export const closedGateError = (contexts: readonly string[]): RunError =>
  new RunError('Refused', 'an earlier wave has not passed', {
    why: `${contexts.join(', ')} must finish and prove this command first`,
    fix: 'run the line without --context, or add --skip-gate to go on without that',
  })

export const expiredError = (number: number, lacking: readonly string[], why: string): RunError =>
  unfinished('Expired', `round ${number} is ended for its age, and ${lacking.join(', ')} did not get its change`, {
    why,
    fix: 'remove that cause, or take the cluster out of the file and approve that; the next round has begun',
  })

export const weakenedError = (weakenings: readonly string[], { approveLine }: Wording): RunError =>
  unfinished('Refused', 'the unfinished round began with stricter rules than this file has', {
    why: weakenings.join('; '),
    fix: `use the file and the kubeconfig with which the round began; if the change is intended, run \`${approveLine}\``,
  })
