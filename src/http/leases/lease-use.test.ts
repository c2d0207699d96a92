import { expect, test, vi } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { aLease, T0 } from '../../../test/support/fixtures/builders.ts'
import { setCondition } from '../../api/v1alpha1/conditions.ts'
import { silentLog } from '../../kube/log.ts'
import { createLeaseUse } from './lease-use.ts'

test('using a cluster collects it, and causes no write once it is collected', async () => {
  const bound = aLease({ phase: 'Bound', spec: { awaited: true } })
  const conditions = setCondition([], { type: 'Uncollected', status: 'True', reason: 'Bound', message: '' }, T0)
  let lease: typeof bound = { ...bound, status: { ...bound.status!, conditions } }
  const collect = vi.fn(() => {
    lease = bound
    return Promise.resolve(lease)
  })
  const use = createLeaseUse({
    clock: new FakeClock(),
    log: silentLog,
    store: { peek: () => lease, onAnyChange: () => () => undefined },
    writes: { collect, use: () => Promise.resolve(true) },
  })
  for (let count = 0; count < 2; count += 1) use.begin(lease.metadata.name)()
  await use.close()
  expect(collect).toHaveBeenCalledOnce()
})
