/** Runs one hazard under one way, in a cluster of its own on the virtual clock. */

import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { isReady } from '../../explore/clusters/api-server.ts'
import { inWorld, MACHINES } from '../../explore/clusters/run-scenario.ts'
import { restartOf } from '../../explore/clusters/scenario.ts'
import { Tenants } from '../../explore/clusters/tenants.ts'
import { recordActions } from './actions.ts'
import { appOf, Cell, type Trace, workersOf } from './cell.ts'
import type { Hazard } from './hazard.ts'
import { Judge, type Judgement } from './judge.ts'
import type { Way } from './ways.ts'

/** The apps start and then run steadily for a while. No step is so long that a node's Lease would expire. */
const SETTLING_MS = [1_000, 1_000, 1_000, 30_000, 30_000, 30_000, 30_000, 1_000]

async function addDeadWorker(cell: Cell, name: string): Promise<void> {
  const isUp = (): boolean => isReady(cell.node(name) ?? { metadata: {} })
  cell.launch(name, {})
  while (!isUp()) await cell.clock.advance(1_000)
  cell.request(name, 'Stopping')
  while (isUp()) await cell.clock.advance(5_000)
}

/** The apps are installed here and not by the scenario, because a hazard may have to label the nodes first. */
async function install(cell: Cell, hazard: Hazard): Promise<void> {
  const { api, clock, chosen } = cell
  const tenants = new Tenants(api, clock, restartOf({ apps: hazard.apps }))
  const placed = hazard.apps.filter(({ kind }) => kind !== 'DaemonSet')
  const homes = new Map(
    placed.map(({ name, replicas, homes }) => [
      name,
      homes?.map((number) => `worker-${number}`) ??
        Array.from({ length: replicas }, (_, index) => chosen[index % chosen.length]),
    ]),
  )
  cell.onAdmission((pod) => {
    const home = homes.get(appOf(pod))?.shift()
    if (home !== undefined) pod.spec.nodeName = home
  })
  for (const [index, name] of cell.companions.entries()) cell.launch(name, {}, 'abc'[index])
  while (!cell.companions.every((name) => isReady(cell.node(name) ?? { metadata: {} }))) await clock.advance(1_000)
  for (const name of hazard.closesCompanions ? cell.companions : [])
    cell.taint(name, { key: 'example.com/spare', effect: 'NoSchedule' })
  if (hazard.deadWorker) await addDeadWorker(cell, hazard.deadWorker)
  hazard.prepare?.(cell)
  tenants.install()
  for (const ms of SETTLING_MS) await (ms > 1_000 ? clock.skip(ms) : clock.advance(ms))
  tenants.begin()
}

interface CellResult extends Judgement {
  readonly result: string
  /** What happened to nodes, pods and machines, in order. */
  readonly actions: readonly string[]
}

export function runCell(hazard: Hazard, way: Way, trace?: Trace): Promise<CellResult> {
  const workers = Object.values(workersOf(hazard, way)).flat().length
  const scenario = restartOf({}, { workers, operation: way.hasControlNodes ? 'upgrade' : 'restart' })
  return inWorld(
    scenario,
    async (world) => {
      world.api.patch(CONFIG_MAPS, MACHINES, { metadata: { annotations: { [CLOUD_ANNOTATIONS.startTime]: '2s' } } })
      const traits = { ...way, isWide: hazard.companions !== undefined }
      const cell = new Cell(world, hazard, traits, trace)
      Object.assign(world.log, { warn: (_fields: object, message: string) => cell.warnings.add(message) })
      await install(cell, hazard)
      await hazard.begin?.(cell)
      const judge = new Judge(cell, hazard.apps, hazard.expects(traits))
      recordActions(cell)
      const ending = await way.run(world, cell, hazard)
      return {
        ...judge.judge(ending),
        result: `${ending.phase}: ${ending.message}`,
        actions: [...cell.actions, ending.phase],
      }
    },
    trace,
  )
}
