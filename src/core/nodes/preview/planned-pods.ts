/** Adds pods and volumes to a dry-run plan: where pods would move, which would fit nowhere, and what could not be judged. */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import type { PodPlacement, Unreadable, Verdict } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import { dataLeftBehind } from '../limits/local-data.ts'
import { describePreemption } from '../limits/room.ts'
import type { PlannedBatch, PlannedNode } from '../state/cluster-insight.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { listing } from './planned-workloads.ts'

const podsWith = (placements: readonly PodPlacement[], wanted: Verdict): string[] => [
  ...new Set(placements.flatMap(({ pod, verdict }) => (verdict === wanted ? pod : []))),
]

/**
 * Returns the planned node with the placements of its pods, and findings for pods that fit nowhere or preempt others.
 * `placements` and `waitsFor` are those of the node's whole batch.
 */
export function withPods(
  node: PlannedNode,
  placements: readonly PodPlacement[],
  waitsFor: readonly Problem[],
): PlannedNode {
  const own = placements.filter(({ from }) => from === node.name)
  if (own.length === 0) return node
  const pods = podsWith(own, 'DoesNotFit')
  const blocks = waitsFor.some(({ reason }) => reason === NodeReason.NoRoom)
  const message = `${someOf(pods)}: no node would have room`
  return {
    ...node,
    pods: own.map(({ pod, verdict, to, reason }) => omitUndefined({ pod, verdict, to, reason })),
    findings: [
      ...(pods.length === 0 ? [] : [{ pods, blocks, message }]),
      ...own
        .filter(({ preemption }) => preemption)
        .map((one) => ({
          pods: [one.pod],
          blocks: blocks && one.preemption?.harm !== undefined,
          message: describePreemption(one),
        })),
    ].map((finding) => ({ kind: 'NoRoom', budgets: [], ...finding })),
  }
}

const OWN_SUCCESSOR = 'the last pod of a webhook may be evicted although it has to admit its own successor'

const WITHOUT: Readonly<Record<string, string>> = {
  persistentvolumes: 'no machine is terminated, and the place of pods with volumes is unknown',
  persistentvolumeclaims: 'the data on a node is judged from the volumes and pods alone',
  csinodes: 'the place of pods with CSI volumes is unknown',
  namespaces: 'the place of pods whose affinity selects namespaces is unknown, and so is the level of Pod Security',
  resourcequotas: 'a last Ready pod may be evicted although a quota refuses its successor',
  limitranges: 'a last Ready pod may be evicted although its requests or limits are no longer admitted',
  priorityclasses: 'a last Ready pod may be evicted although its PriorityClass is gone',
  runtimeclasses: 'a last Ready pod may be evicted although its RuntimeClass is gone',
  serviceaccounts: 'a last Ready pod may be evicted although its ServiceAccount is gone',
  deployments: 'the operation does not wait for the pods of Deployments to be Ready, and may evict the last one',
  statefulsets: 'the operation does not wait for the pods of StatefulSets to be Ready, and may evict the last one',
  replicasets: 'the operation does not wait for the pods of ReplicaSets that have no Deployment to be Ready',
  jobs: 'a Job that has no retry left is not waited for, and fails when its pod is evicted',
  cronjobs: 'a retirement is not refused for a CronJob that can run only on its nodes',
  resourceslices: 'a node that loses the devices of its ResourceSlices does not stop the operation',
  events: 'it is unknown why the pods of a StatefulSet are not created',
  services:
    'it is unknown whether a load balancer needs time to let go of a node, and which pods serve: the last endpoint of a Service may be evicted',
  mutatingwebhookconfigurations: OWN_SUCCESSOR,
  validatingwebhookconfigurations: OWN_SUCCESSOR,
}

/** The consequence of being unable to list a custom resource that owns pods. It applies to every resource that `WITHOUT` lacks. */
const WITHOUT_OWNERS =
  'their pods get one Ready successor for each that is evicted, even if the owner is scaled down meanwhile'

export const consequenceOf = ({ resource }: Unreadable): string => WITHOUT[resource] ?? WITHOUT_OWNERS

/**
 * Returns the plan's notes on pods that fit nowhere or cannot be judged, and on resources that could not be listed.
 * `placements` are those of all batches, in order.
 */
export function placementNotes(
  { observed: { scheduling }, profile }: RunFacts,
  placements: readonly PodPlacement[],
  getNewNodes = false,
): Note[] {
  if (scheduling === undefined) return []
  const about = (reason: NodeReason, names: readonly string[], what: string, level: Note['level']): Note[] =>
    names.length === 0 ? [] : [note(reason, `${what}: ${someOf(names)}`, level)]
  const unknown = 'whether these pods fit is unknown, so the next batch waits until they are scheduled'
  const [account, role] =
    profile.words.remediesFor === 'operator'
      ? ['the operator', 'the ClusterRole kobe-nodes']
      : ['this account', 'deploy/rbac/maintain.yaml']
  const unplaced = getNewNodes
    ? 'these pods are down until an autoscaler has added a node'
    : 'without a place at the end'
  return [
    ...about(NodeReason.NoRoom, podsWith(placements, 'DoesNotFit'), unplaced, getNewNodes ? 'Info' : 'Warning'),
    ...about(NodeReason.DrainPreview, podsWith(placements, 'Unknown'), unknown, 'Info'),
    ...scheduling.unreadable.map((unreadable) => {
      const { resource, forbidden, isUnserved, message } = unreadable
      const why = forbidden
        ? `${account} lacks the permission to list ${resource} (see ${role})`
        : `${resource} could not be listed (${message})`
      return note(
        NodeReason.NoData,
        `${why}: ${consequenceOf(unreadable)}`,
        resource in WITHOUT && !isUnserved ? 'Warning' : 'Info',
      )
    }),
  ]
}

export function folderNotes(facts: RunFacts, batches: readonly PlannedBatch[]): Note[] {
  const names = batches.flatMap(({ nodes }) => nodes.map(({ name }) => name))
  const pods = names.flatMap((name) => podsOn(facts, name))
  const title = 'any data in these hostPath folders or unclaimed volumes is lost with its machine'
  return listing(NodeReason.LocalData, title, dataLeftBehind(facts.observed, names, pods), 'Warning')
}
