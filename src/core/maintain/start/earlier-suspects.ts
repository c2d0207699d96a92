/** Keeps a run of `kobe node maintain` from spreading a change past a node that an earlier, aborted run has left as suspect. */

import type { Node } from '../../../api/builtin/node.ts'
import { named } from '../../nodes/state/problem.ts'
import { invalid, type MaintainRequest, refusal, resumeFlags } from '../maintain-request.ts'
import { lastTurnOf } from '../receipts/last-turn.ts'
import { changeOf, isSameChange, isSkipped, type RunRecord } from '../record/record.ts'
import { assumedDone, isChosen, isSuspectOfRun, suspectsOfRun } from '../turns/node-changes.ts'

/** Returns the commands with which a new run begins: those of the suspect nodes that the user has repaired by hand. */
export function acceptedSuspects(
  { assumeDone }: MaintainRequest,
  nodes: readonly Node[],
  now: number,
): RunRecord['commands'] {
  const entries = assumeDone.map((name) => {
    const node = nodes.find((one) => one.metadata.name === name && isSuspectOfRun(one))
    if (node === undefined)
      throw invalid(`--assume-done needs --resume, because ${name} is not suspect`, 'add that option')
    return [name, assumedDone(node, now)] as const
  })
  return new Map(entries)
}

/** Throws unless the run takes each such node first, or skips it. Nobody attends a scheduled run, so it takes none. */
export function refuseEarlierSuspects(request: MaintainRequest, record: RunRecord, nodes: readonly Node[]): void {
  const isTaken = (name: string): boolean =>
    isChosen(record, name) && (!request.isScheduled || request.retry.includes(name))
  const suspects = suspectsOfRun(nodes).filter(
    (name) => !record.commands.has(name) && !isSkipped(record, name) && !isTaken(name),
  )
  if (suspects.length === 0 || record.options.retirement || record.options.drill) return
  const canRetry = request.mode === 'resume' && suspects.every((name) => isChosen(record, name))
  const isOfChange = (node: Node): boolean => isSameChange(lastTurnOf(node)?.change ?? '', changeOf(record.options))
  const isOwn = request.isScheduled && nodes.every((node) => !suspects.includes(node.metadata.name) || isOfChange(node))
  throw refusal(
    `an earlier run has probably broken ${named(suspects)}`,
    'the same command would probably break the next node too',
    `${isOwn ? 'correct the command, and repeat your command line' : howToRepair(request, suspects, canRetry)}, or repair and uncordon ${named(suspects)}`,
    {
      skip: { nodes: suspects, resumes: false },
      next: canRetry && !isOwn ? { resume: true, retry: suspects } : undefined,
    },
  )
}

function howToRepair(request: MaintainRequest, suspects: readonly string[], canRetry: boolean): string {
  const each = (flag: string): string => suspects.map((name) => `${flag} ${name}`).join(' ')
  if (canRetry) return `correct the command, and add ${resumeFlags(request)} ${each('--retry')}`
  return `run a corrected command with ${each('--node')} and without --scheduled${request.inRound ? ' and --file' : ''}`
}
