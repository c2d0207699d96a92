/** Several named changes share a cluster, and none hides or undoes what another has found. */

import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { standingsOf } from '../../../src/core/maintain/receipts/change-standing.ts'
import { receiptFor } from '../../../src/core/maintain/receipts/receipts.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { listNodesFor, readHistory } from '../../../src/runs/history-store.ts'
import { inNights, type Nights } from '../../support/harness/nights-world.ts'
import { abortVirtually } from '../../support/harness/virtual-run.ts'
import { deployment } from '../../support/safeguards/hazard.ts'

const FIX = { script: 'fix', options: { change: 'CVE-1', isAppliedOnce: true } }

const outOfService = ({ cell }: Nights): string[] =>
  cell.api
    .all(NODES)
    .flatMap(({ metadata, spec }) =>
      spec.unschedulable || Label.excludeFromLoadBalancers in metadata.labels ? metadata.name : [],
    )

/** The first night finishes two nodes, and fails on the third, whose name it returns with those of the two. */
async function failThird({ night, cell }: Nights): Promise<{ finished: string[]; failed: string }> {
  const ran: string[] = []
  await night({ command: (node) => cell.clock.after(10_000).then(() => Number(ran.push(node) === 3)) })
  return { finished: ran.slice(0, 2), failed: ran[2]! }
}

test('an urgent change goes ahead of a failed schedule, which keeps its progress and its cordon', () =>
  inNights(async (nights) => {
    const { cell, night, run } = nights
    const { finished, failed } = await failThird(nights)
    const urgent = await run(FIX)
    expect([urgent.ran.toSorted(), urgent.ran.at(-1), urgent.exit]).toEqual([cell.chosen, failed, 'Ok'])
    expect(urgent.last.message).toContain(`4 of 4 nodes done. Still cordoned: ${failed}`)
    expect([outOfService(nights), receiptFor(cell.node(failed), 'os-updates')?.outcome]).toEqual([[failed], 'Failed'])
    const next = await night()
    expect([next.ran.length, next.ran[0], next.ran.filter((node) => finished.includes(node))]).toEqual([2, failed, []])
    expect([next.exit, next.last.message, outOfService(nights)]).toEqual([
      'Ok',
      expect.stringMatching(/^4 of 4 nodes done(\. Not|\. Nev|$)/),
      [],
    ])
    const { runs } = (await readHistory(cell.api.client()))!
    expect(runs.map(({ change, verdict }) => `${change} ${verdict}`)).toEqual([
      'CVE-1 Succeeded',
      'os-updates Succeeded',
    ])
  }))

test('a node of the schedule that is down holds no urgent change, and uses up none of its --max-failed', () =>
  inNights(async (nights) => {
    const { cell, run, failing } = nights
    const { failed } = await failThird(nights)
    cell.request(failed, 'Stopping')
    await cell.clock.advance(120_000)
    const [last] = cell.chosen.filter((node) => node !== failed).slice(-1)
    const first = await run(FIX)
    expect([first.ran.length, first.exit, first.last.message]).toEqual([
      3,
      'Failed',
      expect.stringContaining(`Blocked: ${failed}`),
    ])
    failing.add(last!)
    const second = await run({ script: 'fix', options: { change: 'CVE-2', maxFailed: 1 } })
    expect([second.ran.length, second.error.message]).toEqual([3, 'the run has set nodes aside'])
  }))

test('while both are unfinished, the schedule sends Blocked, and an abort has to name its change', () =>
  inNights(async (nights) => {
    const { world, cell, night, run, failing } = nights
    const { failed } = await failThird(nights)
    for (const node of cell.chosen) failing.add(node)
    const [other] = (await run(FIX)).ran
    failing.clear()
    const blocked = await night()
    expect([blocked.ran, blocked.last.event, blocked.last.message]).toEqual([
      [],
      'Blocked',
      expect.stringContaining(`Failed: ${failed}`),
    ])
    expect((await run({ options: { change: 'CVE-2' } })).exit).toBe('Refused')
    await expect(abortVirtually(world, 'maintain')).rejects.toThrow('are both unfinished')
    await abortVirtually(world, 'maintain', undefined, 'CVE-1')
    const next = await night()
    expect([next.ran.length, next.sent.map(({ event }) => event)]).toEqual([2, ['Started', 'Unblocked', 'Succeeded']])
    expect(outOfService(nights)).toEqual([other])
    expect([(await run(FIX)).exit, outOfService(nights)]).toEqual(['Ok', []])
  }))

