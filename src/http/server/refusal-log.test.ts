import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { silentLog } from '../../kube/log.ts'
import { createRefusalLog } from './refusal-log.ts'

function setUp() {
  const lines: object[] = []
  const clock = new FakeClock()
  const closing = new AbortController()
  const log = { ...silentLog, audit: (fields: object) => lines.push(fields) }
  return { lines, clock, closing, refusals: createRefusalLog({ log, clock }, closing.signal) }
}

test('a flood from one address is counted, and hides nobody else', async () => {
  const { lines, clock, refusals } = setUp()
  for (let sent = 0; sent < 1000; sent += 1) refusals.record('connect', { sourceIp: 'a' })
  refusals.record('request.refused', { sourceIp: 'a', policy: 'p', identity: 'ann' })
  expect(lines).toHaveLength(21)
  expect(lines.at(-1)).toMatchObject({ identity: 'ann' })

  await clock.advance(60_000)
  refusals.record('connect', { sourceIp: 'a' })
  expect(lines.slice(21)).toEqual([
    { audit: 'refused.summary', sourceIp: 'a', omitted: 980 },
    { audit: 'connect', sourceIp: 'a' },
  ])
})

test('many addresses are counted together, and the count is written at shutdown', () => {
  const { lines, closing, refusals } = setUp()
  for (let sent = 0; sent < 1000; sent += 1) refusals.record('connect', { sourceIp: String(sent) })
  closing.abort()
  expect(lines.slice(50)).toEqual([{ audit: 'refused.summary', omitted: 950 }])
})
