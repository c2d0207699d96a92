/** Teams share the pool of the guide, through the real CLI. */
import { copyFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterLease } from '../../../../src/api/v1alpha1/cluster-lease.ts'
import { needs } from '../../../support/needs.ts'
import { KUBECTL, kubectl, start, until } from '../../../support/run.ts'
import { startTeamsWorld } from './world.ts'

const PAYMENTS = ['cart', 'fraud', 'invoices', 'ledger', 'refunds', 'shop']
const POLL = { timeout: 60_000 }

const isBound = ({ status }: ClusterLease) => status?.phase === 'Bound'
const ofPayments = ({ spec }: ClusterLease) => spec.requester.team === 'payments'

function sumByTeam(entries: Iterable<readonly [team: string, seconds: number]>): Record<string, number> {
  const sums: Record<string, number> = {}
  for (const [team, seconds] of entries) sums[team] = (sums[team] ?? 0) + seconds
  return sums
}

const countedIn = (metrics: string) =>
  [...metrics.matchAll(/^kobe_lease_seconds_total{profile="shared",team="(.*)"} (\d+)$/gm)].map(
    ([, team, seconds]) => [team!, Number(seconds)] as const,
  )

test.runIf(needs('kubectl'))(
  'a team that asks for 30 clusters keeps nobody waiting, a release goes first, and the hours add up across a restart',
  { timeout: 300_000 },
  async () => {
    await using world = await startTeamsWorld()
    const admin = await world.person('ada', 'platform')
    await Promise.all(
      PAYMENTS.map(async (name) => {
        const job = await world.job(name)
        for (let count = 0; count < 5; count += 1) await job.json('lease', 'shared', '--no-wait')
      }),
    )
    const waitsFor = async () =>
      (await admin.json('list', '--team', 'payments'))
        .map(({ phase, reason }: Record<string, string>) => reason ?? phase)
        .sort()
    await expect.poll(waitsFor, POLL).toEqual([...Array(4).fill('Bound'), ...Array(26).fill('TeamLimit')])
    const holding = async () =>
      (await world.leases())
        .filter(ofPayments)
        .filter(isBound)
        .map(({ metadata }) => metadata.name)
    const first = await holding()
    expect((await admin.cli('list', '-A')).stdout).toMatch(/Pending \(#\d+, team limit\) .* payments +my-org\/shop/)
    const waiting = (await world.leases()).find((lease) => !isBound(lease))!.metadata.name
    expect((await admin.cli('explain', 'lease', waiting)).stdout).toMatch(
      /TeamLimit: team payments may hold 4 .*Team +payments/s,
    )
    expect(await world.metrics()).toMatch(/^kobe_lease_oldest_pending_age_seconds{profile="shared"} [\d.]*[1-9]/m)

    // The team's people share its limit, and another team gets the two clusters that are left.
    expect(
      (await (await world.person('pat', 'payments')).cli('lease', 'shared', '--wait-timeout=2s')).stderr,
    ).toContain('TeamLimit')
    const search = await world.job('search')
    const { kubeconfigPath } = await search.json('lease', 'shared', '--wait-timeout=30s')
    expect(await kubectl(kubeconfigPath, ['get', 'namespace/default', '-o=name'])).toContain('default')
    await search.json('lease', 'shared', '--wait-timeout=30s')
    expect(await holding()).toEqual(first)

    const older = (await search.json('lease', 'shared', '--no-wait')).id
    const release = (await world.job('shop', { ref_type: 'tag' })).start('lease', 'shared')
    const releaseId = await world.queued(release)
    await admin.json('release', first[0]!)
    expect(await release.exited).toBe(0)
    expect([await holding(), (await admin.json('explain', 'lease', releaseId)).phase]).toEqual([
      first.slice(1),
      'Bound',
    ])
    expect((await search.json('explain', 'lease', older)).phase).toBe('Pending')

    const beforeRestart = countedIn(await world.metrics())
    await world.kill()
    await world.start()
    // Leases that an administrator ends stay readable, with their own times.
    await admin.json('purge', '--identity', 'my-org/search', '--yes')
    await admin.json('release', releaseId)
    await expect.poll(holding, POLL).toHaveLength(4)
    await admin.json('purge', '--team', 'payments', '--reason', 'enough', '--yes')
    const ended = await world.leases()
    expect(ended.map(({ status }) => status?.phase)).toEqual(Array(35).fill('Released'))
    const own = sumByTeam(
      ended.map(({ spec, status }) => {
        const { endedAt = '', boundAt = endedAt } = status!
        return [spec.requester.team!, (Date.parse(endedAt) - Date.parse(boundAt)) / 1000]
      }),
    )
    expect(Math.min(own['payments']!, own['my-org/search']!)).toBeGreaterThan(0)
    const audited = () => sumByTeam(world.audit('lease.ended').map(({ team, heldSeconds }) => [team, heldSeconds]))
    await expect.poll(audited, POLL).toEqual(own)
    expect(sumByTeam([...beforeRestart, ...countedIn(await world.metrics())])).toEqual(own)
    const hoursFor = async (caller: typeof search): Promise<object> =>
      sumByTeam(
        (await caller.json('pool', 'usage', 'shared', '--by', 'team')).teams.map(({ team, heldSeconds }: never) => [
          team,
          heldSeconds,
        ]),
      )
    expect([await hoursFor(admin), await hoursFor(search)]).toEqual([own, { 'my-org/search': own['my-org/search'] }])
    expect((await admin.cli('pool', 'usage', 'shared', '--csv')).stdout).toMatch(
      /^team,held_hours,idle_hours\n(.*\n)*payments,0\.\d{4},/,
    )
    const record = `kobe-usage-${await world.host('get clusterpool shared -o jsonpath={.metadata.uid}')}`
    const damaged = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: record },
      binaryData: { 'v1.json.gz': 'AAAA' },
    }
    await world.host('apply --server-side --force-conflicts -f -', JSON.stringify(damaged))
    expect((await admin.cli('pool', 'usage', 'shared')).stderr).toMatch(/found the earlier\s+one damaged/)
  },
)

