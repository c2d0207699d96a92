/** The controllers' dependencies, as views of a session's world. All the state that they keep is part of that world. */

import type { ResourceType } from '../../../src/api/resource.ts'
import type { BootstrapConfig } from '../../../src/api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { connectTokenSecretName, kubeconfigSecretName } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import type { ControllerDeps } from '../../../src/controllers/deps.ts'
import { digestOfGates } from '../../../src/controllers/pool/spec-inputs.ts'
import type { LastProbe } from '../../../src/core/lease/queue-view.ts'
import type { Template } from '../../../src/core/pool/observed.ts'
import { SPEC_HASH_VERSION } from '../../../src/core/pool/spec-hash.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { INDEXES } from '../leases/cache.ts'
import { UNORDERED } from '../unordered.ts'
import { ApiClient, isTemplate } from './api-client.ts'
import { WorldBackend } from './clusters.ts'
import { crdProblemOf } from './pruning.ts'
import type { Session } from './session.ts'
import { contentOf, hashOf, type KindName, named, objectsOf, remember, replaceIn, type Thing, viewed } from './world.ts'

const nothing = (): undefined => undefined
const EMPTY = { get: nothing, addIndex: nothing, byIndex: () => [] }
const TYPES = { pool: CLUSTER_POOLS, instances: CLUSTER_INSTANCES, leases: CLUSTER_LEASES }

/** An informer with the operator's own writes overlaid. Only a lagging cache has anything to remember. */
class Cache {
  readonly type: ResourceType
  readonly #session: Session
  readonly #kind: KindName
  readonly #indexes = new Map<string, (object: Thing) => readonly string[]>()

  constructor(session: Session, kind: KindName) {
    this.#session = session
    this.#kind = kind
    this.type = TYPES[kind]
  }

  list(): readonly Thing[] {
    return objectsOf(viewed(this.#session.world), this.#kind)
  }

  get(_namespace: string, name: string): Thing | undefined {
    return named(this.list(), name)
  }

  byIndex(index: string, value: string): Thing[] {
    const added = this.#indexes.get(index)
    return this.list().filter((object) => added?.(object).includes(value) ?? INDEXES[index]?.(object) === value)
  }

  addIndex(index: string, valuesOf: (object: Thing) => readonly string[]): void {
    this.#indexes.set(index, valuesOf)
  }

  lastResourceVersion(): string {
    const { memory, serial } = this.#session.world
    return String(memory.lag?.kind === this.#kind ? memory.lag.at : serial)
  }

  readonly record = (written: Thing): void => {
    const { world } = this.#session
    const { lag } = world.memory
    if (lag?.kind !== this.#kind || this.latest(written) !== written) return
    const objects = replaceIn(this.list(), written.metadata.name, written)
    const seen = { ...lag.seen, [lag.kind]: lag.kind === 'pool' ? objects[0] : objects }
    this.#session.world = remember(world, { lag: { ...lag, seen } })
  }

  latest(object: Thing): Thing {
    const known = named(this.list(), object.metadata.name) ?? object
    return Number(known.metadata.resourceVersion) > Number(object.metadata.resourceVersion) ? known : object
  }

  recorded(): Thing[] {
    return []
  }

  isGone(): boolean {
    return false
  }
}

const hashState = (template: Parameters<typeof hashOf>[0] & { spec: Template['spec'] }, shared?: BootstrapConfig) => {
  const { spec } = template
  const content = contentOf(shared)
  const hash = hashOf(template, content)
  return {
    state: 'known',
    hash,
    digest: spec.cluster.version + content,
    gates: digestOfGates(spec),
    parts: () => ({
      spec: spec.cluster.version,
      bootstraps: spec.bootstraps.map(({ name }) => ({ name, digest: `c${content}` })),
    }),
    version: SPEC_HASH_VERSION,
    sources: { spec: hash },
  }
}

const FIXED = {
  activity: { heardAt: nothing, interrupted: nothing, resumed: nothing },
  createRefusals: new Map(),
  storeRefusals: new Map(),
  departures: UNORDERED,
  specInputs: {
    hashOf: (pool: ClusterPool, { caches }: ControllerDeps) => hashState(pool, caches.bootstraps.get('', 'shared')),
    hashOfTemplate: (_pool: ClusterPool, { spec, bootstrapConfigs }: Template, _deps: unknown, restart?: number) =>
      hashState({ spec, status: { restart } }, bootstrapConfigs[0]),
  },
  log: silentLog,
  metrics: {
    instanceRecycles: { inc: nothing },
    verifiedCleanups: { inc: nothing },
    goldenBackups: { inc: nothing },
    restoreFailures: { inc: nothing },
  },
  operator: { version: 'explored' },
}

export function controllerDeps(session: Session, name: string): ControllerDeps {
  const pools = new Cache(session, 'pool')
  const instances = new Cache(session, 'instances')
  const leases = new Cache(session, 'leases')
  const backend = new WorldBackend(session)
  const id = (): string => `${name}-${session.world.serial}`
  const secrets = {
    get: (_: string, secret: string) => secretOf(session, secret),
    byIndex: (_index: string, owner: string) => (owner.includes('/') ? [] : session.world.templates),
    record: nothing,
    recordDeletion: nothing,
  }
  const deps = {
    __proto__: FIXED,
    client: new ApiClient(session),
    caches: {
      pools,
      instances,
      leases,
      secrets,
      bootstraps: { get: () => session.world.shared },
      policies: EMPTY,
      places: EMPTY,
    },
    crdGuard: { problem: () => crdProblemOf(session.world.pruning) },
    probes: {
      get: (uid: string) => session.world.memory.probes.get(uid),
      set(uid: string, probe: LastProbe) {
        session.world = remember(session.world, { probes: new Map(session.world.memory.probes).set(uid, probe) })
      },
    },
    backends: { get: () => backend, has: () => true },
    clock: { now: () => session.world.now, monotonic: () => 0, setTimer: () => nothing },
    random: { uuid: id, hex: id },
  }
  return deps as unknown as ControllerDeps
}

/** The stored template, the kubeconfig of a member or the token of a lease. */
function secretOf({ world }: Session, name: string) {
  if (isTemplate(name)) return world.templates.find(({ metadata }) => metadata.name === name)
  const member = world.instances.find(({ metadata }) => kubeconfigSecretName(metadata.name) === name)
  const owner = member ?? world.leases.find(({ metadata }) => connectTokenSecretName(metadata.name) === name)
  const uid = owner?.metadata.uid ?? ''
  return (member ? world.kubeconfigs : world.tokens).includes(uid)
    ? { metadata: { ownerReferences: [{ uid }] } }
    : undefined
}
