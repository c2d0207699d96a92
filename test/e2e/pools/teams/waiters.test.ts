/** Real clients wait, die and are suspended, for as long as Kobe really gives them. */
import { describe, test } from 'vitest'
import { needs } from '../../../support/needs.ts'
import { until } from '../../../support/run.ts'
import { startTeamsWorld } from './world.ts'

const ONE_CLUSTER = { size: 1, maxClusters: 1 }

describe.runIf(needs('kubectl')).concurrent('a waiter', { timeout: 400_000 }, () => {
  test('that is killed takes no cluster from a live one after its minute, and a suspended one asks again', async ({
    expect,
  }) => {
    await using world = await startTeamsWorld(ONE_CLUSTER)
    const job = await world.job('shop')
    const held = await job.json('lease', 'shared')
    const clients = [
      job.start('lease', 'shared'),
      job.start('with-lease', 'shared', '--', 'true'),
      job.start('lease', 'shared'),
    ]
    const silent = await Promise.all(clients.map(world.queued))
    const live = job.start('lease', 'shared')
    const liveId = await world.queued(live)
    const stopped = await job.cli('lease', 'shared', '--wait-timeout=2s')
    const leftId = /lease-\w+/.exec(stopped.stderr)![0]
    const [killed, killedWith, suspended] = clients
    for (const client of [killed, killedWith]) client!.child.kill('SIGKILL')
    suspended!.child.kill('SIGSTOP')
    const silentSince = performance.now()

    // This is read from the host, because a request of the lease's own identity would count as its client's presence.
    const states = async (ids: readonly string[]) => {
      const leases = await world.leases()
      return ids.map((id) => {
        const { phase, conditions } = leases.find(({ metadata }) => metadata.name === id)!.status!
        return `${phase} ${conditions?.find(({ type }) => type === 'Bound')?.reason}`
      })
    }
    await expect
      .poll(() => states(silent), { timeout: 70_000, interval: 1_000 })
      .toEqual(Array(3).fill('Pending ClientSilent'))
    expect(performance.now() - silentSince).toBeGreaterThan(55_000)
    await job.json('release', held.id)
    expect(await live.exited).toBe(0)
    expect(live.output()).toMatch(new RegExp(`^Lease +${liveId}`, 'm'))

    await expect
      .poll(() => states(silent), { timeout: 30_000, interval: 1_000 })
      .toEqual(Array(3).fill('Expired ClientSilent'))
    expect(await states([leftId])).toEqual(['Pending AllLeased'])
    await job.json('release', leftId)
    suspended!.child.kill('SIGCONT')
    await job.json('release', liveId)
    expect(await suspended!.exited).toBe(0)
    expect(suspended!.output()).toContain(`${silent[2]} has left the queue`)
  })

  test('that is killed loses the cluster that it gets within its minute, and a live one keeps its own', async ({
    expect,
  }) => {
    await using world = await startTeamsWorld({ size: 2, maxClusters: 2 })
    const job = await world.job('shop')
    const [collected, held] = [await job.json('lease', 'shared'), await job.json('lease', 'shared')]
    const killed = job.start('lease', 'shared')
    const id = await world.queued(killed)
    killed.child.kill('SIGKILL')
    await job.json('release', held.id)
    const phaseOf = async (name: string) =>
      (await world.leases()).find(({ metadata }) => metadata.name === name)?.status?.phase
    await expect.poll(() => phaseOf(id), { timeout: 40_000 }).toBe('Bound')
    await expect.poll(() => phaseOf(id), { timeout: 70_000, interval: 1_000 }).toBe('Released')
    expect((await job.cli('explain', 'lease', id)).stdout).toMatch(/ClientSilent.*did not collect/s)
    expect(await phaseOf(collected.id)).toBe('Bound')
  })

  test('survives two minutes without Kobe, and keeps its place', async ({ expect }) => {
    await using world = await startTeamsWorld(ONE_CLUSTER)
    const job = await world.job('shop')
    const held = await job.json('lease', 'shared')
    const waiter = job.start('with-lease', 'shared', '--', 'true')
    const id = await world.queued(waiter)
    await world.kill()
    const downSince = performance.now()
    await until(
      'Kobe was down for two minutes',
      () => waiter.child.exitCode !== null || performance.now() - downSince > 120_000,
    )
    await world.start()
    await job.json('release', held.id)
    expect(await waiter.exited, waiter.output()).toBe(0)
    expect(waiter.output()).toContain(`${id} released`)
  })
})
