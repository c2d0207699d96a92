import { describe, expect, it } from 'vitest'
import type { ConfigMap } from '../../api/builtin/core.ts'
import { InformerStore } from './informer-store.ts'

const object = (name: string, resourceVersion: string, uid = name, data: Record<string, string> = {}): ConfigMap => ({
  metadata: { namespace: 'n', name, uid, resourceVersion },
  data,
})

const reported = (changes: readonly { type: string; object: ConfigMap; old?: ConfigMap }[]): string[] =>
  changes.map(({ type, object: { metadata } }) => `${type} ${metadata.uid}@${metadata.resourceVersion}`)

describe('an informer store', () => {
  it.each([
    ['a newer state is reported', 'MODIFIED', object('a', '12'), ['MODIFIED a@12']],
    ['an added object that is known is reported as modified', 'ADDED', object('a', '12'), ['MODIFIED a@12']],
    ['the same state is not reported again', 'MODIFIED', object('a', '10'), []],
    ['an older state is dropped', 'MODIFIED', object('a', '9'), []],
    ['an older state is dropped when the number is shorter', 'MODIFIED', object('a', '9'), []],
    ['an older state of another UID is dropped', 'MODIFIED', object('a', '9', 'b'), []],
    ['a new UID is a deletion and an addition', 'ADDED', object('a', '12', 'b'), ['DELETED a@10', 'ADDED b@12']],
    ['a deletion is reported with its last state', 'DELETED', object('a', '13'), ['DELETED a@13']],
    ['a deletion may carry the version of the last write', 'DELETED', object('a', '10'), ['DELETED a@10']],
    ['an older deletion is dropped', 'DELETED', object('a', '9'), []],
    ['a deletion of an unknown object is dropped', 'DELETED', object('other', '13'), []],
    ['versions that are no numbers are taken as they come', 'MODIFIED', object('a', 'x'), ['MODIFIED a@x']],
  ] as const)('%s', (_, type, next, expected) => {
    const store = new InformerStore<ConfigMap>()
    store.apply('ADDED', object('a', '10'))
    expect(reported(store.apply(type, next))).toEqual(expected)
  })

  it('a list reports what was added, changed, deleted and recreated, and nothing else', () => {
    const store = new InformerStore<ConfigMap>()
    for (const name of ['same', 'changed', 'gone', 'again']) store.apply('ADDED', object(name, '10'))
    const changes = store.replaceAll(
      [object('same', '10'), object('changed', '20'), object('again', '21', 'again-2'), object('new', '22')],
      '22',
    )
    expect(reported(changes)).toEqual([
      'DELETED gone@10',
      'MODIFIED changed@20',
      'DELETED again@10',
      'ADDED again-2@21',
      'ADDED new@22',
    ])
    expect(store.list().map(({ metadata }) => metadata.uid)).toEqual(['same', 'changed', 'again-2', 'new'])
  })

  it('a list of a server that was restored from an older state replaces newer objects', () => {
    const store = new InformerStore<ConfigMap>()
    store.apply('ADDED', object('a', '10'))
    expect(reported(store.replaceAll([object('a', '4')], '4'))).toEqual(['MODIFIED a@4'])
  })

  it('an index follows every change', () => {
    const store = new InformerStore<ConfigMap>()
    store.addIndex('colour', ({ data }) => (data?.['colour'] ?? '').split(' '))
    const found = (value: string): (string | undefined)[] =>
      store.byIndex('colour', value).map(({ metadata }) => metadata.name)
    store.apply('ADDED', object('a', '1', 'a', { colour: 'red blue' }))
    store.apply('ADDED', object('b', '2', 'b', { colour: 'red' }))
    expect([found('red'), found('blue')]).toEqual([['a', 'b'], ['a']])
    store.apply('MODIFIED', object('a', '3', 'a', { colour: 'green' }))
    expect([found('red'), found('blue'), found('green')]).toEqual([['b'], [], ['a']])
    store.apply('DELETED', object('b', '4'))
    expect(found('red')).toEqual([])
    expect(() => store.byIndex('size', 'x')).toThrow(RangeError)
  })

  it('its objects cannot be written to, at any depth', () => {
    const store = new InformerStore<ConfigMap>()
    store.apply('ADDED', object('a', '1', 'a', { key: 'value' }))
    const held: ConfigMap = store.get('n/a')!
    expect(() => {
      Object.assign(held.data!, { key: 'other' })
    }).toThrow(TypeError)
  })
})

