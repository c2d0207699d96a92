import { describe } from 'vitest'
import { leaseApiContract } from '../../contract/api-server/lease-api.ts'
import { memberSetupContract } from '../../contract/api-server/member-setup.ts'
import { policiesContract } from '../../contract/api-server/policies.ts'
import { tailoredCrdsContract } from '../../contract/api-server/tailored-crds.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('kubectl'))('on the embedded control plane', () => {
  describe('the lease API', () => leaseApiContract(EMBEDDED_HOST))
  describe('access policies', () => policiesContract(EMBEDDED_HOST))
  describe('the CRDs that the operator installs', () => tailoredCrdsContract(EMBEDDED_HOST))
  describe('the setup of members', () => memberSetupContract(EMBEDDED_HOST))
})
