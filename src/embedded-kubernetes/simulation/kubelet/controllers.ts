/** The simulated kubelet, which serves all simulated nodes at once. One controller manages their machines, and another runs their pods. */

import { NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_NODE } from '../../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import {
  createPlannedController,
  type ManagedController,
  onChange,
} from '../../workload-controllers/engine/planned-controller.ts'
import { isSet, NODE_ANNOTATIONS } from '../annotations.ts'
import { createInspector } from '../checks/inspector.ts'
import type { Checked, Obstacle } from '../checks/obstacle.ts'
import type { Timings } from '../timings.ts'
import { stageKey, stageOf } from './container-stage.ts'
import { nodeAddress } from './node-status.ts'
import { isSimulated, isWorking, machineOf, planNode } from './plan-node.ts'
import { type ObservedPod, planPod } from './plan-pod.ts'

export interface KubeletDeps extends ManagerDeps, Checked {
  readonly timings: Timings
  /** Returns a new UUID, for use as a boot ID. */
  readonly uuid: () => string
}

export function createMachineController(deps: KubeletDeps): ManagedController {
  const { nodes, nodeLeases, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'machine',
    component: 'kubelet',
    subjects: nodes,
    observe(node) {
      if (!isSimulated(node)) return undefined
      const name = node.metadata.name
      return {
        node,
        lease: nodeLeases.get(NODE_LEASE_NAMESPACE, name),
        pods: pods.byIndex(BY_NODE, name),
        freshBootId: deps.uuid(),
        timings: deps.timings,
      }
    },
    plan: planNode,
    createsOrDeletes: { Lease: nodeLeases, Pod: pods },
    sources: [
      onChange(pods, ({ metadata, spec }) =>
        metadata.deletionTimestamp === undefined ? [] : [spec.nodeName ?? ''].filter(Boolean),
      ),
    ],
  })
}

const RECHECK_MS = 500
/**
 * The interval between rechecks is this long for each blocked pod, and at least `RECHECK_MS`. Many blocked pods are
 * therefore each checked less often.
 */
const RECHECK_MS_PER_POD = 20

export function createKubelet(deps: KubeletDeps): ManagedController {
  const { nodes, pods, claims, serviceAccounts } = deps.caches
  const { checks } = deps
  const inspect = checks && createInspector(deps, checks)
  /** The message of the last warning about each pod that cannot start, by the pod's key. */
  const held = new Map<string, { readonly uid: string; readonly message: string }>()
  /**
   * The time at which each pod entered its current stage, by the pod's key. It is kept here because timestamps in
   * objects have only whole seconds.
   */
  const stages = new Map<string, { readonly stage: string; readonly since: number }>()

  function sinceOf(pod: Pod): number {
    const key = objectKey(pod)
    const stage = `${pod.metadata.uid} ${stageKey(pod)}`
    const known = stages.get(key)
    if (known?.stage === stage) return known.since
    const since = known === undefined ? toldBy(pod) : deps.clock.now()
    stages.set(key, { stage, since })
    return since
  }

  /**
   * Returns when a pod that this process sees for the first time entered its stage. A running pod's status gives the
   * time, which matters after a restart of this process. Any other pod starts counting now.
   */
  function toldBy(pod: Pod): number {
    const now = deps.clock.now()
    const stage = stageOf(pod)
    return stage.kind === 'running' ? Math.min(now, parseTimestamp(stage.startedAt) ?? now) : now
  }

  function observe(pod: Pod): ObservedPod | Promise<ObservedPod> | undefined {
    const node = nodes.get(undefined, pod.spec.nodeName ?? '')
    if (node === undefined || !isWorking(node)) return undefined
    const { timings } = deps
    const bootedAt = machineOf(node)?.since ?? 0
    const observed = {
      pod,
      nodeIp: nodeAddress(node),
      bootedAt,
      cannotPull: isSet(node, NODE_ANNOTATIONS.noImage),
      since: sinceOf(pod),
      timings,
      strict: checks?.strict === true,
    }
    if (inspect !== undefined && isStarting(pod, observed.strict)) return withObstacles(observed, inspect(pod, node))
    held.delete(objectKey(pod))
    return observed
  }

  async function withObstacles(observed: ObservedPod, obstacles: Promise<Obstacle[]>): Promise<ObservedPod> {
    const last = held.get(objectKey(observed.pod))
    const reported = last?.uid === observed.pod.metadata.uid ? last.message : undefined
    const recheckMs = Math.max(RECHECK_MS, held.size * RECHECK_MS_PER_POD)
    return { ...observed, obstacles: await obstacles, reported, recheckMs }
  }

  return createPlannedController(deps, {
    name: 'kubelet',
    component: 'kubelet',
    subjects: pods,
    observe,
    plan: planPod,
    createsOrDeletes: { Pod: pods },
    done({ pod }, { notes: [note], requeueAfterMs }) {
      if (note !== undefined && requeueAfterMs !== undefined)
        held.set(objectKey(pod), { uid: pod.metadata.uid, message: note.message })
    },
    sources: [
      (controller) =>
        nodes.on(({ object, old }) => {
          const couldStartPods = old !== undefined && isWorking(old) && !isSet(old, NODE_ANNOTATIONS.noImage)
          if (!isWorking(object) || couldStartPods) return
          for (const pod of pods.byIndex(BY_NODE, object.metadata.name)) controller.enqueue(objectKey(pod))
        }),
    ],
    concurrency: 8,
    forget(key) {
      stages.delete(key)
      held.delete(key)
    },
    reads: checks ? [nodes, claims, serviceAccounts] : [nodes],
  })
}

/**
 * Reports whether the pod's containers have yet to start, so that the pod must be checked for obstacles. A pod that the
 * kubelet has not accepted yet is checked only in a strict cluster, because only there can it be rejected.
 */
function isStarting(pod: Pod, strict: boolean): boolean {
  const { kind } = stageOf(pod)
  return !isDeleting(pod) && (kind === 'init' || kind === 'creating' || (kind === 'new' && strict))
}
