/**
 * Runs the hooks of one node as Jobs, after Jobs that pull the images that are needed later:
 *
 *   pull -> BeforeDrain -> (cordon, drain) -> AfterDrain -> (down, back, end of its batch) -> AfterNode
 *
 * Progress is read from the Jobs, whose names are derived from the operation, the batch, the node and the hook.
 */

import type { OwedHooks } from '../../../api/v1alpha1/inherited-status.ts'
import type { Hook } from '../../../api/v1alpha1/node-jobs.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { componentLabels, jobName, NODE_ANNOTATION } from '../../node-jobs/node-pod.ts'
import { type JobSettings, renderNodeJob } from '../../node-jobs/render-job.ts'
import type { HookJob } from '../hook-facts.ts'
import type { ClusterNode } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import {
  afterNodeHooks,
  BATCHES_LABEL,
  HOOK_COMPONENT,
  hooksOf,
  isForGroup,
  OPERATION_LABEL,
  READ_ONLY_ANNOTATION,
  targetVersion,
  upgradeJobOf,
} from '../state/hooks.ts'
import { isGoingDown } from '../state/node-progress.ts'
import type { Problem } from '../state/problem.ts'
import { differs, nodeTimeoutMs, type RunFacts } from '../state/run-facts.ts'
import { failStep, type NextStep } from '../state/step-view.ts'

export interface Task {
  /** The name of the task's Job. */
  readonly name: string
  readonly title: string
  /** The name of the task's hook. It is absent for an image pull or a check. */
  readonly hook?: string
  readonly settings: JobSettings
  /** The name of the node that the task is for. */
  readonly node: string
  readonly when: Hook['when'] | 'Pull' | 'LockCheck'
}

export const hooksFor = (facts: RunFacts, when: Hook['when'], group: string): Hook[] =>
  hooksOf(facts).filter((hook) => hook.when === when && isForGroup(facts.spec, hook, group))

/**
 * Returns a key for the current batch, which becomes part of the Job names. A rotation may take the same node in
 * several batches, and each needs its own Jobs.
 */
export const turnOf = ({ lock }: RunFacts): string => `${lock.uid}/${lock.batches ?? 0}/${lock.batch === undefined}`

export function hookTask(facts: RunFacts, hook: Hook, node: string, turn = turnOf(facts)): Task {
  const { name, when } = hook
  const identity = when === 'BeforeOperation' ? facts.lock.uid : `${turn}/${node}`
  return {
    name: jobName('hook', name, `${identity}/${when}`),
    title: `hook ${name}`,
    hook: name,
    settings: hook,
    node,
    when,
  }
}

/**
 * Returns the tasks that retry a node's failed AfterNode hooks. Each operation retries a failed hook once, and so does
 * each resumption of a rotation.
 */
export const retryTasks = (facts: RunFacts, { name, hooks }: OwedHooks): Task[] =>
  afterNodeHooks(facts, hooks).map((hook) =>
    hookTask(facts, hook, name, `${turnOf(facts)}/retry/${facts.lock.resumes ?? 0}`),
  )

/**
 * Returns a task for each image that the node's later Jobs need. The task pulls the image before the drain. Its pod is
 * like that of the later Job, but runs `true`. So it also reveals a missing Secret, or an admission policy that denies
 * the pod.
 */
function pullTasks(facts: RunFacts, { name: node, group }: ClusterNode): Task[] {
  const later = [
    ...hooksFor(facts, 'AfterDrain', group),
    ...upgradeJobOf(facts),
    ...hooksFor(facts, 'AfterNode', group),
  ]
  return [...new Map(later.map((settings) => [settings.image, settings]))].map(([image, settings]) => ({
    name: jobName('pull', node, `${turnOf(facts)}/${node}/${image}`),
    title: `the pull of ${image}`,
    settings: { ...settings, command: ['true'], args: [] },
    node,
    when: 'Pull',
  }))
}

/**
 * Returns a task for each outdated control node that can run Jobs. The task runs the upgrade image with `checkArgs`.
 * All of these checks run before the first node is changed, so that none stops an upgrade that is half done.
 */
export function checkTasks(facts: RunFacts): Task[] {
  const args = facts.spec.provider.reboot?.upgrade?.checkArgs
  const [settings] = upgradeJobOf(facts)
  if (args === undefined || settings === undefined) return []
  return facts.observed.members
    .filter((member) => member.type === 'control' && canRunJobs(member) && differs(facts, member))
    .map(({ name: node }) => ({
      name: jobName('check', node, `${facts.lock.uid}/${node}`),
      title: 'the check before the upgrade',
      settings: { ...settings, args },
      node,
      when: 'BeforeOperation',
    }))
}

export const canRunJobs = ({ node, machine }: ClusterNode): boolean =>
  node?.ready === true &&
  (machine?.state ?? 'Running') === 'Running' &&
  (node.labels?.['kubernetes.io/os'] ?? 'linux') === 'linux'

/**
 * Returns true if the task's Job has succeeded. A pull also counts if its container failed, because an image need not
 * contain the program `true`, and has been pulled all the same.
 */
const isDone = ({ when }: Task, job: HookJob | undefined): boolean =>
  job?.state === 'Succeeded' || (when === 'Pull' && job?.exitCode !== undefined)

