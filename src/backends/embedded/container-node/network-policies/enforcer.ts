/** Enforces NetworkPolicies: it follows the policies, namespaces and pods, and keeps each node's iptables rules up to date. */

import { isDeepStrictEqual } from 'node:util'
import { NAMESPACES } from '../../../../api/builtin/core.ts'
import { NETWORK_POLICIES, type NetworkPolicy } from '../../../../api/builtin/networking.ts'
import { PODS, type Pod } from '../../../../api/builtin/pod.ts'
import type { IsolatedPod } from '../../../../api/node-api.ts'
import type { KubeObject } from '../../../../api/resource.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { createKeyedQueue } from '../../../../base/keyed-queue.ts'
import { flowsIn, withFlowTables } from '../../../../core/network-policy/flow-tables.ts'
import { type IsolationLog, withDrops, withFlows, withPolicies } from '../../../../core/network-policy/isolation-log.ts'
import {
  type ClusterNetwork,
  dropCountsIn,
  type FilterPlan,
  planFilter,
} from '../../../../core/network-policy/plan-filter.ts'
import type { PodEndpoint } from '../../../../core/network-policy/policies.ts'
import type { ManagerDeps } from '../../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import { createInformer, type Informer } from '../../../../kube/cache/informer.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import type { Cluster, Machine } from '../cluster.ts'
import { DNS_PORTS, DNS_SERVICE } from '../first-objects.ts'
import { fail } from '../log.ts'
import { DRILL_ADDRESS } from '../workers/drills.ts'
import { readFlows, readRules, writeRules } from './packet-filter.ts'
import type { Sandbox, SandboxListener } from './pod-server.ts'

/** The address that an `ipBlock` must contain to allow DNS. It is in the pods' range, as on other clusters, and no pod gets it. */
const DNS_POD_ADDRESS = '10.244.0.1'

interface EnforcerParts {
  readonly cluster: Cluster
  readonly deps: ManagerDeps
  readonly policies: Informer<NetworkPolicy>
  /** Returns an ID that changes whenever the node restarts and so loses its rules, or undefined while the node is off. */
  readonly bootOf: (machine: Machine) => string | undefined
  /** Called when a running node's rules cannot be written. They are tried again at the next change. */
  readonly onRefusal: (cause: string) => void
  /** Whether the kernel can note the peers and ports of dropped packets. */
  readonly notesFlows: boolean
}

/** The rules that a node has got. */
interface Applied {
  readonly boot: string
  readonly plan: FilterPlan
  readonly network: ClusterNetwork
  readonly generation: number
}

/** Keeps the pods that have ended, because the flows that are read later may name their addresses. */
function withFormerPods(network: ClusterNetwork, before: ClusterNetwork): ClusterNetwork {
  const byAddress = new Map([...before.pods, ...network.pods].map((pod) => [pod.address, pod]))
  return { ...network, pods: [...byAddress.values()] }
}

export class Enforcer implements SandboxListener {
  readonly #parts: EnforcerParts
  readonly #namespaces: Informer<KubeObject>
  /** The sandboxes by address. Each keeps the last known state of its pod, because a deleted pod may run a little longer. */
  readonly #sandboxes = new Map<string, Sandbox & { pod?: Pod | undefined }>()
  readonly #applied = new Map<Machine, Applied>()
  readonly #queue = createKeyedQueue()
  #waitingPass: Promise<void> | undefined
  #log: IsolationLog = new Map()

  constructor(parts: EnforcerParts) {
    this.#parts = parts
    this.#namespaces = createInformer(parts.deps.client, NAMESPACES, { log: parts.deps.log })
  }

