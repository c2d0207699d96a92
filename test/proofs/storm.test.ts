/** A quick share of `npm run storm`: what is lost, never how long it takes; and that the storm finds what is planted. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { testPki } from '../integration/control-plane/harness.ts'
import { damage, judge } from '../storm/damage.ts'
import type { Defect } from '../storm/defects.ts'
import { runHeavy } from '../storm/heavy.ts'
import { HEAVY_REQUESTS } from '../storm/heavy-requests.ts'
import { type KillsReport, runKills } from '../storm/kills.ts'
import { readers } from '../storm/readers.ts'

const BUSY_MACHINE_MS = 180_000

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'storm-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

describe('kill -9 under load', () => {
  const killed = async (defect?: Defect): Promise<KillsReport> =>
    runKills({ seed: 1, rounds: 3, pki: await testPki(), folder, ...(defect === undefined ? {} : { defect }) })

  it('loses no acknowledged write, and no watch an event', { timeout: BUSY_MACHINE_MS }, async () => {
    const { wrong, acknowledged, kills } = await killed()
    expect(wrong).toEqual([])
    expect(kills).toBe(4)
    expect(acknowledged).toBeGreaterThan(0)
  })

  it.each([
    ['late-commit', /was seen|revision fell/],
    ['dropped-event', /was not told of/],
  ] as const)('finds a planted %s', { timeout: BUSY_MACHINE_MS }, async (defect, sentence) => {
    expect((await killed(defect)).wrong).toContainEqual(expect.stringMatching(sentence))
  })
})

describe('the other parts', { timeout: BUSY_MACHINE_MS }, () => {
  const surroundings = async (rounds: number) => ({
    seed: 1,
    rounds,
    pki: await testPki(),
    folder,
    say: () => undefined,
  })

  it('damaged files are never served as if they were whole', async () => {
    expect((await damage(await surroundings(12))).wrong).toEqual([])
  })

  it('the judge of damaged files finds a changed object, a missing one and a gap in the log', () => {
    const [found, missing] = [(text: string) => ({ status: 200, text }), { status: 404, text: '' }]
    expect(judge(['a', 'b'], [found('a'), found('c')], true)).toHaveProperty('wrong')
    expect(judge(['a', 'b'], [found('a'), missing], false)).toHaveProperty('wrong')
    expect(judge(['a', 'b'], [missing, found('b')], true)).toHaveProperty('wrong')
  })

  it('clients that read nothing hold little memory', async () => {
    expect((await readers(await surroundings(2))).wrong).toEqual([])
  })

  it('heavy requests that are invalid get a short refusal', async () => {
    const invalid = HEAVY_REQUESTS.filter(({ refused }) => refused !== undefined)
    expect((await runHeavy(await surroundings(1), invalid)).wrong).toEqual([])
  })
})
