/** `npm run conformance -- controllers`: every scenario under kube-controller-manager, and then under Kobe's controllers. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { inParallel } from '../../explore/run-worlds.ts'
import { startOurControllers, startRealControllers } from './clusters.ts'
import { NAMED } from './named.ts'
import { changes, type Pace, play, type Transcript } from './play.ts'
import { quietFor } from './quiet.ts'
import type { Scenario } from './scenario.ts'
import { seeded } from './seeded.ts'

const ALL = [...NAMED, ...seeded(26)]
/** The gate compares these with their recordings. */
export const RECORDED = [...NAMED, ...seeded(2).filter(({ name }) => /job|service/.test(name))]

const FILE = new URL('./recorded/transcripts.json', import.meta.url)
/** Upstream's Job and EndpointSlice controllers collect events for a second. */
const REAL_QUIET_MS = 2500
const LANES = 52

export const readRecordings = (): Record<string, Transcript> => JSON.parse(readFileSync(FILE, 'utf8')).transcripts

/** Describes the first step that differs. */
export async function differences(client: KubeClient, scenario: Scenario, pace: Required<Pace>): Promise<string[]> {
  const ours = await play(client, scenario, pace)
  const last = ours.length - 1
  const lines = changes(pace.expected[last] ?? [], ours[last] ?? []).map(
    (line) => `  ${line.startsWith('-') ? 'real' : 'ours'}${line.slice(1)}`,
  )
  return lines.length === 0
    ? []
    : [`${scenario.name}, after ${JSON.stringify(scenario.steps.slice(0, last))}`, ...lines]
}

async function playOnReal(scenarios: readonly Scenario[]) {
  await using real = await startRealControllers()
  const { gitVersion } = (await real.client.raw('GET', '/version')) as { gitVersion: string }
  const quiet = quietFor(real.client, REAL_QUIET_MS)
  const played = await inParallel(scenarios, LANES, async (scenario) => ({
    scenario,
    expected: await play(real.client, scenario, { quiet }),
  }))
  return { gitVersion, played }
}

export async function compareControllers(
  names: readonly string[],
  record: boolean,
  say: (line: string) => void,
): Promise<number> {
  const unknown = names.find((name) => !ALL.some((scenario) => scenario.name === name))
  if (unknown !== undefined) {
    say(`There is no scenario "${unknown}". They are in test/conformance/controllers, with names such as job-3.`)
    return 2
  }
  const chosen = names.length === 0 ? ALL : ALL.filter(({ name }) => names.includes(name))
  const { gitVersion, played } = await playOnReal(chosen)
  if (record) {
    const kept = played.filter(({ scenario }) => RECORDED.some(({ name }) => name === scenario.name))
    const renewed = Object.fromEntries(kept.map(({ scenario, expected }) => [scenario.name, expected]))
    const transcripts = { ...readRecordings(), ...renewed }
    writeFileSync(FILE, `${JSON.stringify({ gitVersion, transcripts }, undefined, 1)}\n`)
  }
  await using ours = await startOurControllers()
  const quiet = quietFor(ours.client, 100)
  const verdicts = await inParallel(played, 8, async ({ scenario, expected }) => {
    const lines = await differences(ours.client, scenario, { expected, quiet, patienceMs: 15_000 })
    for (const line of lines) say(line)
    return lines.length === 0
  })
  say(
    `${verdicts.filter(Boolean).length} of ${chosen.length} scenarios agree with kube-controller-manager ${gitVersion}`,
  )
  return verdicts.every(Boolean) ? 0 : 1
}
