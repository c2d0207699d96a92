/** The golden logs that tests compare against. `npm run explore -- pools --update` regenerates them. */

import { readFileSync, writeFileSync } from 'node:fs'
import { type Scenario, tell } from './scenario.ts'
import { SCENARIOS } from './scenarios.ts'

const fileOf = (name: string): URL => new URL(`../golden/${name}.log`, import.meta.url)

export const goldenOf = ({ name }: Scenario): string => readFileSync(fileOf(name), 'utf8')

export async function updateGoldenLogs(): Promise<number> {
  for (const scenario of SCENARIOS) writeFileSync(fileOf(scenario.name), await tell(scenario))
  console.log(`${SCENARIOS.length} golden logs are written: read the difference before it is committed`)
  return 0
}
