/** The gate's share of the tables of `safeguards/` and `safeguards-wide/`, which has every hazard at both widths. */
import { widened } from '../../support/safeguards/hazard.ts'
import { declareTable } from '../../support/safeguards/table.ts'

declareTable('one at a time', (hazard) => hazard, { hasDiagonal: (at) => at % 10 === 0 })
declareTable('three at a time', widened, { hasDiagonal: (at) => at % 10 === 5 })
