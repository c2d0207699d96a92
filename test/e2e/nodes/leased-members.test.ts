/** A host node that runs the server and the agent of a leased k3s member. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { withClusterPoolDefaults, withManagedClusterDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { CLUSTER_LEASES, CLUSTER_POOLS, MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { demoCluster, demoMachines } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { dataOf } from '../../../src/providers/simulated/machine-map.ts'
import { type FakeK3sHost, namespace, startFakeK3sHost } from '../../support/fakes/fake-k3s-host.ts'
import { MACHINES, PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, start, until } from '../../support/run.ts'

const MEMBER = 'pool-k3s-1'
const AGENT = { namespace, name: `${MEMBER}-agent-0` }

describe.runIf(needs('kubectl'))('the host node of a leased member', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let host: FakeK3sHost
  let kobe: TestKobe
  let hostKubeconfig: string
  let lease: { id: string }

  beforeAll(async () => {
    host = cleanup.adopt(await startFakeK3sHost(), (it) => it.stop())
    const { client } = host
    const controllers = ['disruptionbudget', 'machine'] as const
    const nodes = [{ name: 'node1' }, { name: 'node2' }]
    cleanup.adopt(await startSimulatedWorld({ client, nodes, controllers }), (it) => it.stop())
    hostKubeconfig = join(cleanup.adopt(createTestKobe(), (it) => it.dispose()).dir, 'host.yaml')
    writeFileSync(hostKubeconfig, host.kubeconfig)
    kobe = cleanup.adopt(createTestKobe({ hostKubeconfig }), (it) => it.dispose())
    await kobe.up(['--no-pool'])

    const cluster = { version: 'v1.34.3+k3s1', agents: 1, expose: { exposeType: 'NodePort' as const } }
    const spec = { size: 1, backend: { type: 'k3s' as const }, readinessGates: [{ type: 'AddonsReady' as const }] }
    const pool = { metadata: { name: 'k3s', namespace }, spec: { ...spec, cluster } }
    await client.create(CLUSTER_POOLS, withClusterPoolDefaults(pool))
    const member = await host.schedule(MEMBER)
    await member.answer(true)
    await member.setPod({ ready: true })
    lease = await kobe.json('lease', 'k3s')
    await until('the budget of the agent is counted', async () => {
      const { items } = await client.list(DISRUPTION_BUDGETS, { namespace })
      return items.find(({ metadata }) => metadata.name === `${MEMBER}-agent`)?.status?.currentHealthy === 1
    })
  }, 2 * PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync(), PATIENCE_MS)

  test('kubectl drain evicts neither the server nor the agent', async () => {
    const args = ['--kubeconfig', hostKubeconfig, 'drain', 'node1', '--delete-emptydir-data']
    // It retries for ever.
    const drain = start(KUBECTL, args, { env: kobe.env })
    try {
      for (const role of ['server', 'agent'])
        await until(`the ${role} is refused`, () => new RegExp(`${role}-0.*disruption budget`).test(drain.output()))
    } finally {
      drain.child.kill()
      await drain.exited
    }
    expect((await host.client.get(PODS, AGENT)).metadata.deletionTimestamp).toBeUndefined()
  })

  test('the plan names the lease, its holder and its expiry', async () => {
    const size = { control: 0, workers: 2, etcd: 0 }
    const machines = [...demoMachines(size).values()].map(
      (machine, index) => [`node${index + 1}`, { ...machine, node: `node${index + 1}` }] as const,
    )
    await host.client.create(CONFIG_MAPS, { metadata: MACHINES, data: dataOf(new Map(machines)) })
    await host.client.create(MANAGED_CLUSTERS, withManagedClusterDefaults(demoCluster(namespace, size)))
    await until('the cluster is Running', async () => (await kobe.cli('cluster', 'list')).stdout.includes('Running'))
    const { stdout } = await kobe.cli('node', 'plan', 'demo', '--restart', '--node', 'node1')
    const { status } = await host.client.get(CLUSTER_LEASES, { namespace, name: lease.id })
    const held = `lease ${lease.id} of local-admin, which expires at ${status?.expiresAt}`
    for (const role of ['server', 'agent']) expect(stdout).toMatch(new RegExp(`${role}-0.*${held}`))
    expect(stdout).not.toContain('raise the replicas')
  })
})
