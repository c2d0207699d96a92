/**
 * Decides whether a named change may go ahead of the unfinished run of a schedule. That run then waits with all its
 * progress, and goes on once the other has ended.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { isControlNode } from '../../../api/node-facts.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { named } from '../../nodes/state/problem.ts'
import { accountOf } from '../end/account.ts'
import { invalid, type MaintainRequest, RunError, refusal } from '../maintain-request.ts'
import {
  type CommandRecord,
  changeOf,
  isFinished,
  isSameChange,
  isWrittenOff,
  type RunRecord,
} from '../record/record.ts'
import { describeOutcome, mayStillRun } from '../turns/command-stage.ts'
import { currentBootId, nodesByName } from '../turns/node-changes.ts'

export const changeOfRequest = ({ options, isScheduled }: MaintainRequest): string =>
  changeOf({ ...options, scheduled: isScheduled })

export const isOfChange = (request: MaintainRequest, record: RunRecord | undefined): boolean =>
  record !== undefined && isSameChange(changeOfRequest(request), changeOf(record.options))

export const goesAhead = (request: MaintainRequest, record: RunRecord | undefined): boolean =>
  request.mode === 'start' &&
  request.options.change !== undefined &&
  record?.options.scheduled === true &&
  !isOfChange(request, record)

/** A lost ssh connection is a success only once the node has rebooted. A reboot by another command must not confirm it. */
const isUnknown = (command: CommandRecord, node: Node): boolean =>
  mayStillRun(command) || (command.outcome === 255 && !command.retry && currentBootId(node) === command.bootId)

/** Throws if the schedule has left a node on which another command could do harm, or hide a finding. `broken` are its suspect nodes. */
export function requireSettled(
  request: MaintainRequest,
  schedule: RunRecord,
  nodes: readonly Node[],
  broken: readonly string[],
): void {
  const byName = nodesByName(nodes)
  const isTaken = (name: string): boolean => !request.options.skip?.includes(name)
  const change = changeOf(schedule.options)
  const fix = `resume ${change} with --retry or --assume-done for that node, or give it up with --abort`
  const suspects = broken.filter(isTaken)
  if (suspects.length > 0)
    throw refusal(
      `the change ${change} has probably broken ${named(suspects)}`,
      'moved pods could fail there, and this change would be blamed',
      fix,
      { skip: { nodes: suspects, resumes: false, isOnlyWay: true } },
    )
  const unknown = [...schedule.commands].filter(([name, command]) => {
    const node = byName.get(name)
    return node && isTaken(name) && !isFinished(command) && !isWrittenOff(command) && isUnknown(command, node)
  })
  if (unknown.length > 0)
    throw refusal(
      `a command of the change ${change} may still be running`,
      unknown.map(([name, command]) => `${name}: ${describeOutcome(command)}`).join('; '),
      `check the node; then ${fix}`,
      { skip: { nodes: unknown.map(([name]) => name), resumes: false, isOnlyWay: true } },
    )
}

/** Returns the new record with the schedule's failed workers, and with the workloads that it has left short, which hold any run. */
export function aheadOf(record: RunRecord, schedule: RunRecord, nodes: readonly Node[], now: number): RunRecord {
  const workers = nodesByName(nodes.filter((node) => !isControlNode(node)))
  const failed = accountOf(schedule, { nodes, now }).nodes.flatMap(({ node, outcome }) =>
    workers.has(node) && (outcome === 'Failed' || outcome === 'Unknown') ? node : [],
  )
  const { damage } = schedule.cluster ?? {}
  return omitUndefined<RunRecord>({
    ...record,
    parts: [],
    failedBefore: [...new Set([...failed, ...(schedule.options.skip ?? [])])],
    cluster: damage && { damage },
  })
}

/** Throws unless the request may act while the run `ahead` and the run `waiting` are both unfinished. */
export function requireOneOfBoth(request: MaintainRequest, ahead: RunRecord, waiting: RunRecord): void {
  const [first, second] = [changeOf(ahead.options), changeOf(waiting.options)]
  if (request.mode !== 'start' && request.options.change === undefined)
    throw invalid(
      `the changes ${first} and ${second} are both unfinished`,
      `add --change ${first} or --change ${second}`,
    )
  if (isOfChange(request, waiting) && request.mode !== 'abort')
    throw new RunError('Refused', `the change ${first} has gone ahead of ${second}, and is unfinished`, {
      why: `it began at ${ahead.startedAt}`,
      fix: `finish ${first} with its own command line, or give it up with --abort --change ${first}`,
      waitsFor: 'OtherChange',
    })
}