export const openHooks = ({ observed }: RunFacts, tasks: readonly Task[]): string[] =>
  tasks.flatMap((task) => (isDone(task, observed.hookJobs?.get(task.name)) ? [] : (task.hook ?? [])))

export type TaskProgress = { readonly failure: Problem } | { readonly action: NodeAction; readonly waits: string }

/**
 * Returns the progress of the first task that is not done, or undefined if all are. The result includes the action
 * `CreateJob` even while the Job runs, and `withHooks` drops that action if the Job exists.
 */
export function nextTask(facts: RunFacts, tasks: readonly Task[]): TaskProgress | undefined {
  const { hookJobs, hookJobsError } = facts.observed
  const jobOf = ({ name }: Task) => hookJobs?.get(name)
  const task = tasks.find((one) => !isDone(one, jobOf(one)))
  if (task === undefined) return undefined
  const reason = task.when === 'Pull' ? NodeReason.PullFailed : NodeReason.HookFailed
  const failure = (why: string) => ({ failure: { reason, message: `${task.title} ${why}` } })
  if (hookJobsError !== undefined) return failure(`cannot be followed: ${hookJobsError}`)
  const { state, message = 'is starting' } = jobOf(task) ?? {}
  if (state === 'Failed' || state === 'Stuck') return failure(message)
  const action = createJob(facts, task)
  return action === undefined ? failure('has no Ready node to run on') : { action, waits: `${task.title} ${message}` }
}

export function createJob(facts: RunFacts, { name, title, settings, node, when }: Task): NodeAction | undefined {
  const { lock, observed, byName } = facts
  const own = byName.get(node)
  const host =
    own !== undefined && canRunJobs(own)
      ? own
      : observed.members.filter(canRunJobs).find(({ name: other }) => !facts.entries.has(other))
  if (host === undefined) return undefined
  const isCheck = when === 'LockCheck'
  const job = renderNodeJob({
    name,
    settings,
    nodeName: host.name,
    hasHost: host === own,
    cluster: observed.cluster.metadata.name,
    version: targetVersion(facts),
    env: { KOBE_NODE_NAME: node, KOBE_HOOK: when, KOBE_OPERATION: lock.name, KOBE_OUTCOME: lock.outcome?.phase },
    labels: {
      ...componentLabels(HOOK_COMPONENT),
      [OPERATION_LABEL]: lock.uid,
      [BATCHES_LABEL]: String(lock.batches ?? 0),
    },
    annotations: { [NODE_ANNOTATION]: node, ...(isCheck && { [READ_ONLY_ANNOTATION]: 'true' }) },
    // A lock check's Job is kept only for `nodeTimeout`. It fails whenever it finds a lock, and would otherwise set off
    // alerts on failed Jobs for a day.
    keptSeconds: isCheck ? Math.ceil(nodeTimeoutMs(facts) / 1000) : undefined,
  })
  return { kind: 'CreateJob', node, job, title, changesNothing: when === 'Pull' || isCheck }
}

function asStep(facts: RunFacts, step: NodeStep, { name }: ClusterNode, tasks: readonly Task[]): NextStep | undefined {
  const isTooLate = isGoingDown(facts.entries.get(name)) || facts.lock.scale?.removingSince !== undefined
  const next = isTooLate ? undefined : nextTask(facts, tasks)
  if (next === undefined) return undefined
  if ('failure' in next) return failStep(next.failure.reason, next.failure.message)
  return { step, ...next, forPods: true }
}

export const tasksOf = (
  facts: RunFacts,
  when: Hook['when'],
  { name, group }: Pick<ClusterNode, 'name' | 'group'>,
): Task[] =>
  hooksFor(facts, when, group).map((hook) =>
    hookTask(facts, hook, name, when === 'AfterNode' ? turnAfter(facts) : undefined),
  )

/** An AfterNode hook that begins inside a window already has the key that it has after the window, so that it runs only once. */
const turnAfter = (facts: RunFacts): string =>
  facts.batch?.window ? `${facts.lock.uid}/${(facts.lock.batches ?? 0) + 1}/true` : turnOf(facts)

/** Returns the progress of the AfterNode hooks of the nodes that have left the running window. `next` is absent once they have passed. */
export const hooksAfterTurns = (facts: RunFacts): { name: string; next: TaskProgress | undefined }[] =>
  (facts.batch?.window && facts.lock.outcome === undefined ? (facts.lock.afterNode ?? []) : [])
    .filter(({ name }) => !facts.entries.has(name))
    .map((node) => ({ name: node.name, next: nextTask(facts, tasksOf(facts, 'AfterNode', node)) }))

/** Returns the next step of the node's image pulls and BeforeDrain hooks, or undefined once the node may be cordoned. */
export function beforeCordon(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const pulls = canRunJobs(member) ? pullTasks(facts, member) : []
  return asStep(facts, 'Claimed', member, [...pulls, ...tasksOf(facts, 'BeforeDrain', member)])
}

/** Returns the next step of the node's AfterDrain hooks, or undefined once the drained node may go down. */
export const afterDrainHooks = (facts: RunFacts, member: ClusterNode): NextStep | undefined =>
  asStep(facts, 'Draining', member, tasksOf(facts, 'AfterDrain', member))
