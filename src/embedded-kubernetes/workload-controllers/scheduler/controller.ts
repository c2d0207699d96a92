/**
 * The scheduler. It places one pod at a time, so that each placement takes the previous one into account. A pod that
 * fits no node is retried after changes that may let it fit, such as a new node or another pod that finishes or is
 * deleted.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Node } from '../../../api/builtin/node.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { DEFAULT_SCHEDULER } from '../../../core/placement/filters.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_NODE } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, type Source } from '../engine/planned-controller.ts'
import { conditionOf, isFinished } from '../objects/pods.ts'
import { claimNamesOf } from '../volumes/pod-claims.ts'
import { deviceProblem } from './device-checks.ts'
import { isPending, type ObservedPending, planBinding } from './plan-binding.ts'

/**
 * Creates the scheduler. With `checks`, it reads the labels of namespaces, for pod affinity. With `checks.strict`, pods
 * also wait for their volumes and devices.
 */
export function createScheduler(deps: ManagerDeps, checks?: { readonly strict: boolean }): ManagedController {
  const { pods, nodes, volumes, claims, storageClasses, namespaces } = deps.caches
  const storageCaches: Informer<KubeObject>[] = checks?.strict ? [claims, storageClasses, volumes] : []
  /** The pods that this scheduler has bound but that the cache does not show as bound yet, by key. */
  const assumed = new Map<string, { readonly pod: Pod; readonly node: string }>()

  function observe(pod: Pod): ObservedPending | undefined {
    dropSeen()
    if (!isPending(pod) || assumed.has(objectKey(pod))) return undefined
    const coming = [...assumed.values()].map((one) => ({ ...one.pod, spec: { ...one.pod.spec, nodeName: one.node } }))
    const facts = { pod, nodes: nodes.list(), pods: [...pods.list(), ...coming], volumes: volumes.list() }
    if (!checks?.strict) return { ...facts, namespaces: namespaces.list() }
    const named = claimNamesOf(pod).flatMap((name) => claims.get(pod.metadata.namespace, name) ?? [])
    const storage = { claims: [...new Set(named)], classes: storageClasses.list(), volumes: facts.volumes }
    return { ...facts, namespaces: namespaces.list(), storage }
  }

  async function withDevices(pod: Pod): Promise<ObservedPending | undefined> {
    const devices = await deviceProblem(deps.client, pod)
    const observed = observe(pod)
    return observed && { ...observed, devices }
  }

  /** Removes a pod from `assumed` once the cache shows its binding or the pod has been deleted. */
  function dropSeen(): void {
    for (const [key, { pod }] of assumed) {
      const cached = pods.get(pod.metadata.namespace, pod.metadata.name)
      const isSeen = cached?.metadata.uid !== pod.metadata.uid || (cached?.spec.nodeName ?? '') !== ''
      if (isSeen) assumed.delete(key)
    }
  }

  const roomChanges: Source = (controller) => {
    const retry = (concerns: (pod: Pod) => boolean): void => {
      for (const pod of pods.byIndex(BY_NODE, ''))
        if (isPending(pod) && concerns(pod)) controller.enqueue(objectKey(pod))
    }
    const retryAll = (): void => retry(() => true)
    const ends = [
      ...storageCaches.map((cache) => cache.on(() => retry((pod) => claimNamesOf(pod).length > 0))),
      namespaces.on(() => retry(({ spec }) => spec.affinity !== undefined)),
      nodes.on(({ object, old }) => {
        if (old === undefined || !isDeepStrictEqual(whatCounts(object), whatCounts(old))) retryAll()
      }),
      pods.on(({ type, object, old }) => {
        const left = type === 'DELETED' || (isFinished(object) && old !== undefined && !isFinished(old))
        if (left) retryAll()
        else if (old !== undefined && old.spec.nodeName !== object.spec.nodeName) retry(dependsOnOthers)
      }),
    ]
    return () => {
      for (const end of ends) end()
    }
  }

  return createPlannedController(deps, {
    name: 'scheduler',
    component: DEFAULT_SCHEDULER,
    subjects: pods,
    observe: (pod) => (checks?.strict && pod.spec.resourceClaims && isPending(pod) ? withDevices : observe)(pod),
    plan: planBinding,
    sources: [roomChanges],
    concurrency: 1,
    done({ pod }, { actions }) {
      for (const action of actions) if (action.kind === 'Bind') assumed.set(objectKey(pod), { pod, node: action.node })
    },
    reads: [nodes, volumes, ...storageCaches, ...(checks ? [namespaces] : [])],
  })
}

function whatCounts({ metadata, spec, status }: Readonly<Node>): object {
  return {
    labels: metadata.labels ?? {},
    taints: (spec?.taints ?? []).map(({ key, value, effect }) => ({ key, value, effect })),
    unschedulable: spec?.unschedulable ?? false,
    allocatable: status?.allocatable ?? {},
    ready: conditionOf(status?.conditions, 'Ready')?.status,
  }
}

/** Reports whether an unschedulable pod may fit once another pod has been placed. */
function dependsOnOthers({ spec }: Pod): boolean {
  return spec.affinity?.podAffinity !== undefined || spec.topologySpreadConstraints !== undefined
}
