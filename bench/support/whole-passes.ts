/** CPU time of whole passes of a restart among 150,000 pods and their workloads. Each starts from a new observation, without indexes. */
import type { TrimmedPod } from '../../src/api/builtin/pod.ts'
import { controllerOf } from '../../src/api/resource.ts'
import { Label } from '../../src/api/v1alpha1/labels.ts'
import { type NodeOperationPlan, planNodeOperation } from '../../src/core/nodes/cluster/plan-node-operation.ts'
import { workloadOf } from '../../src/core/nodes/limits/workload.ts'
import type { NodesObserved } from '../../src/core/nodes/model.ts'
import { successorWait } from '../../src/core/nodes/run/drain-overrides.ts'
import { runFacts } from '../../src/core/nodes/state/run-facts.ts'
import type { SchedulingFacts } from '../../src/core/placement/model.ts'
import { T0 } from '../../test/support/fixtures/builders.ts'
import { aMember, heldNodes, upToDate } from '../../test/support/fixtures/node-builders.ts'
import { placementPod } from '../../test/support/fixtures/placement.ts'
import { NODES } from './node-passes.ts'
import { BATCH, clusterOf, LIMIT_MS, REPLICAS, ROUNDS } from './placement.ts'
import { summarize } from './statistics.ts'

const DAEMON_SETS = ['network', 'logs', 'storage']
const taints = [{ key: Label.rotation, value: 'old', effect: 'PreferNoSchedule' }]

const controllerNamed = (name: string) => ({
  metadata: { name, namespace: 'default', uid: name },
  spec: {
    replicas: REPLICAS,
    selector: { matchLabels: { app: name } },
    template: { spec: { containers: [], tolerations: [] } },
  },
})

/** A pod with a volume belongs to a StatefulSet, and any other to a Deployment. */
function owned(pod: TrimmedPod): TrimmedPod {
  const owner = controllerOf(pod)!
  const change = pod.spec?.volumes ? { kind: 'StatefulSet' } : { name: `${owner.name}-1`, uid: `${owner.name}-1` }
  const labels = { ...pod.metadata.labels, 'pod-template-hash': '1' }
  return { ...pod, metadata: { ...pod.metadata, labels, ownerReferences: [{ ...owner, ...change }] } }
}

/** Three pods of each node belong to DaemonSets, and every StatefulSet has a budget. */
function withWorkloads(cluster: SchedulingFacts): SchedulingFacts {
  const daemons = DAEMON_SETS.flatMap((owner) =>
    cluster.nodes.map(({ metadata: { name } }) =>
      placementPod(`${owner}-${name}`, name, { owner, ownerKind: 'DaemonSet' }),
    ),
  )
  const replicas = cluster.pods.slice(daemons.length)
  const controllersOf = (pods: readonly TrimmedPod[]) =>
    [...new Set(pods.map((pod) => controllerOf(pod)!.name))].map(controllerNamed)
  const statefulSets = controllersOf(replicas.filter(({ spec }) => spec?.volumes))
  const status = {
    disruptionsAllowed: 1,
    currentHealthy: REPLICAS,
    desiredHealthy: REPLICAS - 1,
    expectedPods: REPLICAS,
  }
  return {
    ...cluster,
    pods: [...daemons, ...replicas.map(owned)],
    deployments: controllersOf(replicas.filter(({ spec }) => !spec?.volumes)),
    statefulSets,
    daemonSets: DAEMON_SETS.map(controllerNamed),
    budgets: statefulSets.map(({ metadata, spec: { selector } }) => ({
      metadata,
      spec: { selector, maxUnavailable: 1 },
      status,
    })),
  }
}

function withPods(observed: NodesObserved, scheduling: SchedulingFacts): NodesObserved {
  const byNode = Map.groupBy(scheduling.pods, ({ spec }) => spec?.nodeName)
  const members = observed.members.map((member) => ({
    ...member,
    workload: workloadOf(observed.cluster.spec, byNode.get(member.name) ?? []),
  }))
  return { ...observed, members, scheduling }
}

