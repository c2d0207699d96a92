/** Teams share the pool of the guide fairly, and no cluster is held for nobody, through the real CLI. */
import { describe, expect, test } from 'vitest'
import { needs } from '../../../support/needs.ts'
import { kubectl } from '../../../support/run.ts'
import { startTeamsWorld } from './world.ts'

const POLL = { timeout: 60_000 }

describe.runIf(needs('kubectl'))('a shared pool', { timeout: 300_000 }, () => {
  test('gives the next cluster to the team that holds the fewest', async () => {
    await using world = await startTeamsWorld({ size: 3, maxClusters: 3 })
    const [long, short] = [await world.job('long'), await world.job('short')]
    for (const _ of [1, 2]) await long.json('lease', 'shared')
    const last = await short.json('lease', 'shared')
    const [asked, later] = [
      await long.json('lease', 'shared', '--no-wait'),
      await short.json('lease', 'shared', '--no-wait'),
    ]
    await short.json('release', last.id)
    await short.json('wait', 'lease', later.id)
    expect((await long.json('explain', 'lease', asked.id)).phase).toBe('Pending')
  })

  test("serves a release job of a team at its limit, and lets the team's people see who holds its clusters", async () => {
    await using world = await startTeamsWorld()
    const [cart, pat] = [await world.job('cart'), await world.person('pat', 'payments')]
    const held: string[] = []
    for (const _ of [1, 2, 3, 4]) held.push((await cart.json('lease', 'shared')).id)
    const foreign = await (await world.job('search')).json('lease', 'shared')
    await (await world.job('shop', { ref_type: 'tag' })).json('lease', 'shared', '--wait-timeout=30s')

    const waiting = await pat.cli('lease', 'shared', '--wait-timeout=3s')
    expect([waiting.code, waiting.stderr.replace(/\s+/g, ' ')]).toEqual([
      5,
      expect.stringMatching(/it waits for lease-\w+ \(my-org\/cart\)/),
    ])
    expect((await (await world.job('shop')).cli('lease', 'shared', '--wait-timeout=3s')).stderr).not.toContain(
      'my-org/cart',
    )
    const listed = (await pat.json('list', '--all-users')).map(({ id }: { id: string }) => id)
    expect([held.every((id) => listed.includes(id)), listed.includes(foreign.id)]).toEqual([true, false])
    expect((await pat.cli('release', foreign.id)).stdout).not.toContain(`${foreign.id} released`)

    expect(waiting.stderr.replace(/\s+/g, ' ')).toContain('within ten minutes')
    for (const command of [
      ['list', '--team=search'],
      ['purge', '--yes', '--team=search'],
      ['purge', '--yes', '--identity=my-org/search'],
    ])
      expect(await pat.cli(...command)).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('you may view only the leases of team payments'),
      })

    // The request that pat has left behind gets a cluster, which Kobe takes back unless somebody fetches it.
    for (const id of held.slice(0, 2)) await pat.json('release', id, '--reason', 'my turn')
    const left = async () => (await world.leases()).find(({ spec }) => spec.requester.identity === 'pat@example.com')!
    await expect.poll(async () => (await left()).status?.phase, POLL).toBe('Bound')
    const { metadata, status } = await left()
    const { upcoming: moments } = await (await world.person('ada', 'platform')).json('explain', 'lease', metadata.name)
    const ends = moments.find(({ message }: { message: string }) => message.includes('unless its client collects it'))
    expect(Math.round((Date.parse(ends.at) - Date.parse(status!.boundAt!)) / 60_000)).toBe(10)
    expect((await world.leases()).find((lease) => lease.metadata.name === foreign.id)?.status?.phase).toBe('Bound')
  })

  test("releases a lease after the pool's idle timeout, unless it has its own, and knows each one's last use", async () => {
    await using world = await startTeamsWorld({ idleTimeout: '6s' })
    const job = await world.job('cart')
    const own = await job.json('lease', 'shared', '--idle-timeout', '1h')
    const forgotten = await job.json('lease', 'shared')
    await kubectl(own.kubeconfigPath, ['get', 'namespace/default'])
    const reasonOf = async (id: string) => (await job.json('explain', 'lease', id)).reason
    await expect.poll(() => reasonOf(forgotten.id), POLL).toBe('IdleTimeout')
    expect(await job.cli('list', '--all')).toMatchObject({ stdout: expect.stringContaining(`${forgotten.id}: `) })
    expect((await job.cli('list', '-o', 'wide')).stdout).toMatch(new RegExp(`${own.id} .*Bound.*Z +20\\d\\d-\\S+Z`))
  })
})
