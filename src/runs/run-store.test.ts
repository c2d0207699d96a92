import { expect, test } from 'vitest'
import { FakeClock } from '../../test/support/fakes/fake-clock.ts'
import { createMemoryKube } from '../../test/support/fakes/memory-kube.ts'
import type { RunRecord } from '../core/maintain/record/record.ts'
import { RunLock } from './run-lock.ts'
import { RunStore, readRun } from './run-store.ts'

class PausedClock extends FakeClock {
  pausedMs = 0
  override monotonic(): number {
    return super.monotonic() + this.pausedMs
  }
}

test('the first write waits for a lock that has lapsed during a pause of the process', async () => {
  const [client, clock] = [createMemoryKube(), new PausedClock()]
  const lock = new RunLock(client, 'one', clock)
  await lock.acquire(new AbortController().signal, () => undefined)
  const store = new RunStore(client, lock, { options: {}, commands: new Map() } as unknown as RunRecord)
  clock.pausedMs = 11_000
  expect(lock.isHeld).toBe(false)
  await Promise.all([store.save(), clock.advance(2_000)])
  expect((await readRun(client))?.writer).toBe('one')
})
