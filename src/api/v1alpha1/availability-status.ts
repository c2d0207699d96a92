/** Defines the status fields in which a node operation tracks the workloads that it disrupts. */
import type { Static } from '@sinclair/typebox'
import { count, flag, keyedList, list, longCount, name, object, optional, timestamp } from '../field.ts'
import { NeededLabelsSchema } from './replacement-status.ts'

/** Maximum length of `status.operation.evicted` and `status.operation.workloads`. */
export const MAX_EVICTED = 4_000

/** The maximum length of most lists in which an operation records nodes, pods or workloads. */
export const MAX_RECORDED = 500

export const LIMIT = { maxItems: MAX_RECORDED }
export const uid = name('Its UID.', { maxLength: 64 })
export const title = name('Its kind, namespace and name.', { maxLength: 400 })
export const nodeName = name('Name of the node.', { maxLength: 253 })
export const uids = (description: string) => list(description, uid, LIMIT)

/** The maximum length of each list of Services that is stored for one workload. */
export const MAX_SERVICES = 8

/** The maximum number of pods of one workload that are stored as having failed repeatedly. */
export const MAX_FLAPPING = 32

/** The maximum number of nodes that are stored as running so many members of one workload that the others are no majority. */
export const MAX_CROWDED = 4

export const revision = (description: string) => name(description, { maxLength: 317 })

