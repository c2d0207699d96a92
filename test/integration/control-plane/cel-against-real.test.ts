/** Validation rules, compared with the recorded responses of a real kube-apiserver. test/release/recordings/cel.test.ts records them. */
import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { validateCrd } from '../../../src/embedded-kubernetes/control-plane/crd/validate-crd.ts'
import { costDefinition } from './cel/cost-cases.ts'
import { KNOWN_DIFFERENCES } from './cel/known-differences.ts'
import { costMessage, recordedCosts } from './cel/recorded-costs.ts'
import { askAll, type Outcomes } from './cel/run-cases.ts'
import { startTestServer } from './harness.ts'

const RECORDED = new URL('./cel/recorded-answers.fixture.json', import.meta.url)

it('our server answers every case as the real one did', { timeout: 120_000 }, async () => {
  const { outcomes: recorded } = JSON.parse(await readFile(RECORDED, 'utf8')) as { outcomes: Outcomes }
  const server = await startTestServer()
  try {
    const ours = await askAll((method, path, body) => server.call(method, path, body === undefined ? {} : { body }))
    const names = Object.keys(recorded)
    const different = names.filter((name) => JSON.stringify(ours[name]) !== JSON.stringify(recorded[name]))
    const surprising = different.filter((name) => KNOWN_DIFFERENCES[name] === undefined)
    expect(pick(ours, surprising)).toEqual(pick(recorded, surprising))
    // A difference that is gone leaves the list.
    expect(Object.keys(KNOWN_DIFFERENCES).sort()).toEqual(different.sort())
    expect(names.length).toBeGreaterThan(400)
    expect(server.errors).toEqual([])
  } finally {
    await server.close()
  }
})

it('our server estimates what rules could cost as the real one does', () => {
  const recorded = recordedCosts()
  const ours = Object.entries(recorded).map(([rule, { maxItems }]) => {
    return [rule, { maxItems, message: costMessage(validateCrd(costDefinition(rule, maxItems))) }]
  })
  expect(Object.fromEntries(ours)).toEqual(recorded)
  expect(ours.length).toBeGreaterThan(400)
})

function pick(outcomes: Outcomes, names: readonly string[]): Outcomes {
  return Object.fromEntries(names.flatMap((name) => (outcomes[name] === undefined ? [] : [[name, outcomes[name]]])))
}
