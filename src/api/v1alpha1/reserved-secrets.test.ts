import { expect, it } from 'vitest'
import { CLUSTER_NAME_LABEL } from '../cluster-api.ts'
import { reservedFor } from './reserved-secrets.ts'

it.each([
  ['pool-ci-12-capi', 'a pool member'],
  ['production-capi', undefined],
])('a Secret of the Cluster API cluster %s is reserved for %s', (cluster, owner) => {
  const metadata = { name: `${cluster}-ca`, uid: 'u', labels: { [CLUSTER_NAME_LABEL]: cluster } }
  expect(reservedFor({ metadata }, 'prod', [])).toBe(owner)
})
