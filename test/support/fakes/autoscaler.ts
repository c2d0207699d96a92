/**
 * A small autoscaler on the virtual clock, with the behaviour that Karpenter and the cluster autoscaler share:
 *
 * - It launches nodes for the pods that the scheduler has rejected, and counts the nodes that are on their way.
 * - It says in an Event of each pod what it has done, or why it can do nothing. Like Karpenter, it refuses a pod that selects by hostname.
 * - It removes a node whose pods have fitted elsewhere for a while, and evicts them all at once. An empty or cordoned node is no exception.
 * - It leaves a node alone if that has either system's annotation against removal, or if a budget forbids an eviction.
 */

import { EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { PERSISTENT_VOLUMES } from '../../../src/api/builtin/storage.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { selectorMatches } from '../../../src/base/label-selector.ts'
import { checkFor } from '../../../src/core/placement/filters.ts'
import { type Host, Snapshot } from '../../../src/core/placement/snapshot.ts'
import { type NodeSpec, renderNode } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { type FakeApiServer, isReady, type Stored } from '../../explore/clusters/api-server.ts'

export interface AutoscalerOptions {
  /** The kinds of node that it can launch, the preferred first. With none, it can launch nothing. */
  readonly pools: readonly Omit<NodeSpec, 'name'>[]
  readonly launchMs?: number
  /** Creates the node's machine. Default: it creates only the Node. */
  launch?(spec: NodeSpec): void
  remove?(name: string): void
  /** Returns true for the nodes that it may remove. Default: all. */
  manages?(name: string): boolean
  /** If false, it removes only empty nodes. */
  readonly consolidates?: boolean
}

const SCAN_MS = 2_000
/** Karpenter checks a removal again after this time, before it acts. */
const UNNEEDED_MS = 15_000
const GUARDS = ['cluster-autoscaler.kubernetes.io/scale-down-disabled', 'karpenter.sh/do-not-disrupt']
const ZONES = ['a', 'b', 'c']
const READY = [{ type: 'Ready', status: 'True' }]

const isRejected = ({ spec, status, metadata }: Stored): boolean =>
  !spec.nodeName &&
  !metadata.deletionTimestamp &&
  status.conditions?.some(({ reason }: Stored) => reason === 'Unschedulable')

const isDaemon = ({ metadata }: Stored): boolean => metadata.ownerReferences?.[0]?.kind === 'DaemonSet'

const selectsByName = ({ spec }: Stored): boolean =>
  /kubernetes\.io\/hostname|matchFields/.test(JSON.stringify([spec.nodeSelector, spec.affinity?.nodeAffinity]))

function asReadyNode(spec: NodeSpec): Stored {
  const node: Stored = renderNode(spec)
  const allocatable = { cpu: '4', memory: '16Gi', pods: '110', ...spec.capacity }
  return { ...node, spec: { taints: spec.taints }, status: { allocatable, conditions: READY } }
}

export class Autoscaler {
  readonly launched: string[] = []
  readonly removed: string[] = []
  readonly #api: FakeApiServer
  readonly #clock: Clock
  readonly #options: AutoscalerOptions
  readonly #coming = new Map<string, NodeSpec>()
  readonly #unneededSince = new Map<string, number>()
  readonly #told = new Set<string>()

  constructor({ api, clock }: { api: FakeApiServer; clock: Clock }, options: AutoscalerOptions) {
    this.#api = api
    this.#clock = clock
    this.#options = options
    const scan = (): void => {
      for (const node of api.all(NODES)) if (isReady(node)) this.#coming.delete(node.metadata.name)
      const rejected = api.all(PODS).filter((pod) => isRejected(pod) && !isDaemon(pod))
      if (rejected.length > 0) this.#scaleUp(rejected)
      else this.#scaleDown()
      clock.setTimer(SCAN_MS, scan)
    }
    scan()
  }

  #snapshot(): Snapshot {
    const nodes = this.#api.all(NODES).filter(({ metadata }) => !this.#coming.has(metadata.name))
    return new Snapshot({
      nodes: [...nodes, ...[...this.#coming.values()].map(asReadyNode)],
      pods: this.#api.all(PODS),
      volumes: this.#api.all(PERSISTENT_VOLUMES),
    })
  }

  #scaleUp(pods: readonly Stored[]): void {
    const snapshot = this.#snapshot()
    for (const pod of pods) {
      const host = selectsByName(pod) ? undefined : (placeOf(snapshot, pod) ?? this.#launchFor(snapshot, pod))
      if (host === undefined)
        this.#tell(pod, 'Warning', 'FailedScheduling', 'Failed to schedule pod, no pool has a node for it')
      else {
        snapshot.addPod(pod, host)
        this.#tell(pod, 'Normal', 'Nominated', `Pod should schedule on: ${host.node.metadata.name}`)
      }
    }
  }

  #launchFor(snapshot: Snapshot, pod: Stored): Host | undefined {
    const { pools, launchMs = 40_000, launch = (spec) => this.#api.create(NODES, renderNode(spec)) } = this.#options
    const name = `auto-${this.launched.length + 1}`
    const spec = pools
      .flatMap((pool) => ZONES.map((zone) => ({ zone, ...pool, name })))
      .find((one) =>
        snapshot.trial(() => {
          const host = snapshot.setNode(asReadyNode(one))
          return checkFor(pod, snapshot)(host) === undefined
        }),
      )
    if (spec === undefined) return undefined
    this.launched.push(name)
    this.#coming.set(name, spec)
    this.#clock.setTimer(launchMs, () => launch(spec))
    return snapshot.setNode(asReadyNode(spec))
  }

  #tell({ metadata: { namespace, name, uid } }: Stored, type: string, reason: string, message: string): void {
    if (this.#told.has(uid + reason)) return
    this.#told.add(uid + reason)
    this.#api.create(EVENTS, {
      metadata: { namespace, name: `${name}.${this.#told.size}` },
      involvedObject: { kind: 'Pod', namespace, name, uid },
      ...{
        type,
        reason,
        message,
        source: { component: 'autoscaler' },
        lastTimestamp: formatTimestamp(this.#clock.now()),
      },
    })
  }

  #scaleDown(): void {
    const { manages = () => true, remove = (name) => this.#api.delete(NODES, { name }) } = this.#options
    const candidates = this.#api
      .all(NODES)
      .filter(({ metadata: { name } }) => manages(name) && !this.removed.includes(name))
    const unneeded = candidates.filter((node) => this.#isUnneeded(node)).map(({ metadata }) => metadata.name)
    for (const name of this.#unneededSince.keys()) if (!unneeded.includes(name)) this.#unneededSince.delete(name)
    for (const name of unneeded) this.#unneededSince.set(name, this.#unneededSince.get(name) ?? this.#clock.now())
    const [name] = [...this.#unneededSince].find(([, since]) => this.#clock.now() - since >= UNNEEDED_MS) ?? []
    if (name === undefined) return
    this.removed.push(name)
    this.#api.patch(NODES, { name }, { spec: { unschedulable: true } })
    for (const { metadata } of this.#podsOn(name)) this.#api.delete(PODS, metadata)
    remove(name)
  }

  #podsOn = (name: string): Stored[] =>
    this.#api.all(PODS).filter((pod) => pod.spec.nodeName === name && !isDaemon(pod))

  #isUnneeded(node: Stored): boolean {
    const { name, annotations = {} } = node.metadata
    if (!isReady(node) || GUARDS.some((key) => annotations[key] === 'true')) return false
    const pods = this.#podsOn(name)
    if (pods.length === 0) return true
    const closed = this.#api.all(DISRUPTION_BUDGETS).filter(({ status }) => !status?.disruptionsAllowed)
    const isProtected = ({ metadata }: Stored): boolean =>
      closed.some(({ spec }) => selectorMatches(spec.selector, metadata.labels))
    if (this.#options.consolidates === false || pods.some(isProtected)) return false
    const snapshot = this.#snapshot()
    snapshot.removeNode(snapshot.host(name)!)
    return pods.every((pod) => {
      const host = placeOf(snapshot, pod)
      if (host !== undefined) snapshot.addPod(pod, host)
      return host !== undefined
    })
  }
}

function placeOf(snapshot: Snapshot, pod: Stored): Host | undefined {
  const check = checkFor(pod, snapshot)
  return snapshot.hosts.find((host) => host.exists && check(host) === undefined)
}
