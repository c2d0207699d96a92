/** Reads the discovery documents of an API server. Nothing is cached. */
import {
  CLUSTER_API_GROUP,
  type ClusterApiKinds,
  chooseClusterApiKinds,
  type ProviderReference,
} from '../api/cluster-api.ts'
import type { ResourceType } from '../api/resource.ts'
import type { KubeClient } from './client/client.ts'
import { KubeError } from './errors.ts'
import { ignoreNotFound } from './get-if-present.ts'

interface DiscoveryDocument {
  resources?: { name: string; kind: string; namespaced: boolean }[]
  versions?: { version: string }[]
}

/** Looks up a kind's plural name and scope in the server's discovery document. Returns undefined if the server does not serve the kind. */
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

/**
 * Looks up the kind that a Cluster API reference points to. A v1beta2 reference names no version, so the group's first
 * version that serves the kind is used.
 */
export async function discoverReferencedKind(
  client: KubeClient,
  { apiVersion, apiGroup, kind }: ProviderReference,
): Promise<ResourceType | undefined> {
  if (apiVersion !== undefined) return await discoverKind(client, apiVersion, kind)
  for (const { version } of (await read(client, `/apis/${apiGroup}`)).versions ?? []) {
    const type = await discoverKind(client, `${apiGroup}/${version}`, kind)
    if (type !== undefined) return type
  }
  return undefined
}

export class UnknownClusterApiError extends KubeError {}

/**
 * Returns the Cluster API kinds in a version that the server serves, or undefined if Cluster API is not installed.
 * @throws UnknownClusterApiError if Cluster API is served only in versions that Kobe does not know. Objects may then
 * exist that Kobe cannot read.
 */
export async function discoverClusterApi(client: KubeClient): Promise<ClusterApiKinds | undefined> {
  const { versions = [] } = await read(client, `/apis/${CLUSTER_API_GROUP}`)
  const served = versions.map(({ version }) => version)
  const kinds = chooseClusterApiKinds(served)
  if (kinds !== undefined || served.length === 0) return kinds
  const message = `the host serves ${CLUSTER_API_GROUP} only in ${served.join(', ')}, which this version of Kobe does not know. Upgrade Kobe`
  throw new UnknownClusterApiError('Unknown', message)
}

async function read(client: KubeClient, path: string): Promise<DiscoveryDocument> {
  const answer = await ignoreNotFound(client.raw('GET', path))
  return typeof answer === 'object' && answer !== null ? answer : {}
}
