/** The work of a soak. Every round does the same, so that the samples after two rounds can be compared. */

import { randomUUID } from 'node:crypto'
import { inspect } from 'node:util'
import { DEPLOYMENTS } from '../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, EVENTS } from '../../src/api/builtin/core.ts'
import { withClusterPoolDefaults } from '../../src/api/v1alpha1/defaults.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES, CLUSTER_POOLS, MANAGED_CLUSTERS } from '../../src/api/v1alpha1/resources.ts'
import { EMBEDDED_VERSION } from '../../src/backends/embedded/git-version.ts'
import { followOperation } from '../../src/client/follow-operation.ts'
import { leaseWith } from '../../src/client/lease-cluster.ts'
import type { LeasedCluster } from '../../src/client/leased-cluster.ts'
import type { LeaseClusterOptions } from '../../src/client/request-lease.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { createKubeClient } from '../../src/kube/client/kube-client.ts'
import { CLOUD_ANNOTATIONS } from '../../src/providers/simulated/script.ts'
import { DEMO, MACHINES } from '../../test/support/harness/fast-demo.ts'
import { until } from '../../test/support/run.ts'
import type { SoakedKobe } from './soak-kobe.ts'

const { namespace } = DEMO
/** Each pool is named after the isolation of its members. */
const SIZES = { shared: 6, process: 1 } as const
const JOBS_AT_ONCE = 3
const LEASES_PER_JOB = 25
const FORK_EVERY = 10
const PAGES = ['pools,members,leases', 'clusters,operations,nodes,events']
const PATIENCE_MS = 600_000
const MARK = { namespace: 'default', name: 'soak' }

const merge = (body: object) => ({ type: 'merge', body }) as const

export class SoakLoad {
  readonly counts = { rounds: 0, leases: 0, forks: 0, poolChanges: 0, rollouts: 0, pageStreams: 0, restarts: 0 }
  readonly errors: string[] = []
  readonly #kobe: SoakedKobe

  constructor(kobe: SoakedKobe) {
    this.#kobe = kobe
  }

  async prepare(): Promise<void> {
    const annotations = { [CLOUD_ANNOTATIONS.stopTime]: '50ms', [CLOUD_ANNOTATIONS.startTime]: '50ms' }
    await this.#kobe.host.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
    // The demo's timeouts are short enough to fail a rollout on a busy machine.
    const spec = { drain: { timeout: '10m' }, nodeTimeout: '15m' }
    await this.#kobe.host.patch(MANAGED_CLUSTERS, DEMO, merge({ spec }))
    for (const isolation of ['shared', 'process'] as const)
      await this.#createPool(isolation, isolation, SIZES[isolation])
    await this.rest()
  }

  fail(error: unknown): void {
    console.error(error)
    this.errors.push(inspect(error))
  }

