/** Keeps the status of PodDisruptionBudgets, from which the API server decides evictions. */

import type { Pod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { selectorMatches } from '../../../base/label-selector.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_NAMESPACE } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange, type Source } from '../engine/planned-controller.ts'
import { needsScale, type ObservedBudget, planDisruptionBudget } from './plan-disruption-budget.ts'
import { readScales, type Scaled } from './scales.ts'

export function createDisruptionBudgetController(deps: ManagerDeps): ManagedController {
  const { budgets, pods, replicaSets, replicationControllers, deployments, statefulSets } = deps.caches
  const scaled: Readonly<Record<string, Informer<Scaled>>> = {
    Deployment: deployments,
    ReplicaSet: replicaSets,
    ReplicationController: replicationControllers,
    StatefulSet: statefulSets,
  }

  async function observe(budget: DisruptionBudget): Promise<ObservedBudget> {
    const { namespace = '' } = budget.metadata
    const matching = pods.byIndex(BY_NAMESPACE, namespace).filter((pod) => covers(budget, pod))
    return { budget, pods: matching, ...(await readScales(deps.client, scaled, needsScale(budget) ? matching : [])) }
  }

  function budgetsOf(pod: Readonly<Pod>): string[] {
    const near = budgets.byIndex(BY_NAMESPACE, pod.metadata.namespace ?? '')
    return near.filter((budget) => covers(budget, pod)).map((budget) => objectKey(budget))
  }

  const sizeChanges = (cache: Informer<Scaled>): Source => {
    return (controller) =>
      cache.on(({ object, old }) => {
        if (old !== undefined && old.spec.replicas === object.spec.replicas) return
        const near = budgets.byIndex(BY_NAMESPACE, object.metadata.namespace ?? '')
        for (const budget of near) controller.enqueue(objectKey(budget))
      })
  }

  return createPlannedController(deps, {
    name: 'disruptionbudget',
    component: 'controllermanager',
    subjects: budgets,
    observe,
    plan: planDisruptionBudget,
    sources: [onChange(pods, budgetsOf), ...Object.values(scaled).map(sizeChanges)],
    reads: [pods, ...Object.values(scaled)],
  })
}

function covers({ spec }: DisruptionBudget, { metadata }: Readonly<Pod>): boolean {
  return selectorMatches(spec.selector, metadata.labels)
}
