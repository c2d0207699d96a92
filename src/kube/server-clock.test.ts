import { expect, test } from 'vitest'
import { FakeClock } from '../../test/support/fakes/fake-clock.ts'
import { sendJson, startScriptedServer } from '../../test/support/fakes/scripted-server.ts'
import { kubeconfigText } from '../../test/support/fixtures/kubeconfig.ts'
import { createKubeClient } from './client/kube-client.ts'
import { createServerClock } from './server-clock.ts'

const START = Date.UTC(2026, 0, 1)
const DATE = new Date(START).toUTCString()
const DAY = 86_400_000

test.each<[string, number, number, string | undefined, number]>([
  ['a clock that is right stays as it is', 700, 0, DATE, 700],
  ['a clock that is 20 seconds ahead is set back', 20_000, 0, DATE, 0],
  ['a clock that is 200 days ahead is set back', 200 * DAY, 0, DATE, 0],
  ['a clock that is behind is set forward', -20_000, 0, DATE, 0],
  ['a response that was held up for 25 seconds changes nothing', 0, 25_000, DATE, 25_000],
  ['a response without a date changes nothing', 20_000, 0, undefined, 20_000],
  ['a date that cannot be read changes nothing', 20_000, 0, 'soon', 20_000],
])('%s', async (_name, ...[aheadMs, tookMs, date, shown]) => {
  const local = new FakeClock(START + aheadMs)
  const clock = createServerClock(local)
  const answered = clock.timeRequest()
  await local.advance(tookMs)
  answered(date)
  expect([clock.now() - START, clock.fromLocal(local.now()) - START]).toEqual([shown, shown])
})

test('a response from before a suspension does not set the clock back', () => {
  const local = new FakeClock(START)
  const clock = createServerClock(local)
  const answered = clock.timeRequest()
  local.stepWall(DAY)
  answered(DATE)
  expect(clock.now()).toBe(START + DAY)
})

test.each([
  [200, START],
  [404, START],
  [502, START + DAY],
])('a client sets the clock by a response with status %i, unless a gateway may have sent it', async (status, shown) => {
  await using server = await startScriptedServer((_, response) => sendJson(response, status, {}, { date: DATE }))
  const serverClock = createServerClock(new FakeClock(START + DAY))
  const client = createKubeClient({ kubeconfig: kubeconfigText(server.url, { token: 'token' }), serverClock })
  await Promise.allSettled([client.raw('GET', '/version')])
  client.close()
  expect(serverClock.now()).toBe(shown)
})
