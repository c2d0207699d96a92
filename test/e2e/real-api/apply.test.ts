/** Checks the recorded responses to server-side apply against a real API server. */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { APPLY_CASES, type Golden, prepare, senderTo } from '../../integration/control-plane/apply-cases.ts'
import { runCase, type Send } from '../../integration/control-plane/apply-steps.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'

const RECORD = new URL('../../integration/control-plane/apply.fixture.json', import.meta.url)
const golden: Golden = JSON.parse(readFileSync(RECORD, 'utf8'))

describe.runIf(needs('kubernetes'))('the real server still answers as recorded', () => {
  let pair: RealPair
  let send: Send
  beforeAll(async () => {
    pair = await startRealPair()
    send = senderTo(pair)
    await prepare(send)
  })
  afterAll(() => pair?.stop())

  it.each(APPLY_CASES)('$name', async (applyCase) => {
    expect(await runCase(applyCase, send)).toEqual(golden.answers[applyCase.name])
  })
})
