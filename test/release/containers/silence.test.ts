/** What a job is told about a NetworkPolicy that nothing enforces, archives that do not load, and a full disk of the engine. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type EngineWorld, startEngineWorld } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'

const DENY = (name: string) =>
  `echo '{"apiVersion":"networking.k8s.io/v1","kind":"NetworkPolicy","metadata":{"name":"${name}"},"spec":{"podSelector":{}}}' | kubectl create -f -`
/** This pod has the rights of a policy engine, which is all that Kobe can know of one. */
const ENGINE = `kubectl create clusterrolebinding engine --clusterrole view --serviceaccount default:default
  kubectl run engine --image shop:dev --privileged --overrides '{"spec":{"hostNetwork":true}}' --override-type strategic
  kubectl wait pod/engine --for condition=Ready --timeout 90s`

describe.runIf(needs('docker'))('under docker', () => {
  let world: EngineWorld
  beforeAll(async () => {
    world = await startEngineWorld('docker')
    await world.build('shop:dev', 'shop')
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  describe.each(['--containers', '--kubernetes default'])(
    'with %s and without enforcement, a NetworkPolicy',
    (option) => {
      const job = (script: string) => {
        world.write('job.sh', script)
        return world.attempt(
          `kobe with-lease --local ${option} --ignore-network-policies --load shop:dev --fail-on-no-effect -- sh -e job.sh`,
        )
      }

      test('is warned of at once, and fails the job', async () => {
        const { code, stderr } = await job(DENY('deny'))
        expect(stderr).toMatch(/^Warning: nothing enforces.*^kobe: error: NoEffect: .*NetworkPolicy default.deny/ms)
        expect(code).toBe(1)
      })

      test('passes once the job has installed a policy engine', async () => {
        const quiet = `${DENY('later')} --dry-run=server --warnings-as-errors`
        const { code, stderr } = await job(`${DENY('early')}\n${ENGINE}\nuntil ${quiet}; do :; done`)
        expect(stderr.replace(/\s+/g, ' ')).toContain('assumes that the pod default/engine has')
        expect([code, stderr]).toEqual([0, expect.not.stringContaining('NoEffect')])
      })
    },
  )

  test('kobe load takes several archives, refuses joined ones, and names the remedy for a worker that is off', async () => {
    for (const name of ['a', 'b']) await world.build(`${name}:1`, name)
    world.write(
      'job.sh',
      `kobe load $KOBE_LEASE_ID a.tar b.tar.gz; kobe load $KOBE_LEASE_ID joined.tar; echo joined $?
      kobe node power stop worker-1; kobe load $KOBE_LEASE_ID a.tar; echo off $?`,
    )
    const output =
      await world.sh(`docker save a:1 > a.tar; docker save b:1 | gzip > b.tar.gz; cat a.tar a.tar > joined.tar
      kobe with-lease --local --kubernetes default --nodes 2 -- sh job.sh 2>&1`)
    expect(output).toMatch(/a:1 loaded on 2 nodes\n\S+b:1 loaded on 2 nodes/)
    expect(output).toMatch(/data after the end of the archive.*^joined 2$/ms)
    expect(output).toMatch(/fix: .*`kobe node power start worker-1`.*\noff [1-9]/)
  })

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
