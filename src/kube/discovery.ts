/** Reads the discovery documents of an API server. Nothing is cached. */
import { CLUSTER_API_GROUP, type ClusterApiKinds, chooseClusterApiKinds } from '../api/cluster-api.ts'
import type { ResourceType } from '../api/resource.ts'
import type { KubeClient } from './client/client.ts'
import { ignoreNotFound } from './get-if-present.ts'

interface DiscoveryDocument {
  resources?: { name: string; kind: string; namespaced: boolean }[]
  versions?: { version: string }[]
}

/** Returns undefined if the server does not serve the kind. */
export async function discoverKind(
  client: KubeClient,
  apiVersion: string,
  kind: string,
): Promise<ResourceType | undefined> {
  const [group, version] = apiVersion.includes('/') ? apiVersion.split('/', 2) : ['', apiVersion]
  if (group === undefined || version === undefined) return undefined
  const list = await read(client, group === '' ? `/api/${version}` : `/apis/${group}/${version}`)
  // A name with a slash is a subresource, which may carry the kind of another resource.
  const resource = list.resources?.find((entry) => entry.kind === kind && !entry.name.includes('/'))
  return resource && { group, version, plural: resource.name, kind, namespaced: resource.namespaced }
}

/** Returns undefined if Cluster API is not installed. */
export async function discoverClusterApi(client: KubeClient): Promise<ClusterApiKinds | undefined> {
  const { versions = [] } = await read(client, `/apis/${CLUSTER_API_GROUP}`)
  return chooseClusterApiKinds(versions.map(({ version }) => version))
}

async function read(client: KubeClient, path: string): Promise<DiscoveryDocument> {
  const answer = await ignoreNotFound(client.raw('GET', path))
  return typeof answer === 'object' && answer !== null ? answer : {}
}