test('an abort of the waiting schedule leaves the urgent change as it is', () =>
  inNights(async (nights) => {
    const { world, cell, night, run, failing } = nights
    const { failed } = await failThird(nights)
    for (const node of cell.chosen) failing.add(node)
    const [other] = (await run(FIX)).ran
    failing.clear()
    await abortVirtually(world, 'maintain', undefined, 'os-updates')
    const urgent = await run(FIX)
    expect([urgent.ran[0], urgent.exit, outOfService(nights)]).toEqual([other, 'Ok', [failed]])
    expect([(await night()).ran.length, outOfService(nights)]).toEqual([2, []])
  }))

test('a command whose outcome is unknown refuses an urgent change, unless that skips its node', () =>
  inNights(async ({ cell, night, run }) => {
    let calls = 0
    await night({ command: () => cell.clock.after(10_000 * ++calls).then(() => 0), diesWhen: () => calls === 1 })
    await cell.clock.advance(60_000)
    expect((await run(FIX)).message).toContain('a command of the change os-updates may still be running: worker-1')
    const urgent = await run({ ...FIX, options: { ...FIX.options, skip: ['worker-1'] } })
    expect([urgent.ran.toSorted(), urgent.exit]).toEqual([cell.chosen.slice(1), 'Ok'])
    const { runs } = (await readHistory(cell.api.client()))!
    expect([runs[0]?.verdict, runs[0]?.nodes[0]?.outcome]).toEqual(['Killed', 'Unknown'])
    expect((await night()).ran[0]).toBe('worker-1')
  }))

test('a suspect node refuses an urgent change', () =>
  inNights(async ({ cell, night, run }) => {
    const annotations = { [NODE_ANNOTATIONS.noImage]: 'true' }
    await night({
      async command(node) {
        cell.patchNode(node, { metadata: { annotations } })
        return 0
      },
    })
    const urgent = await run(FIX)
    expect([urgent.ran, urgent.message]).toEqual([
      [],
      expect.stringContaining('os-updates has probably broken worker-1'),
    ])
  }))

test.for(['abort', 'skip'])('after --%s, only the next success of the same change lifts its cordon', (way) =>
  inNights(async (nights) => {
    const { world, night, run, failing } = nights
    const { failed } = await failThird(nights)
    if (way === 'abort') await abortVirtually(world, 'maintain')
    else await night({ options: { skip: [failed] } })
    await run(FIX)
    failing.add(failed)
    expect([(await night()).exit, outOfService(nights)]).toEqual(['Failed', [failed]])
    await abortVirtually(world, 'maintain')
    failing.clear()
    const next = await night()
    expect([next.ran[0], next.exit, outOfService(nights)]).toEqual([failed, 'Ok', []])
  }),
)

test('a blocked node says why it lacks the change, and the end of the block is sent', () =>
  inNights(
    async ({ cell, night }) => {
      const annotate = (value: string | null) =>
        cell.api.patch(PODS, cell.pods('vault')[0].metadata, {
          metadata: { annotations: { 'karpenter.sh/do-not-disrupt': value } },
        })
      annotate('true')
      const events = async () => (await night()).sent.map(({ event }) => event)
      expect([await events(), await events(), await events()]).toEqual([
        ['Started', 'Failed'],
        ['Blocked'],
        ['Blocked'],
      ])
      expect(receiptFor(cell.node('worker-4'), 'os-updates')).toMatchObject({
        outcome: 'Blocked',
        cause: expect.stringContaining('vault'),
      })
      annotate(null)
      expect([await events(), await events()]).toEqual([['Started', 'Unblocked', 'Succeeded'], []])
    },
    { apps: [deployment('web', 4), deployment('vault', 1, { homes: [4] })] },
  ))

test('the nodes that got an earlier command lack the change, also after an abort', () =>
  inNights(async (nights) => {
    const { world, cell, night, failing } = nights
    const { finished, failed } = await failThird(nights)
    failing.add(failed)
    expect((await night({ script: 'edited' })).last.message).toContain(`Outdated: ${finished.toSorted().join(', ')}`)
    await abortVirtually(world, 'maintain')
    failing.clear()
    expect((await night({ script: 'edited' })).ran.toSorted()).toEqual(cell.chosen)
  }))

