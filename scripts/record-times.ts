/** `npm run test:record [-- FILE]` records the times that tests took in this checkout, or those in the file of another one. */
import { existsSync } from 'node:fs'
import { addTimes, MEASURED, RECORD, readTimes } from './tests/times.ts'

const [measured = MEASURED] = process.argv.slice(2)

if (existsSync(measured)) {
  addTimes(RECORD, readTimes(measured))
  console.log(`The times are in ${RECORD}. Commit that file.`)
} else {
  console.error(`There are no times in ${measured}. Run .ci/run or a tier first.`)
  process.exitCode = 2
}
