/** What an operation says of the nodes that it has not changed: those that are left out, deleted, or cordoned by somebody else. */
import { describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard, statefulSet } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

async function endingOf(name: keyof typeof WAYS, hazard: Partial<Hazard>): Promise<Stored> {
  let ending: Stored
  await runCell(
    { chosen: 3, apps: [deployment('web', 3)], expects: () => ({ ends: 'either' }), ...hazard },
    {
      ...WAYS[name],
      async run(...given) {
        ending = await WAYS[name].run(...given)
        return ending
      },
    },
  )
  return ending
}

const conditionsOf = ({ conditions }: Stored): Record<string, string> =>
  Object.fromEntries(conditions.map(({ type, status }: Stored) => [type, status]))

describe.each(['rollout', 'rotate', 'upgrade'] as const)('under %s', (way) => {
  test('a node with a protected pod makes the operation Stalled, although its phase is Succeeded', async () => {
    const annotations = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }
    function begin(cell: Cell): void {
      cell.api.patch(PODS, cell.pods('web')[0].metadata, { metadata: { annotations } })
    }
    const ending = await endingOf(way, { begin })
    expect([ending.phase, conditionsOf(ending)]).toEqual(['Succeeded', { Ready: 'False', Stalled: 'True' }])
  })

  test("a node's own annotation excludes it", async () => {
    const annotations = { [Annotation.doNotDisrupt]: 'true' }
    const ending = await endingOf(way, { begin: (cell) => cell.patchNode('worker-1', { metadata: { annotations } }) })
    expect([ending.result.leftOut.length, conditionsOf(ending)]).toEqual([1, { Ready: 'True' }])
    expect(ending.result.deleted).toBeUndefined()
  })

  test('a node that is deleted before its turn is named, and is not left out', async () => {
    function begin(cell: Cell): void {
      function deleteLastNode(): void {
        cell.request('worker-4', 'Terminating')
        cell.api.delete(NODES, { name: 'worker-4' })
      }
      cell.onDown((node) => node === 'worker-1' && cell.clock.setTimer(1, deleteLastNode))
    }
    const ending = await endingOf(way, { chosen: 4, begin })
    expect([ending.result?.deleted, ending.result?.leftOut]).toEqual([['worker-4'], undefined])
    expect([ending.message, conditionsOf(ending)]).toEqual([
      expect.stringMatching(/Deleted .*: worker-4/),
      { Ready: 'True' },
    ])
  })
})

test('the annotation also excludes the only worker, which Kobe would leave out anyway', async () => {
  const annotations = { [Annotation.doNotDisrupt]: 'true' }
  const begin = (cell: Cell) => cell.patchNode('worker-1', { metadata: { annotations } })
  expect(conditionsOf(await endingOf('rollout', { chosen: 1 })).Stalled).toBe('True')
  expect(conditionsOf(await endingOf('rollout', { chosen: 1, begin }))).toEqual({ Ready: 'True' })
})

describe.each([
  ['planned', { chosen: 2 }],
  ['not selected', { chosen: 1, bystanders: 1 }],
])('a node that somebody else has drained, and that is %s,', (_what, size) => {
  const hazard: Partial<Hazard> = {
    ...size,
    companions: ['worker-3'],
    apps: [
      statefulSet('db', 2, { homes: [1, 2], isSpreadOut: true, budget: { name: 'db', spec: { minAvailable: 1 } } }),
    ],
    settings: { drainTimeout: '30s' },
    async begin(cell) {
      cell.patchNode('worker-2', { spec: { unschedulable: true } })
      cell.api.delete(PODS, { namespace: 'default', name: 'db-1' })
      await cell.clock.advance(40_000)
    },
  }

  test('is named by the plan and the advice, in place of the budget that it keeps closed', async () => {
    const { plan, error } = await endingOf('maintain', hazard)
    expect(JSON.stringify(plan.notes)).toMatch(/worker-2[^"]* does not count against --max-unavailable/)
    expect(JSON.stringify(plan.batches)).toContain('`kubectl uncordon worker-2`')
    expect(error.advice.why).toContain('default/db-1 is Pending because somebody else has cordoned worker-2')
    expect([error.advice.fix, JSON.stringify(error.advice)]).toEqual([
      expect.stringContaining('uncordon it'),
      expect.not.stringContaining('relax'),
    ])
  })
})
