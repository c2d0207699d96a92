/** Members in namespaces of their own, with the real manager and the stand-in provider. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { CAPI } from '../../support/harness/capi/management-cluster.ts'
import { namespace, type PoolWorld, startPoolWorld, TEST_MS } from '../../support/harness/capi/pool-world.ts'
import { FROM_REFERENCES, standInClass } from '../../support/harness/capi/stand-in-kinds.ts'
import { blocksOf, expectPrinted, isCommands, readFromRoot } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, ok, ROOT } from '../../support/run.ts'

const PLUGIN = '{apiVersion: v1, kind: ConfigMap, metadata: {name: network, namespace: kube-system}}'

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))('capi namespaces', { timeout: TEST_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: PoolWorld
  beforeAll(async () => {
    world = await startPoolWorld(cleanup, [])
  }, TEST_MS)
  afterAll(() => cleanup.disposeAsync(), TEST_MS)

  const placeOf = async (member: string) =>
    (await world.host.client.list(CAPI.clusters, { labelSelector: `${Label.cluster}=${member}` })).items[0]?.metadata
      .namespace
  async function remove(pool: string): Promise<void> {
    await world.onHost('delete', 'clusterpool', pool, '--wait=false')
    await world.until(`${pool} is empty`, () => world.members(pool).length === 0)
    const { items } = await world.host.client.list(NAMESPACES, { labelSelector: Label.poolNamespace })
    expect(items.filter(({ metadata }) => metadata.name.includes(`-${pool}-`))).toEqual([])
  }

  test('the guide makes the example Ready from a class without a network plugin, each member in its namespace', async () => {
    const { kobe, host } = world
    await host.apply(...standInClass({ namespace: 'default', name: 'quick-start' }, 'network'))
    symlinkSync(join(ROOT, 'deploy'), join(kobe.dir, 'deploy'))
    mkdirSync(join(kobe.dir, 'examples'))
    // The plugin cannot be downloaded here, and the stand-in's nodes wait for a ConfigMap instead.
    const example = readFromRoot('examples/pool-capi.yaml').replace(/url: .*calico.yaml/, `manifest: "${PLUGIN}"`)
    writeFileSync(join(kobe.dir, 'examples/pool-capi.yaml'), example)
    await host.kubectl('apply', '-f', join(kobe.dir, 'examples/pool-capi.yaml'))
    await world.shows('ci-capi', 'HostRefused', 'deploy/rbac/cluster-api-namespaces.yaml')

    const block = blocksOf('docs/guides/cluster-api.md').find(isCommands)!
    const env = { ...kobe.env, KUBECONFIG: host.kubeconfigPath, PATH: `${dirname(KUBECTL)}:${process.env['PATH']}` }
    expectPrinted(block, await ok('bash', ['-ec', block.lines.join('\n')], { cwd: kobe.dir, env, timeoutMs: TEST_MS }))
    const places = await Promise.all((await world.ready('ci-capi', 2)).map(placeOf))
    expect([...new Set(places)]).toEqual([expect.stringMatching(/^kobe-capi-/), expect.stringMatching(/^kobe-capi-/)])
    expect((await world.objects('pool-ci-capi-')).filter((name) => /-\d+-capi/.test(name))).toEqual([])
    const lease = await world.lease('ci-capi')
    expect((await lease.kubectl('get', 'nodes')).match(/ Ready /g)).toHaveLength(2)
    await kobe.cliOk('release', lease.id)
    await remove('ci-capi')
  })

  test("a leased member stays in the pool's namespace when the pool moves out; a deleted Cluster ends its lease", async () => {
    await world.applyPool('moving', FROM_REFERENCES)
    const old = await world.lease('moving')
    await world.applyPool('moving', { ...FROM_REFERENCES, namespacePerMember: true })
    const place = await world.until('the only Ready member has a namespace', async () => {
      const [first, ...others] = await Promise.all(world.members('moving', 'Ready').map(placeOf))
      return others.length === 0 && first !== namespace && first
    })
    const fresh = await world.lease('moving')
    expect([await placeOf(old.cluster_name), await placeOf(fresh.cluster_name)]).toEqual([namespace, place])
    for (const { kubectl } of [old, fresh]) expect(await kubectl('get', 'namespaces')).toContain('kube-system')

    await world.host.kubectl('-n', place, 'delete', 'cluster', `${fresh.cluster_name}-capi`, '--wait=false')
    await world.until('the member is gone', () => !world.members('moving').includes(fresh.cluster_name))
    const { status } = await world.host.client.get(CLUSTER_LEASES, { namespace, name: fresh.id })
    expect(JSON.stringify(status)).toContain('was deleted from the host')
    await world.kobe.cliOk('release', old.id)
    await remove('moving')
    await expect.poll(() => world.objects('pool-moving-'), { timeout: 60_000 }).toEqual([])
  })
})
