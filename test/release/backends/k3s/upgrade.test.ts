/** `cluster.version` changes on a pool of four k3s members, one of them leased. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { API_ONLY, K3S_TEST_MS, type K3sWorld, k3sImage, startK3sWorld } from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'

describe.runIf(needs('kubectl', 'k3s'))('a k3s pool whose version changes', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  beforeAll(async () => {
    world = await startK3sWorld()
    await world.makePool('roll', { ...API_ONLY, size: 4, upgradePolicy: { maxRecycling: 1, maxSurge: 1 } })
    await world.ready('roll', 4)
  }, K3S_TEST_MS)
  afterAll(() => world?.dispose(), K3S_TEST_MS)

  const uids = () =>
    world
      .members('roll')
      .map(({ metadata }) => metadata.uid)
      .sort()
  const tags = async () => {
    const images = await world.host('get', 'pods', '-o=jsonpath={.items[*].spec.containers[0].image}')
    return images
      .split(' ')
      .map((image) => image.split(':')[1]?.replace('-', '+'))
      .sort()
  }

  test('loses no member to a bad version, which is rolled back', async () => {
    const before = uids()
    const { version } = (await world.pool('roll')).spec.cluster
    await world.patchPool('roll', { cluster: { version: 'v1.34.99+k3s1' } })
    await world.until('the pool names the image', async () =>
      /cannot pull image \S+v1.34.99-k3s1/.test(JSON.stringify((await world.pool('roll')).status)),
    )
    await world.patchPool('roll', { cluster: { version } })
    await world.until('the bad member is gone', () => uids().length === 4)
    expect(uids()).toEqual(before)
    expect(await tags()).toEqual(Array(4).fill(version))
  })

  test('is replaced one at a time, never below the floor, and the leased member after its release', async () => {
    const [from, to] = k3sImage().versions
    const lease = await world.lease('roll')
    await world.until('the watch has seen the lease', () => world.members('roll', 'Leased').length === 1)
    world.history.floor('roll', 3)
    let mostRecycling = 0
    world.instances.on(() => {
      mostRecycling = Math.max(
        mostRecycling,
        world
          .members('roll', 'Recycling')
          .filter(({ status }) => status?.conditions?.some(({ reason }) => reason === 'DriftedReady')).length,
      )
    })
    await world.patchPool('roll', { cluster: { version: to }, upgradePolicy: { minReadyDuringUpgrade: 3 } })
    await lease.kubectl(['create', 'namespace', 'mine'])
    await world.until('four new members are Ready beside the leased one', () => {
      const fresh = world.members('roll', 'Ready').filter(({ status }) => status?.createdWith?.cluster?.version === to)
      return fresh.length === 4 && uids().length === 5
    })
    expect(await tags()).toEqual([from, to, to, to, to])
    expect({ mostRecycling, lowestReady: world.history.lowestReady('roll') }).toEqual({
      mostRecycling: 1,
      lowestReady: 3,
    })
    await lease.kubectl(['get', 'namespace', 'mine'])

    await world.kobe.cliOk('release', lease.id)
    await world.until('the leased member is gone', () => uids().length === 4)
    expect(await tags()).toEqual([to, to, to, to])
    expect(world.history.violations).toEqual([])
  })
})
