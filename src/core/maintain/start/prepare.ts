/** Builds the record of a new or resumed run, and refuses the run, before any node is changed, if it conflicts with the stored record. */

import type { Node } from '../../../api/builtin/node.ts'
import { RUN_DEFAULTS } from '../../../api/run-defaults.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { named } from '../../nodes/state/problem.ts'
import { sameStatus } from '../../status-equality.ts'
import {
  appliedCommands,
  nodesWithOtherCommand,
  refuseCorrectedChange,
  withChangedCommand,
  withDigest,
} from '../command/changed-command.ts'
import {
  clusterWords,
  invalid,
  isRepeatable,
  type MaintainRequest,
  refusal,
  resumeFlags,
  unfinished,
} from '../maintain-request.ts'
import {
  type CommandRecord,
  changeOf,
  finishedCount,
  isFinished,
  isSkipped,
  isWrittenOff,
  RUN_OBJECT,
  type RunRecord,
  unfinishedCommands,
  verbOf,
} from '../record/record.ts'
import { withoutTimesAhead } from '../record/stored-times.ts'
import { chooseNodes, refuseGrownPool, refuseSuspects, withStoredRetirement } from '../retire/retirement-checks.ts'
import { unreachableChosenNodes } from '../retire/retirement-stage.ts'
import { commandsThatMayRun, describeOutcome, withFinishedNodes } from '../turns/command-stage.ts'
import { doubtedNodes, isSubjectOf, isSuspectOfRun } from '../turns/node-changes.ts'
import { acceptedSuspects } from './earlier-suspects.ts'
import { isOfChange } from './going-ahead.ts'
import { repairOfNodes, repeatableAt, resumedWithRepeats } from './repair.ts'
import { interruptedTest } from './resume.ts'

/** The run that a cluster has. */
export interface FoundRun {
  /** The parsed record, or undefined if the ConfigMap was edited by hand or has an unknown format. */
  readonly record: RunRecord | undefined
  /** The identity of the process that last wrote the record. */
  readonly writer: string
}

export interface Circumstances {
  readonly nodes: readonly Node[]
  readonly now: number
  /** The ID that a new run gets. */
  readonly id: string
  /** Returns the digest of the request's command, with the salt that `saltOf` gives. */
  readonly digestFor: (id: string) => string
}

/**
 * Throws if `kobe node maintain` finds an unfinished run of `kobe node retire`, or the reverse. Both commands use the
 * same record in the cluster, but neither can finish the other's run.
 */
export function refuseOtherCommand(request: MaintainRequest, stored: FoundRun | undefined): void {
  if (stored?.record === undefined || verbOf(stored.record) === request.verb) return
  const other = `kobe node ${verbOf(stored.record)}`
  const line = (flag: string) => `\`${other} ${flag}${clusterWords(request)}\``
  throw unfinished('Refused', `this cluster has an unfinished run of \`${other}\``, {
    why: `it began at ${stored.record.startedAt}; ${stored.writer} worked on it last`,
    fix: `it is not running: continue it with ${line('--resume')} or give it up with ${line('--abort')}`,
  })
}

/** The digests of a named change can be compared across runs and clusters. Any other run has a salt of its own. */
export const saltOf = ({ change, edition = 0 }: Partial<RunRecord['options']>, id: string): string =>
  change === undefined ? id : `${change.toLowerCase()}/${edition}`

export const scheduledOptions = (request: MaintainRequest): Partial<RunRecord['options']> => ({
  ...(request.isScheduled && { scheduled: true }),
  ...(isRepeatable(request) && { program: request.program }),
})

/** Throws if the request would continue the run under another change, whose nodes would then get the wrong receipts. */
export function refuseOtherChange(request: MaintainRequest, stored: FoundRun): void {
  const record = readable(stored)
  if (!isOfChange(request, record)) refuseUnfinished(stored, `of the change ${changeOf(record.options)}`)
}

/**
 * Returns the record with the digest of the request's command, unless it is a retirement. If the same command line continues the run,
 * nodes that got other arguments are then due again. Another program gets here only with `--resume`, with which
 * the user accepts those nodes as they are, unless the change has a name that they would then lack.
 */
function withCommandOf(request: MaintainRequest, record: RunRecord, { nodes, digestFor }: Circumstances): RunRecord {
  if (record.options.retirement || record.options.drill || request.command.length === 0) return record
  const next = withDigest(record, digestFor(saltOf(record.options, record.id)))
  const repeats =
    request.options.change !== undefined || (request.isScheduled && record.options.program === request.program)
  return repeats ? withChangedCommand(next, nodes) : next
}

