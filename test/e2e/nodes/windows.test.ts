/**
 * Automatic mode over virtual weeks: the real controllers on simulated nodes, with a clock that the test moves. New York changes to
 * daylight saving on 14 March 2027 and Berlin on 28 March, each inside its window.
 */
import { describe, expect, test } from 'vitest'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { RotationPolicy } from '../../../src/api/v1alpha1/rotation-policy.ts'
import { isOpenOnWallClock } from '../../support/checks/wall-clock.ts'
import { startVirtualWorld } from '../../support/harness/virtual-world.ts'
import { say } from '../../support/say.ts'

const MINUTE = 60_000
const POLICY: RotationPolicy = {
  mode: 'Automatic',
  windows: [
    { days: ['Sat'], start: '23:30', end: '03:30', timeZone: 'Europe/Berlin' },
    { days: ['Sun'], start: '01:00', end: '04:00', timeZone: 'America/New_York' },
  ],
  exceptions: [{ start: '2027-03-20T00:00:00+01:00', end: '2027-03-21T02:00:00-04:00', reason: 'sale' }],
}

/** The windows of POLICY in UTC. */
const OPEN = [
  ['03-13T22:30', '03-14T02:30'],
  ['03-14T06:00', '03-14T08:00'],
  ['03-21T06:00', '03-21T08:00'],
  ['03-27T22:30', '03-28T01:30'],
  ['03-28T05:00', '03-28T08:00'],
  ['04-03T21:30', '04-04T01:30'],
].map((bounds) => bounds.map((time) => Date.parse(`2027-${time}Z`)) as [number, number])

const isUpToDate = ({ metadata, status }: ManagedCluster) =>
  status?.policy?.reason === 'UpToDate' && status.policy.observedGeneration === metadata.generation

describe('automatic mode', () => {
  test('four weeks, two time zones, two changes to daylight saving: no cordon outside of a window', async () => {
    const world = await startVirtualWorld('2027-03-08T00:00Z', 4)
    // The bake time makes the work outlast each window, and it ends in the last half hour of the two-hour ones.
    await world.patchCluster({ policy: POLICY, nodeTimeout: '30m', pace: { bakeTime: '95m' } })
    for (const [index, [opens, closes]] of OPEN.entries()) {
      await world.want(index < 2 ? { offering: `size-${index}` } : { image: `v${index}` })
      await world.runTo(opens - 1_000)
      expect(world.cluster().status?.policy).toMatchObject({
        reason: 'WindowClosed',
        nextWindow: formatTimestamp(opens),
      })
      expect(world.cordons, 'cordons while the windows were closed').toEqual([])
      await world.runUntil(({ status }) => status?.operation !== undefined)
      await world.runTo(closes)
      const cordons = world.cordons.splice(0)
      say(
        `${formatTimestamp(opens)} to ${formatTimestamp(closes)}: cordons at ${cordons.map((at) => formatTimestamp(at).slice(11)).join(', ')}`,
      )
      expect(cordons).not.toEqual([])
      expect(cordons.filter((at) => !isOpenOnWallClock(POLICY, at) || at > closes - 25 * MINUTE)).toEqual([])
      expect(
        world.nodes().filter(({ spec }) => spec.unschedulable),
        'nodes that are still cordoned at the close',
      ).toEqual([])
    }
    await world.runTo(Date.parse('2027-04-04T12:00Z'))
    expect(world.cordons.filter((at) => !isOpenOnWallClock(POLICY, at))).toEqual([])
    expect(world.images()).toEqual(['a:v5', 'a:v5', 'b:v5', 'c:v5'])
  })

  test.each([
    ['a restart', { offering: 'large' }],
    ['a replacement', { image: 'v2' }],
  ])('%s that was claimed before an operator outage cordons nothing after the close', async (_, settings) => {
    const world = await startVirtualWorld('2027-03-14T07:00Z', 2)
    await world.patchCluster({ policy: POLICY })
    await world.want(settings)
    await world.crashAfterNextClaim(120 * MINUTE)
    const { status } = await world.runUntil(
      ({ status }) => status?.operation === undefined || status.operation.freeze?.created === true,
    )
    if (status?.operation !== undefined) world.removeTrigger('kobe-autofreeze-messy')
    await world.runTo(Date.parse('2027-03-15T00:00Z'))
    expect(world.cordons).toEqual([])
    await world.runTo(Date.parse('2027-03-21T08:00Z'))
    expect(world.machines().map((machine) => machine.settings)).toMatchObject([settings, settings])
  })

  test('nodes are upgraded across two windows, and replaced once when they reach maxNodeAge', async () => {
    const world = await startVirtualWorld('2027-03-14T07:00Z', 2)
    const kubelets = () => world.nodes().map(({ status }) => status?.nodeInfo?.kubeletVersion)
    const [old] = kubelets()
    const version = old!.replace(/^(v\d+\.\d+).*/, '$1.99')
    await world.patchCluster({ policy: { ...POLICY, version }, pace: { bakeTime: '2h' } })
    await world.runUntil(({ status }) => status?.operation !== undefined)
    await world.runTo(Date.parse('2027-03-15T00:00Z'))
    expect(kubelets()).toEqual([version, old])
    await world.runTo(Date.parse('2027-03-22T00:00Z'))
    expect(kubelets()).toEqual([version, version])

    // The new machines have a known age.
    await world.want({ image: 'v2' })
    await world.patchCluster({ policy: { windows: null, maxNodeAge: '48h' }, pace: { bakeTime: null } })
    await world.runUntil(isUpToDate)
    world.cordons.length = 0
    await world.runTo(Date.parse('2027-03-23T23:59Z'))
    expect(world.cordons).toEqual([])
    await world.runTo(Date.parse('2027-03-25T00:00Z'))
    expect(world.cordons).toHaveLength(2)
    expect(kubelets()).toEqual([version, version])
  })

  test('a later wave waits for the bake time, and stops when the earlier wave freezes', async () => {
    const world = await startVirtualWorld('2027-03-08T00:00Z', 2)
    await world.addToFleet({ bakeTime: '6h' })
    await world.patchCluster({ policy: { mode: 'Automatic', wave: 1 }, pace: { bakeTime: '3h' } })
    await world.want({ image: 'v2' })
    say(
      `${(await world.runUntil(({ status }) => status?.policy?.message.includes('bakes') === true)).status?.policy?.message}`,
    )
    await world.runTo(Date.parse('2027-03-08T05:59Z'))
    expect(world.cordons).toEqual([])
    await world.runTo(Date.parse('2027-03-08T08:00Z'))
    world.freeze('incident', 'staging')
    await world.runTo(Date.parse('2027-03-09T00:00Z'))
    expect(world.cordons).toHaveLength(1)
    expect(world.event('WaveFrozen').message).toContain('cluster staging of wave 0 is frozen')
    world.removeTrigger('incident')
    await world.runUntil(isUpToDate)
    expect(world.images()).toEqual(['a:v2', 'b:v2'])
  })
})
