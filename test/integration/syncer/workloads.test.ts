import { afterAll, beforeAll, describe } from 'vitest'
import { workloadsContract } from '../../contract/syncer-workloads.ts'
import { EMBEDDED_HOST } from '../../support/host-under-test.ts'
import { type SyncerWorkloads, startSyncerWorkloads } from '../../support/syncer-workloads.ts'

describe('the workloads of a guest', () => {
  let world: SyncerWorkloads
  beforeAll(async () => {
    world = await startSyncerWorkloads(EMBEDDED_HOST)
  })
  afterAll(() => world.stop())

  workloadsContract(() => world)
})
