/** The table of `safeguards.test.ts`, with three nodes at a time. */
import { widened } from '../../support/safeguards/hazard.ts'
import { declareTable } from '../../support/safeguards/table.ts'

declareTable('three at a time', widened)
