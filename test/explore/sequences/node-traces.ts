/** The node operations whose actions are kept as golden logs, so that a change of their order shows as a diff. */

import type { RunOptions } from '../../../src/core/maintain/record/record.ts'
import { runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { daemonSet, deployment, type Hazard, widened } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { type Ending, reboot, WAYS, type Way } from '../../support/safeguards/ways.ts'
import type { MessyWorld } from '../clusters/run-scenario.ts'

const SOUND: Hazard = {
  apps: [deployment('web', 2), daemonSet('agent')],
  expects: () => ({ ends: 'succeeds' }),
}

const FIVE_WORKERS: Hazard = { ...SOUND, chosen: 5, apps: [deployment('web', 5)] }

interface Part extends Pick<VirtualRun, 'diesWhen'> {
  readonly script: string
  readonly failsOn?: string
}

/** Returns a way that runs `kobe node maintain` once for each part, with three nodes at a time. */
const inParts = (partsOf: (cell: Cell) => readonly Part[]): Way => ({
  ...WAYS.maintain,
  async run(world: MessyWorld, cell: Cell): Promise<Ending> {
    world.stopOperator()
    let ending: Ending = {}
    for (const { script, failsOn, diesWhen } of partsOf(cell)) {
      const options: Partial<RunOptions> = { maxUnavailable: 3, soak: '2s' }
      const command = async (node: string): Promise<number> => {
        cell.note(`${script} runs for ${node}`)
        if (node === failsOn) return 1
        await reboot(cell, node)
        return 0
      }
      ending = await runVirtually(world, { options, script, command, ...(diesWhen && { diesWhen }) })
      cell.note(ending.isKilled ? 'Kobe is killed' : `the part ends: ${ending.message}`)
    }
    return ending
  },
})

const afterFirstNode: VirtualRun['diesWhen'] = ({ counts }) => counts?.done === 1

export const NODE_TRACES: Readonly<Record<string, readonly [Hazard, Way]>> = {
  ...Object.fromEntries(Object.entries(WAYS).map(([name, way]) => [name, [SOUND, way]])),
  'maintain-three-at-a-time': [widened(SOUND), WAYS.maintain],
  'rotate-three-at-a-time': [widened(SOUND), WAYS.rotate],
  'resume-after-a-failure': [FIVE_WORKERS, inParts(() => [{ script: 'old', failsOn: 'worker-2' }, { script: 'old' }])],
  'resume-after-a-kill': [
    FIVE_WORKERS,
    inParts((cell) => [{ script: 'old', diesWhen: () => cell.node('worker-2').spec.unschedulable }, { script: 'old' }]),
  ],
  'resume-with-another-command': [
    FIVE_WORKERS,
    inParts(() => [{ script: 'old', diesWhen: afterFirstNode }, { script: 'new' }]),
  ],
}

export async function tellNodeTrace(name: string): Promise<string> {
  const [hazard, way] = NODE_TRACES[name]!
  return `${(await runCell(hazard, way)).actions.join('\n')}\n`
}