  /** A part that fails does not stop the others. */
  async round(): Promise<void> {
    this.counts.rounds += 1
    const parts = [
      ...Array.from({ length: JOBS_AT_ONCE }, () => this.#runJobs()),
      this.#useLease({ pool: 'process' }, (lease) => this.#fork(lease)),
      this.#useLease({ pool: 'shared' }, (lease) => inCluster(lease, deploy)),
      this.#abandonLease(),
      this.#changePools(),
      this.#roll(),
    ]
    await Promise.all(parts.map((part) => part.catch((error: unknown) => this.fail(error))))
  }

  /** A lease and its cluster must outlast the restart. */
  async restart(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await this.#useLease({ pool: 'shared', idleTimeout: '15m' }, async (lease) => {
      await this.#kobe.restart(signal)
      await expectMark(lease, lease.id)
    })
    this.counts.restarts += 1
  }

  /** Waits until only warm members are left. No setting shortens the hour for which the host keeps Events, so they are deleted. */
  async rest(): Promise<void> {
    const { host } = this.#kobe
    const isAtRest = async () => {
      const { items: leases } = await host.list(CLUSTER_LEASES)
      if (leases.some(({ status }) => status?.phase !== 'Expired')) return false
      const { items: pools } = await host.list(CLUSTER_POOLS)
      const { items: members } = await host.list(CLUSTER_INSTANCES)
      const hashes = pools.map(({ status }) => status?.currentSpecHash)
      const isWarm = members.every(({ status }) => status?.phase === 'Ready' && hashes.includes(status.specHash))
      return isWarm && members.length === SIZES.shared + SIZES.process
    }
    await until('only warm members are left', isAtRest, PATIENCE_MS)
    for (const name of [namespace, 'default']) await host.raw('DELETE', `/api/v1/namespaces/${name}/${EVENTS.plural}`)
  }

  /** One job after the other, some of them with a fork and with pages open. */
  async #runJobs(): Promise<void> {
    for (let job = 1; job <= LEASES_PER_JOB; job += 1) {
      await this.#useLease({ pool: 'shared', name: `job-${randomUUID()}` }, async (lease) => {
        if (job % FORK_EVERY === 0) await this.#withPagesOpen(() => this.#fork(lease))
      })
    }
  }

  async #useLease(options: LeaseClusterOptions, use: (lease: LeasedCluster) => Promise<void>): Promise<void> {
    await using lease = await leaseWith(this.#kobe.api, options)
    await inCluster(lease, (client) => client.create(CONFIG_MAPS, { metadata: MARK, data: { lease: lease.id } }))
    await use(lease)
    this.counts.leases += 1
  }

  async #fork({ id }: LeasedCluster): Promise<void> {
    await using fork = await leaseWith(this.#kobe.api, { from: id })
    await expectMark(fork, id)
    this.counts.leases += 1
    this.counts.forks += 1
  }

  /** The operator ends this lease, and removes it five minutes later. */
  async #abandonLease(): Promise<void> {
    await this.#kobe.api.call('createLease', { body: { profile: 'shared', ttl: '5s' } })
  }

  /** Rolls the busy pool, and uses a pool whose name never comes back. */
  async #changePools(): Promise<void> {
    const { host } = this.#kobe
    const version = this.counts.rounds % 2 === 0 ? EMBEDDED_VERSION : 'v1.35.0'
    await host.patch(CLUSTER_POOLS, { namespace, name: 'shared' }, merge({ spec: { cluster: { version } } }))
    const name = `brief-${this.counts.rounds}`
    await this.#createPool(name, 'shared', 1)
    await until(`${name} is served`, () => this.#kobe.api.call('getPool', { params: { name } }))
    await this.#useLease({ pool: name }, async () => undefined)
    await host.delete(CLUSTER_POOLS, { namespace, name })
    this.counts.poolChanges += 3
  }

  async #createPool(name: string, isolation: keyof typeof SIZES, size: number): Promise<void> {
    const backend = { type: 'embedded', embedded: { isolation } } as const
    const spec = { size, backend, cluster: { version: EMBEDDED_VERSION } }
    await this.#kobe.host.create(CLUSTER_POOLS, withClusterPoolDefaults({ metadata: { namespace, name }, spec }))
  }

  async #roll(): Promise<void> {
    const { api } = this.#kobe
    const settings = { workers: { offering: this.counts.rounds % 2 === 0 ? 'small' : 'large' } }
    const body = { cluster: DEMO.name, type: 'Rollout', settings } as const
    const { name } = await api.call('createOperation', { body })
    const { phase, message } = await this.#withPagesOpen(() => followOperation(api, name, { timeoutMs: PATIENCE_MS }))
    if (phase !== 'Succeeded') throw new Error(`rollout ${name} is ${phase}: ${message}`)
    this.counts.rollouts += 1
  }

  async #withPagesOpen<T>(work: () => Promise<T>): Promise<T> {
    const closed = new AbortController()
    const { signal } = closed
    const streams = PAGES.map(async (collections) => {
      const onOpen = () => {
        this.counts.pageStreams += 1
      }
      const query = { collections, cluster: DEMO.name }
      const end = await this.#kobe.api
        .events('watchOverview', { query }, { signal, onOpen, onEvent: () => undefined })
        .catch((error: unknown) => error)
      if (!signal.aborted) this.fail(new Error(`the stream of ${collections} has ended`, { cause: end }))
    })
    try {
      return await work()
    } finally {
      closed.abort()
      await Promise.all(streams)
    }
  }
}

async function inCluster({ kubeconfig }: LeasedCluster, use: (client: KubeClient) => Promise<unknown>): Promise<void> {
  const client = createKubeClient({ kubeconfig })
  await use(client).finally(() => client.close())
}

const expectMark = (lease: LeasedCluster, id: string): Promise<void> =>
  inCluster(lease, async (client) => {
    const { data } = await client.get(CONFIG_MAPS, MARK)
    if (data?.['lease'] !== id) throw new Error(`${lease.id} holds the data of ${data?.['lease']}, not of ${id}`)
  })

/** A workload starts the member's simulation. */
async function deploy(client: KubeClient): Promise<void> {
  const labels = { app: MARK.name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'web:1' }] } }
  await client.create(DEPLOYMENTS, { metadata: MARK, spec: { selector: { matchLabels: labels }, template } })
  await until('the Deployment is Ready', async () => (await client.get(DEPLOYMENTS, MARK)).status?.readyReplicas === 1)
}
