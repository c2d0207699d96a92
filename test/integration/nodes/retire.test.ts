/** `kobe node retire` without `--replace`, on a virtual clock. */

import { describe, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { BAD_IMAGE, inRetireWorld, OLD, OLD_POOL, type RetireWorld } from '../../support/harness/retire-world.ts'

const script = { 'ready-delay': '8s' }
const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5, script }
const DATABASE: App = { name: 'db', kind: 'StatefulSet', replicas: 3, script }
const NEW = ['new-1', 'new-2']
const ON_OLD_POOL = {
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'pool', operator: 'NotIn', values: ['new'] }] }],
      },
    },
  },
}

const withNewPool = (apps: readonly App[], act: (world: RetireWorld) => Promise<void>, nodes = {}): Promise<void> =>
  inRetireWorld(apps, async (world) => {
    for (const name of NEW) world.addNode(name, nodes)
    await world.clock.advance(30_000)
    await act(world)
  })

const isUntouched = ({ cordoned, excluded, guarded, marked }: RetireWorld): string[][] => [
  cordoned(),
  excluded(),
  guarded(),
  marked(),
]
const UNTOUCHED = [[], [], [], []]

describe('a good pool', () => {
  test('gets each pod once, and the old nodes stay out of service', () =>
    withNewPool([WEB, DATABASE], async (world) => {
      const atFirstEviction: string[][] = []
      world.api.listeners.push(({ type }) => {
        if (type === 'EVICTED' && atFirstEviction.length === 0)
          atFirstEviction.push(world.cordoned(), world.guarded(), world.excluded())
      })
      const { phase, message, plan } = await world.retire()
      expect([phase, message]).toEqual(['Succeeded', '5 nodes retired'])
      expect(atFirstEviction).toEqual([OLD, [...OLD, ...NEW], ['worker-1']])
      expect([world.evictions.length, world.fewestReady('web'), world.fewestReady('db')]).toEqual([8, 4, 2])
      expect([world.hostsOf('web'), world.cordoned(), world.excluded(), world.guarded()]).toEqual([NEW, OLD, OLD, []])
      expect(plan.moves).toEqual([
        { workload: 'Deployment default/web', pods: 5, to: NEW, unplaced: 0 },
        expect.objectContaining({ workload: 'StatefulSet default/db', pods: 3 }),
      ])
    }))

  test('is given back after its success, except for what somebody else had set', () =>
    withNewPool([WEB], async (world) => {
      world.api.patch(NODES, { name: 'worker-5' }, { spec: { unschedulable: true } })
      await world.retire()
      expect((await world.retire()).phase).toBe('Succeeded')
      await world.abort(OLD_POOL)
      expect(isUntouched(world)).toEqual([['worker-5'], [], [], []])
    }))

  test.each([
    ['vanishes', (world: RetireWorld, name: string) => world.deleteNode(name)],
    [
      'turns NotReady',
      (world: RetireWorld, name: string) =>
        world.api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } } }),
    ],
    ['stays', () => undefined],
  ])('has each command run after the workloads are Ready, and a Node that %s holds nothing', (_what, effect) =>
    withNewPool([WEB, DATABASE], async (world) => {
      const { phase, counts } = await world.retire({
        command(name) {
          effect(world, name)
          return 0
        },
      })
      expect([phase, counts]).toMatchObject(['Succeeded', { done: 5, total: 5 }])
      expect(world.commands).toEqual(OLD.map((node) => ({ node, short: [] })))
    }),
  )

  test('holds nothing with a node that is still joining', () =>
    withNewPool([WEB], async (world) => {
      world.addNode('new-3', { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } })
      await world.clock.advance(10_000)
      expect((await world.retire()).phase).toBe('Succeeded')
    }))

  test('is tried with a pod before an empty node goes', () =>
    withNewPool([{ ...WEB, on: 3 }], async (world) => {
      await world.retire({ command: () => 0 })
      expect(world.commands.map(({ node }) => node)).toEqual(['worker-3', ...OLD.filter((name) => name !== 'worker-3')])
    }))
})