/** Returns the program with which `--scheduled` began the run, if the request has a different one, as another schedule would. */
const otherProgram = (request: MaintainRequest, { record }: FoundRun): string | undefined =>
  record?.options.program === request.program ? undefined : record?.options.program

export function otherProgramWarning(request: MaintainRequest, stored: FoundRun): string | undefined {
  const former = otherProgram(request, stored)
  if (former === undefined) return undefined
  return `this run began with ${former}, and continues with ${request.program}, so the nodes that are left do not get ${former}; give each schedule selectors of its own`
}

/**
 * Returns the request and the stored run with which `--scheduled` or `--change` continues. Its command line is complete, so an option
 * that has been removed from it no longer applies. The number of checks is kept, so that a missing one is refused.
 */
export function asScheduledResume<Stored extends FoundRun>(
  request: MaintainRequest,
  stored: Stored,
): [MaintainRequest, Stored] {
  const record = readable(stored)
  if (record.options.change !== undefined) refuseOtherChange(request, stored)
  if (request.isScheduled && !record.options.scheduled) refuseUnfinished(stored, 'that --scheduled did not begin')
  refuseOtherChange(request, stored)
  if (!sameStatus(request.selection, record.selection)) refuseUnfinished(stored, 'with other selectors')
  const former = otherProgram(request, stored)
  // The finished nodes would never get this program, and yet the run would succeed.
  if (former !== undefined && finishedCount(record) > 0)
    refuseUnfinished(stored, `whose finished nodes got ${former} and not ${request.program}`)
  const options = omitUndefined<RunRecord['options']>({
    ...RUN_DEFAULTS,
    checks: record.options.checks,
    commandDigest: record.options.commandDigest,
    scheduled: record.options.scheduled,
    ...scheduledOptions(request),
  })
  return [
    { ...request, mode: 'resume', isNextNight: true },
    { ...stored, record: { ...record, options } },
  ]
}

export function refuseUnfinished(stored: FoundRun | undefined, which?: string): void {
  if (stored === undefined) return
  const record = readable(stored)
  throw unfinished('Refused', ['this cluster has an unfinished run', which].filter(Boolean).join(' '), {
    why: `it began at ${record.startedAt}, and ${finishedCount(record)} of ${record.nodes?.length} nodes are done; ${stored.writer} worked on it last`,
    fix: 'it is not running: continue it with --resume or give it up with --abort',
  })
}

function readable({ record }: FoundRun): RunRecord {
  if (record !== undefined) return record
  const why = `the ConfigMap ${RUN_OBJECT.namespace}/${RUN_OBJECT.name} was edited, or is from another version of Kobe`
  throw unfinished('Refused', 'the record of the unfinished run cannot be read', {
    why,
    fix: 'give the run up with --abort',
  })
}

/** Returns what a run gets when it starts. The digest of its command may depend on the new ID. */
export function newIdentity(
  options: RunRecord['options'],
  { id, now, digestFor }: Circumstances,
): Pick<RunRecord, 'id' | 'startedAt' | 'options'> {
  const digest = options.commandDigest !== undefined && { commandDigest: digestFor(saltOf(options, id)) }
  return { id, startedAt: formatTimestamp(now), options: { ...options, ...digest } }
}

export function newRecord(
  request: MaintainRequest,
  stored: FoundRun | undefined,
  circumstances: Circumstances,
): RunRecord {
  const { nodes, now } = circumstances
  const { verb, options, selection } = request
  refuseUnfinished(stored)
  const record = omitUndefined<RunRecord>({
    ...newIdentity({ ...RUN_DEFAULTS, ...options, ...scheduledOptions(request) }, circumstances),
    selection,
    nodes: verb === 'retire' ? chooseNodes(request, nodes) : undefined,
    commands: acceptedSuspects(request, nodes, now),
  })
  const started = withCommandOf(request, record, circumstances)
  const { commandDigest } = started.options
  // A round asks that once for all its clusters.
  if (commandDigest !== undefined && !request.retriesChanged && !request.inRound)
    refuseCorrectedChange(changeOf(options), commandDigest, appliedCommands(request, nodes, now))
  return started
}

/**
 * Throws if a resume has fewer `--healthy-if` or `--next-if` checks than the original run, unless `--without-checks` is
 * given. The record stores only the number of checks, not their commands, so the resume would otherwise continue
 * unchecked without anybody noticing.
 */
function requireChecksAgain({ options, dropsChecks }: MaintainRequest, record: RunRecord): void {
  const given: Readonly<Record<string, number>> = options.checks ?? {}
  const missing = Object.entries(record.options.checks ?? {}).filter(([option, count]) => (given[option] ?? 0) < count)
  if (missing.length === 0 || dropsChecks) return
  throw refusal(
    'the unfinished run has checks that this command line lacks',
    `it has ${missing.map(([option, count]) => `${plural(count, 'check')} of ${option}`).join(' and ')}, and Kobe does not store their commands`,
    'give them again, or add --without-checks',
  )
}

