/** The Deployment controller. It watches Deployments, ReplicaSets and pods, and collects the input for `planDeployment`. */

import type { ReplicaSet } from '../../../api/builtin/apps.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { ownerKeys } from '../../../kube/controller/sources.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { isFinished } from '../objects/pods.ts'
import { planDeployment } from './plan-deployment.ts'

export function createDeploymentController(deps: ManagerDeps): ManagedController {
  const { deployments, replicaSets, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'deployment',
    component: 'deployment-controller',
    subjects: deployments,
    observe(deployment) {
      const owned = replicaSets.byIndex(BY_CONTROLLER, deployment.metadata.uid)
      return { deployment, replicaSets: owned, oldPodsLeft: (current) => countPods(owned, current) }
    },
    plan: planDeployment,
    createsOrDeletes: { ReplicaSet: replicaSets },
    adopts: { caches: [replicaSets], claim: ({ spec }) => ({ selector: spec.selector }) },
    sources: [onChange(pods, deploymentOf)],
    reads: [pods],
  })

  function countPods(owned: readonly ReplicaSet[], current: ReplicaSet | undefined): number {
    const old = owned.filter((one) => one !== current)
    const left = old.flatMap((one) => pods.byIndex(BY_CONTROLLER, one.metadata.uid))
    return left.filter((pod) => !isFinished(pod)).length
  }

  /**
   * Returns the key of a terminating pod's Deployment, because the Recreate strategy waits until the old pods are gone.
   * Other pod changes do not requeue a Deployment directly.
   */
  function deploymentOf(pod: Readonly<Pod>): string[] {
    if (pod.metadata.deletionTimestamp === undefined) return []
    const keys = ownerKeys('ReplicaSet')(pod)
    return keys.flatMap((key) => {
      const [namespace = '', name = ''] = key.split('/')
      const owner = replicaSets.get(namespace, name)
      return owner === undefined ? [] : [...ownerKeys('Deployment')(owner)]
    })
  }
}
