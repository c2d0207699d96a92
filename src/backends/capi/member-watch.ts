/**
 * Watches the members' Clusters and kubeconfig Secrets, and notifies the backend's listeners of changes. No state is
 * read from the informers' caches.
 */
import { SECRETS } from '../../api/builtin/core.ts'
import { CLUSTER_NAME_LABEL, type ClusterApiKinds } from '../../api/cluster-api.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { createInformer } from '../../kube/cache/informer.ts'
import type { HostDeps } from '../parts/pods/host-namespace.ts'
import { instanceOfKubeconfig } from './render.ts'

export interface MemberWatch {
  readonly kinds: ClusterApiKinds
  stop(): Promise<void>
}

export function watchMembers(
  { client, clock, log }: HostDeps,
  { namespace, kinds }: { readonly namespace: string; readonly kinds: ClusterApiKinds },
  listeners: ReadonlySet<(instance: string) => void>,
): MemberWatch {
  const notify = (instance: string | undefined): void => {
    if (instance !== undefined) for (const listener of listeners) listener(instance)
  }
  const clusters = createInformer(client, kinds.clusters, { namespace, labelSelector: Label.instanceUid, clock, log })
  const secrets = createInformer(client, SECRETS, { namespace, labelSelector: CLUSTER_NAME_LABEL, clock, log })
  clusters.on(({ object }) => notify(object.metadata.labels?.[Label.cluster]))
  secrets.on(({ object }) => notify(instanceOfKubeconfig(object.metadata.name)))
  const stopping = new AbortController()
  const started = Promise.all([clusters.start(stopping.signal), secrets.start(stopping.signal)])
  return {
    kinds,
    async stop() {
      stopping.abort()
      await Promise.all([started, clusters.stopped(), secrets.stopped()])
    },
  }
}
