import { PODS } from '../../../api/builtin/pod.ts'
import type { ManagerDeps } from './deps.ts'
import type { Action, Plan } from './plan.ts'

/** The maximum number of pods that one reconcile of a ReplicaSet, StatefulSet or Job creates. Later reconciles create the rest. */
export const CREATE_BURST = 100
const RETRY_MS = 10_000

const createsPod = (action: Action<string>): boolean => action.kind === 'Create' && action.type === PODS

/**
 * Once the cluster has `maxPods` pods, removes all creations from a plan that would add a pod. `replicas: 1000000`
 * therefore cannot exhaust the process's memory. Reconciles that are already running may exceed the limit.
 */
export function withinPodLimit(plan: Plan<string>, { maxPods, caches }: ManagerDeps): Plan<string> {
  if (maxPods === undefined || !plan.actions.some(createsPod) || caches.pods.list().length < maxPods) return plan
  const message = `the simulation creates no more pods once the cluster has ${maxPods}: delete some, or lower the replicas`
  return {
    ...plan,
    actions: plan.actions.filter(({ kind }) => kind !== 'Create'),
    notes: [{ type: 'Warning', reason: 'FailedCreate', message }],
    requeueAfterMs: RETRY_MS,
  }
}
