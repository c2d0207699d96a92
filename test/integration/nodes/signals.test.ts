/** Nodes and pods that are Ready and useless, under the operator and under `kobe node maintain`, on a virtual clock. */
import { describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { isReady, podsOfApp } from '../../explore/clusters/api-server.ts'
import { MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { type Check, DRIVERS, inSignalsWorld, type SignalsWorld } from '../../support/harness/signals-world.ts'

const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5 }
const DATABASE: App = { name: 'db', kind: 'StatefulSet', replicas: 3, spec: { podManagementPolicy: 'Parallel' } }
const PINNED_MEMBERS: App = { name: 'db', kind: 'Custom', replicas: 3, isSpreadOut: true, isPinned: true }
const ALL = ['worker-1', 'worker-2', 'worker-3', 'worker-4', 'worker-5']

/** It fails while a pod of the service runs on a rebooted node. */
const latency = ({ api, boots }: SignalsWorld): Check => ({
  role: 'Service',
  passes: () => !podsOfApp(api, 'web').some((pod) => isReady(pod) && boots.includes(pod.spec.nodeName)),
})

/** Like Ceph, it is red from a node's cordon until some time after the node's return. */
function storage({ api, clock, cordoned }: SignalsWorld, rebuildMs: number): Check {
  let redUntil = 0
  api.listeners.push(({ object, old }) => {
    if (object.kind === 'Node' && old?.spec?.unschedulable && !object.spec.unschedulable)
      redUntil = clock.now() + rebuildMs
  })
  return { role: 'Recovery', passes: () => cordoned().length === 0 && clock.now() >= redUntil }
}

describe.each(DRIVERS)('%s', (driver) => {
  describe('a node that comes back closed', () => {
    test.each([
      ['NoSchedule', 'the taint example.com/agent-not-ready:NoSchedule'],
      ['NetworkUnavailable', 'the condition NetworkUnavailable'],
    ] as const)('by %s stops the change at that node, and a repeat takes no other', (by, cause) =>
      inSignalsWorld(driver, { apps: [WEB], closesNodes: { by } }, async ({ run, boots, cordoned, faults }) => {
        const failed = await run({ nodeTimeout: '5m' })
        expect(failed).toMatchObject({ phase: 'Failed', result: { suspects: ['worker-1'] } })
        expect(failed.message).toContain(`worker-1 takes no pods since the change, because of ${cause}`)
        expect([boots, cordoned()]).toEqual([['worker-1'], ['worker-1']])

        expect((await run({ nodeTimeout: '5m', retry: ['worker-1'] })).message).toContain(cause)
        expect(boots).toEqual(['worker-1', 'worker-1'])

        for (const fault of faults) fault.mend()
        expect((await run({ retry: ['worker-1'] })).phase).toBe('Succeeded')
        expect([boots.slice(2), cordoned()]).toEqual([ALL, []])
      }),
    )

    test('is awaited across a crash, if an agent removes the taint', () =>
      inSignalsWorld(driver, { apps: [WEB], closesNodes: { by: 'NoSchedule', forSeconds: 150 } }, async (world) => {
        expect((await world.run({ crashesAt: /takes no pods/ })).phase).toBe('Succeeded')
        expect([world.boots, world.crashes(), world.verdicts]).toEqual([ALL, 1, []])
        expect(Math.min(...world.secondsBetweenBoots())).toBeGreaterThanOrEqual(150)
      }))

    test('holds nothing if its taint is allowed', () =>
      inSignalsWorld(driver, { closesNodes: { by: 'NoSchedule' } }, async ({ run }) => {
        const { phase } = await run({ overrides: { allowTaints: ['example.com/agent-not-ready'] } })
        expect(phase).toBe('Succeeded')
      }))

    test('stops before the last node with room if pods do not tolerate its allowed taint', () =>
      inSignalsWorld(driver, { apps: [WEB], closesNodes: { by: 'NoSchedule' } }, async (world) => {
        const overrides = { allowTaints: ['example.com/agent-not-ready:NoSchedule'] }
        const { phase, message } = await world.run({ overrides, nodeTimeout: '5m' })
        expect([phase, world.boots]).toEqual(['Failed', ALL.slice(0, 4)])
        expect(message).toContain('would have no place')
        expect(world.fewestReady('web')).toBeGreaterThan(0)
      }))
  })

  describe('a node that loses power after its turn', () => {
    test.each([undefined, /may be down/])('proves nothing, and no second member goes (crash: %s)', (crashesAt) =>
      inSignalsWorld(driver, { apps: [DATABASE, WEB], cutsPower: { afterSeconds: 4 } }, async (world) => {
        const { phase, message } = await world.run({ soak: '30s', nodeTimeout: '5m', crashesAt })
        expect([phase, world.boots, world.evictions.length]).toEqual([
          'Failed',
          ['worker-1'],
          world.evictionsOf('worker-1') + 1,
        ])
        expect(message).toContain(driver === 'maintain' ? 'worker-1 became unreachable' : 'not Ready: worker-1')
        const suspects = driver === 'maintain' ? ['worker-1'] : []
        expect([world.cordoned(), world.crashes()]).toEqual([suspects, crashesAt ? 1 : 0])
      }),
    )

    test('gets the drained node released for a waiting member, and the gap dates from the eviction', () =>
      inSignalsWorld(driver, { apps: [PINNED_MEMBERS], cutsPower: { afterSeconds: 2 } }, async (world) => {
        const { gaps } = await world.run({ loadBalancerDelay: '2m', nodeTimeout: '5m' })
        const [cordon = 0, uncordon = 0] = world.cordonTimes('worker-2')
        expect([world.boots, uncordon - cordon < 50_000]).toEqual([['worker-1'], true])
        const gap = gaps.items.find(({ loses }: { loses: string }) => loses === 'Majority')
        expect(Math.abs(Date.parse(gap.since) - cordon)).toBeLessThan(3_000)
        expect(gap.seconds).toBeGreaterThan(25)
      }))
  })

  describe('a recovery check', () => {
    test('holds each next batch and the success, but never the batch that turned it red', () =>
      inSignalsWorld(driver, { apps: [{ ...WEB, script: { 'stop-delay': '8s' } }] }, async (world) => {
        const check = storage(world, 3 * MINUTE_MS)
        const ended = await world.run({ checks: [check], nodeTimeout: '2m', crashesAt: /recovery check .* fails/ })
        expect(ended).toMatchObject({ phase: 'Succeeded', result: { judgedBy: ['check-1'] } })
        expect([world.boots, world.crashes(), await check.passes(undefined)]).toEqual([ALL, 1, true])
        expect(Math.min(...world.secondsBetweenBoots())).toBeGreaterThan(180)
      }))

    test('stops the operation at its own timeout, with the nodes in service', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({ checks: [storage(world, 60 * MINUTE_MS)], recoveryTimeout: '4m' })
        expect(ended.message).toContain('RecoveryCheckFailing: blocked for 4m: the recovery check check-1 fails')
        expect([world.boots, world.cordoned(), ended.result.suspects]).toEqual([['worker-1'], [], undefined])
      }))
  })

  describe('a service check', () => {
    test.each([undefined, /must pass until/, /moving pods off/, /show whether that has helped/])(
      'that the change breaks costs one node, and passes again without a person (crash: %s)',
      (crashesAt) =>
        inSignalsWorld(driver, { apps: [{ ...WEB, script: { 'ready-delay': '8s' } }] }, async (world) => {
          const slow = latency(world)
          let calls = 0
          // One bad replica among five fails only some of the samples.
          const check = { ...slow, passes: () => slow.passes(undefined) || ++calls % 4 !== 0 }
          const ended = await world.run({ checks: [check], crashesAt })
          expect(ended).toMatchObject({ phase: 'Failed', result: { suspects: ['worker-1'] } })
          expect(ended.message).toContain('the service suffered while moved pods ran on worker-1, and recovered')
          expect([world.boots, world.cordoned(), slow.passes(undefined)]).toEqual([['worker-1'], ['worker-1'], true])
          expect([world.fewestReady('web'), world.crashes()]).toEqual([4, crashesAt ? 1 : 0])
        }),
    )

    test('catches a pod that moves after the trial pod, before the second node goes down', () => {
      const apps = [
        { ...WEB, name: 'api' },
        { ...WEB, replicas: 1, on: 2 },
      ]
      return inSignalsWorld(driver, { apps }, async (world) => {
        expect((await world.run({ checks: [latency(world)] })).result.suspects).toEqual(['worker-1'])
        expect([world.boots, world.evictions.slice(1, 3)]).toEqual([['worker-1'], ['api worker-2', 'web worker-2']])
      })
    })

    test('that fails for a cause elsewhere blames no node', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({ checks: [{ role: 'Service', passes: () => world.evictions.length < 2 }] })
        expect(ended.message).toContain('moving the pods off worker-1 did not help')
        expect([ended.phase, ended.result.suspects, world.cordoned(), world.boots]).toEqual([
          'Failed',
          undefined,
          [],
          ['worker-1'],
        ])
      }))

    test('that hangs ends no soak, and fails the operation', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({
          checks: [{ role: 'Service', passes: () => world.evictions.length < 2 || 'hangs' }],
        })
        expect(ended.message).toMatch(/did not help.*(no result within|ended at --ask-timeout)/)
        expect([ended.phase, world.cordoned(), world.boots]).toEqual(['Failed', [], ['worker-1']])
      }))

    test('passes a good change, with three soaks that count against no timeout', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({
          checks: [{ role: 'Service', passes: () => true }],
          soak: '3m',
          nodeTimeout: '2m',
        })
        expect(ended).toMatchObject({ phase: 'Succeeded', result: { judgedBy: ['check-1'] } })
        const [second = 0, ...later] = world.secondsBetweenBoots()
        expect([second > 360, Math.max(...later) < 120]).toEqual([true, true])
        expect(Date.parse(ended.finishedAt) - world.lastBootAt()).toBeGreaterThan(3 * MINUTE_MS)
      }))

    test('that begins to fail later names the node that was changed last', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({
          checks: [{ role: 'Service', passes: () => world.boots.length < 3 }],
          nodeTimeout: '5m',
        })
        expect(ended.message).toContain('(changed last before it began: worker-3)')
        expect([world.boots.length, world.cordoned(), ended.result.suspects]).toEqual([3, [], undefined])
      }))

    test('holds nothing while its own pod waits for the drained node', () => {
      const pod = { nodeSelector: { 'kubernetes.io/hostname': 'worker-2' } }
      const prometheus: App = { name: 'prometheus', kind: 'StatefulSet', replicas: 1, on: 2, isPinned: true, pod }
      return inSignalsWorld(driver, { apps: [WEB, prometheus] }, async ({ api, run }) => {
        const passes = () => podsOfApp(api, 'prometheus').some(isReady)
        expect((await run({ checks: [{ role: 'Service', passes }] })).phase).toBe('Succeeded')
      })
    })

    test('is not turned off by allowPendingPods', () =>
      inSignalsWorld(driver, { apps: [WEB] }, async (world) => {
        const ended = await world.run({ checks: [latency(world)], overrides: { allowPendingPods: true } })
        expect([ended.result.suspects, world.boots]).toEqual([['worker-1'], ['worker-1']])
      }))
  })

  test('an uncordon that the cluster refuses ends the operation, with the refusal as its reason', () =>
    inSignalsWorld(driver, { apps: [WEB] }, async ({ run, refuseUncordons, cordoned }) => {
      refuseUncordons('policy keep-cordoned denied the request')
      const { phase, message, result } = await run({ nodeTimeout: '3m' })
      expect([phase, cordoned(), result.judgedBy]).toEqual(['Failed', ['worker-1'], undefined])
      expect(message).toMatch(
        /^NodeWriteRefused: worker-1: .*refuses to uncordon its Node: policy keep-cordoned denied/,
      )
    }))
})

