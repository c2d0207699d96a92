/** The StatefulSet controller. */

import type { StatefulSet } from '../../../api/builtin/apps.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { BY_CONTROLLER, BY_NAMESPACE } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, wakeAll } from '../engine/planned-controller.ts'
import { planStatefulSet } from './plan-stateful-set.ts'

const mayOwn = ({ metadata: claim }: KubeObject, { metadata }: StatefulSet): boolean =>
  claim.namespace === metadata.namespace && claim.name.includes(`-${metadata.name}-`)

export function createStatefulSetController(deps: ManagerDeps): ManagedController {
  const { statefulSets, pods, revisions, claims } = deps.caches
  return createPlannedController(deps, {
    name: 'statefulset',
    component: 'statefulset-controller',
    subjects: statefulSets,
    observe(statefulSet) {
      const { uid, namespace = '' } = statefulSet.metadata
      const claimed = statefulSet.spec.volumeClaimTemplates === undefined ? [] : claims.byIndex(BY_NAMESPACE, namespace)
      return {
        statefulSet,
        pods: pods.byIndex(BY_CONTROLLER, uid),
        revisions: revisions.byIndex(BY_CONTROLLER, uid),
        claims: claimed,
      }
    },
    plan: planStatefulSet,
    createsOrDeletes: { Pod: pods, ControllerRevision: revisions, PersistentVolumeClaim: claims },
    adopts: {
      caches: [pods, revisions],
      claim: ({ metadata, spec }) => ({
        selector: spec.selector,
        // A StatefulSet adopts only pods and revisions whose name is its own name plus one suffix, such as `web-0`.
        fits: (object) => object.metadata.name.replace(/-[^-]+$/, '') === metadata.name,
      }),
    },
    sources: [wakeAll(claims, statefulSets, mayOwn)],
  })
}