describe('a bad pool', () => {
  test('on which pods cannot start gets one pod, and the old pool is back in service', () =>
    withNewPool(
      [WEB, DATABASE],
      async (world) => {
        const { phase, message, result } = await world.retire({ command: () => 0 })
        expect([phase, result.suspects.length, world.commands]).toEqual(['Failed', 1, []])
        expect(message).toContain('ImagePullBackOff')
        expect(world.evictions.map(({ node }) => node)).toEqual(['worker-1', result.suspects[0]])
        expect([world.cordoned(), world.excluded(), world.guarded()]).toEqual(Array(3).fill(result.suspects))
        expect([world.readyPods('web').length, world.readyPods('db').length]).toEqual([5, 3])
      },
      BAD_IMAGE,
    ))

  test('on which pods are Ready and fail the service check gets one pod, and the service recovers', () =>
    withNewPool([WEB, DATABASE], async (world) => {
      // A replica that was there before must neither count as a proof nor be moved.
      const isHealthy = () => world.hostsOf('web').every((node) => OLD.includes(node))
      const { phase, result } = await world.retire({ command: () => 0, isHealthy })
      expect([phase, result.suspects.length, world.commands, isHealthy()]).toEqual(['Failed', 1, [], true])
      expect([world.drainedNodes(), world.cordoned(), world.fewestReady('web')]).toEqual([
        ['worker-1'],
        result.suspects,
        4,
      ])
    }))
})

test('a Deployment that starts its new pod first waits for the trial of another pod', () =>
  withNewPool([WEB, { ...WEB, name: 'single', replicas: 1, on: 1 }], async (world) => {
    const annotations = { [Annotation.startFirst]: 'true' }
    world.api.patch(DEPLOYMENTS, { name: 'single', namespace: 'default' }, { metadata: { annotations } })
    const before = world.readyPods('single').map(({ metadata }) => metadata.uid)
    const isHealthy = () => world.hostsOf('web').every((node) => OLD.includes(node))
    expect((await world.retire({ isHealthy })).phase).toBe('Failed')
    expect(world.readyPods('single').map(({ metadata }) => metadata.uid)).toEqual(before)
    await world.abort()
    expect([(await world.retire()).phase, world.fewestReady('single')]).toEqual(['Succeeded', 1])
  }))

describe('a run is refused before any cordon', () => {
  const expectRefusal = async (world: RetireWorld, text: string): Promise<void> => {
    expect(await world.retire()).toMatchObject({ phase: 'Refused', message: expect.stringContaining(text) })
    expect([isUntouched(world), world.evictions]).toEqual([UNTOUCHED, []])
  }

  test('for each workload that fits on no staying node', () =>
    withNewPool(
      [WEB, { ...WEB, name: 'legacy', pod: ON_OLD_POOL }, { ...DATABASE, pod: ON_OLD_POOL }],
      async (world) => {
        await expectRefusal(world, 'Deployment default/legacy fits on no staying node')
        await expectRefusal(world, 'StatefulSet default/db fits on no staying node')
      },
    ))

  test('for the only copy of a volume, unless it is discarded', () =>
    withNewPool([WEB], async (world) => {
      const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['worker-4'] }]
      world.api.create(PERSISTENT_VOLUMES, {
        metadata: { name: 'data' },
        spec: {
          local: { path: '/data' },
          claimRef: { namespace: 'default', name: 'data' },
          nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
        },
        status: { phase: 'Bound' },
      })
      world.api.create(VOLUME_CLAIMS, {
        metadata: { name: 'data', namespace: 'default' },
        spec: { volumeName: 'data' },
      })
      await expectRefusal(world, 'worker-4 holds the only copy of volume data')
      expect((await world.retire({ options: { overrides: { discardVolumes: ['data'] } } })).phase).toBe('Succeeded')
    }))

  test('for a DaemonSet that serves only on the chosen nodes', () =>
    withNewPool([{ name: 'ingress', kind: 'DaemonSet', replicas: 5, pod: ON_OLD_POOL }], (world) =>
      expectRefusal(
        world,
        'DaemonSet default/ingress serves Service default/ingress, and has Ready pods only on worker-1, worker-2, worker-3, worker-4',
      ),
    ))
})

