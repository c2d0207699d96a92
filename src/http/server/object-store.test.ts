import { beforeEach, describe, expect, it } from 'vitest'
import { createMemoryKube, type MemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { type ScriptedInformer, startScriptedInformer } from '../../../test/support/fakes/scripted-informer.ts'
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { createObjectStore, type ObjectStore } from './object-store.ts'

const NAMESPACE = 'ns'
const object = (resourceVersion: string, namespace = NAMESPACE): ConfigMap => ({
  metadata: { name: 'a', namespace, uid: 'u', resourceVersion },
})

let kube: MemoryKube
let store: ObjectStore<ConfigMap>
let informer: ScriptedInformer<ConfigMap>
const version = () => store.peek('a')?.metadata.resourceVersion

beforeEach(async () => {
  kube = createMemoryKube()
  informer = await startScriptedInformer(CONFIG_MAPS)
  store = createObjectStore({ cache: informer.cache, client: kube, namespace: NAMESPACE })
})

describe('an own write', () => {
  it('is known before the cache shows it, and announced to listeners', () => {
    const heard: (string | undefined)[] = []
    store.onChange('a', () => heard.push(version()))
    store.wrote(object('5'))
    expect([version(), heard]).toEqual(['5', ['5']])
  })

  it('is not hidden by what the cache shows late', async () => {
    store.wrote(object('5'))
    store.wrote(object('7'))
    await informer.deliver('ADDED', object('5'))
    expect(version()).toBe('7')
    expect(store.list().map(({ metadata }) => metadata.resourceVersion)).toEqual(['7'])
    await informer.deliver('MODIFIED', object('9'))
    expect(version()).toBe('9')
  })

  it('is forgotten when the object goes, and when a new list lacks it', async () => {
    store.wrote(object('5'))
    await informer.deliver('ADDED', object('5'))
    await informer.deliver('DELETED', object('6'))
    expect(version()).toBeUndefined()
    store.wrote(object('8'))
    expect(version()).toBe('8')
    await informer.relistEmpty()
    expect(version()).toBeUndefined()
  })
})

describe('a requested object', () => {
  it('is read from the API server when nothing is known, and known from then on', async () => {
    await kube.create(CONFIG_MAPS, { metadata: { name: 'a', namespace: NAMESPACE } })
    expect((await store.find('a'))?.metadata.name).toBe('a')
    expect(store.peek('a')).toBeDefined()
    await store.find('a')
    expect(kube.calls.filter(({ verb }) => verb === 'get')).toHaveLength(1)
    expect(await store.find('b')).toBeUndefined()
  })

  it('is limited to one namespace', async () => {
    let heard = 0
    store.onChange('a', () => {
      heard += 1
    })
    await informer.deliver('ADDED', object('5', 'other'))
    expect([store.list(), version(), heard]).toEqual([[], undefined, 0])
  })
})
