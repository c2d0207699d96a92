/** Defects to plant in the planners of Scale and Upgrade. */
import type { PlantedDefect } from './planted-defect.ts'

const DOWN = 'src/core/nodes/scale/scale-down.ts'
const UPGRADE = 'src/core/nodes/upgrade/plan-upgrade.ts'

export const SCALE_UPGRADE_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a scale-down drains before all are cordoned',
    breaks: 'D7',
    file: DOWN,
    find: '[cordon, drainStep,',
    replace: '[(...turn) => cordon(...turn) ?? drainStep(...turn),',
    worlds: ['scale-down'],
  },
  {
    name: 'a scale-down removes machines once one node is drained',
    breaks: 'D7',
    file: 'src/core/nodes/run/plan-batch.ts',
    find: 'stage > slowest ?',
    replace: 'stage > slowest && slowest === 0 ?',
    worlds: ['scale-down'],
  },
  {
    name: 'a scaling group replaces the removed machines',
    breaks: 'Convergence',
    file: 'src/core/nodes/scale/scale-down.ts',
    find: 'terminateMachine(node, machineId, to)',
    replace: 'terminateMachine(node, machineId)',
    worlds: ['scale-down-group'],
  },
  {
    name: 'an aborted scale-up leaves the Nodes of its machines',
    breaks: 'Convergence',
    file: 'src/core/nodes/scale/scale-up.ts',
    find: 'momentOf(node.createdAt, 0) >= since',
    replace: 'false',
    worlds: ['scale-up'],
  },
  {
    name: 'an upgrade does not wait for the cluster-wide step',
    breaks: 'D11',
    file: UPGRADE,
    find: 'machine.clusterStepDone',
    replace: 'true',
    worlds: ['upgrade-control'],
  },
  {
    name: 'a node is upgraded while another is NotReady',
    breaks: 'N1',
    file: UPGRADE,
    find: 'return paused(facts) ?? {',
    replace: 'return {',
    worlds: ['upgrade-not-ready'],
  },
  {
    name: 'a node goes down before its hook has run',
    breaks: 'H3',
    file: 'src/core/nodes/run/drain-step.ts',
    find: 'afterDrainHooks(facts, member)',
    replace: 'undefined',
    worlds: ['upgrade-hooks'],
  },
  {
    name: 'the last hook does not run after a failure',
    breaks: 'H4',
    file: 'src/core/nodes/run/with-hooks.ts',
    find: 'planned.phase === outcome.phase',
    replace: 'false',
    worlds: ['upgrade-hooks'],
  },
]
