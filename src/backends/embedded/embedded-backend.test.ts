import { expect, test } from 'vitest'
import { aPool } from '../../../test/support/fixtures/builders.ts'
import { systemClock } from '../../kube/clock.ts'
import { silentLog } from '../../kube/log.ts'
import { createEmbeddedBackend } from './embedded-backend.ts'

test('only strict webhooks change the fingerprint of a pool', async ({ onTestFinished }) => {
  const options = { stateDir: 'never-written', webhookAllow: ['192.0.2.7'], clock: systemClock, log: silentLog }
  const backend = createEmbeddedBackend(options)
  onTestFinished(() => backend.close())
  const cluster = { ...aPool().spec.cluster, version: 'v1.36.3' }
  const embedded = { isolation: 'process', storage: 'sqlite' } as const
  const fingerprint = (more: object) =>
    backend.fingerprint({ type: 'embedded', embedded: { ...embedded, ...more } }, cluster)
  const plain = { type: 'embedded', ...embedded, version: 'v1.36.3' }
  expect(fingerprint({})).toEqual(plain)
  expect(fingerprint({ strict: false, assumePresent: [], nodeResources: {} })).toEqual(fingerprint({}))
  expect(fingerprint({ strict: true })).not.toEqual(fingerprint({}))
  expect(fingerprint({ ownerPermissions: 'ignore' })).toEqual(fingerprint({}))
  expect(fingerprint({ ownerPermissions: 'enforce' })).not.toEqual(fingerprint({}))
  expect(fingerprint({ unservedWebhooks: 'skip' })).toEqual(plain)
  expect(fingerprint({ unservedWebhooks: 'fail' })).not.toEqual(plain)
})
