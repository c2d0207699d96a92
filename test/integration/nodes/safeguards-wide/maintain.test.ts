import { widened } from '../../../support/safeguards/hazard.ts'
import { declareTable, WAYS_BY_COMMAND } from '../../../support/safeguards/table.ts'

declareTable('three at a time', widened, { ways: WAYS_BY_COMMAND.maintain })