/** The facts about a workload that must be stored, because they cannot be read from the cluster while its pods are missing. */
export const IDENTITY = {
  owner: optional(
    object("The workload's controller, unless it is a Deployment, StatefulSet or ReplicaSet.", {
      apiVersion: name('Its API version.', { maxLength: 317 }),
      kind: name('Its kind.', { maxLength: 63 }),
      name: title,
    }),
  ),
  services: optional(
    list(
      "Some Services that select the workload's pods, recorded so that Kobe still knows them while the pods are missing.",
      uid,
      {
        maxItems: MAX_SERVICES,
      },
    ),
  ),
  primaryOf: optional(
    list(
      "Services that pointed to a database's primary pod when Kobe evicted it. Kobe waits until each Service has a Ready pod again.",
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
  recovered: optional(flag('Whether the workload has as many Ready pods again as before Kobe evicted its pods.')),
  recoveredAt: optional(
    timestamp('When the workload regained its Ready pods. Later pods do not count as replacements of evicted pods.'),
  ),
  shortSince: optional(
    timestamp(
      'When Kobe began to wait for this workload again, because the workload lost Ready pods after recovering.',
    ),
  ),
  sick: optional(
    flag("Whether a pod was already failing before Kobe evicted it. Kobe does not wait for that pod's replacement."),
  ),
  flappingPods: optional(
    list('Some of the pods that failed repeatedly. While one is Ready, it does not stand in for an evicted pod.', uid, {
      maxItems: MAX_FLAPPING,
    }),
  ),
  flapping: optional(count("How many of the workload's pods failed repeatedly before the first eviction.")),
  crowdedNodes: optional(
    list(
      'The drained nodes that ran so many members of the workload that the others are no majority. Only members of one such node may be missing together.',
      object('One node.', { name: nodeName, members: count('How many Ready members the node ran.') }),
      { maxItems: MAX_CROWDED },
    ),
  ),
  ...IDENTITY,
})

const DaemonNodeSchema = object('One node.', {
  name: nodeName,
  unready: optional(uids('DaemonSets that had no Ready pod on the node.')),
  lastStart: optional(
    timestamp(
      'The latest start of a DaemonSet container before the node went down, so that Kobe can recognize restarted containers.',
    ),
  ),
})

const GapSchema = object('One workload.', {
  uid,
  name: title,
  since: optional(timestamp('When the workload lost its last Ready pod. Absent while it has one.')),
  seconds: count("Total length of the workload's outages that have ended."),
})

export const OpenBudgetsSchema = list(
  'PodDisruptionBudgets that allowed evictions when a batch began. If such a budget later allows none, Kobe waits for it to recover.',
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
            "How many of the controller's pods were scheduled, so that Kobe can tell replacements from a scale-up.",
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
  recoveriesAt: optional(timestamp('When Kobe last recorded that an evicted workload had regained its Ready pods.')),
  daemons: optional(
    object(
      'The DaemonSets whose pods must be Ready again on the nodes that were restarted or upgraded most recently.',
      {
        sets: uids('DaemonSets that had a Ready pod on one of the nodes.'),
        generations: optional(
          keyedList(
            'The `metadata.generation` of each DaemonSet, so that Kobe notices edits during the operation.',
            object('One DaemonSet.', { uid, generation: longCount('The generation of the DaemonSet.') }),
            ['uid'],
            LIMIT,
          ),
        ),
        nodes: keyedList(
          'The state of the DaemonSet pods on each node before its restart or upgrade.',
          DaemonNodeSchema,
          ['name'],
          LIMIT,
        ),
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
  noNodeCame: optional(
    flag('With `allowNoRoom`, whether Kobe has waited in vain for an autoscaler, and so does not wait for one again.'),
  ),
  interrupted: optional(
    keyedList(
      'Pods whose work a drain cuts short: running pods of Jobs, and pods without a controller.',
      object('One pod, under the name of its Job if it has one.', { uid, name: title }),
      ['uid'],
      LIMIT,
    ),
  ),
  emptyDirs: optional(
    keyedList(
      'Pods of StatefulSets whose data in an `emptyDir` a drain deletes.',
      object('One pod.', { uid, name: name('The volumes and their pod.', { maxLength: 512 }) }),
      ['uid'],
      LIMIT,
    ),
  ),
  hostFolders: optional(
    list(
      'The `hostPath` folders that moved pods could write to, and the unclaimed volumes, on machines that the operation ends.',
      name('The folder with its workload, or the volume, and the node.', { maxLength: 512 }),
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
      'Ready pods that the scheduler recently preempted to make room for pods that Kobe moved.',
      object('One pod, under the name of its workload.', { uid, name: title }),
      ['uid'],
      LIMIT,
    ),
  ),
  openBudgets: optional(OpenBudgetsSchema),
  neededLabels: optional(NeededLabelsSchema),
  unstoppedDaemons: optional(
    keyedList(
      'DaemonSet pods whose eviction was refused before their machine was ended.',
      object('One pod.', { uid, name: name('Its namespace and name, and the refusal.', { maxLength: 512 }) }),
      ['uid'],
      LIMIT,
    ),
  ),
}

/** The fields of `status.operation.batch` in a ManagedCluster that track the moved pods of the current batch. */
export const BATCH_FIELDS = {
  trial: optional(
    object('The pod that Kobe evicts first, to test that an already changed node can run pods.', {
      pod: name('UID of the pod.', { maxLength: 64 }),
      workload: name('UID of its workload.', { maxLength: 64 }),
    }),
  ),
  earlyTrials: optional(
    list(
      'In a retirement, the pods that move from later nodes so that their workloads are tried in the same soak.',
      object('One pod.', {
        pod: name('UID of the pod.', { maxLength: 64 }),
        controller: name('UID of its controller.', { maxLength: 64 }),
      }),
      LIMIT,
    ),
  ),
  soakSeconds: optional(
    count(
      "Seconds that Kobe added to the batch's deadline to allow for the wait of `pace.soakTime`, or for an autoscaler.",
    ),
  ),
  movedClaims: optional(
    list(
      'Volume claims of Ready pods on the nodes being replaced. After evicting such a pod, Kobe waits until a Ready pod uses the claim again.',
      name('Its namespace and name.', { maxLength: 317 }),
      LIMIT,
    ),
  ),
  provenRoom: optional(
    keyedList(
      'Pods whose place Kobe cannot predict, and whose placeholders have got a node. That node counts as their room once the placeholder is deleted.',
      object('One pod.', { uid, node: name('The node of its placeholder.', { maxLength: 253 }) }),
      ['uid'],
      LIMIT,
    ),
  ),
}

const StartFirstSchema = object('One Deployment.', {
  uid,
  generation: longCount('The generation of the Deployment before the restart.'),
  replicaSet: name('UID of the ReplicaSet that the restart replaces.', { maxLength: 64 }),
  restartedAt: name('The annotation value that Kobe sets to restart the Deployment.', { maxLength: 64 }),
})

export const StartedFirstSchema = keyedList(
  'Deployments that are given a rolling restart instead of an eviction, so that the new pod is Ready before the old one stops.',
  StartFirstSchema,
  ['uid'],
  { maxItems: MAX_EVICTED },
)

export type DaemonNode = Static<typeof DaemonNodeSchema>
export type Gap = Static<typeof GapSchema>
export type WorkloadRecord = Static<typeof WorkloadSchema>
export type StartFirst = Static<typeof StartFirstSchema>
