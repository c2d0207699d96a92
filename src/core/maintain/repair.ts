/** Decides which nodes need a corrected command, after a command of `kobe node maintain` has broken some. */

import { someOf } from '../../base/some-of.ts'
import { nodesWithSameCommand } from './changed-command.ts'
import type { MaintainRequest } from './maintain-request.ts'
import { isFinished, type RunRecord } from './record.ts'

/** Adds every node whose command has run to the nodes to retry, if the request has `--retry-changed`. */
export function withChangedRetried(request: MaintainRequest, record: RunRecord | undefined): MaintainRequest {
  const spared = [...request.assumeDone, ...(request.options.skip ?? []), ...(record?.options.skip ?? [])]
  const changed = [...((request.retriesChanged && record?.commands) || [])].flatMap(([name, command]) =>
    command.outcome === undefined || spared.includes(name) ? [] : name,
  )
  return changed.length === 0 ? request : { ...request, retry: [...new Set([...request.retry, ...changed])] }
}

export interface Repair {
  readonly advice: string
  /** The options with which a resume follows the advice. */
  readonly retries: readonly string[]
}

/** Returns how to run a corrected command on the suspect nodes, or on all changed nodes if nothing speaks for those. */
export function repairOfNodes(record: RunRecord, suspects: readonly string[]): Repair {
  const { commands, operation } = record
  const finished = [...commands].flatMap(([name, one]) => (isFinished(one) ? name : []))
  const others = suspects.length === 0 ? finished : nodesWithSameCommand(record, suspects)
  const retriesAll = suspects.length === 0 || (others.length > 0 && operation?.result?.isChangeInDoubt === true)
  const retries = [...suspects.flatMap((name) => ['--retry', name]), ...(retriesAll ? ['--retry-changed'] : [])]
  const aboutOthers = retriesAll
    ? 'where the failing workload was never tried, so --retry-changed corrects those too'
    : 'and --retry-changed would correct those too'
  const choices =
    suspects.length === 0
      ? [
          `if the command is the cause, correct it and run it again on ${someOf(others)} with --resume --retry-changed`,
          'otherwise repeat your command line with --resume',
        ]
      : [
          `continue with --resume ${retries.join(' ')} and a corrected command`,
          ...(others.length === 0 ? [] : [`it has also run on ${someOf(others)}, ${aboutOthers}`]),
          'if you have repaired a node by hand or accept it as it is, use --assume-done in place of --retry',
        ]
  return { advice: [...choices, 'or give up with --abort'].join('; '), retries }
}
