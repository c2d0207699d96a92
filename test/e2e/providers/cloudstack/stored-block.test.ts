import { describe, expect, test } from 'vitest'
import { customResourceDefinitions } from '../../../../src/api/v1alpha1/crds.ts'
import { API_VERSION, MANAGED_CLUSTERS } from '../../../../src/api/v1alpha1/resources.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { installCustomResources } from '../../../../src/kube/install-custom-resources.ts'
import { createCloudStackProvider } from '../../../../src/providers/cloudstack/cloudstack-provider.ts'
import { testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'
import { HOST_KINDS } from '../../../support/harness/host-under-test.ts'
import { needs } from '../../../support/needs.ts'

const FREE_FORM = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const cloudstack = {
  endpoint: 'somewhere',
  secretRef: { name: 'keys', namespace: 'x' },
  caSecretRef: { name: 'ca', x: 1 },
  timeout: 30,
  ssh: 'yes',
}

describe.each(HOST_KINDS)('on $name', ({ start, isReal }) => {
  test.runIf(!isReal || needs('kubernetes'))(
    'a block stored under the free-form schema opens whole and stays writable',
    async () => {
      const client = testCleanup()
        .adopt(await start(), (host) => host.stop())
        .client()
      const current = customResourceDefinitions().filter(({ spec }) => spec.names.kind === 'ManagedCluster')
      const older = JSON.parse(JSON.stringify(current, (key, value) => (key === 'cloudstack' ? FREE_FORM : value)))
      await installCustomResources(client, older, systemClock)
      const ref = { name: 'old', namespace: 'default' }
      const nodeGroups = [{ name: 'workers', type: 'worker' }]
      const spec = { connection: { inCluster: true }, provider: { type: 'cloudstack', cloudstack }, nodeGroups }
      const object = { apiVersion: API_VERSION, kind: 'ManagedCluster', metadata: ref, spec }
      await client.raw('POST', `/apis/${API_VERSION}/namespaces/default/managedclusters`, object)
      await installCustomResources(client, current, systemClock)
      const patch = (body: object, options = {}) =>
        client.patch(MANAGED_CLUSTERS, ref, { type: 'merge', body }, options)
      const badEdit = { spec: { provider: { cloudstack: { url: 1 } } } }
      await expect.poll(() => patch(badEdit, { dryRun: true }).catch(String), { timeout: 20_000 }).toMatch(/url/)

      await patch({ status: { state: 'Created' } }, { subresource: 'status' })
      const { provider } = (await patch({ spec: { nodeTimeout: '1h' } })).spec
      expect(provider.cloudstack).toMatchObject(cloudstack)
      const listing = createCloudStackProvider({ client, clock: systemClock }).listMachines({
        ...ref,
        uid: '',
        config: provider,
      })
      await expect(listing).rejects.toThrow(/url is required.*endpoint is not a known field/)
    },
  )
})
