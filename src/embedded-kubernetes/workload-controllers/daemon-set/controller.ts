/** The DaemonSet controller. */
import { isDeepStrictEqual } from 'node:util'
import type { DaemonSet } from '../../../api/builtin/apps.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, type Source } from '../engine/planned-controller.ts'
import { nodeOf, planDaemonSet } from './plan-daemon-set.ts'

const BACKOFF = { baseMs: 1000, maxMs: 900_000 }

export function createDaemonSetController(deps: ManagerDeps): ManagedController {
  const { daemonSets, nodes, pods, revisions } = deps.caches
  /**
   * The backoff state of each DaemonSet on each node. `count` is the number of failed pods that were deleted, and a
   * further failed pod is kept until the time `until`.
   */
  const failures = new Map<string, Map<string, { count: number; until: number }>>()

  function noteFailure(daemonSet: DaemonSet, node: string): void {
    const key = objectKey(daemonSet)
    const now = deps.clock.now()
    const recent = new Map([...(failures.get(key) ?? [])].filter(([, { until }]) => now < until + BACKOFF.maxMs))
    const count = (recent.get(node)?.count ?? 0) + 1
    failures.set(key, recent.set(node, { count, until: now + backoffMs(count, BACKOFF) }))
  }

  /**
   * Returns the parts of a Node that decide whether daemon pods run on it. Other changes, such as heartbeats, do not
   * requeue the DaemonSets.
   */
  const whereDaemonsRun = ({ metadata, spec }: Readonly<Node>): object => ({
    labels: metadata.labels ?? {},
    taints: spec?.taints ?? [],
    unschedulable: spec?.unschedulable ?? false,
  })
  const nodeChanges: Source = (controller) =>
    nodes.on(({ type, object, old }) => {
      const isHeartbeat = type === 'MODIFIED' && old && isDeepStrictEqual(whereDaemonsRun(object), whereDaemonsRun(old))
      if (isHeartbeat) return
      for (const daemonSet of daemonSets.list()) controller.enqueue(objectKey(daemonSet))
    })

  return createPlannedController(deps, {
    name: 'daemonset',
    component: 'daemonset-controller',
    subjects: daemonSets,
    observe: (daemonSet) => ({
      daemonSet,
      nodes: nodes.list(),
      pods: pods.byIndex(BY_CONTROLLER, daemonSet.metadata.uid),
      revisions: revisions.byIndex(BY_CONTROLLER, daemonSet.metadata.uid),
      backoffMs: (node) => Math.max(0, (failures.get(objectKey(daemonSet))?.get(node)?.until ?? 0) - deps.clock.now()),
    }),
    plan: planDaemonSet,
    done({ daemonSet, pods: owned }, { actions }) {
      const isDeleted = (pod: Pod) => actions.some((action) => action.kind === 'Delete' && action.object === pod)
      for (const pod of owned.filter((one) => one.status?.phase === 'Failed').filter(isDeleted))
        noteFailure(daemonSet, nodeOf(pod))
    },
    forget: (key) => failures.delete(key),
    createsOrDeletes: { Pod: pods, ControllerRevision: revisions },
    adopts: { caches: [pods, revisions], claim: ({ spec }) => ({ selector: spec.selector }) },
    sources: [nodeChanges],
    reads: [nodes],
  })
}
