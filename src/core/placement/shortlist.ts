/** In a full cluster, finds the few nodes that may still have room for a pod without checking all the others. */
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { requestsOf } from './requests.ts'
import { freeOn, type Host, type Snapshot } from './snapshot.ts'

export interface Shortlist {
  readonly hosts: readonly Host[]
  /** The resource of which every node outside the shortlist has too little. */
  readonly resource: string
}

/**
 * Returns a function that shortlists the nodes for a pod. It remembers how much each node had free, so it is valid only
 * while pods are added and none is removed.
 */
export function createShortlister({ hosts }: Snapshot): (pod: TrimmedPod) => Shortlist | undefined {
  const rankings = new Map<string, readonly { readonly host: Host; readonly free: number }[]>()
  const roomiestFirst = (resource: string) =>
    rankings.getOrInsertComputed(resource, () =>
      hosts.map((host) => ({ host, free: freeOn(host).get(resource) ?? 0 })).toSorted((a, b) => b.free - a.free),
    )
  const most = Math.floor(hosts.length / 10)
  return (pod) => {
    for (const [resource, amount] of requestsOf(pod)) {
      const ranking = roomiestFirst(resource)
      if (amount === 0 || (ranking[most]?.free ?? 0) >= amount) continue
      const roomy = ranking.slice(0, most).filter(({ free }) => free >= amount)
      return { resource, hosts: roomy.map(({ host }) => host) }
    }
    return undefined
  }
}
