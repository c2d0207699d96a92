/** Provides a working copy of a cluster in which pods can be moved and nodes exchanged, and in which such changes can be undone. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { CsiNode, PersistentVolume } from '../../api/builtin/storage.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { memoizeEqual } from '../../base/memoize.ts'
import { isSameList } from '../../base/same-list.ts'
import type { PlacementNode, SchedulingFacts } from './model.ts'
import { PodIndex } from './pod-index.ts'
import { type Amounts, addQuantities, allocationOf, type FixedAmounts } from './requests.ts'
import { untolerated } from './taints.ts'

/** A node with its pods. Only the code in this file changes it. */
export interface Host {
  /** The node's index in `Snapshot.hosts`. */
  readonly at: number
  node: PlacementNode
  /** Whether the node is in the cluster. It is false once the node has been removed. */
  exists: boolean
  /** Whether the node is Ready, not cordoned, and without a taint that keeps pods away, as most nodes are. */
  isOpen: boolean
  residents: Resident[]
  /** A lower bound on the priorities of the node's pods. */
  lowestPriority: number
  free: Amounts | undefined
}

/** A pod that takes room on a node. Only the code in this file changes it. */
export interface Resident {
  readonly pod: TrimmedPod
  host: Host | undefined
  requests: FixedAmounts | undefined
}

export type SnapshotFacts = Pick<
  SchedulingFacts,
  'nodes' | 'pods' | 'volumes' | 'csiNodes' | 'namespaces' | 'usesPlaceholders'
>

/** Returns the topology domain that a node counts for, if any. */
type DomainOf = (node: PlacementNode) => string | undefined

export function requestsOfResident(resident: Resident): FixedAmounts {
  resident.requests ??= allocationOf(resident.pod)
  return resident.requests
}

function subtract(free: Amounts, requests: FixedAmounts, times = 1): void {
  for (const [resource, amount] of requests) free.set(resource, (free.get(resource) ?? 0) - amount * times)
}

/**
 * Returns the node's unrequested resources. The requests of pods that never move are not cached, because for 150,000
 * pods they would be most of the snapshot's memory.
 */
export function freeOn(host: Host): Amounts {
  if (host.free !== undefined) return host.free
  host.free = addQuantities(new Map(), { pods: '110', ...host.node.status?.allocatable })
  for (const { pod, requests } of host.residents) subtract(host.free, requests ?? allocationOf(pod))
  return host.free
}

/** Returns the `namespace/name` of the claim that the volume is bound to, if it is bound. */
export function boundClaimOf({ spec, status }: PersistentVolume): string | undefined {
  const claim = spec?.claimRef
  // Both fields are needed, because `claimRef` is written before the phase becomes Bound, and remains after the claim is deleted.
  const isBound =
    status?.phase === 'Bound' || (claim?.uid && status?.phase !== 'Released' && status?.phase !== 'Failed')
  return claim !== undefined && isBound ? `${claim.namespace}/${claim.name}` : undefined
}

const byName = <T extends KubeObject>(objects: readonly T[] | undefined): Map<string, T> | undefined =>
  objects && new Map(objects.map((object) => [object.metadata.name, object]))

export class Snapshot {
  /** The nodes, sorted by name so that every replica of the operator predicts the same placement. Nodes that are added later come last. */
  readonly hosts: Host[] = []
  readonly index = new PodIndex<Resident>()
  /** The PersistentVolumes by the `namespace/name` of their claims, or undefined if they could not be listed. */
  readonly volumes: ReadonlyMap<string | undefined, PersistentVolume> | undefined
  readonly csiNodes: ReadonlyMap<string, CsiNode> | undefined
  readonly namespaces: ReadonlyMap<string, KubeObject> | undefined
  readonly #byName = new Map<string, Host>()
  readonly #domains = new Map<string, { readonly domainOf: DomainOf; readonly sizes: Map<string, number> }>()
  readonly #usesPlaceholders: boolean
  #undo: (() => void)[] | undefined
  #redo: (() => void)[] | undefined

