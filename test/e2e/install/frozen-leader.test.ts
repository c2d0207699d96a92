/** A leader that wakes from a pause: its clocks have moved on, but the timers that became due have not run yet. */
import { expect, onTestFinished, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { startOperator } from '../../../src/operator/operator.ts'
import { createFaultyClient } from '../../support/fakes/faulty-client.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { createOperatorWorld, startWorldHost } from '../../support/harness/operator-world.ts'

test('a leader that was frozen past its renewal deadline writes nothing more, not even Events', async () => {
  const host = await startWorldHost()
  onTestFinished(() => host.stop())
  await using world = await createOperatorWorld(host, { idle: true, stepped: true })
  let frozenMs = 0
  const clock: Clock = {
    now: () => world.clock.now() + frozenMs,
    monotonic: () => world.clock.monotonic() + frozenMs,
    after: (ms, signal) => world.clock.after(ms, signal),
    setTimer: (ms, fn) => world.clock.setTimer(ms, fn),
  }
  const client = createFaultyClient(host.client)
  const operator = await startOperator({
    client,
    clock,
    namespace: world.namespace,
    identity: 'frozen',
    backends: [world.backend],
    listen: { host: '127.0.0.1', httpsPort: 0, httpPort: 0 },
    tls: (await createTestCertificates()).server,
    installCrds: false,
    log: world.log,
  })
  await using _running = { [Symbol.asyncDispose]: () => operator.stop() }
  await expect.poll(() => operator.isLeader(), { timeout: 30_000 }).toBe(true)
  frozenMs = 40_000
  // Leading again would let it write with good right.
  const holder = { spec: { holderIdentity: 'successor' } }
  await host.client.patch(
    LEASES,
    { namespace: world.namespace, name: 'kobe-operator' },
    { type: 'merge', body: holder },
  )
  await world.makePool('a', { size: 1 })
  const work = () => client.writes.filter(({ kind }) => kind !== 'Lease')
  await expect.poll(() => !operator.isLeader() || work().length > 0, { timeout: 30_000 }).toBe(true)
  await operator.stop()
  expect(work()).toEqual([])
})
