/** Which node a run of `kobe node maintain` blames when something other than its command takes a node away. */
import { describe, expect, test } from 'vitest'
import { EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { abortVirtually, type RunWorld, runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { reboot, WAYS } from '../../support/safeguards/ways.ts'

type Maintain = (run?: VirtualRun) => Promise<Stored>

/** Runs `act` in a cluster of five workers. `commands` lists the nodes for which a command has started. */
async function inCluster(
  act: (cell: Cell, maintain: Maintain, commands: string[], world: RunWorld) => Promise<void>,
): Promise<void> {
  const hazard = { chosen: 5, apps: [deployment('web', 5)], expects: () => ({ ends: 'either' as const }) }
  await runCell(hazard, {
    ...WAYS.maintain,
    async run(world, cell) {
      const commands: string[] = []
      const maintain: Maintain = ({ command = async () => 0, options, ...run } = {}) =>
        runVirtually(world, {
          ...run,
          options: { soak: '20s', nodeTimeout: '3m', ...options },
          command(node, call) {
            commands.push(node)
            return command(node, call)
          },
        })
      world.stopOperator()
      await act(cell, maintain, commands, world)
      return { phase: 'Failed' }
    },
  })
}

const turnOf = (cell: Cell, name: string): Stored =>
  JSON.parse(cell.node(name).metadata.annotations[Annotation.lastMaintenance] ?? '{}')

const failedNodes = ({ nodes }: Stored): string[] =>
  nodes.flatMap(({ name, step }: Stored) => (step === 'Failed' ? name : []))

const warnedNodes = ({ api }: Cell): string[] => [
  ...new Set(api.all(EVENTS).flatMap(({ type, involvedObject }) => (type === 'Warning' ? involvedObject.name : []))),
]

/** Switches a node off as soon as the given number of nodes have been cordoned, while the last of them waits for its pods. */
function cutPower(cell: Cell, name: string, cordons: number): void {
  const cordoned = new Set<string>()
  cell.onAdmission((pod) => {
    if (cordoned.size >= cordons) pod.metadata.annotations['sim.kobe.kunobi.ninja/ready-delay'] = '100s'
  })
  cell.api.listeners.push(({ object, old }) => {
    if (object.kind !== 'Node' || !object.spec.unschedulable || old?.spec.unschedulable || cordoned.size === cordons)
      return
    if (cordoned.add(object.metadata.name).size === cordons) queueMicrotask(() => cell.request(name, 'Stopping'))
  })
}

describe.each([false, true])('with reboots: %s', (reboots) => {
  const command = (cell: Cell) => async (node: string) => (reboots ? reboot(cell, node).then(() => 0) : 0)

  test('the first node is suspect if it dies after its turn, and the node in progress has no failure', () =>
    inCluster(async (cell, maintain, commands) => {
      cutPower(cell, 'worker-1', 2)
      const ended = await maintain({ options: { reboots }, command: command(cell) })
      expect([commands, ended.result.suspects, failedNodes(ended)]).toEqual([['worker-1'], ['worker-1'], ['worker-1']])
      expect(turnOf(cell, 'worker-1')).toMatchObject({
        outcome: 'Suspect',
        cause: expect.stringContaining('unreachable'),
      })
      expect(turnOf(cell, 'worker-1').succeededAt).toBeUndefined()
      expect([turnOf(cell, 'worker-2'), cell.node('worker-2').spec.unschedulable]).toEqual([{}, undefined])
      expect(warnedNodes(cell)).toEqual(['worker-1'])
      expect(ended.counts).toMatchObject({ total: 5, done: 0, failed: 1 })
    }))

  test('an earlier node that dies after the proof has failed, and a resume runs its command again', () =>
    inCluster(async (cell, maintain, commands) => {
      cutPower(cell, 'worker-1', 4)
      const ended = await maintain({ options: { reboots }, command: command(cell) })
      expect([ended.phase, ended.result.suspects, failedNodes(ended)]).toEqual(['Failed', undefined, ['worker-1']])
      expect(turnOf(cell, 'worker-1')).toMatchObject({
        outcome: 'Failed',
        cause: expect.stringContaining('unreachable'),
      })
      expect(turnOf(cell, 'worker-1').succeededAt).toBeUndefined()
      expect(ended.counts).toMatchObject({ total: 5, done: commands.length - 1, failed: 1 })
      cell.request('worker-1', 'Starting')
      await cell.clock.advance(120_000)
      commands.length = 0
      expect((await maintain({ command: command(cell) })).phase).toBe('Succeeded')
      expect([commands[0], turnOf(cell, 'worker-1').outcome]).toEqual(['worker-1', 'Succeeded'])
    }))
})

test('an abort names the node that the command of a resume has broken, although an earlier part was proven', () =>
  inCluster(async (cell, maintain, commands, world) => {
    await maintain({ isCancelledWhen: () => commands.length === 2 })
    async function breakNode(name: string): Promise<number> {
      cell.patchNode(name, { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } } })
      return 0
    }
    const isFailing = (): boolean => JSON.stringify(cell.api.all(PODS)).includes('ImagePullBackOff')
    expect((await maintain({ command: breakNode, isCancelledWhen: isFailing })).phase).toBe('Cancelled')
    const { broken } = (await abortVirtually(world, 'maintain')).leftovers
    expect(broken).toEqual(commands.slice(2))
    expect(broken).toHaveLength(1)
  }))

