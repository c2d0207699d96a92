import { expect, test } from 'vitest'
import { createHttpWorld } from '../../../test/support/harness/http-world.ts'

test('large bodies that arrive together are parsed in different turns of the event loop', async () => {
  await using world = await createHttpWorld()
  let turn = 0
  let ticking = setImmediate(function tick() {
    turn += 1
    ticking = setImmediate(tick)
  })
  const send = async () => {
    const { status } = await world.call('POST', '/v1/leases', '['.repeat(100_000), {
      'content-type': 'application/json',
    })
    expect(status).toBe(400)
    return turn
  }
  const turns = await Promise.all(Array.from({ length: 10 }, send)).finally(() => clearImmediate(ticking))
  expect(new Set(turns).size).toBe(10)
})