test('a night that ends before the turn of a failed node does not pass for a sound one', () =>
  inNights(async ({ night, failing }) => {
    failing.add('worker-1')
    await night({ options: { maxFailed: 1 } })
    const { ran, exit, last } = await night({ options: { maxFailed: 1 }, windows: [{ start: '03:00', end: '03:01' }] })
    expect([ran.includes('worker-1'), ran.length > 0, exit, last.event]).toEqual([false, true, 'Failed', 'Failed'])
  }))

test('a node on which two changes have failed stays cordoned until both have succeeded', () =>
  inNights(async (nights) => {
    const { world, night, run, failing } = nights
    const selector = { names: ['worker-1'] }
    failing.add('worker-1')
    await run({ ...FIX, selector })
    await abortVirtually(world, 'maintain')
    await night({ selector })
    failing.clear()
    const urgent = await run({ ...FIX, selector })
    expect([urgent.exit, urgent.last.message, outOfService(nights)]).toEqual([
      'Ok',
      expect.stringContaining('Still cordoned'),
      ['worker-1'],
    ])
    expect([(await night({ selector })).exit, outOfService(nights)]).toEqual(['Ok', []])
    const { runs } = (await readHistory(world.api.client()))!
    expect(runs.at(-1)).toMatchObject({
      verdict: 'Succeeded',
      earlier: [{ verdict: 'Failed', nodes: [{ outcome: 'Failed' }] }],
    })
  }))

test('a schedule does not overlap the command of an aborted run', () =>
  inNights(async ({ world, cell, night, run }) => {
    let calls = 0
    await night({ command: () => cell.clock.after(10_000 * ++calls).then(() => 0), diesWhen: () => calls === 1 })
    await abortVirtually(world, 'maintain')
    const again = await run({ options: { scheduled: true, change: 'os-updates' } })
    expect([again.ran, again.message]).toEqual([[], expect.stringContaining('may still be running on worker-1')])
    expect((await night()).ran).toHaveLength(4)
  }))

test('the alert of a change ends once no node is left on which it has failed', () =>
  inNights(async ({ world, run, failing }) => {
    const receivers = [{ name: 'pager', type: 'pagerDuty' }] as const
    const actionsOn = async (...names: string[]) =>
      (await run({ ...FIX, receivers, selector: { names } })).sent.map((one) => [one.event_action, one.dedup_key])
    failing.add('worker-2')
    const [[action, key]] = (await actionsOn('worker-1', 'worker-2')) as [string[]]
    await abortVirtually(world, 'maintain')
    failing.clear()
    expect([action, await actionsOn('worker-3'), await actionsOn('worker-2')]).toEqual([
      'trigger',
      [],
      expect.arrayContaining([['resolve', key]]),
    ])
  }))

test('a node that stays cordoned for a change is due, although it has had a recent success', () =>
  inNights(async (nights) => {
    const { world, night, run, failing } = nights
    await night()
    failing.add('worker-2')
    await run({ selector: { names: ['worker-2'] }, options: { change: 'os-updates', olderThan: '1s' } })
    await abortVirtually(world, 'maintain')
    failing.clear()
    expect([(await night()).ran, outOfService(nights)]).toEqual([['worker-2'], []])
  }))

test('a node whose receipt was dropped for room is not patched again, unless its Node is younger than the turn', () =>
  inNights(async ({ world, cell, run }) => {
    await run(FIX)
    await cell.clock.advance(60_000)
    for (const { metadata } of world.api.all(NODES)) {
      const [receipt] = JSON.parse(metadata.annotations[Annotation.receipts])
      const later = Array.from({ length: 20 }, (_, at) => ({ ...receipt, change: `other-${at}` }))
      cell.patchNode(metadata.name, { metadata: { annotations: { [Annotation.receipts]: JSON.stringify(later) } } })
    }
    const { metadata, ...rest } = cell.node('worker-2')
    world.api.delete(NODES, metadata)
    world.api.create(NODES, {
      ...rest,
      metadata: { name: 'worker-2', labels: metadata.labels, annotations: metadata.annotations },
    })
    await cell.clock.advance(60_000)
    const { change } = FIX.options
    const question = { change, selection: {}, since: undefined, unfinished: [], now: cell.clock.now() }
    const standings = standingsOf(await listNodesFor(world.api.client(), change), question)
    expect(standings.flatMap(({ name, state }) => (state === 'Done' ? [] : name))).toEqual(['worker-2'])
    for (const { why } of standings) expect(why).toContain('its record of the change is forgotten')
    expect((await run(FIX)).ran).toEqual(['worker-2'])
  }))
