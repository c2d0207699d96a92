/** Regenerates the golden logs. Run `npm run explore -- pools --update`, then review the diff. */
import { writeGolden } from './golden.ts'
import { SCENARIOS } from './scenarios.ts'

export function updateGoldenLogs(): number {
  for (const scenario of SCENARIOS) writeGolden(scenario)
  console.log(`${SCENARIOS.length} golden logs are written: read the difference before it is committed`)
  return 0
}
