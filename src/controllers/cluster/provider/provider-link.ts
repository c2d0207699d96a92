/** All traffic to the provider of one cluster. Both controllers and the HTTP API share it, so they share its caches and backoff. */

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

/** A stable cluster costs five reads a minute: three of the machines, two of etcd. */
const MACHINES: ReadPolicy = { name: 'listMachines', stableMs: 20_000, changingMs: 10_000 }
const ETCD: ReadPolicy = { name: 'etcdHealth', stableMs: 30_000, changingMs: 20_000 }
/** Not polled while all serve: it matters only before a control node goes down, and is read fresh then. */
const SERVING: ReadPolicy = { name: 'serves', stableMs: Number.POSITIVE_INFINITY, changingMs: 30_000 }
/** A machine that is new gets its hook, and one that need not wait is let go, with the first poll of the machines after this time. */
const HOOKS: ReadPolicy = { name: 'keepHooks', stableMs: 10_000, changingMs: 10_000 }
/** Read only while an operation is about to terminate machines. */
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

  /** For how long the machines have been unreadable. */
  get downMs(): number | undefined {
    const since = this.#machines.failingSince
    return since === undefined ? undefined : this.calls.clock.monotonic() - since
  }

  /** When to reconcile again in order to poll. */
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
    // Some providers work through the cluster's API: their failure ends when it is back.
    if (target.api !== undefined && !this.#hadApi) this.#machines.invalidate()
    this.#hadApi = target.api !== undefined
    const result = await this.#machines.get({
      load: () => this.#list(target),
      isStable: isAtRest,
      freshWithinMs,
    })
    if (result.error !== undefined) return result
    this.#inventory = result.value
    return {
      value: result.value.machines.map((machine) => this.requests.describe(scope, machine, this.#machines.readAt)),
    }
  }

  /** For a provider that knows when its machines change. */
  machinesChanged(): void {
    this.#machines.invalidate()
  }

  keepHooks(hooks: Hooks): Promise<CallResult<string | undefined>> {
    return this.#hooks.get({ load: () => hooks.keep(), isStable: () => true, freshWithinMs: undefined })
  }

  /** The answer is cached for the same groups and settings only. */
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

  /** As of the last call of `machines`. */
  get scalingGroups(): readonly ScalingGroup[] {
    return this.#inventory.groups
  }

  async #list(target: ClusterTarget): Promise<Inventory> {
    const { provider } = this
    // Groups first: a size that already reflects a termination must not be paired with a list that does not.
    const groups = provider.capabilities(target.config).scalingGroups ? await provider.listGroups?.(target) : undefined
    return { machines: await provider.listMachines(target), groups: groups ?? [] }
  }

  /** A member is about to join or leave. */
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

  /** `isReady` asks the API server about its etcd. */
  etcd(target: ClusterTarget, isReady: () => Promise<boolean>, freshWithinMs?: number): Promise<CallResult<EtcdFacts>> {
    return this.#etcd.get({
      load: async () => ({ ...(await this.provider.etcdHealth(target)), ready: await isReady() }),
      isStable: (etcd) => etcd.ready && etcd.members.every(({ healthy }) => healthy) && !this.#isEtcdChanging(etcd),
      freshWithinMs,
    })
  }

  /** Those of the given machines whose API server answers. */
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
  /** Undefined if this operator has no provider of the cluster's type. */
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
