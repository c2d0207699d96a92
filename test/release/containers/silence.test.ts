/** What a job is told about a full disk of the engine, and about a NetworkPolicy that nothing enforces. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type EngineWorld, startEngineWorld } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('docker'))('under docker', () => {
  let world: EngineWorld
  beforeAll(async () => {
    world = await startEngineWorld('docker')
    await world.build('shop:dev', 'shop')
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test("a disk that is too small for etcd is named in the first line, with a cluster's need", async () => {
    const { code, stderr } = await world.attempt(`volumes=$(docker info --format '{{.DockerRootDir}}')/volumes
      mount -t tmpfs -o size=60m tmpfs $volumes; trap 'umount $volumes' EXIT
      kobe with-lease --local --kubernetes default -- true`)
    expect(stderr).toMatch(
      /^kobe: the disk of the container engine is full\n +why: .*needs about 300 MiB.*\n +fix: free/m,
    )
    expect([code, await world.sh('docker ps --all --quiet')]).toEqual([125, ''])
  })
})
