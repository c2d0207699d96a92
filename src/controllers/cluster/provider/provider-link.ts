/** Connects one cluster to its provider. The controllers and the HTTP API use the same link, so they share its caches and backoff. */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { EtcdFacts } from '../../../core/nodes/model.ts'
import type { MachineFacts } from '../../../core/nodes/provider-facts.ts'
import { requeueAt } from '../../../core/requeue.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { objectKey } from '../../../kube/object-key.ts'
import type {
  ClusterTarget,
  Hooks,
  Machine,
  Provider,
  ProviderObstacle,
  ScalingGroup,
  WantedGroup,
} from '../../../providers/provider.ts'
import type { ReadPolicy } from './cached-read.ts'
import { CachedRead } from './cached-read.ts'
import { MachineRequests } from './machine-requests.ts'
import type { CallResult } from './provider-calls.ts'
import { ProviderCalls } from './provider-calls.ts'

/** The polling intervals of the machine list. With those of etcd below, a stable cluster is polled about five times a minute. */
const MACHINES: ReadPolicy = { name: 'listMachines', stableMs: 20_000, changingMs: 10_000 }
const ETCD: ReadPolicy = { name: 'etcdHealth', stableMs: 30_000, changingMs: 20_000 }
/**
 * The polling intervals of the API servers. They are not polled while all answer, because the result matters only
 * before a control plane node goes down, and is read afresh then.
 */
const SERVING: ReadPolicy = { name: 'serves', stableMs: Number.POSITIVE_INFINITY, changingMs: 30_000 }
/**
 * The minimum interval between two updates of the machines' hooks. An update adds the hook to new machines and removes
 * it from those that need not wait for Kobe. It runs in the cluster's first reconcile after this interval.
 */
const HOOKS: ReadPolicy = { name: 'keepHooks', stableMs: 10_000, changingMs: 10_000 }
/** How long an answer about what the cloud would refuse or undo is reused. It is read on demand, such as before machines are terminated. */
const OBSTACLES: ReadPolicy = { name: 'obstacles', stableMs: 30_000, changingMs: 10_000 }

interface Inventory {
  readonly machines: readonly Machine[]
  readonly groups: readonly ScalingGroup[]
}

const isAtRest = ({ machines, groups }: Inventory): boolean =>
  machines.every(({ state, restartUnknown }) => state === 'Running' && restartUnknown === undefined) &&
  groups.every(
    ({ name, size, ownSurge = 0 }) => machines.filter(({ group }) => group === name).length === size + ownSurge,
  )

export class ProviderLink {
  readonly provider: Provider
  readonly calls: ProviderCalls
  readonly requests: MachineRequests
  readonly #machines: CachedRead<Inventory>
  readonly #etcd: CachedRead<EtcdFacts>
  readonly #serving: CachedRead<ReadonlySet<string>>
  readonly #hooks: CachedRead<string | undefined>
  #obstacles: { readonly key: string; readonly read: CachedRead<readonly ProviderObstacle[]> } | undefined
  #hadApi = false
  #inventory: Inventory = { machines: [], groups: [] }
  #listedAt: number | undefined

  constructor(provider: Provider, calls: ProviderCalls) {
    this.provider = provider
    this.calls = calls
    this.#machines = new CachedRead(calls, MACHINES)
    this.#etcd = new CachedRead(calls, ETCD)
    this.#serving = new CachedRead(calls, SERVING)
    this.#hooks = new CachedRead(calls, HOOKS)
    this.requests = new MachineRequests(calls, ({ kind }) => {
      this.#machines.invalidate()
      if (kind === 'RemoveEtcdMember') this.#etcd.invalidate()
    })
  }

  /** How long listing the machines has been failing. Undefined if it is not failing. */
  get downMs(): number | undefined {
    const since = this.#machines.failingSince
    return since === undefined ? undefined : this.calls.clock.monotonic() - since
  }