  constructor({ nodes, pods, volumes, csiNodes, namespaces, usesPlaceholders = false }: SnapshotFacts) {
    this.#usesPlaceholders = usesPlaceholders
    for (const node of nodes.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))) this.setNode(node)
    for (const pod of pods) {
      const host = this.#byName.get(pod.spec?.nodeName ?? '')
      if (host === undefined || isFinished(pod)) continue
      const resident = { pod, host, requests: undefined }
      host.residents.push(resident)
      this.index.add(resident)
      host.lowestPriority = Math.min(host.lowestPriority, pod.spec?.priority ?? 0)
    }
    this.volumes = volumes && new Map(volumes.map((volume) => [boundClaimOf(volume), volume]))
    this.csiNodes = byName(csiNodes)
    this.namespaces = byName(namespaces)
  }

  host(name: string): Host | undefined {
    const host = this.#byName.get(name)
    return host?.exists ? host : undefined
  }

  /** Runs `change` and then restores the snapshot. `redo` gets the steps that make the same change again. */
  trial<T>(change: () => T, redo?: (() => void)[]): T {
    const outer = { undo: this.#undo, redo: this.#redo }
    const steps: (() => void)[] = []
    this.#undo = steps
    this.#redo = redo
    try {
      return change()
    } finally {
      this.#undo = undefined
      this.#redo = undefined
      for (const step of steps.toReversed()) step()
      this.#undo = outer.undo
      this.#redo = outer.redo
    }
  }

  /** Adds the node, or replaces the one with the same name. */
  setNode(node: PlacementNode): Host {
    const { name } = node.metadata
    const known = this.#byName.get(name)
    const host = known ?? {
      at: this.hosts.length,
      node,
      exists: false,
      isOpen: false,
      residents: [],
      lowestPriority: Number.POSITIVE_INFINITY,
      free: undefined,
    }
    if (known === undefined) this.#add(name, host)
    this.#change(host, node, true)
    return host
  }

  #add(name: string, host: Host): void {
    this.hosts.push(host)
    this.#byName.set(name, host)
    this.#undo?.push(() => this.#byName.delete(name) && this.hosts.pop())
    this.#redo?.push(() => this.#add(name, host))
  }

  removeNode(host: Host): void {
    for (const resident of host.residents) this.move(resident, undefined)
    this.#change(host, host.node, false)
  }

  addPod(pod: TrimmedPod, host: Host): void {
    const resident = { pod, host: undefined, requests: undefined }
    this.index.add(resident)
    this.move(resident, host)
  }

  removePod(pod: TrimmedPod): void {
    const resident = this.host(pod.spec?.nodeName ?? '')?.residents.find((one) => one.pod === pod)
    if (resident !== undefined) this.move(resident, undefined)
  }

  /** Removes the placeholders that hold room for the pod, and returns their nodes. */
  freeRoomOf(pod: TrimmedPod): Host[] {
    return this.placeholdersOf(pod).flatMap((one) => {
      const { host } = one
      this.move(one, undefined)
      return host ?? []
    })
  }

  placeholdersOf({ metadata }: TrimmedPod): readonly Resident[] {
    if (!this.#usesPlaceholders) return []
    return this.index.candidates({ matchLabels: { [Label.placeholderFor]: metadata.uid } }, undefined)
  }

  move(resident: Resident, to: Host | undefined): void {
    const from = resident.host
    if (from !== undefined) {
      from.residents = from.residents.toSpliced(from.residents.lastIndexOf(resident), 1)
      if (from.free !== undefined) subtract(from.free, requestsOfResident(resident), -1)
    }
    if (to !== undefined) {
      to.residents.push(resident)
      to.lowestPriority = Math.min(to.lowestPriority, resident.pod.spec?.priority ?? 0)
      if (to.free !== undefined) subtract(to.free, requestsOfResident(resident))
    }
    resident.host = to
    this.#undo?.push(() => this.move(resident, from))
    this.#redo?.push(() => this.move(resident, to))
  }

  /**
   * Returns the number of topology domains that have a node. The result is cached by `key`, so callers with the same
   * key must pass equivalent functions.
   */
  countDomains(key: string, domainOf: DomainOf): number {
    const known = this.#domains.get(key)
    if (known !== undefined) return known.sizes.size
    const sizes = new Map<string, number>()
    for (const { node, exists } of this.hosts) if (exists) tally(sizes, domainOf(node), 1)
    this.#domains.set(key, { domainOf, sizes })
    return sizes.size
  }

  #change(host: Host, node: PlacementNode, exists: boolean): void {
    const { node: former, exists: existed } = host
    for (const { domainOf, sizes } of this.#domains.values()) {
      if (existed) tally(sizes, domainOf(former), -1)
      if (exists) tally(sizes, domainOf(node), 1)
    }
    const isOpen = hasReadyCondition(node) && !node.spec?.unschedulable && untolerated(node.spec?.taints) === undefined
    Object.assign(host, { node, exists, isOpen, free: undefined })
    this.#undo?.push(() => this.#change(host, former, existed))
    this.#redo?.push(() => this.#change(host, node, exists))
  }
}

/** Adds `change` to the count of `key`, and removes the key if its count falls to 0. */
export function tally(counts: Map<string, number>, key: string | undefined, change: number): void {
  if (key === undefined) return
  const count = (counts.get(key) ?? 0) + change
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}

const hasSameObjects = (a: SnapshotFacts, b: SnapshotFacts): boolean =>
  a.usesPlaceholders === b.usesPlaceholders &&
  (['nodes', 'volumes', 'csiNodes', 'namespaces'] as const).every((kind) => isSameList(a[kind], b[kind]))

/** Returns the snapshot of these facts. All queries share it, also those of later observations that have found the same objects. */
export const snapshotOf = memoizeEqual(
  ({ pods }) => pods,
  hasSameObjects,
  (facts) => new Snapshot(facts),
)

/** Returns why the pod cannot run on the node, in the scheduler's words, or undefined if it can. */
export type NodeCheck = (host: Host) => readonly string[] | undefined

/** Prepares the check of one scheduling rule for a pod, or returns undefined if the rule does not concern the pod. */
export type Filter = (pod: TrimmedPod, snapshot: Snapshot) => NodeCheck | undefined

export function rejectUnless(passes: (host: Host) => boolean, reason: string): NodeCheck {
  const reasons = [reason]
  return (host) => (passes(host) ? undefined : reasons)
}