/** The outdated nodes are far apart, so that a batch holds as many different workloads as it can. */
function betweenBatches(scheduling: SchedulingFacts): NodesObserved {
  const workers = scheduling.nodes.map(({ metadata }, at) =>
    aMember(metadata.name, at % REPLICAS === 0 ? { node: { taints } } : upToDate),
  )
  const workloads = scheduling.deployments!.slice(0, 1_500).map(({ metadata: { uid } }) => ({ uid, ready: REPLICAS }))
  const evicted = workloads.map(({ uid }) => ({ uid: `${uid}-1` }))
  const lock = { batches: 1, done: BATCH, workloads, evicted, soakUntil: new Date(T0).toISOString() }
  const members = [aMember('c1', upToDate), ...workers]
  return withPods(heldNodes(members, { operation: { maxUnavailable: BATCH }, lock }), scheduling)
}

function afterWrite(observed: NodesObserved): NodesObserved {
  const [action] = planNodeOperation(observed, T0).actions
  return action?.kind === 'SetCluster'
    ? { ...observed, cluster: { ...observed.cluster, status: action.status } }
    : observed
}

/** The batch is cordoned, and half of its pods have successors that the scheduler has not placed yet. */
function inMidDrain(picking: NodesObserved): NodesObserved {
  const claimed = afterWrite(picking)
  const batch = new Set<unknown>(claimed.cluster.status?.operation?.batch?.nodes.map(({ name }) => name))
  const members = claimed.members.map((member) =>
    batch.has(member.name)
      ? { ...member, ...aMember(member.name, { node: { mark: 'boot-1', cordon: 'ours' } }) }
      : member,
  )
  const before = picking.scheduling!
  const nodes = before.nodes.map((node) =>
    batch.has(node.metadata.name) ? { ...node, spec: { unschedulable: true } } : node,
  )
  const pods = before.pods.map((pod, at) => {
    const { nodeName, ...spec } = pod.spec!
    return batch.has(nodeName) && at > before.pods.length / 2 ? { ...pod, spec, status: { phase: 'Pending' } } : pod
  })
  return afterWrite(withPods(afterWrite({ ...claimed, members }), { ...before, nodes, pods }))
}

/** How many nodes the pass claims or drains. A pass that merely waits would measure too little. */
const nodesIn = ({ actions }: NodeOperationPlan): number =>
  actions[0]?.kind === 'SetCluster'
    ? (actions[0].status.operation?.batch?.nodes.length ?? 0)
    : actions.filter(({ kind }) => kind === 'DrainNode').length

function measure(observed: NodesObserved): { readonly p50: number; readonly nodes: number } {
  let nodes = 0
  const times = Array.from({ length: ROUNDS }, () => {
    const lists = Object.entries(observed.scheduling!).map(([name, list]) => [name, [...list]])
    const fresh = { ...observed, members: [...observed.members], scheduling: Object.fromEntries(lists) }
    const before = process.cpuUsage()
    // The controller asks for this on behalf of the drains before it plans.
    successorWait(runFacts(fresh, fresh.cluster.status!.operation!, T0))
    nodes = nodesIn(planNodeOperation(fresh, T0))
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1000
  })
  return { p50: summarize(times).p50, nodes }
}

export function wholePasses(): { readonly figures: object; readonly problems: readonly string[] } {
  const passes = Object.entries({ withRoom: '4', full: '3' }).flatMap(([cluster, cpu]) => {
    // The first pass after a batch only stores that its workloads have recovered.
    const picking = afterWrite(betweenBatches(withWorkloads(clusterOf(NODES, cpu))))
    return [
      { cluster, pass: 'picking', ...measure(picking) },
      { cluster, pass: 'draining', ...measure(inMidDrain(picking)) },
    ]
  })
  const problems = passes.flatMap(({ cluster, pass, p50, nodes }) => [
    ...(p50 < LIMIT_MS ? [] : [`a whole pass (${pass}, ${cluster}) took ${p50} ms of CPU, not under ${LIMIT_MS} ms`]),
    ...(nodes === BATCH ? [] : [`a whole pass (${pass}, ${cluster}) worked on ${nodes} nodes instead of ${BATCH}`]),
  ])
  return { figures: passes, problems }
}
