import { expect, test } from 'vitest'
import { aManagedCluster } from '../../../../test/support/fixtures/node-builders.ts'
import { nodeTimeoutMs } from './run-facts.ts'
import { drainTimeoutOf } from './timeouts.ts'

test("CloudStack's settings override the timeouts of the spec", () => {
  const configuration = {
    'cloud.kubernetes.cluster.update.node.timeout': 60,
    'cloud.kubernetes.cluster.node.drain.timeout': 20,
  }
  const cluster = aManagedCluster({ provider: { type: 'cloudstack', cloudstack: { configuration } } })
  expect([nodeTimeoutMs(cluster), drainTimeoutOf(cluster.spec)]).toEqual([60_000, '20s'])
})
