/** The syncer's pod side between two real API servers, which validate and default more than the embedded one. */
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, describe } from 'vitest'
import { workloadsContract } from '../../../contract/syncer-workloads.ts'
import { hostOf } from '../../../support/harness/host-under-test.ts'
import { startRealPair } from '../../../support/harness/real-pair.ts'
import { type SyncerWorkloads, startSyncerWorkloads } from '../../../support/harness/syncer-workloads.ts'
import { needs } from '../../../support/needs.ts'

async function start() {
  const real = await startRealPair({
    controllers: 'serviceaccount,root-ca-cert-publisher,pvc-protection,pv-protection',
  })
  return hostOf(real.url, await readFile(real.kubeconfigPath, 'utf8'), () => real.stop())
}

describe.runIf(needs('kubernetes'))('the workloads of a guest', { timeout: 120_000 }, () => {
  let world: SyncerWorkloads
  beforeAll(async () => {
    world = await startSyncerWorkloads({ start })
  }, 240_000)
  afterAll(() => world.stop(), 60_000)

  workloadsContract(() => world)
})
