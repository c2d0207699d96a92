/** Requests as CloudMonkey sends them to `/client/api`. */
import { expect, test } from 'vitest'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { ACCESS_POLICIES } from '../../../../src/api/v1alpha1/resources.ts'
import { cloudStackSignature } from '../../../../src/net/cloudstack-signature.ts'
import { createHttpWorld } from '../../../support/harness/http-world.ts'

test('the output options that CloudMonkey sends along are ignored, and a misspelt one is refused', async () => {
  await using world = await createHttpWorld()
  const metadata = { name: 'cmk', namespace: 'kobe-system' }
  await world.kube.create(SECRETS, { metadata, data: { 'api-key': btoa('KEY'), 'secret-key': btoa('SECRET') } })
  const rules = [{ pools: [], maxTtl: '1h', maxConcurrentLeases: 0, maxExtensions: 0 }]
  const spec = { auth: { cloudstack: { secretRef: 'cmk' } }, identity: '{sub}', rules }
  await world.kube.create(ACCESS_POLICIES, { metadata, spec })
  await world.synced()
  const statusOf = async (options: string) => {
    const params = new URLSearchParams(`apiKey=KEY&command=listKubernetesClusters&response=json&${options}`)
    params.append('signature', cloudStackSignature(params, 'SECRET'))
    return (await world.app.inject(`/client/api?${params}`)).statusCode
  }
  expect(await statusOf('filter=name,state&exclude=virtualmachines')).toBe(200)
  expect(await statusOf('exclud=virtualmachines')).toBe(431)
})
