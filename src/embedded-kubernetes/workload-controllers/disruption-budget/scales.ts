/** Reads the desired replicas of the controllers of a PodDisruptionBudget's pods. */
import type { Pod } from '../../../api/builtin/pod.ts'
import { apiVersionOf, type KubeObject, type OwnerReference } from '../../../api/resource.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { objectPath } from '../../../kube/client/request-path.ts'
import { discoverKind } from '../../../kube/discovery.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { ignoreNotFound } from '../../../kube/get-if-present.ts'
import { controllerRef } from '../objects/pods.ts'
import type { Scales } from './plan-disruption-budget.ts'

export type Scaled = KubeObject & { readonly spec: { readonly replicas?: number } }
type ByKind = Readonly<Record<string, Informer<Scaled>>>

export async function readScales(client: KubeClient, caches: ByKind, pods: readonly Pod[]): Promise<Scales> {
  const namespace = pods[0]?.metadata.namespace ?? ''
  const references = new Map(pods.flatMap((pod) => controllerRef(pod) ?? []).map((one) => [one.uid, one]))
  const replicas = new Map<string, number>()
  let isUnwatched = false
  for (const reference of references.values()) {
    const known = cachedOwner(caches, namespace, reference)
    isUnwatched ||= known === undefined
    const owner = known ?? (await readScale(client, namespace, reference))
    if (typeof owner === 'string') {
      return { controllersWant: 0, failure: `cannot read the scale of ${reference.kind} ${reference.name}: ${owner}` }
    }
    replicas.set(owner.metadata.uid, owner.spec.replicas ?? 0)
  }
  return { controllersWant: [...replicas.values()].reduce((sum, count) => sum + count, 0), isUnwatched }
}

/**
 * Returns a pod's controller from the caches. For a ReplicaSet of a Deployment it returns the Deployment, because
 * during a rollout several ReplicaSets share the Deployment's replicas.
 */
function cachedOwner(
  caches: ByKind,
  namespace: string,
  { apiVersion, kind, name, uid }: OwnerReference,
): Scaled | undefined {
  const cache = Object.values(caches).find(({ type }) => type.kind === kind && apiVersionOf(type) === apiVersion)
  const owner = cache?.get(namespace, name)
  if (owner?.metadata.uid !== uid) return undefined
  const above = controllerRef(owner)
  return (kind === 'ReplicaSet' && above?.kind === 'Deployment' && cachedOwner(caches, namespace, above)) || owner
}

/** Reads the `scale` subresource of a pod's controller. If that fails, returns the reason as a string. */
async function readScale(client: KubeClient, namespace: string, owner: OwnerReference): Promise<Scaled | string> {
  try {
    const type = await discoverKind(client, owner.apiVersion, owner.kind)
    const path = type && objectPath(type, { namespace, name: owner.name }, 'scale')
    const scale =
      path === undefined ? undefined : ((await ignoreNotFound(client.raw('GET', path))) as Scaled | undefined)
    return scale?.metadata.uid === owner.uid ? scale : 'it does not exist, or has no scale subresource'
  } catch (error) {
    if (!isKubeError(error)) throw error
    return error.message
  }
}
