/** The objects that show a workload to the planners, and the real drains over its pods. */
import type { TrimmedPod } from '../../../src/api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../src/api/builtin/policy.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import type { DrainPlan } from '../../../src/core/drain/model.ts'
import { planDrain } from '../../../src/core/drain/plan-drain.ts'
import { recordGaps } from '../../../src/core/nodes/gaps/record-gaps.ts'
import { drainPolicyOf } from '../../../src/core/nodes/limits/drain-policy.ts'
import { workloadOf } from '../../../src/core/nodes/limits/workload.ts'
import type { NodesObserved } from '../../../src/core/nodes/model.ts'
import { drainOverrides, successorWait } from '../../../src/core/nodes/run/drain-overrides.ts'
import { deadlineOf, drainStart, runFacts } from '../../../src/core/nodes/state/run-facts.ts'
import type { SchedulingFacts } from '../../../src/core/placement/model.ts'
import { recordFromTotals } from '../../../src/migrations/format-5-gap-totals.ts'
import { T0 } from '../../support/fixtures/builders.ts'
import { placementPod } from '../../support/fixtures/placement.ts'
import { isLive, isTooSmall, minAvailableOf, type Pod, readyCount, type Service } from './service.ts'

export const REFUSAL = 'exceeded quota'

const LONG_AGO = T0 - 86_400_000
const NAMED = { name: 'web', namespace: 'default', uid: 'web' }
const selector = { matchLabels: { app: 'web' } }

export const uidOf = ({ id, revision, node }: Pod): string => `${id}-${revision}-${node}`

function podObject(service: Service, pod: Pod, now: number): TrimmedPod {
  const { kind, trouble, large, home } = service
  const object = placementPod(`web-${pod.id}`, pod.node, {
    ...(kind === 'Deployment'
      ? { owner: `web-r${pod.revision}`, labels: { app: 'web', 'pod-template-hash': `r${pod.revision}` } }
      : { owner: 'web', ownerKind: kind }),
    ...(large && { cpu: '3' }),
    ...(trouble === 'huge' && { cpu: '8' }),
    ...(trouble === 'pinned' && { nodeSelector: { 'kubernetes.io/hostname': home } }),
  })
  const deletion = !isLive(pod) && { deletionTimestamp: formatTimestamp(now) }
  // A DaemonSet's pod has the UID of its predecessor here, so its last eviction would never end. The table of safeguards has that eviction.
  const annotations = kind === 'DaemonSet' && { annotations: { [Annotation.evictDaemon]: 'false' } }
  const metadata = { ...object.metadata, uid: uidOf(pod), ...deletion, ...annotations }
  return { ...object, metadata, ...(pod.state !== 'Unschedulable' && { status: statusOf(service, pod) }) }
}

function statusOf({ trouble }: Service, { node, state, restarts }: Pod): NonNullable<TrimmedPod['status']> {
  if (node === undefined) return { phase: 'Pending' }
  const ready = ['Ready', 'Stale', 'Terminating'].includes(state)
  const container =
    state === 'Broken' || (state === 'Starting' && trouble === 'crashing')
      ? { waiting: { reason: 'CrashLoopBackOff' } }
      : { running: { startedAt: formatTimestamp(LONG_AGO + restarts * 1000) } }
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }]
  return { phase: 'Running', conditions, containerStatuses: [{ ready, state: container }] }
}

