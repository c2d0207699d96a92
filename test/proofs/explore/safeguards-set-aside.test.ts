/** Runs the table of safeguards for the commands that can go on without a node. Doing so must weaken no safeguard. */
import { BAD_CHANGES } from '../../support/safeguards/bad-changes.ts'
import { besideDeadWorker } from '../../support/safeguards/hazard.ts'
import type { HazardName } from '../../support/safeguards/hazards.ts'
import { declareTable } from '../../support/safeguards/table.ts'

declareTable('with a node set aside', (hazard) => besideDeadWorker(hazard, 'maxFailed'), { ways: ['maintain'] })

declareTable('with a node skipped', (hazard) => besideDeadWorker(hazard, 'skip'), { ways: ['retire'] })

declareTable('with --max-failed 5', (hazard) => ({ ...hazard, settings: { ...hazard.settings, maxFailed: 5 } }), {
  ways: ['maintain'],
  hazards: Object.keys(BAD_CHANGES) as HazardName[],
})