  /** The time until the cluster must be reconciled again to poll the provider. */
  get pollInMs(): number | undefined {
    const now = this.calls.clock.monotonic()
    const { dueAt } = this.#machines
    return requeueAt(now, [dueAt === undefined ? undefined : Math.max(dueAt, now + 1), this.#etcd.dueAt])
  }

  async machines(
    target: ClusterTarget,
    scope: string | undefined,
    freshWithinMs?: number,
  ): Promise<CallResult<readonly MachineFacts[]>> {
    // The machines are listed again as soon as the cluster's API server is back, because some providers work through it
    // and fail without it.
    if (target.api !== undefined && !this.#hadApi) this.#machines.invalidate()
    this.#hadApi = target.api !== undefined
    const result = await this.#machines.get({
      load: () => this.#list(target),
      isStable: isAtRest,
      freshWithinMs,
    })
    if (result.error !== undefined) return result
    this.#inventory = result.value
    this.#listedAt = this.#machines.readAt
    return {
      value: result.value.machines.map((machine) => this.requests.describe(scope, machine, this.#machines.readAt)),
    }
  }

  /** The machines of the provider's last answer, and the monotonic time of that answer. */
  get lastListed(): { readonly machines: readonly MachineFacts[]; readonly at: number } | undefined {
    return this.#listedAt === undefined ? undefined : { machines: this.#inventory.machines, at: this.#listedAt }
  }

  /** Invalidates the cached machine list. It is meant for a provider that knows when its machines change. */
  machinesChanged(): void {
    this.#machines.invalidate()
  }

  keepHooks(hooks: Hooks): Promise<CallResult<string | undefined>> {
    return this.#hooks.get({ load: () => hooks.keep(), isStable: () => true, freshWithinMs: undefined })
  }

  /**
   * Returns what the cloud would refuse or undo if machines of these groups were replaced. A cached answer is reused
   * only for the same groups and settings.
   */
  obstacles(
    target: ClusterTarget,
    groups: readonly WantedGroup[],
    freshWithinMs?: number,
  ): Promise<CallResult<readonly ProviderObstacle[]>> {
    const key = JSON.stringify(groups.map(({ name, type, settings }) => [name, type, settings]))
    if (this.#obstacles?.key !== key) this.#obstacles = { key, read: new CachedRead(this.calls, OBSTACLES) }
    return this.#obstacles.read.get({
      load: async () => (await this.provider.obstacles?.(target, groups)) ?? [],
      isStable: (obstacles) => !obstacles.some(({ blocks }) => blocks),
      freshWithinMs,
    })
  }

  /** The scaling groups as of the last successful call of `machines`. */
  get scalingGroups(): readonly ScalingGroup[] {
    return this.#inventory.groups
  }

  async #list(target: ClusterTarget): Promise<Inventory> {
    const { provider } = this
    // The groups are read before the machines. In the other order, a group's size could already reflect a termination
    // that the machine list does not show.
    const groups = provider.capabilities(target.config).scalingGroups ? await provider.listGroups?.(target) : undefined
    return { machines: await provider.listMachines(target), groups: groups ?? [] }
  }

  /**
   * Reports whether an etcd member is about to join or leave, which shows as a mismatch between the voting members and
   * the machines that should run etcd.
   */
  #isEtcdChanging({ members }: EtcdFacts): boolean {
    const { machines } = this.#inventory
    const host = machines.some(({ type }) => type === 'etcd') ? 'etcd' : 'control'
    const hosts = machines.filter(({ type }) => type === host)
    if (hosts.length === 0 || members.length === 0) return false
    return (
      hosts.length !== members.length ||
      hosts.some(({ id }) => !members.some(({ machineId, voter }) => voter && machineId === id))
    )
  }

  /** Returns the health of etcd's members, from the provider. `isReady` must report whether the API server considers its etcd ready. */
  etcd(target: ClusterTarget, isReady: () => Promise<boolean>, freshWithinMs?: number): Promise<CallResult<EtcdFacts>> {
    return this.#etcd.get({
      load: async () => ({ ...(await this.provider.etcdHealth(target)), ready: await isReady() }),
      isStable: (etcd) => etcd.ready && etcd.members.every(({ healthy }) => healthy) && !this.#isEtcdChanging(etcd),
      freshWithinMs,
    })
  }

  /** Returns the IDs of those given machines whose API server answers. */
  async serving(target: ClusterTarget, ids: readonly string[], freshWithinMs?: number): Promise<ReadonlySet<string>> {
    const load = async () => {
      const answers = await Promise.all(
        ids.map((id) => this.calls.run('serves', () => this.provider.serves(target, id))),
      )
      return new Set(ids.filter((_, index) => answers[index]?.value))
    }
    const { value } = await this.#serving.get({
      load,
      isStable: (serving) => ids.every((id) => serving.has(id)),
      freshWithinMs,
    })
    return value ?? new Set()
  }
}

export interface ProviderLinks {
  /** Returns the cluster's link to its provider, or undefined if this operator has no provider of the cluster's type. */
  of(cluster: ManagedCluster): ProviderLink | undefined
  forget(clusterKey: string): void
  close(): void
}

interface ProviderLinksOptions {
  readonly providers: readonly Provider[]
  readonly clock: Clock
  readonly log: Log
  /** Called with the key of a cluster whose provider answered late, or has recovered. */
  readonly notify: (clusterKey: string) => void
}

export function createProviderLinks({ providers, clock, log, notify }: ProviderLinksOptions): ProviderLinks {
  const links = new Map<string, { readonly identity: string; readonly link: ProviderLink }>()
  const forget = (key: string): void => {
    links.get(key)?.link.calls.close()
    links.delete(key)
  }
  return {
    of(cluster) {
      const key = objectKey(cluster)
      const identity = JSON.stringify([cluster.metadata.uid, cluster.spec.provider])
      const known = links.get(key)
      if (known?.identity === identity) return known.link
      forget(key)
      const provider = providers.find(({ type }) => type === cluster.spec.provider.type)
      if (provider === undefined) return undefined
      const link = new ProviderLink(
        provider,
        new ProviderCalls(clock, log.child({ ManagedCluster: key }), () => notify(key)),
      )
      links.set(key, { identity, link })
      return link
    },
    forget,
    close() {
      for (const key of links.keys()) forget(key)
    },
  }
}
