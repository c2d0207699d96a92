/** The golden logs that tests compare against. `npm run explore -- --update` regenerates them. */

import { readFileSync, writeFileSync } from 'node:fs'
import { NODE_TRACES, tellNodeTrace } from './node-traces.ts'
import { tell } from './scenario.ts'
import { SCENARIOS } from './scenarios.ts'

const fileOf = (name: string): URL => new URL(`../golden/${name}.log`, import.meta.url)

export const goldenOf = ({ name }: { readonly name: string }): string => readFileSync(fileOf(name), 'utf8')

export async function updateGoldenLogs(): Promise<number> {
  const traces = Object.keys(NODE_TRACES)
  for (const scenario of SCENARIOS) writeFileSync(fileOf(scenario.name), await tell(scenario))
  for (const name of traces) writeFileSync(fileOf(`nodes/${name}`), await tellNodeTrace(name))
  console.log(`${SCENARIOS.length + traces.length} golden logs are written: read the difference before it is committed`)
  return 0
}
