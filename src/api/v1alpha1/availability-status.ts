/**
 * Defines the status fields in which a node operation tracks the workloads that it disrupts. Also defines the fields
 * that one operation leaves for the next.
 */
import type { Static } from '@sinclair/typebox'
import { count, flag, keyedList, list, longCount, name, object, optional, timestamp } from '../field.ts'

/** Maximum length of `status.operation.evicted` and `status.operation.workloads`. */
export const MAX_EVICTED = 4_000

/** The maximum length of most lists in which an operation records nodes, pods or workloads. */
export const MAX_RECORDED = 500

export const LIMIT = { maxItems: MAX_RECORDED }
const uid = name('Its UID.', { maxLength: 64 })
const title = name('Its kind, namespace and name.', { maxLength: 400 })
export const nodeName = name('Name of the node.', { maxLength: 253 })
export const uids = (description: string) => list(description, uid, LIMIT)

/** The maximum length of each list of Services that is stored for one workload. */
export const MAX_SERVICES = 8

const revision = (description: string) => name(description, { maxLength: 317 })

/** The facts about a workload that must be stored, because they cannot be read from the cluster while its pods are missing. */
const IDENTITY = {
  owner: optional(
    object("The workload's controller, unless it is a Deployment, StatefulSet or ReplicaSet.", {
      apiVersion: name('Its API version.', { maxLength: 317 }),
      kind: name('Its kind.', { maxLength: 63 }),
      name: title,
    }),
  ),
  services: optional(
    list(
      "Services that select the workload's pods. If `owner` is not set, only Services that also select another workload or serve a webhook are listed.",
      uid,
      {
        maxItems: MAX_SERVICES,
      },
    ),
  ),
  primaryOf: optional(
    list(
      'Services that selected only the primary pod of a database, which was evicted. Kobe waits until each selects a Ready pod again.',
      uid,
      {
        maxItems: MAX_SERVICES,
      },
    ),
  ),
}

const WorkloadSchema = object('One workload.', {
  uid,
  ready: count('How many Ready pods the workload must have again before the operation continues.'),
  revision: optional(revision('The revision of the workload before the eviction, or when it recovered.')),
  recovered: optional(
    flag(
      'Whether the workload has regained its Ready pods since its last eviction. If so, Kobe does not wait for a later rollout of that workload.',
    ),
  ),
  recoveredAt: optional(
    timestamp('When the workload recovered. Pods created later are not attributed to the eviction.'),
  ),
  shortSince: optional(
    timestamp('When the operation began to wait because the recovered workload lost Ready pods again.'),
  ),
  sick: optional(
    flag(
      'Whether a pod was already failing before its eviction. If so, Kobe does not wait for its replacement to be Ready.',
    ),
  ),
  flapping: optional(count("How many of the workload's pods failed repeatedly before the first eviction.")),
  ...IDENTITY,
})

const DaemonNodeSchema = object('One node.', {
  name: nodeName,
  unready: optional(uids('DaemonSets that had no Ready pod on the node.')),
  lastStart: optional(
    timestamp("When a DaemonSet container last started on the node, before the change, by the node's clock."),
  ),
})

const GapSchema = object('One workload.', {
  uid,
  name: title,
  since: optional(timestamp('When the workload lost its last Ready pod. Absent while it has one.')),
  seconds: count('Total seconds of its earlier periods without a Ready pod.'),
})

const OpenBudgetsSchema = list(
  'PodDisruptionBudgets that allowed an eviction when a batch began. If one stops allowing evictions, Kobe waits until it allows them again, even in a repeated operation.',
  name('Its namespace and name.', { maxLength: 317 }),
  LIMIT,
)

const ForcedPodSchema = object('One pod.', {
  uid,
  name: name('Its namespace and name.', { maxLength: 317 }),
  budget: name('Namespace and name of the PodDisruptionBudget that did not allow its eviction.', { maxLength: 317 }),
})
export type ForcedPod = Static<typeof ForcedPodSchema>

export const ForcedPodsSchema = keyedList(
  'The first 500 pods that a forced drain deleted despite a disruption budget.',
  ForcedPodSchema,
  ['uid'],
  LIMIT,
)