function controllerObjects(service: Service, restartedAt: string | undefined): Partial<SchedulingFacts> {
  const { kind, wanted, revision, trouble, startsFirst = false } = service
  if (wanted === 0) return {}
  const live = service.pods.filter(isLive)
  const annotations = { [Annotation.deploymentRevision]: `${revision}`, [Annotation.startFirst]: `${startsFirst}` }
  const template = {
    metadata: { annotations: restartedAt && service.restarted ? { [Annotation.restartedAt]: restartedAt } : {} },
    spec: { containers: [], tolerations: [] },
  }
  const object = {
    metadata: { ...NAMED, generation: revision, annotations },
    spec: { replicas: wanted, selector, template },
  }
  const refusals = trouble === 'refused' && live.length < wanted ? [{ message: REFUSAL }] : []
  if (kind === 'DaemonSet') return { daemonSets: [object] }
  if (kind === 'StatefulSet')
    return {
      statefulSets: [{ ...object, status: { updateRevision: `r${revision}` } }],
      failedCreations: refusals.map((refusal) => ({ ...refusal, metadata: NAMED, involvedObject: NAMED })),
    }
  const status = {
    observedGeneration: revision,
    replicas: live.length,
    updatedReplicas: live.filter((pod) => pod.revision === revision).length,
    conditions: refusals.map((refusal) => ({ ...refusal, type: 'ReplicaFailure', status: 'True' })),
  }
  return { deployments: [{ ...object, status }] }
}

function budgetsOf(service: Service): DisruptionBudget[] {
  const minAvailable = minAvailableOf(service)
  if (minAvailable === undefined) return []
  const currentHealthy = readyCount(service)
  const disruptionsAllowed = Math.max(0, currentHealthy - minAvailable)
  const status = { currentHealthy, disruptionsAllowed, desiredHealthy: minAvailable, expectedPods: service.wanted }
  return [{ metadata: NAMED, spec: { selector, minAvailable }, status }]
}

const podsOn = (pods: readonly TrimmedPod[], node: string): TrimmedPod[] =>
  pods.filter(({ spec }) => spec?.nodeName === node)

/** Adds the workload to an observation that has scheduling facts. */
export function withService(observed: NodesObserved, service: Service | undefined, now: number): NodesObserved {
  if (service === undefined) return observed
  const { spec, status } = observed.cluster
  const pods = (service.cached ?? service.pods).map((pod) => podObject(service, pod, now))
  const nodes = observed.scheduling!.nodes.map((node) =>
    isTooSmall(service, node.metadata.name)
      ? { ...node, status: { ...node.status, allocatable: { ...node.status?.allocatable, cpu: '2' } } }
      : node,
  )
  const controllers = controllerObjects(service, status?.operation?.batch?.startedFirst?.[0]?.restartedAt)
  const seen = {
    ...observed,
    scheduling: { ...observed.scheduling!, nodes, pods, budgets: budgetsOf(service), ...controllers },
    members: observed.members.map(({ drain: _simplified, ...member }) => {
      return { ...member, workload: workloadOf(spec, podsOn(pods, member.name)) }
    }),
  }
  const members = seen.members.map((member) =>
    service.drains.includes(member.name) && member.node
      ? { ...member, drain: drainOf(seen, member.name, now) }
      : member,
  )
  // As for an operator that has just taken over: there are no events, and only the stored totals are known.
  const lock = status?.operation
  return {
    ...seen,
    members,
    gaps: lock && {
      ...recordGaps(runFacts(seen, lock, now), recordFromTotals(lock), { events: undefined }),
      unwatched: [],
    },
  }
}

/** Plans a drain as the executor does, but without its memory of answers. */
export function drainOf(observed: NodesObserved, name: string, now: number): DrainPlan {
  const facts = runFacts(observed, observed.cluster.status!.operation!, now)
  const member = facts.byName.get(name)!
  const { pods, budgets } = observed.scheduling!
  return planDrain(
    {
      node: { name, reachable: member.node!.ready, machineOff: member.machine?.state === 'Stopped' },
      pods: podsOn(pods, name),
      daemonSets: new Set(['default/web']),
      attachedClaims: new Set(),
      successorWait: successorWait(facts),
      budgets,
      policy: { ...drainPolicyOf(observed), ...drainOverrides(facts, member) },
      startedAt: drainStart(facts),
      operationDeadline: deadlineOf(facts),
      memory: new Map(),
    },
    now,
  )
}
