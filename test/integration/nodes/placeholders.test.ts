/** A placeholder lacks its pod's ports, volumes, labels and claims. These retirements need it to find the right room all the same. */

import { describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { CSI_NODES, PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { requesting } from '../../explore/clusters/full-nodes.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { Autoscaler } from '../../support/fakes/autoscaler.ts'
import { inRetireWorld, OLD, type RetireWorld } from '../../support/harness/retire-world.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const options = { makeRoom: true, soak: '5s' }
const single = (name: string, pod: object, on = 1): App => ({ name, kind: 'Deployment', replicas: 1, pod, on })

const autoscale = (world: RetireWorld): Autoscaler =>
  new Autoscaler(world, { pools: [{ labels: { pool: 'new' } }], manages: () => false })

/** Takes the last worker out of the old pool, so that it stays and has spare CPU. */
const keepLastWorker = ({ api }: RetireWorld) =>
  api.patch(NODES, { name: 'worker-5' }, { metadata: { labels: { pool: 'new' } } })

test('a placeholder avoids the node where another workload has its host port', () => {
  const listening = { containers: [{ name: 'main', image: 'app', ports: [{ containerPort: 443, hostPort: 443 }] }] }
  return inRetireWorld([single('proxy', listening), single('other', listening, 5)], async (world) => {
    keepLastWorker(world)
    autoscale(world)
    expect((await world.retire({ options })).phase).toBe('Succeeded')
    expect(world.hostsOf('proxy')).toEqual(['auto-1'])
  })
})

describe('with room for one disk on each new node', () => {
  const driver = 'disks.example.com'
  const withDisk = (name: string, on: number): App =>
    single(name, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] }, on)

  test.each([
    ['avoids a node that is at its limit', [withDisk('a', 1), withDisk('b', 5)], true, ['auto-1']],
    ['is replaced if it shares a node with another', [withDisk('a', 1), withDisk('b', 1)], false, ['auto-1', 'auto-2']],
  ])('a placeholder %s', (_, apps, keepsWorker, expected) =>
    inRetireWorld(apps, async (world) => {
      const { api, clock } = world
      for (const { name } of apps) {
        const claimRef = { namespace: 'default', name }
        api.create(PERSISTENT_VOLUMES, {
          metadata: { name },
          spec: { csi: { driver }, claimRef },
          status: { phase: 'Bound' },
        })
        api.create(VOLUME_CLAIMS, { metadata: claimRef, spec: { volumeName: name } })
      }
      for (const name of ['worker-5', 'auto-1', 'auto-2'])
        api.create(CSI_NODES, { metadata: { name }, spec: { drivers: [{ name: driver, allocatable: { count: 1 } }] } })
      await clock.advance(30_000)
      if (keepsWorker) keepLastWorker(world)
      const { launched } = autoscale(world)
      expect((await world.retire({ options })).phase).toBe('Succeeded')
      expect(launched).toEqual(expected)
    }),
  )
})

test.each([
  [{ maxSkew: 6 }, 1],
  [{ maxSkew: 3 }, 2],
  [{ maxSkew: 1, nodeTaintsPolicy: 'Honor' }, 1],
])('six small replicas that are spread by hostname with %o get as many nodes as they need: %i', (rule, expected) => {
  const labelSelector = { matchLabels: { app: 'web' } }
  const spread = { topologyKey: HOSTNAME, whenUnsatisfiable: 'DoNotSchedule', labelSelector, ...rule }
  const pod = { ...requesting('100m'), topologySpreadConstraints: [spread] }
  return inRetireWorld([{ name: 'web', kind: 'Deployment', replicas: 6, pod }], async (world) => {
    const { launched } = autoscale(world)
    expect((await world.retire({ options: { ...options, roomWindow: 5 } })).phase).toBe('Succeeded')
    expect(launched).toHaveLength(expected)
  })
})

test('a bound placeholder proves the room for a device that no node lists', () => {
  const containers = [{ name: 'main', image: 'app', resources: { requests: { 'example.com/gpu': '1' } } }]
  return inRetireWorld([single('model', { containers })], async (world) => {
    const { api, clock } = world
    world.addNode('gpu-1')
    // The simulated scheduler knows no DeviceClass. This one binds a pod if the only device of the new node is free.
    const schedule = (): void => {
      const pods = api.all(PODS)
      const waiting = pods.find(({ spec }: Stored) => !spec.nodeName)
      if (waiting && !pods.some(({ spec }: Stored) => spec.nodeName === 'gpu-1'))
        api.patch(PODS, waiting.metadata, { spec: { nodeName: 'gpu-1' } })
      clock.setTimer(1_000, schedule)
    }
    schedule()
    const placeholders = new Set<string>()
    api.listeners.push(({ object }) => {
      if (object.kind === 'Job') placeholders.add(object.metadata.uid)
    })
    expect((await world.retire({ options })).phase).toBe('Succeeded')
    expect([world.hostsOf('model'), placeholders.size]).toEqual([['gpu-1'], 1])
  })
})

test('a pod with a resource claim stays, unless a lack of room is accepted', () =>
  inRetireWorld(
    [single('model', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] })],
    async (world) => {
      world.addNode('new-1')
      const refused = await world.retire({ options })
      expect(refused.phase).toBe('Refused')
      expect(JSON.stringify(refused)).toMatch(
        /default\/model fits on no staying node \(it has a resource claim.*free devices/,
      )
      expect([world.evictions, world.hostsOf('model')]).toEqual([[], [OLD[0]]])
      const { phase, plan } = await world.retire({ options: { ...options, overrides: { allowNoRoom: true } } })
      expect(phase).toBe('Succeeded')
      expect(JSON.stringify(plan)).toMatch(
        /no room is made for default\/model\S+, because a placeholder cannot have a resource claim/,
      )
    },
  ))
