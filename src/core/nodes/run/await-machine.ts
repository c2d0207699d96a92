/**
 * Makes a restart in place wait while a package manager holds a lock on the node, or a systemd inhibitor blocks its
 * shutdown. The check runs before the cordon and again after the drain. Each check is a chain of Jobs. A Job ends when
 * the set of lock holders changes, and reports the new holders, for which the next Job then waits.
 */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { isOver } from '../../node-jobs/job-progress.ts'
import { HELD, lockCheckCommand } from '../../node-jobs/lock-check.ts'
import { jobName } from '../../node-jobs/node-pod.ts'
import type { Note } from '../../plan.ts'
import type { ClusterNode } from '../model.ts'
import { lockCheckOf } from '../state/hooks.ts'
import { deadlineOf, nodeTimeoutMs, type RunFacts } from '../state/run-facts.ts'
import { aboutNode, note } from '../state/step.ts'
import { type NextStep, skipStep } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { canRunJobs, createJob, turnOf } from './hook-steps.ts'

type Moment = 'Claimed' | 'Draining'

interface Check {
  /** The name of the last Job of the chain, which may not exist yet. */
  readonly name: string
  /** The lock holders that the previous Job of the chain found. The string is empty for the first Job. */
  readonly holders: string
  readonly isFree: boolean
  /** The reason why the last Job has given no answer: it has failed, is stuck, or cannot be read. */
  readonly failure: string | undefined
}

function checkAt(facts: RunFacts, node: string, moment: Moment): Check {
  const { hookJobs, hookJobsError } = facts.observed
  let holders = ''
  for (let round = 0; ; round += 1) {
    const name = jobName('locks', node, `${turnOf(facts)}/${node}/${moment}/${round}`)
    const job = hookJobs?.get(name)
    if (job?.exitCode !== HELD) {
      const hasFailed = job !== undefined && (isOver(job) || job.state === 'Stuck')
      return { name, holders, isFree: job?.state === 'Succeeded', failure: hasFailed ? job.message : hookJobsError }
    }
    holders = job.log || 'something holds a lock'
  }
}

/**
 * Returns true if the check failed without ever seeing a lock holder. A holder that was seen keeps the node waiting
 * until a Job finds it gone.
 */
const cannotCheck = ({ isFree, holders, failure }: Check): boolean => !isFree && holders === '' && failure !== undefined

/**
 * Returns a step that waits while a process holds a lock on the node, or undefined once the node may proceed. The node
 * is skipped if a lock is still held half of `nodeTimeout` before its deadline, because the restart itself
 * needs the remaining time.
 */
export function awaitMachine(facts: RunFacts, member: ClusterNode, step: Moment): NextStep | undefined {
  const [settings] = lockCheckOf(facts)
  const { name: node } = member
  if (settings === undefined || !canRunJobs(member) || facts.entries.get(node)?.stopRequestedAt) return undefined
  const check = checkAt(facts, node, step)
  if (check.isFree || [check, checkAt(facts, node, 'Claimed')].some(cannotCheck)) return undefined
  const { name, holders } = check
  if (holders !== '' && facts.now >= deadlineOf(facts, node) - nodeTimeoutMs(facts) / 2)
    return skipStep(`not restarted, because ${holders}: try again later, or use --ignore-locks`)
  const timeout = holders === '' ? settings.timeout : nodeTimeoutOf(facts.spec)
  const action = createJob(facts, {
    name,
    title: 'the check for locks',
    settings: { ...settings, timeout, command: lockCheckCommand(holders) },
    node,
    when: 'LockCheck',
  })
  const waits = holders === '' ? 'checking for package locks and inhibitors' : `the restart waits: ${holders}`
  return { step, waits, forPods: holders !== '', ...(action && { action }) }
}

export function uncheckedNotes(facts: RunFacts, member: ClusterNode): Note[] {
  if (lockCheckOf(facts).length === 0) return []
  const check = [checkAt(facts, member.name, 'Claimed'), checkAt(facts, member.name, 'Draining')].find(cannotCheck)
  if (check === undefined) return []
  const message = `${member.name} will be restarted without knowing of package locks and inhibitors: the check ${check.failure}`
  return [note(NodeReason.LocksUnknown, message, 'Warning', aboutNode(member.name, member.node?.uid))]
}
