/** The k3s backend on an embedded host without nodes. */
import { randomUUID } from 'node:crypto'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { K3S_DEFAULTS } from '../../../src/api/v1alpha1/backend-k3s.ts'
import type { Backend, MemberTarget } from '../../../src/backends/backend.ts'
import { createK3sBackend } from '../../../src/backends/k3s/k3s-backend.ts'
import { MEMBER_KINDS } from '../../../src/backends/parts/pods/kinds.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { type Clock, systemClock } from '../../../src/kube/clock.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { eventually } from '../run.ts'
import { EMBEDDED_HOST } from './host-under-test.ts'

export const namespace = 'members'
export const k3s = { ...K3S_DEFAULTS, namespace }
export const cluster = { version: 'v1.34.3+k3s1', servers: 1, serverArgs: [] }

export async function startK3sBackend() {
  const host = await EMBEDDED_HOST.start()
  const client = host.client()
  await client.create(NAMESPACES, { metadata: { name: namespace } })
  const opened: Backend[] = []
  const backend = open()

  function open(overrides: Partial<KubeClient> = {}, clock: Clock = systemClock): Backend {
    opened.push(createK3sBackend({ client: { ...client, ...overrides }, inCluster: true, clock, log: silentLog }))
    return opened.at(-1)!
  }

  function member(changes: Partial<MemberTarget> = {}): MemberTarget {
    const uid = randomUUID()
    return {
      namespace: 'default',
      name: `m${uid.slice(0, 8)}`,
      uid,
      backend: { type: 'k3s', k3s },
      cluster,
      ...changes,
    }
  }

  /** `Kind uid resourceVersion` of everything named after the member. */
  async function objectsOf({ name }: MemberTarget): Promise<string[]> {
    const lists = await Promise.all(MEMBER_KINDS.map((type) => client.list(type, { namespace })))
    const objects = lists.flatMap(({ items }) => items).filter(({ metadata }) => metadata.name.includes(name))
    return objects.map(({ kind, metadata }) => `${kind} ${metadata.uid} ${metadata.resourceVersion}`)
  }

  const destroy = (target: MemberTarget) =>
    eventually('it is gone', 30_000, async () => (await backend.destroy(target)).gone)

  /** Returns a backend whose operator dies after this many writes. */
  function dyingAfter(writes: number): Backend {
    let left = writes
    const write = <T>(send: () => Promise<T>) => (left-- > 0 ? send() : Promise.reject(new Error('killed')))
    return open({
      create: (...args) => write(() => client.create(...args)),
      patch: (...args) => write(() => client.patch(...args)),
      delete: (...args) => write(() => client.delete(...args)),
    })
  }

  async function stop(): Promise<void> {
    await Promise.all(opened.map((each) => each.close()))
    await host.stop()
  }

  return { client, backend, open, member, objectsOf, destroy, dyingAfter, stop }
}
