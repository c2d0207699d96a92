/** With several concurrent writers, every watch must match the writes, whatever it selects and wherever it starts. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import type { KubeClient, WatchEvent, WatchOptions } from '../../../src/kube/client/client.ts'
import {
  judgeAgainstHistory,
  judgeResumable,
  type SeenEvent,
  type WatchScope,
  type Write,
} from '../../support/checks/watch-invariants.ts'
import type { HostKind, HostUnderTest } from '../../support/harness/host-under-test.ts'

const SECRETS: ResourceType<KubeObject> = {
  group: '',
  version: 'v1',
  kind: 'Secret',
  plural: 'secrets',
  namespaced: true,
}
const WRITERS = 4
const WRITES = 12
const SENTINEL = 'sentinel'

const nameOf = (object: unknown): string => (object as KubeObject).metadata.name ?? ''
const isOn = (object: unknown): boolean => (object as KubeObject).metadata.labels?.['on'] === 'yes'

/** Reads a watch until the object that is written last appears in it. */
async function collect(events: AsyncIterable<WatchEvent<KubeObject>>): Promise<SeenEvent[]> {
  const seen: SeenEvent[] = []
  for await (const event of events) {
    seen.push({ type: event.type, object: event.object })
    if (event.type !== 'BOOKMARK' && nameOf(event.object) === SENTINEL) break
  }
  return seen
}

/** Creates, changes and deletes objects that other writers also write. Conflicts are expected. */
async function write(client: KubeClient, namespace: string, writer: number): Promise<void> {
  for (let turn = 0; turn < WRITES; turn++) {
    const name = `object-${(writer + turn) % 3}`
    const labels = { on: turn % 2 === 0 ? 'yes' : 'no' }
    const data = { turn: Buffer.from(`${writer}/${turn}`).toString('base64') }
    const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, labels }, data }
    await client
      .create(SECRETS, object)
      .catch(() => client.patch(SECRETS, { name, namespace }, { type: 'merge', body: { metadata: { labels }, data } }))
      .catch(() => undefined)
    if (turn % 4 === 3) await client.delete(SECRETS, { name, namespace }).catch(() => undefined)
  }
}

async function makeNamespace(client: KubeClient, name: string): Promise<void> {
  await client.raw('POST', '/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
}

export function watchInvariantsContract(kind: HostKind): void {
  let host: HostUnderTest
  let client: KubeClient
  beforeAll(async () => {
    host = await kind.start()
    client = host.client()
  })
  afterAll(async () => {
    await host.stop()
  })

  it('delivers every matching write to each watch, once and in order', async () => {
    const namespace = 'watched'
    await makeNamespace(client, namespace)
    await makeNamespace(client, 'watched-other')
    const { resourceVersion } = await client.list(SECRETS, { namespace })
    const from = { namespace, resourceVersion, allowBookmarks: true }
    const open = (options: WatchOptions) => collect(client.watch(SECRETS, options))
    const all = open(from)
    const selected = open({ ...from, labelSelector: 'on=yes' })
    const initial = open({ namespace, sendInitialEvents: true, allowBookmarks: true }).catch((error: unknown) => {
      // On an etcd without progress requests, a real server has no streaming lists. A plain watch also starts with the current state.
      if (!String(error).includes('RequestWatchProgress is disabled')) throw error
      return open({ namespace })
    })
    await Promise.all([
      ...Array.from({ length: WRITERS }, (_, writer) => write(client, namespace, writer)),
      write(client, 'watched-other', 0),
    ])
    const last = { name: SENTINEL, namespace, labels: { on: 'yes' } }
    await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: last })

    const history = (await all).filter(({ type }) => type !== 'BOOKMARK') as Write[]
    const scope: WatchScope = { name: 'secrets', namespace, from: BigInt(resourceVersion) }
    expect(history.length).toBeGreaterThan(WRITES)
    expect(judgeAgainstHistory(await all, history, scope)).toEqual([])
    expect(judgeAgainstHistory(await selected, history, { ...scope, selects: isOn })).toEqual([])
    expect(lastStates(await initial)).toEqual(lastStates(history))

    const resume = (labelSelector?: string) => async (revision: bigint) =>
      await open({
        ...from,
        resourceVersion: String(revision),
        ...(labelSelector === undefined ? {} : { labelSelector }),
      })
    const before = history.slice(0, -1)
    expect(await judgeResumable(before, { ...scope, name: 'all' }, withoutSentinel(resume()))).toEqual([])
    const turned = { ...scope, name: 'selected', selects: isOn }
    expect(await judgeResumable(before, turned, withoutSentinel(resume('on=yes')))).toEqual([])
  })
}

/** Returns the final state of each object in a stream, by name. */
function lastStates(events: readonly SeenEvent[]): Map<string, unknown> {
  const states = new Map<string, unknown>()
  for (const { type, object } of events) {
    if (type === 'DELETED') states.delete(nameOf(object))
    else if (type !== 'BOOKMARK') states.set(nameOf(object), object)
  }
  return new Map([...states].sort(([left], [right]) => left.localeCompare(right)))
}

/** Drops bookmarks and the sentinel, which ends every watch but is not in the histories that watches are compared with. */
function withoutSentinel(watch: (revision: bigint) => Promise<SeenEvent[]>) {
  return async (revision: bigint) =>
    (await watch(revision)).filter(({ type, object }) => type !== 'BOOKMARK' && nameOf(object) !== SENTINEL)
}
