/** What the operator does for a vkobe member with a URL, on a host that runs no pods. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES, INGRESSES } from '../../../src/api/builtin/networking.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { labelsOf } from '../../../src/backends/parts/render/manifest.ts'
import { guestNamespaceOf } from '../../../src/backends/vkobe/render/input.ts'
import { createVkobeBackend } from '../../../src/backends/vkobe/vkobe-backend.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'

let server: HostUnderTest
let host: KubeClient
beforeAll(async () => {
  server = await EMBEDDED_HOST.start()
  host = server.client()
  const metadata = { namespace: 'default', name: 'kubernetes' }
  await host.create(ENDPOINT_SLICES, { metadata, addressType: 'IPv4', endpoints: [{ addresses: ['192.0.2.1'] }] })
})
afterAll(() => server.stop())

function memberOn(client: KubeClient, name: string) {
  const backend = createVkobeBackend({ client, inCluster: true, clock: systemClock, log: silentLog, syncImage: 'kobe' })
  onTestFinished(() => backend.close())
  const ingress = { domain: 'example.test', className: 'public', allowFrom: [{ namespace: 'edge' }] }
  const vkobe = { ingress, metricsApi: true, serviceCidr: '10.96.0.0/12' }
  const spec = { backend: { type: 'vkobe' as const, vkobe }, cluster: { version: '1.34' } }
  const template = withClusterPoolDefaults({ metadata: { name: 'a' }, spec }).spec
  return { backend, target: { ...template, namespace: 'default', name, uid: `uid-${name}` } }
}

test.each([
  ['kobe-vkobe-ingress', 'vkobe.ingress'],
  ['kobe-vkobe-pod-metrics', 'vkobe.metricsApi'],
])("without the right to bind %s, the member names the chart's value %s", async (role, value) => {
  const create: KubeClient['create'] = (type, object, options) =>
    JSON.stringify(object).includes(`"${role}"`)
      ? Promise.reject(new KubeError('NotFound', `clusterroles "${role}" not found`))
      : host.create(type, object, options)
  const { backend, target } = memberOn({ ...host, create }, `without-${role}`)
  const message = expect.stringContaining(`Set the chart's value ${value} to true`)
  expect(await backend.ensure(target)).toMatchObject({ reason: 'HostRefused', message })
})

test("its routes end even while the member's pod cannot be removed", async () => {
  const { backend, target } = memberOn(host, 'stuck')
  expect(await backend.ensure(target)).toEqual({ state: 'Provisioning', message: expect.any(String) })
  const namespace = guestNamespaceOf(target)
  const metadata = {
    namespace: 'default',
    name: 'stuck-server-0',
    labels: labelsOf(target),
    finalizers: ['a.test/held'],
  }
  await host.create(PODS, { metadata, spec: { containers: [{ name: 'main', image: 'kobe' }] } })
  await host.create(INGRESSES, { metadata: { namespace, name: 'shop' }, spec: { rules: [{ host: 'a.example.test' }] } })
  expect(await backend.destroy(target)).toMatchObject({ gone: false })
  expect((await host.get(NAMESPACES, { name: namespace })).metadata.deletionTimestamp).toBeUndefined()
  expect((await host.list(INGRESSES, { namespace })).items).toEqual([])
})
