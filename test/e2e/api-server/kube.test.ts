import { describe } from 'vitest'
import { clientContract } from '../../contract/api-server/client.ts'
import { eventRecorderContract } from '../../contract/api-server/event-recorder.ts'
import { informerContract } from '../../contract/api-server/informer.ts'
import { leaderElectionContract } from '../../contract/api-server/leader-election.ts'
import { watchInvariantsContract } from '../../contract/api-server/watch-invariants.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('kubectl'))('on the embedded control plane', () => {
  describe('the client', () => clientContract(EMBEDDED_HOST))
  describe('Events', () => eventRecorderContract(EMBEDDED_HOST))
  describe('an informer', () => informerContract(EMBEDDED_HOST))
  describe('leader election', () => leaderElectionContract(EMBEDDED_HOST))
  describe('watches', () => watchInvariantsContract(EMBEDDED_HOST))
})