describe('with --allow-no-room', () => {
  const options = { overrides: { allowNoRoom: true } }
  const LARGE: App = { ...WEB, pod: { containers: [{ name: 'web', resources: { requests: { cpu: '3' } } }] } }

  test('an autoscaler adds a node for each Pending pod, and each command waits for it', () =>
    inRetireWorld([LARGE], async (world) => {
      const seen = new Set<string>()
      world.api.listeners.push(({ object: { kind, metadata, status } }) => {
        if (kind !== 'Pod' || !JSON.stringify(status ?? {}).includes('Unschedulable') || seen.has(metadata.uid)) return
        const name = `auto-${seen.add(metadata.uid).size}`
        world.clock.setTimer(90_000, () =>
          world.addNode(name, { annotations: { [NODE_ANNOTATIONS.readyDelay]: '20s' } }),
        )
      })
      expect((await world.retire()).phase).toBe('Refused')
      expect((await world.retire({ options, command: world.deleteNode })).message).toMatch(/^5 nodes retired/)
      expect([world.commands, world.evictions.length]).toEqual([OLD.map((node) => ({ node, short: [] })), 5])
    }))

  test('and no autoscaler, one pod waits, and then returns to the old pool', () =>
    inRetireWorld([WEB, DATABASE], async (world) => {
      const { phase, message } = await world.retire({ options, command: world.deleteNode })
      await world.clock.advance(60_000)
      expect([phase, world.commands, world.evictions.length, isUntouched(world)]).toEqual(['Failed', [], 1, UNTOUCHED])
      expect(message).toContain('evicted pods have no node')
      expect(world.readyPods('web')).toHaveLength(5)
    }))
})

describe('a node that has pods again is not retired', () => {
  test('if its command has left it up, and a pod without a controller has come to it', () =>
    withNewPool([WEB], async (world) => {
      const spec = { nodeName: 'worker-1', containers: [{ name: 'main' }] }
      const { message } = await world.retire({
        command(name) {
          if (name === 'worker-3') world.api.create(PODS, { metadata: { name: 'bare', namespace: 'default' }, spec })
          return 0
        },
      })
      expect(message).toContain('NodeNotEmpty: pods have come back to worker-1 after the drain (default/bare)')
    }))

  test('if somebody has uncordoned it, until it is retried', () =>
    withNewPool([WEB], async (world) => {
      await world.retire({ diesAt: /worker-3/ })
      const pod = world.readyPods('web')[0]!
      const { ownerReferences, labels } = pod.metadata
      world.api.delete(PODS, pod.metadata)
      world.api.create(PODS, {
        metadata: { name: 'late', namespace: 'default', ownerReferences, labels },
        spec: { ...pod.spec, nodeName: 'worker-1' },
      })
      expect((await world.retire()).message).toContain(
        'NodeNotEmpty: pods have come back to worker-1 after the drain (default/late)',
      )
      expect([(await world.retire({ retry: ['worker-1'] })).phase, world.hostsOf('web')]).toEqual(['Succeeded', NEW])
    }))
})

test('exit code 255 fails the node, which stays cordoned until a resume has run its command again', () =>
  withNewPool([WEB], async (world) => {
    const failed = await world.retire({ command: (name) => (name === 'worker-2' ? 255 : 0) })
    expect(failed.message).toContain('worker-2: its command exited with 255')
    expect([world.cordoned(), world.excluded(), world.guarded()]).toEqual(Array(3).fill(['worker-1', 'worker-2']))
    expect((await world.retire({ command: () => 0 })).message).toMatch(/^5 nodes retired/)
    expect(world.commands.map(({ node }) => node)).toEqual(OLD.toSpliced(1, 0, 'worker-2'))
  }))

describe.each([
  ['the cordons', undefined],
  ['the trial', /moves first|has yet to show/],
  ['the soak', /must stay Ready/],
  ['the wait for successors', /pods Ready/],
  ['a command', /worker-2.*Changing/],
  ['a later drain', /worker-4.*Draining/],
])('after a crash during %s', (_step, diesAt) => {
  const crash = async (world: RetireWorld) => {
    const command = async (name: string) => {
      await world.clock.after(20_000)
      return world.deleteNode(name)
    }
    const death = diesAt ? { diesAt } : { diesAfter: () => world.cordoned().length === 2 }
    expect((await world.retire({ command, ...death })).isKilled).toBe(true)
    await world.clock.advance(30_000)
    return command
  }

  test('a resume moves each pod once, and runs each command once', () =>
    withNewPool([WEB, DATABASE], async (world) => {
      const command = await crash(world)
      const { message } = await world.retire({ command })
      expect(message).toMatch(/^5 nodes retired/)
      expect([world.commands, world.evictions.length]).toEqual([OLD.map((node) => ({ node, short: [] })), 8])
    }))

  test('an abort gives back every node that is left', () =>
    withNewPool([WEB, DATABASE], async (world) => {
      await crash(world)
      await world.abort()
      expect(isUntouched(world)).toEqual(UNTOUCHED)
    }))
})
