import { declareTable, WAYS_BY_COMMAND } from '../../../support/safeguards/table.ts'

declareTable('one at a time', (hazard) => hazard, { ways: WAYS_BY_COMMAND.rotate })
