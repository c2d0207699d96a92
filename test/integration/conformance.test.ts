/** Our answers are those that a real kube-apiserver was recorded to give, but for the differences that are documented. */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { compareScenario, readExpectedDifferences, surprises, type Verdict } from '../conformance/compare.ts'
import { KNOWN_DIFFERENCES } from '../conformance/manifests/survey.ts'
import { identify } from '../conformance/record.ts'
import type { Scenario } from '../conformance/scenario.ts'
import { SCENARIOS } from '../conformance/scenarios/index.ts'
import { type ServerUnderTest, startOurs } from '../conformance/servers.ts'
import { ROOT } from '../support/run.ts'

const DOCUMENT = join(ROOT, 'docs', 'reference', 'control-plane-differences.md')

let ours: ServerUnderTest
beforeAll(async () => {
  ours = await startOurs()
})
afterAll(async () => {
  await ours.stop()
})

describe('answers as a real kube-apiserver gives them', () => {
  const played = new Map<Scenario, Promise<Verdict[]>>()
  /** Each scenario is played once, by the first test that asks for it. */
  function verdictsOf(scenario: Scenario): Promise<Verdict[]> {
    if (!played.has(scenario)) played.set(scenario, compareScenario(ours.endpoint, scenario))
    return played.get(scenario)!
  }
  async function allVerdicts(): Promise<Verdict[]> {
    const verdicts: Verdict[] = []
    for (const scenario of SCENARIOS) verdicts.push(...(await verdictsOf(scenario)))
    return verdicts
  }

  it.each(SCENARIOS.map((scenario) => [scenario.name, scenario] as const))('%s', async (_name, scenario) => {
    expect(surprises(await verdictsOf(scenario), await readExpectedDifferences())).toEqual([])
  })

  it('still differs where a difference is expected', async () => {
    const agreeing = (await allVerdicts()).filter(({ differences }) => differences.length === 0)
    const known = new Set(agreeing.map(({ scenario, request }) => `${scenario} ${request}`))
    const stale = (await readExpectedDifferences()).filter(({ scenario, request }) =>
      known.has(`${scenario} ${request}`),
    )
    expect(stale).toEqual([])
  })

  it('agrees in at least 98 of 100 transcripts', async () => {
    const verdicts = await allVerdicts()
    const agree = verdicts.filter(({ differences }) => differences.length === 0).length
    expect(agree / verdicts.length).toBeGreaterThanOrEqual(0.98)
  })
})

it('agrees on managed fields if a second ends between any two writes', async () => {
  const slow = await startOurs()
  onTestFinished(() => slow.stop())
  let now = Date.now()
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => (now += 1000))
  onTestFinished(() => clock.mockRestore())
  const verdicts = await compareScenario(slow.endpoint, SCENARIOS.find(({ name }) => name === 'apply')!)
  expect(surprises(verdicts, await readExpectedDifferences())).toEqual([])
})

describe('the expected differences', () => {
  it('each have their reason in the documentation', async () => {
    const text = await readFile(DOCUMENT, 'utf8')
    const reasons = (await readExpectedDifferences()).map(({ reason }) => reason)
    reasons.push(...KNOWN_DIFFERENCES.map(([, topic]) => topic))
    expect(reasons.filter((reason) => !text.includes(reason))).toEqual([])
  })
})

it('never records its own answers', async () => {
  await expect(identify(ours.endpoint)).rejects.toThrow('is no kube-apiserver')
})
