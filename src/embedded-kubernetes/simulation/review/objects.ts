/** Reads objects directly from the store of the API server in this process. Unlike a cache, this never lags and keeps no second copy. */

import {
  DAEMON_SETS,
  DEPLOYMENTS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  STATEFUL_SETS,
} from '../../../api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../../api/builtin/batch.ts'
import type { PodTemplate } from '../../../api/builtin/pod.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { ObjectView } from '../../../base/object-view.ts'

export type Objects = ObjectView<KubeObject>
export type Reader = Pick<Objects, 'get' | 'list'>

export const resourceOf = ({ plural, group }: ResourceType): string => (group === '' ? plural : `${plural}.${group}`)

export const getStored = <T extends KubeObject>(
  objects: Reader,
  type: ResourceType<T>,
  namespace: string | undefined,
  name: string,
): T | undefined => objects.get(resourceOf(type), type.namespaced ? namespace : undefined, name) as T | undefined

export const listStored = <T extends KubeObject>(objects: Reader, type: ResourceType<T>, namespace?: string): T[] =>
  objects.list(resourceOf(type), type.namespaced ? namespace : undefined) as T[]

/** A pod, or a workload that has a pod template. */
export interface PodOwner extends KubeObject {
  readonly spec?: object & {
    readonly replicas?: number
    readonly template?: PodTemplate
    readonly jobTemplate?: { readonly spec?: { readonly template?: PodTemplate } }
  }
}

export const POD_OWNERS = [
  DEPLOYMENTS,
  STATEFUL_SETS,
  DAEMON_SETS,
  CRON_JOBS,
  JOBS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  PODS,
] as readonly ResourceType<PodOwner>[]

export function podOfOwner(owner: PodOwner): Pod {
  const template = (owner.spec?.jobTemplate?.spec ?? owner.spec)?.template
  if (template === undefined) return owner as Pod
  const { labels = {}, annotations = {} } = template.metadata ?? {}
  return { metadata: { ...owner.metadata, labels, annotations }, spec: template.spec ?? { containers: [] } }
}
