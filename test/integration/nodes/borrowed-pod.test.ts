/** A second node gets an unproven command only if no pod can test the first. */
import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { judgeNights } from '../../explore/nights/judge.ts'
import { liveMonth } from '../../explore/nights/live-month.ts'
import type { Month } from '../../explore/nights/month.ts'
import { runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

/** In each of these months, the node that follows the first one with a bad script is empty. */
const MONTHS: Month[] = [
  {
    ...{ seed: 743, workers: 6, maxFailed: 0, urgentFrom: 1 },
    faults: [
      { kind: 'killed', node: 'worker-4', from: 8, to: 9, seconds: 25 },
      { kind: 'blocked', node: 'worker-6', from: 6, to: 13, seconds: 99 },
      { kind: 'badScript', node: 'worker-5', from: 4, to: 5, seconds: 111 },
    ],
  },
  {
    ...{ seed: 853, workers: 4, maxFailed: 2 },
    faults: [
      { kind: 'joins', node: 'worker-2', from: 4, to: 5, seconds: 2 },
      { kind: 'dying', node: 'worker-1', from: 7, to: 11, seconds: 92 },
      { kind: 'badScript', node: 'worker-4', from: 8, to: 9, seconds: 44 },
    ],
  },
  {
    ...{ seed: 1031, workers: 4, maxFailed: 0, urgentFrom: 1 },
    faults: [
      { kind: 'badScript', node: 'worker-1', from: 5, to: 6, seconds: 64 },
      { kind: 'blocked', node: 'worker-2', from: 6, to: 8, seconds: 91 },
    ],
  },
  {
    ...{ seed: 1095, workers: 6, maxFailed: 0, urgentFrom: 1 },
    faults: [
      { kind: 'badScript', node: 'worker-3', from: 6, to: 7, seconds: 80 },
      { kind: 'blocked', node: 'worker-5', from: 5, to: 17, seconds: 61 },
    ],
  },
]

test.for(MONTHS)('a bad script reaches one node in the month $seed', async (month) => {
  const nights = await liveMonth(month)
  const broken = nights.flatMap(({ commands }) => commands.flatMap(({ node, isBad }) => (isBad ? node : [])))
  expect([judgeNights(month, nights), new Set(broken).size]).toEqual([[], 1])
})

interface Seen {
  readonly ran: string[]
  /** The nodes from which pods were evicted, once for each pod. */
  readonly evictedFrom: string[]
  cordoned: string[]
  status: Stored
}

type Run = (more?: VirtualRun) => Promise<void>

/** Patches worker-1 and worker-2, which are empty. The apps run on the two other workers, which are not selected. */
async function patchEmptyNodes(apps: Hazard['apps'], isBad: boolean, act = (run: Run, _cell: Cell) => run()) {
  const seen: Seen = { ran: [], evictedFrom: [], cordoned: [], status: {} }
  await runCell(
    { chosen: 4, apps, expects: () => ({ ends: 'either' }) },
    {
      ...WAYS.maintain,
      async run(world, cell) {
        world.stopOperator()
        cell.onEviction((pod) => seen.evictedFrom.push(pod.spec.nodeName))
        async function command(node: string): Promise<number> {
          if (isBad) cell.patchNode(node, { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } } })
          return seen.ran.push(node) && 0
        }
        const selector = { names: ['worker-1', 'worker-2'] }
        await act(async (more) => {
          seen.status = await runVirtually(world, { selector, command, options: { soak: '5s' }, ...more })
        }, cell)
        seen.cordoned = cell.api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []))
        return { phase: 'Failed' }
      },
    },
  )
  return seen
}

const WEB = [deployment('web', 6, { homes: [3, 3, 3, 4, 4, 4] })]

test('a sound command costs a node that is not selected one pod, and gives it no turn', async () => {
  const { ran, evictedFrom, cordoned, status } = await patchEmptyNodes(WEB, false)
  expect([ran, evictedFrom, cordoned]).toEqual([['worker-1', 'worker-2'], ['worker-3'], []])
  expect([status.error, status.result.summary]).toEqual([undefined, expect.stringMatching(/^2 nodes/)])
  expect(status.message).not.toMatch(/Not proven|worker-3/)
})

test('a bad command does not reach the second empty node, and the lender is not blamed', async () => {
  const { ran, cordoned, status } = await patchEmptyNodes(WEB, true)
  expect([ran, cordoned, status.result.suspects]).toEqual([['worker-1'], ['worker-1'], ['worker-1']])
})

test('the only pod of a workload is not borrowed from a node that is not selected', async () => {
  const { ran, evictedFrom, status } = await patchEmptyNodes([deployment('single', 1, { homes: [3] })], false)
  expect([ran, evictedFrom]).toEqual([['worker-1', 'worker-2'], []])
  expect(status.message).toContain('Not proven')
})

test('a run that is killed during a loan gives the lender back when it is resumed', async () => {
  const { ran, cordoned, status } = await patchEmptyNodes(WEB, false, async (run, cell) => {
    await run({
      diesAfter: ({ kind, metadata, spec }) => kind === 'Node' && metadata.name === 'worker-3' && spec.unschedulable,
    })
    expect(cell.node('worker-3').spec.unschedulable).toBe(true)
    await cell.clock.advance(120_000)
    await run()
  })
  expect([ran, cordoned, status.phase]).toEqual([['worker-1', 'worker-2'], [], 'Succeeded'])
})
