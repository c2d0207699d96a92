/** What a pool does with vkobe members: causes, data, stores and rolls. */

import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { kubernetesDir, previousKubernetes, testKubernetes } from '../../../../scripts/assets/kubernetes.ts'
import { minorOf } from '../../../../src/api/kubernetes-versions.ts'
import { CLUSTER_LEASES, KOBE_STORES } from '../../../../src/api/v1alpha1/resources.ts'
import { storePrefixOf } from '../../../../src/backends/vkobe/render/input.ts'
import { CHART, helm } from '../../../support/harness/helm.ts'
import {
  LIGHT,
  NAMESPACE,
  STEP_MS,
  TEST_MS,
  type VkobeLease,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { eventually, ok } from '../../../support/run.ts'
import { startStore } from './store.ts'

const serverVersion = async (lease: VkobeLease): Promise<string> =>
  JSON.parse(await lease.kubectl(['version', '-o=json'])).serverVersion.gitVersion

export function poolTests(world: () => VkobeWorld, ownsNodes: boolean): void {
  const says = (pool: string, text: string | RegExp): Promise<void> =>
    world().until(`pool ${pool} says ${text}`, async () => {
      const notice = (await world().pool(pool)).status?.conditions?.find(({ type }) => type === 'Notice')
      return notice?.message.match(text) != null
    })

  describe('a pool says why its member does not start', () => {
    test.each([
      [
        'image',
        { vkobe: { imagePullPolicy: 'Never', imageRepository: 'localhost/none' } },
        'cannot pull image localhost/none/etcd:3',
      ],
      [
        'crash',
        { cluster: { serverArgs: ['--no-such-flag'] } },
        /container kube-apiserver of pod .* unknown flag: --no-such-flag/,
      ],
      ['room', { resources: { requests: { memory: '9Ti' } } }, /no room on the host .*Insufficient memory/],
      ['version', { cluster: { version: '1.20' } }, 'cannot provide version 1.20'],
      [
        'embedded',
        { vkobe: { controlPlane: 'embedded' as const }, cluster: { version: '1.34' } },
        'cannot provide version 1.34, only 1.36',
      ],
      ['store', { vkobe: { dataStoreRef: { name: 'none' } } }, 'KobeStore none does not exist'],
    ])('%s', async (name, spec, cause) => {
      await world().makePool(name, spec)
      await says(name, cause)
      await world().removePool(name)
      expect(await world().host('get', 'namespaces,clusterrolebindings', '-o=name')).not.toContain(
        `vkobe-pool-${name}-`,
      )
    })
  })

  describe("a member's data", () => {
    test.runIf(ownsNodes)(
      'lies under its own prefix in a KobeStore, which is deleted with it and with no other',
      async () => {
        const etcdctl = await startStore(world(), { name: 'main', maxClusters: 2 })
        const setTls = (tls: object | null, scheme: string) => {
          const spec = { tls, endpoints: [`${scheme}://main.${NAMESPACE}.svc:2379`] }
          return world().host('patch', 'kobestore/main', '--type=merge', '-p', JSON.stringify({ spec }))
        }
        await setTls(null, 'http')
        await world().makePool('stored', {
          size: 2,
          maxClusters: 3,
          vkobe: { ...LIGHT, dataStoreRef: { name: 'main' } },
        })
        await says('stored', 'admits clients without a certificate')
        await setTls({ secretRef: 'main' }, 'https')
        const [one, two] = [await world().lease('stored'), await world().lease('stored')]
        await says('stored', 'KobeStore main is full')
        await world().patchPool('stored', { size: 0 })
        const refused = await world().kobe.cli('lease', 'stored', '--verified')
        expect(refused.stderr).toContain('a KobeStore (spec.backend.vkobe.dataStoreRef) keeps deleted keys')
        for (const lease of [one, two])
          await lease.kubectl(['create', 'configmap', 'work', `--from-literal=of=${lease.id}`])
        const prefixOf = async ({ cluster_name }: VkobeLease) =>
          storePrefixOf((await world().member(cluster_name)).metadata)
        const [first, second] = [await prefixOf(one), await prefixOf(two)]
        const keys = async (prefix: string) =>
          (
            await ok(join(kubernetesDir() ?? '', 'bin', 'etcdctl'), [
              ...etcdctl,
              'get',
              prefix,
              '--prefix',
              '--keys-only',
            ])
          )
            .split('\n')
            // These expire, or come and go with the readiness probe.
            .filter((key) => key !== '' && !/\/(events|leases|pods)\//.test(key))
        expect(await keys(first)).toContain(`${first}configmaps/default/work`)
        const kept = await keys(second)

        await world().kobe.cliOk('release', one.id)
        await world().until('only the leased member is left', () => world().members('stored').length === 1)
        expect(await keys(first)).toEqual([])
        expect(await keys(second)).toEqual(expect.arrayContaining(kept))
        expect(await two.kubectl(['get', 'configmap/work', '-o=jsonpath={.data.of}'])).toBe(two.id)
        const { status } = await world().client.get(KOBE_STORES, { namespace: NAMESPACE, name: 'main' })
        expect(status).toMatchObject({ ready: true, currentClusters: 1, usedBy: [{ name: two.cluster_name }] })

        await ok(join(kubernetesDir() ?? '', 'bin', 'etcdctl'), [...etcdctl, 'del', second, '--prefix'])
        await world().host('delete', `pod/${two.cluster_name}-server-0`)
        await world().until('the lease of the emptied member has ended', async () => {
          const lease = await world().client.get(CLUSTER_LEASES, { namespace: NAMESPACE, name: two.id })
          return (
            lease.status?.phase !== 'Bound' && JSON.stringify(lease.status).includes('came back as an empty cluster')
          )
        })
        await world().removePool('stored')
        expect(await keys('/kobe/')).toEqual([])
        await world().host('delete', 'kobestore/main', 'pod/main', 'service/main', 'secret/main')
      },
    )
  })

  describe('a pool rolls', () => {
    afterAll(async () => {
      for (const pool of ['rolled', 'other']) await world().removePool(pool)
    }, TEST_MS)
    const idleAfter = async (earlier: string): Promise<string> => {
      const names = () =>
        world()
          .members('rolled', 'Ready')
          .map(({ metadata }) => metadata.name)
      await world().until(`${earlier} is replaced`, () => names().length === 1 && !names().includes(earlier))
      return names().join()
    }

    test('from the previous minor version', async () => {
      const [before, after] = [previousKubernetes(), testKubernetes()]
      await world().makePool('rolled', { vkobe: LIGHT, cluster: { version: minorOf(before) } })
      const old = await world().lease('rolled', '--diagnostics')
      expect(await serverVersion(old)).toContain(before)
      const idle = await idleAfter(old.cluster_name)
      await world().patchPool('rolled', { cluster: { version: minorOf(after) } })
      await idleAfter(idle)
      expect(await serverVersion(old)).toContain(before)
      await old.kubectl(['create', 'deployment', 'evidence', '--image=registry.k8s.io/pause:3.10'])
      await world().kobe.cliOk('release', old.id)
      await eventually('the diagnostics are stored', STEP_MS, () => world().kobe.cliOk('diagnostics', old.id))
      const current = await world().lease('rolled')
      expect(await serverVersion(current)).toContain(after)
      await world().kobe.cliOk('release', current.id)
    })

    test('when KOBE_SYNC_IMAGE changes, and a pool of another backend does not', async () => {
      const backend = { type: 'k3s', k3s: { namespace: NAMESPACE } }
      // Pod Security holds its member back, which costs nothing. A member that is being created would be rolled too.
      await world().makePool('other', { backend, cluster: { version: 'v1.34.3+k3s1' } })
      await says('other', 'PodSecurity')
      const other = async () => [
        (await world().pool('other')).status?.currentSpecHash,
        ...world()
          .members('other')
          .map(({ metadata }) => metadata.uid),
      ]
      const before = await other()
      const idle = await idleAfter('none')
      await world().deploy('vkobe.syncImage=localhost/kobe:next')
      const image = '-o=jsonpath={.spec.containers[?(@.name=="syncer")].image}'
      expect(await world().host('get', `pod/${await idleAfter(idle)}-server-0`, image)).toBe('localhost/kobe:next')
      expect(await other()).toEqual(before)
    })

    test('and the chart keeps its rights while a member runs', async () => {
      const args = [
        'upgrade',
        'kobe',
        CHART,
        `-n=${NAMESPACE}`,
        '--reuse-values',
        '--set=vkobe.enabled=false,vkobe.syncImage=',
      ]
      await expect(helm(world().cluster.kubeconfigPath, ...args)).rejects.toThrow('still runs. Set vkobe.enabled=true')
    })
  })
}
