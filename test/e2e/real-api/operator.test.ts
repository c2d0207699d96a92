import { describe } from 'vitest'
import { leaseApiContract } from '../../contract/api-server/lease-api.ts'
import { memberSetupContract } from '../../contract/api-server/member-setup.ts'
import { policiesContract } from '../../contract/api-server/policies.ts'
import { tailoredCrdsContract } from '../../contract/api-server/tailored-crds.ts'
import { REAL_HOST } from '../../support/harness/host-under-test.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('kubectl', 'kubernetes'))('on a real kube-apiserver', () => {
  describe('the lease API', () => leaseApiContract(REAL_HOST))
  describe('access policies', () => policiesContract(REAL_HOST))
  describe('the CRDs that the operator installs', () => tailoredCrdsContract(REAL_HOST))
  describe('the setup of members', () => memberSetupContract(REAL_HOST))
})
