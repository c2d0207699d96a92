/** What a retirement does beside an autoscaler, on a virtual clock. `support/safeguards/autoscalers.ts` has the cases for every command. */

import { describe, expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { requesting } from '../../explore/clusters/full-nodes.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { Autoscaler, type AutoscalerOptions } from '../../support/fakes/autoscaler.ts'
import { BAD_IMAGE, inRetireWorld, OLD, OLD_POOL, type RetireWorld } from '../../support/harness/retire-world.ts'

/** Each pod fills a node. */
const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5, script: { 'ready-delay': '8s' }, pod: requesting('3') }
const NEW_POOL = { labels: { pool: 'new' } }
const MAKE_ROOM = { makeRoom: true, soak: '5s' }

const beside = (options: AutoscalerOptions, act: (world: RetireWorld, autoscaler: Autoscaler) => Promise<void>) =>
  inRetireWorld([WEB], (world) => act(world, new Autoscaler(world, options)))

const nodesIn = ({ api }: RetireWorld): string[] => api.all(NODES).map(({ metadata }) => metadata.name)

/** Returns a function that says how many placeholders have existed at once. */
function countPlaceholders({ api }: RetireWorld): () => number {
  let most = 0
  api.listeners.push(() => {
    most = Math.max(most, api.all(JOBS).length)
  })
  return () => most
}

describe('a retirement that makes room', () => {
  test('moves each pod once, though the old pool is preferred, and keeps the way back until it is given up', () =>
    beside({ pools: [{ labels: OLD_POOL.matchLabels }, NEW_POOL] }, async (world, { launched, removed }) => {
      const { phase, plan } = await world.retire({ options: MAKE_ROOM })
      expect([phase, world.evictions.length, world.fewestReady('web')]).toEqual(['Succeeded', 5, 4])
      expect(JSON.stringify(plan)).toContain('room for 5 pods, with 15 CPU, for 2 nodes at a time')
      expect(JSON.stringify(plan)).not.toContain('certain zones')
      expect(launched.map((name) => world.api.get(NODES, { name }).metadata.labels.pool)).toEqual(Array(5).fill('new'))
      await world.clock.advance(300_000)
      expect([removed, world.guarded(), world.api.all(JOBS)]).toEqual([[], OLD, []])
      await world.abort(OLD_POOL)
      expect([world.cordoned(), world.guarded(), world.marked()]).toEqual([[], [], []])
    }))

  test('says in its plan which pods need room in a certain zone', () => {
    const nodeSelector = { 'topology.kubernetes.io/zone': 'a' }
    return inRetireWorld([{ ...WEB, pod: { ...WEB.pod, nodeSelector } }], async (world) => {
      const { plan } = await world.retire({ options: MAKE_ROOM })
      expect(JSON.stringify(plan)).toMatch(/the room for default\/web-.* must be in certain zones/)
    })
  })

  test.each([
    [undefined, 2],
    [1, 1],
    [4, 4],
  ])('with the window %s asks for %i nodes at a time', (roomWindow, expected) =>
    beside({ pools: [NEW_POOL] }, async (world) => {
      const most = countPlaceholders(world)
      const { phase } = await world.retire({ options: { ...MAKE_ROOM, ...(roomWindow && { roomWindow }) } })
      expect([phase, most()]).toEqual(['Succeeded', expected])
    }),
  )

  test('keeps its placeholders for a launch that takes longer than their life', () =>
    beside({ pools: [NEW_POOL], launchMs: 420_000 }, async (world, { launched }) => {
      let deadline = 0
      world.api.listeners.push(({ object: { kind, spec } }) => {
        if (kind === 'Job') deadline = Math.max(deadline, spec.activeDeadlineSeconds)
      })
      const { phase } = await world.retire({ options: { ...MAKE_ROOM, roomWindow: 5 } })
      expect([phase, launched.length, world.fewestReady('web')]).toEqual(['Succeeded', 5, 4])
      expect(deadline).toBeGreaterThan(420)
    }))

  test('is resumed with the placeholders that a killed process has left', () =>
    beside({ pools: [NEW_POOL] }, async (world, { launched }) => {
      expect((await world.retire({ options: MAKE_ROOM, diesAt: /Nominated/ })).isKilled).toBe(true)
      expect([world.api.all(JOBS).length, world.evictions]).toEqual([2, []])
      const { phase } = await world.retire({ options: MAKE_ROOM })
      expect([phase, launched.length, world.evictions.length, world.api.all(JOBS)]).toEqual(['Succeeded', 5, 5, []])
    }))

  test('onto a bad image keeps the suspect node, and lets no pod be consolidated onto the others', () =>
    beside({ pools: [{ ...NEW_POOL, ...BAD_IMAGE }] }, async (world, { launched }) => {
      const { phase, message, result } = await world.retire({ options: { ...MAKE_ROOM, roomWindow: 3 } })
      expect([phase, result.suspects.length, world.evictions[0]?.node]).toEqual(['Failed', 1, 'worker-1'])
      const [suspect] = result.suspects
      const spares = launched.filter((name) => name !== suspect)
      expect(message).toContain(`because they came with the suspect node: ${spares.join(', ')}.`)
      expect([world.cordoned(), world.guarded()]).toEqual([launched, [suspect]])
      await world.clock.advance(300_000)
      expect([nodesIn(world).filter((name) => name.startsWith('auto')), world.hostsOf('web')]).toEqual([[suspect], OLD])
    }))
})

describe('a retirement that evicts to wake the autoscaler', () => {
  const options = { overrides: { allowNoRoom: true }, soak: '5s' }

  test('stops if the old pool grows, unless that is accepted', () =>
    beside({ pools: [{ labels: OLD_POOL.matchLabels }] }, async (world) => {
      const { phase, message } = await world.retire({ options })
      expect([phase, world.evictions.length]).toEqual(['Failed', 1])
      expect(message).toMatch(/OldPoolGrows: .* moved to auto-1, which joined during the run/)
      const accepted = await world.retire({ options: { ...options, allowPoolGrowth: true } })
      expect([accepted.phase, world.fewestReady('web')]).toEqual(['Succeeded', 4])
    }))

  test('foresees no outage of a replicated workload, and leaves the emptied nodes to the autoscaler', () =>
    beside({ pools: [NEW_POOL] }, async (world, { removed }) => {
      const { phase, plan } = await world.retire({ options })
      expect([phase, plan.gaps ?? [], world.fewestReady('web'), removed]).toEqual(['Succeeded', [], 4, []])
      await world.clock.advance(300_000)
      expect(removed.toSorted()).toEqual(OLD)
    }))
})
