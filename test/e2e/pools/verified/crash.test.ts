/** One cleanup of a real embedded member for each write at which the operator can die. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createEmbeddedBackend } from '../../../../src/backends/embedded/embedded-backend.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { createOperatorWorld, startWorldHost } from '../../../support/harness/operator-world.ts'
import { cleanUpWithFaults, provenUids, receiptShape } from '../../../support/harness/receipts.ts'
import { say } from '../../../support/say.ts'

test.for(['before', 'after'] as const)(
  'the operator dies %s any one write of the destruction: the same receipt',
  async (kind) => {
    const stateDir = mkdtempSync(join(tmpdir(), 'kobe-verified-'))
    const host = await startWorldHost()
    onTestFinished(async () => {
      await host.stop()
      rmSync(stateDir, { recursive: true })
    })
    const config = { openBackend: () => createEmbeddedBackend({ stateDir, clock: systemClock, log: silentLog }) }
    await using world = await createOperatorWorld(host, { idle: true })
    await world.makePool('a', { backend: { type: 'embedded' }, scaling: { minReady: 0, maxClusters: 1 } })
    const calm = await cleanUpWithFaults(world, config, () => undefined)
    const writes = world.operator().client.writes.length
    let died = 0
    for (let write = 1; write <= writes; write += 1) {
      const { receipt, recorded, deaths } = await cleanUpWithFaults(world, config, (deaths) =>
        deaths === 0 ? { kind, write } : undefined,
      )
      expect(receiptShape(receipt)).toEqual({ ...receiptShape(calm.receipt), outcome: 'verified' })
      expect(provenUids(receipt)).toEqual(recorded)
      expect(readdirSync(join(stateDir, 'members'))).not.toContain(receipt.instance.name)
      died += deaths
    }
    say(`${writes} writes, ${died} deaths`)
    expect(died).toBeGreaterThan(writes / 2)
  },
)
