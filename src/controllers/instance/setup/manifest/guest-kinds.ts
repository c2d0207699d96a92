/** Finds the kinds that a member serves, using its discovery documents. */

import type { ResourceType } from '../../../../api/resource.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { discoverKind } from '../../../../kube/discovery.ts'

export interface GuestKinds {
  /** Returns the resource type of a kind, or undefined if the member does not serve it yet. Only kinds that were found are cached. */
  find(apiVersion: string, kind: string): Promise<ResourceType | undefined>
}

export function createGuestKinds(client: () => KubeClient): GuestKinds {
  const known = new Map<string, ResourceType>()
  return {
    async find(apiVersion, kind) {
      const key = `${apiVersion}/${kind}`
      const found = known.get(key) ?? (await discoverKind(client(), apiVersion, kind))
      if (found !== undefined) known.set(key, found)
      return found
    },
  }
}
