/** How far Kobe goes to find a bad change in consumers and agents, and what it remembers of one. */
import { describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import { releaseNodes } from '../../../src/runs/node-marks.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import type { MessyWorld } from '../../explore/clusters/run-scenario.ts'
import { appOf, type Cell } from '../../support/safeguards/cell.ts'
import { daemonSet, deployment, type Hazard } from '../../support/safeguards/hazard.ts'
import { HAZARDS } from '../../support/safeguards/hazards.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS, type Way, type WayName } from '../../support/safeguards/ways.ts'

/** Returns the cell and the result after a run of the way, which the judge of the table has found safe. */
async function run(hazard: Hazard, way: Way) {
  let seen!: Cell
  const { findings, result } = await runCell(hazard, {
    ...way,
    run(world, cell) {
      seen = cell
      return way.run(world, cell, hazard)
    },
  })
  expect(findings, result).toEqual([])
  return { cell: seen, result }
}

const cordoned = ({ api }: Cell): string[] =>
  api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []))

async function abort({ api, clock }: MessyWorld): Promise<void> {
  const client = api.client()
  const record = (await readRun(client))?.record
  await releaseNodes(client, api.all(NODES), { record, isFinal: true, now: clock.now() })
  api.delete(CONFIG_MAPS, RUN_OBJECT)
}

describe('after an abort, the same patch reaches no further node', () => {
  const abortsAndRepeats: Way = {
    ...WAYS.maintain,
    async run(world, cell, hazard) {
      await WAYS.maintain.run(world, cell, hazard)
      await abort(world)
      cell.onDown((node) => cell.messages.add(`${node} is patched again`))
      return await WAYS.maintain.run(world, cell, hazard)
    },
  }
  const consumer: Hazard = {
    chosen: 3,
    apps: [deployment('queue', 2, { homes: [2, 2], isUnserved: true })],
    settings: { soak: '20s' },
    begin: (cell) => cell.onPodOnTarget((pod) => appOf(pod) === 'queue' && cell.script(pod, { 'crash-after': '8s' })),
    expects: () => ({ ends: 'stops', costs: 1, keeps: { queue: 1 } }),
  }

  test.each([
    ['GPUs', HAZARDS['idle GPUs vanish']],
    ['a taint', HAZARDS['targets have a new taint']],
    ['a DaemonSet', HAZARDS['a daemon crashes soon after its start']],
    ['a consumer', consumer],
  ])('%s', async (_, hazard) => {
    const { cell, result } = await run(hazard, abortsAndRepeats)
    expect(result).toMatch(/^Failed: Suspect: worker-1\./)
    expect([cell.wentDown, cordoned(cell)]).toEqual([['worker-1'], ['worker-1']])
    expect(cell.messages).toContain('worker-1 is patched again')
  })
})

test('with no unchanged node left, a test of the change ends with every node in service', async () => {
  const { cell, result } = await run(
    {
      chosen: 3,
      apps: [deployment('web', 3), deployment('queue', 3, { isUnserved: true })],
      begin(cell) {
        cell.onTarget(() => {
          if (cell.targets.size < 3) return
          const crash = (pod: unknown): void => cell.script(pod, { 'crash-after': '1s', 'never-ready': 'true' })
          for (const pod of cell.pods('queue')) crash(pod)
          cell.onPodOnTarget((pod) => appOf(pod) === 'queue' && crash(pod))
        })
        cell.api.listeners.push(() => cordoned(cell).length > 1 && cell.harm('several nodes are cordoned'))
      },
      expects: () => ({ ends: 'stops', keeps: { web: 2 } }),
    },
    WAYS.maintain,
  )
  expect(result).toMatch(/cannot tell whether the change of worker-.* or the workload is the cause/)
  expect(cordoned(cell)).toEqual([])
})

describe('a DaemonSet that crashes after a change', () => {
  const onChanged = (cell: Cell, app: string, script: Record<string, string>): void =>
    cell.onTarget((node) => {
      for (const pod of cell.pods(app)) if (pod.spec.nodeName === node) cell.script(pod, script)
    })

  test('gets the whole node timeout while another one is starting there', async () => {
    await run(
      {
        apps: [deployment('web', 2), daemonSet('driver'), daemonSet('plugin')],
        settings: { nodeTimeout: '15m' },
        begin(cell) {
          onChanged(cell, 'driver', { 'ready-delay': '4m' })
          onChanged(cell, 'plugin', { 'crash-after': '1s' })
          cell.onTarget(() =>
            cell.clock.setTimer(240_000, () => {
              for (const pod of cell.pods('plugin')) cell.script(pod, { 'crash-after': '100h' })
            }),
          )
        },
        expects: () => ({ ends: 'succeeds', keeps: { web: 1 } }),
      },
      WAYS.rollout,
    )
  })

  test('makes no node suspect if it crashes on the unchanged nodes too', async () => {
    const { cell, result } = await run(
      {
        apps: [deployment('web', 2), daemonSet('agent')],
        begin: (cell) =>
          cell.onTarget(() => {
            for (const pod of cell.pods('agent')) cell.script(pod, { 'crash-after': '1s', 'never-ready': 'true' })
          }),
        expects: () => ({ ends: 'stops', costs: 1, names: [/agent/] }),
      },
      WAYS.rollout,
    )
    expect([/suspect/i.test(result), cordoned(cell)]).toEqual([false, []])
  })
})

describe('a retirement tries the workloads of all its nodes side by side', () => {
  const apps = ['a', 'b', 'c', 'd'].map((name, at) =>
    deployment(name, 2, { homes: [at + 1, at + 1], isUnserved: true }),
  )
  const keeps = { a: 1, b: 1, c: 1, d: 1 }

  test.each<WayName>(['retire', 'empty'])('in two soaks under %s', async (way) => {
    let began = 0
    const begin = (cell: Cell): void => {
      began = cell.clock.now()
    }
    const settings = { soak: '2m', nodeTimeout: '10m' }
    const { cell } = await run(
      { chosen: 4, apps, settings, begin, expects: () => ({ ends: 'succeeds', keeps }) },
      WAYS[way],
    )
    expect(Math.floor((cell.clock.now() - began) / 120_000)).toBe(2)
  })

  test('and so loses no machine to a fault that only the last one would show', async () => {
    const begin = (cell: Cell): void =>
      cell.onPodOnTarget((pod) => appOf(pod) === 'd' && cell.script(pod, { 'crash-after': '8s' }))
    const expects = () => ({ ends: 'stops', costs: 0, keeps, restores: Object.keys(keeps), givesBack: true }) as const
    await run({ chosen: 4, apps, begin, expects }, WAYS.retire)
  })
})

test('the replicas of an unknown kind of owner get a trial without a Service', async () => {
  const hazard = HAZARDS['a consumer crashes soon after its start']
  const apps = hazard.apps.map((app) => (app.isUnserved ? { ...app, kind: 'Custom' as const } : app))
  await run({ ...hazard, apps }, WAYS.rollout)
})

test('the plan and the result name a moved workload that gets no trial', async () => {
  await run(
    {
      apps: [deployment('web', 2, { homes: [1, 1] }), deployment('solo', 1, { homes: [1], isUnserved: true })],
      expects: () => ({
        ends: 'succeeds',
        foretells: [/without a trial on a staying node: Deployment default\/solo/],
        reports: [/Never tried on a staying node: Deployment default\/solo/],
      }),
    },
    WAYS.retire,
  )
})
