/** Snapshots with the real Velero, its plugin and MinIO. The two backends run side by side, and each test continues the one before. */
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, type TestContext, test } from 'vitest'
import type { ClusterInstance } from '../../../../src/api/v1alpha1/cluster-instance.ts'
import { Label } from '../../../../src/api/v1alpha1/labels.ts'
import { K3S_TEST_MS } from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'
import { say } from '../../../support/say.ts'
import { addons, BOOTSTRAP_CONFIGS, poolOf } from './template.ts'
import { KEYS, startVeleroWorld, type VeleroWorld } from './world.ts'

let world: VeleroWorld

const nameOf = ({ metadata }: ClusterInstance): string => metadata.name
const restored = (pool: string) => world.members(pool, 'Ready').filter(({ status }) => status?.restore)
const snapshotOf = async (pool: string) => (await world.pool(pool)).status?.snapshot

/** Waits for the condition, and gives up at once if the pool counts more failures than `failures`. */
function until(pool: string, what: string, condition: () => boolean, failures = 0): Promise<void> {
  return world.until(`${pool}: ${what}`, async () => {
    const status = await snapshotOf(pool)
    if ((status?.failures ?? 0) > failures) throw new Error(status?.lastFailure)
    return condition()
  })
}

/** Waits until the pool has one golden member, which holds its snapshot. */
async function golden(pool: string, failures = 0): Promise<ClusterInstance> {
  const goldens = () => world.members(pool).filter(({ status }) => status?.golden)
  const isSaved = ({ status }: ClusterInstance) => status?.phase === 'Snapshot' && !status.provisioned
  await until(pool, 'one snapshot exists', () => goldens().length === 1 && goldens().every(isSaved), failures)
  return goldens()[0]!
}

const folderOf = ({ metadata }: ClusterInstance): string => `host/plugins/kobe/${metadata.uid}`
const archiveOf = (saved: ClusterInstance, name = `gold-${nameOf(saved)}`): string =>
  `${folderOf(saved)}/backups/${name}/${name}.tar.gz`

/** Deletes the Ready member, and waits until its successor has failed to be restored and a fresh one is Ready. */
async function replaceMember(pool: string, failures: number): Promise<string | undefined> {
  const [member] = await world.ready(pool)
  await world.host('delete', `clusterinstance/${nameOf(member!)}`, '--wait=false')
  await world.until(`${pool} counts the failure`, async () => ((await snapshotOf(pool))?.failures ?? 0) >= failures)
  const cause = (await snapshotOf(pool))?.lastFailure
  const isFresh = ({ metadata, status }: ClusterInstance) => metadata.uid !== member?.metadata.uid && !status?.restore
  await world.until(`${pool} has a fresh member`, () => world.members(pool, 'Ready').some(isFresh))
  return cause
}

const VELERO_STAGES = ["Velero's pod", 'Velero checks the bucket', 'Velero reports', 'waiting for Pod']
const STAGES = [
  'Recycling golden',
  ...VELERO_STAGES.map((stage) => `saving the snapshot: .*${stage}`),
  'Snapshot golden',
  ...[...VELERO_STAGES, "removing Velero's CRDs"].map((stage) => `restoring from .*${stage}`),
  'member restored from',
]

/** A kill that is meant for one pool could hide a stage of the other, so they take turns. */
let turn: Promise<unknown> = Promise.resolve()

/** Kills the operator when a member of the pool first reaches each stage. Returns the stages that were not reached. */
async function killAtEachStage(pool: string, change: () => Promise<void>): Promise<string[]> {
  const ahead = new Set(STAGES)
  let restarts: Promise<unknown> = Promise.resolve()
  const stop = world.instances.on(({ object: { spec, status } }) => {
    if (spec.poolRef?.name !== pool) return
    const state = `${status?.phase} ${status?.golden ? 'golden' : 'member'} ${status?.message}`
    const stage = [...ahead].find((pattern) => new RegExp(pattern).test(state))
    if (stage !== undefined && ahead.delete(stage)) restarts = restarts.then(() => world.crashOperator())
  })
  try {
    await change()
  } finally {
    stop()
    await restarts
  }
  return [...ahead]
}

