/** The controllers that handle nodes whose kubelet has stopped reporting, and pods whose Node has been deleted. */

import { NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_NODE } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { planNodeLifecycle } from './plan-node-lifecycle.ts'

/**
 * Creates the node lifecycle controller. `graceMs` is how long a node may go without renewing its Lease, and its
 * default is that of Kubernetes.
 */
export function createNodeLifecycleController(deps: ManagerDeps, graceMs = 50_000): ManagedController {
  const { nodes, nodeLeases, pods } = deps.caches
  /**
   * The time at which each node's Lease was last seen to change, by this process's clock. The Lease's own `renewTime`
   * is not trusted, because after a restart of this process it would make healthy nodes look lost.
   */
  const heard = new Map<string, { readonly renewTime: string; readonly at: number }>()

  function heardAt(name: string): number {
    const lease = nodeLeases.get(NODE_LEASE_NAMESPACE, name)
    const renewTime = lease?.spec?.renewTime ?? ''
    const before = heard.get(name)
    if (before !== undefined && before.renewTime === renewTime) return before.at
    const at = deps.clock.now()
    heard.set(name, { renewTime, at })
    return at
  }

  return createPlannedController(deps, {
    name: 'nodelifecycle',
    component: 'node-controller',
    subjects: nodes,
    observe(node) {
      const name = node.metadata.name
      return { node, pods: pods.byIndex(BY_NODE, name), heardAt: heardAt(name), graceMs }
    },
    plan: planNodeLifecycle,
    createsOrDeletes: { Pod: pods },
    sources: [
      onChange(nodeLeases, ({ metadata }) => [metadata.name]),
      // A pod change requeues its node, because a new pod on a tainted node must be evicted when its tolerations run out.
      onChange(pods, ({ spec }) => (spec.nodeName === undefined ? [] : [spec.nodeName])),
    ],
    forget: (name) => heard.delete(name),
    reads: [nodeLeases],
  })
}

interface ObservedOrphan {
  readonly pod: Pod
  readonly since: number
}

/** Creates the controller that removes pods whose Node has been deleted [k8s pod GC]. The default of `graceMs` is that of Kubernetes. */
export function createPodCollector(deps: ManagerDeps, graceMs = 40_000): ManagedController {
  const { nodes, pods } = deps.caches
  /** The time at which each pod's Node was first found missing, by the pod's key. */
  const orphans = new Map<string, number>()

  function observe(pod: Pod): ObservedOrphan | undefined {
    const key = objectKey(pod)
    const node = pod.spec.nodeName ?? ''
    const goes = isDeleting(pod) && pod.metadata.deletionGracePeriodSeconds === 0
    if (node === '' || goes || nodes.get(undefined, node) !== undefined) {
      orphans.delete(key)
      return undefined
    }
    const since = orphans.getOrInsertComputed(key, () => deps.clock.now())
    return { pod, since }
  }

  return createPlannedController(deps, {
    name: 'podgc',
    component: 'pod-garbage-collector',
    subjects: pods,
    observe,
    createsOrDeletes: { Pod: pods },
    plan({ pod, since }, now) {
      const left = since + graceMs - now
      if (left > 0) return { actions: [], notes: [], requeueAfterMs: left }
      return { actions: [{ kind: 'Delete', type: PODS, object: pod, gracePeriodSeconds: 0 }], notes: [] }
    },
    sources: [
      (controller) =>
        nodes.on(({ type, object }) => {
          if (type !== 'DELETED') return
          for (const pod of pods.byIndex(BY_NODE, object.metadata.name)) controller.enqueue(objectKey(pod))
        }),
    ],
    forget: (key) => orphans.delete(key),
    reads: [nodes],
  })
}
