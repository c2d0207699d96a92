/** `spec.backend.embedded.workloads` under `kobe up`. How the workloads themselves behave: `npm run conformance -- leased`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, kubectl, type Running } from '../../../support/run.ts'

describe.runIf(needs('kubectl'))('workloads in embedded members', () => {
  let kobe: TestKobe
  let running: Running

  beforeAll(async () => {
    kobe = createTestKobe()
    running = await kobe.up(['--no-pool'])
  })
  afterAll(() => kobe.dispose())

  const host = (args: string[], input = '') =>
    kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env, ...(input && { input }) })

  function applyPool(name: string, embedded: object, more: object = {}) {
    const backend = { type: 'embedded', embedded: { isolation: 'shared', ...embedded } }
    const spec = { size: 1, backend, cluster: { version: 'v1.35.2' }, ...more }
    return host(
      ['apply', '-f', '-'],
      JSON.stringify({ apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterPool', metadata: { name }, spec }),
    )
  }

  async function leaseFrom(name: string, embedded: object, more: object = {}) {
    await applyPool(name, embedded, more)
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', name)
    const guest = (...args: string[]) => kubectl(kubeconfigPath, args, { env: kobe.env })
    const event = (reason: string) =>
      eventually(
        `an Event ${reason}`,
        150_000,
        async () => (await guest('get', 'events', `--field-selector=reason=${reason}`)) || undefined,
      )
    return { guest, event }
  }

  test('are simulated by default, and say so', async () => {
    const { guest } = await leaseFrom('plain', {})
    await guest('create', 'deployment', 'web', '--image=web')
    await guest('rollout', 'status', 'deployment/web')
    expect(await guest('get', 'nodes')).toMatch(/simulated-1 +Ready .* v1\.35\.2/)
    expect(await guest('get', 'events')).not.toContain('FailedScheduling')
    await guest('wait', 'pods', '--all', '--for=condition=Simulated')
    expect(await guest('logs', 'deployment/web')).toContain('is simulated')
    await expect(guest('exec', 'deployment/web', '--', 'true')).rejects.toThrow('is simulated')
  })

  test('get an Event that explains why nothing happens under `none`', async () => {
    const { guest, event } = await leaseFrom('bare', { workloads: 'none' })
    await guest('create', 'deployment', 'web', '--image=web')
    expect(await event('WorkloadsDisabled')).toMatch(/deployment\/web .*spec.backend.embedded.workloads/)
    expect(await guest('get', 'nodes,storageclasses,endpointslices,replicasets,pods')).toBe('')
  })

  test('roll a pool when they change, not when the default is spelled out', async () => {
    const hashes: string[] = []
    for (const embedded of [{}, { workloads: 'simulated', nodes: 1 }, { workloads: 'none' }, { nodes: 2 }]) {
      await applyPool('hashed', embedded, { size: 0 })
      const observed = `--for=jsonpath={.status.observedGeneration}=${hashes.length + 1}`
      hashes.push(await host(['wait', 'clusterpool/hashed', observed, '-o', 'jsonpath={.status.currentSpecHash}']))
    }
    expect(hashes.map((hash) => hashes.indexOf(hash))).toEqual([0, 0, 2, 3])
  })

  test('pass readiness gates, on as many nodes as asked for, and go on after a restart', async () => {
    const readinessGates = [{ type: 'NodesReady', count: 3 }, { type: 'SchedulingProbe' }, { type: 'InClusterToken' }]
    const { guest } = await leaseFrom('gated', { isolation: 'process', nodes: 3 }, { readinessGates })
    await guest('create', 'deployment', 'web', '--image=web')
    running.child.kill('SIGINT')
    await running.exited
    running = await kobe.up(['--no-pool'])
    await eventually('the member is back', 60_000, () => guest('scale', 'deployment/web', '--replicas=3'))
    await guest('rollout', 'status', 'deployment/web')
    const nodes = await guest('get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}')
    expect(nodes.split(' ').sort()).toEqual(['simulated-1', 'simulated-2', 'simulated-3'])
  })

  test('stop at the limit of pods, with an Event', async () => {
    const { guest, event } = await leaseFrom('flood', { isolation: 'process', storage: 'memory' })
    await guest('create', 'deployment', 'web', '--image=web', '--replicas=2000000000')
    expect(await event('FailedCreate')).toContain('no more pods once the cluster has 1000')
    expect((await guest('get', 'pods', '-o', 'name')).trim().split('\n')).toHaveLength(1000)
  })
})