describe('own writes', () => {
  /** A store whose watch has delivered `a` at version 5. `shown` returns what `get`, `list` and `byIndex` agree on. */
  function setUp() {
    const store = new InformerStore<ConfigMap>()
    store.addIndex('all', () => ['all'])
    store.apply('ADDED', object('a', '5'))
    const shown = (): string[] => {
      const listed = store.list()
      expect(new Set(store.byIndex('all', 'all'))).toEqual(new Set(listed))
      expect(new Set(['n/a', 'n/b'].flatMap((key) => store.get(key) ?? []))).toEqual(new Set(listed))
      return listed.map(({ metadata }) => `${metadata.uid}@${metadata.resourceVersion}`).sort()
    }
    return { store, shown }
  }

  it('are shown until the watch has caught up, and hide none of its events', () => {
    const { store, shown } = setUp()
    store.record(object('a', '7'), '5')
    expect(shown()).toEqual(['a@7'])
    expect(reported(store.apply('MODIFIED', object('a', '6')))).toEqual(['MODIFIED a@6'])
    expect(shown()).toEqual(['a@7'])
    expect(store.apply('MODIFIED', object('a', '7'))[0]?.old?.metadata.resourceVersion).toBe('6')
    expect([shown(), store.ownWrites()]).toEqual([['a@7'], []])
    store.apply('MODIFIED', object('a', '9'))
    expect(shown()).toEqual(['a@9'])
  })

  it('move an object in the indexes, also in one that is added later', () => {
    const { store } = setUp()
    const version = ({ metadata }: ConfigMap): string[] => [metadata.resourceVersion ?? '']
    store.addIndex('early', version)
    store.record(object('a', '7'), '5')
    store.addIndex('late', version)
    for (const index of ['early', 'late']) {
      expect([store.byIndex(index, '5'), store.byIndex(index, '7')]).toEqual([[], [object('a', '7')]])
    }
  })

  it('are kept at their newest, whatever the order of the responses', () => {
    const { store, shown } = setUp()
    store.record(object('a', '9'), '5')
    store.record(object('a', '8'), '5')
    expect(shown()).toEqual(['a@9'])
  })

  it('include creates, even before the first list', () => {
    const { store, shown } = setUp()
    store.record(object('b', '6'), '')
    expect(shown()).toEqual(['a@5', 'b@6'])
    expect(reported(store.apply('ADDED', object('b', '6')))).toEqual(['ADDED b@6'])
    expect(store.ownWrites()).toEqual([])
  })

  it('are ignored if the response arrives after the event or after the deletion', () => {
    const { store, shown } = setUp()
    store.record(object('a', '4'), '5')
    store.record(object('a', '5'), '5')
    expect([shown(), store.ownWrites()]).toEqual([['a@5'], []])
    store.apply('DELETED', object('a', '9'))
    store.record(object('a', '8'), '9')
    expect(shown()).toEqual([])
  })

  it('end with the object', () => {
    const { store, shown } = setUp()
    store.record(object('a', '9'), '5')
    store.apply('DELETED', object('a', '9'))
    expect(shown()).toEqual([])
  })

  it('show the newest object of a name that is reused', () => {
    const { store, shown } = setUp()
    store.record(object('a', '8', 'new'), '5')
    store.record(object('a', '6'), '5')
    store.apply('DELETED', object('a', '7'))
    expect(shown()).toEqual(['new@8'])
    store.apply('ADDED', object('a', '12', 'newer'))
    expect(shown()).toEqual(['newer@12'])
  })

  it('include deletions, which late events and responses do not undo', () => {
    const { store, shown } = setUp()
    store.record(object('b', '6'), '5')
    store.recordDeletion(object('b', '6'))
    store.apply('ADDED', object('b', '6'))
    store.record(object('b', '7'), '6')
    expect(shown()).toEqual(['a@5'])
    expect(reported(store.apply('DELETED', object('b', '8')))).toEqual(['DELETED b@8'])
    store.recordDeletion(object('b', '6'))
    store.apply('ADDED', object('b', '9', 'new'))
    store.recordDeletion(object('b', '6'))
    expect(shown()).toEqual(['a@5', 'new@9'])
  })

  it('end with a list that was requested after them, even one from a restored server', () => {
    const { store, shown } = setUp()
    store.recordDeletion(object('a', '5'))
    store.record(object('b', '9'), '5')
    store.beginList()
    expect(reported(store.replaceAll([object('a', '5')], '6'))).toEqual(['DELETED b@9'])
    expect(shown()).toEqual(['a@5'])
  })

  it.each([
    ['outlast a list that is older', [object('a', '5')], '6', ['b@9']],
    ['end with a list that is newer', [object('a', '11', 'new')], '12', ['new@11']],
  ])('made while a list was under way %s', (_, listed, listedAt, expected) => {
    const { store, shown } = setUp()
    store.beginList()
    store.recordDeletion(object('a', '5'))
    store.record(object('b', '9'), '5')
    store.replaceAll(listed, listedAt)
    expect(shown()).toEqual(expected)
  })
})
