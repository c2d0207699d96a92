import { describe } from 'vitest'
import { clientContract } from '../../contract/api-server/client.ts'
import { eventRecorderContract } from '../../contract/api-server/event-recorder.ts'
import { informerContract } from '../../contract/api-server/informer.ts'
import { leaderElectionContract } from '../../contract/api-server/leader-election.ts'
import { watchInvariantsContract } from '../../contract/api-server/watch-invariants.ts'
import { REAL_HOST } from '../../support/harness/host-under-test.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('kubectl', 'kubernetes'))('on a real kube-apiserver', () => {
  describe('the client', () => clientContract(REAL_HOST))
  describe('Events', () => eventRecorderContract(REAL_HOST))
  describe('an informer', () => informerContract(REAL_HOST))
  describe('leader election', () => leaderElectionContract(REAL_HOST))
  describe('watches', () => watchInvariantsContract(REAL_HOST))
})
