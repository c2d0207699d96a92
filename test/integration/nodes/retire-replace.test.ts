/** `kobe node retire --replace` over five nodes, on a virtual clock. A function stands in for the scaling group. */

import { describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { NodeSpec } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import { onePerNode } from '../../explore/clusters/full-nodes.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { BAD_IMAGE, inRetireWorld, OLD, type RetireWorld } from '../../support/harness/retire-world.ts'

const script = { 'ready-delay': '8s' }
const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5, script }
const AGENT: App = { name: 'agent', kind: 'DaemonSet', replicas: 5, script: { 'ready-delay': '40s' } }

/** Returns a command that deletes the node. Its replacement joins a minute later. */
const scalingGroup =
  (world: RetireWorld, more: Partial<NodeSpec> = {}, nameOf = (old: string): string => old.replace('worker', 'new')) =>
  (name: string) => {
    const annotations = { [NODE_ANNOTATIONS.readyDelay]: '20s', ...more.annotations }
    world.clock.setTimer(60_000, () => world.addNode(nameOf(name), { ...more, annotations }))
    return world.deleteNode(name)
  }

const retired = ({ commands }: RetireWorld): string[] => commands.map(({ node }) => node)

test.each([
  ['new names', undefined],
  ['the names of the old ones', (old: string) => old],
])('nodes with a good image and %s replace all five in one run', (_names, nameOf) =>
  inRetireWorld([WEB, AGENT], async (world) => {
    const agents: number[] = []
    const replace = scalingGroup(world, {}, nameOf)
    const command = (name: string) => {
      agents.push(world.readyPods('agent').filter(({ spec }) => spec.nodeName !== name).length)
      return replace(name)
    }
    const { message } = await world.retire({ replaces: true, command })
    expect([message, world.commands]).toEqual(['5 nodes retired', OLD.map((node) => ({ node, short: [] }))])
    expect([agents, world.readyPods('agent').length]).toEqual([[4, 4, 4, 4, 4], 5])
    expect([world.cordoned(), world.marked(), world.excluded()]).toEqual([[], [], []])
  }),
)

test('a pod that fits only on the replacement waits for it', () =>
  inRetireWorld([{ ...WEB, pod: onePerNode('web') }], async (world) => {
    const { phase } = await world.retire({ replaces: true, command: scalingGroup(world) })
    expect([phase, retired(world), world.fewestReady('web'), world.readyPods('web').length]).toEqual([
      'Succeeded',
      OLD,
      4,
      5,
    ])
  }))

test('a bad image costs one machine, and its node is suspect', () =>
  inRetireWorld([WEB], async (world) => {
    const { phase, result } = await world.retire({ replaces: true, command: scalingGroup(world, BAD_IMAGE) })
    expect([phase, result.suspects, retired(world), world.cordoned()]).toEqual([
      'Failed',
      ['new-1'],
      ['worker-1'],
      ['new-1'],
    ])
    expect(world.readyPods('web')).toHaveLength(5)
  }))

test('an image that only a service check shows to be bad costs one machine', () =>
  inRetireWorld([WEB], async (world) => {
    const isHealthy = () => world.hostsOf('web').every((node) => OLD.includes(node))
    const { result } = await world.retire({ replaces: true, command: scalingGroup(world), isHealthy })
    expect([result.suspects, retired(world), isHealthy()]).toEqual([['new-1'], ['worker-1'], true])
  }))

test.each([
  ['is not Ready', { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } }],
  ['has the taint example.com/agent:NoSchedule', { taints: [{ key: 'example.com/agent', effect: 'NoSchedule' }] }],
])('a replacement that %s stops the run', (why, node) =>
  inRetireWorld([WEB], async (world) => {
    const { message } = await world.retire({ replaces: true, command: scalingGroup(world, node) })
    expect(message).toContain(
      `NoReplacement: blocked for 10m (--node-timeout): worker-1 has no replacement yet: the new node new-1 ${why}`,
    )
    expect(retired(world)).toEqual(['worker-1'])
  }),
)

test('a new node whose DaemonSet pod stays unready becomes suspect, and holds a resume', () =>
  inRetireWorld([WEB, AGENT], async (world) => {
    world.api.listeners.push(({ object: { kind, metadata, spec } }) => {
      const isNewAgent = kind === 'Pod' && metadata.labels?.app === 'agent' && spec.nodeName === 'new-1'
      if (!isNewAgent || metadata.annotations?.[NODE_ANNOTATIONS.neverReady]) return
      const annotations = { [NODE_ANNOTATIONS.neverReady]: 'true' }
      queueMicrotask(() => world.api.patch(PODS, metadata, { metadata: { annotations } }))
    })
    const { message } = await world.retire({ replaces: true, command: scalingGroup(world) })
    expect(message).toMatch(/^Suspect: new-1\..*DaemonSet default\/agent is not Ready on new-1/)
    expect([retired(world), world.cordoned()]).toEqual([['worker-1'], ['new-1']])
    const resumed = await world.retire({ replaces: true, command: scalingGroup(world) })
    expect([resumed.message, retired(world)]).toEqual([expect.stringContaining('pods have failed on'), ['worker-1']])
  }))

test('without a replacement the run stops, and each resume waits again', () =>
  inRetireWorld([WEB], async (world) => {
    world.addNode('earlier')
    await world.clock.advance(30_000)
    for (const _attempt of ['start', 'resume'])
      expect((await world.retire({ replaces: true, command: world.deleteNode })).message).toContain(
        'worker-1 has no replacement yet: no new worker has joined',
      )
    expect([retired(world), world.cordoned()]).toEqual([['worker-1'], []])
    world.addNode('new-1')
    expect((await world.retire({ replaces: true, command: scalingGroup(world) })).message).toMatch(/^5 nodes retired/)
  }))

describe.each([
  ['the wait for a replacement', /worker-2 has no replacement/],
  ['the wait for the last replacement', /worker-5 has no replacement/],
  ['the trial', /moves first|has yet to show|must stay Ready/],
])('after a crash during %s', (_step, diesAt) => {
  test('a resume deletes each machine once, and never two without a replacement', () =>
    inRetireWorld([WEB], async (world) => {
      const sizes: number[] = []
      const replace = scalingGroup(world)
      const command = (name: string) => {
        sizes.push(world.api.all(NODES).length)
        return replace(name)
      }
      expect((await world.retire({ replaces: true, command, diesAt })).isKilled).toBe(true)
      expect((await world.retire({ replaces: true, command })).phase).toBe('Succeeded')
      expect([retired(world), sizes, world.api.all(NODES).length]).toEqual([OLD, [5, 5, 5, 5, 5], 5])
    }))

  test('an abort leaves no cordon or taint', () =>
    inRetireWorld([WEB], async (world) => {
      await world.retire({ replaces: true, command: scalingGroup(world), diesAt })
      await world.abort()
      expect([world.cordoned(), world.marked(), world.excluded()]).toEqual([[], [], []])
    }))
})