  async start(signal: AbortSignal): Promise<void> {
    const { deps, policies } = this.#parts
    await this.#namespaces.start(signal)
    for (const informer of [policies, this.#namespaces, deps.caches.pods]) informer.on(() => this.#sync().catch(fail))
  }

  /** Resolves when every node's rules cover the new pod. */
  async add(sandbox: Sandbox): Promise<void> {
    await this.#catchUp(sandbox)
    this.#sandboxes.set(sandbox.address, { ...sandbox })
    await this.#sync()
  }

  remove(id: string): void {
    for (const [address, sandbox] of this.#sandboxes) if (sandbox.id === id) this.#sandboxes.delete(address)
    this.#sync().catch(fail)
  }

  isolatedPods(): Promise<IsolatedPod[]> {
    return this.#queue.run('rules', async () => {
      let log = this.#log
      for (const [machine, applied] of this.#applied)
        if (this.#parts.bootOf(machine) === applied.boot) log = (await this.#readDrops(machine, applied)).addTo(log)
      return [...log.values()]
    })
  }

  /** Reads what decides about a new pod from the API server, because the watches may not have delivered it yet. */
  async #catchUp({ namespace, name }: Sandbox): Promise<void> {
    const { policies, deps } = this.#parts
    const { items } = await deps.client.list(NETWORK_POLICIES)
    for (const policy of items) policies.record(policy)
    if (items.length === 0) return
    try {
      this.#namespaces.record(await deps.client.get(NAMESPACES, { name: namespace }))
      deps.caches.pods.record(await deps.client.get(PODS, { namespace, name }))
    } catch (error) {
      // A static pod can start before the API server knows it. It counts as a pod without labels until then.
      if (!isKubeError(error, 'NotFound')) throw error
    }
  }

  /** Resolves after a pass that has begun after this call. All calls during one pass share the next. */
  #sync(): Promise<void> {
    this.#waitingPass ??= this.#queue.run('rules', async () => {
      this.#waitingPass = undefined
      if (this.#parts.policies.snapshot().length === 0 && this.#applied.size === 0) return
      const network = this.#observe()
      await Promise.all(this.#parts.cluster.machines.map((machine) => this.#apply(machine, network)))
    })
    return this.#waitingPass
  }

  #observe(): ClusterNetwork {
    const { cluster, deps, policies } = this.#parts
    const labelsOf = (namespace: string) => this.#namespaces.get(undefined, namespace)?.metadata.labels ?? {}
    const pods = [...this.#sandboxes.values()].map((sandbox): PodEndpoint => {
      const { namespace, name, address } = sandbox
      sandbox.pod = deps.caches.pods.get(namespace, name) ?? sandbox.pod
      const { metadata, spec } = sandbox.pod ?? {}
      const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
      const ports = [...sidecars, ...(spec?.containers ?? [])].flatMap((one) => one.ports ?? [])
      return { namespace, name, address, labels: metadata?.labels ?? {}, namespaceLabels: labelsOf(namespace), ports }
    })
    const dnsPod: PodEndpoint = {
      ...DNS_SERVICE.metadata,
      address: DNS_POD_ADDRESS,
      namespaceLabels: labelsOf(DNS_SERVICE.metadata.namespace),
      ports: DNS_PORTS.map(({ name, protocol, port }) => ({ name, protocol, containerPort: port })),
    }
    const dns = { address: cluster.control.address, pod: dnsPod }
    return { policies: policies.snapshot(), pods, dns, exempt: DRILL_ADDRESS }
  }

  /** Reads a node's rules, and what they have dropped. */
  async #readDrops(machine: Machine, applied: Applied | undefined) {
    const { notesFlows, deps } = this.#parts
    const saved = await readRules(machine)
    const counts = dropCountsIn(saved)
    const tables = notesFlows && counts.length > 0 ? await readFlows(machine) : ''
    const now = Math.floor(deps.clock.now() / 1000)
    const addTo = (log: IsolationLog): IsolationLog =>
      applied ? withFlows(withDrops(log, applied.plan, counts), applied, flowsIn(tables, applied.generation), now) : log
    return { saved, addTo }
  }

  async #apply(machine: Machine, network: ClusterNetwork): Promise<void> {
    const { bootOf, onRefusal, notesFlows } = this.#parts
    const boot = bootOf(machine)
    if (boot === undefined) return
    const plan = planFilter(network, machine.podRange)
    const before = this.#applied.get(machine)
    if (before?.boot === boot && isDeepStrictEqual(before.plan, plan)) {
      this.#applied.set(machine, { ...before, network: withFormerPods(network, before.network) })
      return
    }
    const generation = (before?.generation ?? 0) + 1
    try {
      const { saved, addTo } = await this.#readDrops(machine, before)
      await writeRules(machine, notesFlows ? withFlowTables(plan.rules, generation) : plan.rules, saved)
      this.#log = withPolicies(addTo(this.#log), plan)
      this.#applied.set(machine, { boot, plan, network, generation })
    } catch (error) {
      if (bootOf(machine) === boot) onRefusal(errorMessage(error))
    }
  }
}
