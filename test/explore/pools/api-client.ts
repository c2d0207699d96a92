/** The Kubernetes client of the controllers, served from the world of a session. */

import type { Secret } from '../../../src/api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import { connectTokenSecretName, kubeconfigSecretName, templateSecretName } from '../../../src/api/v1alpha1/labels.ts'
import { NEW_LEASE_STATUS } from '../../../src/core/lease/lease-status.ts'
import type { ObjectRef, Patch } from '../../../src/kube/client/client.ts'
import type { Fence } from '../../support/fakes/write-rules.ts'
import { POOL_NAME } from '../../support/fixtures/builders.ts'
import { merge, REFUSALS } from '../leases/api-server.ts'
import { encodeInstanceStatus, encodeLeaseStatus, encodePoolStatus } from './encode-status.ts'
import { pruned } from './pruning.ts'
import type { Session, Write } from './session.ts'
import { inDeletion, type KindName, named, objectsOf, type Thing } from './world.ts'
import { createInstance, update } from './writes.ts'

const ENCODERS = { pool: encodePoolStatus, instances: encodeInstanceStatus, leases: encodeLeaseStatus }

export const isTemplate = (name: string): boolean => name.startsWith(templateSecretName(POOL_NAME, ''))

function kindOf({ kind }: ResourceType): KindName {
  if (kind === 'ClusterPool') return 'pool'
  return kind === 'ClusterLease' ? 'leases' : 'instances'
}

export class ApiClient {
  readonly #session: Session

  constructor(session: Session) {
    this.#session = session
  }

  get(type: ResourceType, { name }: ObjectRef): Promise<KubeObject> {
    const object = type.kind === 'Secret' ? this.#secret(name) : this.#find(kindOf(type), name)
    return object === undefined ? Promise.reject(REFUSALS.NotFound) : Promise.resolve(object)
  }

  list(type: ResourceType) {
    return Promise.resolve({ items: objectsOf(this.#session.world, kindOf(type)) })
  }

  create(type: ResourceType, object: KubeObject): Promise<unknown> {
    if (isTemplate(object.metadata.name)) return this.#writeTemplate(object.metadata.name, object)
    if (type.kind === 'Secret') return this.#createSecret(object)
    const session = this.#session
    const { name } = object.metadata
    return session.send({ label: `create ${name}`, key: () => 'C', name }, () => {
      const { world, landed } = createInstance(session.world, object as ClusterInstance)
      if (!landed) return REFUSALS.AlreadyExists
      session.world = session.judge(session.world, world, name)
      return world.instances.at(-1)
    })
  }

  patch(type: ResourceType, { name }: ObjectRef, { body }: Patch): Promise<unknown> {
    if (isTemplate(name)) return this.#writeTemplate(name, body as Secret)
    const { metadata, status } = body as Thing
    const kind = kindOf(type)
    const { now, pruning } = this.#session.world
    const change = (object: Thing): Thing => {
      if (status === undefined) return merge(object, body) as Thing
      const defaults = kind === 'leases' ? NEW_LEASE_STATUS : {}
      return pruned(pruning, type.plural, { ...object, status: merge(object.status ?? defaults, status) } as Thing)
    }
    const present = this.#find(kind, name)
    const key = () => (status && present ? ENCODERS[kind](change(present).status as never, now) : 'F')
    const what = status === undefined ? 'finalizers' : (status.phase ?? Object.keys(status).join('+'))
    return this.#update({ label: `${name} ${what}`, key, kind, name }, metadata, change)
  }

  delete(type: ResourceType, { name }: ObjectRef, fence: Fence = {}): Promise<unknown> {
    const session = this.#session
    if (isTemplate(name)) return this.#writeTemplate(name)
    const write = { label: `delete ${name}`, key: () => `D${type.kind}`, name }
    if (type.kind !== 'Secret')
      return this.#update({ ...write, kind: kindOf(type) }, fence, (object) => inDeletion(object, session.world.now))
    return session.send(write, () => {
      const { tokens, kubeconfigs } = session.world
      const owner = this.#secretOwner(name)
      const stays = (uid: string) => uid !== owner
      session.world = { ...session.world, tokens: tokens.filter(stays), kubeconfigs: kubeconfigs.filter(stays) }
    })
  }

  #writeTemplate(name: string, template?: Secret): Promise<unknown> {
    const session = this.#session
    return session.send({ label: `write ${name}`, key: () => `W${name}`, name }, () => {
      const others = session.world.templates.filter(({ metadata }) => metadata.name !== name)
      session.world = { ...session.world, templates: others.concat(template ?? []) }
      return template
    })
  }

  #secretOwner(name: string): string | undefined {
    const { leases, instances, tokens, kubeconfigs } = this.#session.world
    const owner =
      leases.find(({ metadata }) => connectTokenSecretName(metadata.name) === name) ??
      instances.find(({ metadata }) => kubeconfigSecretName(metadata.name) === name)
    return [...tokens, ...kubeconfigs].find((uid) => uid === owner?.metadata.uid)
  }

  #secret(name: string): KubeObject | undefined {
    const uid = this.#secretOwner(name)
    if (uid === undefined) return undefined
    return {
      kind: 'Secret',
      metadata: { name, uid: `secret-${uid}`, ownerReferences: [{ apiVersion: '', kind: '', name, uid }] },
    }
  }

  #find(kind: KindName, name: string): Thing | undefined {
    return named(objectsOf(this.#session.world, kind), name)
  }

  #update(write: Write & { kind: KindName }, fence: Fence, change: (object: Thing) => Thing): Promise<Thing> {
    const session = this.#session
    const { kind, name } = write
    return session.send({ ...write, version: fence.resourceVersion }, () => {
      const before = this.#find(kind, name)
      if (before === undefined) return REFUSALS.NotFound
      const { world, landed } = update(session.world, kind, { name, fence }, change)
      if (!landed) return REFUSALS.Conflict
      session.world = kind === 'instances' ? session.judge(session.world, world, name) : world
      return this.#find(kind, name) ?? before
    })
  }

  /** Only a Secret's owner is stored. Publishing a kubeconfig is idempotent and races with nothing, so it is not interrupted. */
  #createSecret({ metadata }: KubeObject): Promise<unknown> {
    const session = this.#session
    const { kind, uid = '' } = metadata.ownerReferences?.[0] ?? {}
    const add = (list: 'tokens' | 'kubeconfigs', owners: KindName): void => {
      const { world } = session
      const isOwned = objectsOf(world, owners).some((owner) => owner.metadata.uid === uid)
      if (isOwned && !world[list].includes(uid)) session.world = { ...world, [list]: [...world[list], uid] }
    }
    if (kind === 'ClusterInstance') return Promise.resolve(add('kubeconfigs', 'instances'))
    const { name } = metadata
    return session.send({ label: `create ${name}`, key: () => 'T', name }, () => add('tokens', 'leases'))
  }
}
