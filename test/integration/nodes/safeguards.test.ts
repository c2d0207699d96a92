/**
 * Runs every hazard under every way in which Kobe takes a node away, and prints the verdicts as a table.
 * `safeguards-wide.test.ts` does the same with three nodes at a time.
 *
 * To follow one cell, or one row without the part from `under` on:
 *
 *     TRACE=1 vitest run --project integration safeguards -t 'targets pull no image under rotate, one'
 *
 * With `ACTIONS=FILE`, each cell appends its actions to that file. Compare the sorted files from before and after a refactoring.
 */
import { declareTable } from '../../support/safeguards/table.ts'

declareTable('one at a time', (hazard) => hazard)