export const AVAILABILITY_FIELDS = {
  evicted: optional(
    keyedList(
      'Controllers of the pods that this operation evicted most recently.',
      object('One controller.', {
        uid,
        pending: optional(count("How many of the controller's pods were unscheduled before the first eviction.")),
        unready: optional(
          count("How many of the controller's pods were scheduled but not Ready before the first eviction."),
        ),
        placed: optional(
          count(
            "How many of the controller's pods were scheduled. Kobe attributes further pods to a scale-up, not to the eviction.",
          ),
        ),
      }),
      ['uid'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  workloads: optional(
    keyedList('Workloads whose pods this operation evicted most recently.', WorkloadSchema, ['uid'], {
      maxItems: MAX_EVICTED,
    }),
  ),
  recoveriesAt: optional(timestamp('When a workload was last stored as recovered.')),
  daemons: optional(
    object(
      'The DaemonSets whose pods must be Ready again on the nodes that were restarted or upgraded most recently.',
      {
        sets: uids('DaemonSets that had a Ready pod on one of the nodes.'),
        generations: optional(
          keyedList(
            'Generations of the DaemonSets when the last batch began.',
            object('One DaemonSet.', { uid, generation: longCount('The generation of the DaemonSet.') }),
            ['uid'],
            LIMIT,
          ),
        ),
        nodes: keyedList('The nodes, as they were when their batch began.', DaemonNodeSchema, ['name'], LIMIT),
      },
    ),
  ),
  gaps: optional(
    keyedList(
      'Evicted workloads that were without a Ready pod. `status.gaps` of the NodeOperation has the whole record.',
      GapSchema,
      ['uid'],
      LIMIT,
    ),
  ),
  interrupted: optional(
    keyedList(
      'Running pods of Jobs, and pods without a controller, on the drained nodes.',
      object('One pod, under the name of its Job if it has one.', { uid, name: title }),
      ['uid'],
      LIMIT,
    ),
  ),
  forcedPods: optional(
    keyedList(
      'The first 500 pods that a forced drain deletes despite a disruption budget.',
      ForcedPodSchema,
      ['uid'],
      LIMIT,
    ),
  ),
  preempted: optional(
    keyedList(
      'The latest Ready pods that the scheduler preempted to make room for the replacements of evicted pods.',
      object('One pod, under the name of its workload.', { uid, name: title }),
      ['uid'],
      LIMIT,
    ),
  ),
  openBudgets: optional(OpenBudgetsSchema),
}

/** The fields of a ManagedCluster's `status` that one operation leaves for the next to start from. */
export const INHERITED_FIELDS = {
  openBudgets: optional(OpenBudgetsSchema),
}

/** The fields of `status.operation.batch` in a ManagedCluster that track the moved pods of the current batch. */
export const BATCH_FIELDS = {
  trial: optional(
    object('The pod that Kobe evicts first, to test that an already changed node can run pods.', {
      pod: name('UID of the pod.', { maxLength: 64 }),
      workload: name('UID of its workload.', { maxLength: 64 }),
    }),
  ),
  soakSeconds: optional(count("Seconds added to the batch's deadline because `pace.soakTime` began during the batch.")),
  movedClaims: optional(
    list(
      "For Replace: volume claims of Ready pods on the batch's nodes. Drains wait until each moved claim has a Ready pod again.",
      name('Its namespace and name.', { maxLength: 317 }),
      LIMIT,
    ),
  ),
}

const StartFirstSchema = object('One Deployment.', {
  uid,
  generation: longCount('The generation of the Deployment before the restart.'),
  replicaSet: name('UID of the ReplicaSet that the restart replaces.', { maxLength: 64 }),
  restartedAt: name('Value of the annotation that restarts it.', { maxLength: 64 }),
})

export const StartedFirstSchema = keyedList(
  'Deployments that are given a rolling restart instead of an eviction, so that the new pod is Ready before the old one stops.',
  StartFirstSchema,
  ['uid'],
  { maxItems: MAX_EVICTED },
)

const DamageSchema = object('One workload or DaemonSet.', {
  uid,
  name: title,
  revision: revision('Its revision at that time.'),
  since: timestamp('Start of the operation that left the workload with too few Ready pods.'),
  ready: optional(count('For a workload: how many Ready pods it had before the operation.')),
  nodes: optional(list('For a DaemonSet: the nodes on which its pod was Ready before the operation.', nodeName, LIMIT)),
  failingOn: optional(list('For a workload: the changed nodes on which its pods were not Ready.', nodeName, LIMIT)),
  ...IDENTITY,
})

export const DamageListSchema = keyedList(
  'Workloads that operations left with too few Ready pods. No further node goes down until they recover.',
  DamageSchema,
  ['uid'],
  LIMIT,
)

export const OwedHooksSchema = keyedList(
  'Nodes whose `AfterNode` hooks have failed. The next operation runs them before it takes another node down.',
  object('One node.', {
    name: nodeName,
    hooks: list('The hooks that have not succeeded.', name('Name of a hook.', { maxLength: 30 }), { maxItems: 16 }),
    operation: name('UID of the operation in which they last failed.', { maxLength: 64 }),
    since: timestamp('When that operation began.'),
  }),
  ['name'],
  LIMIT,
)

export const JobWaitsSchema = keyedList(
  'Nodes whose long jobs an automatic operation was waiting for when it ended.',
  object('One node.', {
    name: nodeName,
    bootId: optional(name('The boot ID of the node when the operation ended.', { maxLength: 64 })),
    since: timestamp('When Kobe first waited for the node. `drain.waitCompleted.timeout` counts from this time.'),
  }),
  ['name'],
  LIMIT,
)

export type DaemonNode = Static<typeof DaemonNodeSchema>
export type Damage = Static<typeof DamageSchema>
export type Gap = Static<typeof GapSchema>
export type OwedHooks = Static<typeof OwedHooksSchema>[number]
export type WorkloadRecord = Static<typeof WorkloadSchema>
export type StartFirst = Static<typeof StartFirstSchema>
