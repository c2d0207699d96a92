/**
 * Finds what has no pods now, and could run only on the nodes of a retirement: CronJobs, suspended Jobs, and workloads
 * that are scaled to zero. No drain would show that they are left without a node.
 */

import type { TrimmedPodSpec } from '../../../api/builtin/pod.ts'
import { isDeleting, type KubeObject } from '../../../api/resource.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { restartedNode } from '../../placement/future-nodes.ts'
import { isPassing, type PlacementNode, type SchedulingFacts } from '../../placement/model.ts'
import { nodeMatches } from '../../placement/node-affinity.ts'
import { mayRunOnNewNode } from '../../placement/placeholder-place.ts'
import { untolerated } from '../../placement/taints.ts'
import type { Note } from '../../plan.ts'
import { MAX_NAMED } from '../availability/records/interruptions.ts'
import { nameWithKind } from '../availability/workloads.ts'
import { isDue, isNotChosen } from '../state/command.ts'
import { makesRoom, oldPoolLabels } from '../state/make-room.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { listing } from './planned-workloads.ts'

interface IdleWorkload {
  readonly name: string
  readonly object: KubeObject
  readonly spec: TrimmedPodSpec
}

function idleWorkloads({
  deployments = [],
  statefulSets = [],
  cronJobs = [],
  jobs = [],
}: SchedulingFacts): IdleWorkload[] {
  const idle = (kind: string, object: KubeObject, spec: TrimmedPodSpec | undefined): IdleWorkload[] =>
    spec === undefined || isDeleting(object) ? [] : [{ name: nameWithKind(kind, object), object, spec }]
  return [
    ...cronJobs.flatMap((one) => idle('CronJob', one, one.spec?.jobTemplate.spec.template.spec)),
    ...jobs.flatMap((one) => (one.spec.suspend ? idle('Job', one, one.spec.template.spec) : [])),
    ...Object.entries({ Deployment: deployments, StatefulSet: statefulSets }).flatMap(([kind, all]) =>
      all.flatMap((one) => (one.spec.replicas === 0 ? idle(kind, one, one.spec.template.spec) : [])),
    ),
  ]
}

/** A pod that names its node bypasses the scheduler, and so the taints. */
const admits = (node: PlacementNode, spec: TrimmedPodSpec): boolean =>
  spec.nodeName
    ? spec.nodeName === node.metadata.name
    : nodeMatches(spec, node) && untolerated(node.spec?.taints, spec.tolerations ?? []) === undefined

function strandedWorkloads(facts: RunFacts, scheduling: SchedulingFacts): IdleWorkload[] {
  const { chosen = [], staying = [] } = Object.groupBy(scheduling.nodes, ({ metadata, spec }) => {
    const member = facts.byName.get(metadata.name)
    if (member !== undefined && isDue(member)) return 'chosen'
    // A cordoned node takes no pod, whether an earlier retirement or a person has cordoned it.
    return (member === undefined || isNotChosen(member)) && !spec?.unschedulable ? 'staying' : 'neither'
  })
  const [going, left] = [chosen.map(restartedNode), staying.map(restartedNode)]
  return idleWorkloads(scheduling).filter(
    ({ spec }) => !left.some((node) => admits(node, spec)) && going.some((node) => admits(node, spec)),
  )
}

/** Returns the refusal of a retirement that adds no nodes, and a warning for what the user or an autoscaler has to see to. */
export function judgeIdleWorkloads(facts: RunFacts): { readonly refusal?: Problem; readonly notes: readonly Note[] } {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !keepsEmptiedNodes(facts.profile)) return { notes: [] }
  const failed = scheduling.unreadable.find((one) => one.resource === 'cronjobs' && isPassing(one))
  if (failed !== undefined) {
    const message = `the CronJobs could not be listed (${failed.message}), and one may need these nodes: try again`
    return { refusal: { reason: NodeReason.NoData, message }, notes: [] }
  }
  const isExcused = ({ object: { metadata }, spec }: IdleWorkload): boolean =>
    overridesOf(facts.observed).allowNoRoom === true ||
    (makesRoom(facts) && !spec.nodeName && mayRunOnNewNode(scheduling, { metadata, spec }, oldPoolLabels(facts)))
  const { excused = [], refused = [] } = Object.groupBy(strandedWorkloads(facts, scheduling), (one) =>
    isExcused(one) ? 'excused' : 'refused',
  )
  const namesOf = (all: readonly IdleWorkload[]): string[] => all.map(({ name }) => name)
  const title = 'the next pods of these workloads need a new node, because only the chosen nodes admit them'
  const message = `${someOf(namesOf(refused), MAX_NAMED)} can run on no staying node, so the next pods would stay Pending: change the node selector, affinity or tolerations, or add or uncordon a node that meets them, or accept that with --allow-no-room`
  return {
    ...(refused.length > 0 && { refusal: { reason: NodeReason.NoRoom, message } }),
    notes: listing(NodeReason.NoRoom, title, namesOf(excused), 'Warning'),
  }
}