function refuseDeleted(record: RunRecord, nodes: readonly Node[]): void {
  const exists = (name: string, command: CommandRecord): boolean =>
    nodes.some((node) => node.metadata.name === name && isSubjectOf(command, node))
  const [name, command] = unfinishedCommands(record).find((entry) => !exists(...entry)) ?? []
  if (name === undefined || command === undefined) return
  const [why, fix] = command.retirement
    ? [describeOutcome(command), `make sure that its machine is gone too, and add --assume-done ${name}`]
    : [
        'the command may be removing nodes, which is the job of `kobe node retire`',
        `wait until it has registered again, or go on without it with --assume-done ${name}`,
      ]
  throw refusal(`the Node ${name} was deleted during its turn`, why, fix, {
    next: { resume: true, assumeDone: [name] },
  })
}

export function recordToResume(
  request: MaintainRequest,
  stored: FoundRun | undefined,
  circumstances: Circumstances,
): RunRecord {
  const { nodes, now } = circumstances
  if (stored === undefined) throw refusal('this cluster has no unfinished run', undefined, 'start one without --resume')
  const before = withFinishedNodes(withoutTimesAhead(readable(stored), now), nodes)
  if (request.hasSelectors && !sameStatus(request.selection, before.selection))
    throw invalid('the unfinished run has other selectors', 'remove them: a run keeps the nodes that it has chosen')
  requireChecksAgain(request, before)
  const begun = [...before.commands].filter(([, command]) => !isFinished(command) && !isWrittenOff(command))
  const open = [...begun.map(([name]) => name), ...doubtedNodes(before, nodes)]
  const unreachable = unreachableChosenNodes(before, nodes).map(({ metadata }) => metadata.name)
  // A node that is still due may be named with --retry, because an earlier resume may have stopped before its second turn.
  const stray = [
    ...request.retry.filter((name) => !before.commands.has(name) && !before.nodes?.includes(name)),
    ...request.assumeDone.filter((name) => !unreachable.includes(name)),
  ].find((name) => !open.includes(name))
  if (stray !== undefined)
    throw invalid(
      `${stray} has no unfinished command, and is not suspect`,
      `nodes that you can name: ${[...open, ...unreachable].join(', ') || 'none'}; --retry takes any node of the run`,
    )
  const resumed = resumedWithRepeats(before, nodes, withStoredRetirement(request, before), now)
  const record = withCommandOf(request, resumed, circumstances)
  // A suspect node that passes its test would count as done, although it got other arguments.
  const isOutdated = isRepeatable(request) && nodesWithOtherCommand(record).length > 0
  if (isOutdated || interruptedTest(record, nodes) === undefined) refuseBrokenNodes(request, record, nodes)
  if (record.options.retirement) refuseGrownPool(record, nodes)
  refuseDeleted(record, nodes)
  refuseRunningCommands(request, record, stored.writer)
  return record
}

function refuseBrokenNodes(request: MaintainRequest, record: RunRecord, nodes: readonly Node[]): void {
  if (record.options.retirement) refuseSuspects(request, record, nodes)
  const suspects = doubtedNodes(record, nodes).filter(
    (name) => !isSkipped(record, name) && nodes.some((one) => one.metadata.name === name && isSuspectOfRun(one)),
  )
  if (suspects.length === 0) return
  const { advice, next } = repairOfNodes(request, record, suspects)
  const why = 'the same command would probably break the next node too'
  throw refusal(`the command has probably broken ${named(suspects)}`, why, advice, { next })
}

function refuseRunningCommands(request: MaintainRequest, record: RunRecord, writer: FoundRun['writer']): void {
  const unknown = commandsThatMayRun(record)
  if (unknown.length === 0) return
  const nodes = unknown.map(([name]) => name)
  const choices = nodes.map((name) => `--retry ${name} or --assume-done ${name}`).join(', and ')
  const at = Math.max(...unknown.map(([, command]) => repeatableAt(record, command)))
  const byItself = request.isScheduled
    ? `; otherwise the schedule runs it again after ${formatTimestamp(at)}, once the node is Ready`
    : ''
  throw refusal(
    'a command of this run may still be running',
    unknown.map(([name, command]) => `${name}: ${describeOutcome(command)}`).join('; '),
    `check the node, and ${writer}; then add ${isRepeatable(request) ? `${resumeFlags(request)} with ` : ''}${choices}${byItself}`,
    { next: { resume: true, retry: nodes }, skip: { nodes, resumes: true } },
  )
}