describe('a check of single nodes', () => {
  const isExcluded = ({ api }: SignalsWorld, name: string): boolean =>
    Label.excludeFromLoadBalancers in api.get(NODES, { name }).metadata.labels

  test('keeps each node out of the load balancers until it passes, also across a crash', () =>
    inSignalsWorld('maintain', { apps: [WEB] }, async (world) => {
      const calls: string[] = []
      const passes = (node = ''): boolean => {
        // A run first tries the check on a node that it has not changed.
        if (world.boots.length === 0) return true
        calls.push(`${node} ${world.cordoned().length} ${isExcluded(world, node)}`)
        return calls.filter((one) => one.startsWith(node)).length > 3
      }
      const ended = await world.run({
        checks: [{ role: 'Recovery', isOfNode: true, passes }],
        crashesAt: /fails for worker-2/,
      })
      expect([ended.phase, world.crashes()]).toEqual(['Succeeded', 1])
      expect([...new Set(calls)]).toEqual(ALL.map((node) => `${node} 0 true`))
      expect(ALL.filter((node) => isExcluded(world, node))).toEqual([])
      expect(ended.timeline.verdicts.slice(-2)).toMatchObject([
        { check: 'check-1', node: 'worker-5', failure: 'it exited with 1' },
        { check: 'check-1', node: 'worker-5' },
      ])
    }))

  test('makes the node suspect after five minutes, and holds no repeat of it', () =>
    inSignalsWorld('maintain', { apps: [WEB] }, async (world) => {
      const check: Check = { role: 'Recovery', isOfNode: true, passes: () => world.boots.length !== 1 }
      const service: Check = { role: 'Service', passes: () => world.boots.length !== 1 }
      const failed = await world.run({ checks: [check, service] })
      expect(failed.message).toContain(
        'Suspect: worker-1. A service check failed. NodeSuspect: blocked for 5m: the recovery check check-1 fails for worker-1',
      )
      expect([world.evictions, world.cordoned(), isExcluded(world, 'worker-1')]).toEqual([
        ['web worker-1'],
        ['worker-1'],
        true,
      ])

      expect((await world.run({ checks: [check, service], retry: ['worker-1'] })).phase).toBe('Succeeded')
      expect([world.boots, world.cordoned(), isExcluded(world, 'worker-1')]).toEqual([['worker-1', ...ALL], [], false])
    }))
})