test.runIf(needs('kubectl'))(
  'a replaced token ends an open watch, and the cluster stays',
  { timeout: 120_000 },
  async () => {
    await using world = await startTeamsWorld({ size: 1, maxClusters: 1 })
    const holder = await world.person('pat', 'payments')
    const { id, kubeconfigPath } = await holder.json('lease', 'shared')
    const leaked = `${world.kobe.dir}/leaked.yaml`
    copyFileSync(kubeconfigPath, leaked)
    await kubectl(leaked, ['create', 'configmap', 'work'])
    const watch = start(KUBECTL, ['--kubeconfig', leaked, 'get', 'configmaps', '--watch'], { env: world.kobe.env })
    onTestFinished(() => {
      watch.child.kill()
    })
    await until('the list is printed', () => watch.output().includes('work'))
    await kubectl(leaked, ['create', 'configmap', 'later'])
    await until('the watch is open', () => watch.output().includes('later'))

    expect(await holder.json('replace-token')).toEqual({ leaseId: id, updatedKubeconfigs: [kubeconfigPath] })
    await watch.exited
    await expect(kubectl(leaked, ['get', 'configmap/work'])).rejects.toThrow('You must be logged in')
    expect(await kubectl(kubeconfigPath, ['get', 'configmap/work', '-o=name'])).toContain('work')

    const byAdmin = await (await world.person('ada', 'platform')).cli('replace-token', id)
    expect(byAdmin).toMatchObject({ code: 0, stderr: expect.stringContaining(`kobe wait lease ${id} --kubeconfig`) })
    await expect(kubectl(kubeconfigPath, ['get', 'configmap/work'])).rejects.toThrow('You must be logged in')
    await holder.json('wait', 'lease', id, '--kubeconfig', kubeconfigPath)
    expect(await kubectl(kubeconfigPath, ['get', 'configmap/work', '-o=name'])).toContain('work')
    await expect
      .poll(() => world.audit('lease.replace-token'), POLL)
      .toMatchObject([
        { lease: id, identity: 'pat@example.com' },
        { lease: id, identity: 'ada@example.com', requester: 'people/pat@example.com' },
      ])
  },
)