describe.runIf(needs('kubectl', 'k3s', 'control-plane-images', 'image', 'velero'))(
  'Velero',
  { timeout: 2 * K3S_TEST_MS },
  () => {
    beforeAll(async () => {
      world = await startVeleroWorld()
      await world.apply(...BOOTSTRAP_CONFIGS)
    }, K3S_TEST_MS)
    afterAll(() => world?.dispose(), K3S_TEST_MS)

    describe.concurrent.each(['vkobe', 'k3s'])('%s', (pool) => {
      let hasFailed = false
      const step = (title: string, run: (expect: TestContext['expect']['soft']) => Promise<void>) =>
        test(title, { concurrent: false }, async ({ expect, onTestFailed }) => {
          if (hasFailed) throw new Error('this test continues one that has failed')
          onTestFailed(() => world.report())
          // Only an error leaves the pool in a state from which the next test cannot go on.
          hasFailed = true
          await run(expect.soft)
          hasFailed = false
        })

      step('a Job of 60 s runs once, and later members are Ready without it', async (expect) => {
        await world.makeLocation(pool)
        await world.apply(poolOf(pool, 2))
        const saved = await golden(pool)
        await until(pool, 'two members are restored', () => restored(pool).length === 2)

        const jobs = (await world.host('get', 'jobs', `-l=${Label.bootstrap}=slow`, '-o=name')).split('\n')
        expect(jobs.filter((job) => job.includes(pool))).toEqual([`job.batch/${nameOf(saved)}-bootstrap-slow`])
        const results = new Set<string>()
        for (const member of restored(pool)) {
          const guest = await world.guest(nameOf(member))
          results.add(await guest('-n=app', 'get', 'configmap/result', '-o=jsonpath={.data.run}'))
          await guest('-n=app', 'get', 'widget/first', 'service/web')
          await guest('get', 'validatingwebhookconfiguration/widgets')
          expect(await guest('get', 'namespace/default', '-o=jsonpath={.metadata.labels.team}')).toBe('a')
          const automount = ['-n=default', 'get', 'sa/default', '-o=jsonpath={.automountServiceAccountToken}']
          expect(await guest(...automount)).toBe('false')
          const volume = await guest('-n=app', 'get', 'pvc/data', '-o=jsonpath={.spec.volumeName}')
          expect(volume).toBe(pool === 'vkobe' ? '' : 'of-the-golden-member')
        }
        expect([...results].join()).toMatch(/^[-0-9a-f]{36}$/)
        const selector = `--field-selector=involvedObject.name=${pool},reason=SetupWarning`
        const warnings = await world.host('get', 'events', selector, '-o=jsonpath={.items[*].message}')
        expect(warnings.match(/\([^)]*\): snapshots leave/g)).toEqual(['(Lease app/lost): snapshots leave'])
        const { freshMillis, restoredMillis } = (await snapshotOf(pool)) ?? {}
        expect(freshMillis).toBeGreaterThan(60_000)
        expect(restoredMillis).toBeGreaterThan(0)
        say(`${pool}: a fresh member took ${freshMillis} ms, and a restored one ${restoredMillis} ms`)
      })

      step('two members share no identity and no generated Secret', async (expect) => {
        const guests = await Promise.all(restored(pool).map((member) => world.guest(nameOf(member))))
        const values = (namespace: string, name: string, path: string) =>
          Promise.all(guests.map((guest) => guest(`-n=${namespace}`, 'get', name, `-o=jsonpath={${path}}`)))
        const own = [
          ['default', 'namespace/kube-system', '.metadata.uid'],
          ['app', 'configmap/kube-root-ca.crt', '.data.ca\\.crt'],
          ['kube-system', 'configmap/extension-apiserver-authentication', '.data.client-ca-file'],
          ['app', 'secret/token', '.data.token'],
          ['app', 'secret/generated', '.data.key'],
          ['app', 'secret/filled', '.data.key'],
        ] as const
        for (const [namespace, name, path] of own) {
          const [first = '', second = ''] = await values(namespace, name, path)
          expect([first, second], name).not.toContain('')
          expect(first, name).not.toBe(second)
          expect(first.split('BEGIN CERTIFICATE').length, name).toBeLessThanOrEqual(2)
        }
        expect((await values('app', 'secret/declared', '.data.licence')).map(atob)).toEqual(
          guests.map(() => 'the same for all'),
        )
      })

      step(
        "nothing of Velero stays in a member, and the backup has no Secret and nothing of the cluster's own",
        async (expect) => {
          const saved = await golden(pool)
          const guest = await world.guest(nameOf(restored(pool)[0]!))
          const kinds = 'crds,clusterrolebindings,serviceaccounts,deployments,replicasets,configmaps,secrets'
          expect(await guest('get', kinds, '-A', '-o=name')).not.toContain('velero')
          expect(await world.helpersOf(pool)).toEqual([`kobe-snapshot-${saved.metadata.uid}`])
          expect((await world.files(pool)).filter((file) => !file.startsWith(`${folderOf(saved)}/backups/`))).toEqual(
            [],
          )

          const { Body } = await world.s3.getObject({ Bucket: pool, Key: archiveOf(saved) })
          const archive = gunzipSync(await Body!.transformToByteArray()).toString()
          expect(archive).toContain('resources/deployments.apps/namespaces/app/web.json')
          const unwanted =
            /resources\/(secrets|nodes|pods|[a-z]+\.velero\.io)\/|\/kube-dns\.json|BEGIN CERTIFICATE|\/synced":"true"/
          expect(archive.match(unwanted)?.[0]).toBeUndefined()
          expect(archive.includes(KEYS.secretAccessKey)).toBe(false)
        },
      )

      step(
        'a changed addon makes a new backup and removes the old, though the operator is killed at each stage',
        async (expect) => {
          const old = await golden(pool)
          await world.patchPool(pool, { size: 0 })
          await world.host('delete', 'clusterinstances', ...restored(pool).map(nameOf), '--ignore-not-found')
          const isNew = ({ status }: ClusterInstance) => status?.restore?.from.uid !== old.metadata.uid
          const mine = turn.then(() =>
            killAtEachStage(pool, async () => {
              await world.patchPool(pool, { size: 1, addons: addons(0) })
              await until(pool, 'a new snapshot is saved', () =>
                world.members(pool, 'Snapshot').some(({ metadata }) => metadata.uid !== old.metadata.uid),
              )
              await until(pool, 'a member is restored from it', () => restored(pool).some(isNew))
            }),
          )
          turn = Promise.allSettled([mine])
          expect(await mine).toEqual([])

          const saved = await golden(pool)
          const guest = await world.guest(nameOf(restored(pool)[0]!))
          expect(await guest('-n=app', 'get', 'configmap/settings', '-o=jsonpath={.data.seconds}')).toBe('0')
          expect(await guest('get', 'crds,clusterrolebindings', '-o=name')).not.toContain('velero')
          const files = await world.files(pool)
          expect(files).toContain(archiveOf(saved))
          expect(files.filter((file) => !file.startsWith(`${folderOf(saved)}/backups/`))).toEqual([])
          expect(await world.helpersOf(pool)).toEqual([`kobe-snapshot-${saved.metadata.uid}`])
        },
      )

      step(
        "a damaged backup ends in a fresh member and a new backup, and the pool shows Velero's error",
        async (expect) => {
          const damaged = await golden(pool)
          await world.s3.putObject({ Bucket: pool, Key: archiveOf(damaged), Body: 'this is not an archive' })
          expect(await replaceMember(pool, 1)).toMatch(/cannot restore .*Velero reports \w+: .*gzip: invalid header/)
          await world.until('it is removed', () => !world.members(pool).map(nameOf).includes(nameOf(damaged)))
          const saved = await golden(pool, 1)
          expect((await world.files(pool)).filter((file) => !file.startsWith(folderOf(saved)))).toEqual([])
        },
      )

      step('a bucket that is gone ends in a fresh member, and the pool shows the cause', async (expect) => {
        await world.patchPool(pool, { snapshot: { refreshOn: 'Manual' } })
        for (const Key of await world.files(pool)) await world.s3.deleteObject({ Bucket: pool, Key })
        await world.s3.deleteBucket({ Bucket: pool })
        expect(await replaceMember(pool, 2)).toMatch(/cannot restore .*Velero reports Unavailable: .*NoSuchBucket/)
        expect((await snapshotOf(pool))?.message).toMatch(/^members are made from scratch .*bucket does not exist/)
        await world.until('only the fresh member is left', () => world.members(pool).length === 1)
        expect(await world.helpersOf(pool)).toEqual([])
      })

      step('a deleted pool leaves nothing behind, and no key was logged', async (expect) => {
        await world.host('delete', `clusterpool/${pool}`)
        expect(await world.helpersOf(pool)).toEqual([])
        await world.until('its objects are gone', async () => {
          const names = await world.host('get', 'secrets,pods,jobs,statefulsets,services', '-o=name')
          return !names.includes(`pool-${pool}-`)
        })
        expect(world.operatorLog()).not.toContain(KEYS.secretAccessKey)
        expect(world.operatorLog()).not.toContain("cannot clean up in Velero's namespace")
      })
    })
  },
)
