import { describe, expect, test } from 'vitest'
import { aLease, SECOND, T0 } from '../../../test/support/fixtures/builders.ts'
import { ownerOf, teamOf } from '../access/owner.ts'
import { overdueUntil, positionToRecord, queueOrder } from './queue.ts'

const waiting = (name: string, requester: string, second = 0, priority = 50) =>
  aLease({ name, requester, createdAt: T0 + second * SECOND, spec: { priority } })
const names = (leases: readonly ReturnType<typeof aLease>[]) => leases.map(({ metadata }) => metadata.name)

describe('queueOrder', () => {
  test('oldest first for one requester, the name decides between equals', () => {
    expect(names(queueOrder([waiting('c', 'a', 2), waiting('b', 'a', 1), waiting('a', 'a', 2)]))).toEqual([
      'b',
      'a',
      'c',
    ])
  })

  test('one lease per requester in turn', () => {
    const queue = [
      waiting('a1', 'alice', 0),
      waiting('a2', 'alice', 1),
      waiting('a3', 'alice', 2),
      waiting('b1', 'bob', 9),
    ]
    expect(names(queueOrder(queue))).toEqual(['a1', 'b1', 'a2', 'a3'])
  })

  test('the requester served longest ago comes first, so nobody wins every turn', () => {
    const queue = [waiting('a2', 'alice', 0), waiting('b1', 'bob', 9)]
    const served = new Map([[ownerOf(queue[0]!), T0]])
    expect(names(queueOrder(queue, served))).toEqual(['b1', 'a2'])
  })

  test('one that queues 500 delays another by at most one member per turn', () => {
    const many = Array.from({ length: 500 }, (_unused, n) => waiting(`a${n}`, 'alice', n))
    const few = Array.from({ length: 5 }, (_unused, n) => waiting(`b${n}`, 'bob', 600 + n))
    const served = new Map<string, number>()
    let queue = [...many, ...few]
    const order: string[] = []
    for (let turn = 0; turn < 12; turn += 1) {
      const [head] = queueOrder(queue, served)
      order.push(head!.spec.requester.identity)
      served.set(ownerOf(head!), T0 + turn)
      queue = queue.filter((lease) => lease !== head)
    }
    expect(order.slice(0, 10).filter((requester) => requester === 'bob')).toHaveLength(5)
  })

  test('priority comes before turns', () => {
    expect(
      names(queueOrder([waiting('a1', 'alice', 0), waiting('b1', 'bob', 9, 90), waiting('b2', 'bob', 9, 90)])),
    ).toEqual(['b1', 'b2', 'a1'])
  })

  test('only leases that wait without a member are queued', () => {
    expect(queueOrder([aLease({ phase: 'Bound' }), aLease({ phase: 'Expired' }), aLease({ deleting: true })])).toEqual(
      [],
    )
  })
})

describe('positionToRecord', () => {
  test.each([
    [0, 40, 40],
    [40, 39, 40],
    [40, 21, 40],
    [40, 20, 20],
    [20, 30, 30],
    [20, 3, 3],
    [3, 2, 2],
    [2, 1, 1],
  ])('recorded %i, really %i: %i', (recorded, actual, expected) => {
    expect(positionToRecord(recorded, actual)).toBe(expected)
  })

  test('moving up 1000 places is written a handful of times', () => {
    let recorded = 0
    let writes = 0
    for (let actual = 1_000; actual >= 1; actual -= 1) {
      const next = positionToRecord(recorded, actual)
      if (next !== recorded) writes += 1
      recorded = next
    }
    expect(recorded).toBe(1)
    expect(writes).toBeLessThanOrEqual(13)
  })
})

describe('teams', () => {
  const of = (team: string, name: string, identity: string, second: number) =>
    aLease({ name, createdAt: T0 + second * SECOND, spec: { requester: { type: 'ci', identity, team } } })

  test('take turns, and so do the identities within each', () => {
    const queue = [
      of('shop', 'cart1', 'cart', 0),
      of('shop', 'cart2', 'cart', 1),
      of('shop', 'till1', 'till', 2),
      of('shop', 'till2', 'till', 3),
      of('search', 'index1', 'index', 4),
      of('search', 'index2', 'index', 5),
    ]
    expect(names(queueOrder(queue))).toEqual(['cart1', 'index1', 'till1', 'index2', 'cart2', 'till2'])
    const served = new Map([teamOf(queue[0]!), ownerOf(queue[0]!)].map((party) => [party, T0]))
    expect(names(queueOrder(queue, served))).toEqual(['index1', 'till1', 'index2', 'cart1', 'till2', 'cart2'])
  })

  test('are not joined by an identity of the same name', () => {
    expect(teamOf(waiting('a', 'shop'))).not.toBe(teamOf(of('shop', 'b', 'cart', 0)))
  })
})

describe('shares', () => {
  const queue = [
    waiting('a1', 'alice', 0),
    waiting('a2', 'alice', 1),
    waiting('b1', 'bob', 600),
    waiting('b2', 'bob', 601),
    waiting('b3', 'bob', 602),
  ]
  const orderAt = (second: number, queueTimeoutMs?: number) =>
    names(
      queueOrder(queue, undefined, {
        heldBy: ({ spec }) => (spec.requester.identity === 'alice' ? 2 : 0),
        overdueUntil: overdueUntil(queueTimeoutMs, T0 + second * SECOND),
      }),
    )

  test('the team that holds the fewest goes first, until it has caught up', () => {
    expect(orderAt(700)).toEqual(['b1', 'b2', 'a1', 'b3', 'a2'])
  })

  test('a request goes before those after 15 minutes, or after half of its timeout', () => {
    expect([orderAt(900)[0], orderAt(700, 1_400_000)[0]]).toEqual(['a1', 'a1'])
  })

  test('overdue requests take turns, so that an old backlog starves nobody', () => {
    expect(orderAt(2_000)).toEqual(['a1', 'b1', 'a2', 'b2', 'b3'])
  })
})
