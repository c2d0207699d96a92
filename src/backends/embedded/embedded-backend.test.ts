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

test('containers must be allowed, and their image counts only for their pools', async ({ onTestFinished }) => {
  const open = (image?: string) => {
    const containers = image === undefined ? undefined : ({ engine: { name: 'docker' }, image } as const)
    const backend = createEmbeddedBackend({ stateDir: 'never-written', containers, clock: systemClock, log: silentLog })
    onTestFinished(() => backend.close())
    return backend
  }
  const [without, first, second] = [open(), open('a'), open('b')]
  const { backend, cluster } = aPool({
    backend: {
      type: 'embedded',
      embedded: { isolation: 'process', storage: 'memory', workloads: 'containers', nodes: 2 },
    },
  }).spec
  expect(first.fingerprint(backend, cluster)).not.toEqual(second.fingerprint(backend, cluster))
  expect(first.fingerprint({ type: 'embedded' }, cluster)).toEqual(without.fingerprint({ type: 'embedded' }, cluster))
  const target = { namespace: 'a', name: 'a', uid: 'a', backend, cluster }
  expect(first.unsupported?.(target)).toMatchObject([{ path: 'spec.backend.embedded.nodes' }])
  expect(without.unsupported?.(target)[0]?.what).toContain('--containers')
  expect(await without.ensure(target)).toMatchObject({ state: 'Failed', reason: 'Unsupported' })
})

test('turning off NetworkPolicies replaces members, and only containers can enforce them', ({ onTestFinished }) => {
  const containers = { engine: { name: 'docker' }, image: 'a' } as const
  const backend = createEmbeddedBackend({ stateDir: 'never-written', containers, clock: systemClock, log: silentLog })
  onTestFinished(() => backend.close())
  const cluster = { ...aPool().spec.cluster, version: 'v1.36.3' }
  const specOf = (more: object) =>
    ({ type: 'embedded', embedded: { isolation: 'process', storage: 'memory', ...more } }) as const
  const fingerprint = (more: object) => backend.fingerprint(specOf({ workloads: 'containers', ...more }), cluster)
  expect(fingerprint({ networkPolicies: 'enforce' })).toEqual(fingerprint({}))
  expect(fingerprint({ networkPolicies: 'ignore' })).not.toEqual(fingerprint({}))
  const target = { namespace: 'a', name: 'a', uid: 'a', cluster, backend: specOf({ networkPolicies: 'enforce' }) }
  expect(backend.unsupported?.(target)).toMatchObject([{ path: 'spec.backend.embedded.networkPolicies' }])
})
