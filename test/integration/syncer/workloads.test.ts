import { afterAll, beforeAll, describe } from 'vitest'
import { workloadsContract } from '../../contract/syncer-workloads.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { type SyncerWorkloads, startSyncerWorkloads } from '../../support/harness/syncer-workloads.ts'

describe('the workloads of a guest', () => {
  let world: SyncerWorkloads
  beforeAll(async () => {
    world = await startSyncerWorkloads(EMBEDDED_HOST)
  })
  afterAll(() => world.stop())

  workloadsContract(() => world)
})
