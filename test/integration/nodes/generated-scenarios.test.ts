/** The generator of clusters alone. A fault that seldom meets a way would leave that way's safeguards untested. */
import { expect, test } from 'vitest'
import { generateScenario } from '../../explore/clusters/scenario.ts'
import { WAYS, wayOf } from '../../explore/clusters/ways.ts'

const FAULTS = ['bad-change', 'closed', 'bad-signal', 'power-cut']

test.for([1, 987_654_321])('each fault of the targets meets each way equally often, from seed %i on', (first) => {
  const scenarios = Array.from({ length: 720 }, (_, index) => generateScenario(first + index))
  const meetings = (way: string, fault: string): number =>
    scenarios.filter((one) => wayOf(one) === way && one.ingredients.some(({ name }) => name === fault)).length
  const table = (count: typeof meetings) =>
    Object.keys(WAYS).flatMap((way) => FAULTS.map((fault) => `${way} meets ${fault} ${count(way, fault)} times`))
  expect(table(meetings)).toEqual(table(() => 10))
})