describe('a Node that registers anew during its turn', () => {
  const rebuild = (cell: Cell) => async (name: string) => {
    const { metadata, spec, status } = cell.node(name)
    const annotations = Object.fromEntries(
      Object.entries(metadata.annotations).filter(([key]) => key.startsWith('sim.')),
    )
    await reboot(cell, name)
    cell.api.delete(NODES, { name })
    cell.api.create(NODES, {
      metadata: { name, annotations, labels: {} },
      spec: { providerID: spec.providerID },
      status,
    })
    return 0
  }

  test('has failed, and gets the command again in a resume', () =>
    inCluster(async (cell, maintain, commands) => {
      const ended = await maintain({ command: rebuild(cell) })
      expect([commands, ended.message]).toEqual([['worker-1'], expect.stringContaining('has registered anew')])
      expect([turnOf(cell, 'worker-1').outcome, cell.node('worker-1').spec.unschedulable]).toEqual(['Failed', true])
      expect([(await maintain()).phase, commands.slice(0, 2)]).toEqual(['Succeeded', ['worker-1', 'worker-1']])
    }))

  test('is done with --recreates', () =>
    inCluster(async (cell, maintain, commands) => {
      const ended = await maintain({ command: rebuild(cell), options: { recreates: true } })
      expect([ended.phase, commands.length]).toEqual(['Succeeded', 5])
      expect(ended.message).not.toContain('Uncordoned')
    }))
})

describe.each(['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted'])('a node with the taint %s', (key) => {
  const doom = (cell: Cell, name: string): void => cell.taint(name, { key, effect: 'NoSchedule' })

  test('goes last, and is not blamed on the command if it goes during its turn', () =>
    inCluster(async (cell, maintain, commands) => {
      doom(cell, 'worker-1')
      const command = async (node: string): Promise<number> => {
        if (node === 'worker-1') cell.clock.setTimer(30_000, () => cell.api.delete(NODES, { name: node }))
        if (node === 'worker-1') cell.request(node, 'Terminating')
        return Number(node === 'worker-1')
      }
      const ended = await maintain({ command })
      expect([ended.phase, commands.indexOf('worker-1')]).toEqual(['Succeeded', 4])
    }))

  test('is never the first node', () =>
    inCluster(async (cell, maintain, commands) => {
      doom(cell, 'worker-1')
      const ended = await maintain({ onlyIf: (node) => Number(node !== 'worker-1') })
      expect([commands, ended.plan.leftOut]).toMatchObject([[], [{ node: 'worker-1', reason: 'BeingRemoved' }]])
    }))
})
