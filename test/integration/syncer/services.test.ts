/** The syncer's Services between two embedded API servers. The guest calls the syncer's webhook on loopback. */
import { afterAll, beforeAll, describe } from 'vitest'
import { servicesContract } from '../../contract/syncer-services.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { type SyncerNetwork, startSyncerNetwork } from '../../support/harness/syncer-network.ts'

describe('the Services of a guest', () => {
  let world: SyncerNetwork
  beforeAll(async () => {
    world = await startSyncerNetwork(EMBEDDED_HOST)
  })
  afterAll(() => world.stop())

  servicesContract(() => world)
})