test('a rotation keeps its first old machine while a service check fails on the replacement', () =>
  inSignalsWorld(
    'operator',
    { apps: [WEB] },
    async ({ api, run }) => {
      const passes = () => podsOfApp(api, 'web').every(({ spec }) => ALL.includes(spec.nodeName ?? 'worker-1'))
      const { message } = await run({ checks: [{ role: 'Service', passes }], nodeTimeout: '5m' })
      expect(message).toContain('the service check check-1 fails')
      expect(api.all(NODES).map(({ metadata }) => metadata.name)).toEqual(expect.arrayContaining(ALL))
    },
    { operation: 'rotation' },
  ))

test('a retried node waits until the correction of the first one has passed a recovery check', () =>
  inSignalsWorld('maintain', { apps: [WEB] }, async ({ run, boots }) => {
    const checks: Check[] = [{ role: 'Recovery', passes: () => boots.length < 3 }]
    expect((await run({ checks, recoveryTimeout: '2m' })).phase).toBe('Failed')
    const retried = await run({ checks, recoveryTimeout: '2m', retry: ['worker-1', 'worker-2'] })
    expect([retried.phase, boots]).toEqual(['Failed', [...ALL.slice(0, 3), 'worker-1']])
  }))

test('a repeat without further nodes fails again while the check that stopped the operation still fails', () =>
  inSignalsWorld('operator', { apps: [WEB] }, async ({ run, boots }) => {
    let isRepaired = false
    const checks: Check[] = [{ role: 'Recovery', passes: () => isRepaired || boots.length < ALL.length }]
    const phase = async () => (await run({ checks, recoveryTimeout: '2m' })).phase
    expect([await phase(), await phase()]).toEqual(['Failed', 'Failed'])
    isRepaired = true
    expect([await phase(), boots]).toEqual(['Succeeded', ALL])
  }))
