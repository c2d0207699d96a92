import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { customResourceDefinitions } from '../../../src/api/v1alpha1/crds.ts'
import { API_VERSION, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { installCustomResources } from '../../../src/kube/install-custom-resources.ts'
import { readHostFeatures } from '../../../src/operator/host-features.ts'
import { tailoredCrds } from '../../../src/operator/tailored-crds.ts'
import type { HostKind, HostUnderTest } from '../../support/harness/host-under-test.ts'
import { eventually } from '../../support/run.ts'

export function tailoredCrdsContract({ start, isReal }: HostKind): void {
  describe('over the published ones', () => {
    let host: HostUnderTest
    let client: KubeClient
    const post = (kind: string, spec: object, name: string, query = '?dryRun=All') =>
      client.raw('POST', `/apis/${API_VERSION}/namespaces/default/${kind.toLowerCase()}s${query}`, {
        apiVersion: API_VERSION,
        kind,
        metadata: { name },
        spec,
      })
    const cluster = { version: 'v1.34.0' }
    const capi = { infrastructureApiVersion: 'infrastructure.cluster.x-k8s.io/v1', infrastructureKind: 'SomeCluster' }
    const capiWithSnapshots = { backend: { type: 'capi', capi }, snapshot: { enabled: true } }
    const tryPool = (backend?: object) => post('ClusterPool', { cluster, backend }, 'new')
    const tryCluster = (type: string) => {
      const nodeGroups = [{ name: 'workers', type: 'worker' }]
      return post('ManagedCluster', { connection: { inCluster: true }, provider: { type }, nodeGroups }, 'new')
    }

    beforeAll(async () => {
      host = await start()
      client = host.client()
      await installCustomResources(client, customResourceDefinitions(), systemClock)
      await post('ClusterPool', { cluster }, 'stored', '')
      await post('ClusterPool', { cluster: { version: 'latest' }, backend: { type: 'embedded' } }, 'latest', '')
      await post('ClusterPool', capiWithSnapshots, 'capi', '')
      const available = { backend: ['embedded'], provider: ['simulated'] }
      await installCustomResources(client, tailoredCrds(available, await readHostFeatures(client)), systemClock)
      await eventually('the new schemas are served', 20_000, async () => {
        const results = await Promise.allSettled([tryPool({ type: 'k0s' }), tryCluster('clusterApi')])
        return results.every(({ status }) => status === 'rejected')
      })
    })
    afterAll(() => host.stop())

    it('distinguishes a real host from the embedded one', async () => {
      expect(await readHostFeatures(client)).toEqual({ real: isReal, optionalOldSelf: true })
    })

    it.each([undefined, {}])('defaults the backend %j to one that runs', async (backend) => {
      expect(await tryPool(backend)).toMatchObject({ spec: { backend: { type: 'embedded' } } })
    })

    it('defaults the version to the one that embedded members serve', async () => {
      expect(await post('ClusterPool', { size: 4 }, 'new')).toMatchObject({
        spec: { cluster: { version: 'v1.36.3', servers: 1 } },
      })
    })

    it.each(['latest', 'V1.34.3'])('refuses an embedded pool of version %s', async (version) => {
      await expect(post('ClusterPool', { cluster: { version } }, 'new')).rejects.toThrow(
        /spec.cluster.version.*must be a Kubernetes version/,
      )
    })

    it('keeps a stored pool with such a version writable', async () => {
      const body = { spec: { size: 7 } }
      const patched = await client.patch(
        CLUSTER_POOLS,
        { name: 'latest', namespace: 'default' },
        { type: 'merge', body },
      )
      expect(patched.spec).toMatchObject({ size: 7, cluster: { version: 'latest' } })
    })

    it('refuses snapshots for backend capi, but keeps a stored pool with them writable', async () => {
      await expect(post('ClusterPool', capiWithSnapshots, 'new')).rejects.toThrow('backend capi has no snapshots')
      const patch = { type: 'merge', body: { spec: { size: 7 } } } as const
      await expect(client.patch(CLUSTER_POOLS, { name: 'capi', namespace: 'default' }, patch)).resolves.toBeDefined()
    })

    it('accepts days and fractions, and says what a duration is without a regular expression', async () => {
      await expect(post('ClusterPool', { ttl: '1d', creatingTimeout: '1.5h' }, 'new')).resolves.toMatchObject({
        spec: { ttl: '1d', creatingTimeout: '1.5h' },
      })
      const refusal = await post('ClusterPool', { ttl: '30min' }, 'new').catch(String)
      expect(refusal).toMatch(/spec.ttl.*must be a duration above zero/)
      expect(refusal).not.toContain('[0-9]')
    })

    it('refuses other types and lists those that work', async () => {
      await expect(tryPool({ type: 'k3s' })).rejects.toThrow('cannot run this backend; it can run: embedded')
      await expect(tryCluster('cloudstack')).rejects.toThrow('cannot run this provider; it can run: simulated')
      await expect(tryCluster('simulated')).resolves.toBeDefined()
    })

    it.each([
      ['k0s', 'For k0s, use backend capi'],
      ['vcluster', 'use backend vkobe, or backend capi'],
    ])('names what to use instead of %s', async (type, advice) => {
      await expect(tryPool({ type })).rejects.toThrow(advice)
    })

    it('keeps a stored pool of another type writable, but lets it change only to a type that works', async () => {
      const patch = (spec: object) =>
        client.patch(CLUSTER_POOLS, { name: 'stored', namespace: 'default' }, { type: 'merge', body: { spec } })
      expect((await patch({ size: 7 })).spec).toMatchObject({ size: 7, backend: { type: 'k3s' } })
      await expect(patch({ backend: { type: 'k0s' } })).rejects.toThrow('it can run: embedded')
      await expect(patch({ backend: { type: 'embedded' } })).resolves.toBeDefined()
    })
  })

  it('leaves the rule out for a host that would reject the CRD because of it', () => {
    const definitions = tailoredCrds({ backend: ['k3s'], provider: [] }, { optionalOldSelf: false })
    expect(definitions).toEqual(customResourceDefinitions())
  })
}
