/** The provider is only as well tested as the test CloudStack is faithful, so an outside client judges it. */
import { expect, test } from 'vitest'
import { cs } from '../../../support/fakes/cloudstack-server/cs.ts'
import { testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'
import { startCloudStack } from '../../../support/fakes/cloudstack-server/server.ts'
import { KEYS } from '../../../support/fakes/cloudstack-server/signature.ts'
import { needs } from '../../../support/needs.ts'

test.runIf(needs('cs'))('cs accepts the signature check, envelopes and jobs of the test CloudStack', async () => {
  const { cloud, url } = await startCloudStack(testCleanup())
  const { id, name } = cloud.addVm(undefined, "a b*!'()+é/=")
  const call = async (...args: string[]) => (await cs({ url, ...KEYS }, ...args)).body
  expect(await call('listVirtualMachines', `name=${name}`)).toMatchObject({ count: 1, virtualmachine: [{ id }] })
  expect((await cs({ url, ...KEYS, secretKey: 'wrong' }, 'listZones')).body.errorcode).toBe(401)
  expect((await call('listZones', 'signatureVersion=3', 'expires=2020-01-01T00:00:00+0000')).errorcode).toBe(401)
  expect((await call('stopVirtualMachine', `id=${id}`)).errorcode).toBe(405)
  expect((await call('--post', 'stopVirtualMachine', `id=${id}`)).virtualmachine.state).toBe('Stopped')
  cloud.full.add('small')
  expect((await call('--post', 'startVirtualMachine', `id=${id}`)).errorcode).toBe(533)
})
