/** Defines what a user asks of a run, and the errors with which a run is refused or ends. */

import { parseDuration } from '../../api/duration.ts'
import { ASK_TIMEOUT } from '../../api/run-defaults.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { WeeklyWindow } from '../../api/v1alpha1/weekly-window.ts'
import { asTyped } from '../../base/shell-quoted.ts'
import type { RunCheck } from './command/checks.ts'
import type { Scripts } from './command/command-digest.ts'
import type { RunOptions, RunRecord } from './record/record.ts'
import type { Round } from './rounds/round.ts'
import type { Resumption } from './start/resume.ts'

export interface MaintainRequest extends Resumption {
  readonly verb: 'maintain' | 'retire'
  readonly mode: 'start' | 'resume' | 'abort'
  /** True with `--scheduled`. The mode `start` then becomes `resume` if that option has left an unfinished run. */
  readonly isScheduled: boolean
  readonly command: readonly string[]
  /** It is absent if the scripts were not read, because the command is not going to run. */
  readonly scripts?: Scripts
  /** The file name of the command's program. Unlike the arguments, it may be stored. */
  readonly program: string
  /** The `--only-if` command, split into words. Like the main command, it is never stored in the cluster. */
  readonly onlyIf: readonly string[] | undefined
  /** The commands of `--healthy-if` and `--next-if`. They are never stored in the cluster. */
  readonly checks: readonly RunCheck[]
  /** True with `--without-checks`, which lets a resume have fewer checks than the original run. */
  readonly dropsChecks: boolean
  /** True with `--retry-changed`, which retries every node whose command has run. */
  readonly retriesChanged: boolean
  /** The words that chose the cluster, which a printed command line has to repeat. */
  readonly clusterOptions: readonly string[]
  /** The words with which the user has set a safeguard aside or has decided about a node. */
  readonly overrideWords: readonly string[]
  readonly checksHosts: boolean
  /** No drain or command begins outside of these windows, if there are any. */
  readonly windows: readonly WeeklyWindow[]
  /** What the notifications call the cluster. */
  readonly clusterName?: string | undefined
  /** Set if the run is that of one cluster in a round. */
  readonly inRound?: {
    readonly round: Round
    readonly context: string
    readonly choosesNodes: boolean
    /** The nodes that get the command although they have had it. */
    readonly repeats?: readonly string[] | undefined
  }
  /** Set if the abort only closes a run whose round has ended, so that the history keeps the run's verdict. */
  readonly keepsVerdict?: true
  readonly hasSelectors: boolean
  readonly selection: RunRecord['selection']
  readonly isDryRun: boolean
}

/** Returns how long each call of `--only-if`, of a check, and of the check of a playbook's hosts may take. */
export const askTimeoutMs = ({ askTimeout = ASK_TIMEOUT }: Partial<RunOptions>): number =>
  parseDuration(askTimeout) ?? 0

interface Advice {
  readonly why?: string | undefined
  /** Set if `why` has output of the user's commands, and so must not be sent anywhere. */
  readonly quotesOutput?: true
  /** What a refused run only has to wait for. Nobody is paged for the first two, because somebody has chosen them. */
  readonly waitsFor?: 'Freeze' | 'WorkingRun' | 'OtherChange'
  /** What to do. It has no word of the user's commands, and so may be sent and written to a report. */
  readonly fix?: string | undefined
  /** Set if `fix` says how to continue, repeat or give up the run. */
  readonly isUnfinished?: boolean
  /** The workers without which the same request would get further, and whether it then has to resume the run. It `isOnlyWay` if only another change's line can finish them. */
  readonly skip?:
    | { readonly nodes: readonly string[]; readonly resumes: boolean; readonly isOnlyWay?: true }
    | undefined
  /** The line that finishes the nodes, once the cause is removed. */
  readonly next?: NextLine | undefined
  /** Set if the reason code of the error's ending is not exact enough. */
  readonly reason?: string | undefined
}

/** A command line that follows an advice, as the options that it adds to the user's own. Without any, it is the same line. */
export interface NextLine {
  readonly resume?: true
  readonly retry?: readonly string[]
  readonly assumeDone?: readonly string[]
  readonly retryChanged?: boolean
  readonly abort?: true
}

type Refusal = 'Invalid' | 'Denied' | 'OutsideWindow' | 'Refused'

export class RunError extends Error {
  override readonly name = 'RunError'
  /** A refusal has changed nothing. `Postponed` has run out of time, and `Lost` has lost its lock or its API server. */
  readonly kind: Refusal | 'Postponed' | 'HandedOver' | 'Expired' | 'Lost' | 'Failed' | 'Interrupted'
  readonly advice: Advice

  constructor(kind: RunError['kind'], message: string, advice: Advice) {
    super(message)
    this.kind = kind
    this.advice = advice
  }
}

export const refusal = (message: string, why: string | undefined, fix: string, more: Advice = {}): RunError =>
  new RunError('Refused', message, { why, fix, ...more })

export const unfinished = (kind: RunError['kind'], message: string, advice: Advice): RunError =>
  new RunError(kind, message, { ...advice, isUnfinished: true })

export const quotingRefusal = (message: string, why: string, fix: string, skip?: Advice['skip']): RunError =>
  refusal(message, why, fix, { skip, quotesOutput: true })

/** Whether the same command line starts a run and continues it. */
export const isRepeatable = ({ isScheduled, options }: MaintainRequest): boolean =>
  isScheduled || options.change !== undefined

/** Returns the options that end a printed command, so that it reaches the run's cluster and not the current one. */
export const clusterWords = ({ clusterOptions }: Pick<MaintainRequest, 'clusterOptions'>): string =>
  clusterOptions.map((word) => ` ${asTyped(word)}`).join('')

/** Returns the options that a decision about a single node needs. */
export const resumeFlags = ({ inRound }: MaintainRequest): string =>
  inRound ? `--context ${asTyped(inRound.context)} --resume` : '--resume'

export const howToRepeat = (request: MaintainRequest): string =>
  `repeat your command line${isRepeatable(request) ? '' : ' with --resume'}`

/** Says why no further node gets the command. The nodes that it `spares` still do. */
export interface Halt {
  readonly error: RunError
  readonly spares?: readonly string[]
}

export const editedError = (script: string, fix = 'repeat your command line'): RunError =>
  unfinished('Failed', `${script} has changed, so no further node was begun`, {
    why: 'the nodes before it have not tested the script as it is now',
    fix,
    reason: NodeReason.Superseded,
  })

export const invalid = (message: string, fix: string): RunError => new RunError('Invalid', message, { fix })
