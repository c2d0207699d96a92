/** Kobe with a real cluster as its host: real nodes, controllers and garbage collection beside what the operator keeps there. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NAMESPACE, removeOwnObjects } from '../support/harness/given-cluster.ts'
import { createTestKobe, type TestKobe } from '../support/harness/kobe.ts'
import { type RealCluster, useAnyCluster } from '../support/harness/real-cluster.ts'
import { needs } from '../support/needs.ts'
import { eventually, kubectl } from '../support/run.ts'
import { say } from '../support/say.ts'

interface Lease {
  readonly id: string
  readonly kubeconfigPath: string
  readonly cluster_name: string
}

describe.runIf(needs('kubectl', 'any-cluster'))('Kobe on a real cluster', () => {
  let cluster: RealCluster
  let kobe: TestKobe
  beforeAll(async () => {
    cluster = await useAnyCluster()
    kobe = createTestKobe({ hostKubeconfig: cluster.kubeconfigPath })
    kobe.env['OPERATOR_NAMESPACE'] = NAMESPACE
    say((await kobe.up()).output())
  })
  afterAll(async () => {
    await kobe?.dispose()
    await removeOwnObjects()
    await cluster?.dispose()
  })

  test('a member of the pool is leased, used with kubectl, released and replaced', async () => {
    const lease = await kobe.json<Lease>('lease', 'ci-small')
    expect(await host('get', 'clusterinstance', lease.cluster_name)).toMatch(/Leased/)
    await guest(lease, 'create', 'namespace', 'mine')
    expect(await guest(lease, 'get', 'namespaces', '-o', 'name')).toContain('namespace/mine')
    // The leased cluster is another one than its host.
    expect(await host('get', 'namespaces', '-o', 'name')).not.toContain('namespace/mine')

    await kobe.cliOk('release', lease.id)
    await eventually('two other members are warm', 30_000, async () => {
      const instances = await host('get', 'clusterinstance')
      return !instances.includes(lease.cluster_name) && instances.match(/ Ready /g)?.length === 2
    })
  })

  const host = (...args: string[]) => cluster.kubectl(['-n', NAMESPACE, ...args])
  const guest = (lease: Lease, ...args: string[]) => kubectl(lease.kubeconfigPath, args, { env: kobe.env })
})
