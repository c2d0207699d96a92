/** `cs` scales, upgrades, stops and starts an ExternalManaged cluster through Kobe. All of its nodes are simulated. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { needs } from '../../../support/needs.ts'
import { KUBECTL, ROOT } from '../../../support/run.ts'
import { type CloudStackWorld, PATIENCE_MS, startWorld } from './world.ts'

describe.runIf(needs('kubectl', 'kubernetes', 'cs'))('an ExternalManaged cluster', { timeout: 300_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: CloudStackWorld
  beforeAll(async () => {
    world = await startWorld(cleanup, 'ExternalManaged')
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  test('the example manifest is valid', async () => {
    const example = join(ROOT, 'examples/managed-cluster-cloudstack.yaml')
    expect(await world.host('create', '--dry-run=server', '-f', example)).toContain('created')
  })

  test('it scales up with the stored settings, and down by VM ID', async () => {
    const scale = (params: string) => world.cs(`scaleKubernetesCluster id=prod ${params}`)
    expect(await scale('size=4')).toMatchObject({ errorcode: 432 })
    await world.host('create', 'secret', 'generic', 'join', '--from-literal=user-data=join {{kobe.version}}')
    await world.configure({ newMachines: { userDataSecretRef: { name: 'join' } } })
    await world.cs('updateKubernetesCluster id=prod nodeofferings[0].node=worker nodeofferings[0].offering=large')
    const { virtualmachines } = await scale('size=4')
    const added = world.cluster.vms[8]!
    expect(added).toMatchObject({ offering: 'large', template: 'v1', userData: 'join v1.34.1' })
    const { id } = virtualmachines.find(({ name }: { name: string }) => name === 'node3')
    expect(await scale('nodeids=none')).toMatchObject({
      errorcode: 431,
      errortext: expect.stringMatching(/^nodeids: /),
    })
    expect(await scale(`nodeids=${id},${added.id},node2`)).toMatchObject({ size: 1, state: 'Running' })
    expect(world.cloud.vms.size).toBe(6)
    expect(world.cluster.vms).toHaveLength(6)
    expect(await scale('nodeofferings[0].node=worker nodeofferings[0].offering=medium')).toMatchObject({
      cpunumber: '7',
    })
  })

  test('a rotation that CloudStack would not complete is refused before the first drain, with what to change', async () => {
    const kobe = async (line: string) => {
      const { code, stdout, stderr } = await world.kobe.cli(...line.split(' '))
      return { code, output: stdout + stderr }
    }
    const rotate = 'node rotate prod --group worker --image v2 --max-surge 0 --allow-last-worker'
    world.cloud.isAdmin = false
    world.cloud.requests.length = 0
    onTestFinished(() => {
      world.cloud.isAdmin = true
    })
    const refusal = expect.stringContaining('newMachines.expunge')
    expect(await kobe('node plan prod')).toEqual({ code: 0, output: refusal })
    expect(await kobe(`${rotate} --dry-run`)).toEqual({ code: 11, output: refusal })
    expect(await kobe(rotate)).toEqual({ code: expect.not.toBeOneOf([0]), output: refusal })
    expect(world.cloud.requests.filter((request) => !/^(list|query)/.test(request))).toEqual([])
    expect(await world.cordoned()).toEqual([])
  })

  test('it upgrades over SSH, the cluster step first', async () => {
    const script = `node=$(cat hostname); echo "$node $0" >>../upgrades; [ "$0" = cluster ] ||
      '${KUBECTL}' --kubeconfig ../kubeconfig patch node "$node" --subresource=status -p "status: {nodeInfo: {kubeletVersion: $1}}"`
    await world.configure({ ssh: { upgradeCommand: ['sh', '-c', script] } })
    const upgrade = (version: string) => world.cs(`upgradeKubernetesCluster id=prod kubernetesversionid=${version}`)
    expect((await upgrade('1.36.0')).errortext).toMatch(/^kubernetesversionid: /)
    expect(await upgrade('1.34.10')).toMatchObject({ state: 'Running', kubernetesversionname: 'v1.34.10' })
    expect(readFileSync(join(world.guests.dir, 'upgrades'), 'utf8').trim().split('\n')).toEqual([
      'prod-control-1a cluster',
      'prod-control-1a node',
      'prod-control-2b node',
      'node1 node',
    ])
  })

  test('it stops and starts; while stopped, it refuses a rollout', async () => {
    for (let round = 0; round < 2; round += 1)
      expect(await world.cs('stopKubernetesCluster id=prod')).toEqual({ success: true })
    expect(new Set(world.cluster.vms.map(({ state }) => state))).toEqual(new Set(['Stopped']))
    expect((await world.cs('updateKubernetesCluster id=prod rollout=true')).errortext).toMatch(/^rollout: .*Stopped/)
    expect(await world.cs('startKubernetesCluster id=prod')).toMatchObject({ state: 'Running' })
  })
})
